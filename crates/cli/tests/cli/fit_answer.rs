//! `althing fit` begins with the best team, and says how certain that team and the serial fraction are.

use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;

use crate::command::{althing, lines, number, printed};

/// The rows are separated by spaces.
fn table(header: &str, rows: &str) -> Vec<u8> {
    format!("{header}\n{}\n", rows.replace(' ', "\n")).into()
}

fn text(table: &[u8]) -> String {
    printed(&althing(&["fit", "-"], table))
}

fn json(table: &[u8]) -> Value {
    lines(&althing(&["fit", "-", "--json"], table), "fit").remove(0)
}

fn serial_fraction(text: &str) -> &str {
    text.lines().find_map(|line| line.strip_prefix("serial fraction: ")).expect("it is printed")
}

fn measured(team: u32) -> String {
    format!(
        "The smallest measured team within 5% of the best has {team} agents. These rows do not prove a peak"
    )
}

#[test]
fn the_first_line_has_the_proved_peak_or_else_a_measured_team() {
    let beyond = ", and a larger team may be faster.";
    for (rows, expected) in [
        ("1,100 2,53 4,29 8,18 16,15 32,17", "The best team has 17 agents (95% interval: 16 to 19).".into()),
        ("1,101 2,56 4,45 8,51", measured(4) + "."),
        ("1,100 2,54 4,32 8,20 16,14", measured(16) + beyond),
        ("1,100 2,55.2 4,32.4 8,21.3", measured(8) + beyond),
        // Exactly 5% slower is near enough.
        ("1,70 2,38 4,21 8,20", measured(4) + "."),
        ("1,70 2,38 4,21.1 8,20", measured(8) + beyond),
        // One lucky run does not choose the team.
        ("1,100 2,54 4,32 4,32 4,20 8,20 16,20", measured(8) + "."),
        // Any three sizes fit the law, however often they are repeated.
        ("1,100 1,101 1,99 8,20 8,20.1 8,19.9 64,70 64,71 64,69", measured(8) + "."),
    ] {
        let text = text(&table("threads,seconds", rows));
        assert_eq!(text.lines().next(), Some(expected.as_str()), "{text}");
    }
}

/// The law imitates a plateau with a peak somewhere on it, and the F test often accepts that peak.
#[test]
fn on_a_plateau_the_answer_is_the_team_at_which_it_begins() {
    let scans: [Vec<u32>; 3] =
        [(1..=16).collect(), vec![1, 2, 4, 8, 16, 32, 64, 128], vec![1, 2, 4, 6, 8, 12, 16, 24]];

    for seed in 0..sized(36, 600) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let sizes = &scans[random.random_range(0..scans.len())];
        let cores = [4, 8][random.random_range(0..2)];
        let serial = random.random_range(0.0..0.1);
        let header = ["threads,ops/s", "threads,elapsed", "clients,latency"][seed as usize % 3];

        let row = |k: &u32| {
            let time =
                (serial + (1.0 - serial) / f64::from(cores.min(*k))) * random.random_range(0.995..1.005);
            let value = [1.0 / time, time, f64::from(*k) * time][seed as usize % 3];
            format!("{k},{:.2}", 1_000.0 * value)
        };
        let table = table(header, &sizes.iter().map(row).collect::<Vec<_>>().join(" "));

        let text = text(&table);
        assert!(text.starts_with(&(measured(cores) + ".")), "seed {seed}: {text}");
        let json = json(&table);
        assert_eq!(json["peak_proved"], false);
        assert_eq!(number(&json["smallest_near"], "k"), f64::from(cores));
    }
}

#[test]
fn a_law_that_misses_the_rows_decides_nothing() {
    let table = table("threads,seconds", "1,100 2,51 4,26 8,13.5 16,48 32,50");
    let text = text(&table);

    assert!(text.starts_with(&measured(8)), "{text}");
    assert_eq!(serial_fraction(&text), "these rows do not decide it");
    assert!(text.contains("warning: the law misses"), "{text}");
    assert!(!text.contains("sigma") && !text.contains("work:"), "{text}");
    assert_eq!(json(&table)["law_fits"], false);
}

#[test]
fn a_row_that_was_left_out_is_named_directly_below_the_answer() {
    let text = text(&table("threads,seconds", "serial,99 1,100 2,53 4,29 8,18"));
    let second = text.lines().nth(1).expect("a second line");
    assert!(second.starts_with("warning: rows without a number of agents"), "{text}");
    assert_eq!(text.matches("rows without").count(), 1, "{text}");
}

