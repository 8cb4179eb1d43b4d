//! Advice for a task graph: the predicted time is that of a verified schedule, plus the cost of coordination.
//!
//! The [`advisor`](super::advisor) knows only the total work and the critical path, so its times are lower
//! bounds. The planner schedules the graph for teams of many sizes, and advises the fastest team.
//!
//! ```
//! use std::num::NonZeroU64;
//!
//! use althing::coordination::dag::{Edge, Task, TaskGraph};
//! use althing::coordination::planner::Planner;
//! use althing::coordination::schedule::Agent;
//!
//! // One task, then twelve in parallel, then one. Each takes 10.
//! let tasks = vec![Task { time: 10, ..Task::default() }; 14];
//! let edges = (1..=12).flat_map(|part| [(0, part), (part, 13)]);
//! let edges: Vec<_> = edges.map(|(from, to)| Edge { from, to, delay: 0 }).collect();
//! let graph = TaskGraph::new(tasks, &edges)?;
//!
//! let plan = Planner::new(graph, Agent::alike(20), NonZeroU64::MIN)?.plan();
//! let best = plan.recommendation?;
//! // The bound `max(L, W/k)` is 30 for five agents already, but they need 50.
//! assert_eq!((best.advice.point.agents.get(), best.advice.predicted), (12, 30.0));
//! assert_eq!(best.schedule.makespan, 30);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! A team's time is the makespan of its schedule plus the overhead of syncs and rework, which comes from
//! the cost model in [`regimes`](super::regimes). The planner starts from a list schedule, or from a HEFT
//! schedule if results take time to travel. A deterministic local search then shortens the schedule by moving
//! and swapping tasks. It has a fixed budget of work, so it does less for larger graphs, and nothing for
//! more than a few hundred tasks. For up to twelve tasks, an exact search looks for the optimum.
//!
//! A last batch that is not full counts as a whole sync. No agent gets more tasks than its context window holds.

mod overhead;
mod rows;
mod search;

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::num::NonZeroU64;

use crate::capabilities::Capabilities;
use crate::coordination::advisor::{Advice, Infeasible, Workload, choose};
use crate::coordination::dag::TaskGraph;
use crate::coordination::laws::Load;
use crate::coordination::numbers::{Count, NonNegative, OutOfDomain, Positive};
use crate::coordination::regimes::{Job, Point, Regime};
use crate::coordination::schedule::{Agent, Priority, Schedule, ScheduleError, list};
use crate::coordination::sync_cost::{Shape, SyncCost};
use overhead::Overhead;
use rows::Scheduled;
use search::Search;

pub use rows::{NoSchedule, Row, Times};
pub use search::team_sizes;

/// A team is near the best if it takes at most this fraction longer.
pub const NEAR: f64 = 0.05;
/// To see whether more agents would help despite delays, the planner tries at least this many.
const LARGE_TEAM: usize = 64;
/// If this many teams beyond the available agents may be faster, the planner schedules only a sample of them.
const MAX_LARGER_TEAMS: usize = 64;

/// A task graph, the agents available, and the cost of coordinating them.
#[derive(Clone, Debug)]
pub struct Planner {
    graph: TaskGraph,
    agents: Vec<Agent>,
    ticks: NonZeroU64,
    workload: Workload,
    /// The size of the smallest team that can do every task.
    able: Count,
}

/// Why a graph cannot be planned.
#[derive(Clone, Copy, PartialEq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PlanError {
    /// There are no tasks, or all of them take no time.
    #[error("at least one task must take some time")]
    NoWork,
    /// No agent can do a task, or there are too many agents.
    #[error(transparent)]
    Schedule(#[from] ScheduleError),
    /// A time is too large or too small for the cost model.
    #[error(transparent)]
    Number(#[from] OutOfDomain),
}

/// How long teams of different sizes take, and which one to use. Times are in units, not in ticks.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Plan {
    /// The advice, or why no team can do the work.
    pub recommendation: Result<Recommendation, Infeasible>,
    /// A table by increasing number of agents. It has every team of up to 16, a selection of larger ones,
    /// and the teams that the advice names. A team has a row for the parallel regime and, if it can work
    /// in batches, one for the hybrid regime.
    pub rows: Vec<Row>,
    /// The fastest regime by the formula, which assumes that the work can be divided evenly among agents of
    /// the average speed. No schedule may be able to reach its time.
    pub by_formula: (Regime, Point),
}

