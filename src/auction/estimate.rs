//! Estimates the rents of a large dense problem from growing samples of its arcs.
//!
//! If rows are alike, all tasks want the same agents until the rents are nearly right. Shortlists then
//! last for only a few bids, and an auction reads the matrix dozens of times. Here each task first sees
//! only a hundred agents or so, and different tasks see different ones. An auction on this sample gives
//! rough rents, which are good enough to pick the candidates from a sample of twice the size. So all
//! samples together, up to the complete rows, take about two passes over the matrix.
//!
//! The result is only a start for shortest paths, which find an optimum from any rents. Nothing in this
//! module can make an answer wrong.

use alloc::borrow::Cow;
use alloc::collections::VecDeque;
use alloc::vec;
use alloc::vec::Vec;
use core::array;
use core::hint::black_box;

use crate::auction::book::Book;
use crate::auction::problem::{AssignmentProblem, Row};

/// With fewer tasks, the first sample would already be a large part of the matrix.
const FEWEST_TASKS: usize = 400;
/// A sample consists of blocks of this many neighbouring agents. A *lane* is a position in the blocks.
const LANES: usize = 32;
/// A sample is skipped if some task has fewer candidates, because it may well have no assignment.
const FEWEST_CANDIDATES: usize = 8;
/// The epsilon for a sample is the mean spread of the candidates' levels divided by this.
const FINENESS: u64 = 32;
/// After the last sample, each further epsilon is the previous one divided by this.
const RATIO: i32 = 4;
/// Bids may pass the ceiling by about this many epsilons. Otherwise equal costs would make a task pick its
/// candidates again for each bid.
const SLACK: i32 = 4;
/// The estimate gives up after the work of this many passes over the matrix and [`BIDS`] bids per task.
const PASSES: u64 = 32;
const BIDS: u64 = 1_000;
/// A prime above any number of tasks. Its multiples scatter the samples.
const PRIME: u64 = 2_654_435_761;
const FORBIDDEN: i32 = AssignmentProblem::FORBIDDEN.cast_signed();

/// Whether the rents of this dense problem can be estimated.
pub(super) fn applies(problem: &AssignmentProblem) -> bool {
    problem.tasks() >= FEWEST_TASKS && !problem.may_leave_some()
}

/// Whether a few rows suggest that shortest paths alone would be slow.
pub(super) fn looks_hard(problem: &AssignmentProblem) -> bool {
    rows_are_related(problem) && tasks_compete(problem)
}

/// A sign test. For two tasks and two agents, one of the two assignments is cheaper. With independent
/// costs, that says nothing about two other tasks and the same agents. The sum of the agreements is then a
/// random walk, and its square is about its number of steps.
fn rows_are_related(problem: &AssignmentProblem) -> bool {
    let side = problem.tasks();
    let (mut squares, mut steps) = (0, 0);
    for test in 0..16 {
        let [a, b, c, d] = array::from_fn(|at| row(problem, scatter(4 * test + at, side)));
        let mut walk = 0;
        for agent in (0..side / 2).step_by(side.div_ceil(256)) {
            let rise = |row: &[u32]| i64::from(row[agent + side / 2]) - i64::from(row[agent]);
            let agreement = (rise(a) - rise(b)).signum() * (rise(c) - rise(d)).signum();
            walk += agreement;
            steps += agreement.abs();
        }
        squares += walk * walk;
    }
    squares > 4 * steps
}

/// Whether tasks often have the same cheapest agent. Among `6 sqrt(n)` tasks that choose at random, this
/// happens about 18 times.
fn tasks_compete(problem: &AssignmentProblem) -> bool {
    let side = problem.tasks();
    let mut wanted = vec![false; side];
    let favourites = (0..6 * side.isqrt()).filter_map(|number| {
        let row = row(problem, scatter(number, side));
        let least = row.iter().copied().min()?;
        row.iter().position(|cost| *cost == least)
    });
    favourites.filter(|agent| core::mem::replace(&mut wanted[*agent], true)).nth(4).is_some()
}

