//! `althing fit` prints one serial fraction, which belongs to the law that it names.

use althing_test_support::sized;
use proptest::prelude::*;

use crate::command::{althing, lines, number, printed};

const SIZES: [f64; 6] = [1.0, 2.0, 3.0, 4.0, 8.0, 16.0];

#[test]
fn run_times_that_level_off_are_a_third_serial() {
    let table = b"threads,seconds\n1,125\n2,51\n4,48\n8,47.5\n";
    let text = printed(&althing(&["fit", "-"], table));
    assert!(text.contains("law: Amdahl's law"), "{text}");
    assert!((serial_fraction(&text) - 0.326).abs() < 0.001, "{text}");

    // The released fields `times` and `sigma` still describe the law with kappa.
    let json = &lines(&althing(&["fit", "-", "--json"], table), "fit")[0];
    assert!((number(&json["choice"], "serial_fraction") - 0.326).abs() < 0.001, "{json}");
    assert_eq!(json["times"]["serial_fraction"], 0.0);
    assert_eq!(json["sigma"]["value"], 0.0);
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

        let named_kappa = if text.contains("law: Amdahl's law") {
            0.0
        } else {
            number(&lines(&althing(&["fit", "-", "--json"], rows.as_bytes()), "fit")[0]["kappa"], "value")
        };
        let expected = grid_search(&throughputs, named_kappa);
        prop_assert!((serial_fraction(&text) - expected).abs() < 0.002, "expected {expected}:\n{text}");
    }
}

/// The only serial fraction in the output. It must come before the table with sigma.
fn serial_fraction(text: &str) -> f64 {
    assert_eq!(text.matches("serial fraction").count(), 1, "{text}");
    let (before, rest) = text.split_once("serial fraction: ").expect("it is there");
    assert!(!before.contains("sigma"), "{text}");

    let (percent, _) = rest.split_once('%').expect("it is a percentage");
    percent.parse::<f64>().expect("it is a number") / 100.0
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