/// The advised team, with the schedule that reaches its time.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Recommendation {
    /// The time of its `point` is the makespan of `schedule` plus the overhead. No row of the table is
    /// faster, unless the workload's margin rules out all teams. Of equally fast teams, it has the smallest.
    ///
    /// `predicted` adds only the time of the vote, if there is one. It includes neither the margin nor the
    /// savings that a market is expected to bring.
    pub advice: Advice,
    /// The verified schedule, in ticks and without the overhead.
    pub schedule: Schedule,
    /// A lower bound: no schedule for this team is faster, including the overhead.
    pub lower_bound: f64,
    /// What keeps the work from being done sooner.
    pub bottleneck: Bottleneck,
    /// The smallest team that takes at most [`NEAR`] longer than the advised one.
    pub smallest_near: Point,
    /// Whether every team size was scheduled or ruled out by its lower bound. For large graphs, the search
    /// bisects between the sizes of the table instead, and can miss a team that is slightly faster.
    pub is_exhaustive: bool,
}

/// What keeps the work from being done sooner.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Bottleneck {
    /// The schedule is as short as the critical path.
    CriticalPath,
    /// A larger team has a shorter schedule, but loses the gain to syncs and rework. If the agents are identical,
    /// that team may have more of them than are available.
    Coordination,
    /// There are too few agents, or they are too slow or lack capabilities. If results take time to travel,
    /// even a large team may not reach the critical path.
    Agents,
    /// There are enough agents, but results take time to travel between them.
    Delays,
    /// A team is faster than one agent, but not by the required margin.
    Margin,
}

/// How many identical agents reach the critical path, if results take no time to travel: `W/L` rounded up
/// if they are enough, and otherwise the most tasks that run at once when each starts as early as possible.
pub fn enough_agents(graph: &TaskGraph) -> usize {
    let span = graph.span();
    let average = graph.work().div_ceil(span.max(1)).max(1) as usize;
    let schedule = list(graph, &Agent::alike(average), Priority::BottomLevel);
    if schedule.is_ok_and(|it| it.makespan == span) { average } else { peak(graph) }
}

/// The most tasks that run at once when each starts as early as possible.
fn peak(graph: &TaskGraph) -> usize {
    graph.profile().iter().map(|step| step.running).max().unwrap_or(1)
}

impl Planner {
    /// A team of `k` agents consists of the first `k`. `ticks` is the number of the graph's ticks in a unit
    /// of time. Coordination is free until you set its cost with [`workload_mut`](Self::workload_mut).
    ///
    /// # Errors
    /// [`PlanError`] if no task takes time, or if no agent can do a task.
    pub fn new(graph: TaskGraph, agents: Vec<Agent>, ticks: NonZeroU64) -> Result<Self, PlanError> {
        let timed = graph.tasks().iter().filter(|task| task.time > 0).count();
        let timed = Count::new(timed as u32).map_err(|_| PlanError::NoWork)?;
        let available = u32::try_from(agents.len());
        let available = available.map_err(|_| ScheduleError::TooManyAgents { agents: agents.len() })?;
        let able = smallest_able_team(&graph, &agents)?;
        let speed =
            agents.iter().map(|agent| f64::from(agent.speed.get())).sum::<f64>() / f64::from(available);
        let time = |of: u64| Positive::new(of as f64 / ticks.get() as f64 / speed);
        let job = Job::new(Load::new(time(graph.work())?, time(graph.span())?)?, timed)?;
        let free = SyncCost { price: NonNegative::ZERO, shape: Shape::Linear };
        let workload = Workload { specialists: able, ..Workload::new(job, Count::nearest(available), free) };
        Ok(Self { graph, agents, ticks, workload, able })
    }

    /// The tasks.
    pub const fn graph(&self) -> &TaskGraph {
        &self.graph
    }