/// Peaks just below a half are the hard case: at 2.47, three agents beat two.
#[test]
fn no_whole_team_beats_the_best_one() {
    for peak in [1.2, 1.43, 2.4, 2.47, 3.48, 6.6] {
        let time = |k: u32| 100.0 / f64::from(k) + 100.0 / (peak * peak) * f64::from(k - 1);
        let rows = [1, 2, 3, 5, 8].map(|k| format!("{k},{}", time(k))).join(" ");
        let best = (1..10).min_by(|one, other| time(*one).total_cmp(&time(*other))).expect("a team");

        let text = text(&table("threads,elapsed", &rows));
        assert!(text.starts_with(&format!("The best team has {best} agent")), "peak {peak}: {text}");
    }
}

#[test]
fn the_serial_fraction_has_only_the_digits_that_its_interval_supports() {
    for (rows, expected) in [
        ("1,100 2,53 4,29 8,18 16,15 32,17", "3.8% (95% interval: 2.4% to 5.8%)"),
        ("1,100 2,55 3,40 4,32 5,31 6,30 7,30 8,30", "between 0% and 8% (95% interval)"),
        ("1,100 2,55 5,28 10,19", "10.0% (95% interval: 10.0% to 10.0%)"),
        ("1,125 2,51 4,48 8,47.5", "these rows do not decide it"),
    ] {
        assert_eq!(serial_fraction(&text(&table("threads,seconds", rows))), expected, "{rows}");
    }
}

#[test]
fn the_printed_interval_contains_the_calculated_one_and_usually_the_truth() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let mut intervals = 0;
    let mut misses = 0;

    for _ in 0..sized(40, 1_000) {
        let sigma = random.random_range(0.01..0.4);
        let kappa = random.random_range(0.0..0.02);
        let rows = [1.0, 2.0, 4.0, 8.0, 16.0].map(|k: f64| {
            let time = 100.0 * (sigma + (1.0 - sigma) / k + kappa * (k - 1.0));
            format!("{k},{:.3}", time * random.random_range(0.95..1.05))
        });
        let table = table("threads,seconds", &rows.join(" "));
        let text = text(&table);
        let json = json(&table);

        let line = serial_fraction(&text);
        let numbers = line.replace("(95% interval", "");
        let percentages = numbers
            .split(' ')
            .filter_map(|word| word.trim_end_matches(')').strip_suffix('%')?.parse::<f64>().ok());
        let (low, high) = match percentages.collect::<Vec<_>>()[..] {
            [value, low, high] => {
                assert!((value / 2.0..=value).contains(&low), "{text}");
                assert!((value..=2.0 * value).contains(&high), "{text}");
                (low, high)
            }
            [low, high] => (low, high),
            _ => {
                assert_eq!(line, "these rows do not decide it");
                continue;
            }
        };

        let calculated = json["sigma"]["interval"].as_array().expect("an interval");
        let interval = low / 100.0 - 1e-9..=high / 100.0 + 1e-9;
        assert!(calculated.iter().all(|end| interval.contains(&end.as_f64().expect("a number"))), "{text}");
        intervals += 1;
        misses += usize::from(!interval.contains(&sigma));
    }

    assert!(intervals >= 30, "only {intervals} fits had an interval");
    assert!(misses * 10 <= intervals, "{misses} of {intervals} intervals miss the truth");
}

#[test]
fn the_load_of_the_processor_is_not_the_team() {
    let json = json(&table("n_jobs,seconds,cpu_percent", "1,50,98 2,32.5,190 4,23.8,360 8,19.4,650"));
    assert_eq!(json["columns"]["k"], "n_jobs");
    assert!((number(&json["choice"], "serial_fraction") - 0.3).abs() < 0.005, "{json}");
}

#[test]
fn times_are_not_the_team() {
    let table = table("setup,time (s),ops/s", "n=1,90,11 n=2,50,20 n=4,30,33 n=8,20,50");
    assert_eq!(json(&table)["columns"]["k"], "setup");
}

#[test]
fn one_thread_is_best_if_a_rate_falls() {
    for rate in ["mb_s", "tok_s", "req_s"] {
        let text = text(&table(&format!("threads,{rate}"), "1,800 2,730 4,610 8,470 16,320"));
        assert!(text.starts_with("The best team has 1 agent ("), "{text}");
        assert!(text.contains(&format!("column `{rate}` as throughput\n")), "{text}");
    }
}
