//! What can be requested of the list.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::num::NonZeroU32;

use crate::contract_net::ids::{AgentId, BidId, Epoch, Money, TaskId};
use crate::contract_net::message::Bid;
use crate::task_market::Text;
use crate::task_market::server::{DEFAULT_KIND, Edit, Report, Status, Until};

/// A request. If its answer was lost, it can be repeated without harm, except for a post of tasks without keys.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Request {
    /// Add these tasks, or none of them if one is refused.
    Post(Vec<Posting>),
    /// Ask for work.
    Ask(Ask),
    /// Say that the agent is still working.
    Renew(Holding),
    /// Deliver a result.
    Deliver {
        /// The award under which the agent has worked.
        holding: Holding,
        /// The result.
        result: Text,
        /// The attempt's output, cost and merge.
        report: Option<Box<Report>>,
    },
    /// Give a task back. Another agent gets it, unless this was the last attempt.
    GiveBack {
        /// What is given back.
        holding: Holding,
        /// Whether the agent has tried and failed.
        failed: bool,
        /// Why, for people and for the next agent.
        why: Text,
        /// The attempt's output and cost, and whether the task should wait.
        report: Option<Box<Report>>,
    },
    /// Post subtasks and release the task, which continues when they have ended.
    Split {
        /// The task that is split.
        holding: Holding,
        /// At least one subtask.
        subtasks: Vec<Posting>,
        /// What the next holder should know.
        note: Text,
        /// The attempt's output and cost.
        report: Option<Box<Report>>,
    },
    /// Whoever has asked for work with this [call](Ask::call) is gone, and had no answer. It no longer waits. If its agent got
    /// a task and cannot know of it, another one gets it.
    HangUp(u64),
    /// Cancel a task and its subtasks. The tasks that depend on it fail. Its agent confirms by giving it back.
    Cancel(TaskId),
    /// Revive a failed or cancelled task, and those that failed because of it. If the task is only delayed, end its delay.
    Retry(TaskId),
    /// Change a task that is neither in progress nor done. The answer shows the changed task.
    Edit(TaskId, Edit),
    /// Read a task.
    Read(TaskId),
    /// Read many tasks, in the order of their numbers.
    List {
        /// Only those with higher numbers.
        after: Option<TaskId>,
        /// How many.
        most: u32,
        /// Only tasks with one of these statuses, unless this is empty.
        only: Vec<Status>,
    },
    /// Wait until a task changes.
    Watch {
        /// The last change that is known, or 0.
        since: u64,
        /// How long to wait for a later one.
        seconds: u32,
    },
    /// Read the head of a branch.
    Head(Text),
    /// Read what was learnt of the agents with higher numbers, as many as fit into an answer.
    Profiles(Option<AgentId>),
}

/// A request with its time, which is the input of a [`TaskServer`](super::TaskServer). Create it with [`Request::at`], or
/// with `request.into()` if your host has no clock.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Dated {
    /// The request.
    pub request: Request,
    /// The time in milliseconds since 1970, or 0 if it is unknown. It dates attempts, and no guarantee depends on it.
    pub now: u64,
}

impl From<Request> for Dated {
    fn from(request: Request) -> Self {
        request.at(0)
    }
}

impl Request {
    /// Adds the time of the request, in milliseconds since 1970.
    pub fn at(self, now: u64) -> Dated {
        Dated { request: self, now }
    }

    /// Adds these tasks, or none of them if one is refused.
    pub fn post(tasks: impl IntoIterator<Item = Posting>) -> Self {
        Self::Post(tasks.into_iter().collect())
    }

    /// Asks for work.
    pub fn ask(ask: Ask) -> Self {
        Self::Ask(ask)
    }

    /// Renews a lease.
    pub fn renew(holding: Holding) -> Self {
        Self::Renew(holding)
    }

    /// Delivers a result.
    pub fn deliver(holding: Holding, result: impl Into<Text>) -> Self {
        Self::Deliver { holding, result: result.into(), report: None }
    }

    /// Gives a task back after a failed attempt.
    pub fn fail(holding: Holding, why: impl Into<Text>) -> Self {
        Self::GiveBack { holding, failed: true, why: why.into(), report: None }
    }

    /// Gives a task back without using an attempt.
    pub fn decline(holding: Holding, why: impl Into<Text>) -> Self {
        Self::GiveBack { holding, failed: false, why: why.into(), report: None }
    }

    /// Says that the caller with this [call](Ask::call) has gone without its answer.
    pub fn hang_up(call: u64) -> Self {
        Self::HangUp(call)
    }

    /// Cancels a task and its subtasks. The tasks that depend on it fail.
    pub fn cancel(task: TaskId) -> Self {
        Self::Cancel(task)
    }

    /// Reads a task.
    pub fn read(task: TaskId) -> Self {
        Self::Read(task)
    }

