//! The proportional fit uses iteratively reweighted least squares. It must never report a fit that has not converged.

use althing::coordination::usl::{Fit, fit, fit_proportional};
use althing_test_support::sized;
use proptest::prelude::*;

use crate::usl::{agents, close, law};

const SIZES: [f64; 6] = [1.0, 2.0, 4.0, 8.0, 16.0, 32.0];

/// A program that takes no locks on one thread is much faster there than the other rows suggest.
fn with_fast_single_thread(factor: f64) -> [(f64, f64); 6] {
    let truth = law(0.005, 0.02, 0.0);
    SIZES.map(|k| (k, truth.throughput(agents(k)) * if k == 1.0 { factor } else { 1.0 }))
}

/// The mean of the relative errors. It is 0 if the weights are those of the fitted law.
fn imbalance(fit: &Fit, points: &[(f64, f64)]) -> f64 {
    let errors = points.iter().map(|(k, measured)| measured / fit.usl.throughput(agents(*k)) - 1.0);
    errors.sum::<f64>().abs() / points.len() as f64
}

#[test]
fn a_fit_that_oscillates_gives_way_to_the_unweighted_one() {
    let points = with_fast_single_thread(6.0);
    assert_eq!(fit_proportional(&points), fit(&points));

    let unweighted = fit_proportional(&points).expect("the fit converges");
    close(unweighted.ssr, unweighted.residuals.iter().map(|residual| residual * residual).sum(), 1e-12);
}

/// After twelve rounds, the imbalance is still 0.005.
#[test]
fn a_fit_that_converges_slowly_stays_weighted() {
    let points = with_fast_single_thread(3.0);
    let weighted = fit_proportional(&points).expect("the fit converges");
    assert!(imbalance(&weighted, &points) < 1e-5, "{weighted:?}");
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(sized(60, 1_000)) })]

    #[test]
    fn the_proportional_fit_has_converged_or_is_the_unweighted_one(
        factor in 1.0..10.0,
        errors in prop::array::uniform6(0.8..1.2),
    ) {
        let mut points = with_fast_single_thread(factor);
        for ((_, throughput), error) in points.iter_mut().zip(errors) {
            *throughput *= error;
        }

        let found = fit_proportional(&points).expect("the fit converges");
        prop_assert!(imbalance(&found, &points) < 1e-5 || Ok(&found) == fit(&points).as_ref(), "{:?}", found);
    }
}
