//! Optimal assignment by Bertsekas's auction, in which tasks bid for agents.
//!
//! An open task bids for its cheapest agent: it raises that agent's rent until the agent costs it epsilon
//! more than the next cheapest one. If the agent had another task, that task is open again.
//!
//! **Theorem** (Bertsekas 1988, "The auction algorithm"). After every bid, no placed task could save more
//! than epsilon by moving to another agent. So once no task is open and no idle agent has a rent, the
//! assignment costs at most `tasks * epsilon` more than the optimum. With integer costs and an epsilon
//! below `1 / tasks`, it is optimal.
//!
//! **Conditions.** *Scaling* runs the auction with a large epsilon first, then with smaller ones, and
//! keeps the rents. This is all it takes if there are as many agents as tasks and no reserves. Otherwise
//! an agent may end up idle with a rent from an earlier phase, and the theorem no longer applies. So each
//! phase ends with a *reverse* auction (Bertsekas and Castañon 1992, "A forward/reverse auction algorithm
//! for asymmetric assignment problems"): such agents lower their rents until a task takes them or the
//! rent reaches 0. The plain auction never ends if a task without a reserve cannot be placed. This one
//! stops at a price that no placeable task can reach.
//!
//! **Not promised.** This is an algorithm, not a mechanism: the solver makes the bids, and agents may
//! gain by misstating their costs. [`vcg`](super::vcg) prevents that.
//!
//! **Cost.** `O(tasks * arcs * log(tasks * greatest cost))` with scaling and as many agents as tasks
//! (Bertsekas and Eckstein 1988). In a large sparse problem, most of the time is spent waiting for
//! memory, so the rows of 16 open tasks are fetched together. The reverse auction reads complete columns,
//! whose entries are far apart in the memory of a dense problem.

use alloc::borrow::Cow;
use alloc::vec;
use alloc::vec::Vec;

use crate::auction::book::{Bid, Book, Open};
use crate::auction::certificate::Assignment;
use crate::auction::paths::Stuck;
use crate::auction::problem::{AssignmentProblem, Row};
use crate::auction::shortest_path::{self, Infeasible};

/// Finds an optimal assignment by a series of auctions.
///
/// Epsilon falls from a twentieth of the greatest cost to less than one over the number of tasks.
///
/// # Errors
/// [`Unsolved`] if there is no assignment, or if prices would not fit in 64 bits.
pub fn solve(problem: &AssignmentProblem) -> Result<Assignment, Unsolved> {
    let scale = u32::try_from(problem.tasks() + 1).unwrap_or(u32::MAX);
    let auction = Auction::new(problem, scale)?;
    let first = auction.epsilon / FIRST;
    Ok(shortest_path::assignment(auction.scaled(first, 1)?))
}

/// The first epsilon is the greatest cost divided by this.
pub(super) const FIRST: i64 = 20;
/// Each further epsilon is the previous one divided by this.
const RATIO: i64 = 8;
/// If some agents will stay idle, all rents fall by this many epsilons between phases, because a coarse
/// phase leaves them too high by about that much. The differences between rents survive, and hardly any
/// agent stays vacant and has to look for a task in the reverse auction.
const EXCESS: i64 = 3;
/// The first phase checks whether the problem is infeasible after this many passes over the arcs.
const PASSES_BEFORE_CHECK: u64 = 8;

/// An auction that runs one bid at a time, with an epsilon that the caller chooses.
#[derive(Clone, Debug)]
pub struct Auction<'a> {
    book: Book<'a>,
    open: Open,
    columns: Option<Columns>,
    /// Agents that may be vacant once no task is open.
    vacant: Vec<u32>,
    epsilon: i64,
    /// A price that no placeable task reaches in a phase that begins without rents. A shortest path from
    /// the task to an idle agent has at most one arc per task, and each arc adds at most the greatest
    /// cost and an epsilon.
    bound: i64,
    /// The same bound for the current phase, which began with rents.
    cap: i64,
    /// Whether rents have fallen. If so, the shortlists must be rebuilt.
    fell: bool,
}

