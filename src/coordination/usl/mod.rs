//! Fits the universal scalability law to measurements, to predict the throughput of `k` agents (Gunther, "A
//! general theory of computational scalability based on rational functions", 2008).
//!
//! ```
//! use althing::coordination::usl;
//!
//! // The number of agents, and the tasks they finished per hour.
//! let measured = [(1.0, 1.0), (2.0, 1.89), (4.0, 3.08), (6.0, 3.53), (8.0, 3.54), (10.0, 3.36)];
//! let fit = usl::fit(&measured)?;
//! let peak = fit.usl.peak().expect("more agents make this team slower at some point");
//! assert_eq!(peak.k.round(), 7.0);
//! # Ok::<(), usl::FitError>(())
//! ```
//!
//! # How certain the results are
//!
//! Every result has a 95% interval, from Student's t distribution with `n - p` degrees of freedom. Here `n`
//! is the number of measurements, and `p` the number of coefficients that are not at a bound. The errors of the
//! measurements are taken to be independent and normal.
//!
//! The values and standard errors of [`fit`] assume that all errors are of equal size, and those of
//! [`fit_proportional`] that they are proportional to the throughput. The run times or the latencies may have
//! equal errors instead. So each interval contains those for all four kinds of noise, unless the measurements
//! rule them out. In simulations of each kind, at least 92 of 100 intervals contain the true value (see
//! `tests/coordination/usl/coverage.rs`).
//!
//! Repeated runs of one team size are seldom independent, because they share that size's deviation from the law.
//! So each interval also contains the one for the means of the sizes, if there are at least four sizes. The
//! standard errors and the [`Choice`] still count every run, and may overstate the certainty.
//!
//! A coefficient at a bound, such as `kappa = 0`, has no interval. The others are calculated as if that value
//! were certain, so they may be too narrow. For example, with a true `kappa` of 1e-4, 8 rows up to 32 agents
//! and errors of 3%, four fits in ten find no `kappa`. The interval of the peak stays reliable, but may have no
//! upper end.

mod data;
mod infer;
mod law;
mod noise;
mod solve;

use alloc::vec::Vec;

use crate::coordination::laws::Usl;
use crate::coordination::numbers::OutOfDomain;
use crate::coordination::usl::noise::Noise;
use crate::coordination::usl::solve::{Known, Point, Solution};

pub use data::{Field, FitError};
pub use infer::{Band, Choice, Model, PeakInterval};
pub use law::{Peak, RunTime, ThroughputLaw};

/// The result of a fit. Throughputs are in the same unit as the measurements.
#[derive(Clone, PartialEq, Debug)]
pub struct Fit {
    /// The law that fits best.
    pub usl: ThroughputLaw,
    /// The throughput of one agent.
    pub lambda: Coefficient,
    /// Contention: the fraction of the work that is serial.
    pub sigma: Coefficient,
    /// Coherency: what each pair of agents costs.
    pub kappa: Coefficient,
    /// The measured throughput minus the predicted one, for each measurement.
    pub residuals: Vec<f64>,
    /// The sum of the squared residuals. [`fit_proportional`] weights them.
    pub ssr: f64,
    /// The number of measurements minus the number of coefficients that are not at a bound. At least 1.
    pub degrees_of_freedom: usize,
    /// The fraction of the variance that the law explains. `None` if all throughputs are equal.
    pub r_squared: Option<f64>,
    /// Akaike's information criterion, corrected for small samples (Hurvich and Tsai 1989). `None` if there
    /// are too few measurements, or if the law fits them exactly.
    pub aicc: Option<f64>,
    /// Whether the measurements are better explained with coherency or without.
    pub choice: Choice,
    chosen_law: ThroughputLaw,
    points: Vec<Point>,
    noise: Noise,
    /// The fits for other kinds of noise that the measurements do not rule out, and for the means of repetitions.
    rivals: Vec<Self>,
    covariance: [[f64; 3]; 3],
    /// Half the width of a 95% interval, in standard errors.
    quantile: f64,
}

/// A coefficient of the law.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Coefficient {
    /// The value that fits best.
    pub value: f64,
    /// How certain the value is. `None` if it is at a bound. If another coefficient is at a bound, this
    /// assumes that its value is certain.
    pub estimate: Option<Estimate>,
}

/// How certain a coefficient is.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Estimate {
    /// Its standard error.
    pub standard_error: f64,
    /// The 95% interval, limited to values the coefficient can have.
    pub interval: Interval,
}

/// A range of numbers.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Interval {
    /// The lower end.
    pub low: f64,
    /// The upper end.
    pub high: f64,
}

