//! How work asks for another attempt.

use std::fmt::Display;
use std::time::Duration;

/// Asks for another attempt at a job. The work of [`Contractor::run_with_retries`](super::Contractor::run_with_retries)
/// returns it as its error.
#[derive(Clone, Debug)]
pub struct Retry {
    pub(super) delay: Duration,
    pub(super) reason: String,
}

impl Retry {
    /// The job is offered again after this delay, plus 0.3 leases in which the work's threads can stop. The contractor takes
    /// other jobs in the meantime, and logs the reason. A delay of over a year counts as a year.
    ///
    /// The manager keeps the delay only in memory. If it restarts, or the connection breaks just then, the job comes sooner.
    pub fn after(delay: Duration, reason: impl Display) -> Self {
        Self { delay, reason: reason.to_string() }
    }
}
