//! Fits the law to the measurements, refuses rows that are no single series, and says which conclusions the rows support.
//!
//! `althing fit` and the page of `althing-market` share this module. It is not part of the public interface.

pub mod answer;
mod shape;
mod teams;

use althing::coordination::usl::{self, Fit, FitError, Model, PeakInterval};

use crate::error::listed;
use crate::measurements::{AGENTS, Meaning, Measurements, VALUE};
use crate::text::{figure, quoted};
use crate::{Choice, Note};
use teams::{NEAR_PERCENT, Team};

/// The law misses a team if it is off by more than this fraction of the measured value.
const MAX_MISS: f64 = 0.25;
/// Noise explains the misses if they are rarer than one team in this many.
const MISS_RARITY: usize = 10;
/// Real measurements are never all this close to the law.
const EXACT: f64 = 1e-7;

#[derive(Clone, PartialEq, Debug)]
pub struct Fitted {
    pub fit: Fit,
    /// The 95% interval of the peak. It can exist even if the fitted law has no peak. `None` if no law with a peak
    /// fits about as well, or if the search did not converge.
    pub peak_interval: Option<PeakInterval>,
    /// Whether the law describes the rows. If it does not, no answer may rest on its coefficients.
    pub law_fits: bool,
    /// Whether the law has a peak, and no warning doubts it.
    pub is_peak_proved: bool,
    /// The smallest measured team within 5% of the best measured one.
    pub smallest_near: Team,
    /// The rows that were left out, and one sentence for each conclusion that the measurements do not support.
    pub warnings: Vec<Note>,
}

impl Fitted {
    /// Fits the law, or says why the measurements are refused.
    pub fn new(data: &Measurements) -> Result<Self, Note> {
        let method = if is_timed(data) { usl::fit_proportional } else { usl::fit };
        let fit = method(&data.points).map_err(|error| refusal(error, data))?;
        let peak_interval = fit.peak_interval().ok().flatten();

        let teams = teams::of(data);
        let smallest_near = teams::near_best(&teams).next().cloned();
        let smallest_near = smallest_near.ok_or_else(|| refusal(FitError::NoThroughput, data))?;
        let misfit = misses(&fit, &teams, data).or_else(|| lost_weights(&fit, data));
        let law_fits = misfit.is_none();
        check_reading(&fit, &teams, law_fits, data)?;

        let doubts = match misfit {
            Some(cause) => {
                vec![format!("{cause}. So the law tells neither the peak nor the serial fraction")]
            }
            None => peak_warnings(&fit, peak_interval, &teams, data),
        };
        let is_peak_proved = doubts.is_empty();
        let texts = doubts.into_iter().chain(if law_fits { bounds(&fit) } else { Vec::new() });
        let warnings = data.warnings.iter().cloned().chain(texts.map(|text| Note::new(text, None))).collect();

        Ok(Self { fit, peak_interval, law_fits, is_peak_proved, smallest_near, warnings })
    }
}

/// The reader cannot recognise every wrong column or mixed series, but most of them fit too badly or too well.
fn check_reading(fit: &Fit, teams: &[Team], law_fits: bool, data: &Measurements) -> Result<(), Note> {
    // Among many teams, noise alone can look like a valley. So the curve's shape is checked only if the law misses the rows.
    let broken_curve = if law_fits { None } else { shape::broken_curve(teams) };
    if let Some(text) = shape::scatter(teams).or(broken_curve) {
        return Err(Note::new(text, None));
    }

    let mut residuals = fit.residuals.iter().zip(&data.points);
    let is_exact = residuals.all(|(residual, (_, throughput))| residual.abs() <= EXACT * throughput);
    if is_exact && !data.other_values.is_empty() {
        let text = format!(
            "the law fits column {} exactly, so it may be a setting or a prediction, and the measured value may be in {}",
            quoted(&data.value_column),
            listed(&data.other_values)
        );
        return Err(Note::new(text, Some(Choice::Column(VALUE))));
    }
    Ok(())
}

/// If a whole column is of no use, the reader may have chosen the wrong one, so the message names it.
fn refusal(error: FitError, data: &Measurements) -> Note {
    let (role, column) = match error {
        FitError::TooFewDistinct { .. } => (AGENTS, &data.agents_column),
        FitError::NoThroughput => (VALUE, &data.value_column),
        FitError::TooFewRows { .. } | FitError::Value { .. } | FitError::NoConvergence => {
            return Note::new(error.in_rows(&data.lines).to_string(), None);
        }
    };

    let text =
        format!("{error}; the {role} was read from column {}, which may be the wrong one", quoted(column));
    Note::new(text, Some(Choice::Column(role)))
}

/// Whether the throughputs were computed from times.
fn is_timed(data: &Measurements) -> bool {
    data.meaning != Meaning::Throughput || data.work_column.is_some()
}