/// Fits the law to measurements `(k, throughput)` by least squares, with `lambda > 0`, `0 <= sigma <= 1`
/// and `kappa >= 0`. If a coefficient reaches a bound it stays there, and the others are fitted again.
///
/// `k` can be any number of [`Agents`](super::Agents), and you don't need a measurement for one agent. A
/// throughput can be any [`NonNegative`](super::NonNegative) number.
///
/// The method is Levenberg-Marquardt with bounds. It starts from two points, and tries `sigma = 0` and
/// `kappa = 0` separately. It takes about ten steps of O(n) each. There is no proof that it always finds
/// the best law. But for 100,000 random sets of 4 to 20 rows, with errors of up to 30%, a fine grid search
/// never found a better one (see `tests/coordination/usl/fits.rs`).
///
/// # Errors
/// [`FitError`] names the row, counted from 1, and the field that is wrong.
pub fn fit(points: &[(f64, f64)]) -> Result<Fit, FitError> {
    fit_assuming(points, Noise::Equal)
}

/// Like [`fit`], but for errors that are proportional to the throughput. Use it if you measured times: with
/// equal errors of `1 / time`, the longest runs would hardly count.
///
/// The residuals are still differences of throughput. For the sums of squares and the statistics that follow
/// from them, each is divided by its predicted throughput and multiplied by the highest measured one. If the
/// weighted fit does not converge, the values are those of [`fit`].
///
/// # Errors
/// The same as for [`fit`].
pub fn fit_proportional(points: &[(f64, f64)]) -> Result<Fit, FitError> {
    fit_assuming(points, Noise::Proportional)
}

fn fit_assuming(points: &[(f64, f64)], noise: Noise) -> Result<Fit, FitError> {
    data::check(points)?;
    let points: Vec<_> = points.iter().map(|&(k, throughput)| Point { k, throughput, noise: 1.0 }).collect();
    Fit::with_rivals(&points, noise)
}

fn least_squares(points: &[Point]) -> Result<Fit, FitError> {
    let best = solve::usl(points, Known::Nothing)?;
    // There may be a better minimum at the bound than the one the search found.
    let other = solve::usl(points, Known::NoContention).ok();
    let best = other.filter(|other| other.ssr < best.ssr).unwrap_or(best);
    let amdahl = solve::usl(points, Known::NoCoherency)?;
    let best = if amdahl.ssr <= best.ssr { amdahl.clone() } else { best };
    let amdahl = if best.free[2] { amdahl } else { best.clone() };
    Fit::new(points, best, &amdahl)
}

impl Fit {
    /// The law that [`choice`](Self::choice) names: [`usl`](Self::usl), or the best fit without coherency. The latter is
    /// Amdahl's law, and its serial fraction can be far larger than [`sigma`](Self::sigma). Both fits weight the
    /// measurements in the same way.
    pub fn chosen_law(&self) -> ThroughputLaw {
        self.chosen_law
    }

    fn new(points: &[Point], full: Solution, amdahl: &Solution) -> Result<Self, FitError> {
        let degrees_of_freedom = points.len() - full.free_count();
        let quantile = infer::quantile(degrees_of_freedom).ok_or(FitError::NoConvergence)?;
        let variance = full.ssr / degrees_of_freedom as f64;
        let covariance = full.covariance.map(|row| row.map(|entry| entry * variance));
        let coefficient = |place: usize, low: f64, high: f64| {
            let (value, standard_error) = (full.values[place], covariance[place][place].sqrt());
            let half = quantile * standard_error;
            let interval = Interval { low: (value - half).max(low), high: (value + half).min(high) };
            Coefficient { value, estimate: full.free[place].then_some(Estimate { standard_error, interval }) }
        };

        let choice = infer::choose(points.len(), &full, amdahl);
        let chosen = match choice.model {
            Model::Amdahl => amdahl,
            Model::Usl => &full,
        };

        let fit = Self {
            chosen_law: law(chosen.values).map_err(|_| FitError::NoConvergence)?,
            usl: law(full.values).map_err(|_| FitError::NoConvergence)?,
            lambda: coefficient(0, 0.0, f64::MAX),
            sigma: coefficient(1, 0.0, 1.0),
            kappa: coefficient(2, 0.0, f64::MAX),
            ssr: full.ssr,
            degrees_of_freedom,
            r_squared: infer::r_squared(points, full.ssr),
            aicc: infer::aicc(points.len(), full.free_count(), full.ssr),
            choice,
            residuals: full
                .residuals
                .iter()
                .zip(points)
                .map(|(weighted, point)| weighted * point.noise)
                .collect(),
            points: points.to_vec(),
            noise: Noise::Equal,
            rivals: Vec::new(),
            covariance,
            quantile,
        };
        let known = |it: &Coefficient| it.estimate.is_none_or(|it| it.standard_error.is_finite());
        let all_known = [fit.lambda, fit.sigma, fit.kappa].iter().all(known);
        if all_known { Ok(fit) } else { Err(FitError::NoConvergence) }
    }
}

fn law([lambda, sigma, kappa]: [f64; 3]) -> Result<ThroughputLaw, OutOfDomain> {
    let speedup = Usl { sigma: sigma.try_into()?, kappa: kappa.try_into()? };
    Ok(ThroughputLaw { lambda: lambda.try_into()?, speedup })
}