    /// Reads up to `most` tasks with numbers above `after`.
    pub fn list(after: Option<TaskId>, most: u32) -> Self {
        Self::List { after, most, only: Vec::new() }
    }

    /// Waits for a change after version `since` of the list.
    pub fn watch(since: u64, seconds: u32) -> Self {
        Self::Watch { since, seconds }
    }

    /// Revives a task: see [`Request::Retry`].
    pub fn retry(task: TaskId) -> Self {
        Self::Retry(task)
    }

    /// Changes a task: see [`Request::Edit`].
    pub fn edit(task: TaskId, edit: Edit) -> Self {
        Self::Edit(task, edit)
    }

    /// Posts subtasks: see [`Request::Split`].
    pub fn split(
        holding: Holding,
        subtasks: impl IntoIterator<Item = Posting>,
        note: impl Into<Text>,
    ) -> Self {
        Self::Split { holding, subtasks: subtasks.into_iter().collect(), note: note.into(), report: None }
    }

    /// Reads the head of a branch.
    pub fn head(branch: impl Into<Text>) -> Self {
        Self::Head(branch.into())
    }

    /// Reads what was learnt of the agents with numbers above `after`.
    pub fn profiles(after: Option<AgentId>) -> Self {
        Self::Profiles(after)
    }
}

/// A task as somebody posts it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Posting {
    /// What is to be done, in a few words.
    pub title: Text,
    /// Everything that the agent needs to know.
    pub input: Text,
    /// The capabilities that an agent needs.
    pub needs: BTreeSet<Text>,
    /// The tasks that must be done first.
    pub after: Vec<TaskRef>,
    /// What the task changes. Two tasks that touch the same thing are never in progress at the same time.
    pub touches: BTreeSet<Text>,
    /// The highest price. Without it, any is right.
    pub limit: Option<Money>,
    /// How many times the task is given to an agent at most.
    pub attempts: NonZeroU32,
    /// How long an attempt may take. Without it, an agent may work for as long as it gives signs of life.
    pub seconds: Option<NonZeroU32>,
    /// A name that no other task in the list has. Posting it again changes nothing.
    pub key: Option<Text>,
    /// Tasks with a higher priority are awarded first.
    pub priority: i32,
    /// The kind of task, for which agents can [bid](Ask::bids).
    pub kind: Text,
}

impl Posting {
    /// A task that any agent can do, in up to five attempts.
    pub fn new(title: &str, input: &str) -> Self {
        Self {
            title: title.into(),
            input: input.into(),
            needs: BTreeSet::new(),
            after: Vec::new(),
            touches: BTreeSet::new(),
            limit: None,
            attempts: NonZeroU32::MIN.saturating_add(4),
            seconds: None,
            key: None,
            priority: 0,
            kind: DEFAULT_KIND.into(),
        }
    }
}

/// Names a task.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum TaskRef {
    /// By its number.
    Number(TaskId),
    /// By the key with which it was posted.
    Key(Text),
}

/// How an agent asks for work.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Ask {
    /// The agent. No other agent may have its name.
    pub agent: Text,
    /// Tells the requests of an agent apart. If one is repeated, the agent gets the same task again.
    pub id: BidId,
    /// What the agent can do.
    pub can: BTreeSet<Text>,
    /// What it asks for a task.
    pub cost: Money,
    /// How many tasks it can work on at the same time.
    pub capacity: NonZeroU32,
    /// How long it waits for work.
    pub seconds: u32,
    /// A random number for this call, if it may be [hung up](Request::HangUp). An agent that repeats its request makes another
    /// call.
    pub call: Option<u64>,
    /// Ends the wait early when no work is to be expected.
    pub until: Option<Until>,
    /// A bid for each kind of task. For other kinds, the agent bids this request's cost. Each bid gets this request's
    /// identifier. The match is in percent and the time in milliseconds; 0 means that the agent doesn't say.
    pub bids: BTreeMap<Text, Bid>,
}

impl Ask {
    /// A request with one of these [identifiers](Self::id) promises a [merge](super::server#merges). The award stores its
    /// identifier, so the promise survives restarts.
    pub const MERGE_IDS: core::ops::Range<u64> = 0xA17E_63E6_0000_0000..0xA17E_63E7_0000_0000;

    /// An agent that works on one task at a time, for nothing, and doesn't wait.
    pub fn new(agent: &str, id: u64) -> Self {
        Self {
            agent: agent.into(),
            id: BidId::new(id),
            can: BTreeSet::new(),
            cost: Money::default(),
            capacity: NonZeroU32::MIN,
            seconds: 0,
            call: None,
            until: None,
            bids: BTreeMap::new(),
        }
    }
}

/// A task in the hands of an agent.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Holding {
    /// The agent.
    pub agent: Text,
    /// The task.
    pub task: TaskId,
    /// The award. Each one has a higher number than those before.
    pub epoch: Epoch,
}
