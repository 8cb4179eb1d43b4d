//! Each interval must contain the truth in at least 92 of 100 fits, whether the errors are equal or grow with the value.

use std::collections::BTreeMap;

use althing::coordination::usl::{Fit, FitError, Interval, ThroughputLaw, fit, fit_proportional};
use althing_test_support::sized;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::usl::chance::normal;
use crate::usl::{agents, coefficients, law};

const DOUBLINGS: [f64; 7] = [1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0];

/// Turns the true throughput of `k` agents and a standard normal error into a measurement, for `lambda` = 50.
type Noise = fn(f64, f64, f64) -> f64;
const NOISES: [(&str, Noise); 4] = [
    ("equal", |_, truth, error| (truth + 8.0 * error).max(0.0)),
    ("proportional", |_, truth, error| truth * (1.0 + 0.04 * error)),
    ("equal in time", |_, truth, error| 1.0 / (1.0 / truth + 6e-5 * error)),
    ("equal in latency", |k, truth, error| k / (k / truth + 8e-4 * error)),
];

type Method = fn(&[(f64, f64)]) -> Result<Fit, FitError>;

/// The shares of fits in which the intervals of lambda, sigma, kappa, the peak, and three new measurements are right.
/// All runs of one team size are off the law by the same fraction, whose standard deviation is `shared`.
fn coverage(fit: Method, law: &ThroughputLaw, ks: &[f64], noise: Noise, shared: f64, runs: u32) -> [f64; 7] {
    let random = &mut ChaCha8Rng::seed_from_u64(1);
    let of_sizes = &mut ChaCha8Rng::seed_from_u64(2);
    let holds = |interval: Interval, value: f64| interval.low <= value && value <= interval.high;
    let peak = law.peak().expect("the law has a peak").k;
    let mut counts = [(0.0, 0.0); 7];
    for _ in 0..runs {
        let mut factors = BTreeMap::new();
        let mut measure = |k: f64| {
            let factor = *factors.entry(k.to_bits()).or_insert_with(|| 1.0 + shared * normal(of_sizes));
            noise(k, factor * law.throughput(agents(k)), normal(random))
        };
        let fit = fit(&Vec::from_iter(ks.iter().map(|k| (*k, measure(*k))))).expect("the fit converges");
        let found = [fit.lambda, fit.sigma, fit.kappa].into_iter().zip(coefficients(law));
        let mut hits: Vec<_> =
            found.map(|(found, truth)| Some(holds(found.estimate?.interval, truth))).collect();
        let interval = fit.peak_interval().expect("it converges");
        hits.push(
            interval.map(|interval| interval.low <= peak && interval.high.is_none_or(|high| peak <= high)),
        );
        hits.extend(
            [ks[0], ks[2], ks[ks.len() - 1]]
                .map(|k| Some(holds(fit.predict(agents(k)).prediction, measure(k)))),
        );
        for ((right, all), hit) in counts.iter_mut().zip(hits) {
            *right += f64::from(hit == Some(true));
            *all += f64::from(hit.is_some());
        }
    }
    counts.map(|(right, all)| right / all)
}

#[test]
fn intervals_hold_under_each_kind_of_noise() {
    let experiments = [
        (law(50.0, 0.04, 1e-3), DOUBLINGS.to_vec()),
        (law(50.0, 0.04, 1e-3), DOUBLINGS.repeat(3)),
        (law(50.0, 0.05, 0.02), DOUBLINGS[..4].to_vec()),
        (law(50.0, 0.05, 5e-3), (1..=16).map(f64::from).collect()),
        // These two are near a bound.
        (law(50.0, 0.03, 1e-4), DOUBLINGS[..6].to_vec()),
        (law(50.0, 0.002, 1e-3), DOUBLINGS.to_vec()),
    ];
    for (law, ks) in &experiments[..sized(1, experiments.len())] {
        for (name, noise) in NOISES.into_iter().take(sized(2, NOISES.len())) {
            let shares = coverage(fit, law, ks, noise, 0.0, sized(300, 2_000));
            assert!(shares.iter().all(|share| *share >= 0.92), "{name}, {law:?}, {ks:?}: {shares:?}");
        }
    }
}

#[test]
fn intervals_of_the_proportional_fit_hold_under_each_kind_of_noise() {
    for (name, noise) in NOISES.into_iter().take(sized(2, NOISES.len())) {
        let shares =
            coverage(fit_proportional, &law(50.0, 0.04, 1e-3), &DOUBLINGS, noise, 0.0, sized(60, 1_000));
        assert!(shares.iter().all(|share| *share >= 0.92), "{name}: {shares:?}");
    }
}

/// Five runs of each team size agree within 1%, but the size itself may be further off the law.
#[test]
fn intervals_hold_if_repetitions_share_a_deviation() {
    let noise: Noise = |_, truth, error| truth * (1.0 + 0.01 * error);
    for shared in [0.04, 0.0].into_iter().take(sized(1, 2)) {
        for (method, fit) in [("fit", fit as Method), ("fit_proportional", fit_proportional)] {
            let shares =
                coverage(fit, &law(50.0, 0.04, 1e-3), &DOUBLINGS.repeat(5), noise, shared, sized(40, 300));
            assert!(shares.iter().all(|share| *share >= 0.92), "{method}, {shared}: {shares:?}");
        }
    }
}
