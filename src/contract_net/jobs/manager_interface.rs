//! The manager's configuration, inputs and outputs.

use core::num::NonZeroU32;

#[cfg(doc)]
use super::JobManager;
use super::{Rules, Text};
use crate::clock::Timing;
use crate::contract_net::{Published, TaskId};
use crate::node::NodeId;

/// The configuration of a [`JobManager`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct ManagerConfig<R = Published> {
    pub(super) id: NodeId,
    pub(super) timing: Timing,
    pub(super) reports_setbacks: bool,
    pub(super) broadcast_limit: usize,
    pub(super) first_token: TaskId,
    pub(super) rules: R,
}

impl ManagerConfig {
    /// A manager on this node. Its timing also applies to its contractors.
    pub fn new(id: NodeId, timing: Timing) -> Self {
        let first_token = TaskId::default();
        Self { id, timing, reports_setbacks: false, broadcast_limit: 16, first_token, rules: Published }
    }

    /// Sets the lowest token for new attempts. Pass the time in microseconds at each start, as `althing_host::jobs` does.
    /// Then tokens keep growing even if the disk is new or an old copy, and late messages for the lost disk are refused.
    #[must_use]
    pub fn with_first_token(self, token: u64) -> Self {
        Self { first_token: TaskId::new(token), ..self }
    }

    /// Sets the size of the largest team in which every contractor with room is asked about each job. The default is 16. A
    /// larger team is asked as a whole only while [few jobs wait](super#who-wins). Otherwise, about four contractors are asked
    /// about each job. With a limit of 0, that is always so.
    ///
    /// Raise the limit if a good bid saves more than it costs to send each job to the whole team. The limit is not stored,
    /// so it may change at any restart.
    #[must_use]
    pub fn with_broadcast_limit(self, contractors: usize) -> Self {
        Self { broadcast_limit: contractors, ..self }
    }

    /// Chooses whether the manager also emits the [outputs](ManagerOutput) that are meant for a log. By default, it does not.
    #[must_use]
    pub fn with_setback_reports(self, reports_setbacks: bool) -> Self {
        Self { reports_setbacks, ..self }
    }

    /// Replaces the rules, to check a mutant.
    pub fn with_rules<R: Rules>(self, rules: R) -> ManagerConfig<R> {
        let Self { id, timing, reports_setbacks, broadcast_limit, first_token, rules: _ } = self;
        ManagerConfig { id, timing, reports_setbacks, broadcast_limit, first_token, rules }
    }
}

/// A notification from a [`JobManager`]. A crash can lose it, so check [`JobManager::job`] after a restart.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum ManagerOutput {
    /// The job with this key got its result, was abandoned, or was removed.
    Ended(Text),
    /// For the log: an award has brought no result, so its job backs off and is offered again.
    #[non_exhaustive]
    Retried {
        /// The key of the job.
        key: Text,
        /// The attempt that has failed.
        attempt: TaskId,
        /// The contractor that had the award.
        contractor: NodeId,
    },
    /// For the log: this contractor has neither bid nor passed in time.
    Unanswered(NodeId),
    /// For the log: all contractors have passed on the job with this key while they were idle, so it backs off.
    Unwanted(Text),
    /// For the log: the job with this key has reached its limit of attempts.
    Abandoned(Text),
    /// The answer to [`ManagerInput::Enrol`].
    Enrolled(NodeId),
}

impl ManagerOutput {
    pub(super) fn is_setback(&self) -> bool {
        !matches!(self, Self::Ended(_) | Self::Enrolled(_))
    }
}

/// What has become of a job.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum JobState {
    /// It waits for a contractor, backs off, or waits for earlier work to stop.
    Waiting,
    /// An award is in force. Its contractor may already be dead: the manager takes up to one and a half leases to notice,
    /// or longer if it restarts.
    #[non_exhaustive]
    Running {
        /// The fencing token.
        attempt: TaskId,
        /// The contractor that has the award.
        contractor: NodeId,
    },
    /// It has its result.
    Done,
    /// It has reached its limit of attempts without a result.
    Abandoned,
}

/// How many jobs still need a result.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub struct JobCounts {
    /// The jobs that wait for a contractor, for the end of a backoff or delay, or for earlier work to stop.
    pub waiting: usize,
    /// The jobs that a contractor has been awarded.
    pub running: usize,
}

/// A request to a [`JobManager`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum ManagerInput {
    /// Adds a job with this key and this task, unless the key exists or the manager is full: it keeps a million jobs, and
    /// takes no more once their keys, tasks and results have 1 GiB. [`JobManager::job`] tells the outcome.
    Submit(Text, Text),
    /// Forgets the job with this key. Work on it is told to stop at the next renewal of its lease, or when that lease ends.
    Remove(Text),
    /// Like `Submit`, but the job is abandoned once this many awards have ended without a result. Those that a contractor
    /// gives back do not count.
    SubmitWithLimit(Text, Text, NonZeroU32),
    /// Asks for a node that was never used, for one start of a [`SessionContractor`](super::session::SessionContractor). The
    /// numbers begin at 128. There is no answer once all four billion are used up.
    Enrol,
    /// This contractor cannot be reached, so no auction waits for it. Its awards stay in force.
    Disconnected(NodeId),
}