    /// The problem for the cost model, in units of time. Its agents have the average speed, and tasks that
    /// take no time are left out.
    pub const fn workload(&self) -> &Workload {
        &self.workload
    }

    /// Use this to set the cost of syncs, the margin and the other conditions. Leave `job` as it is: it
    /// describes the graph.
    pub const fn workload_mut(&mut self) -> &mut Workload {
        &mut self.workload
    }

    /// Converts ticks to units of time.
    pub fn time(&self, ticks: u64) -> f64 {
        ticks as f64 / self.ticks.get() as f64
    }

    /// Schedules the graph for teams of many sizes, and advises the fastest.
    ///
    /// A schedule takes O(n log n + e), or O(k (n^2 + e)) if results take time to travel. A large graph
    /// takes fewer than 100 schedules for up to 10,000 agents. If syncs have a cost and identical agents are
    /// too few for the critical path, finding the [`Bottleneck`] takes up to 66 more schedules.
    /// The local search adds a bounded amount of work to each schedule.
    pub fn plan(&self) -> Plan {
        let mut workload = self.workload.clone();
        workload.k_max = workload.k_max.min(Count::nearest(self.agents.len() as u32));
        workload.specialists = workload.specialists.max(self.able);
        let most = workload.k_max.min(workload.sync.known());
        let busy = Count::nearest(peak(&self.graph) as u32).max(workload.job.load().useful());
        let feasible = workload.check(busy);
        let fewest = if feasible.is_ok() { workload.fewest() } else { Count::ONE };
        let regimes = workload.surface().regimes(most);
        let mut search = Search::new(self, Overhead::new(&workload), fewest, most);
        for point in [regimes.parallel, regimes.hybrid].into_iter().flatten() {
            search.tabulate(point.agents);
        }
        let recommendation = feasible.and_then(|()| self.recommend(&workload, &mut search));
        Plan { recommendation, rows: search.into_rows(), by_formula: regimes.best() }
    }

    fn recommend(&self, workload: &Workload, search: &mut Search) -> Result<Recommendation, Infeasible> {
        let is_exhaustive = search.run();
        let (alone, team) = (search.point(Count::ONE), search.fastest_team());
        let mut workload = workload.clone();
        // A team must beat the real first agent, not one of the average speed.
        workload.job = alone.and_then(|it| with_work(&workload.job, it.time)).unwrap_or(workload.job);
        let mut advice = choose(&workload, team, true);
        let agents = advice.point.agents;
        // Even the largest team has no schedule if too few of its agents can do some tasks to hold them all.
        let available = workload.k_max.min(workload.sync.known());
        let needed = Count::nearest(available.get().saturating_add(1));
        let too_few = Infeasible::Agents { needed, at_most: available };
        let (schedule, lower) = search.tabulate_anew(agents).verified().ok_or(too_few)?;
        advice.point = search.point(agents).ok_or(too_few)?;
        advice.predicted = advice.point.time + advice.replicas.map_or(0.0, |it| workload.sync.at(it));
        let smallest_near = search.smallest_near(advice.point);
        for point in [Some(smallest_near), team].into_iter().flatten() {
            search.tabulate(point.agents);
        }
        let bottleneck = if team.is_some_and(|team| team.time < advice.point.time * (1.0 - rows::ROUNDING)) {
            Bottleneck::Margin
        } else if schedule.makespan <= search.span() {
            Bottleneck::CriticalPath
        } else if let Some(bottleneck) = self.bottleneck_by_larger_teams(available, advice.point, &schedule) {
            bottleneck
        } else if search.has_shorter(agents, schedule.makespan) {
            Bottleneck::Coordination
        } else if self.graph.delays() > 0
            && self.are_alike()
            && !self.larger_team_is_faster(available, schedule.makespan)
        {
            Bottleneck::Delays
        } else {
            Bottleneck::Agents
        };
        let lower_bound = self.time(lower) + advice.point.overhead;
        Ok(Recommendation { advice, schedule, lower_bound, bottleneck, smallest_near, is_exhaustive })
    }

