//! Shortens a schedule by moving and swapping tasks.
//!
//! A list schedule never revisits a choice. It gives the tasks `a` to `e`, of 3, 3, 2, 2 and 2 ticks, to two
//! agents in turn, and takes 7 ticks. If `b` and `c` swap agents, and `e` then goes to the agent that finishes
//! it first, 6 ticks suffice:
//!
//! ```text
//!            list schedule    after swapping b and c
//! agent 0    aaaccee          aaabbb
//! agent 1    bbbdd            ccddee
//! ```
//!
//! The search treats a schedule as a [`Sequence`] of tasks with their agents, and tries one change after another.
//! Two techniques keep it from getting stuck:
//!
//! - **Threshold accepting** (Dueck and Scheuer 1990). A change may lengthen the schedule by up to a threshold,
//!   which falls to zero. If the schedule is then still far from its lower bound, the threshold starts anew.
//! - **Forward and backward passes.** Played backwards, a schedule is a schedule of the reversed graph, with
//!   the same makespan. A change affects only the tasks after it, so the search alternates between both
//!   directions.
//!
//! The changes come from a fixed series of numbers, so the same problem always gets the same schedule.

use alloc::vec;
use alloc::vec::Vec;
use core::ops::Range;

use crate::coordination::dag::TaskGraph;
use crate::coordination::schedule::timeline::Timeline;
use crate::coordination::schedule::{Agent, Placement, Schedule};

/// Roughly the work for all teams of one plan together. One unit is one task on one agent, or one edge.
const BUDGET: usize = 100_000_000;
/// How many changes a pass tries. A round consists of a forward and a backward pass.
const TRIALS_PER_PASS: usize = 100;
/// In one descent, the threshold falls from its initial value to zero.
const ROUNDS_PER_DESCENT: usize = 25;
/// Small graphs do not need the complete budget.
const MAX_ROUNDS_PER_TASK: usize = 12;
/// The initial threshold, as a fraction of the mean duration of a task.
const INITIAL_THRESHOLD: f64 = 0.15;
/// No further descent begins once the makespan exceeds its lower bound by at most this fraction.
const GOOD_ENOUGH: f64 = 0.01;

/// Returns the shortest schedule that the search finds, or `schedule` itself if it finds no shorter one.
///
/// `schedule` must be valid. `window` is the most tasks that one agent may get.
pub(crate) fn shorten(
    graph: &TaskGraph,
    agents: &[Agent],
    window: Option<usize>,
    schedule: Schedule,
) -> Schedule {
    let rounds = affordable_rounds(graph, agents);
    let lower_bound = schedule.bounds.lower;
    if rounds == 0 || schedule.makespan == lower_bound {
        return schedule;
    }

    let forward = Problem::new(graph, agents, window);
    let backward = Problem { graph: &graph.reversed(), ..forward };
    let mut search = Search::new(Sequence::new(graph.in_order(), &schedule.placements), lower_bound);

    let descents = rounds.div_ceil(ROUNDS_PER_DESCENT);
    let initial_threshold = INITIAL_THRESHOLD * mean_duration(&schedule);
    for _ in 0..descents {
        search.descend([forward, backward], initial_threshold, rounds / descents);

        // If a complete descent gains nothing, the schedule is probably optimal, whatever its lower bound says.
        if search.is_good_enough() || search.best.makespan == schedule.makespan {
            break;
        }
    }

    // Each round ends facing forward, so the tasks start as early as they can.
    let Sequence { steps, makespan } = search.best;
    match forward.place(&steps, steps.len(), makespan) {
        Some(placements) if makespan < schedule.makespan => Schedule { placements, makespan, ..schedule },
        _ => schedule,
    }
}