/// The result of [`Auction::step`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// A task or a vacant agent has bid, or an agent thought to be vacant turned out not to be.
    Bid,
    /// Every task is placed or left at its reserve, and every agent has a task or a rent of 0.
    Done,
    /// This task cannot be placed: its price is above any that a placeable task can reach.
    Hopeless(usize),
}

/// Prices might not fit in 64 bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("with {tasks} tasks and costs of up to {cost}, prices might not fit in 64 bits")]
pub struct Overflow {
    /// How many tasks there are.
    pub tasks: usize,
    /// The greatest cost.
    pub cost: u32,
}

/// Why the auction found no assignment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Unsolved {
    /// Some tasks that must be placed cannot all be placed.
    #[error(transparent)]
    Infeasible(#[from] Infeasible),
    /// Prices might not fit in 64 bits.
    #[error(transparent)]
    Overflow(#[from] Overflow),
}

impl<'a> Auction<'a> {
    /// Starts an auction without rents and with all tasks open.
    ///
    /// Costs are multiplied by `scale`, so an epsilon of 1 stands for `1 / scale` of the unit of money. A
    /// scale of 0 counts as 1. Epsilon is the greatest cost until [`Auction::begin`] changes it.
    ///
    /// # Errors
    /// [`Overflow`] if prices might not fit in 64 bits.
    pub fn new(problem: &'a AssignmentProblem, scale: u32) -> Result<Self, Overflow> {
        let (tasks, cost, scale) = (problem.tasks(), greatest(problem), scale.max(1));
        let side = tasks.min(problem.agents()) as i128 + 2;
        let bound = i64::try_from(side * 2 * (i128::from(cost) + 1) * i128::from(scale));
        let bound = bound.ok().filter(|bound| *bound < i64::MAX / 4).ok_or(Overflow { tasks, cost })?;
        let book = Book::new(Cow::Borrowed(problem), i64::from(scale), vec![0; problem.agents()]);
        let epsilon = (i64::from(cost) * i64::from(scale)).max(1);
        let mut open = Open::default();
        (0..tasks as u32).rev().for_each(|task| open.push(task));
        Ok(Self { book, open, columns: None, vacant: Vec::new(), epsilon, bound, cap: bound, fell: false })
    }

    /// Continues from the prices of another solver.
    pub(super) fn resume(book: Book<'a>) -> Self {
        let side = book.prices.len().min(book.rents.len()) as i64 + 2;
        let epsilon = i64::from(greatest(&book.problem)) * book.lists.scale();
        let bound = side.saturating_mul(2).saturating_mul(epsilon + 1).min(i64::MAX / 4);
        Self {
            book,
            open: Open::default(),
            columns: None,
            vacant: Vec::new(),
            epsilon,
            bound,
            cap: bound,
            fell: false,
        }
    }

    /// The greatest epsilon that [`Auction::begin`] still accepts.
    pub(super) fn epsilon(&self) -> i64 {
        self.epsilon
    }

    /// Begins a phase with a new epsilon.
    ///
    /// Rents are kept. A task also keeps its agent, unless another one would be cheaper by more than
    /// epsilon. Epsilon can only fall: a value above the previous epsilon counts as the previous one, and
    /// a value below 1 counts as 1.
    pub fn begin(&mut self, epsilon: i64) {
        self.epsilon = epsilon.clamp(1, self.epsilon.max(1));
        let rent = self.book.rents.iter().copied().max().unwrap_or(0);
        self.cap = rent.saturating_add(self.bound).min(i64::MAX / 2);
        if core::mem::take(&mut self.fell) {
            (0..self.book.prices.len()).for_each(|task| self.book.lists.forget(task));
        }
        self.open.clear();
        for task in (0..self.book.prices.len()).rev() {
            let level = self.book.level(task);
            let price = match self.book.agent_of[task] {
                Some(agent) => self.book.own_level(task, agent as usize),
                None if self.book.unplaced[task] => self.book.prices[task],
                None => i64::MAX,
            };
            if price <= level.saturating_add(self.epsilon) && price < i64::MAX {
                self.book.prices[task] = price;
            } else {
                self.book.release(task);
                self.book.unplaced[task] = false;
                self.open.push(task as u32);
            }
        }
        self.vacant = (0..self.book.rents.len() as u32).collect();
    }

    /// Lets the next open task bid or, if no task is open, the next vacant agent.
    pub fn step(&mut self) -> Step {
        if let Some(task) = self.open.pop(&self.book) {
            match self.book.bid(task as usize, self.cap, self.epsilon) {
                Bid::Placed | Bid::Unplaced => {}
                Bid::Displaced(other) => self.open.push(other),
                Bid::Hopeless => {
                    self.open.push(task);
                    return Step::Hopeless(task as usize);
                }
            }
            return Step::Bid;
        }
        let Some(agent) = self.vacant.pop() else { return Step::Done };
        if self.book.is_vacant(agent as usize) {
            self.reverse(agent);
        }
        Step::Bid
    }

    /// The vacant agent bids for the task that offers it the most: it lowers its rent to epsilon below
    /// the second-best offer, but not below 0. No rent or price rises, and a task that loses its agent
    /// gets this one instead. Bertsekas and Castañon 1992.
    fn reverse(&mut self, agent: u32) {
        self.fell = true;
        let problem = &self.book.problem;
        let columns = self.columns.get_or_insert_with(|| Columns::new(problem));
        let (scale, prices) = (self.book.lists.scale(), &self.book.prices);
        let (mut best, mut pays, mut next) = (None, self.epsilon, i64::MIN);
        let mut arcs = 0;
        columns.each(problem, agent, |task, cost| {
            arcs += 1;
            let offer = prices[task as usize] - i64::from(cost) * scale;
            if offer > pays {
                next = if best.is_some() { pays } else { next };
                (best, pays) = (Some((task, cost)), offer);
            } else {
                next = next.max(offer);
            }
        });
        self.book.lists.scanned += arcs;
        let Some((task, cost)) = best else { return self.book.set_rent(agent as usize, 0) };
        let rent = next.saturating_sub(self.epsilon).max(0);
        self.book.set_rent(agent as usize, rent);
        self.book.prices[task as usize] = i64::from(cost) * scale + rent;
        let other = self.book.agent_of[task as usize];
        self.book.release(task as usize);
        self.book.unplaced[task as usize] = false;
        self.book.place(task as usize, agent as usize);
        self.vacant.extend(other);
    }

    /// Runs phases from the first epsilon to the last, and then makes the prices exact.
    pub(super) fn scaled(mut self, first: i64, last: i64) -> Result<Book<'a>, Infeasible> {
        let problem = &self.book.problem;
        let some_idle = problem.may_leave_some();
        let mut epsilon = first.max(last);
        self.begin(epsilon);
        self.run_first_phase().map_err(shortest_path::infeasible)?;

        loop {
            // If a task seems hopeless, the shortest paths decide whether it is.
            if matches!(self.run(u64::MAX), Step::Hopeless(_)) || epsilon <= last {
                return self.exact();
            }
            if some_idle {
                self.lower(EXCESS * epsilon);
            }
            epsilon = (epsilon / RATIO).max(last);
            self.begin(epsilon);
        }
    }

    /// Tasks with too few agents would outbid each other until their prices reach the cap, which takes
    /// dozens of passes for each task. So this looks for such tasks, at intervals that double.
    fn run_first_phase(&mut self) -> Result<(), Stuck> {
        let problem = &self.book.problem;
        let arcs: u64 = (0..problem.tasks()).map(|task| problem.row(task).len() as u64).sum();
        let mut interval = PASSES_BEFORE_CHECK.saturating_mul(arcs);

        while self.run(self.scanned().saturating_add(interval)) == Step::Bid {
            if let Some(stuck) = self.open.peek().and_then(|task| Stuck::find(&self.book, task)) {
                return Err(stuck);
            }
            interval = interval.saturating_mul(2);
        }
        Ok(())
    }

    /// Lowers all rents by this much, but not below 0.
    fn lower(&mut self, by: i64) {
        for agent in 0..self.book.rents.len() {
            self.book.set_rent(agent, (self.book.rents[agent] - by).max(0));
        }
        self.book.lists.lower(by);
    }

    /// Steps until the phase is over, or until `budget` arcs have been examined since the auction
    /// started.
    pub fn run(&mut self, budget: u64) -> Step {
        loop {
            match self.step() {
                Step::Bid if self.book.lists.scanned < budget => {}
                step => return step,
            }
        }
    }

    /// The agent of each task; `None` if the task is open or unplaced.
    pub fn agent_of(&self) -> &[Option<u32>] {
        &self.book.agent_of
    }

    /// Whether the task is left unplaced at its reserve. `false` if there is no such task.
    ///
    /// A task that has no agent and is not unplaced is open.
    pub fn is_unplaced(&self, task: usize) -> bool {
        self.book.unplaced.get(task).copied().unwrap_or(false)
    }

    /// The rent of each agent, multiplied by the scale.
    pub fn rents(&self) -> &[i64] {
        &self.book.rents
    }

    /// How many arcs have been examined so far.
    pub fn scanned(&self) -> u64 {
        self.book.lists.scanned
    }

    /// Finishes with shortest paths from the current rents, and returns an optimal assignment.
    ///
    /// # Errors
    /// [`Infeasible`] if there is no assignment.
    pub fn finish(self) -> Result<Assignment, Infeasible> {
        Ok(shortest_path::assignment(self.exact()?))
    }

    fn exact(self) -> Result<Book<'a>, Infeasible> {
        drop((self.columns, self.open, self.vacant)); // Makes room for the shortest paths.
        let mut book = self.book;
        if self.fell {
            (0..book.prices.len()).for_each(|task| book.lists.forget(task));
        }
        book.in_units();
        shortest_path::correct(book)
    }
}

