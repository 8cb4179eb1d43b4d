//! Optimal assignment by the method that suits the costs.

use alloc::borrow::Cow;
use alloc::vec;

use crate::auction::book::Book;
use crate::auction::certificate::Assignment;
use crate::auction::epsilon::{Auction, FIRST, finest};
use crate::auction::estimate;
use crate::auction::problem::{AssignmentProblem, Row};
use crate::auction::shortest_path::{self, Infeasible, Progress};

/// How often shortest paths may examine each arc on average before the auction takes over.
const PASSES: u64 = 2;
/// The last epsilon of the auction is the greatest cost divided by this. Shortest paths do the rest.
const LAST: i64 = 10_000;

/// Finds an optimal assignment, usually faster than either method alone.
///
/// A sparse problem goes to the [auction](super::epsilon). A dense one goes to [shortest
/// paths](super::shortest_path) first. They need little more than one pass over the matrix if costs are
/// independent, but more than a hundred if rows are alike. So after two passes, the auction continues
/// from their prices. Passes are counted in arcs, not in time, so the same problem is always solved in
/// the same way.
///
/// A large dense problem with as many agents as tasks and no reserves has a shortcut. If its rows are
/// alike, auctions on growing samples of the arcs estimate the prices, and shortest paths make them exact.
/// The auction on all arcs runs only if the estimate gives up.
///
/// The auction stops at an epsilon of a ten-thousandth of the greatest cost, and shortest paths make its
/// prices exact. So every number fits in 64 bits, whatever the costs are. A sparse problem that will
/// leave some tasks or agents over is an exception: there, paths can lead anywhere through those left
/// over. The auction then continues to an epsilon below one over the number of tasks, if prices still
/// fit, so that hardly any paths remain.
///
/// Time: usually at most about that of the auction, plus 32 to 112 passes if an estimate gives up.
/// Memory besides the problem: `O(tasks + agents)`. A sparse problem also needs its arcs a second time, if
/// it has reserves or if there are not as many agents as tasks. `benches/extra/assignment/main.rs` prints
/// how much memory it takes.
///
/// # Errors
/// [`Infeasible`] if there is no assignment.
pub fn solve(problem: &AssignmentProblem) -> Result<Assignment, Infeasible> {
    Ok(shortest_path::assignment(book(problem)?))
}

pub(super) fn book(problem: &AssignmentProblem) -> Result<Book<'_>, Infeasible> {
    let auction = |book, last: i64| {
        let auction = Auction::resume(book);
        let cost = auction.epsilon();
        auction.scaled((cost / FIRST).max(1), (cost / last).max(1))
    };
    let Row::Dense(row) = problem.row(0) else {
        let (scale, last) = if problem.may_leave_some() { (finest(problem), i64::MAX) } else { (1, LAST) };
        return auction(Book::new(Cow::Borrowed(problem), scale, vec![0; problem.agents()]), last);
    };
    let mut scanned = 0;
    let hard = estimate::applies(problem) && estimate::looks_hard(problem);
    if hard && let Some(book) = estimate::book(problem, &mut scanned) {
        return shortest_path::correct(book);
    }
    let mut book = shortest_path::begin(problem);
    let open = (0..problem.tasks() as u32).collect();
    let budget = PASSES.saturating_mul(problem.tasks() as u64).saturating_mul(row.len() as u64);
    let progress = shortest_path::finish(&mut book, open, budget)?;
    book.lists.scanned += scanned;
    if progress == Progress::Done {
        return Ok(book);
    }
    if !hard
        && estimate::applies(problem)
        && let Some(book) = estimate::book(problem, &mut book.lists.scanned)
    {
        return shortest_path::correct(book);
    }
    auction(book, LAST)
}
