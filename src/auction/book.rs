//! The state that all solvers share: which agent has which task, and at what prices.

use alloc::borrow::Cow;
use alloc::vec;
use alloc::vec::Vec;

use crate::auction::problem::AssignmentProblem;
use crate::auction::shortlist::Shortlists;

/// A partial assignment with a price for each task and a rent of at least 0 for each agent.
///
/// Prices and rents are multiplied by `lists.scale()`. The *level* of an arc is its cost times this
/// scale, plus the rent of its agent.
///
/// - An agent without a task is *idle* if its rent is 0, and *vacant* if it is higher. At an optimum, no
///   agent is vacant.
/// - A task is placed, left *unplaced* at its reserve, or still *open*.
/// - No price exceeds the level of any arc of its task, or the task's reserve, by more than the solver's
///   epsilon. The price of a placed task is the level of the arc to its agent.
#[derive(Clone, Debug)]
pub(super) struct Book<'a> {
    pub(super) problem: Cow<'a, AssignmentProblem>,
    pub(super) lists: Shortlists,
    pub(super) rents: Vec<i64>,
    pub(super) prices: Vec<i64>,
    pub(super) agent_of: Vec<Option<u32>>,
    pub(super) task_of: Vec<Option<u32>>,
    /// Marks the tasks left unplaced at their reserve. Every other task without an agent is open.
    pub(super) unplaced: Vec<bool>,
}

/// The open tasks. The last one to become open bids first.
///
/// In a large sparse problem, most of the time is spent waiting for memory. So several tasks are taken at
/// once, and their rows are fetched together rather than one after another.
#[derive(Clone, Debug, Default)]
pub(super) struct Open {
    tasks: Vec<u32>,
    /// Tasks taken from `tasks` whose rows are already in the cache.
    next: Vec<u32>,
}

/// How many tasks are taken at once in a sparse problem. In a dense one it is a single task: shortlists
/// are costly to rebuild there, and the fewer rents rise in the meantime, the longer they last.
const TOGETHER: usize = 16;

impl Open {
    pub(super) fn push(&mut self, task: u32) {
        self.tasks.push(task);
    }

    pub(super) fn pop(&mut self, book: &Book<'_>) -> Option<u32> {
        if self.next.is_empty() {
            let count = if book.lists.is_dense() { 1 } else { TOGETHER };
            let left = self.tasks.len().saturating_sub(count);
            self.next.extend(self.tasks.drain(left..));
            book.lists.touch(&book.problem, &self.next);
        }
        self.next.pop()
    }

    /// One of the tasks that bid next.
    pub(super) fn peek(&self) -> Option<u32> {
        self.next.last().or(self.tasks.last()).copied()
    }

    pub(super) fn clear(&mut self) {
        self.tasks.clear();
        self.next.clear();
    }
}

/// The result of a bid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bid {
    /// The agent was free.
    Placed,
    /// The agent gave up this task, which is now open.
    Displaced(u32),
    /// No agent is cheaper than the reserve, so the task stays unplaced.
    Unplaced,
    /// The task must be placed, but no agent can do it.
    Hopeless,
}

impl<'a> Book<'a> {
    /// Starts with all tasks open. The rents must already be multiplied by `scale`.
    pub(super) fn new(problem: Cow<'a, AssignmentProblem>, scale: i64, rents: Vec<i64>) -> Self {
        let lists = Shortlists::new(&problem, scale, &rents);
        let (tasks, agents) = (problem.tasks(), problem.agents());
        let (agent_of, task_of) = (vec![None; tasks], vec![None; agents]);
        let (prices, unplaced) = (vec![0; tasks], vec![false; tasks]);
        Self { problem, lists, rents, prices, agent_of, task_of, unplaced }
    }

    /// The reserve, multiplied by the scale.
    pub(super) fn reserve(&self, task: usize) -> Option<i64> {
        self.problem.reserve(task).map(|reserve| i64::from(reserve) * self.lists.scale())
    }

    pub(super) fn is_vacant(&self, agent: usize) -> bool {
        self.task_of[agent].is_none() && self.rents[agent] > 0
    }

    pub(super) fn set_rent(&mut self, agent: usize, rent: i64) {
        self.rents[agent] = rent;
        self.lists.rent_is(agent, rent);
    }

    /// Lets an open task bid for its cheapest agent. The agent's rent rises until the agent costs epsilon
    /// more than the next cheapest one, or than `cap`. Bertsekas 1979.
    #[inline]
    pub(super) fn bid(&mut self, task: usize, cap: i64, epsilon: i64) -> Bid {
        let reserve = self.reserve(task);
        let cap = reserve.unwrap_or(cap);
        let quote = self.lists.quote(&self.problem, task, &self.rents);
        let Some(quote) = quote.filter(|quote| quote.level < cap) else {
            self.prices[task] = cap;
            self.unplaced[task] = reserve.is_some();
            return if reserve.is_some() { Bid::Unplaced } else { Bid::Hopeless };
        };
        let next = quote.next.min(cap);
        let price = if next == i64::MAX { quote.level } else { next + epsilon };
        let agent = quote.agent as usize;
        self.set_rent(agent, self.rents[agent] + (price - quote.level));
        self.prices[task] = price;
        self.place(task, agent)
    }

    /// Gives the open task to the agent, which gives up the task that it had.
    #[inline]
    pub(super) fn place(&mut self, task: usize, agent: usize) -> Bid {
        self.agent_of[task] = Some(agent as u32);
        match self.task_of[agent].replace(task as u32) {
            Some(other) => {
                self.agent_of[other as usize] = None;
                Bid::Displaced(other)
            }
            None => Bid::Placed,
        }
    }

    /// Takes the task from its agent, which keeps its rent.
    pub(super) fn release(&mut self, task: usize) {
        if let Some(agent) = self.agent_of[task].take() {
            self.task_of[agent as usize] = None;
        }
    }

    /// The price at which the task would be placed now: the lowest level of its arcs, or its reserve if
    /// that is lower.
    pub(super) fn level(&mut self, task: usize) -> i64 {
        let quote = self.lists.quote(&self.problem, task, &self.rents);
        let level = quote.map_or(i64::MAX, |quote| quote.level);
        level.min(self.reserve(task).unwrap_or(i64::MAX))
    }

    /// The level of the arc between the task and its agent.
    pub(super) fn own_level(&self, task: usize, agent: usize) -> i64 {
        let cost = self.problem.cost(task, agent).unwrap_or(AssignmentProblem::FORBIDDEN);
        i64::from(cost) * self.lists.scale() + self.rents[agent]
    }

    /// Converts rents to units of money, after which the scale is 1. The caller must set the prices
    /// again. Rents are rounded to the nearest unit, because they can be off in both directions: bids of
    /// tasks raise them too far, and the reverse auction lowers them too far.
    pub(super) fn in_units(&mut self) {
        let scale = self.lists.scale();
        self.rents.iter_mut().for_each(|rent| *rent = (*rent + scale / 2) / scale);
        self.lists.in_units();
    }

    /// The same book without its problem, so that it borrows nothing.
    pub(super) fn detached(self) -> Book<'static> {
        let Self { lists, rents, prices, agent_of, task_of, unplaced, .. } = self;
        Book {
            problem: Cow::Owned(AssignmentProblem::empty()),
            lists,
            rents,
            prices,
            agent_of,
            task_of,
            unplaced,
        }
    }
}