/// The factor for costs. It makes an epsilon of 1 less than one over the number of tasks, unless prices
/// would then no longer fit.
pub(super) fn finest(problem: &AssignmentProblem) -> i64 {
    let side = problem.tasks().min(problem.agents()) as i64 + 2;
    let room = i64::MAX / 64 / (2 * side * (i64::from(greatest(problem)) + 1));
    (problem.tasks() as i64 + 1).min(room).max(1)
}

/// The greatest cost or reserve.
fn greatest(problem: &AssignmentProblem) -> u32 {
    let of = |task| problem.row(task).dearest().max(problem.reserve(task).unwrap_or(0));
    (0..problem.tasks()).fold(0, |most, task| most.max(of(task)))
}

/// The arcs of a sparse problem, grouped by agent.
#[derive(Clone, Debug)]
struct Columns {
    /// Empty if the problem is dense; its columns are read from the matrix.
    starts: Vec<usize>,
    arcs: Vec<(u32, u32)>,
}

impl Columns {
    fn new(problem: &AssignmentProblem) -> Self {
        let mut columns = Self { starts: Vec::new(), arcs: Vec::new() };
        if matches!(problem.row(0), Row::Dense(_)) {
            return columns;
        }
        columns.starts = vec![0; problem.agents() + 2];
        let arcs = |task: usize| problem.row(task).arcs();
        (0..problem.tasks()).flat_map(arcs).for_each(|(agent, _)| columns.starts[agent + 2] += 1);
        for agent in 2..columns.starts.len() {
            columns.starts[agent] += columns.starts[agent - 1];
        }
        columns.arcs = vec![(0, 0); columns.starts.last().copied().unwrap_or(0)];
        for task in 0..problem.tasks() {
            for (agent, cost) in arcs(task) {
                columns.arcs[columns.starts[agent + 1]] = (task as u32, cost);
                columns.starts[agent + 1] += 1;
            }
        }
        columns
    }

    fn each(&self, problem: &AssignmentProblem, agent: u32, mut visit: impl FnMut(u32, u32)) {
        let agent = agent as usize;
        let mut allowed = |task: u32, cost: u32| {
            if cost <= AssignmentProblem::MAX_COST {
                visit(task, cost)
            }
        };
        if self.starts.is_empty() {
            for task in 0..problem.tasks() {
                if let Row::Dense(costs) = problem.row(task) {
                    allowed(task as u32, costs[agent]);
                }
            }
        } else {
            let arcs = &self.arcs[self.starts[agent]..self.starts[agent + 1]];
            arcs.iter().for_each(|(task, cost)| allowed(*task, *cost));
        }
    }
}
