//! Finds the shortest schedule of a small graph, by branch and bound.

use alloc::collections::BTreeSet;
use alloc::vec;
use alloc::vec::Vec;

use crate::coordination::dag::TaskGraph;
use crate::coordination::schedule::bounds::{Range, ranges};
use crate::coordination::schedule::{Bounds, Durations, Placement, Schedule, ScheduleError, heft};

/// The largest number of tasks for an exact search.
pub const MOST_TASKS: usize = 12;

/// Finds the shortest possible schedule. It supports delays and any task times. Both bounds of the result
/// are its makespan.
///
/// The search extends partial schedules. It tries every task that is ready on every agent, at the earliest
/// time that is not before the start of the previous task. This reaches every schedule in which no task
/// could start earlier, and one of these is the best.
///
/// It skips a partial schedule if it cannot beat the best schedule so far, or is equivalent to one it has
/// seen. Time and memory are still exponential, so the search gives up after `most_nodes` partial
/// schedules.
///
/// # Errors
/// [`ScheduleError`] if there are more than [`MOST_TASKS`] tasks, if the search gives up, or if
/// [`heft`](heft()) fails.
pub fn exact(
    graph: &TaskGraph,
    durations: &(impl Durations + ?Sized),
    most_nodes: u64,
) -> Result<Schedule, ScheduleError> {
    let tasks = graph.tasks().len();
    if tasks > MOST_TASKS {
        return Err(ScheduleError::TooManyTasks { tasks });
    }
    improve(graph, durations, heft(graph, durations)?, tasks, most_nodes)
}

/// The shortest schedule that gives no agent more than `limit` tasks that take time. `best` must be such a schedule, and
/// the graph must have at most [`MOST_TASKS`] tasks.
pub(crate) fn improve(
    graph: &TaskGraph,
    durations: &(impl Durations + ?Sized),
    best: Schedule,
    limit: usize,
    most_nodes: u64,
) -> Result<Schedule, ScheduleError> {
    let (tasks, agents) = (graph.tasks().len(), durations.agents());
    let ranges = ranges(graph, durations)?;
    let time = |agent| move |task| durations.duration(graph, task, agent);
    let columns: Vec<Vec<_>> = (0..agents).map(|agent| (0..tasks).map(time(agent)).collect()).collect();
    let kind = |column| columns.iter().position(|other| other == column).unwrap_or_default() as u64;
    let mut search = Search {
        graph,
        kinds: columns.iter().map(kind).collect(),
        levels: graph.levels(|task| ranges[task].least),
        ranges,
        times: columns,
        seen: BTreeSet::new(),
        best,
        nodes: most_nodes,
    };
    let start = Beginning {
        placements: vec![None; tasks],
        free: vec![0; agents],
        room: vec![limit; agents],
        last: 0,
    };
    search.go_on(&start).ok_or(ScheduleError::TooHard { nodes: most_nodes })?;
    let Schedule { placements, makespan, .. } = search.best;
    Ok(Schedule { agents, placements, makespan, bounds: Bounds { lower: makespan, upper: makespan } })
}

struct Search<'a> {
    graph: &'a TaskGraph,
    /// The time of each task, for each agent.
    times: Vec<Vec<Option<u64>>>,
    ranges: Vec<Range>,
    /// The bottom levels with the shortest times, without delays.
    levels: Vec<u64>,
    /// For each agent, the first agent with the same times.
    kinds: Vec<u64>,
    seen: BTreeSet<Vec<u64>>,
    best: Schedule,
    /// How many more partial schedules the search may look at.
    nodes: u64,
}

#[derive(Clone)]
struct Beginning {
    placements: Vec<Option<Placement>>,
    /// For each agent, when it is free.
    free: Vec<u64>,
    /// For each agent, how many more tasks fit in its context window.
    room: Vec<usize>,
    /// When the task that was added last starts.
    last: u64,
}

