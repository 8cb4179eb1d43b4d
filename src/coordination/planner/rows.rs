//! Computes how long one team takes: the time of a real schedule, and proven bounds.

use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec;
use alloc::vec::Vec;

use super::Planner;
use super::overhead::Overhead;
use crate::coordination::dag::TaskGraph;
use crate::coordination::numbers::Count;
use crate::coordination::regimes::{Point, Regime};
use crate::coordination::schedule::local_search::shorten;
use crate::coordination::schedule::verify::highest_load;
use crate::coordination::schedule::window::rearrange;
use crate::coordination::schedule::{Agent, Priority, Schedule, ScheduleError, exact, heft, list, verify};

/// The search for the best schedule gives up after this many partial schedules.
const MAX_NODES: u64 = 100_000;
/// Relative tolerance for comparing sums of floats.
pub(super) const ROUNDING: f64 = 1e-9;

/// One number of agents in one regime. Times are in units, not in ticks.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Row {
    /// How the team works.
    pub regime: Regime,
    /// The agents, the batch and the overhead. Its time is `max(L, W/k)` plus the overhead.
    pub point: Point,
    /// How long the team takes, or why it has no schedule.
    pub times: Result<Times, NoSchedule>,
    /// Why the schedule failed its verification. Any value here is a bug in this library.
    pub violation: Option<String>,
}

/// How long a team's schedule takes, including the overhead of the regime.
#[derive(Clone, Copy, PartialEq, Debug)]
#[non_exhaustive]
pub struct Times {
    /// No schedule is shorter.
    pub lower: f64,
    /// The time of the best schedule that was found.
    pub scheduled: f64,
    /// Whether no schedule is shorter than `scheduled`: it reaches the lower bound, or an exact search
    /// found it.
    pub is_optimal: bool,
    /// The scheduler never makes a longer schedule.
    pub upper: f64,
    /// The time of one agent of the average speed, divided by `scheduled`.
    pub speedup: f64,
    /// `speedup` divided by the number of agents.
    pub efficiency: f64,
}

/// Why a team has no schedule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NoSchedule {
    /// The scheduler failed, usually because none of these agents can do a task.
    #[error(transparent)]
    Scheduler(#[from] ScheduleError),
    /// The workload needs a larger team, usually to hold all tasks in its context windows.
    #[error("the work needs at least {needed} agents")]
    TooFewAgents {
        /// The size of the smallest team that can do the work.
        needed: Count,
    },
    /// The tasks do not fit in the context windows of the agents that can do them.
    #[error("the tasks do not fit in the context windows")]
    NoRoom,
}

/// The schedules of a team, without the cost of syncs.
pub(super) struct Scheduled {
    heuristic: Result<Schedule, NoSchedule>,
    /// The result of an exact search, if one was needed and was completed.
    exact: Option<Schedule>,
    violation: Option<String>,
}

impl Scheduled {
    /// `window` is the most tasks that one agent may get.
    pub(super) fn new(graph: &TaskGraph, agents: &[Agent], window: Option<usize>) -> Self {
        let heuristic = heuristic(graph, agents, window);

        let is_small = graph.tasks().len().max(agents.len()) <= exact::MOST_TASKS;
        let improvable = heuristic.as_ref().ok().filter(|it| is_small && it.makespan > it.bounds.lower);
        let exact = improvable.and_then(|schedule| {
            let limit = window.unwrap_or(graph.tasks().len());
            exact::improve(graph, agents, schedule.clone(), limit, MAX_NODES).ok()
        });

        Self { heuristic, exact, violation: None }
    }

    pub(super) fn verify(&mut self, graph: &TaskGraph, agents: &[Agent], window: Option<usize>) {
        let schedule = self.heuristic.as_ref().ok();
        self.violation = schedule.and_then(|it| violation_of(graph, agents, window, it, self.exact.as_ref()));
    }

    /// Takes the schedule away. If no agent can do a task, that reason stays.
    pub(super) fn rule_out(&mut self, reason: NoSchedule) {
        if !matches!(self.heuristic, Err(NoSchedule::Scheduler(_))) {
            (self.heuristic, self.exact) = (Err(reason), None);
        }
    }

