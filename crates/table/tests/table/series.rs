//! Series that differ are never pooled, and repetitions always are.

use althing_table::Error;
use althing_test_support::sized;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use crate::read;

/// Two scans over the same threads, with a third column.
fn scans(name: &str, labels: [&str; 2], second: [u32; 4]) -> String {
    let scan = |label, times: [u32; 4]| {
        [1, 2, 4, 8].into_iter().zip(times).map(move |(k, time)| format!("{k},{time},{label}\n"))
    };
    let rows: String = scan(labels[0], [100, 55, 35, 30]).chain(scan(labels[1], second)).collect();
    format!("threads,time_s,{name}\n{rows}")
}

#[test]
fn two_versions_are_refused_by_their_column() {
    // The second pair crosses, and the third differs only at the end.
    for times in [[80, 41, 21, 11], [130, 60, 32, 23], [100, 55, 35, 22]] {
        let said = read(scans("version", ["old", "new"], times)).expect_err("they differ").to_string();
        assert!(
            said.contains("column `version` divides the rows into series") && said.contains("`new`, `old`")
        );
    }
}

#[test]
fn series_that_are_pooled_get_a_warning() {
    for (name, labels, times, words) in [
        (
            "host",
            ["a", "b"],
            [104, 54, 35, 31],
            "`host` (`a`, `b`) were pooled, although they differ by up to 4%",
        ),
        ("run", ["1", "2"], [200, 110, 70, 60], "up to 100%"),
    ] {
        let found = read(scans(name, labels, times)).expect("they are pooled");
        assert!(found.points.len() == 8 && found.warnings[0].text.contains(words), "{found:?}");
    }
}

#[test]
fn remarks_and_other_results_are_no_series() {
    for text in [
        &scans("errors", ["0", "1"], [80, 41, 21, 11]),
        "threads,seconds,note\n1,100,\n1,150,cold\n2,55,\n4,35,\n8,30,\n",
        "threads,seconds,socket\n1,100,one\n2,55,one\n4,35,two\n8,30,two\n",
    ] {
        assert_eq!(read(text).map(|it| it.warnings), Ok(Vec::new()), "{text}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: sized(24, 10_000), failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default()
    })]

    #[test]
    fn series_are_refused_and_repetitions_are_read(
        (name, labels) in select(vec![
            ("version", ["1", "2", "3"]), ("Build ID", ["a1", "b2", "c3"]), ("run", ["base", "tuned", ""]),
            ("batch", ["10", "100", "1000"]), ("date", ["2024-01-01", "2024-02-01", "2024-03-01"]),
        ]),
        counter in select(vec!["run", "Trial no.", "seed", "rep"]),
        order in (2..=3_usize, 3..7_usize).prop_flat_map(|(series, ks)| {
            Just((0..series).flat_map(|it| (0..2 * ks).map(move |at| (it, at / 2, at % 2))).collect::<Vec<_>>())
                .prop_shuffle()
        }),
        factor in 1.4..5.0_f64,
        noise in prop::collection::vec(0.9..1.1_f64, 36),
    ) {
        let table = |count: usize| {
            let rows = order.iter().zip(&noise).filter(|(row, _)| row.0 < count).map(|((series, power, run), noise)| {
                let rate = 100.0 * noise * factor.powi(*series as i32) * (1 + power) as f64;
                format!("{},{run},{},{rate:.2}\n", labels[*series], 1 << power)
            });
            format!("{name},{counter},threads,throughput\n{}", rows.collect::<String>())
        };
        let refused = read(table(3));
        prop_assert!(matches!(&refused, Err(Error::SeveralSeries { name: it, .. }) if it == name), "{:?}", refused);
        prop_assert_eq!(read(table(1)).map(|it| it.warnings), Ok(Vec::new()));
    }
}
