//! Answers announcements and bids for tasks (Smith 1980, 3; state table, contractor, Idle to Bid).

use crate::contract_net::contractor::{Contractor, Output, Timer};
use crate::contract_net::ids::{Round, TaskId};
use crate::contract_net::message::{Bid, Message, Offer};
use crate::contract_net::refusal::Refusal;
use crate::contract_net::rules::{BidTerms, Rules};
use crate::outbox::Effects;
use crate::relabel::Relabel;

/// An announcement, with the contractor's bid.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub struct Call {
    /// The round.
    pub round: Round,
    /// Whether it is safe to begin the task twice.
    pub idempotent: bool,
    /// The bid, until it expires; `None` while the host decides.
    pub bid: Option<Bid>,
}

impl Call {
    /// What an award must match.
    pub(super) fn bid_terms(&self) -> Option<BidTerms> {
        let Bid { id, cost, .. } = self.bid?;
        Some(BidTerms { round: self.round, bid: id, amount: cost })
    }
}

impl<R: Rules> Contractor<R> {
    /// Handles an Announce and asks the host for a bid. If the contractor has already bid in this round, it
    /// renews the bid, because the first message may have been lost, or the task has waited in the queue.
    pub(super) fn answer_announcement(
        &mut self,
        task: TaskId,
        round: Round,
        offer: Offer,
        out: &mut impl Effects<Self>,
    ) {
        match self.calls.get(task) {
            Some(call) if round < call.round => {
                let refusal = Refusal::Round { task, said: round, current: call.round };
                return out.output(Output::Refused(refusal));
            }
            Some(&Call { round: known, bid: Some(bid), .. }) if known == round => {
                out.arm(Timer::Bid(task));
                return self.tell_manager(Message::Bid { task, round, bid }, out);
            }
            Some(call) if call.round == round => return,
            Some(call) if call.bid.is_some() => out.disarm(Timer::Bid(task)),
            Some(_) | None => {}
        }
        if self.has_slot() {
            self.calls.insert(task, Call { round, idempotent: offer.idempotent, bid: None });
            out.output(Output::Asked { task, round, offer });
        } else {
            self.calls.remove(task);
            self.tell_manager(Message::Refuse { task, round, busy: true }, out);
        }
    }

    /// Sends the host's bid. An award that arrives after the bid has expired is declined.
    pub(super) fn send_bid(&mut self, task: TaskId, round: Round, bid: Bid, out: &mut impl Effects<Self>) {
        match self.calls.get_mut(task) {
            Some(call) if call.round == round && call.bid.is_none() => call.bid = Some(bid),
            Some(_) | None => return out.output(Output::Refused(Refusal::NotAsked { task, round })),
        }
        out.arm(Timer::Bid(task));
        self.tell_manager(Message::Bid { task, round, bid }, out);
    }

    /// Handles a host that does not want to bid.
    pub(super) fn refuse_to_bid(&mut self, task: TaskId, round: Round, out: &mut impl Effects<Self>) {
        match self.calls.get(task) {
            Some(call) if call.round == round && call.bid.is_none() => {
                self.calls.remove(task);
                self.tell_manager(Message::Refuse { task, round, busy: false }, out);
            }
            Some(_) | None => out.output(Output::Refused(Refusal::NotAsked { task, round })),
        }
    }

    /// Handles a Reject.
    pub(super) fn drop_rejected_bid(&mut self, task: TaskId, round: Round, out: &mut impl Effects<Self>) {
        if self.calls.get(task).is_some_and(|call| call.round == round) {
            self.forget_call(task, out);
        }
    }

    /// Drops a bid whose timer has expired.
    pub(super) fn bid_expires(&mut self, task: TaskId) {
        if self.calls.get(task).is_some_and(|call| call.bid.is_some()) {
            self.calls.remove(task);
        }
    }

    pub(super) fn forget_call(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        if self.calls.remove(task).is_some_and(|call| call.bid.is_some()) {
            out.disarm(Timer::Bid(task));
        }
    }
}