    /// The length of the best schedule in ticks, unless it is known to be invalid.
    pub(super) fn makespan(&self) -> Option<u64> {
        let best = self.exact.as_ref().or(self.heuristic.as_ref().ok());
        best.filter(|_| self.violation.is_none()).map(|it| it.makespan)
    }

    /// The best schedule and the lower bound in ticks, unless the verification failed.
    pub(super) fn verified(self) -> Option<(Schedule, u64)> {
        let heuristic = self.heuristic.ok().filter(|_| self.violation.is_none())?;
        let lower = heuristic.bounds.lower;
        Some((self.exact.unwrap_or(heuristic), lower))
    }

    fn row(&self, planner: &Planner, regime: Regime, point: Point) -> Row {
        let time = |ticks| planner.time(ticks) + point.overhead;
        let times = self.heuristic.as_ref().map_err(|error| *error).map(|heuristic| {
            let best = self.exact.as_ref().unwrap_or(heuristic);
            let (scheduled, is_optimal) = (time(best.makespan), best.makespan == best.bounds.lower);
            let (lower, upper) = (time(heuristic.bounds.lower), time(heuristic.bounds.upper));
            let speedup = planner.workload.job.load().work() / scheduled;
            Times { lower, scheduled, is_optimal, upper, speedup, efficiency: speedup / point.agents.real() }
        });
        Row { regime, point, times, violation: self.violation.clone() }
    }
}

fn heuristic(graph: &TaskGraph, agents: &[Agent], window: Option<usize>) -> Result<Schedule, NoSchedule> {
    let schedule = match graph.delays() {
        0 => list(graph, agents, Priority::BottomLevel)?,
        _ => heft(graph, agents)?,
    };
    let schedule = match window.filter(|limit| highest_load(&schedule, graph) > *limit) {
        Some(limit) => rearrange(graph, agents, &schedule, limit).ok_or(NoSchedule::NoRoom)?,
        None => schedule,
    };
    Ok(shorten(graph, agents, window, schedule))
}

/// One row for a single agent. A team has one for the parallel regime and, if it can work in batches, one
/// for the hybrid regime.
pub(super) fn rows_of(
    planner: &Planner,
    overhead: &Overhead,
    size: Count,
    scheduled: &Scheduled,
) -> Vec<Row> {
    let regime = if size == Count::ONE { Regime::Serial } else { Regime::Parallel };
    let mut rows = vec![scheduled.row(planner, regime, overhead.at(size, Count::ONE))];
    // If batches of one task are best, show batches of two for comparison.
    let best = overhead.best_batch(size);
    let hybrid = if best.batch > Count::ONE { best } else { overhead.at(size, Count::nearest(2)) };
    if hybrid.batch > Count::ONE {
        rows.push(scheduled.row(planner, Regime::Hybrid, hybrid));
    }
    rows
}

/// Verifies a schedule and the best schedule, and compares them.
fn violation_of(
    graph: &TaskGraph,
    agents: &[Agent],
    window: Option<usize>,
    schedule: &Schedule,
    best: Option<&Schedule>,
) -> Option<String> {
    let check = |schedule: &Schedule| {
        verify(schedule, graph, agents).map_err(|violation| violation.to_string())?;
        let Some(limit) = window else { return Ok(()) };

        let load = highest_load(schedule, graph);
        if load > limit {
            return Err(format!("an agent gets {load} tasks, but its context window holds {limit}"));
        }
        Ok(())
    };

    if let Err(violation) = check(schedule) {
        return Some(violation);
    }
    if let Some(best) = best {
        if let Err(violation) = check(best) {
            return Some(format!("the best schedule: {violation}"));
        }
        let (makespan, lower, upper) = (best.makespan, schedule.bounds.lower, schedule.makespan);
        if !(lower..=upper).contains(&makespan) {
            return Some(format!(
                "the best schedule takes {makespan} ticks, which is not between {lower} and {upper}"
            ));
        }
    }

    // An agent whose window is full stays idle, so Graham's bound does not apply.
    if window.is_some() { None } else { outside_the_laws(graph, agents, schedule.makespan) }
}