/// A book with estimated rents and a complete assignment that nearly fits them, but without prices. `None`
/// if too many arcs are forbidden, if a rent needs more than 30 bits, or if it takes too long. Adds the
/// arcs that it examines to `scanned`.
pub(super) fn book<'a>(problem: &'a AssignmentProblem, scanned: &mut u64) -> Option<Book<'a>> {
    let mut estimate = Estimate::new(problem);
    let outcome = estimate.run();
    *scanned += estimate.scanned;
    outcome?;
    // With a rent above 0 every agent is vacant rather than idle, so a path may end at any of them.
    let rents = estimate.rents.iter().map(|rent| i64::from(*rent) + 1).collect();
    let mut book = Book::new(Cow::Borrowed(problem), 1, rents);
    book.lists.scanned = *scanned;
    for (agent, task) in estimate.task_of.into_iter().enumerate() {
        let task = task? as usize;
        problem.cost(task, agent)?;
        book.place(task, agent);
    }
    Some(book)
}

/// An auction on a sample of the arcs.
struct Estimate<'a> {
    problem: &'a AssignmentProblem,
    /// `0 <= rent < FORBIDDEN`, so a level fits in 31 bits.
    rents: Vec<i32>,
    task_of: Vec<Option<u32>>,
    open: VecDeque<u32>,
    candidates: Vec<Candidates>,
    /// Where the blocks of the sample begin, counted from a different agent for each task.
    blocks: Vec<usize>,
    scanned: u64,
}

/// A task's cheapest agent in each lane. These are not exactly the cheapest agents of the sample, but
/// finding them takes no branches.
#[derive(Clone)]
struct Candidates {
    agents: [u32; LANES],
    costs: [i32; LANES],
    /// Their highest level when they were picked. They are picked again when bids have passed it.
    ceiling: i32,
}

impl<'a> Estimate<'a> {
    fn new(problem: &'a AssignmentProblem) -> Self {
        let side = problem.tasks();
        Self {
            problem,
            rents: vec![0; side],
            task_of: vec![None; side],
            open: (0..side as u32).collect(),
            candidates: vec![Candidates { agents: [0; LANES], costs: [FORBIDDEN; LANES], ceiling: 0 }; side],
            blocks: Vec::new(),
            scanned: 0,
        }
    }

    fn run(&mut self) -> Option<()> {
        let all = self.rents.len().div_ceil(LANES);
        for halvings in (1..all.ilog2()).rev() {
            if let Some(epsilon) = self.sample(all >> halvings) {
                self.phase(epsilon)?;
            }
        }
        let mut epsilon = self.sample(all)?;
        while epsilon > 1 {
            self.phase(epsilon)?;
            epsilon /= RATIO;
        }
        self.phase(1)
    }

    /// Picks candidates from `count` blocks of each row. Returns an epsilon that suits them, or `None` if a
    /// task has too few.
    fn sample(&mut self, count: usize) -> Option<i32> {
        let side = self.rents.len();
        let part = |number: usize| (number as u64 * side.div_ceil(LANES) as u64 / count as u64) as usize;
        let block = |number| part(number) + scatter(number + count, side) % (part(number + 1) - part(number));
        self.blocks = (0..count).map(|number| block(number) * LANES).collect();
        let mut spreads = 0;
        for task in 0..side {
            self.pick(task);
            let Candidates { costs, ceiling, .. } = self.candidates[task];
            if costs.iter().filter(|cost| **cost < FORBIDDEN).count() < FEWEST_CANDIDATES {
                return None;
            }
            spreads += u64::from(ceiling.abs_diff(self.quote(task).1));
        }
        Some((spreads / side as u64 / FINENESS).max(1) as i32)
    }

    /// Lets tasks bid until none of them has a candidate that would save it more than epsilon.
    fn phase(&mut self, epsilon: i32) -> Option<()> {
        for agent in 0..self.rents.len() {
            let Some(task) = self.task_of[agent].map(|task| task as usize) else { continue };
            let level = row(self.problem, task)[agent].cast_signed() + self.rents[agent];
            if level - self.quote(task).1 > epsilon {
                self.open.extend(self.task_of[agent].take());
            }
        }
        let side = self.rents.len() as u64;
        let budget = side.saturating_mul(PASSES * side + BIDS * LANES as u64);
        while let Some(task) = self.open.pop_front() {
            let (mut agent, mut level, mut next) = self.quote(task as usize);
            if next - SLACK * (epsilon - 1) > self.candidates[task as usize].ceiling {
                self.pick(task as usize);
                (agent, level, next) = self.quote(task as usize);
            }
            let rent = self.rents[agent].saturating_add(next - level).saturating_add(epsilon);
            if rent >= FORBIDDEN || self.scanned > budget {
                return None;
            }
            self.rents[agent] = rent;
            self.open.extend(self.task_of[agent].replace(task));
        }
        // Only the differences between rents matter, so this makes room for the next phase.
        let least = self.rents.iter().copied().min()?;
        self.rents.iter_mut().for_each(|rent| *rent -= least);
        self.candidates.iter_mut().for_each(|it| it.ceiling = it.ceiling.saturating_sub(least));
        Some(())
    }

