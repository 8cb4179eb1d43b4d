//! What version 2 keeps about a task besides its texts and terms: its priority, its attempts and its subtasks.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use crate::contract_net::ids::{AgentId, Digest, Epoch, Money, TaskId};
use crate::task_market::Text;
use crate::task_market::handlers::size;
use crate::task_market::server::Basis;

/// Times are milliseconds since 1970, as [requests tell them](crate::task_market::Dated::now), and 0 if they are unknown.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[non_exhaustive]
pub struct Details {
    /// When the task was posted.
    pub posted: u64,
    /// When the latest attempt began.
    pub started: u64,
    /// The latest attempts that have ended, oldest first. They are recorded once a request has told the time.
    pub attempts: Vec<Attempt>,
    /// Tasks with a higher priority are awarded first.
    pub priority: i32,
    /// Why the task is held back although its dependencies are done.
    pub pause: Option<Pause>,
    /// How many earlier attempts are no longer in `attempts`.
    pub dropped_attempts: u32,
    /// How many attempts were used up before the latest retry.
    pub used_before_retry: u32,
    /// How often it was declined or postponed since it was posted, retried or split.
    pub postponements: u32,
    /// The commit that its result has merged.
    pub commit: Option<Text>,
    /// The task that has posted it as a subtask.
    pub parent: Option<TaskId>,
    /// The subtasks that its holders have posted, oldest first.
    pub splits: Vec<Split>,
    /// Its kind, unless that is the [default](super::DEFAULT_KIND).
    pub kind: Option<Text>,
    /// Why the attempt in progress went to its agent.
    pub basis: Option<Arc<Basis>>,
}

/// An attempt that has ended.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[non_exhaustive]
pub struct Attempt {
    /// The award.
    pub epoch: Epoch,
    /// The agent's name.
    pub agent: Text,
    /// When it began.
    pub started: u64,
    /// When it ended: `started <= ended`.
    pub ended: u64,
    /// How it ended.
    pub outcome: Outcome,
    /// The beginning of the reason.
    pub note: Option<Text>,
    /// The end of what its program wrote to standard output.
    pub stdout: Option<Text>,
    /// The same for standard error.
    pub stderr: Option<Text>,
    /// What it has cost, according to its agent.
    pub cost: Option<Money>,
    /// Why it went to this agent.
    pub basis: Option<Arc<Basis>>,
}

/// How an attempt has ended. Only `Failed` and `Expired` use up one of the task's attempts.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Outcome {
    /// Its result was accepted.
    #[default]
    Done,
    /// The agent has reported a failure.
    Failed,
    /// The lease or the time limit ran out.
    Expired,
    /// The agent has left the task to others.
    Declined,
    /// The agent has said that the task should be tried later.
    Postponed,
    /// The server took the award back: the agent never heard of it, or the list was restored.
    Withdrawn,
    /// The task was cancelled.
    Cancelled,
    /// The agent has posted subtasks.
    Split,
}

/// Why an open task is held back.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Pause {
    /// No agent gets it until the delay is over.
    Backoff(Delay),
    /// These agents have declined it, and don't get it until the delay is over.
    Declined(Delay, BTreeSet<AgentId>),
    /// It continues when its subtasks have ended.
    Subtasks,
}

/// A time to wait.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[non_exhaustive]
pub struct Delay {
    /// Its length.
    pub length: Duration,
    /// When it ends.
    pub until: u64,
}

/// The subtasks that were posted under one award.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[non_exhaustive]
pub struct Split {
    /// The award.
    pub epoch: Epoch,
    /// Its agent.
    pub agent: AgentId,
    /// The subtasks, in the order of the request.
    pub tasks: Vec<TaskId>,
    /// Tells a repeated request from another one.
    pub(in crate::task_market) digest: Digest,
}

impl Details {
    /// How many attempts a task keeps.
    pub const MAX_ATTEMPTS: usize = 32;
    /// How many bytes an attempt keeps of its note, and of each stream.
    pub const MAX_TEXT: usize = 4 << 10;
    /// How many subtasks a task may have, over all its splits.
    pub const MAX_SUBTASKS: usize = 1_000;

    /// All its subtasks. One that was posted again under its key occurs again.
    pub fn subtasks(&self) -> impl DoubleEndedIterator<Item = TaskId> {
        self.splits.iter().flat_map(|split| &split.tasks).copied()
    }

    pub(super) fn push(&mut self, attempt: Attempt) {
        self.keep_latest(Self::MAX_ATTEMPTS - 1);
        self.attempts.reserve_exact(1);
        self.attempts.push(attempt);
    }

    /// Keeps only what a task has room for in a full list.
    pub(super) fn trim(&mut self) {
        self.keep_latest(1);
        for Attempt { agent, note, stdout, stderr, basis, .. } in &mut self.attempts {
            *basis = None;
            *agent = size::head(agent, size::SHORT_NAME);
            *note = note.as_ref().map(|note| size::head(note, size::SHORT_NOTE));
            for stream in [stdout, stderr] {
                *stream = stream.as_ref().map(|text| size::tail(text, size::SHORT_NAME));
            }
        }
    }

    fn keep_latest(&mut self, most: usize) {
        let dropped = self.attempts.drain(..self.attempts.len().saturating_sub(most)).count();
        self.dropped_attempts = self.dropped_attempts.saturating_add(dropped as u32);
    }
}

impl Pause {
    /// The delay that ends it.
    pub fn delay(&self) -> Option<Delay> {
        match self {
            Self::Backoff(delay) | Self::Declined(delay, _) => Some(*delay),
            Self::Subtasks => None,
        }
    }

    /// Whether no agent at all may have the task.
    pub fn is_for_all(&self) -> bool {
        !matches!(self, Self::Declined(..))
    }
}

/// The details of the tasks that have any.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct DetailsMap {
    pub tasks: BTreeMap<TaskId, Arc<Details>>,
    /// The sum of the sizes in `tasks`.
    pub bytes: u64,
    /// Each subtask in `tasks`, with a task that waits or has waited for it.
    parents: BTreeSet<(TaskId, TaskId)>,
}

impl DetailsMap {
    /// Changes anything but the subtasks.
    pub(super) fn edit(&mut self, task: TaskId, edit: impl FnOnce(&mut Details)) {
        let details = Arc::make_mut(self.tasks.entry(task).or_default());
        self.bytes -= size::of_details(details);
        edit(details);
        self.bytes += size::of_details(details);
    }

    pub(super) fn add_split(&mut self, parent: TaskId, split: Split) {
        self.parents.extend(split.tasks.iter().map(|task| (*task, parent)));
        self.edit(parent, |details| details.splits.push(split));
    }

    pub(super) fn parents(&self, task: TaskId) -> impl Iterator<Item = TaskId> {
        self.parents.range((task, TaskId::default())..=(task, TaskId::new(u64::MAX))).map(|pair| pair.1)
    }

    pub(super) fn remove(&mut self, task: TaskId) {
        let Some(details) = self.tasks.remove(&task) else { return };
        self.bytes -= size::of_details(&details);
        details.subtasks().for_each(|subtask| _ = self.parents.remove(&(subtask, task)));
    }

    pub(super) fn extend(&mut self, tasks: impl IntoIterator<Item = (TaskId, Arc<Details>)>) {
        for (task, details) in tasks {
            self.bytes += size::of_details(&details);
            self.parents.extend(details.subtasks().map(|subtask| (subtask, task)));
            self.tasks.insert(task, details);
        }
    }
}
