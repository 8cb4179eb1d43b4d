//! Runs the work of one attempt, and decides whether its outcome counts.

use std::any::Any;
use std::panic::resume_unwind;
use std::sync::Arc;

use althing::contract_net::TaskId;
use althing::contract_net::jobs::ContractorInput;
use althing::contract_net::jobs::session::Input;
use metrics::counter;
use tokio::task::JoinError;

use super::Retry;
use super::payload::{Outcome, encode};
use crate::round_trip::Portable;
use crate::{Lease, log};

/// The result as JSON or an error message, unless the work asks for a retry.
pub(super) type Conclusion = Result<Outcome<Arc<str>>, Retry>;

/// `None` means that the lease ended before the work did.
type Ending = Option<Conclusion>;

/// Runs the work. If creating the future has panicked, that panic resumes here.
pub(super) async fn perform<F: Future>(
    lease: Lease,
    work: Option<std::thread::Result<F>>,
    conclude: fn(F::Output) -> Conclusion,
) -> Ending {
    let output = lease.hold(work?.unwrap_or_else(|panic| resume_unwind(panic))).await?;
    Some(conclude(output))
}

pub(super) fn conclude<R: Portable + PartialEq>(result: R) -> Conclusion {
    Ok(encode("result", &result))
}

/// A running attempt. Dropping it before it has an outcome revokes its lease and logs a cancellation.
pub(super) struct Attempt {
    group: Arc<str>,
    lease: Lease,
    /// Why the work is cancelled, if it gets no outcome.
    cancellation: Option<&'static str>,
}

impl Attempt {
    pub(super) fn new(group: Arc<str>, lease: Lease) -> Self {
        Self { group, lease, cancellation: Some("the contractor has stopped, or has lost its session") }
    }

    /// The task that ran [`perform`] has ended. Returns what to tell the machine.
    pub(super) fn end(mut self, ending: Result<Ending, JoinError>) -> Input {
        let token = self.lease.token();
        let attempt = TaskId::new(token);
        // Threads may still be running if the work has panicked, or if a clone of the lease still exists.
        let lingers = ending.is_err() || self.lease.has_clones();
        let ending = ending.unwrap_or_else(|error| Some(Ok(Err(describe(&*error.try_into_panic().ok()?)))));
        // This precedes the report, from which the manager counts the time to stop. A panic after the end of the lease may
        // be the work's way of giving up, so it counts no more than a value would.
        let has_held = self.lease.revoke();
        let Some(outcome) = ending.filter(|_| has_held) else {
            self.cancellation = Some(
                "its lease has ended, because the job was removed or given back, or no renewal came in time",
            );
            // Work that was dropped had no chance to wait for its threads and writes, so the manager gives them time to stop.
            return Input::Answer(ContractorInput::Ended(attempt, None));
        };
        self.cancellation = None;
        let json = match outcome {
            Err(Retry { delay, reason }) => {
                log::warn!(group = &*self.group, token, ?delay, reason, "the work asks for another attempt");
                return Input::Retry(attempt, delay);
            }
            Ok(Ok(json)) => {
                counter!("althing_jobs_finished_total", "group" => self.group.clone()).increment(1);
                format!("{{\"Ok\":{json}}}")
            }
            Ok(Err(why)) => {
                let why = format!("{why:.4096}"); // The message of a panic can have any length.
                log::error!(group = &*self.group, token, why, "a job has failed");
                counter!("althing_jobs_failed_total", "group" => self.group.clone()).increment(1);
                serde_json::json!({ "Err": why }).to_string()
            }
        };
        Input::Answer(if lingers {
            ContractorInput::Stopping(attempt, json.into())
        } else {
            ContractorInput::Ended(attempt, Some(json.into()))
        })
    }
}

impl Drop for Attempt {
    fn drop(&mut self) {
        let Some(why) = self.cancellation else { return };
        self.lease.revoke();
        log::warn!(group = &*self.group, token = self.lease.token(), "work was cancelled: {why}");
        counter!("althing_jobs_cancelled_total", "group" => self.group.clone()).increment(1);
    }
}

fn describe(panic: &(dyn Any + Send)) -> String {
    let message =
        panic.downcast_ref::<String>().map(String::as_str).or_else(|| panic.downcast_ref().copied());
    message
        .map_or("the work panicked".into(), |message| format!("the work panicked with message {message:?}"))
}
