//! Widens the intervals for errors of unequal size. A few rows seldom show how the errors are distributed, so the law
//! is fitted once for each kind that they do not rule out, by weighted least squares.

use alloc::vec::Vec;

use crate::coordination::numbers::Agents;
use crate::coordination::usl::solve::Point;
use crate::coordination::usl::{Fit, Interval, least_squares};

/// A kind of noise is ruled out if its log-likelihood is this far below that of equal errors.
const MAX_SHORTFALL: f64 = 6.0;
/// How often the law is fitted with new weights. They come from the previous fit, and the unweighted one is poor at small
/// throughputs.
const ROUNDS: usize = 2;

/// How the errors of the measurements compare.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Noise {
    Equal,
    Proportional,
    /// The run times `1 / X` have equal errors.
    EqualInTime,
    /// The latencies `k / X` have equal errors.
    EqualInLatency,
}

impl Noise {
    /// The relative size of a throughput's error. Dividing by the `highest` throughput keeps it near 1.
    pub(super) fn size(self, k: f64, throughput: f64, highest: f64) -> f64 {
        let share = throughput / highest;
        match self {
            Self::Equal => 1.0,
            Self::Proportional => share,
            Self::EqualInTime => share * share,
            Self::EqualInLatency => share * share / k,
        }
    }
}

impl Fit {
    /// Fits the law again for each other kind of noise, keeps the plausible fits, and widens the intervals to contain
    /// theirs. `self` must assume equal errors.
    pub(super) fn with_rivals(mut self) -> Self {
        let least = self.log_likelihood() - MAX_SHORTFALL;
        let others = [Noise::Proportional, Noise::EqualInTime, Noise::EqualInLatency];
        let rivals = others.into_iter().filter_map(|noise| self.weighted(noise));
        self.rivals = rivals.filter(|rival| rival.log_likelihood() > least).collect();
        for rival in &self.rivals {
            let own = [&mut self.lambda, &mut self.sigma, &mut self.kappa];
            for (own, other) in own.into_iter().zip([rival.lambda, rival.sigma, rival.kappa]) {
                let at_bound = Interval { low: other.value, high: other.value };
                if let Some(own) = &mut own.estimate {
                    own.interval = own.interval.hull(other.estimate.map_or(at_bound, |other| other.interval));
                }
            }
        }
        self
    }

    pub(super) fn highest(&self) -> f64 {
        self.points.iter().map(|point| point.throughput).fold(0.0, f64::max)
    }

    /// `None` if the fit does not converge.
    fn weighted(&self, noise: Noise) -> Option<Self> {
        let highest = self.highest();
        let mut fit = self.clone();
        for _ in 0..ROUNDS {
            let weigh = |point: &Point| {
                let noise = noise.size(point.k, fit.usl.throughput(Agents::new(point.k).ok()?), highest);
                noise.is_normal().then_some(Point { noise, ..*point })
            };
            fit = least_squares(&self.points.iter().map(weigh).collect::<Option<Vec<_>>>()?).ok()?;
        }
        Some(Self { noise, ..fit })
    }

    /// For normal errors, up to a constant.
    fn log_likelihood(&self) -> f64 {
        self.points.iter().map(|point| -libm::log(point.noise) - libm::log(self.ssr) / 2.0).sum()
    }
}

impl Interval {
    /// The smallest interval that contains both.
    pub(super) fn hull(self, other: Self) -> Self {
        Self { low: self.low.min(other.low), high: self.high.max(other.high) }
    }
}
