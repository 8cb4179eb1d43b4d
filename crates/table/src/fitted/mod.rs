//! Fits the law to the measurements, and warns about conclusions that they do not support.
//!
//! `althing fit` and the page of `althing-market` share this module. It is not part of the public interface.

pub mod answer;

use std::collections::BTreeSet;

use althing::coordination::usl::{self, Fit, FitError, Model, PeakInterval};

use crate::measurements::{AGENTS, Meaning, Measurements, VALUE};
use crate::text::{figure, quoted};
use crate::{Choice, Note};

/// The law misses a row if it is off by more than this fraction of the measured value.
const MAX_MISS: f64 = 0.25;
/// Real measurements are never all this close to the law.
const EXACT: f64 = 1e-7;

#[derive(Clone, PartialEq, Debug)]
pub struct Fitted {
    pub fit: Fit,
    /// The 95% interval of the peak. It can exist even if the fitted law has no peak. `None` if no law with a peak
    /// fits about as well, or if the search did not converge.
    pub peak_interval: Option<PeakInterval>,
    /// Whether the law has a peak, and no warning doubts it.
    pub is_peak_proved: bool,
    /// One sentence for each conclusion that the measurements do not support.
    pub warnings: Vec<Note>,
}

impl Fitted {
    /// Fits the law, or says why the measurements are refused.
    pub fn new(data: &Measurements) -> Result<Self, Note> {
        let method = if is_timed(data) { usl::fit_proportional } else { usl::fit };
        let fit = method(&data.points).map_err(|error| refusal(error, data))?;
        let peak_interval = fit.peak_interval().ok().flatten();

        let doubts = peak_warnings(&fit, peak_interval, data);
        let is_peak_proved = doubts.is_empty();
        let texts = [misread(&fit, data), lost_weights(&fit, data)].into_iter().flatten();
        let texts = texts.chain(doubts).chain(bounds(&fit)).chain(few_sizes(data));
        let warnings = data.warnings.iter().cloned().chain(texts.map(|text| Note::new(text, None))).collect();

        Ok(Self { fit, peak_interval, is_peak_proved, warnings })
    }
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
    let text = "the fit by relative errors did not converge, so this fit assumes equal errors, and the rows with \
        a low throughput hardly count";
    (is_timed(data) && !is_weighted(fit, data)).then(|| text.into())
}

/// A row's value and the law's, both as a run time, a latency or a throughput.
struct Comparison {
    line: usize,
    measured: f64,
    predicted: f64,
}

impl Comparison {
    fn miss(&self) -> f64 {
        (self.predicted / self.measured - 1.0).abs()
    }
}

/// The reader cannot recognise every wrong column or mixed series, but most of them fit too badly or too well.
fn misread(fit: &Fit, data: &Measurements) -> Option<String> {
    let compare = |(&(k, throughput), &line): (&(f64, f64), &usize)| {
        let as_measured = |throughput: f64| match data.meaning {
            Meaning::Throughput => throughput,
            Meaning::Time => 1.0 / throughput,
            Meaning::Latency => k / throughput,
        };
        let predicted = as_measured(fit.usl.throughput(k.try_into().ok()?));
        Some(Comparison { line, measured: as_measured(throughput), predicted })
    };
    let rows: Vec<_> = data.points.iter().zip(&data.lines).filter_map(compare).collect();
    let worst = rows.iter().max_by(|one, other| one.miss().total_cmp(&other.miss()))?;
    if worst.miss() < EXACT {
        let text = "the law fits every row exactly, which is rare for measurements. Check that the right columns were read";
        return Some(text.into());
    }
    let missed = rows.iter().filter(|row| row.miss() > MAX_MISS).count();
    (missed > 0).then(|| {
        format!(
            "the law misses {missed} of {} rows by more than a quarter: row {} has a {} of {}, but the law gives {}. \
             Check that the right columns were read, and that the rows are one series",
            rows.len(),
            worst.line,
            data.meaning.name(),
            figure(worst.measured, 5),
            figure(worst.predicted, 5)
        )
    })
}

fn peak_warnings(fit: &Fit, interval: Option<PeakInterval>, data: &Measurements) -> Vec<String> {
    let mut warnings = Vec::new();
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
fn few_sizes(data: &Measurements) -> Option<String> {
    let sizes: BTreeSet<_> = data.points.iter().map(|(k, _)| k.to_bits()).collect();
    let text = "the intervals may be too narrow, because three different k cannot show how well the law fits";
    (sizes.len() < FitError::LEAST_ROWS).then(|| text.into())
}
