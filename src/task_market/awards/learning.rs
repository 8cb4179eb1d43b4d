//! Learns from the attempts that end, and tells readers what is known. See [Bids](crate::task_market::server#bids).

use alloc::vec::Vec;
use core::ops::Bound::{Excluded, Unbounded};

use crate::contract_net::ids::{AgentId, BidId, Money, TaskId, Tenure};
use crate::task_market::handlers::size;
use crate::task_market::rules::Rules;
use crate::task_market::server::{Change, Lesson, Outcome, Profile, Report, plain_bid};
use crate::task_market::{Holding, Out, TaskServer};

/// An answer ends with the profile with which it reaches this size.
const PAGE_BYTES: usize = 4 << 20;

impl<R: Rules> TaskServer<R> {
    /// Learns from the attempt that was just recorded. A list whose users ask for none of this writes nothing.
    pub(crate) fn learn(&mut self, task: TaskId, tenure: Tenure, cost: Option<Money>, out: &mut Out<R>) {
        let attempt = self.state.details(task).and_then(|details| details.attempts.last());
        let Some(attempt) = attempt.filter(|it| it.epoch == tenure.epoch && it.outcome != Outcome::Withdrawn)
        else {
            return;
        };
        if attempt.basis.is_none() && cost.is_none() && self.award_wait().is_none() {
            return;
        }
        let Some(award) = self.ledger().task(task).and_then(|known| known.award) else { return };
        let bid = attempt.basis.as_ref().map_or(plain_bid(award.bid, award.price), |basis| basis.winner.bid);
        let lesson = Lesson {
            outcome: attempt.outcome,
            bid,
            cost: self.rules().cost_to_learn(cost, bid.cost),
            started: attempt.started,
            ended: attempt.ended,
        };
        let kind = self.state.kind(task);
        let known = self.state.experience(tenure.agent, kind);
        let has_room = known.is_some() || self.has_room_for_experience();
        // Amounts have 64 bits, so no estimate becomes infinite.
        let next = known.cloned().unwrap_or_default().after(&lesson).ok().filter(|_| has_room);
        let next = next.map(|next| Change::Learn(tenure.agent, kind.into(), next.into()));
        for change in cost.map(|cost| Change::Cost(task, cost)).into_iter().chain(next) {
            self.record(change, out);
        }
    }

    /// Records the cost of an attempt that ended before its agent reported: it was cancelled, it expired, or its program
    /// split the task itself. Only the first cost counts, and it changes no estimate.
    pub(crate) fn record_late_cost(&mut self, holding: &Holding, report: Option<&Report>, out: &mut Out<R>) {
        let Some(cost) = report.and_then(|report| report.cost) else { return };
        let task = holding.task;
        let attempt = self.state.details(task).and_then(|details| details.attempts.last()).filter(|it| {
            it.epoch == holding.epoch
                && it.agent == holding.agent
                && it.cost.is_none()
                && matches!(it.outcome, Outcome::Cancelled | Outcome::Expired | Outcome::Split)
                && it.epoch >= self.state.first_token()
        });
        let Some((attempt, agent)) = attempt.zip(self.list().agent(&holding.agent)) else { return };
        let kind = self.state.kind(task);
        let known = self.state.experience(agent, kind);
        let has_room = known.is_some() || self.has_room_for_experience();
        let mut next = known.cloned().unwrap_or_default();
        next.spent = Money::new(next.spent.get().saturating_add(cost.get()));
        next.updated = next.updated.max(attempt.ended);
        let award =
            self.ledger().task(task).and_then(|known| known.award).filter(|award| award.agent == agent);
        let plain = plain_bid(BidId::default(), award.map(|award| award.price).unwrap_or_default());
        next.bid.get_or_insert(attempt.basis.as_ref().map_or(plain, |basis| basis.winner.bid));
        let learnt = has_room.then(|| Change::Learn(agent, kind.into(), next.into()));
        for change in [Change::Cost(task, cost)].into_iter().chain(learnt) {
            self.record(change, out);
        }
    }

    /// The profiles of the agents with higher numbers, as many as fit into an answer.
    pub(crate) fn profiles(&self, after: Option<AgentId>) -> Vec<Profile> {
        let mut profiles = Vec::new();
        let mut bytes = 0;
        let range = (after.map_or(Unbounded, Excluded), Unbounded);
        for (&agent, kinds) in self.state.profiles().into_iter().flat_map(|all| all.agents.range(range)) {
            let name = self.list().name_of(agent).cloned().unwrap_or_default();
            bytes += name.len() + size::ENCODED_EXPERIENCE * kinds.len();
            profiles.push(Profile { agent, name, kinds: kinds.clone() });
            if bytes >= PAGE_BYTES {
                break;
            }
        }
        profiles
    }
}
