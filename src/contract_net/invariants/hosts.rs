//! Records what the hosts of contractors have promised and what they work on.

use alloc::collections::BTreeMap;

use crate::contract_net::award::AwardRule;
use crate::contract_net::contractor::{self, Output as Order, Timer, Write as Promised};
use crate::contract_net::ids::{AgentId, BidId, Epoch, Money, Round, TaskId};
use crate::contract_net::message::Message;
use crate::contract_net::participant::{self, Input, Output, Participant, Write};
use crate::contract_net::rules::Rules;
use crate::machine::{Event, Value};
use crate::node::NodeId;
use crate::observe::{Cause, History, Step};
use crate::outbox::Op;
use crate::relabel::Relabel;

/// What the hosts of contractors have promised and what they work on, according to the messages and orders
/// that they got and gave.
///
/// A correct contractor remembers the same, so this adds no states to an exploration.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub struct Hosts {
    /// The bids that bind an agent: the round, the number and the cost.
    bids: BTreeMap<(AgentId, TaskId), (Round, BidId, Money)>,
    /// The tasks that hosts were told to start, until they report that they have finished or stopped. `true`
    /// if the host was told to stop.
    at_work: BTreeMap<(AgentId, TaskId, Epoch), bool>,
    over_capacity: bool,
    /// Whether a contractor has taken an award without a valid bid, or declined one although its bid was valid.
    breaks_word: bool,
}

impl Hosts {
    /// The agents that work on this task, and were not told to stop.
    pub fn working_on(&self, task: TaskId) -> impl Iterator<Item = AgentId> {
        let works = self.at_work.iter().filter(move |((_, of, _), stops)| *of == task && !**stops);
        works.map(|((agent, ..), _)| *agent)
    }

    /// The tasks that any agent works on.
    pub(super) fn tasks(&self) -> impl Iterator<Item = TaskId> {
        self.at_work.keys().map(|(_, task, _)| *task)
    }

    pub(super) const fn is_over_capacity(&self) -> bool {
        self.over_capacity
    }

    pub(super) const fn breaks_word(&self) -> bool {
        self.breaks_word
    }

    /// Handles what ends a bid or some work.
    fn ends<A: AwardRule, R: Rules>(
        &mut self,
        agent: AgentId,
        manager: NodeId,
        cause: &Cause<'_, Participant<A, R>>,
    ) {
        match cause {
            Cause::Restart => {
                self.bids.retain(|(bidder, _), _| *bidder != agent);
                self.at_work.retain(|(worker, ..), _| *worker != agent);
            }
            Cause::Event(Event::Timer(participant::Timer::Contractor(Timer::Bid(task)))) => {
                self.bids.remove(&(agent, *task));
            }
            Cause::Event(Event::Message { from, message }) if *from == manager => {
                let is_over = |bid: Round| match *message {
                    Message::Announce { round, .. } => bid < round,
                    Message::Reject { round, .. } => bid == round,
                    Message::Bid { .. } | Message::Refuse { .. } | Message::Award { .. } => false,
                    Message::Claim { .. } | Message::Go { .. } | Message::Decline { .. } => false,
                    Message::Report { .. } | Message::ReportAck { .. } | Message::Cancel { .. } => false,
                    Message::Floor { .. } | Message::Gap { .. } => false,
                };
                let key = (agent, message.task());
                if self.bids.get(&key).is_some_and(|(round, ..)| is_over(*round)) {
                    self.bids.remove(&key);
                }
            }
            Cause::Event(Event::Input(Input::Contractor(
                contractor::Input::Finished { task, epoch, .. } | contractor::Input::Failed { task, epoch },
            ))) => {
                self.at_work.remove(&(agent, *task, *epoch));
            }
            Cause::Event(Event::Message { .. } | Event::Timer(_) | Event::Input(_)) => {}
        }
    }

    /// Whether the event awards this task to the agent, in answer to its bid and for at least its cost.
    fn is_bound<A: AwardRule, R: Rules>(
        &self,
        agent: AgentId,
        task: TaskId,
        cause: &Cause<'_, Participant<A, R>>,
    ) -> bool {
        let own = self.bids.get(&(agent, task));
        match cause {
            Cause::Event(Event::Message {
                message: Message::Award { task: of, round, bid, price, .. },
                ..
            }) => *of == task && own.is_some_and(|(r, id, cost)| (r, id) == (round, bid) && cost <= price),
            Cause::Event(_) | Cause::Restart => false,
        }
    }

    fn starts<R: Rules>(&mut self, config: &contractor::Config<R>, task: TaskId, epoch: Epoch) {
        let agent = AgentId::from(config.id());
        let mut own = self.at_work.keys().filter(|(worker, ..)| *worker == agent);
        self.over_capacity |= own.any(|(_, of, under)| *of == task && *under != epoch);
        self.at_work.insert((agent, task, epoch), false);
        let busy = self.at_work.keys().filter(|(worker, ..)| *worker == agent).count();
        self.over_capacity |= u32::try_from(busy).is_ok_and(|busy| busy > config.capacity().get());
    }
}

impl<A: AwardRule, R: Rules> History<Participant<A, R>> for Hosts
where
    Participant<A, R>: Value,
{
    fn observe(&mut self, step: &Step<'_, Participant<A, R>>) {
        let Some(contractor) = step.before.contractor() else { return };
        let agent = AgentId::from(step.node);

        // A message about a dropped task ends no bid. A search may skip its refusal, so the record must not depend on it.
        let is_refused = matches!(
            step.cause,
            Cause::Event(Event::Message { message, .. })
                if message.task() < contractor.promises().floor_of(message.task()) && step.before == step.after
        );
        if !is_refused {
            self.ends(agent, contractor.config().manager(), &step.cause);
        }

        for op in step.performed {
            match op {
                Op::Write(Write::Contractor(Promised::Hold { task, .. })) => {
                    self.breaks_word |= !self.is_bound(agent, *task, &step.cause);
                }
                Op::Write(Write::Contractor(Promised::Decline { task, .. })) => {
                    let slots = contractor.config().capacity().get();
                    let has_slot = u32::try_from(contractor.works().count()).is_ok_and(|busy| busy < slots);
                    let could_hold = has_slot && contractor.work(*task).is_none();
                    self.breaks_word |= could_hold && self.is_bound(agent, *task, &step.cause);
                    self.bids.remove(&(agent, *task));
                }
                Op::Send { message: Message::Bid { task, round, bid }, .. } => {
                    self.bids.insert((agent, *task), (*round, bid.id, bid.cost));
                }
                Op::Output(Output::Contractor(Order::Start { task, epoch })) => {
                    self.starts(contractor.config(), *task, *epoch);
                }
                Op::Output(Output::Contractor(Order::Stop { task, epoch })) => {
                    if let Some(stops) = self.at_work.get_mut(&(agent, *task, *epoch)) {
                        *stops = true;
                    }
                }
                Op::Write(_) | Op::Sync | Op::Send { .. } => {}
                Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
            }
        }
    }
}
