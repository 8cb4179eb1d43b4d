//! HEFT, the "heterogeneous earliest finish time" scheduler (Topcuoglu, Hariri and Wu,
//! "Performance-effective and low-complexity task scheduling for heterogeneous computing", 2002).

use alloc::vec;
use alloc::vec::Vec;

use crate::coordination::dag::TaskGraph;
use crate::coordination::schedule::bounds::{Extremes, ranges};
use crate::coordination::schedule::{Bounds, Durations, Placement, Schedule, ScheduleError};

/// Makes a schedule with HEFT. O(k (n^2 + e)).
///
/// It takes the tasks in the order of their [upward ranks](upward_ranks), highest first. It puts each where
/// it ends first, which can be in a gap between two earlier tasks. Ties between tasks are broken by
/// [topological order](TaskGraph::in_order), and ties between agents by the lower number. The upper bound
/// is the time to do all tasks one after the other, each on its fastest agent and after its longest delay.
/// With long delays, a single agent can be faster than this schedule.
///
/// # Errors
/// [`ScheduleError`] if no agent can do a task, or if the times add up to too many ticks.
pub fn heft(graph: &TaskGraph, durations: &(impl Durations + ?Sized)) -> Result<Schedule, ScheduleError> {
    let agents = durations.agents();
    let ranges = ranges(graph, durations)?;
    let extremes = Extremes::new(graph, agents, |task| ranges[task])?;
    let bounds = Bounds { lower: extremes.lower(), upper: extremes.serial_upper(graph) };
    let mut placements = vec![Placement::default(); graph.tasks().len()];
    let mut timelines: Vec<Vec<(u64, u64)>> = vec![Vec::new(); agents];
    for task in by_rank(graph, &upward_ranks(graph, durations)?) {
        let options = (0..agents).filter_map(|agent| {
            let duration = durations.duration(graph, task, agent)?;
            let arrivals = graph.predecessors(task).map(|(from, delay)| {
                let before = placements[from];
                before.finish + if before.agent == agent { 0 } else { delay }
            });
            let start = earliest(&timelines[agent], arrivals.max().unwrap_or_default(), duration);
            Some(Placement { agent, start, finish: start + duration })
        });
        let best = options.min_by_key(|it| (it.finish, it.agent));
        let best = best.ok_or(ScheduleError::NoAgent { task, agents })?;
        let (timeline, span) = (&mut timelines[best.agent], (best.start, best.finish));
        let place = timeline.binary_search(&span).unwrap_or_else(|place| place);
        timeline.insert(place, span);
        placements[task] = best;
    }
    let makespan = placements.iter().map(|it| it.finish).max().unwrap_or_default();
    Ok(Schedule { agents, placements, makespan, bounds })
}

/// The upward rank of each task, in ticks (Topcuoglu, Hariri and Wu 2002, section 4.1). O(n k + e).
///
/// It is the average time over all agents that can do the task, plus the largest sum of delay and upward
/// rank among the tasks that depend on it.
///
/// # Errors
/// [`ScheduleError::NoAgent`] if no agent can do a task.
pub fn upward_ranks(
    graph: &TaskGraph,
    durations: &(impl Durations + ?Sized),
) -> Result<Vec<f64>, ScheduleError> {
    let agents = durations.agents();
    let mut ranks = vec![0.0_f64; graph.tasks().len()];
    for task in graph.in_order().rev() {
        let times = (0..agents).filter_map(|agent| durations.duration(graph, task, agent));
        let (able, total) =
            times.fold((0_u32, 0_u128), |(able, total), time| (able + 1, total + u128::from(time)));
        if able == 0 {
            return Err(ScheduleError::NoAgent { task, agents });
        }
        let after = graph.successors(task).map(|(next, delay)| delay as f64 + ranks[next]);
        ranks[task] = total as f64 / f64::from(able) + after.fold(0.0, f64::max);
    }
    Ok(ranks)
}

/// The tasks by upward rank, highest first. Each comes after the tasks it depends on: even after rounding,
/// its rank is never above theirs, and equal ranks keep their topological order.
fn by_rank(graph: &TaskGraph, ranks: &[f64]) -> Vec<usize> {
    let mut order: Vec<_> = graph.in_order().collect();
    order.sort_by(|one, other| ranks[*other].total_cmp(&ranks[*one]));
    order
}

/// The earliest time, not before `ready`, at which the timeline has a gap of this duration. The tasks on a
/// timeline do not overlap, so they are sorted by their ends as well.
fn earliest(timeline: &[(u64, u64)], ready: u64, duration: u64) -> u64 {
    let mut start = ready;
    let over = timeline.partition_point(|(_, end)| *end <= ready);
    for (begin, end) in &timeline[over..] {
        if start + duration <= *begin {
            return start;
        }
        start = start.max(*end);
    }
    start
}
