//! Intervals, predictions, and the choice between two models.

use statrs::distribution::{ContinuousCDF, FisherSnedecor, StudentsT};

use crate::coordination::numbers::Agents;
use crate::coordination::usl::solve::{self, Known, Point, Solution};
use crate::coordination::usl::{Fit, FitError, Interval};

/// How often a 95% interval is wrong.
const MISS: f64 = 0.05;

/// The throughput to expect from `k` agents.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Band {
    /// The throughput according to the law.
    pub throughput: f64,
    /// The 95% interval for the true law. Never below 0.
    pub confidence: Interval,
    /// The 95% interval for one more measurement. Never below 0.
    pub prediction: Interval,
}

/// The choice between Amdahl's law and the universal law, which adds coherency. Amdahl's law is the special
/// case `kappa = 0`.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Choice {
    /// The universal law if `p < 0.05`, otherwise Amdahl's.
    pub model: Model,
    /// The F statistic: how much coherency reduces the sum of squares, relative to the remaining variance.
    /// It has 1 and `n - p` degrees of freedom. `None` if the law fits exactly, because then there is no
    /// variance left.
    pub f: Option<f64>,
    /// The probability of such a large F if there is no coherency. This is an upper limit: the true
    /// probability can be half as large, because `kappa` cannot be negative.
    pub p: f64,
    /// The sum of squares without coherency.
    pub amdahl_ssr: f64,
    /// Akaike's criterion without coherency. The model with the lower value is better.
    pub amdahl_aicc: Option<f64>,
}

/// A law for how agents scale.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "lowercase"))]
pub enum Model {
    /// Contention only. More agents never lower the throughput.
    Amdahl,
    /// Contention and coherency. Too many agents lower the throughput.
    Usl,
}

/// The 95% interval for the number of agents at the peak.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct PeakInterval {
    /// The lower end. At least 1.
    pub low: f64,
    /// The upper end. `None` if a law without a peak fits about as well.
    pub high: Option<f64>,
}

impl Fit {
    /// Predicts the throughput of `k` agents, with intervals for the true law and for a new measurement.
    /// The intervals use the covariance of the free coefficients (the delta method).
    pub fn predict(&self, k: Agents) -> Band {
        self.rivals.iter().map(|rival| rival.own_band(k)).fold(self.own_band(k), |band, other| Band {
            confidence: band.confidence.hull(other.confidence),
            prediction: band.prediction.hull(other.prediction),
            ..band
        })
    }

    fn own_band(&self, k: Agents) -> Band {
        let (throughput, of_one, k) = (self.usl.throughput(k), self.usl.speedup.speedup(k), k.get());
        let slope = -throughput * of_one / k;
        let gradient = [of_one, slope * (k - 1.0), slope * k * (k - 1.0)];
        let along = |row: &[f64; 3]| row.iter().zip(gradient).map(|(entry, it)| entry * it).sum::<f64>();
        let variance: f64 = self.covariance.iter().zip(gradient).map(|(row, it)| along(row) * it).sum();
        let noise = self.noise.size(k, throughput, self.highest());
        let left = self.ssr / self.degrees_of_freedom as f64 * noise * noise;
        let around = |variance: f64| {
            // If the variance overflows, the interval covers everything.
            let counted = variance.is_finite();
            let half = if counted { self.quantile * libm::sqrt(variance.max(0.0)) } else { f64::MAX };
            Interval { low: (throughput - half).max(0.0), high: (throughput + half).min(f64::MAX) }
        };
        Band { throughput, confidence: around(variance), prediction: around(variance + left) }
    }

    /// Where the peak can be: every number of agents for which a law with its peak there fits about as well
    /// as the best law (profile likelihood; Bates and Watts, "Nonlinear regression analysis and its
    /// applications", 1988, section 6.1).
    ///
    /// Even if the best law has no peak, there may be one beyond some number of agents. `None` if no law
    /// with a peak fits about as well. This takes up to four hundred fits of two coefficients, or twice as many with
    /// repetitions.
    ///
    /// # Errors
    /// [`FitError::NoConvergence`] if one of these fits does not converge.
    pub fn peak_interval(&self) -> Result<Option<PeakInterval>, FitError> {
        let mut hull = self.own_peak_interval()?;
        for rival in &self.rivals {
            hull = match (hull, rival.own_peak_interval()?) {
                (Some(one), Some(other)) => Some(PeakInterval {
                    low: one.low.min(other.low),
                    high: one.high.zip(other.high).map(|(one, other)| one.max(other)),
                }),
                // One of the fits rules out every peak.
                (one, other) => one.or(other).map(|interval| PeakInterval { high: None, ..interval }),
            };
        }
        Ok(hull)
    }

