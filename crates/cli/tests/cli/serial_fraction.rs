//! `althing fit` prints one serial fraction, which belongs to the law that it names. If the rows allow a much smaller
//! one, the next line says so.

use althing_test_support::sized;
use proptest::prelude::*;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::command::{althing, lines, number, printed};

const SIZES: [f64; 6] = [1.0, 2.0, 3.0, 4.0, 8.0, 16.0];
const DOUBT: &str = "these rows do not decide";

#[test]
fn run_times_that_level_off_are_a_third_serial() {
    let table = b"threads,seconds\n1,125\n2,51\n4,48\n8,47.5\n";
    let text = printed(&althing(&["fit", "-"], table));
    assert!(text.contains("law: Amdahl's law"), "{text}");
    assert_eq!(serial_fraction(&text), 0.33, "{text}");

    // The fields `times` and `sigma` still describe the law with kappa.
    let json = &lines(&althing(&["fit", "-", "--json"], table), "fit")[0];
    assert!((number(&json["choice"], "serial_fraction") - 0.326).abs() < 0.001, "{json}");
    assert_eq!(json["times"]["serial_fraction"], 0.0);
    assert_eq!(json["sigma"]["value"], 0.0);
}

/// The job is 5% serial, and each further thread costs 5 seconds.
#[test]
fn a_cost_that_four_rows_cannot_prove_is_named_below_the_fraction() {
    let table = b"threads,seconds\n1,101\n2,56\n4,45\n8,51\n";
    let doubt = "these rows do not decide how much of the work is serial: Amdahl's law gives 42.4%, but the law with \
        a cost of coordination gives 6.4%. Measurements of larger teams would tell";

    let text = printed(&althing(&["fit", "-"], table));
    assert!(
        text.contains(&format!("serial fraction: 42% (95% interval: 0% to 85%)\nwarning: {doubt}\n")),
        "{text}"
    );
    assert_eq!(text.matches(DOUBT).count(), 1, "{text}");

    let json = &lines(&althing(&["fit", "-", "--json"], table), "fit")[0];
    assert_eq!(json["warnings"][0], doubt);

    // The advice works.
    let text = printed(&althing(&["fit", "-"], &[&table[..], b"16,86\n32,163\n"].concat()));
    assert!((serial_fraction(&text) - 0.05).abs() < 0.01, "{text}");
    assert!(!text.contains(DOUBT), "{text}");
}

#[test]
fn the_doubt_follows_the_fraction_whatever_was_measured() {
    for (table, flags) in [
        ("threads,ops\n1,99\n2,179\n4,222\n8,196\n", &[][..]),
        ("clients,latency\n1,101\n2,112\n4,180\n8,408\n", &[]),
        ("ranks,cells,elapsed\n1,1,101\n2,2,112\n4,4,180\n8,8,408\n", &["--work-column", "cells"]),
    ] {
        let text = printed(&althing(&[&["fit", "-"], flags].concat(), table.as_bytes()));
        assert!(text.contains(&format!("%)\nwarning: {DOUBT}")), "{text}");
    }
}

/// A tenth of a percent means nothing for 8 agents, but much for 1,000.
#[test]
fn a_small_difference_counts_only_for_large_teams() {
    let text = printed(&althing(&["fit", "-"], b"ranks,seconds\n1,1050\n64,15.0\n256,4.7\n1024,2.0\n"));
    assert!(serial_fraction(&text) < 0.002, "{text}");
    assert!(text.contains(DOUBT), "{text}");

    let text = printed(&althing(&["fit", "-"], b"ranks,seconds\n1,104\n2,48\n4,25\n8,13\n"));
    assert!(text.contains("rejected law with kappa"), "{text}");
    assert!(!text.contains(DOUBT), "{text}");
}

#[test]
fn a_cost_of_coordination_never_passes_for_serial_work_in_silence() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let mut inflated = 0;

    for _ in 0..sized(40, 500) {
        let sigma = random.random_range(0.0..0.1);
        let kappa = random.random_range(0.02..0.06);
        let text = fit_run_times(&[1.0, 2.0, 4.0, 8.0], sigma, kappa, 0.03, &mut random);

        let is_amdahl = text.contains("law: Amdahl's law");
        assert_eq!(text.contains(DOUBT), is_amdahl, "sigma {sigma}, kappa {kappa}:\n{text}");
        inflated += usize::from(serial_fraction(&text) > sigma + 0.1);
    }

    assert!(inflated >= 10, "only {inflated} fits counted the cost as serial work");
}