/// A plan compares up to one team for each task or agent, so each team gets that share of the budget.
fn affordable_rounds(graph: &TaskGraph, agents: &[Agent]) -> usize {
    let tasks = graph.tasks().len();
    let share = BUDGET / tasks.max(agents.len());
    let work_per_trial = tasks.saturating_mul(agents.len()).saturating_add(graph.edges());

    let rounds = share / work_per_trial / (2 * TRIALS_PER_PASS);
    rounds.min(tasks.saturating_mul(MAX_ROUNDS_PER_TASK))
}

fn mean_duration(schedule: &Schedule) -> f64 {
    let total: u64 = schedule.placements.iter().map(|task| task.finish - task.start).sum();
    total as f64 / schedule.placements.len() as f64
}

struct Search {
    /// The sequence that the next trial changes. It can be longer than the best one.
    current: Sequence,
    best: Sequence,
    /// No schedule is shorter.
    lower_bound: u64,
    dice: Dice,
}

impl Search {
    fn new(start: Sequence, lower_bound: u64) -> Self {
        Self { current: start.clone(), best: start, lower_bound, dice: Dice(0) }
    }

    fn is_good_enough(&self) -> bool {
        self.best.makespan as f64 <= self.lower_bound as f64 * (1.0 + GOOD_ENOUGH)
    }

    /// Searches in both directions while the threshold falls to zero.
    fn descend(&mut self, directions: [Problem; 2], initial_threshold: f64, rounds: usize) {
        for rounds_left in (0..rounds).rev() {
            if self.best.makespan == self.lower_bound {
                return;
            }

            // A few rounds leave the local optimum, and most rounds refine the schedule.
            let threshold = initial_threshold * libm::pow(rounds_left as f64 / rounds as f64, 4.0);
            for problem in directions {
                self.pass(problem, threshold as u64);
                self.current.steps.reverse();
                self.best.steps.reverse();
            }
        }
    }

    /// Tries changes, and accepts each one that lengthens the schedule by at most `threshold`.
    fn pass(&mut self, problem: Problem, threshold: u64) {
        for _ in 0..TRIALS_PER_PASS {
            let deadline = self.current.makespan.saturating_add(threshold);
            if let Some(changed) = self.try_change(problem, deadline) {
                self.current = changed;
            }
            if self.current.makespan < self.best.makespan {
                self.best = self.current.clone();
            }
        }
    }

    /// Moves one task, or swaps two. `None` if the result is invalid or misses the deadline.
    fn try_change(&mut self, problem: Problem, deadline: u64) -> Option<Sequence> {
        let mut steps = self.current.steps.clone();
        let from = self.dice.roll(0..steps.len());
        let to = self.dice.roll(self.current.allowed_positions(problem.graph, from));

        if self.dice.one_in(2) {
            // The task joins the agent of its new neighbour.
            let moved = Step { task: steps[from].task, agent: steps[to].agent };
            steps.remove(from);
            steps.insert(to, moved);
        } else if self.current.allowed_positions(problem.graph, to).contains(&from) {
            // Each task takes the other's position and agent.
            (steps[from].task, steps[to].task) = (steps[to].task, steps[from].task);
        } else {
            return None;
        }

        // With dependencies, a change seldom pays unless the later tasks adapt to it. But a greedy choice of
        // their agents can ruin a good balance, so some trials keep all agents.
        let kept = if self.dice.one_in(3) { steps.len() } else { from.min(to) + 1 };
        let placements = problem.place(&steps, kept, deadline)?;
        Some(Sequence::new(steps.iter().map(|step| step.task), &placements))
    }
}

/// A schedule without its times. Each task starts as early as its predecessors and its agent allow.
#[derive(Clone)]
struct Sequence {
    /// Each task once, in topological order. An agent does its tasks in this order.
    steps: Vec<Step>,
    makespan: u64,
}

#[derive(Clone, Copy)]
struct Step {
    task: usize,
    agent: usize,
}

