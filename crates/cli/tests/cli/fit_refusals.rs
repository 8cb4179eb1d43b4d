//! `althing fit` refuses a table whose answer may be wrong, and the advice of the refusal leads to the right answer.

use std::process::Output;

use althing_test_support::sized;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use crate::command::{althing, lines, number, printed, refused};

const SIZES: [u32; 7] = [1, 2, 4, 8, 16, 32, 64];

/// A number of agents and its run time.
type Run = (u32, f64);

/// Runs `check` on generated scans, which follow the law with 1% of noise.
fn for_scans(mut check: impl FnMut(&[Run], &mut ChaCha8Rng)) {
    for seed in 0..sized(8, 50) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let serial = random.random_range(0.02..0.2);
        let cost = random.random_range(0.0..0.002);
        let scan = SIZES.map(|k| {
            let time = 100.0 * (serial + (1.0 - serial) / f64::from(k) + cost * f64::from(k - 1));
            (k, (1e4 * time * random.random_range(0.99..1.01)).round() / 1e4)
        });
        check(&scan, &mut random);
    }
}

fn table(header: &str, scan: &[Run], row: impl Fn(u32, f64) -> String) -> String {
    scan.iter().fold(format!("{header}\n"), |table, (k, time)| table + &row(*k, *time) + "\n")
}

fn plain(scan: &[Run]) -> String {
    table("threads,elapsed", scan, |k, time| format!("{k},{time}"))
}

fn fit(table: &str, flags: &[&str]) -> Output {
    althing(&[&["fit", "-"], flags].concat(), table.as_bytes())
}

/// The best team and the serial fraction.
fn answer(table: &str, flags: &[&str]) -> Vec<String> {
    let text = printed(&fit(table, flags));
    let is_answer = |line: &&str| line.starts_with("The ") || line.starts_with("serial fraction");
    text.lines().filter(is_answer).map(String::from).collect()
}

/// The word that follows `words` in a message.
fn word_after<'a>(said: &'a str, words: &str) -> &'a str {
    let (_, rest) = said.split_once(words).unwrap_or_else(|| panic!("`{words}` is not in: {said}"));
    rest.split([' ', ';']).next().expect("a word")
}

#[test]
fn the_column_that_the_refusal_names_gives_the_agents_in_a_label() {
    for_scans(|scan, random| {
        for label in
            ["`make -j N`", "./sort --threads=N data2.txt", "BM_Sort/4096/threads:N", "x264 -jN > N.log"]
        {
            let name = ["Command", "Benchmark name", "$(cmd)"].choose(random).expect("a name");
            let header = format!("| {name} | Mean [s] | Min [s] | Relative |\n|:---|---:|---:|---:|");
            let export = table(&header, scan, |k, time| {
                let label = label.replace('N', &k.to_string());
                format!("| {label} | {time} \u{b1} 0.120 | {:.3} | {:.2} |", time - 0.2, time / scan[6].1)
            });

            let said = refused(&fit(&export, &[]));
            let column = word_after(&said, "choose with --k-column ");
            assert!(column.chars().all(char::is_alphanumeric), "{said}");
            assert_eq!(answer(&export, &["--k-column", column]), answer(&plain(scan), &[]), "{export}");
        }
    });
}

#[test]
fn a_label_without_a_single_team_size_is_neither_advised_nor_read() {
    let scan = [(1, 100.0), (2, 54.0), (4, 31.0), (8, 20.0)];
    let labels: [fn(u32) -> String; 4] = [
        |k| format!("run -j {k} --size {}", 3 * k),
        |k| format!("run --rate 0.{k}"),
        |k| format!("run --clients {k}k"),
        |k| format!("{} -j {k}", if k < 4 { "make" } else { "ninja" }),
    ];
    for label in labels {
        let table =
            table("Command,Mean [s],Min [s]", &scan, |k, time| format!("{},{time},{}", label(k), time - 1.0));

        let said = refused(&fit(&table, &[]));
        assert!(!said.contains("--k-column Command"), "{said}");
        assert!(said.ends_with("add the column if it is missing"), "{said}");
        assert!(refused(&fit(&table, &["--k-column", "Command"])).contains("k must be a number"), "{table}");
    }
}

