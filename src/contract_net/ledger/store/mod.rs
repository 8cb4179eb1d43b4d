//! The ledger's maps.

mod part;

use alloc::collections::BTreeMap;

use crate::contract_net::ids::{AgentId, TaskId};
use crate::contract_net::ledger::index::Index;
use crate::contract_net::ledger::{Agent, Command, CommandError, Event, Task};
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
    pub(super) tasks: BTreeMap<TaskId, Task>,
    /// Agents that left are kept, together with their earnings.
    pub(super) agents: BTreeMap<AgentId, Agent>,
    /// The highest number of a task that was forgotten. New tasks have higher numbers.
    pub(super) forgotten: Option<TaskId>,
    /// Can be rebuilt from `tasks` and `agents`.
    #[cfg_attr(feature = "serde", serde(skip_serializing))]
    pub(super) index: Index,
}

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

    /// The record of a task.
    pub fn task(&self, task: TaskId) -> Option<&Task> {
        match self.tasks.last_key_value() {
            // The latest task is asked for most often, and a search would take longest to find it.
            Some((latest, known)) if *latest <= task => (*latest == task).then_some(known),
            Some(_) | None => self.tasks.get(&task),
        }
    }
}
