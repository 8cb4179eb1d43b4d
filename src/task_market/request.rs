//! What can be requested of the list, and the answers.

use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::num::NonZeroU32;

use crate::contract_net::ids::{BidId, Epoch, Money, TaskId};
use crate::contract_net::ledger::Phase;
use crate::contract_net::terms::Terms;
use crate::task_market::{Entry, Text, Why};

/// A request. Each one can be repeated without harm if its answer was lost.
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
    Deliver(Holding, Text),
    /// Give a task back. Another agent gets it, unless this was the last attempt.
    GiveBack {
        /// What is given back.
        holding: Holding,
        /// Whether the agent has tried and failed.
        failed: bool,
        /// Why, for people and for the next agent.
        why: Text,
    },
    /// Whoever has asked for work with this [call](Ask::call) is gone, and had no answer. It no longer waits. If its agent got
    /// a task and cannot know of it, another one gets it.
    HangUp(u64),
    /// Cancel a task, and with it all tasks that depend on it. Its agent confirms by giving it back.
    Cancel(TaskId),
    /// Read a task.
    Read(TaskId),
    /// Read many tasks, in the order of their numbers.
    List {
        /// Only those with higher numbers.
        after: Option<TaskId>,
        /// How many.
        most: u32,
    },
    /// Wait until a task changes.
    Watch {
        /// The last change that is known, or 0.
        since: u64,
        /// How long to wait for a later one.
        seconds: u32,
    },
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
}

impl Ask {
    /// A request with one of these [identifiers](Self::id) promises a [merge](super::server#merges). The award stores its
    /// identifier, so the promise survives restarts.
    pub const MERGE_IDS: core::ops::Range<u64> = 0xA17E_63E6_0000_0000..0xA17E_63E7_0000_0000;

    /// An agent that works on one task at a time, for nothing, and doesn't wait.
    pub fn new(agent: &str, id: u64) -> Self {
        let (can, cost, capacity) = (BTreeSet::new(), Money::default(), NonZeroU32::MIN);
        Self { agent: agent.into(), id: BidId::new(id), can, cost, capacity, seconds: 0, call: None }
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

/// An answer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Answer {
    /// The numbers of the tasks that were posted, in the same order.
    Posted(Vec<TaskId>),
    /// The agent gets this task.
    Work(Box<Work>),
    /// There is nothing to do for this agent now.
    NoWork,
    /// An agent of this name already works on as many tasks as it can.
    Busy(Vec<Work>),
    /// The task still belongs to the agent, and its lease begins again.
    Renewed,
    /// The result counts. It is paid once, also if it is delivered again.
    Accepted {
        /// The price.
        paid: Money,
    },
    /// The task no longer belongs to the agent.
    GivenBack,
    /// The caller no longer waits.
    HungUp,
    /// The task is cancelled.
    Cancelled,
    /// A task.
    Task(Box<View>),
    /// Several tasks.
    Tasks {
        /// The tasks.
        tasks: Vec<View>,
        /// The last change that they include. Watch from here.
        version: u64,
        /// How many tasks in the whole list have not ended.
        unfinished: usize,
        /// The task with the highest number in the whole list.
        last: Option<TaskId>,
    },
    /// Nothing has changed.
    Refused(Refusal),
}

/// A task for an agent.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Work {
    /// The task.
    pub task: TaskId,
    /// The award. Say it when you renew or deliver.
    pub epoch: Epoch,
    /// What the agent will be paid.
    pub price: Money,
    /// What is to be done.
    pub entry: Arc<Entry>,
    /// The results of the tasks that had to be done first.
    pub results: Vec<(TaskId, Text)>,
}

/// A task, as everybody can see it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct View {
    /// The task.
    pub task: TaskId,
    /// What is to be done, and the result.
    pub entry: Arc<Entry>,
    /// Its state.
    pub phase: Phase,
    /// The latest award.
    pub epoch: Epoch,
    /// The number of this attempt.
    pub attempts: u32,
    /// What it needs, and how often it is tried.
    pub terms: Terms,
    /// The agent of the latest award.
    pub agent: Option<Text>,
    /// The price of the latest award.
    pub price: Money,
    /// Why nobody works on it yet.
    pub why: Option<Why>,
}

/// Why nothing was changed, and what to do.
#[derive(Clone, PartialEq, Eq, Hash, Debug, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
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
    /// The list is full.
    #[error(
        "the list may have {0} tasks, including those that have ended: wait until some expire, or keep them for a shorter time"
    )]
    Full(usize),
    /// The ledger can only tell so many capabilities apart.
    #[error("the tasks in the list may need {0} different capabilities: use fewer names")]
    TooManyCapabilities(u8),
    /// With this pricing, an agent that is alone could ask for any price.
    #[error("`{0}` needs a price limit, because this server pays the second price")]
    NeedsLimit(Text),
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
