//! Optimal assignment by shortest augmenting paths.
//!
//! Tasks are placed one after another. Each takes the shortest path, by reduced cost, to an idle agent or
//! to a task that can be left at its reserve. Every task on the path moves on to the next agent.
//!
//! **Theorem** (Jonker and Volgenant 1987, "A shortest augmenting path algorithm for dense and sparse
//! linear assignment problems"; Tomizawa 1971). After each path, the tasks placed so far are placed at
//! the least possible cost. If there is no path, the tasks that the search reached have one agent too few
//! (Hall 1935), however the other tasks are placed.
//!
//! **Conditions.** None on the costs: they have at most 30 bits, so sums along a path fit in 64. Column
//! reduction is used only if every agent will have a task. Otherwise idle agents must end without a rent,
//! so all rents start at 0.
//!
//! **Not promised.** Speed when rows are alike. Row reduction then places hardly any tasks, and each path
//! leads through most of the matrix. [`solve`](mod@super::solve) switches to the auction in that case.
//!
//! **Cost.** At most `O(tasks * (tasks + agents + arcs) log arcs)`. With independent costs, it is little
//! more than one look at each arc.

use alloc::borrow::Cow;
use alloc::vec;
use alloc::vec::Vec;

use crate::auction::book::{Bid, Book, Open};
use crate::auction::certificate::{Assignment, Certificate, cost};
use crate::auction::paths::{Node, Paths, Stuck};
use crate::auction::problem::{AssignmentProblem, Row};

/// Some tasks that must be placed cannot all be placed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("tasks {tasks:?} must all be placed, but there is one agent too few for them")]
pub struct Infeasible {
    /// These tasks, in ascending order. There is one more of them than there are agents that can do any
    /// of them, so no assignment exists (Hall's theorem).
    pub tasks: Vec<usize>,
}

/// Finds an optimal assignment.
///
/// # Errors
/// [`Infeasible`] if there is no assignment.
pub fn solve(problem: &AssignmentProblem) -> Result<Assignment, Infeasible> {
    let mut book = begin(problem);
    let open = (0..problem.tasks() as u32).collect();
    finish(&mut book, open, u64::MAX)?;
    Ok(assignment(book))
}

/// The state that this method starts from.
pub(super) fn begin(problem: &AssignmentProblem) -> Book<'_> {
    Book::new(Cow::Borrowed(problem), 1, initial_rents(problem))
}

/// Whether a solver has finished.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Progress {
    /// All tasks are placed or unplaced, no agent is vacant, and prices are exact.
    Done,
    /// The budget of arcs is used up, and some tasks are still open.
    Exhausted,
}

/// Places all open tasks, and gives every vacant agent a task or a rent of 0. Stops once `budget` arcs
/// have been examined.
pub(super) fn finish(book: &mut Book<'_>, open: Vec<u32>, budget: u64) -> Result<Progress, Infeasible> {
    let open = reduce(book, open, budget);
    let count = |book: &Book<'_>| (0..book.rents.len()).filter(|agent| book.is_vacant(*agent)).count();
    let mut vacant = count(book);
    let mut paths = Paths::new(book.rents.len());
    for task in open {
        if book.lists.scanned > budget {
            return Ok(Progress::Exhausted);
        }
        let fell = paths.augment(book, Node::Task(task), vacant > 0).map_err(infeasible)?;
        vacant = if fell { count(book) } else { vacant.saturating_sub(1) };
    }
    for agent in 0..book.rents.len() {
        // Each path ends at the nearest vacant agent, which may be a different one.
        while book.is_vacant(agent) {
            paths.augment(book, Node::Outside, true).map_err(infeasible)?;
        }
    }
    Ok(Progress::Done)
}

/// Makes an approximate solution optimal. Tasks that have their cheapest agent keep it for now, and the
/// others are placed again. The scale must be 1.
pub(super) fn correct(mut book: Book<'_>) -> Result<Book<'_>, Infeasible> {
    let mut open = Vec::new();
    for task in 0..book.prices.len() {
        let level = book.level(task);
        let price = match book.agent_of[task] {
            Some(agent) => book.own_level(task, agent as usize),
            None => book.reserve(task).filter(|_| book.unplaced[task]).unwrap_or(i64::MAX),
        };
        book.prices[task] = price;
        if price > level || price == i64::MAX {
            book.release(task);
            book.unplaced[task] = false;
            open.push(task as u32);
        }
    }
    finish(&mut book, open, u64::MAX)?;
    Ok(book)
}

pub(super) fn infeasible(Stuck(tasks): Stuck) -> Infeasible {
    let mut tasks: Vec<_> = tasks.into_iter().map(|task| task as usize).collect();
    tasks.sort_unstable();
    Infeasible { tasks }
}

/// Column reduction (Jonker and Volgenant 1987) if every agent will have a task, because then only the
/// differences between rents matter. Otherwise idle agents must end at rent 0, so all agents start there.
fn initial_rents(problem: &AssignmentProblem) -> Vec<i64> {
    let mut least = vec![AssignmentProblem::MAX_COST; problem.agents()];
    if problem.may_leave_some() {
        return vec![0; problem.agents()];
    }
    for task in 0..problem.tasks() {
        match problem.row(task) {
            Row::Dense(costs) => least.iter_mut().zip(costs).for_each(|(l, c)| *l = (*l).min(*c)),
            row @ Row::Sparse(..) => {
                row.arcs().for_each(|(agent, cost)| least[agent] = least[agent].min(cost))
            }
        }
    }
    let most = least.iter().copied().max().unwrap_or(0);
    // With a rent above 0 every agent is vacant rather than idle, so a path may end at any of them.
    least.into_iter().map(|least| i64::from(most - least) + 1).collect()
}

/// Augmenting row reduction (Jonker and Volgenant 1987): open tasks bid with an epsilon of 0 as long as
/// that helps. Returns the tasks that are still open.
fn reduce(book: &mut Book<'_>, mut left: Vec<u32>, budget: u64) -> Vec<u32> {
    let mut open = Open::default();
    for _ in 0..2 {
        let mut bids = 4 * left.len();
        left.drain(..).rev().for_each(|task| open.push(task));
        while let Some(task) = open.pop(book) {
            let before = bids;
            bids = bids.saturating_sub(1);
            let quote = book.lists.quote(&book.problem, task as usize, &book.rents);
            let tie = quote.is_some_and(|q| q.next == q.level && book.task_of[q.agent as usize].is_some());
            if before == 0 || tie || book.lists.scanned > budget {
                left.push(task);
                continue;
            }
            match book.bid(task as usize, i64::MAX, 0) {
                Bid::Displaced(other) => open.push(other),
                Bid::Hopeless => left.push(task),
                Bid::Placed | Bid::Unplaced => {}
            }
        }
    }
    left
}

pub(super) fn assignment(book: Book<'_>) -> Assignment {
    let cost = cost(&book.problem, &book.agent_of).unwrap_or(0);
    let certificate = Certificate { prices: book.prices, rents: book.rents };
    Assignment { agent_of: book.agent_of, cost, certificate, scanned: book.lists.scanned }
}
