//! Fits the law to the measurements, and warns about conclusions that they do not support.

use althing::coordination::usl::{self, Fit, FitError, Model, PeakInterval};
use althing_table::measurements::Measurements;

use super::FLAGS;
use crate::choices::with_flags;

#[derive(Clone, PartialEq, Debug)]
pub struct Fitted {
    pub fit: Fit,
    /// The 95% interval of the peak. It can exist even if the fitted law has no peak. `None` if no law with a peak
    /// fits about as well, or if the search did not converge.
    pub peak_interval: Option<PeakInterval>,
    /// One sentence for each conclusion that the measurements do not support.
    pub warnings: Vec<String>,
}

impl Fitted {
    pub fn new(data: &Measurements) -> Result<Self, FitError> {
        let fit = usl::fit(&data.points).map_err(|error| error.in_rows(&data.lines))?;
        let peak_interval = fit.peak_interval().ok().flatten();
        let warnings =
            [with_flags(&data.warnings, FLAGS), warnings(&fit, peak_interval, data), bounds(&fit)].concat();
        Ok(Self { fit, peak_interval, warnings })
    }
}

fn warnings(fit: &Fit, interval: Option<PeakInterval>, data: &Measurements) -> Vec<String> {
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
    if fit.choice.model == Model::Amdahl {
        warnings.push(format!(
            "the data do not prove that there is a peak: without kappa the law fits about as well (p = {:.3})",
            fit.choice.p
        ));
    }
    match interval {
        Some(PeakInterval { high: None, .. }) => {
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
