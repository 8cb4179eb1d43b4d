//! Schedules: which agent does which task when.
//!
//! ```
//! use althing::coordination::dag::{Edge, Task, TaskGraph};
//! use althing::coordination::schedule::{Agent, Priority, list, verify};
//!
//! let task = |time| Task { time, ..Task::default() };
//! // Task 2 depends on task 0.
//! let edges = [Edge { from: 0, to: 2, delay: 0 }];
//! let graph = TaskGraph::new(vec![task(3), task(2), task(2)], &edges)?;
//! let agents = Agent::alike(2);
//! let schedule = list(&graph, &agents, Priority::default())?;
//! assert_eq!(schedule.makespan, 5);
//! verify(&schedule, &graph, &agents[..])?;
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! | scheduler | use it for | source |
//! |---|---|---|
//! | [`list()`] | large graphs without delays | Graham 1969 |
//! | [`heft()`] | delays between agents, or task times that differ from agent to agent | Topcuoglu, Hariri and Wu 2002 |
//! | [`exact()`] | the best schedule of a small graph | |
//!
//! Every schedule comes with [`Bounds`] for its length. [`verify()`] checks any schedule, and [`gantt`]
//! draws it. All times are whole ticks, so schedules and bounds are exact.

mod bounds;
pub mod exact;
pub mod gantt;
pub mod heft;
pub mod list;
pub(super) mod local_search;
mod marks;
mod timeline;
pub mod verify;
pub(super) mod window;

use alloc::vec;
use alloc::vec::Vec;
use core::num::NonZeroU32;

use crate::capabilities::Capabilities;
use crate::coordination::dag::TaskGraph;

pub use bounds::Bounds;
pub use exact::exact;
pub use heft::heft;
pub use list::{Priority, list};
pub use verify::{Violation, verify};

/// A schedule for a task graph. You can also create one yourself; [`verify`](verify()) tells you whether it
/// is valid.
#[derive(Clone, PartialEq, Eq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Schedule {
    /// The number of agents.
    pub agents: usize,
    /// Who does each task and when, in the order of the tasks in the graph.
    pub placements: Vec<Placement>,
    /// When the last task ends, in ticks.
    pub makespan: u64,
    /// The range in which the scheduler guarantees the makespan to be.
    pub bounds: Bounds,
}

/// Who does a task, and when.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Placement {
    /// The index of the agent.
    pub agent: usize,
    /// When the task starts, in ticks.
    pub start: u64,
    /// When it ends, in ticks.
    pub finish: u64,
}

/// How long each agent takes for each task.
pub trait Durations {
    /// The number of agents.
    fn agents(&self) -> usize;

    /// How many ticks the agent takes for the task. `None` if it cannot do the task, or if there is no such
    /// task or agent. Must always return the same for the same arguments.
    fn duration(&self, graph: &TaskGraph, task: usize, agent: usize) -> Option<u64>;
}

/// An agent that does all work at the same speed. A slice of agents implements [`Durations`]: each task
/// takes its time divided by the agent's speed, rounded up.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Agent {
    /// What the agent can do.
    pub capabilities: Capabilities,
    /// How many ticks of a task's time the agent does in one tick.
    pub speed: NonZeroU32,
}

impl Agent {
    /// An agent of speed 1 that can do everything.
    pub const ABLE: Self = Self { capabilities: Capabilities::from_bits(u64::MAX), speed: NonZeroU32::MIN };

    /// The given number of agents of speed 1 that can do everything.
    pub fn alike(agents: usize) -> Vec<Self> {
        vec![Self::ABLE; agents]
    }
}

impl Durations for [Agent] {
    fn agents(&self) -> usize {
        self.len()
    }

    fn duration(&self, graph: &TaskGraph, task: usize, agent: usize) -> Option<u64> {
        let (task, agent) = (graph.tasks().get(task)?, self.get(agent)?);
        agent.capabilities.covers(task.needs).then(|| task.time.div_ceil(u64::from(agent.speed.get())))
    }
}

/// A separate time for each task and agent. It replaces the times and needs in the graph.
#[derive(Clone, PartialEq, Eq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct TimeTable {
    /// The number of agents. Entries beyond it are ignored.
    pub agents: usize,
    /// For each task, the time each agent takes in ticks, or `None` if the agent cannot do it. Missing
    /// entries count as `None`.
    pub times: Vec<Vec<Option<u64>>>,
}

impl Durations for TimeTable {
    fn agents(&self) -> usize {
        self.agents
    }

    fn duration(&self, _: &TaskGraph, task: usize, agent: usize) -> Option<u64> {
        let row = self.times.get(task)?;
        *row.get(agent).filter(|_| agent < self.agents)?
    }
}

/// Why a graph cannot be scheduled.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ScheduleError {
    /// No agent can do a task.
    #[error("task {task}: none of the {agents} agents can do it")]
    NoAgent {
        /// The task.
        task: usize,
        /// The number of agents.
        agents: usize,
    },
    /// The times and delays add up to too many ticks.
    #[error("the times and delays add up to more than {} ticks", u64::MAX)]
    TooLong,
    /// There are too many agents.
    #[error("{agents} agents are too many: the limit is {}", u32::MAX)]
    TooManyAgents {
        /// Their number.
        agents: usize,
    },
    /// List scheduling does not support delays.
    #[error("edge {from} -> {to} has a delay, which list scheduling does not support: use HEFT instead")]
    Delay {
        /// The first end of the edge.
        from: usize,
        /// The second end of the edge.
        to: usize,
    },
    /// The number of priorities differs from the number of tasks.
    #[error("{priorities} priorities were given for {tasks} tasks: there must be one for each task")]
    Priorities {
        /// The number of priorities.
        priorities: usize,
        /// The number of tasks.
        tasks: usize,
    },
    /// The graph is too large for an exact search.
    #[error("{tasks} tasks are too many for an exact search: the limit is {}", exact::MOST_TASKS)]
    TooManyTasks {
        /// The number of tasks.
        tasks: usize,
    },
    /// The search reached its limit before it was complete.
    #[error("the exact search gave up after {nodes} partial schedules")]
    TooHard {
        /// The number of partial schedules it looked at.
        nodes: u64,
    },
}
