//! Applies commands that have passed the checks. Replaying them from a manager's disk rebuilds its ledger.

use alloc::collections::BTreeMap;
use alloc::vec;
use alloc::vec::Vec;

use crate::contract_net::ids::{AgentId, Digest, Epoch, Money, Round, TaskId, Tenure};
use crate::contract_net::ledger::index::Index;
use crate::contract_net::ledger::{
    Agent, Award, Command, Ledger, NoAward, Phase, ReleaseReason, Task, UnallocatedReason,
};
use crate::contract_net::terms::Terms;

impl Ledger {
    pub(super) fn make(&mut self, command: &Command) {
        match command {
            Command::Create { task, terms } => self.create(*task, terms),
            Command::Join { agent, capabilities, capacity } => {
                self.leave(*agent);
                let known = self.agents.get(agent);
                let (load, done, earned) = known.map_or((0, 0, 0), |it| (it.load, it.done, it.earned));
                let (capabilities, capacity) = (*capabilities, *capacity);
                let joined = Agent { capabilities, capacity, is_member: true, load, done, earned };
                self.agents.insert(*agent, joined);
                self.index.join(capabilities, *agent);
            }
            Command::Leave { agent } => self.leave(*agent),
            Command::Reannounce { task, round: _, why } => self.reannounce(*task, *why),
            Command::Award { task, round, epoch, agent, bid, price, bids } => {
                let award = Award { agent: *agent, round: *round, bid: *bid, price: *price, bids: *bids };
                self.award(*task, *epoch, award);
            }
            Command::Release { task, tenure: _, cause } => self.release(*task, *cause),
            Command::Accept { task, tenure, result } => self.accept(*task, *tenure, *result),
            Command::Cancel { task } => self.end(*task, Phase::Cancelled),
            Command::Forget { task } => self.forget(*task),
            Command::GiveUp { task, round: _, why, lowest } => {
                if let Some(known) = self.tasks.get(task) {
                    self.end(*task, Phase::Unallocated(self.reason(known, *why, *lowest)));
                }
            }
        }
    }

    /// Waiting, or open if all dependencies are done.
    pub(super) fn first_phase(&self, terms: &Terms) -> Phase {
        let is_done = |task: &TaskId| self.tasks.get(task).is_some_and(|task| task.phase == Phase::Done);
        let open = terms.after.iter().filter(|task| !is_done(task)).count();
        let on = u32::try_from(open).unwrap_or(u32::MAX);
        if on == 0 { Phase::Bidding } else { Phase::Waiting { on } }
    }

    fn create(&mut self, id: TaskId, terms: &Terms) {
        let phase = self.first_phase(terms);
        for after in &terms.after {
            self.index.depends(id, *after);
        }
        if phase == Phase::Bidding {
            self.index.open(terms, id);
        }
        self.tasks.insert(id, Task::new(terms.clone(), phase));
    }

    fn forget(&mut self, id: TaskId) {
        if let Some(task) = self.tasks.remove(&id) {
            self.index.forget(&task.terms, id);
            self.forgotten = self.forgotten.max(Some(id));
        }
    }

    fn leave(&mut self, agent: AgentId) {
        if let Some(known) = self.agents.get_mut(&agent) {
            known.is_member = false;
            self.index.leave(known.capabilities, agent);
        }
    }

    fn reannounce(&mut self, task: TaskId, why: NoAward) {
        if let Some(known) = self.tasks.get_mut(&task) {
            known.reserve = known.next_reserve(why);
            known.round = known.next_round().unwrap_or(known.round);
        }
    }

    fn award(&mut self, task: TaskId, epoch: Epoch, award: Award) {
        let Some(known) = self.tasks.get_mut(&task) else { return };
        if known.phase == Phase::Awarded {
            // Never happens with the published rules.
            pass_on(task, known, Phase::Bidding, &mut self.agents, &mut self.index);
        }
        (known.epoch, known.award) = (epoch, Some(award));
        pass_on(task, known, Phase::Awarded, &mut self.agents, &mut self.index);
    }

    fn release(&mut self, task: TaskId, cause: ReleaseReason) {
        let Some(known) = self.tasks.get_mut(&task) else { return };
        match known.next_round() {
            Some(next) => {
                known.round = next;
                pass_on(task, known, Phase::Bidding, &mut self.agents, &mut self.index);
            }
            None => self.end(task, Phase::Unallocated(UnallocatedReason::Released(cause))),
        }
    }