#[test]
fn the_row_that_the_refusal_names_is_the_outlier() {
    for_scans(|scan, random| {
        // A run that is too slow in the middle, or too fast at either end.
        let (place, factor) =
            *[(2, 8.0), (3, 8.0), (4, 8.0), (0, 0.1), (6, 0.1)].choose(random).expect("a fault");
        let mut rows = scan.to_vec();
        rows[place].1 *= factor;

        let said = refused(&fit(&plain(&rows), &[]));
        assert!(said.contains(&format!("row {} ", place + 2)), "{rows:?}: {said}");

        for named in said.split("row ").skip(1) {
            let line: usize = word_after(named, "").parse().expect("a line");
            let mut rest = rows.clone();
            rest.remove(line - 2);
            printed(&fit(&plain(&rest), &[]));
        }
    });
}

#[test]
fn no_row_is_named_if_too_few_would_remain() {
    let said = refused(&fit(&plain(&[(1, 100.0), (2, 55.0), (4, 300.0), (8, 20.0)]), &[]));
    assert!(said.ends_with("measure these teams again"), "{said}");
}

#[test]
fn two_series_are_refused_with_or_without_a_label_and_their_medians_are_fitted() {
    for_scans(|scan, random| {
        let factor = random.random_range(1.8..10.0);
        for (header, labels) in [("", ["", ""]), (",setup", [",old", ",new"]), (",run", [",1", ",2"])] {
            let both = table(&format!("threads,elapsed{header}"), scan, |k, time| {
                format!("{k},{time}{}\n{k},{}{}", labels[0], factor * time, labels[1])
            });

            let said = refused(&fit(&both, &[]));
            assert!(said.contains(header.trim_start_matches(',')), "{said}");
            assert!(said.contains("keep the rows of one series"), "{said}");
            assert!(said.contains("keep the median for each k"), "{said}");

            let one: String = both.lines().step_by(2).map(|line| format!("{line}\n")).collect();
            assert_eq!(answer(&one, &[]), answer(&plain(scan), &[]));
        }

        let medians: Vec<_> = scan.iter().map(|(k, time)| (*k, time.midpoint(factor * time))).collect();
        assert_eq!(answer(&plain(&medians), &[]), answer(&plain(scan), &[]));
    });
}

#[test]
fn a_column_that_is_the_law_itself_must_be_chosen() {
    for_scans(|scan, _| {
        let table = table("threads,rate,elapsed", scan, |k, time| format!("{k},{},{time}", 50 * k));

        let said = refused(&fit(&table, &[]));
        assert!(said.ends_with("may be in `elapsed`; choose with --value-column COLUMN"), "{said}");
        assert_eq!(answer(&table, &["--value-column", "elapsed"]), answer(&plain(scan), &[]));
        assert!(answer(&table, &["--value-column", "rate"])[0].contains("has 64 agents"));
    });

    // No other column has a measurement of its own.
    let textbook = [(1, 80.0), (2, 44.0), (4, 26.0), (8, 17.0)];
    let derived = table("threads,elapsed,speedup,run", &textbook, |k, time| {
        format!("{k},{time},{:.2},{k}", 80.0 / time)
    });
    assert_eq!(answer(&derived, &[])[1], "serial fraction: 10.0% (95% interval: 10.0% to 10.0%)");
}

