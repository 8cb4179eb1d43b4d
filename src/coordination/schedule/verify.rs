//! Checks whether a schedule is valid, independently of how it was made.

use alloc::vec::Vec;

use crate::coordination::dag::TaskGraph;
use crate::coordination::schedule::{Durations, Placement, Schedule};

/// What is wrong with a schedule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Violation {
    /// The number of tasks is wrong.
    #[error("the schedule has {placements} tasks, but the graph has {tasks}")]
    Tasks {
        /// The number of tasks in the schedule.
        placements: usize,
        /// The number of tasks in the graph.
        tasks: usize,
    },
    /// The number of agents is wrong.
    #[error("the schedule has {scheduled} agents, but there are {agents}")]
    Agents {
        /// The number of agents in the schedule.
        scheduled: usize,
        /// The actual number of agents.
        agents: usize,
    },
    /// An agent does not exist, or cannot do its task.
    #[error("agent {agent} cannot do task {task}")]
    Unable {
        /// The task.
        task: usize,
        /// The agent.
        agent: usize,
    },
    /// A task is scheduled for the wrong length of time.
    #[error("task {task} takes {duration} ticks, but is scheduled from {start} to {finish}")]
    Duration {
        /// The task.
        task: usize,
        /// How long the agent takes for it.
        duration: u64,
        /// When it starts in the schedule.
        start: u64,
        /// When it ends in the schedule.
        finish: u64,
    },
    /// A task starts before the result of another task arrives.
    #[error("task {to} starts at {start}, but the result of task {from} arrives at {arrival}")]
    Order {
        /// The task that produces the result.
        from: usize,
        /// The task that needs it.
        to: usize,
        /// When the result arrives. At most `u64::MAX`.
        arrival: u64,
        /// When the task that needs it starts.
        start: u64,
    },
    /// An agent does two tasks at the same time.
    #[error("agent {agent} does tasks {one} and {other} at the same time")]
    Overlap {
        /// The agent.
        agent: usize,
        /// The task that starts first.
        one: usize,
        /// The other task.
        other: usize,
    },
    /// The makespan is not the end of the last task.
    #[error("the makespan is {makespan}, but the last task ends at {finish}")]
    Makespan {
        /// The makespan in the schedule.
        makespan: u64,
        /// When the last task ends.
        finish: u64,
    },
    /// The makespan is outside its bounds.
    #[error("the makespan is {makespan}, but must be from {lower} to {upper}")]
    Bounds {
        /// The makespan in the schedule.
        makespan: u64,
        /// The lower bound.
        lower: u64,
        /// The upper bound.
        upper: u64,
    },
}

/// Checks a schedule. O(n log n + e).
///
/// - Each task is done once, by an agent that can do it, and takes as long as it should.
/// - No task starts before the results it depends on have arrived.
/// - No agent does two tasks at the same time.
/// - The makespan is the end of the last task, and within its bounds.
///
/// # Errors
/// [`Violation`] describes the first problem found.
pub fn verify(
    schedule: &Schedule,
    graph: &TaskGraph,
    durations: &(impl Durations + ?Sized),
) -> Result<(), Violation> {
    let (placements, tasks, agents) =
        (schedule.placements.as_slice(), graph.tasks().len(), durations.agents());
    if placements.len() != tasks {
        return Err(Violation::Tasks { placements: placements.len(), tasks });
    }
    if schedule.agents != agents {
        return Err(Violation::Agents { scheduled: schedule.agents, agents });
    }
    for (task, &Placement { agent, start, finish }) in placements.iter().enumerate() {
        let duration = durations.duration(graph, task, agent).ok_or(Violation::Unable { task, agent })?;
        if start.checked_add(duration) != Some(finish) {
            return Err(Violation::Duration { task, duration, start, finish });
        }
        in_order(task, placements, graph)?;
    }
    no_overlap(placements)?;
    let finish = placements.iter().map(|it| it.finish).max().unwrap_or_default();
    let (makespan, bounds) = (schedule.makespan, schedule.bounds);
    if makespan != finish {
        return Err(Violation::Makespan { makespan, finish });
    }
    if makespan < bounds.lower || makespan > bounds.upper {
        return Err(Violation::Bounds { makespan, lower: bounds.lower, upper: bounds.upper });
    }
    Ok(())
}

/// The most tasks that one agent has in its context window. A task that takes no time takes no room.
pub(crate) fn highest_load(schedule: &Schedule, graph: &TaskGraph) -> usize {
    let tasks = graph.tasks().iter().zip(&schedule.placements);
    let mut holders: Vec<_> =
        tasks.filter(|(task, _)| task.time > 0).map(|(_, placed)| placed.agent).collect();
    holders.sort_unstable();
    holders.chunk_by(usize::eq).map(<[usize]>::len).max().unwrap_or_default()
}

fn in_order(to: usize, placements: &[Placement], graph: &TaskGraph) -> Result<(), Violation> {
    let Placement { agent, start, .. } = placements[to];
    for (from, delay) in graph.predecessors(to) {
        let before = placements[from];
        let delay = if before.agent == agent { 0 } else { delay };
        let arrival = before.finish.saturating_add(delay);
        if start < arrival {
            return Err(Violation::Order { from, to, arrival, start });
        }
    }
    Ok(())
}

/// Checks that tasks of the same agent do not overlap. A task that takes no time may be at the start or the
/// end of another, but not inside it.
fn no_overlap(placements: &[Placement]) -> Result<(), Violation> {
    let mut by_agent: Vec<_> = placements.iter().enumerate().map(|(task, it)| (*it, task)).collect();
    // By agent, then by start, then by finish.
    by_agent.sort_unstable();
    for pair in by_agent.windows(2) {
        if let [(one, first), (other, second)] = pair
            && one.agent == other.agent
            && other.start < one.finish
        {
            return Err(Violation::Overlap { agent: one.agent, one: *first, other: *second });
        }
    }
    Ok(())
}
