//! The answers of the list.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use crate::contract_net::ids::{Epoch, Money, TaskId};
use crate::contract_net::ledger::Phase;
use crate::contract_net::terms::Terms;
use crate::task_market::server::{Briefing, Counts, Details, Known, Profile, Usage};
use crate::task_market::{Entry, Refusal, Text, Why};

/// An answer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Answer {
    /// The tasks or subtasks are in the list.
    Posted {
        /// Their numbers, in the order of the request.
        tasks: Vec<TaskId>,
        /// The postings whose keys were in the list already.
        known: Vec<Known>,
    },
    /// The tasks that a retry has revived. There are none if the task had not ended.
    Revived(Vec<TaskId>),
    /// The agent gets this task.
    Work(Box<Work>),
    /// There is nothing to do for this agent now.
    NoWork,
    /// The time of a request with [`until`](super::Ask::until) is over, but work may still come. Ask again.
    Pending,
    /// An agent of this name already works on as many tasks as it can.
    Busy(Vec<Work>),
    /// The task still belongs to the agent, and its lease begins again.
    Renewed {
        /// The length of the lease, measured from when the request was sent. The task's time limit may end the attempt
        /// earlier.
        lease: Duration,
    },
    /// The result is accepted. The agent is paid only once, even if it delivers the result again.
    Accepted {
        /// The price.
        paid: Money,
    },
    /// The award that the agent has named is not in force. The agent may still hold the task under another award.
    GivenBack,
    /// The caller no longer waits.
    HungUp,
    /// The task is cancelled.
    Cancelled,
    /// A task.
    Task {
        /// The task.
        view: Box<View>,
        /// The size of the list.
        usage: Usage,
    },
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
        /// How many tasks of the whole list have each status.
        counts: Counts,
        /// The size of the list.
        usage: Usage,
    },
    /// The commit of the latest merge into a branch, if there was one.
    Head(Option<Text>),
    /// What was learnt of the agents, in the order of their numbers.
    Profiles(Vec<Profile>),
    /// Nothing has changed.
    Refused(Refusal),
}

/// A task for an agent.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Work {
    /// The task.
    pub task: TaskId,
    /// The fencing token of the award. Pass it when you renew the lease or deliver the result.
    pub epoch: Epoch,
    /// What the agent will be paid.
    pub price: Money,
    /// What is to be done.
    pub entry: Arc<Entry>,
    /// The results of the tasks that had to be done first.
    pub results: Vec<(TaskId, Text)>,
    /// What else the agent needs to know.
    pub briefing: Briefing,
    /// The length of the lease, measured from when the request was sent. It is `None` in [`Answer::Busy`], which restarts
    /// no lease.
    pub lease: Option<Duration>,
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
    /// Its priority, kind, attempts and subtasks, if it has any.
    pub details: Option<Arc<Details>>,
    /// The deadline of its wait for a [better agent](super::server#bids), if it waits for one.
    pub waits_until: Option<u64>,
}
