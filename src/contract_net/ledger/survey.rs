//! Answers the questions that go beyond the record of one task. No answer, however wrong, can cause a double assignment.

use crate::contract_net::ids::{AgentId, TaskId};
use crate::contract_net::ledger::{Command, CommandError, Ledger, Phase, Task};
use crate::contract_net::rules::Rules;
use crate::contract_net::terms::Terms;

/// The questions of the checks. This is a trait so that the proof can give any answers.
pub(crate) trait Survey {
    /// Checks the dependencies of a new task, and counts those that are not done.
    fn open_dependencies(&self, task: TaskId, terms: &Terms) -> Result<u32, CommandError>;

    /// Checks that the agent can take the task, and that no awarded task touches the same thing.
    fn may_start(
        &self,
        rules: impl Rules,
        task: TaskId,
        known: &Task,
        agent: AgentId,
    ) -> Result<(), CommandError>;

    fn is_member(&self, agent: AgentId) -> bool;

    fn has_account(&self, agent: AgentId) -> bool;

    /// Whether the latest award of any task is this agent's.
    fn is_named(&self, agent: AgentId) -> bool;

    fn is_anybody_able(&self, task: &Task) -> bool;

    fn has_dependents(&self, task: TaskId) -> bool;
}

/// The answers that a command needs when it is applied.
#[derive(Clone, Copy)]
pub(crate) struct Findings {
    /// For `Create`: the number of dependencies that are not done.
    pub(crate) waits: u32,
    /// For `GiveUp`: whether a member has the capabilities for the task.
    pub(crate) is_anybody_able: bool,
}

impl Survey for Ledger {
    /// A task may only depend on tasks that already exist. So there are never any cycles, and the tasks can
    /// be done in the order in which they were created.
    fn open_dependencies(&self, task: TaskId, terms: &Terms) -> Result<u32, CommandError> {
        if terms.after.contains(&task) {
            return Err(CommandError::Cycle(task));
        }
        let mut open = 0;
        for &after in &terms.after {
            let dependency = self.task(after).ok_or(CommandError::UnknownDependency { task, after })?;
            match dependency.phase {
                Phase::Waiting { .. } | Phase::Bidding | Phase::Awarded => open += 1,
                Phase::Done => {}
                Phase::Cancelled | Phase::Unallocated(_) => {
                    return Err(CommandError::DependencyFailed { task, after });
                }
            }
        }
        Ok(open)
    }

    #[inline]
    fn may_start(
        &self,
        rules: impl Rules,
        task: TaskId,
        known: &Task,
        agent: AgentId,
    ) -> Result<(), CommandError> {
        self.may_serve(rules, task, known, agent)?;
        self.disturber(rules, known).map_or(Ok(()), |by| Err(CommandError::Touched { task, by }))
    }

    fn is_member(&self, agent: AgentId) -> bool {
        self.agent(agent).is_some_and(|known| known.is_member)
    }

    fn has_account(&self, agent: AgentId) -> bool {
        self.agent(agent).is_some()
    }

    fn is_named(&self, agent: AgentId) -> bool {
        self.index().is_named(agent)
    }

    fn is_anybody_able(&self, task: &Task) -> bool {
        self.able(task.terms.needs).next().is_some()
    }

    fn has_dependents(&self, task: TaskId) -> bool {
        self.dependents(task).next().is_some()
    }
}

impl Ledger {
    /// Checks that the agent is a member, can do the task, and has room for it.
    pub(crate) fn may_serve<R: Rules>(
        &self,
        rules: R,
        id: TaskId,
        task: &Task,
        agent: AgentId,
    ) -> Result<(), CommandError> {
        let known =
            self.agent(agent).filter(|known| known.is_member).ok_or(CommandError::NotAMember(agent))?;
        let (has, needs) = (known.capabilities, task.terms.needs);
        if !rules.is_capable(has, needs) {
            return Err(CommandError::NotCapable { task: id, agent, has, needs });
        }
        let (load, capacity) = (known.load, known.capacity.get());
        if !rules.has_room(load, capacity) {
            return Err(CommandError::NoRoom { agent, load, capacity });
        }
        Ok(())
    }

    pub(super) fn findings(&self, command: &Command) -> Findings {
        let is_doable = |task| self.task(task).is_some_and(|known| self.is_anybody_able(known));
        Findings {
            waits: if let Command::Create { terms, .. } = command { self.waits(terms) } else { 0 },
            is_anybody_able: matches!(*command, Command::GiveUp { task, .. } if is_doable(task)),
        }
    }

    /// The number of dependencies that are not done.
    pub(super) fn waits(&self, terms: &Terms) -> u32 {
        let is_done = |task: &TaskId| self.task(*task).is_some_and(|task| task.phase == Phase::Done);
        let open = terms.after.iter().filter(|task| !is_done(task)).count();
        u32::try_from(open).unwrap_or(u32::MAX)
    }
}