impl Sequence {
    /// Sorts the tasks by time, so that tasks which are close in the sequence compete for the same agents.
    ///
    /// `tasks` must be in topological order, because that decides among tasks that take no time.
    fn new(tasks: impl Iterator<Item = usize>, placements: &[Placement]) -> Self {
        let mut steps: Vec<_> = tasks.map(|task| Step { task, agent: placements[task].agent }).collect();
        steps.sort_by_key(|step| (placements[step.task].start, placements[step.task].finish));

        let makespan = placements.iter().map(|task| task.finish).max().unwrap_or_default();
        Self { steps, makespan }
    }

    /// Where the task at `position` can go: after its predecessors, and before its successors.
    fn allowed_positions(&self, graph: &TaskGraph, position: usize) -> Range<usize> {
        let task = self.steps[position].task;
        let position_of = |(other, _delay)| self.steps.iter().position(|step| step.task == other);

        let last_predecessor = graph.predecessors(task).filter_map(position_of).max();
        let first_successor = graph.successors(task).filter_map(position_of).min();
        last_predecessor.map_or(0, |last| last + 1)..first_successor.unwrap_or(self.steps.len())
    }
}

#[derive(Clone, Copy)]
struct Problem<'a> {
    graph: &'a TaskGraph,
    agents: &'a [Agent],
    /// The most tasks that one agent may get.
    window: usize,
    /// The speed of the fastest agent.
    top_speed: u64,
}

impl<'a> Problem<'a> {
    fn new(graph: &'a TaskGraph, agents: &'a [Agent], window: Option<usize>) -> Self {
        let top_speed = agents.iter().map(|agent| u64::from(agent.speed.get())).max().unwrap_or(1);
        Self { graph, agents, window: window.unwrap_or(usize::MAX), top_speed }
    }

    /// Calculates the times of the steps. The first `kept` steps keep their agents, and each later task goes to
    /// the agent that finishes it first. `None` if no agent can take a task, or if a task misses the deadline.
    fn place(&self, steps: &[Step], kept: usize, deadline: u64) -> Option<Vec<Placement>> {
        let mut timeline = Timeline::new(self.graph, self.agents);
        let mut capacity = vec![self.window; self.agents.len()];

        for (position, &Step { task, agent }) in steps.iter().enumerate() {
            let placement = if position < kept {
                timeline.earliest(task, agent)?
            } else {
                self.first_to_finish(task, &timeline, &capacity, deadline)?
            };
            if placement.finish > deadline {
                return None;
            }

            capacity[placement.agent] = capacity[placement.agent].checked_sub(self.size(task))?;
            timeline.place(task, placement);
        }
        Some(timeline.placements)
    }

    /// In a tie, the agent that would wait least gets the task, which leaves the longer gaps to later tasks.
    fn first_to_finish(
        &self,
        task: usize,
        timeline: &Timeline,
        capacity: &[usize],
        deadline: u64,
    ) -> Option<Placement> {
        let size = self.size(task);
        let least_duration = self.graph.tasks()[task].time.div_ceil(self.top_speed);
        let mut best = None;
        let mut to_beat = (deadline, u64::MAX);

        for (agent, &free) in timeline.free.iter().enumerate() {
            // The search spends most of its time in this loop, so it rules out busy agents cheaply.
            if free + least_duration > to_beat.0 || capacity[agent] < size {
                continue;
            }

            if let Some(option) = timeline.earliest(task, agent)
                && (option.finish, option.start - free) < to_beat
            {
                to_beat = (option.finish, option.start - free);
                best = Some(option);
            }
        }
        best
    }

    /// How much of a context window the task takes.
    fn size(&self, task: usize) -> usize {
        usize::from(self.graph.tasks()[task].time > 0)
    }
}

/// A linear congruential generator, with Knuth's constants for MMIX.
struct Dice(u64);

impl Dice {
    /// The range must not be empty.
    fn roll(&mut self, range: Range<usize>) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        // The low bits have short periods.
        range.start + (self.0 >> 32) as usize % range.len()
    }

    fn one_in(&mut self, outcomes: usize) -> bool {
        self.roll(0..outcomes) == 0
    }
}
