//! Checks intervals and bands against independent calculations.

use althing::coordination::usl::{Fit, fit, fit_proportional};

use crate::usl::{SPECSDM91, agents, close, coefficients, read, ssr, tails};

/// Each row of SPEC SDM91 eight times, with equal errors. That rules out other kinds of noise, which would widen the intervals.
fn with_equal_errors() -> Vec<(f64, f64)> {
    let law = fit(&read(SPECSDM91)).expect("the fit converges").usl;
    let errors = [-80.0, -60.0, -40.0, -20.0, 20.0, 40.0, 60.0, 80.0];
    read(SPECSDM91)
        .into_iter()
        .flat_map(|(k, _)| errors.map(|error| (k, law.throughput(agents(k)) + error)))
        .collect()
}

/// At both ends of the interval, the best law with its peak there fits just well enough.
#[test]
fn the_interval_of_the_peak_ends_where_the_fit_gets_too_poor() {
    let points = with_equal_errors();
    let fit = fit(&points).expect("the fit converges");
    let interval = fit.peak_interval().expect("it converges").expect("the law has a peak");
    let best = |peak: f64| {
        let of = |sigma: f64| {
            let kappa = (1.0 - sigma) / peak / peak;
            let speed_up = |k: f64| k / (1.0 + sigma * (k - 1.0) + kappa * k * (k - 1.0));
            let (both, one) = points.iter().fold((0.0, 0.0), |(both, one), (k, x)| {
                (both + x * speed_up(*k), one + speed_up(*k) * speed_up(*k))
            });
            ssr(&points, [both / one, sigma, kappa])
        };
        (20_000..=40_000).map(|it| of(f64::from(it) * 1e-6)).fold(f64::MAX, f64::min)
    };
    for end in [interval.low, interval.high.expect("the interval has an upper end")] {
        let f = (best(end) - fit.ssr) / (fit.ssr / 53.0);
        close(tails(f.sqrt(), 53), 0.05, 1e-3);
    }
    assert!(interval.low < 96.52 && interval.high.is_some_and(|high| high > 96.52));
}

fn check_band(fit: &Fit, points: &[(f64, f64)], k: f64) {
    // The inverse of J'J by Cramer's rule, with numerical derivatives.
    let best = coefficients(&fit.usl);
    let law = |[lambda, sigma, kappa]: [f64; 3], k: f64| {
        lambda * k / (1.0 + sigma * (k - 1.0) + kappa * k * (k - 1.0))
    };
    let gradient = |k: f64| {
        [0, 1, 2].map(|place: usize| {
            let step = 1e-5 * best[place];
            let (mut more, mut less) = (best, best);
            more[place] += step;
            less[place] -= step;
            (law(more, k) - law(less, k)) / (2.0 * step)
        })
    };
    let mut m = [[0.0; 3]; 3];
    for (k, _) in points {
        let g = gradient(*k);
        (0..3).for_each(|i| (0..3).for_each(|j| m[i][j] += g[i] * g[j]));
    }
    let minor = |i: usize, j: usize| {
        let (a, b, c, d) = ((i + 1) % 3, (i + 2) % 3, (j + 1) % 3, (j + 2) % 3);
        m[a][c] * m[b][d] - m[a][d] * m[b][c]
    };
    let determinant: f64 = (0..3).map(|j| m[0][j] * minor(0, j)).sum();
    let g = gradient(k);
    let of_law: f64 =
        (0..3).map(|i| (0..3).map(|j| g[i] * g[j] * minor(i, j) / determinant).sum::<f64>()).sum();
    let variance = fit.ssr / fit.degrees_of_freedom as f64;
    let band = fit.predict(agents(k));
    let sigma = fit.sigma.estimate.expect("the coefficient is not at a bound");
    let quantile = (sigma.interval.high - fit.sigma.value) / sigma.standard_error;
    close(band.throughput, law(best, k), 1e-12);
    close(band.confidence.high - band.throughput, quantile * (variance * of_law).sqrt(), 1e-4);
    close(band.prediction.high - band.throughput, quantile * (variance * (of_law + 1.0)).sqrt(), 1e-4);
    for it in [band.confidence, band.prediction] {
        close(it.low, (2.0 * band.throughput - it.high).max(0.0), 1e-9);
    }
}

#[test]
fn bands_match_the_delta_method() {
    let points = with_equal_errors();
    let fit = fit(&points).expect("the fit converges");
    [1.0, 20.0, 96.5, 300.0].into_iter().for_each(|k| check_band(&fit, &points, k));
    assert_eq!(fit.predict(agents(1.0)).prediction.low, 0.0, "90, and 115 more or less");
}

/// Copies of the rows add no knowledge.
#[test]
fn repeating_each_row_leaves_the_intervals_as_they_are() {
    for method in [fit, fit_proportional] {
        let [once, repeated] = [1, 5].map(|copies| {
            let fit = method(&read(SPECSDM91).repeat(copies)).expect("the fit converges");
            let peak = fit.peak_interval().expect("it converges").expect("the law has a peak");
            let sigma = fit.sigma.estimate.expect("the coefficient is not at a bound").interval;
            let band = fit.predict(agents(50.0)).confidence;
            [peak.low, peak.high.expect("an upper end"), sigma.low, sigma.high, band.low, band.high]
        });
        repeated.into_iter().zip(once).for_each(|(repeated, once)| close(repeated, once, 1e-6));
    }
}