    fn own_peak_interval(&self) -> Result<Option<PeakInterval>, FitError> {
        let limit = self.ssr * (1.0 + self.quantile * self.quantile / self.degrees_of_freedom as f64);
        let fits = |k: f64| Ok(solve::usl(&self.points, Known::Peak(k))?.ssr <= limit);
        let Some(inside) = self.some_peak(&fits)? else { return Ok(None) };
        let low = if fits(1.0)? { 1.0 } else { last_that_fits(inside, 0.5, &fits)? };
        let endless = self.choice.amdahl_ssr <= limit;
        let high = if endless { None } else { Some(last_that_fits(inside, 2.0, &fits)?) };
        Ok(Some(PeakInterval { low, high }))
    }

    /// A peak that fits the measurements: that of the best law, or one far enough away.
    fn some_peak(&self, fits: &dyn Fn(f64) -> Result<bool, FitError>) -> Result<Option<f64>, FitError> {
        if let Some(peak) = self.usl.peak() {
            return Ok(Some(peak.k));
        }
        let most = self.points.iter().map(|point| point.k).fold(1.0, f64::max);
        let mut far = (0..=FARTHEST).map(|doublings| most * libm::exp2(f64::from(doublings)));
        far.find_map(|k| fits(k).map(|fits| fits.then_some(k)).transpose()).transpose()
    }
}

/// How many times to double the largest number of agents when looking for a peak. Beyond that, kappa is
/// lost to rounding.
const FARTHEST: u32 = 60;

/// Multiplies `from` by the factor until the law no longer fits, then finds the boundary by bisection.
fn last_that_fits(
    from: f64,
    factor: f64,
    fits: &dyn Fn(f64) -> Result<bool, FitError>,
) -> Result<f64, FitError> {
    let next = |k: f64| (k * factor).max(1.0);
    let (mut inside, mut outside) = (from, next(from));
    while fits(outside)? {
        (inside, outside) = (outside, next(outside));
    }
    for _ in 0..40 {
        let middle = libm::sqrt(inside) * libm::sqrt(outside);
        *(if fits(middle)? { &mut inside } else { &mut outside }) = middle;
    }
    Ok(inside)
}

/// Half the width of a 95% interval, in standard errors.
pub(super) fn quantile(degrees_of_freedom: usize) -> Option<f64> {
    let t = StudentsT::new(0.0, 1.0, degrees_of_freedom as f64).ok()?;
    Some(t.inverse_cdf(1.0 - MISS / 2.0)).filter(|quantile| quantile.is_finite())
}

pub(super) fn choose(rows: usize, full: &Solution, amdahl: &Solution) -> Choice {
    let (degrees_of_freedom, gain) = ((rows - full.free_count()) as f64, amdahl.ssr - full.ssr);
    let f = (gain.max(0.0) / (full.ssr / degrees_of_freedom)).min(f64::MAX);
    let f = if gain > 0.0 { (full.ssr > 0.0).then_some(f) } else { Some(0.0) };
    let tail = |f| Some(FisherSnedecor::new(1.0, degrees_of_freedom).ok()?.sf(f));
    let p = f.map_or(Some(0.0), tail).unwrap_or(1.0);
    let model = if p < MISS { Model::Usl } else { Model::Amdahl };
    let amdahl_aicc = aicc(rows, amdahl.free_count(), amdahl.ssr);
    Choice { model, f, p, amdahl_ssr: amdahl.ssr, amdahl_aicc }
}

/// Counts the variance as one more parameter.
pub(super) fn aicc(rows: usize, coefficients: usize, ssr: f64) -> Option<f64> {
    let (n, parameters) = (rows as f64, (coefficients + 1) as f64);
    let spare = n - parameters - 1.0;
    if spare <= 0.0 || ssr <= 0.0 {
        return None;
    }
    Some(n * libm::log(ssr / n) + 2.0 * parameters + 2.0 * parameters * (parameters + 1.0) / spare)
}

pub(super) fn r_squared(points: &[Point], ssr: f64) -> Option<f64> {
    let weight = |point: &Point| 1.0 / (point.noise * point.noise);
    let weights: f64 = points.iter().map(weight).sum();
    let mean = points.iter().map(|point| point.throughput * weight(point) / weights).sum::<f64>();
    let from_mean = points.iter().map(|point| (point.throughput - mean) / point.noise);
    let total: f64 = from_mean.map(|it| it * it).sum();
    (total > 0.0 && total.is_finite()).then_some(1.0 - ssr / total)
}
