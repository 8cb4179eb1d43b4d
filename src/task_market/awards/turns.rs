//! Passes on a task that agents have declined or postponed. Neither uses up an attempt, so the cheapest agents could
//! otherwise keep it from all others for ever.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use crate::contract_net::ids::{AgentId, TaskId};
use crate::task_market::TaskServer;
use crate::task_market::rules::Rules;
use crate::task_market::server::Outcome;

impl<R: Rules> TaskServer<R> {
    /// Keeps the bids that compete for a task: those of agents that have not put it off. If there are none, or the
    /// history doesn't tell, agents take turns. `place` finds a bid's request in the queue.
    pub(crate) fn retain_next_in_turn<B>(
        &self,
        task: TaskId,
        bids: &mut Vec<B>,
        place: impl Fn(&B) -> usize,
    ) {
        if !self.rules().passes_task_on(self.postponements(task)) {
            return;
        }
        let last = self.ledger().task(task).and_then(|known| known.award).map(|award| award.agent);
        let refusers = self.refusers(task);
        let turn = |bid: &B| {
            let agent = self.waiters.asking()[place(bid)].agent;
            let is_new = Some(agent) != last && refusers.as_ref().is_some_and(|all| !all.contains(&agent));
            // Round robin by number needs no record, and doesn't depend on when agents repeat their requests.
            (!is_new).then_some((Some(agent) <= last, agent))
        };
        let next = bids.iter().map(turn).min();
        bids.retain(|bid| Some(turn(bid)) == next);
    }

    pub(crate) fn postponements(&self, task: TaskId) -> u32 {
        self.state.details(task).map_or(0, |details| details.postponements)
    }

    /// The agents behind the task's postponements, unless its history lacks some of them.
    fn refusers(&self, task: TaskId) -> Option<BTreeSet<AgentId>> {
        let count = self.postponements(task) as usize;
        let attempts = self.state.details(task)?.attempts.iter().rev();
        let refusals = attempts.filter(|it| matches!(it.outcome, Outcome::Declined | Outcome::Postponed));
        let agents: Vec<_> = refusals.take(count).map(|it| self.list().agent(&it.agent)).collect();
        // After a single one, it is enough to know the last holder.
        (count == 1 || agents.len() == count).then(|| agents.into_iter().flatten().collect())
    }
}