    /// Tries teams beyond the `available` agents, because only they show whether more agents would pay for
    /// their syncs. `None` if the agents differ, if syncs are free, or if no such team has a shorter schedule.
    fn bottleneck_by_larger_teams(
        &self,
        available: Count,
        advised: Point,
        schedule: &Schedule,
    ) -> Option<Bottleneck> {
        let size = if self.graph.delays() > 0 {
            self.large_team(available)
        } else if self.window().is_some() {
            self.graph.tasks().len()
        } else {
            enough_agents(&self.graph)
        };
        let most = Count::nearest(size as u32).min(self.workload.sync.known());
        let overhead = Overhead::new(&self.workload);
        if most <= available || !self.are_alike() || overhead.best_batch(most).overhead == 0.0 {
            return None;
        }

        let makespan = |size: Count| {
            Scheduled::new(&self.graph, &alloc::vec![self.agents[0]; size.get() as usize], self.window())
                .makespan()
        };
        let time_to_beat = advised.time * (1.0 - rows::ROUNDING);
        let is_faster = |team: &Point| {
            makespan(team.agents).is_some_and(|ticks| self.time(ticks) + team.overhead < time_to_beat)
        };

        // The formula's time is a lower bound, so it rules out most teams before they are scheduled.
        let teams =
            (available.get()..=most.get()).skip(1).map(|size| overhead.best_batch(Count::nearest(size)));
        let open: Vec<_> = teams.filter(|team| team.time < time_to_beat).collect();
        let mut sample = open.iter().step_by(open.len() / MAX_LARGER_TEAMS + 1).chain(open.last());
        if sample.any(is_faster) {
            return Some(Bottleneck::Agents);
        }

        (makespan(most)? < schedule.makespan).then_some(Bottleneck::Coordination)
    }

    /// One agent for each task would be conclusive, but HEFT's time grows with the size of the team.
    fn large_team(&self, available: Count) -> usize {
        (available.get() as usize).saturating_mul(2).max(LARGE_TEAM).min(self.graph.tasks().len())
    }

    /// Whether many more identical agents than the `available` ones have a schedule below `makespan`.
    fn larger_team_is_faster(&self, available: Count, makespan: u64) -> bool {
        let size = self.large_team(available);
        let team: Vec<_> = self.agents.iter().copied().cycle().take(size).collect();
        size > available.get() as usize
            && Scheduled::new(&self.graph, &team, self.window())
                .makespan()
                .is_some_and(|larger| larger < makespan)
    }

    fn team(&self, size: Count) -> &[Agent] {
        &self.agents[..self.agents.len().min(size.get() as usize)]
    }

    fn are_alike(&self) -> bool {
        self.agents.windows(2).all(|pair| pair[0] == pair[1])
    }

    fn schedule(&self, size: Count) -> Scheduled {
        Scheduled::new(&self.graph, self.team(size), self.window())
    }

    /// How many tasks fit in an agent's context window. `None` if all of them do.
    fn window(&self) -> Option<usize> {
        let context = self.workload.context?;
        let limit = context.window.get() / context.each.get();
        (limit < self.workload.job.tasks().get()).then_some(limit as usize)
    }
}

/// The same job for agents who need this long for all of it.
fn with_work(job: &Job, work: f64) -> Option<Job> {
    let span = job.load().span() * (work / job.load().work());
    Job::new(Load::new(Positive::new(work).ok()?, Positive::new(span).ok()?).ok()?, job.tasks()).ok()
}

/// How many of the agents, from the first, it takes to have one for every task.
fn smallest_able_team(graph: &TaskGraph, agents: &[Agent]) -> Result<Count, ScheduleError> {
    let (mut seen, mut size) = (BTreeSet::<Capabilities>::new(), 1);
    for (task, it) in graph.tasks().iter().enumerate().filter(|(_, task)| seen.insert(task.needs)) {
        let first = agents.iter().position(|agent| agent.capabilities.covers(it.needs));
        size = size.max(1 + first.ok_or(ScheduleError::NoAgent { task, agents: agents.len() })?);
    }
    Ok(Count::nearest(size as u32))
}