#[test]
fn only_the_work_of_all_agents_is_advised_and_accepted() {
    for_scans(|scan, _| {
        // Each agent has the same share, so a run takes k times as long as that of the fixed job.
        let weak = |header, size: fn(f64) -> f64| {
            table(header, scan, |k, time| format!("{k},{:.0},{}", size(k.into()), f64::from(k) * time))
        };
        let expected = answer(&plain(scan), &[]);

        let total = weak("ranks,size,elapsed", |k| 1e6 * k);
        assert!(refused(&fit(&total, &[])).ends_with("--work-column COLUMN"));
        assert!(refused(&fit(&total, &["--as", "time"])).ends_with("--work-column COLUMN instead of --as"));
        assert_eq!(answer(&total, &["--work-column", "size"]), expected);

        let side = weak("ranks,size,elapsed", |k| 1e3 * k.sqrt());
        let share = weak("ranks,size,elapsed", |_| 1e6);
        let flag = ["--work-column", "size"];
        for output in [fit(&side, &[]), fit(&side, &flag), fit(&share, &flag)] {
            let said = refused(&output);
            assert!(said.ends_with("per unit of time in a column `throughput`"), "{said}");
            assert!(!said.contains("--work-column"), "{said}");
        }

        let advised = table("ranks,size,throughput", scan, |k, time| {
            format!("{k},{:.0},{}", 1e3 * f64::from(k).sqrt(), 1e6 / time)
        });
        let found = &lines(&fit(&advised, &["--json"]), "fit")[0];
        let fixed = &lines(&fit(&plain(scan), &["--json"]), "fit")[0];
        assert_eq!(number(&found["smallest_near"], "k"), number(&fixed["smallest_near"], "k"));
    });
}

#[test]
fn runs_that_all_have_an_exit_code_are_fitted_once_it_is_removed() {
    for_scans(|scan, random| {
        let code = random.random_range(1..126);
        let result = |(k, time): &Run| json!({"mean": time, "exit_codes": [code], "parameters": {"j": k}});
        let mut results: Vec<Value> = scan.iter().map(result).collect();

        let said = refused(&fit(&json!({"results": results}).to_string(), &[]));
        assert!(said.contains(&format!("every run has the exit code {code}")), "{said}");

        for result in &mut results {
            let field = word_after(&said, "remove ").trim_matches('`');
            result.as_object_mut().expect("an object").remove(field);
        }
        assert_eq!(answer(&json!({"results": results}).to_string(), &[]), answer(&plain(scan), &[]));
    });
}

/// The law describes none of these curves, but each is that of one job.
#[test]
fn ordinary_curves_are_not_refused() {
    let speedups: [fn(f64) -> f64; 4] = [
        |k| k.min(4.0),
        |k| if k <= 8.0 { k } else { 2.0 },
        |k| k.powf(1.2),
        |k| if k < 2.0 { 1.0 } else { 0.4 * k },
    ];

    for_scans(|_, random| {
        for speedup in speedups {
            let repetitions = random.random_range(1..4);
            let sizes = SIZES.repeat(repetitions).into_iter();
            let runs: Vec<_> =
                sizes.map(|k| (k, random.random_range(95.0..105.0) / speedup(k.into()))).collect();
            printed(&fit(&plain(&runs), &[]));
        }
    });
}

#[test]
fn many_noisy_samples_are_not_refused() {
    let mut proved = Vec::new();
    for_scans(|_, random| {
        let time = |k: f64| 5.0 + 95.0 / k + 0.05 * (k - 1.0);
        let runs: Vec<_> = (1..=100).map(|k| (k, time(k.into()) * random.random_range(0.8..1.25))).collect();

        let found = &lines(&fit(&plain(&runs), &["--json"]), "fit")[0];
        assert_eq!(found["law_fits"], true, "{runs:?}");
        proved.push(found["peak_proved"] == true);
    });

    // The peak is flat, so this much noise sometimes makes it look like a plateau.
    let doubted = proved.iter().filter(|is_proved| !**is_proved).count();
    assert!(10 * doubted <= proved.len(), "{doubted} of {} peaks were doubted", proved.len());
}
