//! Why the list refuses a request.

use crate::contract_net::ids::{Epoch, TaskId};
use crate::contract_net::ledger::Phase;
use crate::task_market::server::{Details, MAX_BRANCHES, MAX_KIND_BYTES, MAX_KINDS, Usage};
use crate::task_market::{TaskRef, Text};

/// Why nothing was changed, and what to do.
#[derive(Clone, PartialEq, Eq, Hash, Debug, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Refusal {
    /// No task has this number.
    #[error("task {0} does not exist; perhaps it ended long ago")]
    UnknownTask(TaskId),
    /// The task depends on one that is unknown.
    #[error("`{title}` depends on task {}, which does not exist. Post that first; or if it ended long ago, leave it out", .after.describe())]
    UnknownDependency {
        /// The task that was posted.
        title: Text,
        /// What it depends on.
        after: TaskRef,
    },
    /// The task depends on one that has failed.
    #[error("`{title}` depends on task {after}, which ended without a result")]
    FailedDependency {
        /// The task that was posted.
        title: Text,
        /// What it depends on.
        after: TaskId,
    },
    /// The award is over.
    #[error(
        "task {task} no longer belongs to `{agent}` under token {epoch}: it is {}. Nothing was changed: stop working on it, {}and ask for other work",
        describe_state(*.phase),
        if *.phase == Phase::Cancelled { "then give it back so that others can change what it touches, " } else { "" }
    )]
    Over {
        /// The agent.
        agent: Text,
        /// The task.
        task: TaskId,
        /// The award that the agent named.
        epoch: Epoch,
        /// The state of the task.
        phase: Phase,
    },
    /// The task has ended.
    #[error("task {task} is already {}", describe_state(*.phase))]
    Ended {
        /// The task.
        task: TaskId,
        /// How.
        phase: Phase,
    },
    /// The text is too long.
    #[error(
        "{bytes} bytes are too many: a task and its result may have {most} each. Store the data elsewhere, and say where"
    )]
    TooLong {
        /// Its length.
        bytes: usize,
        /// How long it may be.
        most: usize,
    },
    /// The name of an agent, a capability, a branch or a commit is too long.
    #[error("{bytes} bytes are too many: this name may have {most}")]
    NameTooLong {
        /// Its length.
        bytes: usize,
        /// How long it may be.
        most: usize,
    },
    /// The list would have more than this many tasks.
    #[error(
        "the list may have {0} tasks, including those that have ended: post fewer, wait until some expire, or keep them for a shorter time"
    )]
    Full(usize),
    /// The ledger can only tell so many capabilities apart.
    #[error("the tasks in the list may need {0} different capabilities: use fewer names")]
    TooManyCapabilities(u8),
    /// With this pricing, an agent that is alone could ask for any price.
    #[error("`{0}` needs a price limit, because this server pays the second price")]
    NeedsLimit(Text),
    /// The task with this title would wait for itself.
    #[error(
        "`{0}` would wait for itself, directly or through other tasks: remove one dependency of that cycle"
    )]
    Cycle(Text),
    /// The task is in progress, or its agent has not stopped yet.
    #[error("an agent still works on task {0}: try again when it has stopped")]
    InProgress(TaskId),
    /// The agent [promised](super::Ask::MERGE_IDS) a merge when it asked for work, but its result has none.
    #[error("task {0} was awarded with the promise of a merge: deliver the result with its merge")]
    MergePromised(TaskId),
    /// The first task cannot be retried while the second one has no result.
    #[error("task {0} cannot run because task {1} ended without a result: retry that one")]
    RetryBlocked(TaskId, TaskId),
    /// The task needs at least this many attempts.
    #[error("task {0} has reached attempt {1}, so it cannot have fewer")]
    TooFewAttempts(TaskId, u32),
    /// The base of a merge is not the head of its branch, which is this commit. The lease goes on.
    #[error("the branch has moved to {0}: merge and check again on that commit. The task is still yours")]
    Moved(Text),
    /// The list records no more branches.
    #[error(
        "tasks in the list have merged into {MAX_BRANCHES} branches: use one of those, or wait until some expire"
    )]
    TooManyBranches,
    /// A split has no subtasks.
    #[error("a split needs a subtask")]
    EmptySplit,
    /// With this split, the task would have too many subtasks.
    #[error("a task may have {} subtasks over all its splits", Details::MAX_SUBTASKS)]
    TooManySubtasks,
    /// The name of a kind has this many bytes.
    #[error("the name of a kind has {0} bytes, but must have 1 to {MAX_KIND_BYTES}")]
    KindLength(usize),
    /// The tasks that have not started would have too many kinds.
    #[error(
        "the tasks that have not started may have {MAX_KINDS} kinds: use one of theirs, or wait until some start"
    )]
    TooManyKinds,
    /// An agent bids for too many kinds.
    #[error("an agent may bid for {MAX_KINDS} kinds")]
    TooManyBids,
    /// A subtask has the key of a task with other content.
    #[error(
        "another task has the key `{0}`. Keys name tasks in the whole list: begin those of subtasks with your task's number"
    )]
    KeyTaken(Text),
    /// The new or edited tasks don't fit into [`Limits::bytes`](super::server::Limits::bytes).
    #[error("the list has {} of {} bytes, and no room for these tasks: post less, or wait until some expire", .0.total(), .0.limits.bytes)]
    NoRoomForTasks(Usage),
    /// The agent could have a task, but its result might not fit into [`Limits::bytes`](super::server::Limits::bytes).
    #[error("the results have {} of {} bytes, and no room for another one: ask again when tasks have ended or expired", .0.results, .0.limits.bytes)]
    NoRoomForResult(Usage),
    /// The agent or its capabilities don't fit into [`Limits::agent_bytes`](super::server::Limits::agent_bytes).
    #[error("the agents have {} of {} bytes: offer fewer capabilities, or use a name that the list knows", .0.agents, .0.limits.agent_bytes)]
    NoRoomForAgent(Usage),
    /// The request would have to wait, but the waiting requests would then exceed
    /// [`Limits::agent_bytes`](super::server::Limits::agent_bytes).
    #[error("the requests that wait would have more than {} bytes: ask again later", .0.limits.agent_bytes)]
    NoRoomToWait(Usage),
    /// The list has used the highest number that a task can have.
    #[error("the list has no numbers left for new tasks: start a new list")]
    OutOfNumbers,
}

impl TaskRef {
    fn describe(&self) -> Text {
        match self {
            Self::Number(task) => alloc::format!("{task}").into(),
            Self::Key(key) => alloc::format!("`{key}`").into(),
        }
    }
}

/// The state of a task that a request may not change, in the words of the task list.
fn describe_state(phase: Phase) -> alloc::string::String {
    match phase {
        Phase::Waiting { .. } | Phase::Bidding => "not in progress".into(),
        Phase::Awarded => "in progress under another name or token".into(),
        Phase::Done | Phase::Cancelled => alloc::format!("{phase}"),
        Phase::Unallocated(reason) => alloc::format!("marked as failed ({reason})"),
    }
}
