//! Talks to each [`JobContractor`](crate::contract_net::jobs::JobContractor), through auctions of the inner manager.
//!
//! Such a contractor takes the number of an announcement as its token, and ignores those below its latest. So each offer needs
//! a new attempt, which only contractors share that are asked in the same step.

use alloc::vec::Vec;
use core::num::NonZeroU32;

use super::JobManager;
use super::attempts::terms;
use crate::capabilities::Capabilities;
use crate::contract_net::award::Choice;
use crate::contract_net::jobs::market::Place;
use crate::contract_net::jobs::{ManagerOutput, Rules};
use crate::contract_net::{self as net, Bid, TaskId, manager};
use crate::machine::Event;
use crate::node::NodeId;
use crate::outbox::Outbox;

/// An offer, and the attempt under which it was announced.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Call {
    pub(super) attempt: TaskId,
    place: Place,
}

impl<R: Rules> JobManager<R> {
    pub(super) fn join(&mut self, node: NodeId, capacity: NonZeroU32, out: &mut Outbox<Self>) {
        let known = self.inner.ledger().agent(node.into()).copied();
        if node == self.inner.id() || known.is_some_and(|it| it.is_member && it.capacity == capacity) {
            return;
        }
        // With another capacity, it has restarted, and has forgotten its announcement.
        self.dismiss(node, out);
        self.drive(
            Event::Input(manager::Input::Join { node, capabilities: Capabilities::NONE, capacity }),
            out,
        );
        self.market.add(node, known.is_none(), None);
        self.market.resume(node, capacity.get(), None, self.load(node));
    }

    /// No auction waits for this contractor until it greets again.
    pub(super) fn dismiss(&mut self, node: NodeId, out: &mut Outbox<Self>) {
        self.drive(Event::Input(manager::Input::Leave(node)), out);
        self.market.suspend(node);
        self.send_notices(out);
    }

    pub(super) fn announce(&mut self, place: Place, nodes: &[NodeId], out: &mut Outbox<Self>) {
        let Some(attempt) = self.begin_attempt(place, self.timing, out) else { return };
        self.calls.extend(nodes.iter().map(|node| (*node, Call { attempt, place })));
        self.drive(Event::Input(manager::Input::Create { task: attempt, terms: terms() }), out);
        self.with_inner(out, |inner, ops| inner.announce(attempt, nodes, ops));
    }

    pub(super) fn receive(&mut self, from: NodeId, message: net::Message, out: &mut Outbox<Self>) {
        let attempt = message.task();
        if matches!(message, net::Message::Bid { .. } | net::Message::Refuse { .. }) {
            return self.take_answer(from, message, out);
        }
        if !matches!(message, net::Message::Claim { .. }) || !self.is_withdrawn(attempt) {
            self.drive(Event::Message { from, message }, out);
            self.settle(attempt, out);
        }
    }

    fn take_answer(&mut self, from: NodeId, message: net::Message, out: &mut Outbox<Self>) {
        let attempt = message.task();
        let Some(call) = self.calls.get(&from).copied().filter(|call| call.attempt == attempt) else {
            return;
        };
        if self.bid(attempt, from).is_some() {
            return;
        }
        if matches!(message, net::Message::Refuse { busy: true, .. }) {
            // It is still stopping other work, and would refuse the complete backlog. It joins again when it has room.
            return self.dismiss(from, out);
        }
        self.drive(Event::Message { from, message }, out);
        if let Some(bid) = self.bid(attempt, from) {
            self.market.answer(from, call.place, Some(bid.cost), self.rules());
        } else if matches!(message, net::Message::Refuse { .. }) {
            self.market.answer(from, call.place, None, self.rules());
            self.end_call(from, out);
        }
    }

    /// Otherwise, every auction would wait for a dead contractor. A live one joins again, and goes on with the next job, in
    /// case that it cannot bid for this one in time.
    pub(super) fn end_bidding(&mut self, attempt: TaskId, out: &mut Outbox<Self>) {
        let calls = self
            .calls
            .iter()
            .filter(|(node, it)| it.attempt == attempt && self.bid(attempt, **node).is_none());
        for (node, place) in calls.map(|(node, call)| (*node, call.place)).collect::<Vec<_>>() {
            self.news.push(ManagerOutput::Unanswered(node));
            self.market.answer(node, place, None, self.rules());
            self.dismiss(node, out);
            self.end_call(node, out);
        }
    }

    /// Returns the attempt, unless the award is refused.
    pub(super) fn award_call(&mut self, node: NodeId, out: &mut Outbox<Self>) -> Option<TaskId> {
        let attempt = self.calls.get(&node)?.attempt;
        let bid = self.bid(attempt, node)?;
        if !self.admit(attempt) {
            return None;
        }
        let choice = Choice { agent: node.into(), bid: bid.id, price: bid.cost };
        self.with_inner(out, |inner, ops| inner.award_choice(attempt, choice, ops));
        self.tenure(attempt)?;
        self.calls.remove(&node);
        Some(attempt)
    }

    /// An auction ends with the last of its offers.
    pub(super) fn end_call(&mut self, node: NodeId, out: &mut Outbox<Self>) {
        if let Some(Call { attempt, .. }) = self.calls.remove(&node)
            && self.calls.values().all(|call| call.attempt != attempt)
        {
            self.close_auction(attempt, out);
        }
    }

    /// Ends the attempt's auction without an award, if it is open.
    pub(super) fn close_auction(&mut self, attempt: TaskId, out: &mut Outbox<Self>) {
        if let Some(auction) = self.inner.auction(attempt) {
            let event = if self.is_withdrawn(attempt) || auction.bids().next().is_some() {
                Event::Input(manager::Input::Cancel(attempt))
            } else {
                Event::Timer(manager::Timer::Bids(attempt))
            };
            self.drive(event, out);
        }
        self.settle(attempt, out);
    }

    fn bid(&self, attempt: TaskId, node: NodeId) -> Option<Bid> {
        self.inner.auction(attempt)?.bids().find(|(bidder, _)| *bidder == node).map(|(_, bid)| *bid)
    }
}
