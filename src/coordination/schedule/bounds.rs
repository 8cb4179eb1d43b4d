//! Bounds for the length of a schedule, known before it is made.

use alloc::vec::Vec;

use crate::coordination::dag::{TaskGraph, sum};
use crate::coordination::schedule::{Durations, ScheduleError};

/// The range in which the makespan of a schedule must lie.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Bounds {
    /// No schedule is shorter, in ticks. This is at least `max(L, W / k)`, with the shortest time each task
    /// can take.
    pub lower: u64,
    /// The scheduler never makes a longer schedule, in ticks.
    pub upper: u64,
}

/// How long a task takes, depending on the agent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Range {
    /// The time of the fastest agent, in ticks.
    pub(super) least: u64,
    /// The time of the slowest agent that can do the task, in ticks.
    pub(super) most: u64,
}

/// The range for each task. O(n k).
pub(super) fn ranges(
    graph: &TaskGraph,
    durations: &(impl Durations + ?Sized),
) -> Result<Vec<Range>, ScheduleError> {
    let agents = durations.agents();
    let of = |task| {
        let times = (0..agents).filter_map(move |agent| durations.duration(graph, task, agent));
        let range = |so_far: Option<Range>, time| {
            let it = so_far.unwrap_or(Range { least: time, most: time });
            Some(Range { least: it.least.min(time), most: it.most.max(time) })
        };
        times.fold(None, range).ok_or(ScheduleError::NoAgent { task, agents })
    };
    (0..graph.tasks().len()).map(of).collect()
}

/// The work and the span, once with the shortest time for each task and once with the longest.
pub(super) struct Extremes {
    least: Totals,
    most: Totals,
    agents: u64,
}

#[derive(Clone, Copy)]
struct Totals {
    work: u64,
    span: u64,
}

impl Totals {
    fn new(graph: &TaskGraph, time: impl Fn(usize) -> u64) -> Result<Self, ScheduleError> {
        let work = sum((0..graph.tasks().len()).map(&time)).ok_or(ScheduleError::TooLong)?;
        work.checked_add(graph.delays()).ok_or(ScheduleError::TooLong)?;
        Ok(Self { work, span: graph.levels(time).into_iter().max().unwrap_or_default() })
    }
}

impl Extremes {
    /// Takes the number of agents and the range of each task's time. O(n + e).
    pub(super) fn new(
        graph: &TaskGraph,
        agents: usize,
        range: impl Fn(usize) -> Range,
    ) -> Result<Self, ScheduleError> {
        let least = Totals::new(graph, |task| range(task).least)?;
        let all_alike = (0..graph.tasks().len()).all(|task| range(task).least == range(task).most);
        let most = if all_alike { least } else { Totals::new(graph, |task| range(task).most)? };
        Ok(Self { least, most, agents: agents.max(1) as u64 })
    }

    /// For agents of speed 1, if the span of the graph is already known.
    pub(super) fn at_unit_speed(graph: &TaskGraph, agents: usize, span: u64) -> Self {
        let totals = Totals { work: graph.work(), span };
        Self { least: totals, most: totals, agents: agents.max(1) as u64 }
    }

    /// `max(L, W / k)` with the shortest times. The tasks on a path run one after the other, and `k` agents
    /// do at most `k` ticks of work per tick.
    pub(super) fn lower(&self) -> u64 {
        self.least.span.max(self.least.work.div_ceil(self.agents))
    }

    /// The bound for list schedules, `(W - L) / m + L` with the longest times. Here `m` is `fewest`: every
    /// task can be done by at least that many agents (Graham, "Bounds on multiprocessing timing anomalies",
    /// 1969; Brent, "The parallel evaluation of general arithmetic expressions", 1974).
    ///
    /// To see why, start with the last task to end, and go back through the tasks that each one had to wait
    /// for. These tasks form a path, so they run for at most `L` ticks. At any other time, the next task on
    /// the path is ready but has no agent, so all agents that can do it are busy. There are at least `m` of
    /// them. In the worst case the path takes all of `L`, and the other work, `W - L`, takes `(W - L) / m`
    /// ticks. If all agents are identical, `m` is `k`.
    pub(super) const fn list_upper(&self, fewest: u64) -> u64 {
        let Totals { work, span } = self.most;
        (work - span) / fewest + span
    }

    /// The bound for a scheduler that goes through the tasks in topological order and puts each where it
    /// ends first. The worst case is to do one task after the other, each on its fastest agent, and to wait
    /// for the longest delay before it.
    pub(super) fn serial_upper(&self, graph: &TaskGraph) -> u64 {
        let delay = |task| graph.predecessors(task).map(|(_, delay)| delay).max().unwrap_or_default();
        self.least.work + (0..graph.tasks().len()).map(delay).sum::<u64>()
    }
}
