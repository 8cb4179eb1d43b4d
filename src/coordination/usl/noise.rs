//! Widens the intervals for errors of unequal size. A few rows seldom show how the errors are distributed, so the law
//! is fitted once for each kind that they do not rule out, by weighted least squares. With repetitions, the same is
//! done for the mean of each team size.

use alloc::vec::Vec;

use crate::coordination::numbers::Agents;
use crate::coordination::usl::solve::Point;
use crate::coordination::usl::{Fit, FitError, Interval, least_squares};

/// A kind of noise is ruled out if its log-likelihood is this far below that of the assumed kind.
const MAX_SHORTFALL: f64 = 6.0;
/// How often the law is fitted with new weights. They come from the previous fit, and the unweighted one is poor at small
/// throughputs.
const ROUNDS: usize = 2;
/// The fit whose values are reported gets more rounds, so that they do not depend on that poor start.
const REPORTED_ROUNDS: usize = 12;
/// How many more rounds that fit may take to converge. With a row far off the law, it can swing between two laws for ever.
const MAX_EXTRA_ROUNDS: usize = 100;
/// A fit has converged if another round would change no weight by more than this fraction.
const WEIGHT_TOLERANCE: f64 = 1e-6;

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
    /// Fits the law for the `assumed` noise, with intervals that contain those of every other plausible fit.
    pub(super) fn with_rivals(points: &[Point], assumed: Noise) -> Result<Self, FitError> {
        let (mut fit, rivals) = Self::plausible(points, assumed)?;
        fit.rivals = rivals;
        // All runs of one team size share its deviation from the law, so repeating them does not average it out.
        // The fits of the rows stay, because only they show how much a single run varies.
        let means = means(points);
        if (FitError::LEAST_ROWS..points.len()).contains(&means.len())
            && let Ok((of_means, rivals)) = Self::plausible(&means, assumed)
        {
            fit.rivals.push(of_means);
            fit.rivals.extend(rivals);
        }
        Ok(fit.widened())
    }

    /// The fit for the `assumed` noise, and the fits for the other kinds that the points do not rule out.
    fn plausible(points: &[Point], assumed: Noise) -> Result<(Self, Vec<Self>), FitError> {
        let equal = least_squares(points)?;
        let others = [Noise::Proportional, Noise::EqualInTime, Noise::EqualInLatency];
        let refit =
            |noise| if noise == assumed { equal.converged(noise) } else { equal.weighted(noise, ROUNDS) };
        let weighted = others.map(refit);
        let mut fits: Vec<_> = [equal].into_iter().chain(weighted.into_iter().flatten()).collect();
        let Some(place) = fits.iter().position(|fit| fit.noise == assumed) else {
            // If the weighted fit does not converge, the unweighted one is better than none.
            return Self::plausible(points, Noise::Equal);
        };
        let fit = fits.remove(place);
        let least = fit.log_likelihood() - MAX_SHORTFALL;
        fits.retain(|rival| rival.log_likelihood() > least);
        Ok((fit, fits))
    }

    fn widened(mut self) -> Self {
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

    /// The fit whose weights follow from its own law. `None` if the rounds do not reach it.
    fn converged(&self, noise: Noise) -> Option<Self> {
        let first = self.weighted(noise, REPORTED_ROUNDS);
        let rounds = core::iter::successors(first, |fit| fit.weighted(noise, 1));
        rounds.take(MAX_EXTRA_ROUNDS).find(Self::has_own_weights)
    }

    fn has_own_weights(&self) -> bool {
        let highest = self.highest();
        self.points.iter().zip(&self.residuals).all(|(point, residual)| {
            let next = self.noise.size(point.k, point.throughput - residual, highest);
            (next / point.noise - 1.0).abs() <= WEIGHT_TOLERANCE
        })
    }

    /// `None` if the solver fails in one of the rounds.
    fn weighted(&self, noise: Noise, rounds: usize) -> Option<Self> {
        let highest = self.highest();
        let mut fit = self.clone();
        for _ in 0..rounds {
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

/// One point for each team size, with its mean throughput.
fn means(points: &[Point]) -> Vec<Point> {
    let mut sorted = points.to_vec();
    sorted.sort_by(|one, other| one.k.total_cmp(&other.k));
    let mean = |runs: &[Point]| {
        let sum: f64 = runs.iter().map(|run| run.throughput).sum();
        Point { throughput: sum / runs.len() as f64, ..runs[0] }
    };
    sorted.chunk_by(|one, next| one.k == next.k).map(mean).collect()
}

impl Interval {
    /// The smallest interval that contains both.
    pub(super) fn hull(self, other: Self) -> Self {
        Self { low: self.low.min(other.low), high: self.high.max(other.high) }
    }
}
