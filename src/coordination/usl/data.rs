//! Checks measurements before they are fitted.

use alloc::vec::Vec;

use crate::coordination::numbers::{Agents, NonNegative, OutOfDomain};

/// Why measurements cannot be fitted.
#[derive(Clone, Copy, PartialEq, Debug, thiserror::Error)]
pub enum FitError {
    /// There are too few measurements for three coefficients and an estimate of the error.
    #[error("{rows} rows are too few: at least {} are needed", FitError::LEAST_ROWS)]
    TooFewRows {
        /// The number of measurements.
        rows: usize,
    },
    /// A number is out of range.
    #[error("row {row}: {field} is {value}: it must be {domain}")]
    Value {
        /// The measurement, counted from 1.
        row: usize,
        /// Which of its two numbers is wrong.
        field: Field,
        /// The number.
        value: f64,
        /// The values that are allowed.
        domain: &'static str,
    },
    /// The measurements cover fewer different numbers of agents than there are coefficients.
    #[error("{}: at least {} different values are needed", how_many(*.distinct), FitError::LEAST_DISTINCT)]
    TooFewDistinct {
        /// How many different numbers of agents there are.
        distinct: usize,
    },
    /// Every throughput is 0.
    #[error("the throughput is 0 in every row")]
    NoThroughput,
    /// No law fits best, or its coefficients are too large.
    #[error("the fit does not converge: no law fits these rows best, or its coefficients are too large")]
    NoConvergence,
}

/// One of the two numbers of a measurement.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Field {
    /// The number of agents.
    K,
    /// What they finished per unit of time.
    Throughput,
}

impl core::fmt::Display for Field {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str(match self {
            Self::K => "k",
            Self::Throughput => "throughput",
        })
    }
}

fn how_many(count: usize) -> &'static str {
    if count == 1 { "all rows have the same k" } else { "the rows have only two different k" }
}

impl FitError {
    /// The smallest number of measurements.
    pub const LEAST_ROWS: usize = 4;
    /// The smallest number of different values of `k`.
    pub const LEAST_DISTINCT: usize = 3;

    /// The same error with the row numbers of a file. `rows` has one for each measurement.
    #[must_use]
    pub fn in_rows(mut self, rows: &[usize]) -> Self {
        if let Self::Value { row, .. } = &mut self {
            *row = rows.get(row.saturating_sub(1)).copied().unwrap_or(*row);
        }
        self
    }
}

pub(super) fn check(points: &[(f64, f64)]) -> Result<(), FitError> {
    for (&(k, throughput), row) in points.iter().zip(1..) {
        let refused =
            |field, OutOfDomain { value, domain, .. }| FitError::Value { row, field, value, domain };
        Agents::new(k).map_err(|error| refused(Field::K, error))?;
        NonNegative::new(throughput).map_err(|error| refused(Field::Throughput, error))?;
    }
    if points.len() < FitError::LEAST_ROWS {
        return Err(FitError::TooFewRows { rows: points.len() });
    }
    let mut all: Vec<_> = points.iter().map(|(k, _)| *k).collect();
    all.sort_unstable_by(f64::total_cmp);
    all.dedup();
    if all.len() < FitError::LEAST_DISTINCT {
        return Err(FitError::TooFewDistinct { distinct: all.len() });
    }
    if points.iter().all(|(_, throughput)| *throughput == 0.0) {
        return Err(FitError::NoThroughput);
    }
    Ok(())
}
