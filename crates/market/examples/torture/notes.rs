//! What agents and posters have seen, with the time. All times are counted from the beginning of a round, by one clock.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant, SystemTime};

use serde_json::Value;

pub(crate) type Time = Duration;

/// The delay that agents ask for.
pub(crate) const RETRY_AFTER: Time = Duration::from_secs(1);
/// The title of a task that its first holder splits.
pub(crate) const GOAL: &str = "goal";
/// The input of a task after its edit.
pub(crate) const EDITED: &str = "edited";

/// A task in the hands of an agent.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Award {
    pub(crate) task: u64,
    pub(crate) token: u64,
    pub(crate) agent: String,
}

/// What an agent has seen of an award.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct Tenure {
    /// When it had asked for the task, and when it got it.
    pub(crate) asked: Time,
    pub(crate) from: Time,
    /// When its time limit may be over, if there is one.
    pub(crate) limit: Option<Time>,
    /// Until when the task belongs to it, as far as it knows.
    pub(crate) until: Time,
    /// When it asked for the latest deadline that it got.
    pub(crate) renewed: Time,
    /// The shortest and the longest lease that each answer is consistent with, in seconds.
    pub(crate) leases: BTreeSet<(u64, u64)>,
    /// When it began to deliver, or to give the task back. Then the task may belong to somebody else at once.
    pub(crate) let_go: Option<Time>,
    /// When it heard that the task is no longer its own.
    pub(crate) refused: Option<Time>,
    /// What it asked for, if it knows which request won, and what it was promised.
    pub(crate) cost: Option<u64>,
    pub(crate) price: u64,
    /// The results of earlier tasks that it got.
    pub(crate) results: BTreeMap<u64, Value>,
    /// What it has delivered.
    pub(crate) result: Option<Value>,
    /// When it heard that the result counts, and how much is paid.
    pub(crate) paid: Option<(Time, u64)>,
    /// The input that it got.
    pub(crate) input: Value,
    /// Whether it has reported a failure.
    pub(crate) has_failed: bool,
    /// Whether it has asked in time that nobody tries for [`RETRY_AFTER`].
    pub(crate) has_postponed: bool,
    /// Whether its split was accepted.
    pub(crate) has_split: bool,
    /// The base of its merge, if that was accepted.
    pub(crate) base: Option<String>,
}

impl Tenure {
    /// The agent is told a new deadline. Its time limit may end before that.
    pub(crate) fn extend(&mut self, deadline: Time) {
        self.until = self.until.max(deadline.min(self.limit.unwrap_or(Time::MAX)));
    }

    /// Notes which lengths of the lease are consistent with an answer that arrived `latency` after its request.
    ///
    /// A renewal states the lease. An award states the lease or the time limit, whichever is shorter, minus the whole
    /// seconds that the server took to confirm the award.
    pub(crate) fn note_lease(&mut self, answer: &Value, latency: Duration) {
        let Some(shortest) = answer["seconds"].as_u64() else { return };
        let is_award = answer.get("title").is_some();
        let longest = if is_award { shortest + latency.as_secs() } else { shortest };

        let may_be_time_limit = answer["time_limit"].as_u64().is_some_and(|limit| limit <= longest);
        self.leases.insert((shortest, if may_be_time_limit { u64::MAX } else { longest }));
    }
}

/// A task, as somebody has posted it.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct Posted {
    pub(crate) after: BTreeSet<String>,
    pub(crate) touches: BTreeSet<String>,
    pub(crate) price_limit: Option<u64>,
    /// It was posted together with a task that has no price limit, or has none itself. Only a leader that pays as bid
    /// accepts that.
    pub(crate) is_paid_as_bid: bool,
    pub(crate) attempts: u32,
    /// Its number, once there was an answer.
    pub(crate) task: Option<u64>,
    /// The server has refused it, and no earlier try can have added it.
    pub(crate) is_refused: bool,
}

/// Somebody has tried to cancel or edit a task.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Intervention {
    pub(crate) asked: Time,
    /// When the answer came that it has worked.
    pub(crate) confirmed: Option<Time>,
}

pub(crate) struct Notes {
    begin: Instant,
    /// By their keys.
    pub(crate) posted: BTreeMap<String, Posted>,
    pub(crate) tenures: BTreeMap<Award, Tenure>,
    /// By the numbers of the tasks.
    pub(crate) cancellations: BTreeMap<u64, Intervention>,
    pub(crate) edits: BTreeMap<u64, Intervention>,
    /// The tasks that somebody has tried to revive.
    pub(crate) retried: BTreeSet<u64>,
    /// All requests, for whoever looks for the reason of a problem.
    pub(crate) calls: Vec<String>,
}

impl Default for Notes {
    fn default() -> Self {
        let (posted, tenures, cancellations, edits, retried) = Default::default();
        Self { begin: Instant::now(), posted, tenures, cancellations, edits, retried, calls: Vec::new() }
    }
}

impl Notes {
    pub(crate) fn now(&self) -> Time {
        self.begin.elapsed()
    }

    /// A deadline (RFC 3339) by the clock of the notes. Servers and agents are on the same machine, so they know the same time.
    pub(crate) fn time_of(&self, deadline: &Value) -> Option<Time> {
        let deadline = humantime::parse_rfc3339(deadline.as_str()?).ok()?;
        Some(match deadline.duration_since(SystemTime::now()) {
            Ok(left) => self.now() + left,
            Err(over) => self.now().saturating_sub(over.duration()),
        })
    }

    /// How many tasks were posted, and are not known to be done or cancelled.
    pub(crate) fn unfinished(&self) -> usize {
        let done = self.tenures.values().filter(|tenure| tenure.paid.is_some()).count();
        let cancelled = self.cancellations.values().filter(|it| it.confirmed.is_some()).count();
        self.posted.values().filter(|posted| posted.task.is_some()).count().saturating_sub(done + cancelled)
    }
}
