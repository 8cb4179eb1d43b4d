//! `althing fit` never takes another number for that of the agents in silence.

use althing_test_support::sized;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};

use crate::command::{althing, lines, number, printed, refused};

const SIZES: [f64; 5] = [1.0, 2.0, 4.0, 8.0, 16.0];
const MISSING: &str = "cannot tell which column has the number of agents";

/// A name, and the cell for a number of threads.
type Column = (&'static str, fn(f64) -> String);

const THREADS: Column = ("threads", |k| k.to_string());
const TIME: Column = ("real_time", |k| format!("{:.2} ms", time(k)));
const LABEL: Column = ("name", |k| format!("sort/threads:{k}"));
/// Columns that benchmarks print, and that grow with the number of threads.
const BYSTANDERS: [Column; 7] = [
    ("iterations", repeats),
    ("Rounds", repeats),
    ("n_iters", repeats),
    ("# of runs", repeats),
    ("CPU", |k| format!("{} ms", 20.0 + k)),
    ("cores", |k| format!("{}%", 95.0 * k)),
    ("Kernel", |k| format!("{} us", 3.0 * k)),
];

/// The job is 30% serial.
fn time(k: f64) -> f64 {
    60.0 * (0.3 + 0.7 / k)
}

/// A benchmark repeats the job until a second has passed.
fn repeats(k: f64) -> String {
    format!("{:.0}", 1000.0 / time(k))
}

fn table(columns: &[Column]) -> Vec<u8> {
    let mut rows = vec![columns.iter().map(|(name, _)| name.to_string()).collect::<Vec<_>>()];
    rows.extend(SIZES.map(|k| columns.iter().map(|(_, cell)| cell(k)).collect()));
    rows.iter().flat_map(|cells| format!("\"{}\"\n", cells.join("\",\"")).into_bytes()).collect()
}

fn serial_fraction(table: &[u8], flags: &[&str]) -> f64 {
    let output = althing(&[&["fit", "-", "--json"], flags].concat(), table);
    number(&lines(&output, "fit")[0]["choice"], "serial_fraction")
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(sized(32, 300)) })]

    #[test]
    fn a_benchmark_is_refused_until_it_has_a_column_of_agents(
        mut columns in (subsequence(BYSTANDERS.to_vec(), 1..=3), select(vec![vec![TIME], vec![TIME, LABEL]]))
            .prop_map(|(bystanders, others)| [bystanders, others].concat())
            .prop_shuffle(),
    ) {
        let said = refused(&althing(&["fit", "-"], &table(&columns)));
        prop_assert!(said.contains("the number of agents") && said.contains("--k-column"), "{}", said);

        columns.push(THREADS);
        prop_assert!((serial_fraction(&table(&columns), &[]) - 0.3).abs() < 0.001);
    }
}

#[test]
fn the_refusal_says_that_the_column_may_be_missing_and_the_flag_overrides_it() {
    let runs = table(&[LABEL, ("runs", THREADS.1), TIME]);
    let said = refused(&althing(&["fit", "-"], &runs));
    assert!(said.contains(MISSING), "{said}");
    assert!(said.ends_with("or add the column if it is missing"), "{said}");

    assert!((serial_fraction(&runs, &["--k-column", "runs"]) - 0.3).abs() < 0.001);
    assert!((serial_fraction(&table(&[("parallel runs", THREADS.1), TIME]), &[]) - 0.3).abs() < 0.001);
}

#[test]
fn an_unknown_column_beside_a_label_is_refused() {
    let table = table(&[LABEL, ("allocations", repeats), TIME]);
    let said = refused(&althing(&["fit", "-"], &table));
    assert!(said.contains(MISSING), "{said}");
    printed(&althing(&["fit", "-", "--k-column", "allocations"], &table));
}

#[test]
fn named_commands_need_no_new_measurement() {
    let statistics: [Column; 2] = [("mean", |k| time(k).to_string()), ("median", |k| time(k).to_string())];
    let export = |others: &[Column]| table(&[others, &statistics].concat());

    let names: [fn(f64) -> String; 4] =
        [|k| format!("threads={k}"), |k| format!("{k} workers"), |k| format!("-j{k}"), THREADS.1];
    for name in names {
        let export = export(&[("command", name)]);
        let said = refused(&althing(&["fit", "-"], &export));
        assert!(said.contains("choose with --k-column command;"), "{said}");
        assert!((serial_fraction(&export, &["--k-column", "command"]) - 0.3).abs() < 0.001);
    }

    // The flag is named only where it works.
    let command: Column = ("command", |k| format!("./sort --threads {k} --buffer {}", 8.0 * k));
    let said = refused(&althing(&["fit", "-"], &export(&[command])));
    assert!(said.contains("has no parameter"), "{said}");
    assert!(!said.contains("--k-column"), "{said}");

    let said = refused(&althing(&["fit", "-"], &export(&[command, ("width", THREADS.1)])));
    assert!(said.contains("choose with --k-column COLUMN"), "{said}");
}
