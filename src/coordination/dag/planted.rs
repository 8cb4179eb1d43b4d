//! Generates random task graphs of any size whose best schedule is known, for testing schedulers.

use alloc::vec::Vec;

use rand::seq::{IndexedRandom, SliceRandom};
use rand::{Rng, RngExt};

use crate::coordination::dag::{Edge, Task, TaskGraph};
use crate::coordination::schedule::{Bounds, Placement, Schedule};

/// The size of the graph to generate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Shape {
    /// The number of agents, at least 1. In the best schedule, all of them are always busy.
    pub agents: usize,
    /// The number of tasks, at least one for each agent.
    pub tasks: usize,
    /// How many edges lead to each task, unless no task ends before it starts. Duplicates count.
    pub edges: usize,
    /// The length of the best schedule in ticks. Each task needs at least one.
    pub length: u64,
}

/// A graph with its best schedule.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Planted {
    /// The graph. Its tasks need no capabilities and its edges have no delays.
    pub graph: TaskGraph,
    /// The best schedule. None can be shorter, because no agent is ever idle.
    pub schedule: Schedule,
}

/// Why a graph of this size cannot be generated.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ShapeError {
    /// There are no agents.
    #[error("agents: there must be at least 1")]
    NoAgents,
    /// There are fewer tasks than agents.
    #[error("tasks: {tasks} are too few for {agents} agents, who need at least one each")]
    TooFewTasks {
        /// The number of tasks.
        tasks: usize,
        /// The number of agents.
        agents: usize,
    },
    /// The schedule is too short to give each task a tick, or the graph would be too large.
    #[error(
        "length: {agents} agents cannot work for {length} ticks on {tasks} tasks with {edges} edges each: \
         a task needs at least 1 tick, and the totals must not overflow"
    )]
    Length {
        /// The length of the schedule, in ticks.
        length: u64,
        /// The number of agents.
        agents: usize,
        /// The number of tasks.
        tasks: usize,
        /// The number of edges that lead to each task.
        edges: usize,
    },
}

/// Generates a graph together with its best schedule. The same random numbers give the same graph. O((n +
/// e) log n).
///
/// It starts from the schedule: the time of each agent is cut into tasks at random, without gaps. Then it
/// adds edges, always from a task that has ended to one that starts later, so the schedule stays valid.
/// Finally the tasks are numbered at random. No schedule can be shorter, because all agents are busy all
/// the time.
///
/// # Errors
/// [`ShapeError`] names the field that is wrong.
pub fn planted(shape: Shape, random: &mut impl Rng) -> Result<Planted, ShapeError> {
    let Shape { agents, tasks, edges, length } = shape;
    if agents == 0 {
        return Err(ShapeError::NoAgents);
    }
    if tasks < agents {
        return Err(ShapeError::TooFewTasks { tasks, agents });
    }
    let refused = ShapeError::Length { length, agents, tasks, edges };
    let most = (tasks / agents + usize::from(tasks % agents > 0)) as u64;
    let countable = tasks.checked_mul(edges).is_some_and(|edges| u32::try_from(edges.max(tasks)).is_ok());
    if length < most || !countable || length.checked_mul(agents as u64).is_none() {
        return Err(refused);
    }
    let mut placements: Vec<_> = (0..agents)
        .flat_map(|agent| cut(agent, tasks / agents + usize::from(agent < tasks % agents), length, random))
        .collect();
    placements.shuffle(random);
    let mut by_finish: Vec<_> = (0..tasks).collect();
    by_finish.sort_unstable_by_key(|task| placements[*task].finish);
    let mut all = Vec::with_capacity(tasks * edges);
    for (to, placement) in placements.iter().enumerate() {
        let over = by_finish.partition_point(|task| placements[*task].finish <= placement.start);
        let from = (0..edges).filter_map(|_| by_finish[..over].choose(random));
        all.extend(from.map(|from| Edge { from: *from, to, delay: 0 }));
    }
    let of = |it: &Placement| Task { time: it.finish - it.start, ..Task::default() };
    let graph = TaskGraph::new(placements.iter().map(of).collect(), &all).map_err(|_| refused)?;
    let bounds = Bounds { lower: length, upper: length };
    Ok(Planted { graph, schedule: Schedule { agents, placements, makespan: length, bounds } })
}

/// Cuts an agent's time into this many tasks of at least one tick.
fn cut(agent: usize, parts: usize, length: u64, random: &mut impl Rng) -> Vec<Placement> {
    let spare = length - parts as u64;
    let mut cuts: Vec<_> = (1..parts).map(|_| random.random_range(0..=spare)).collect();
    cuts.sort_unstable();
    let ends = cuts.into_iter().zip(1..).map(|(spare, before)| spare + before).chain([length]);
    let mut start = 0;
    ends.map(|finish| Placement { agent, start: core::mem::replace(&mut start, finish), finish }).collect()
}
