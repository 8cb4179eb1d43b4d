//! The ledger's maps, and the only code that can write to them.
//!
//! "No double assignment" is proved of one record (`docs/checking/proofs.md`). It holds for any number of tasks and agents
//! because of three rules:
//!
//! 1. A record changes only in [`Ledger::write`] and [`Ledger::amend`]. They find it by its key, and have no loops.
//! 2. Code that searches the ledger can only read it. The proof allows any answer from a [`Survey`], and any [`Findings`].
//! 3. Code that walks through dependents gets a [`Cascade`], which can only tell one task about a dependency.

mod part;

use alloc::collections::BTreeMap;

use crate::contract_net::ids::{AgentId, TaskId};
use crate::contract_net::ledger::decide::Case;
use crate::contract_net::ledger::fold::{self, Books};
use crate::contract_net::ledger::index::Index;
use crate::contract_net::ledger::{
    Agent, Amendment, Command, CommandError, Ending, Event, Findings, Survey, Task,
};
use crate::contract_net::rules::{Published, Rules};
use crate::machine::Durable;
use crate::relabel::Relabel;

/// All tasks, agents and awards. See the [module](super).
///
/// Ledgers with the same history are equal.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(try_from = "super::image::Image", rename_all = "snake_case")
)]
pub struct Ledger {
    tasks: BTreeMap<TaskId, Task>,
    /// Agents that left are kept, together with their earnings, until they are forgotten.
    agents: BTreeMap<AgentId, Agent>,
    /// The highest number of a task that was forgotten. New tasks have higher numbers.
    forgotten: Option<TaskId>,
    /// Can be rebuilt from `tasks` and `agents`.
    #[cfg_attr(feature = "serde", serde(skip_serializing))]
    index: Index,
}

/// Lets the end of a task reach those that depend on it.
pub(super) struct Cascade<'a>(&'a mut Ledger);

impl Durable for Ledger {
    type Write = Command;

    /// Applies the command without checking it: it passed the checks when it was written.
    fn apply(&mut self, command: &Command) {
        self.make(command);
    }
}

impl Ledger {
    /// Checks a command and applies it.
    ///
    /// # Errors
    /// [`CommandError`] says which check failed. The ledger has not changed.
    pub fn apply(&mut self, command: Command) -> Result<Event, CommandError> {
        self.apply_by(Published, &command)
    }

    /// Like [`Ledger::apply`], with other rules. Tests use this to show what each rule is for.
    ///
    /// # Errors
    /// [`CommandError`] says which check failed. The ledger has not changed.
    pub fn apply_by<R: Rules>(&mut self, rules: R, command: &Command) -> Result<Event, CommandError> {
        let event = self.decide(rules, command)?;
        self.make(command);
        Ok(event)
    }

    /// Checks a command and returns its effect, without applying it.
    ///
    /// # Errors
    /// [`CommandError`] says which check failed, with the values that it compared.
    pub fn decide<R: Rules>(&self, rules: R, command: &Command) -> Result<Event, CommandError> {
        self.decide_with(rules, command, self)
    }

    /// The record of a task.
    #[inline]
    pub fn task(&self, task: TaskId) -> Option<&Task> {
        match self.tasks.last_key_value() {
            // The latest task is asked for most often, and a search would take longest to find it.
            Some((latest, known)) if *latest <= task => (*latest == task).then_some(known),
            Some(_) | None => self.tasks.get(&task),
        }
    }

    /// Checks a command against the record of its task. Everything else comes from the survey.
    #[inline]
    pub(crate) fn decide_with(
        &self,
        rules: impl Rules,
        command: &Command,
        survey: &impl Survey,
    ) -> Result<Event, CommandError> {
        let record = command.subject().and_then(|task| self.task(task));
        Case { record, forgotten: self.forgotten, survey }.decide(rules, command)
    }