impl Search<'_> {
    /// Continues the search from a partial schedule. Returns `None` if it gives up.
    fn go_on(&mut self, from: &Beginning) -> Option<()> {
        self.nodes = self.nodes.checked_sub(1)?;
        if self.bound(from) >= self.best.makespan || !self.seen.insert(self.essence(from)) {
            return Some(());
        }
        let next: Vec<_> = (0..self.ranges.len()).filter(|task| self.could_be_next(*task, from)).collect();
        if next.is_empty() {
            self.best.makespan = from.free.iter().copied().max().unwrap_or_default();
            self.best.placements = from.placements.iter().map(|it| it.unwrap_or_default()).collect();
            return Some(());
        }
        let mut options: Vec<_> = next.into_iter().flat_map(|task| self.options(task, from)).collect();
        options
            .sort_unstable_by_key(|(task, it)| (it.finish, core::cmp::Reverse(self.levels[*task]), it.agent));
        options.into_iter().try_for_each(|(task, placement)| {
            let mut then = from.clone();
            then.placements[task] = Some(placement);
            then.free[placement.agent] = placement.finish;
            then.room[placement.agent] -= self.size(task);
            then.last = placement.start;
            self.go_on(&then)
        })
    }

    /// How much room a task takes in a context window.
    fn size(&self, task: usize) -> usize {
        usize::from(self.graph.tasks()[task].time > 0)
    }

    fn could_be_next(&self, task: usize, from: &Beginning) -> bool {
        let mut before = self.graph.predecessors(task);
        from.placements[task].is_none() && before.all(|(task, _)| from.placements[task].is_some())
    }

    /// The earliest possible placement of the task on each agent. Those before the previous task are left
    /// out, because another order of the tasks covers them.
    fn options(&self, task: usize, from: &Beginning) -> Vec<(usize, Placement)> {
        let option = |(agent, times): (usize, &Vec<Option<u64>>)| {
            let start = self.arrival(task, Some(agent), from).max(from.free[agent]);
            Some((task, Placement { agent, start, finish: start + times[task]? }))
        };
        let all = self.times.iter().enumerate().filter_map(option);
        all.filter(|(_, it)| it.start >= from.last && from.room[it.agent] >= self.size(task)).collect()
    }

    /// When the results the task depends on arrive, counting only tasks that are placed. Without an agent,
    /// delays are ignored.
    fn arrival(&self, task: usize, agent: Option<usize>, from: &Beginning) -> u64 {
        let arrivals = self.graph.predecessors(task).filter_map(|(before, delay)| {
            let before = from.placements[before]?;
            Some(before.finish + if agent.is_none_or(|agent| agent == before.agent) { 0 } else { delay })
        });
        arrivals.max().unwrap_or_default()
    }

    /// A lower bound for every schedule that continues this one.
    fn bound(&self, from: &Beginning) -> u64 {
        let left = || (0..self.ranges.len()).filter(|task| from.placements[*task].is_none());
        let path = left().map(|task| self.arrival(task, None, from).max(from.last) + self.levels[task]).max();
        let work = left().map(|task| self.ranges[task].least).sum::<u64>();
        // No further task starts before the one added last. Only this sum could overflow a u64.
        let taken: u128 = from.free.iter().map(|free| u128::from(*free.max(&from.last))).sum();
        let mean = (taken + u128::from(work)).div_ceil(from.free.len().max(1) as u128);
        let share = u64::try_from(mean).unwrap_or(u64::MAX);
        let until = from.free.iter().copied().max().unwrap_or_default();
        until.max(path.unwrap_or_default()).max(share)
    }

    /// What matters for the rest of the schedule. Partial schedules with the same key are equivalent.
    ///
    /// No further task starts before the one added last, so it does not matter how long before that an agent
    /// became free. It matters which agent has a result only if another task still needs it and sending it
    /// takes time. Room beyond the remaining tasks is of no use. Identical agents can be swapped.
    fn essence(&self, from: &Beginning) -> Vec<u64> {
        let needed = |task: usize| {
            let left = self.graph.successors(task).filter(|(next, _)| from.placements[*next].is_none());
            left.map(|(_, delay)| delay).max()
        };
        let (mut done, mut lies_at, mut arrivals) = (0, vec![0; from.free.len()], Vec::new());
        for (task, placement) in from.placements.iter().enumerate() {
            let Some(placement) = placement else { continue };
            done |= 1 << task;
            if let Some(longest) = needed(task) {
                let travels = longest > 0;
                arrivals.push(if travels { placement.finish } else { placement.finish.max(from.last) });
                lies_at[placement.agent] |= u64::from(travels) << task;
            }
        }
        let remaining = from.placements.iter().filter(|placement| placement.is_none()).count();
        let agent = |agent: usize| {
            let room = from.room[agent].min(remaining) as u64;
            [self.kinds[agent], from.free[agent].max(from.last), lies_at[agent], room]
        };
        let mut agents: Vec<_> = (0..from.free.len()).map(agent).collect();
        agents.sort_unstable();
        [done, from.last].into_iter().chain(agents.into_iter().flatten()).chain(arrivals).collect()
    }
}
