//! Checks how often the intervals are right, by fitting many random measurements.

use std::ops::Range;

use althing::coordination::usl::{Interval, Model, ThroughputLaw, fit};
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::usl::{agents, coefficients, law};

pub(super) fn normal(random: &mut ChaCha8Rng) -> f64 {
    let (radius, turn): (f64, f64) = random.random();
    (-2.0 * (1.0 - radius).ln()).sqrt() * (std::f64::consts::TAU * turn).cos()
}

/// Measurements with independent errors. Their standard deviation is 3% of the peak.
fn measured(law: &ThroughputLaw, random: &mut ChaCha8Rng) -> Vec<(f64, f64)> {
    let ks = [1.0, 2.0, 4.0, 8.0, 12.0, 16.0, 24.0, 32.0, 40.0, 48.0, 64.0, 80.0];
    let error = 0.03 * law.peak().expect("the law has a peak").throughput;
    ks.map(|k| (k, (law.throughput(agents(k)) + error * normal(random)).max(0.0))).to_vec()
}

fn holds(interval: Interval, value: f64) -> bool {
    interval.low <= value && value <= interval.high
}

/// A quick run makes a ninth of the fits, which triples the standard errors.
fn fits(large: u32) -> u32 {
    sized(large / 9, large)
}

/// This range in a large run, and one that is three times as wide in a quick run.
fn tolerated(low: f64, high: f64) -> Range<f64> {
    let slack = sized(high - low, 0.0);
    low - slack..high + slack
}

#[track_caller]
fn is_95_percent(hits: u32, runs: u32) {
    let part = f64::from(hits) / f64::from(runs);
    // Intervals also allow for other kinds of noise, so they are right more often, but not always.
    assert!((tolerated(0.94, 0.96).start..0.995).contains(&part), "{part}");
}

#[test]
fn intervals_are_right_in_95_of_100_fits() {
    let runs = fits(10_000);
    let law = law(50.0, 0.03, 5e-4);
    let random = &mut ChaCha8Rng::seed_from_u64(1);
    let (mut of_each, mut confidence, mut prediction) = ([0; 3], 0, 0);
    for _ in 0..runs {
        let fit = fit(&measured(&law, random)).expect("the fit converges");
        let truth = coefficients(&law);
        for ((hits, it), truth) in of_each.iter_mut().zip([fit.lambda, fit.sigma, fit.kappa]).zip(truth) {
            *hits += u32::from(it.estimate.is_some_and(|it| holds(it.interval, truth)));
        }
        let band = fit.predict(agents(30.0));
        let truth = law.throughput(agents(30.0));
        let error = 0.03 * law.peak().expect("the law has a peak").throughput;
        confidence += u32::from(holds(band.confidence, truth));
        prediction += u32::from(holds(band.prediction, truth + error * normal(random)));
    }
    of_each.into_iter().chain([confidence, prediction]).for_each(|hits| is_95_percent(hits, runs));
}

#[test]
fn the_interval_of_the_peak_is_right_in_95_of_100_fits() {
    let runs = fits(2_000);
    let law = law(50.0, 0.03, 5e-4);
    let (random, peak) = (&mut ChaCha8Rng::seed_from_u64(2), law.peak().expect("the law has a peak"));
    let hits = (0..runs).filter(|_| {
        let fit = fit(&measured(&law, random)).expect("the fit converges");
        let it = fit.peak_interval().expect("it converges").expect("the law has a peak");
        it.low <= peak.k && it.high.is_none_or(|high| peak.k <= high)
    });
    is_95_percent(hits.count() as u32, runs);
}

/// With so little coherency, many fits find none. This checks the numbers in the module documentation.
#[test]
fn near_a_bound_many_fits_have_no_interval_for_kappa() {
    let runs = fits(4_000);
    let with_peak = fits(1_000);
    let law = law(50.0, 0.03, 1e-4);
    let (random, peak) = (&mut ChaCha8Rng::seed_from_u64(4), law.peak().expect("the law has a peak"));
    let ks = [1.0, 2.0, 4.0, 8.0, 12.0, 16.0, 24.0, 32.0];
    let error = 0.03 * law.throughput(agents(32.0));
    let (mut none, mut sigma, mut around) = (0, 0, 0);
    for run in 0..runs {
        let points = ks.map(|k| (k, (law.throughput(agents(k)) + error * normal(random)).max(0.0)));
        let fit = fit(&points).expect("the fit converges");
        none += u32::from(fit.kappa.estimate.is_none());
        sigma += u32::from(fit.sigma.estimate.is_some_and(|it| holds(it.interval, 0.03)));
        if run < with_peak {
            let it = fit.peak_interval().expect("it converges").expect("there can be a peak");
            around += u32::from(it.low <= peak.k && it.high.is_none_or(|high| peak.k <= high));
        }
    }
    let part = |hits: u32, runs: u32| f64::from(hits) / f64::from(runs);
    assert!(tolerated(0.40, 0.44).contains(&part(none, runs)), "{none}");
    assert!(tolerated(0.92, 0.96).contains(&part(sigma, runs)), "{sigma}");
    assert!(part(around, with_peak) >= sized(0.92, 0.95), "{around}");
}

/// If there is no coherency, at most 5 of 100 fits may report some.
#[test]
fn amdahl_is_rarely_mistaken_for_usl() {
    let runs = fits(10_000);
    let (random, law) = (&mut ChaCha8Rng::seed_from_u64(3), law(50.0, 0.05, 0.0));
    let ks = [1.0, 2.0, 4.0, 8.0, 12.0, 16.0, 24.0, 32.0, 40.0, 48.0];
    let wrong = (0..runs).filter(|_| {
        let points = ks.map(|k| (k, law.throughput(agents(k)) + 10.0 * normal(random)));
        fit(&points).expect("the fit converges").choice.model == Model::Usl
    });
    let part = wrong.count() as f64 / f64::from(runs);
    // kappa cannot be negative, so only half of these errors occur.
    assert!(tolerated(0.02, 0.03).contains(&part), "{part}");
}
