//! The agents that ask for work or are expected to, with their bids.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::contract_net::ids::{AgentId, BidId, Money, TaskId};
use crate::contract_net::message::Bid;
use crate::task_market::awards::forecast::Supply;
use crate::task_market::handlers::kinds;
use crate::task_market::rules::Rules;
use crate::task_market::server::{MAX_KINDS, State, plain_bid};
use crate::task_market::{Asking, Refusal, TaskServer, Text};

/// What an agent asks for each kind of task.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Bids {
    /// For the kinds that are not in `kinds`.
    cost: Money,
    /// Their identifiers are 0.
    kinds: BTreeMap<Text, Bid>,
}

/// An agent of the team, with its bids if they are known.
pub(crate) type Member<'a> = (AgentId, Option<&'a Bids>);

impl Bids {
    pub(crate) fn new(cost: Money, mut kinds: BTreeMap<Text, Bid>) -> Result<Self, Refusal> {
        kinds.keys().try_for_each(|kind| kinds::check_name(kind))?;
        if kinds.len() > MAX_KINDS {
            return Err(Refusal::TooManyBids);
        }
        kinds.values_mut().for_each(|bid| bid.id = BidId::default());
        Ok(Self { cost, kinds })
    }

    pub(crate) fn of(&self, kind: &str) -> Bid {
        self.kinds.get(kind).copied().unwrap_or(plain_bid(BidId::default(), self.cost))
    }

    pub(crate) fn lowest(&self) -> Money {
        self.kinds.values().map(|bid| bid.cost).fold(self.cost, Money::min)
    }

    /// For how many kinds there is a bid of its own.
    pub(crate) fn len(&self) -> usize {
        self.kinds.len()
    }
}

impl Asking {
    pub(crate) fn bid(&self, state: &State, task: TaskId) -> Bid {
        Bid { id: self.ask.id, ..self.bids.of(if self.bids.len() == 0 { "" } else { state.kind(task) }) }
    }
}

impl<R: Rules> TaskServer<R> {
    /// Each agent once, with its latest bids.
    pub(crate) fn team(&self) -> Vec<Member<'_>> {
        let mut team: BTreeMap<_, _> = self.award_policy.workers().collect();
        team.extend(self.waiters.asking().iter().map(|asking| (asking.agent, Some(&asking.bids))));
        team.into_iter().collect()
    }

    /// The bid of an agent that could have the task once it has room.
    pub(crate) fn expected_bid(&self, (agent, bids): Member<'_>, task: TaskId) -> Option<Bid> {
        let (rules, kind) = (self.rules(), self.state.kind(task));
        let (known, has) = (self.ledger().task(task)?, self.ledger().agent(agent)?.capabilities);
        let bid = bids.map(|bids| bids.of(kind)).or_else(|| self.state.experience(agent, kind)?.bid)?;
        let could_have = rules.is_capable(has, known.terms.needs)
            && rules.is_affordable(bid.cost, known.reserve)
            && !Self::has_declined(&self.state, rules, task, agent)
            && !self.last_attempts().avoid(agent, (task, known), &self.state, rules);
        could_have.then_some(bid)
    }

    /// An attempt that is overdue is expected to go on for as long as it has been overdue.
    pub(crate) fn time_of(&self, member: Member<'_>) -> Supply {
        let (agent, none) = (member.0, Default::default());
        let left = |task| {
            let known = self.state.experience(agent, self.state.kind(task)).unwrap_or(&none);
            let expected = self.expected_bid(member, task).and_then(|bid| known.time(&bid)).unwrap_or(0);
            let started = self.state.details(task).map_or(0, |details| details.started);
            expected.abs_diff(self.now.saturating_sub(started))
        };
        Supply {
            slots: self.ledger().agent(agent).map_or(0, |known| known.capacity.get().into()),
            busy: self.leases.held_by(agent).into_iter().map(left).fold(0, u64::saturating_add),
        }
    }
}
