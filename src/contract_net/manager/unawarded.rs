//! Decides what happens to a task that no bid has won: it waits in the queue, counts down to its bid deadline, or ends
//! its round. The state table calls this event "close".

use alloc::vec::Vec;

use crate::contract_net::award::AwardRule;
use crate::contract_net::ids::TaskId;
use crate::contract_net::manager::auction::Stage;
use crate::contract_net::manager::{Manager, Timer};
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::outbox::Effects;

/// The event after which the manager reviews a round.
#[derive(Clone, Copy)]
pub(super) enum Trigger {
    /// The round has begun, its backoff has ended, or a member has left.
    Change,
    /// The answers are in, and no bid has won.
    Answers,
    /// The bid deadline has passed, and no bid has won.
    Deadline,
}

/// Whether some contractor may still take the task in this round.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Outlook {
    /// A contractor may take the task once it has room or its turn.
    Awaited,
    /// No member can do the task, or one that can has not answered. The task waits for it, or for a new member.
    Absent,
    /// All members that can do the task have passed or bid above the reserve. If the reserve can rise, some may be silent instead.
    Unwanted,
}

/// What the manager does with the round.
#[derive(Clone, Copy, PartialEq)]
enum Next {
    /// The task waits in the queue, without [`Timer::Bids`].
    Wait,
    /// [`Timer::Bids`] starts, or keeps running.
    CountDown,
    /// The next round begins, or the task is given up.
    EndRound,
}

/// Decides the round's next step.
fn next(trigger: Trigger, stage: Stage, outlook: Outlook, is_backing_off: bool) -> Next {
    match (trigger, stage) {
        // The contractors that were asked can still answer.
        (Trigger::Change, Stage::Open) => Next::CountDown,
        // Waiting for room or for an absent contractor uses no round and no write.
        (_, _) if outlook != Outlook::Unwanted => Next::Wait,
        // A round never ends before its bid deadline, even if everybody passes at once.
        (Trigger::Answers, Stage::Open) => Next::CountDown,
        // The end of the backoff triggers another review.
        (_, _) if is_backing_off => Next::Wait,
        (Trigger::Change | Trigger::Answers, Stage::Queued) => Next::CountDown,
        (Trigger::Deadline, _) => Next::EndRound,
    }
}

impl<A: AwardRule, R: Rules> Manager<A, R> {
    /// Closes an auction that has no winner, because all answers are in or the bid deadline has passed.
    pub(super) fn close_without_award(
        &mut self,
        task: TaskId,
        trigger: Trigger,
        out: &mut impl Effects<Self>,
    ) {
        self.put_back(task);
        self.review_round(task, trigger, out);
    }

    /// Applies [`next`] to the task's round.
    pub(super) fn review_round(&mut self, task: TaskId, trigger: Trigger, out: &mut impl Effects<Self>) {
        let view = self.config.view(&self.ledger, &self.kept);
        // With the published rules, every open task has an auction. A mutant's rules may break that.
        let Some(auction) = self.auctions.get_mut(&task) else { return };
        let outlook = self.queue.outlook(task, auction, view);

        match (next(trigger, auction.stage, outlook, auction.backoff().is_some()), auction.stage) {
            (Next::EndRound, _) => return self.end_round(task, out),
            (Next::Wait, Stage::Open) => {
                auction.stage = Stage::Queued;
                out.disarm(Timer::Bids(task));
            }
            (Next::CountDown, Stage::Queued) => {
                auction.stage = Stage::Open;
                out.arm(Timer::Bids(task));
            }
            (Next::Wait, Stage::Queued) | (Next::CountDown, Stage::Open) => {}
        }

        if outlook != Outlook::Awaited {
            self.queue.note_unwanted(task, view);
        }
        if outlook == Outlook::Absent && matches!(trigger, Trigger::Deadline) {
            self.queue.note_missed_deadline(task);
        }
    }

    /// Puts a task without a winner back in the queue. Its bids would expire while it waits, so the bidders must bid again.
    ///
    /// The bidders get their Reject only when the round ends. A Reject that is sent now could arrive after the next
    /// announcement of this round, and cancel the new bid.
    fn put_back(&mut self, task: TaskId) {
        let (Some(auction), Some(known)) = (self.auctions.get(&task), self.ledger.task(task)) else { return };
        let willing = auction.bids().filter(|(_, bid)| self.rules().is_affordable(bid.cost, known.reserve));

        // If a bidder was eligible and the award rule still did not choose it, asking it again would change nothing.
        let could_have_won =
            |node: &NodeId| self.may_start(task, known) && self.may_win(task, known, (*node).into());
        let (unchosen, lapsed): (Vec<_>, Vec<_>) = willing.map(|(node, _)| node).partition(could_have_won);

        self.queue.put_back(task, &lapsed, &unchosen);
        if let Some(auction) = self.auctions.get_mut(&task) {
            auction.lapse(&lapsed);
        }
    }
}