    fn make(&mut self, command: &Command) {
        match self.write(command, self.findings(command)) {
            Some((task, Ending::Result { agent, price, is_first })) => {
                Books::new(&mut self.agents, &mut self.index).pay(agent, price);
                if is_first {
                    fold::unblock_dependents(self.cascade(), task);
                }
            }
            Some((task, Ending::NoResult)) => fold::give_up_dependents(self.cascade(), task),
            None => {}
        }
    }

    /// Applies a command to the record that it names, and says whether a task has ended.
    ///
    /// It cannot repeat the checks: a manager decides before it writes to its disk, and the disk does not know the rules.
    #[inline(always)]
    pub(crate) fn write(&mut self, command: &Command, findings: Findings) -> Option<(TaskId, Ending)> {
        let mut books = Books::new(&mut self.agents, &mut self.index);
        match *command {
            Command::Join { agent, capabilities, capacity } => books.join(agent, capabilities, capacity),
            Command::Leave { agent } => books.leave(agent),
            Command::ForgetAgent { agent } => books.close_account(agent),
            Command::Create { task, ref terms } => {
                let record = Task::new(terms.clone(), findings.waits);
                books.link(task, terms);
                books.enter_phase(task, &record);
                self.tasks.insert(task, record);
            }
            Command::Forget { task } => {
                let record = self.tasks.remove(&task)?;
                books.unlink(task, &record.terms);
                books.replace_winner(&record, None);
                self.forgotten = self.forgotten.max(Some(task));
            }
            Command::Detach { task } => {
                let record = self.tasks.get_mut(&task)?;
                books.unlink(task, &record.terms);
                record.detach();
            }
            // The phase stays, so the books do too.
            Command::Reannounce { task, why, .. } => self.tasks.get_mut(&task)?.reannounce(why),
            Command::Award { task, .. }
            | Command::Release { task, .. }
            | Command::Accept { task, .. }
            | Command::Cancel { task }
            | Command::GiveUp { task, .. } => {
                let record = match self.tasks.last_entry() {
                    // The same shortcut as in `task`.
                    Some(latest) if *latest.key() == task => latest.into_mut(),
                    Some(_) | None => self.tasks.get_mut(&task)?,
                };
                if let Command::Award { agent, .. } = *command {
                    books.replace_winner(record, Some(agent));
                }
                books.leave_phase(task, record);
                let ending = record.advance(command, findings);
                books.enter_phase(task, record);
                return Some((task, ending?));
            }
        }
        None
    }

    /// Changes one record, if its phase admits the amendment. Returns whether it does.
    pub(crate) fn amend(&mut self, task: TaskId, amendment: Amendment<'_>) -> bool {
        let Some(record) = self.tasks.get_mut(&task).filter(|record| record.admits(amendment)) else {
            return false;
        };
        let mut books = Books::new(&mut self.agents, &mut self.index);
        books.leave_phase(task, record);
        if let Amendment::Redefine { terms, .. } = amendment {
            books.unlink(task, &record.terms);
            books.link(task, terms);
        }
        record.amend(amendment);
        books.enter_phase(task, record);
        true
    }

    /// The highest number of a task that was forgotten. The ledger refuses new tasks up to this number.
    pub(crate) fn highest_forgotten(&self) -> Option<TaskId> {
        self.forgotten
    }

    pub(super) fn cascade(&mut self) -> Cascade<'_> {
        Cascade(self)
    }

    pub(super) fn records(&self) -> &BTreeMap<TaskId, Task> {
        &self.tasks
    }

    pub(super) fn accounts(&self) -> &BTreeMap<AgentId, Agent> {
        &self.agents
    }

    pub(super) fn index(&self) -> &Index {
        &self.index
    }
}

impl Cascade<'_> {
    pub(super) fn ledger(&self) -> &Ledger {
        self.0
    }

    pub(super) fn dependency_done(&mut self, task: TaskId) {
        self.0.amend(task, Amendment::DependencyDone);
    }

    /// Returns whether this has ended the task.
    pub(super) fn dependency_failed(&mut self, task: TaskId, cause: TaskId) -> bool {
        self.0.amend(task, Amendment::DependencyFailed(cause))
    }
}
