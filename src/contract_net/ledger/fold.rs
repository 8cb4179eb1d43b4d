//! Passes a change on to the agents' accounts, the index, and the tasks that depend on the changed one.

use alloc::collections::BTreeMap;
use alloc::vec;
use alloc::vec::Vec;
use core::num::NonZeroU32;

use crate::capabilities::Capabilities;
use crate::contract_net::ids::{AgentId, Money, TaskId};
use crate::contract_net::ledger::index::Index;
use crate::contract_net::ledger::store::Cascade;
use crate::contract_net::ledger::{Agent, Phase, Task};
use crate::contract_net::terms::Terms;

/// The accounts and the index. They follow the records of the tasks, and cannot change one.
pub(super) struct Books<'a> {
    agents: &'a mut BTreeMap<AgentId, Agent>,
    index: &'a mut Index,
}

impl<'a> Books<'a> {
    pub(super) fn new(agents: &'a mut BTreeMap<AgentId, Agent>, index: &'a mut Index) -> Self {
        Self { agents, index }
    }

    pub(super) fn join(&mut self, agent: AgentId, capabilities: Capabilities, capacity: NonZeroU32) {
        self.leave(agent);
        let known = self.agents.get(&agent);
        let (load, done, earned) = known.map_or((0, 0, 0), |it| (it.load, it.done, it.earned));
        let joined = Agent { capabilities, capacity, is_member: true, load, done, earned };
        self.agents.insert(agent, joined);
        self.index.join(capabilities, agent);
    }

    pub(super) fn leave(&mut self, agent: AgentId) {
        if let Some(known) = self.agents.get_mut(&agent) {
            known.is_member = false;
            self.index.leave(known.capabilities, agent);
        }
    }

    pub(super) fn close_account(&mut self, agent: AgentId) {
        self.leave(agent);
        self.agents.remove(&agent);
    }

    /// Call this before the task's latest award goes to `winner`, or with `None` before the task is removed.
    pub(super) fn replace_winner(&mut self, task: &Task, winner: Option<AgentId>) {
        if let Some(award) = task.award {
            self.index.unname(award.agent);
        }
        if let Some(agent) = winner {
            self.index.name(agent);
        }
    }

    pub(super) fn pay(&mut self, agent: AgentId, price: Money) {
        if let Some(agent) = self.agents.get_mut(&agent) {
            agent.done = agent.done.saturating_add(1);
            agent.earned = agent.earned.saturating_add(u128::from(price.get()));
        }
    }

    /// Notes the task's dependencies.
    pub(super) fn link(&mut self, id: TaskId, terms: &Terms) {
        terms.after.iter().for_each(|after| self.index.depends(id, *after));
    }

    pub(super) fn unlink(&mut self, id: TaskId, terms: &Terms) {
        self.index.forget(terms, id);
    }

    /// Call this before a record changes, and `enter_phase` afterwards.
    #[inline(always)]
    pub(super) fn leave_phase(&mut self, id: TaskId, task: &Task) {
        match task.phase {
            Phase::Bidding => self.index.close(&task.terms, id),
            Phase::Awarded => {
                let holder = task.award.and_then(|award| self.agents.get_mut(&award.agent));
                holder.into_iter().for_each(|it| it.load = it.load.saturating_sub(1));
                self.index.let_go(&task.terms, id);
            }
            Phase::Waiting { .. } | Phase::Done | Phase::Cancelled | Phase::Unallocated(_) => {}
        }
    }

    #[inline(always)]
    pub(super) fn enter_phase(&mut self, id: TaskId, task: &Task) {
        match task.phase {
            Phase::Bidding => self.index.open(&task.terms, id),
            Phase::Awarded => {
                let holder = task.award.and_then(|award| self.agents.get_mut(&award.agent));
                holder.into_iter().for_each(|it| it.load = it.load.saturating_add(1));
                self.index.hold(&task.terms, id);
            }
            Phase::Waiting { .. } | Phase::Done | Phase::Cancelled | Phase::Unallocated(_) => {}
        }
    }
}

/// Counts this task as done for those that depend on it.
pub(super) fn unblock_dependents(mut cascade: Cascade<'_>, task: TaskId) {
    let dependents: Vec<_> = cascade.ledger().dependents(task).collect();
    for dependent in dependents {
        cascade.dependency_done(dependent);
    }
}

/// Gives up the tasks that depend on this one, directly or through others.
pub(super) fn give_up_dependents(mut cascade: Cascade<'_>, task: TaskId) {
    let mut ended = vec![task];
    while let Some(next) = ended.pop() {
        let dependents: Vec<_> = cascade.ledger().dependents(next).collect();
        for dependent in dependents {
            if cascade.dependency_failed(dependent, task) {
                ended.push(dependent);
            }
        }
    }
}

#[cfg(feature = "arbitrary")]
impl<'a> arbitrary::Arbitrary<'a> for super::Ledger {
    fn arbitrary(u: &mut arbitrary::Unstructured<'a>) -> arbitrary::Result<Self> {
        let mut ledger = Self::default();
        for command in u.arbitrary_iter()? {
            let _ = ledger.apply(command?); // A refused command changes nothing.
        }
        Ok(ledger)
    }
}

#[cfg(test)]
#[cfg(feature = "arbitrary")]
mod tests {
    use arbitrary::{Arbitrary, Unstructured};

    use crate::contract_net::Ledger;

    #[test]
    fn a_fuzzer_gets_ledgers_with_tasks_and_with_agents() {
        let ledger = |byte| Ledger::arbitrary(&mut Unstructured::new(&[byte; 200])).unwrap_or_default();

        assert!((0..=u8::MAX).any(|byte| ledger(byte).tasks().count() > 0));
        assert!((0..=u8::MAX).any(|byte| ledger(byte).agents().count() > 0));
    }
}