/// Whether the sums of squares are weighted. Those of times are, unless the weighted fit did not converge.
pub fn is_weighted(fit: &Fit, data: &Measurements) -> bool {
    // Without weights, the solver has added the same squares in the same order. An exact fit has no use for weights.
    let unweighted: f64 = fit.residuals.iter().map(|residual| residual * residual).sum();
    is_timed(data) && (fit.ssr != unweighted || fit.r_squared.is_none_or(|explained| explained == 1.0))
}

fn lost_weights(fit: &Fit, data: &Measurements) -> Option<String> {
    let text = "the fit by relative errors did not converge";
    (is_timed(data) && !is_weighted(fit, data)).then(|| text.into())
}

/// A team's value and the law's, both as a run time, a latency or a throughput.
struct Comparison {
    k: f64,
    measured: f64,
    predicted: f64,
}

impl Comparison {
    fn miss(&self) -> f64 {
        (self.predicted / self.measured - 1.0).abs()
    }
}

/// Says how the law misses the teams, unless it describes them.
fn misses(fit: &Fit, teams: &[Team], data: &Measurements) -> Option<String> {
    // Throughputs are fitted without weights, so even a good law has large relative errors at low throughputs.
    let near = f64::from(NEAR_PERCENT) / 100.0 * teams::best_throughput(teams);
    let negligible = if is_timed(data) { 0.0 } else { near };

    let missed = |team: &Team| {
        let as_measured = |throughput: f64| match data.meaning {
            Meaning::Throughput => throughput,
            Meaning::Time => 1.0 / throughput,
            Meaning::Latency => team.k / throughput,
        };
        let predicted = fit.usl.throughput(team.k.try_into().ok()?);
        let comparison = Comparison {
            k: team.k,
            measured: as_measured(team.throughput),
            predicted: as_measured(predicted),
        };
        (comparison.miss() > MAX_MISS && (predicted - team.throughput).abs() > negligible)
            .then_some(comparison)
    };
    let missed: Vec<_> = teams.iter().filter_map(missed).collect();
    let worst = missed.iter().max_by(|one, other| one.miss().total_cmp(&other.miss()))?;

    (MISS_RARITY * missed.len() >= teams.len()).then(|| {
        format!(
            "the law misses {} of {} team sizes by more than a quarter: k = {} has a {} of {}, but the law gives {}",
            missed.len(),
            teams.len(),
            worst.k,
            data.meaning.name(),
            figure(worst.measured, 5),
            figure(worst.predicted, 5)
        )
    })
}

fn peak_warnings(
    fit: &Fit,
    interval: Option<PeakInterval>,
    teams: &[Team],
    data: &Measurements,
) -> Vec<String> {
    let mut warnings = Vec::from_iter(few_sizes(teams));
    let Some(peak) = fit.usl.peak() else {
        let from = interval.map_or_else(String::new, |it| {
            format!(". With 95% confidence, a peak below k = {:.1} can be ruled out", it.low)
        });
        warnings.push(format!(
            "no peak was found: kappa is 0, so by this law more agents never reduce throughput{from}"
        ));
        return warnings;
    };
    let most = data.most();
    let is_amdahl = fit.choice.model == Model::Amdahl;
    if is_amdahl {
        warnings.push(format!(
            "the data do not prove that there is a peak: without kappa the law fits about as well (p = {:.3})",
            fit.choice.p
        ));
    }
    match interval {
        // With Amdahl's law, this would only repeat the warning above.
        Some(PeakInterval { high: None, .. }) if !is_amdahl => {
            warnings.push("the 95% interval of the peak has no upper end, so there may be no peak".into());
        }
        None => warnings.push(
            "the 95% interval of the peak is unknown, because the search for it did not converge".into(),
        ),
        Some(_) => {}
    }
    if peak.k > most {
        warnings.push(format!("the peak, at k = {:.1}, is beyond the largest measured k, {most}", peak.k));
    }
    // The law has no sharp bend, so it imitates a plateau with a flat peak, which can pass every test above.
    if warnings.is_empty() && teams::end_in_plateau(teams, &fit.usl, peak.k) {
        warnings.push("the rows level off instead of passing a peak: a constant fits the larger teams at least as well as the law".into());
    }
    warnings
}

fn bounds(fit: &Fit) -> Vec<String> {
    let at_bound = [("sigma", fit.sigma), ("kappa", fit.kappa)]
        .into_iter()
        .filter(|(_, found)| found.estimate.is_none());
    let warning = |name| {
        format!(
            "the coefficients' intervals may be too narrow, because they assume that {name} is exactly at its bound"
        )
    };
    at_bound.map(|(name, _)| warning(name)).collect()
}

/// Three coefficients can meet the means of three team sizes, whether or not the law holds.
fn few_sizes(teams: &[Team]) -> Option<String> {
    let text = "three different k cannot show how well the law fits, so they prove no peak, and the intervals may be too narrow";
    (teams.len() < FitError::LEAST_ROWS).then(|| text.into())
}
