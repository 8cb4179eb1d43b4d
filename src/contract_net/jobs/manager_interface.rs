//! The manager's configuration, inputs and outputs.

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
    pub(super) rules: R,
}

impl ManagerConfig {
    /// A manager on this node. Its timing also applies to its contractors.
    pub fn new(id: NodeId, timing: Timing) -> Self {
        Self { id, timing, reports_setbacks: false, rules: Published }
    }

    /// Chooses whether the manager also emits the [outputs](ManagerOutput) that are meant for a log. By default, it does not.
    #[must_use]
    pub fn with_setback_reports(self, reports_setbacks: bool) -> Self {
        Self { reports_setbacks, ..self }
    }

    /// Replaces the rules, to check a mutant.
    pub fn with_rules<R: Rules>(self, rules: R) -> ManagerConfig<R> {
        ManagerConfig { id: self.id, timing: self.timing, reports_setbacks: self.reports_setbacks, rules }
    }
}

/// A notification from a [`JobManager`]. A crash can lose it, so check [`JobManager::job`] after a restart.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum ManagerOutput {
    /// The job with this key got its result, or was removed.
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
    /// For the log: all contractors have passed on the job with this key, so it backs off.
    Unwanted(Text),
}

/// A request to a [`JobManager`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum ManagerInput {
    /// Adds a job with this key and this task, unless the key exists or the manager is full: it keeps a million jobs, and
    /// takes no more once their keys, tasks and results have 1 GiB. [`JobManager::job`] tells the outcome.
    Submit(Text, Text),
    /// Forgets the job with this key. Work on it stops when its lease ends.
    Remove(Text),
}
