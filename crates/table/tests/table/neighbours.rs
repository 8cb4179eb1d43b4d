//! What the other columns of a table say about the measured one.

use althing_table::measurements::VALUE;
use althing_table::{Choice, Error};
use althing_test_support::sized;
use proptest::array::uniform4;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use crate::read;

const SIZES: [u32; 4] = [1, 2, 4, 8];

/// A Markdown table with a column of threads, and the further cells of each row.
fn table(header: &str, cells: impl Fn(usize) -> String) -> String {
    let rows = SIZES.iter().enumerate().map(|(row, k)| format!("| {k} | {} |\n", cells(row)));
    format!("| threads | {header} |\n|---|---|---|\n{}", rows.collect::<String>())
}

fn throughputs(table: &str) -> Result<Vec<f64>, Option<Choice>> {
    let found = read(table).map_err(|error| error.choice())?;
    Ok(found.points.iter().map(|(_, throughput)| *throughput).collect())
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: sized(64, 1_000), failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default()
    })]

    #[test]
    fn a_multiple_of_the_measured_column_changes_nothing(
        (first, second) in select(vec![("tps", "qps"), ("IOPS", "MB/s"), ("elapsed (s)", "elapsed (ms)")]),
        values in uniform4(100..9_000_u32),
        factor in 0.5..2_000.0_f64,
        changed in 0..4_usize,
    ) {
        let header = format!("{first} | {second}");
        let with = |factor: &dyn Fn(usize) -> f64| {
            table(&header, |row| format!("{} | {:.1}", values[row], factor(row) * f64::from(values[row])))
        };
        let alone = throughputs(&table(first, |row| values[row].to_string()));
        prop_assert!(alone.is_ok());
        prop_assert_eq!(throughputs(&with(&|_| factor)), alone);

        let different = with(&|row| if row == changed { 1.02 * factor } else { factor });
        prop_assert_eq!(throughputs(&different), Err(Some(Choice::Column(VALUE))));
    }

    #[test]
    fn any_measured_column_shows_the_decimal_mark(
        name in select(vec!["stddev (ms)", "stdev", "CPU %", "errors/s", "memory (GB)", "Fehlerquote"]),
        suffix in select(vec!["", " ms", " \u{b1} 1"]),
        (mark, group) in select(vec![('.', ','), (',', '.')]),
        values in uniform4(1_000..100_000_u32),
    ) {
        let text = table(&format!("tps | {name}"), |row| {
            format!("{}{group}{:03} | 0{mark}21{row}{suffix}", values[row] / 1_000, values[row] % 1_000)
        });
        prop_assert_eq!(throughputs(&text), Ok(values.map(f64::from).to_vec()), "{}", text);
    }
}

#[test]
fn a_latency_and_a_run_time_differ_even_if_they_are_multiples() {
    let refused = read(table("elapsed | latency", |row| format!("{} | {}", 10 + row, 100 + 10 * row)));
    assert!(matches!(refused, Err(Error::AmbiguousColumn { role: VALUE, .. })), "{refused:?}");
}

#[test]
fn versions_dates_and_columns_that_disagree_show_no_decimal_mark() {
    for (header, cells) in [
        ("version", ["1.2", "1.2", "1.3", "1.3"]),
        ("python", ["3.12"; 4]),
        ("date", ["1.10", "2.10", "3.10", "4.10"]),
        ("pinned to", ["0", "0,1", "0,1,2,3", "all"]),
        ("stddev | memory", ["0.2 | 1,5", "0.3 | 1,6", "0.4 | 1,7", "0.5 | 1,8"]),
    ] {
        let text = table(&format!("tps | {header}"), |row| format!("{},240 | {}", row + 1, cells[row]));
        assert_eq!(throughputs(&text), Err(Some(Choice::DecimalMark)), "{text}");
    }
}