/// Compares the length of a schedule with the bounds of Graham and Brent, without relying on the bounds
/// that the scheduler reports. They apply if the agents are identical and results take no time to travel.
fn outside_the_laws(graph: &TaskGraph, agents: &[Agent], makespan: u64) -> Option<String> {
    if graph.delays() > 0 || agents.is_empty() || agents.iter().any(|agent| *agent != Agent::ABLE) {
        return None;
    }
    let (work, span, k) = (graph.work(), graph.span(), agents.len() as u64);
    let (lower, upper) = (span.max(work.div_ceil(k)), (work - span) / k + span);
    (!(lower..=upper).contains(&makespan)).then(|| {
        format!("the schedule takes {makespan} ticks, which is not between the bounds {lower} and {upper}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordination::dag::Task;

    /// Three tasks of 2, 2 and 1 ticks for two agents. The best schedule takes 3.
    fn problem() -> (TaskGraph, Vec<Agent>) {
        let tasks = [2, 2, 1].map(|time| Task { time, ..Task::default() });
        (TaskGraph::new(tasks.to_vec(), &[]).expect("a graph"), Agent::alike(2))
    }

    #[test]
    fn invalid_schedules_are_noticed() {
        let (graph, agents) = problem();
        let good = list(&graph, &agents, Priority::BottomLevel).expect("a schedule");
        let best = exact(&graph, &agents[..], MAX_NODES).expect("a schedule");
        assert_eq!(violation_of(&graph, &agents, None, &good, Some(&best)), None);
        let noticed = |schedule: &Schedule, best: &Schedule, expected: &str| {
            let said = violation_of(&graph, &agents, None, schedule, Some(best)).expect("it is noticed");
            assert!(said.contains(expected), "{said}");
        };
        let changed = |change: fn(&mut Schedule)| {
            let mut schedule = good.clone();
            change(&mut schedule);
            schedule
        };
        noticed(&changed(|it| it.makespan = 2), &best, "the makespan is 2");
        noticed(&changed(|it| it.bounds.upper = 2), &best, "must be from 3 to 2");
        noticed(&changed(|it| it.placements[1] = it.placements[0]), &best, "at the same time");
        noticed(&good, &changed(|it| it.makespan = 2), "the best schedule: the makespan is 2");
        let low = changed(|it| (it.bounds.lower, it.bounds.upper) = (0, 9));
        let mut slow = low.clone();
        slow.placements.iter_mut().for_each(|it| (it.start, it.finish) = (it.start + 1, it.finish + 1));
        slow.makespan += 1;
        noticed(&low, &slow, "the best schedule takes 4 ticks, which is not between 0 and 3");
        noticed(&slow, &best, "the schedule takes 4 ticks, which is not between the bounds 3 and 3");
    }

    #[test]
    fn a_schedule_that_exceeds_a_window_is_noticed() {
        let (graph, agents) = problem();
        let schedule = list(&graph, &agents, Priority::BottomLevel).expect("a schedule");

        assert_eq!(violation_of(&graph, &agents, Some(2), &schedule, None), None);
        let violation = violation_of(&graph, &agents, Some(1), &schedule, None);
        assert_eq!(violation.as_deref(), Some("an agent gets 2 tasks, but its context window holds 1"));
    }

    #[test]
    fn schedules_outside_the_bounds_are_noticed() {
        let (graph, agents) = problem();
        let of = |makespan| outside_the_laws(&graph, &agents, makespan);
        assert_eq!((of(3), of(2).is_some(), of(4).is_some()), (None, true, true));
    }

    #[test]
    fn an_invalid_schedule_is_never_advised() {
        let (graph, agents) = problem();
        let mut scheduled = Scheduled::new(&graph, &agents, None);
        assert_eq!(scheduled.makespan(), Some(3));
        scheduled.verify(&graph, &Agent::alike(1), None);
        assert_eq!((scheduled.makespan(), scheduled.verified()), (None, None));
    }
}
