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
fn only_series_that_agree_are_pooled() {
    let found = read(scans("host", ["a", "b"], [104, 54, 35, 31])).expect("they are pooled");
    assert_eq!(found.points.len(), 8);
    let note = "`host` (`a`, `b`) were pooled, because they differ by at most 4%";
    assert!(found.notes.iter().any(|found| found.text.contains(note)), "{found:?}");

    for (name, labels, times) in
        [("host", ["a", "b"], [100, 55, 35, 35]), ("run", ["1", "2"], [200, 110, 70, 60])]
    {
        assert!(matches!(read(scans(name, labels, times)), Err(Error::SeveralSeries { .. })), "{name}");
    }
}

#[test]
fn two_workloads_are_refused_by_their_name_even_if_their_curves_join() {
    let refused = read("workload,clients,tps\nwrite,1,100\nwrite,2,180\nread,4,390\nread,8,700\n");
    assert!(matches!(refused, Err(Error::SeveralSeries { name, .. }) if name == "workload"));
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

    /// The second series begins at any k, so the two share all, some or none.
    #[test]
    fn series_are_refused_wherever_they_lie_but_the_parts_of_one_series_are_read(
        name in select(vec!["test", "mode", "Last"]),
        (first, start, second) in (2..6_u32).prop_flat_map(|first| (Just(first), 0..=first, 1..5_u32)),
        factor in prop_oneof![4.0..20.0_f64, 0.05..0.15_f64],
    ) {
        let table = |name: &str, factor: f64| {
            let row = |label, factor, power: u32| format!("{label},{},{:.1}\n", 1 << power, factor * f64::from(300 + 100 * power));
            let updates = (0..first).map(|power| row("update", 1.0, power));
            let selects = (start..start + second).map(|power| row("select", factor, power));
            format!("{name},clients,tps\n{}", updates.chain(selects).collect::<String>())
        };

        let refused = read(table(name, factor));
        prop_assert!(matches!(&refused, Err(Error::SeveralSeries { name: found, .. }) if found == name), "{:?}", refused);
        prop_assert!(read(table("placement", 1.0)).is_ok());
    }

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