#[test]
fn rows_that_follow_amdahls_law_raise_no_doubt() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    for _ in 0..sized(20, 300) {
        for sizes in [&SIZES[..4], &[1.0, 2.0, 4.0, 8.0], &SIZES] {
            let sigma = random.random_range(0.0_f64..0.9).powi(3);
            let text = fit_run_times(sizes, sigma, 0.0, 0.01, &mut random);
            assert!(!text.contains(DOUBT), "sigma {sigma}:\n{text}");
        }
    }

    // Here kappa would take all of the serial fraction, but Amdahl's law is within 2% of every row.
    let text = printed(&althing(&["fit", "-"], b"threads,seconds\n1,101\n2,50.8\n3,35.3\n4,27.6\n"));
    assert!(text.contains("rejected law with kappa"), "{text}");
    assert!(!text.contains(DOUBT), "{text}");
}

/// Fits run times that are off the law by up to the fraction `noise`.
fn fit_run_times(sizes: &[f64], sigma: f64, kappa: f64, noise: f64, random: &mut ChaCha8Rng) -> String {
    let mut table = String::from("threads,seconds\n");
    for k in sizes {
        let time = 100.0 / speedup(*k, sigma, kappa) * (1.0 + random.random_range(-noise..noise));
        table += &format!("{k},{time:.4}\n");
    }
    printed(&althing(&["fit", "-"], table.as_bytes()))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(24, 300)))]

    #[test]
    fn the_serial_fraction_is_the_best_one_for_the_named_law(
        sigma in 0.02..0.5,
        kappa in prop_oneof![Just(0.0), 0.0..0.02],
        noise in prop::array::uniform6(0.9..1.1),
    ) {
        let throughputs: Vec<f64> = SIZES.iter().zip(noise).map(|(k, noise)| speedup(*k, sigma, kappa) * noise).collect();
        let rows: String = SIZES.iter().zip(&throughputs).map(|(k, value)| format!("{k},{value}\n")).collect();
        let text = printed(&althing(&["fit", "-"], rows.as_bytes()));
        let json = &lines(&althing(&["fit", "-", "--json"], rows.as_bytes()), "fit")[0];

        let named_kappa = if text.contains("law: Amdahl's law") { 0.0 } else { number(&json["kappa"], "value") };
        let expected = grid_search(&throughputs, named_kappa);
        let exact = number(&json["choice"], "serial_fraction");
        prop_assert!((exact - expected).abs() < 0.002, "expected {expected}:\n{text}");

        let decimals = percentage(&text).split_once('.').map_or(0, |(_, decimals)| decimals.len());
        prop_assert_eq!(percentage(&text), format!("{:.decimals$}", 100.0 * exact));
    }
}

fn serial_fraction(text: &str) -> f64 {
    percentage(text).parse::<f64>().expect("it is a number") / 100.0
}

/// The only serial fraction in the output. It must come before the table with sigma.
fn percentage(text: &str) -> &str {
    assert_eq!(text.matches("serial fraction").count(), 1, "{text}");
    let (before, rest) = text.split_once("serial fraction: ").expect("it is there");
    assert!(!before.contains("sigma"), "{text}");

    rest.split_once('%').expect("it is a percentage").0
}

/// The sigma with the least squared error for this kappa.
fn grid_search(throughputs: &[f64], kappa: f64) -> f64 {
    // With the best lambda, the error is smallest where the projection onto the law's curve is longest.
    let projection = |sigma: f64| {
        let curve = SIZES.map(|k| speedup(k, sigma, kappa));
        let dot = |other: &[f64]| curve.iter().zip(other).map(|(left, right)| left * right).sum::<f64>();
        dot(throughputs) / dot(&curve).sqrt()
    };
    let grid = (0..=1_000).map(|step| f64::from(step) / 1_000.0);
    grid.max_by(|one, other| projection(*one).total_cmp(&projection(*other))).expect("the grid has points")
}

fn speedup(k: f64, sigma: f64, kappa: f64) -> f64 {
    k / (1.0 + sigma * (k - 1.0) + kappa * k * (k - 1.0))
}
