//! Keeps an assignment optimal while tasks and agents change.
//!
//! **Theorem.** If one row or one column changes, exact prices remain exact everywhere else. At most one
//! task is left open and one agent vacant, and a single shortest path in the residual network repairs
//! this. It leads from the open task to the vacant agent, through the outside if that is shorter. If
//! there is only one of them, it leads between that one and the outside. (Kuhn 1955; Ahuja, Magnanti and
//! Orlin 1993, chapter 9: one augmentation restores the optimum after one supply has changed.)
//!
//! **Cost.** One search, which takes at most `O((tasks + agents + arcs) log arcs)` and usually far less.
//! In a dense problem, the shortlist of each task whose costs changed is rebuilt when it is next needed.
//!
//! **Not promised.** If a change leaves no solution, a task stays open, and the next change may need more
//! than one path.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use crate::auction::book::Book;
use crate::auction::certificate::{Assignment, Certificate, cost};
use crate::auction::paths::{Node, Paths};
use crate::auction::problem::{AssignmentProblem, InvalidProblem};
use crate::auction::shortest_path::{Infeasible, infeasible};
use crate::auction::{solve, vcg};

/// An optimal assignment for a problem that changes by one task or agent at a time.
#[derive(Clone, Debug)]
pub struct LiveAssignment {
    book: Book<'static>,
    paths: Paths,
    /// Tasks that could not be placed yet.
    open: Vec<u32>,
    /// Agents that may be vacant.
    vacant: Vec<u32>,
    augmentations: u64,
}

/// Why a change did not lead to an optimal assignment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ChangeError {
    /// The change is invalid and was not made.
    #[error(transparent)]
    Invalid(#[from] InvalidProblem),
    /// The change was made, but the problem now has no assignment. A later change may help.
    #[error(transparent)]
    Infeasible(#[from] Infeasible),
}

impl LiveAssignment {
    /// Solves the problem and takes ownership of it.
    ///
    /// # Errors
    /// [`Infeasible`] if there is no assignment.
    pub fn new(problem: AssignmentProblem) -> Result<Self, Infeasible> {
        let book = solve::book(&problem)?.detached();
        Ok(Self {
            paths: Paths::new(problem.agents()),
            book: Book { problem: Cow::Owned(problem), ..book },
            open: Vec::new(),
            vacant: Vec::new(),
            augmentations: 0,
        })
    }

    /// The problem with all changes so far.
    pub fn problem(&self) -> &AssignmentProblem {
        &self.book.problem
    }

    /// The optimal assignment.
    ///
    /// After a change that failed with [`ChangeError::Infeasible`], it leaves a task open that must be
    /// placed, so it does not pass [`Assignment::verify`]. Takes `O(tasks + agents)` time, or
    /// `O(tasks + agents + arcs)` if the problem is sparse.
    pub fn assignment(&self) -> Assignment {
        let Book { problem, lists, rents, prices, agent_of, .. } = &self.book;
        Assignment {
            agent_of: agent_of.clone(),
            cost: cost(problem, agent_of).unwrap_or(0),
            certificate: Certificate { prices: prices.clone(), rents: rents.clone() },
            scanned: lists.scanned,
        }
    }

    /// What each agent is paid, as in [`vcg::Outcome::payments`].
    pub fn payments(&mut self) -> Vec<Option<i64>> {
        vcg::payments(&mut self.book)
    }

    /// How many shortest paths the changes have taken so far.
    pub fn augmentations(&self) -> u64 {
        self.augmentations
    }

    /// How many arcs have been examined, including those for the first solution.
    pub fn scanned(&self) -> u64 {
        self.book.lists.scanned
    }

    /// Changes what agents ask for a task, and its reserve.
    ///
    /// `costs` has the order of [`AssignmentProblem::row`]. To remove a task, set all its costs to
    /// [`AssignmentProblem::FORBIDDEN`] and its reserve to 0. Takes one augmentation.
    ///
    /// # Errors
    /// [`ChangeError`] if the change is invalid, or if there is no assignment after it.
    pub fn set_task(&mut self, task: usize, costs: &[u32], reserve: Option<u32>) -> Result<(), ChangeError> {
        let problem = self.book.problem.to_mut();
        problem.check_task(task)?;
        let row: Vec<_> = problem.row(task).arcs().map(|(agent, _)| agent).collect();
        if row.len() != costs.len() {
            let (expected, found) = (row.len(), costs.len());
            return Err(InvalidProblem::WrongLength { what: "costs", expected, found }.into());
        }
        for (agent, cost) in row.iter().zip(costs) {
            problem.check_cost(task, *agent, *cost)?;
        }
        problem.set_reserve(task, reserve)?;
        for (agent, cost) in row.iter().zip(costs) {
            problem.set_cost(task, *agent, *cost)?;
        }
        self.book.lists.forget(task);
        self.reopen(task);
        Ok(self.repair()?)
    }

    /// Changes what an agent asks for some tasks. Its other costs remain.
    ///
    /// To remove an agent, set all its costs to [`AssignmentProblem::FORBIDDEN`]. Takes at most one
    /// augmentation.
    ///
    /// # Errors
    /// [`ChangeError`] if the change is invalid, or if there is no assignment after it.
    pub fn set_agent(&mut self, agent: usize, costs: &[(usize, u32)]) -> Result<(), ChangeError> {
        let problem = self.book.problem.to_mut();
        problem.check_agent(agent)?;
        for &(task, cost) in costs {
            problem.check_cost(task, agent, cost)?;
        }
        let mut rent = self.book.rents[agent];
        for &(task, cost) in costs {
            problem.set_cost(task, agent, cost)?;
            self.book.lists.forget(task);
            if cost <= AssignmentProblem::MAX_COST && !self.open.contains(&(task as u32)) {
                rent = rent.max(self.book.prices[task] - i64::from(cost));
            }
        }
        if costs.is_empty() {
            return Ok(self.repair()?);
        }
        self.book.set_rent(agent, rent);
        self.vacant.push(agent as u32);
        if let Some(task) = self.book.task_of[agent].map(|task| task as usize) {
            let dearer = self.book.own_level(task, agent) > self.book.prices[task];
            if dearer {
                self.reopen(task);
            }
        }
        Ok(self.repair()?)
    }

    fn reopen(&mut self, task: usize) {
        self.vacant.extend(self.book.agent_of[task]);
        self.book.release(task);
        self.book.unplaced[task] = false;
        if !self.open.contains(&(task as u32)) {
            self.open.push(task as u32);
        }
    }

    fn repair(&mut self) -> Result<(), Infeasible> {
        let mut stuck = Ok(());
        for task in core::mem::take(&mut self.open) {
            self.vacant.retain(|agent| self.book.is_vacant(*agent as usize));
            self.augmentations += 1;
            if let Err(found) = self.paths.augment(&mut self.book, Node::Task(task), !self.vacant.is_empty())
            {
                self.open.push(task);
                stuck = Err(infeasible(found));
            }
        }
        while let Some(agent) = self.vacant.last() {
            if self.book.is_vacant(*agent as usize) {
                self.augmentations += 1;
                self.paths.augment(&mut self.book, Node::Outside, true).map_err(infeasible)?;
            } else {
                self.vacant.pop();
            }
        }
        stuck
    }
}