    /// The cheapest candidate, its level, and the level of the second cheapest.
    fn quote(&mut self, task: usize) -> (usize, i32, i32) {
        self.scanned += LANES as u64;
        let Candidates { agents, costs, .. } = &self.candidates[task];
        let (mut best, mut next) = (u64::MAX, u64::MAX);
        for (agent, cost) in agents.iter().zip(costs) {
            let level = cost.wrapping_add(self.rents[*agent as usize]).cast_unsigned();
            let key = u64::from(level) << 32 | u64::from(*agent);
            (best, next) = (best.min(key), next.min(best.max(key)));
        }
        (best as u32 as usize, (best >> 32) as i32, (next >> 32) as i32)
    }

    /// Replaces each candidate of the task if the sample has a cheaper agent in its lane.
    fn pick(&mut self, task: usize) {
        self.scanned += (self.blocks.len() * LANES) as u64;
        let (row, rents) = (row(self.problem, task), &self.rents[..]);
        let wrap = |agent: usize| agent.checked_sub(row.len()).unwrap_or(agent);
        let origin = scatter(task, row.len());
        let starts = self.blocks.iter().map(|block| wrap(origin + block));
        if self.blocks.len() * LANES < row.len() {
            // The processor cannot foresee scattered blocks, so load them all at once.
            let touch = |start| row[start] ^ row[wrap(start + LANES / 2)] ^ row[wrap(start + LANES - 1)];
            black_box(starts.clone().fold(0, |sum, start| sum ^ touch(start)));
        }
        let Candidates { agents, costs, ceiling } = &mut self.candidates[task];
        let mut best = Lanes {
            levels: array::from_fn(|lane| costs[lane] + rents[agents[lane] as usize]),
            starts: array::from_fn(|lane| agents[lane].wrapping_sub(lane as u32)),
        };
        for start in starts {
            if let (Some(costs), Some(rents)) = (row[start..].first_chunk(), rents[start..].first_chunk()) {
                best.lower(start as u32, costs, rents);
            } else {
                let agents: [_; LANES] = array::from_fn(|lane| wrap(start + lane));
                best.lower(start as u32, &agents.map(|agent| row[agent]), &agents.map(|agent| rents[agent]));
            }
        }
        *ceiling = 0;
        for (lane, (level, start)) in best.levels.into_iter().zip(best.starts).enumerate() {
            let agent = wrap(start.wrapping_add(lane as u32) as usize);
            (agents[lane], costs[lane]) = (agent as u32, level - rents[agent]);
            if costs[lane] < FORBIDDEN {
                *ceiling = level.max(*ceiling);
            }
        }
    }
}

/// The lowest level in each lane so far, and the first agent of its block.
struct Lanes {
    levels: [i32; LANES],
    starts: [u32; LANES],
}

impl Lanes {
    /// Takes in one more block. It uses masks instead of branches, so that it compiles to baseline SIMD.
    #[inline(never)]
    fn lower(&mut self, start: u32, costs: &[u32; LANES], rents: &[i32; LANES]) {
        for lane in 0..LANES {
            let change = costs[lane].cast_signed().wrapping_add(rents[lane]).wrapping_sub(self.levels[lane]);
            let cheaper = change >> 31;
            self.levels[lane] = self.levels[lane].wrapping_add(change & cheaper);
            self.starts[lane] ^= (self.starts[lane] ^ start) & cheaper.cast_unsigned();
        }
    }
}

/// A permutation of the numbers below `side`.
fn scatter(number: usize, side: usize) -> usize {
    (number as u64 * PRIME % side as u64) as usize
}

fn row(problem: &AssignmentProblem, task: usize) -> &[u32] {
    match problem.row(task) {
        Row::Dense(costs) => costs,
        Row::Sparse(_) => &[],
    }
}
