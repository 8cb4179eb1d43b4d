//! `althing fit` prints a single serial fraction only if the rows decide it. It belongs to the law that `fit` names.

use althing_test_support::sized;
use proptest::prelude::*;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::command::{althing, lines, number, printed};

const SIZES: [f64; 6] = [1.0, 2.0, 3.0, 4.0, 8.0, 16.0];

#[test]
fn json_has_one_fraction_which_is_that_of_the_chosen_law() {
    let table = b"threads,seconds\n1,125\n2,51\n4,48\n8,47.5\n";
    let json = &lines(&althing(&["fit", "-", "--json"], table), "fit")[0];

    assert_eq!(json["choice"]["model"], "amdahl");
    assert!((number(&json["choice"], "serial_fraction") - 0.326).abs() < 0.001, "{json}");
    assert_eq!(json["times"]["serial_fraction"], json["choice"]["serial_fraction"]);
    assert_eq!(json["times"]["coordination_cost"], 0.0);
}

/// The job is 5% serial, and each further thread costs 5 seconds. Amdahl's law would make that 42%.
#[test]
fn a_cost_that_four_rows_cannot_prove_leaves_a_range() {
    for (table, flags) in [
        ("threads,seconds\n1,101\n2,56\n4,45\n8,51\n", &[][..]),
        ("threads,ops\n1,99\n2,179\n4,222\n8,196\n", &[]),
        ("clients,latency\n1,101\n2,112\n4,180\n8,408\n", &[]),
        ("ranks,cells,elapsed\n1,1,101\n2,2,112\n4,4,180\n8,8,408\n", &["--work-column", "cells"]),
    ] {
        let text = printed(&althing(&[&["fit", "-"], flags].concat(), table.as_bytes()));
        assert!(text.contains("serial fraction: between 0% and "), "{text}");
        assert_eq!(percentage(&text), None);
    }

    let text = printed(&althing(&["fit", "-"], b"threads,seconds\n1,101\n2,56\n4,45\n8,51\n16,86\n32,163\n"));
    assert!(text.contains("serial fraction: between 0% and 16%"), "larger teams narrow the range: {text}");
}

/// The job is 10% serial, and the machine has four cores.
#[test]
fn more_threads_than_cores_do_not_make_the_serial_work_vanish() {
    let table = b"threads,seconds\n1,100\n2,55\n3,40\n4,32.5\n5,32.8\n6,32.4\n7,33\n8,32.6\n";
    assert_eq!(percentage(&printed(&althing(&["fit", "-"], table))), None);
}

#[test]
fn a_single_fraction_is_within_a_factor_of_two_of_the_truth() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let mut decided = 0;
    let mut wrong = 0;

    for _ in 0..sized(30, 400) {
        for sizes in [&[1.0, 2.0, 4.0, 8.0][..], &SIZES] {
            let sigma = random.random_range(0.1_f64..0.8).powi(3);
            let kappa = if random.random() { random.random_range(0.0..0.06) } else { 0.0 };
            let text = fit_run_times(sizes, sigma, kappa, 0.03, &mut random);

            if let Some(fraction) = serial_fraction(&text) {
                wrong += usize::from(!(sigma / 2.0..=2.0 * sigma).contains(&fraction));
                decided += 1;
            }
        }
    }

    assert!(decided >= 15, "only {decided} fits had a single fraction");
    // Even a narrow 95% interval is sometimes wrong.
    assert!(100 * wrong <= decided, "{wrong} of {decided} fractions are wrong");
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

        if let Some(percentage) = percentage(&text) {
            let decimals = percentage.split_once('.').map_or(0, |(_, decimals)| decimals.len());
            prop_assert_eq!(percentage, format!("{:.decimals$}", 100.0 * exact));
        }
    }
}

fn serial_fraction(text: &str) -> Option<f64> {
    percentage(text).map(|percentage| percentage.parse::<f64>().expect("it is a number") / 100.0)
}

/// The only serial fraction in the output, if it is a single number. It must come before the table with sigma.
fn percentage(text: &str) -> Option<&str> {
    assert_eq!(text.matches("serial fraction").count(), 1, "{text}");
    let (before, rest) = text.split_once("serial fraction: ").expect("it is there");
    assert!(!before.contains("sigma"), "{text}");

    rest.starts_with(char::is_numeric).then(|| rest.split_once('%').expect("it is a percentage").0)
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
