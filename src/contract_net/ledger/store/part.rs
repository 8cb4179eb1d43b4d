//! Cuts a ledger into parts, puts them together again, and forgets agents. Only the task list and the jobs do this.

use alloc::collections::{BTreeMap, BTreeSet};

use crate::contract_net::ids::{AgentId, TaskId};
use crate::contract_net::ledger::{Agent, Ledger, Phase, Task};

impl Ledger {
    pub(crate) fn of(
        tasks: BTreeMap<TaskId, Task>,
        agents: BTreeMap<AgentId, Agent>,
        forgotten: Option<TaskId>,
    ) -> Self {
        let mut ledger = Self { forgotten, ..Self::default() };
        ledger.add(tasks, agents);
        ledger
    }

    /// These tasks and agents.
    pub(crate) fn part(&self, tasks: &BTreeSet<TaskId>, agents: impl Iterator<Item = AgentId>) -> Self {
        let tasks = tasks.iter().filter_map(|task| Some((*task, self.task(*task)?.clone())));
        let agents = agents.filter_map(|agent| Some((agent, *self.agent(agent)?)));
        Self::of(tasks.collect(), agents.collect(), self.forgotten)
    }

    /// Forgets the agents that have left, unless one still has the latest award of a task.
    pub(crate) fn forget_agents(&mut self) {
        self.agents.retain(|agent, known| known.is_member || self.index.is_named(*agent));
    }

    /// Adds the tasks and agents of another part.
    pub(crate) fn add_part(&mut self, part: Self) {
        self.forgotten = self.forgotten.max(part.forgotten);
        self.add(part.tasks, part.agents);
    }

    fn add(&mut self, tasks: BTreeMap<TaskId, Task>, agents: BTreeMap<AgentId, Agent>) {
        for (id, task) in &tasks {
            task.terms.after.iter().for_each(|after| self.index.depends(*id, *after));
            if let Some(award) = task.award {
                self.index.name(award.agent);
            }
            match task.phase {
                Phase::Bidding => self.index.open(&task.terms, *id),
                Phase::Awarded => self.index.hold(&task.terms, *id),
                Phase::Waiting { .. } | Phase::Done | Phase::Cancelled | Phase::Unallocated(_) => {}
            }
        }
        for (id, agent) in agents.iter().filter(|(_, agent)| agent.is_member) {
            self.index.join(agent.capabilities, *id);
        }
        self.tasks.extend(tasks);
        self.agents.extend(agents);
    }
}