    /// Ends the award in force, if there is one. Unlike a release, this doesn't use up a round.
    pub(crate) fn revoke(&mut self, task: TaskId) {
        if self.task(task).is_some_and(|known| known.phase == Phase::Awarded) {
            self.enter(task, Phase::Bidding);
        }
    }

    fn accept(&mut self, task: TaskId, tenure: Tenure, result: Digest) {
        let Some(known) = self.tasks.get_mut(&task) else { return };
        let (price, was) = (known.award.map_or(Money::default(), |award| award.price), known.phase);
        known.result = Some(result);
        pass_on(task, known, Phase::Done, &mut self.agents, &mut self.index);
        if let Some(agent) = self.agents.get_mut(&tenure.agent) {
            agent.done = agent.done.saturating_add(1);
            agent.earned = agent.earned.saturating_add(u128::from(price.get()));
        }
        if was == Phase::Done {
            return;
        }
        let dependents: Vec<_> = self.index.dependents(task).collect();
        for dependent in dependents {
            self.dependency_done(dependent);
        }
    }

    /// Counts a dependency of this task as done.
    fn dependency_done(&mut self, task: TaskId) {
        match self.tasks.get(&task).map(|task| task.phase) {
            Some(Phase::Waiting { on: 0 | 1 }) => self.enter(task, Phase::Bidding),
            Some(Phase::Waiting { on }) => self.enter(task, Phase::Waiting { on: on - 1 }),
            Some(Phase::Bidding | Phase::Awarded | Phase::Done) => {}
            Some(Phase::Cancelled | Phase::Unallocated(_)) | None => {}
        }
    }

    /// Ends the task without a result. The tasks that depend on it, directly or through others, are given up.
    pub(super) fn end(&mut self, task: TaskId, phase: Phase) {
        self.enter(task, phase);
        let mut ended = vec![task];
        while let Some(next) = ended.pop() {
            let waits = |id: &TaskId| matches!(self.tasks.get(id), Some(it) if !it.phase.is_terminal());
            let dependents: Vec<_> = self.index.dependents(next).filter(waits).collect();
            for dependent in dependents {
                self.enter(dependent, Phase::Unallocated(UnallocatedReason::Dependency(task)));
                ended.push(dependent);
            }
        }
    }

    pub(super) fn enter(&mut self, id: TaskId, phase: Phase) {
        if let Some(task) = self.tasks.get_mut(&id) {
            pass_on(id, task, phase, &mut self.agents, &mut self.index);
        }
    }
}

/// Moves the task to another phase, and updates the index and the agent's load.
fn pass_on(
    id: TaskId,
    task: &mut Task,
    phase: Phase,
    agents: &mut BTreeMap<AgentId, Agent>,
    index: &mut Index,
) {
    let was = core::mem::replace(&mut task.phase, phase);
    match (was, phase) {
        (Phase::Awarded, Phase::Awarded) | (Phase::Bidding, Phase::Bidding) => return,
        (Phase::Awarded, _) => {
            let holder = task.award.and_then(|award| agents.get_mut(&award.agent));
            holder.into_iter().for_each(|it| it.load = it.load.saturating_sub(1));
        }
        (_, Phase::Awarded) => {
            let holder = task.award.and_then(|award| agents.get_mut(&award.agent));
            holder.into_iter().for_each(|it| it.load = it.load.saturating_add(1));
        }
        (Phase::Waiting { .. } | Phase::Bidding, _) => {}
        (Phase::Done | Phase::Cancelled | Phase::Unallocated(_), _) => {}
    }
    match was {
        Phase::Bidding => index.close(&task.terms, id),
        Phase::Awarded => index.let_go(&task.terms, id),
        Phase::Waiting { .. } | Phase::Done | Phase::Cancelled | Phase::Unallocated(_) => {}
    }
    match phase {
        Phase::Bidding => index.open(&task.terms, id),
        Phase::Awarded => index.hold(&task.terms, id),
        Phase::Waiting { .. } | Phase::Done | Phase::Cancelled | Phase::Unallocated(_) => {}
    }
}

impl Task {
    fn new(terms: Terms, phase: Phase) -> Self {
        let (round, reserve) = (Round::new(1), terms.reserve);
        Self { terms, phase, round, reserve, epoch: Epoch::default(), award: None, result: None }
    }
}

#[cfg(feature = "arbitrary")]
impl<'a> arbitrary::Arbitrary<'a> for Ledger {
    fn arbitrary(u: &mut arbitrary::Unstructured<'a>) -> arbitrary::Result<Self> {
        let mut ledger = Self::default();
        for command in u.arbitrary_iter()? {
            let _ = ledger.apply(command?); // A refused command changes nothing.
        }
        Ok(ledger)
    }
}
