//! What the [manager's documentation](althing::contract_net::manager#the-queue) promises. Each promise must hold after each of its steps.

use std::ops::Range;

use althing::NodeId;
use althing::contract_net::ledger::{Event as Change, UnallocatedReason};
use althing::contract_net::manager::Timer;
use althing::contract_net::{Ack, Message, Phase, Ratio, TaskId, Tenure};
use stateright::Property;

use super::QueueHistory;
use super::observer::{Answer, Auction, Observer, doublings, recall_of};
use crate::system::{Scenario, StateOf, System};

/// The guarantee. If a contractor has room for an open task, a timer runs that will bring the two together.
pub const NO_IDLE_WAIT: &str = "no idle wait";
/// An auction waits only for contractors that are not silent. It then awards its task if a bid can win.
pub const NO_WASTED_BID: &str = "no wasted bid";
/// No task is announced or awarded at the expense of an older one. A dead worker's task counts as the oldest.
pub const OLDEST_FIRST: &str = "the oldest task gets the next room";
/// Waiting for a busy or absent contractor uses no round. But a round that nobody wants ends at its deadline.
pub const ONLY_UNWANTED_ROUNDS_END: &str = "exactly the unwanted rounds end";
/// A task is announced only after its dependencies are done, and only to members that can do it and have room.
pub const ASKS_ONLY_WHO_CAN_START: &str = "only contractors that can start are asked";
/// A contractor is neither asked nor chosen while another one has failed less often, and has neither passed nor fallen silent.
pub const FEWEST_FAILURES_FIRST: &str = "the contractor with the fewest failures comes first";
/// Each backoff has its documented length, and nobody who must wait for it is asked.
pub const BACKOFFS_HOLD: &str = "backoffs hold";
/// A contractor that has passed is asked again only after a wait, and each wait is twice as long as the last.
pub const RECALLS_WAIT: &str = "recalls wait longer each time";
/// Neither the floor nor a gap passes a task that may still be awarded. The floor reaches each winner, and all members once the
/// ledger is empty. Each winner is also sent one gap, in round-robin order.
pub const FLOOR_IS_TRUE: &str = "the floor is true and reaches the contractors";
/// The manager forgets a task on request, as soon as it holds no resources and the host has asked to forget its direct dependents.
/// Each step that forgets costs one sync. A former member's account is forgotten on request, unless a task's latest award names it.
pub const FORGETS_IN_TIME: &str = "tasks are forgotten neither early nor late";
/// A contractor is never told something false about its payment.
pub const ACKS_ARE_TRUE: &str = "acknowledgements are true";

pub(super) fn all<S: Scenario<History = QueueHistory>>() -> Vec<Property<System<S>>> {
    let always = Property::<System<S>>::always;

    vec![
        always(NO_IDLE_WAIT, |_, state| holds::<S>(state, no_idle_wait)),
        always(NO_WASTED_BID, |_, state| holds::<S>(state, no_wasted_bid)),
        always(OLDEST_FIRST, |_, state| holds::<S>(state, oldest_first)),
        always(ONLY_UNWANTED_ROUNDS_END, |_, state| holds::<S>(state, only_unwanted_rounds_end)),
        always(ASKS_ONLY_WHO_CAN_START, |_, state| holds::<S>(state, asks_only_who_can_start)),
        always(FEWEST_FAILURES_FIRST, |_, state| holds::<S>(state, fewest_failures_first)),
        always(BACKOFFS_HOLD, |_, state| holds::<S>(state, backoffs_hold)),
        always(RECALLS_WAIT, |_, state| holds::<S>(state, recalls_wait)),
        always(FLOOR_IS_TRUE, |_, state| {
            holds::<S>(state, |seen| floor_is_true(seen) && gaps_are_true(seen))
        }),
        always(FORGETS_IN_TIME, |_, state| holds::<S>(state, forgets_in_time)),
        always(ACKS_ARE_TRUE, |_, state| holds::<S>(state, acks_are_true)),
    ]
}

fn holds<S: Scenario<History = QueueHistory>>(state: &StateOf<S>, invariant: fn(&Observer) -> bool) -> bool {
    super::after_manager_step::<S>(state).is_none_or(invariant)
}

fn no_idle_wait(seen: &Observer) -> bool {
    seen.members().all(|node| {
        // Each running auction that the contractor may win can claim one of its slots.
        let claims_slot = |auction: &&Auction| {
            seen.is_announced(auction.task)
                && auction.answers.contains_key(&node)
                && !auction.has_passed(node)
        };
        let has_spare_slot = seen.auctions.values().filter(claims_slot).count() < seen.free_slots(node);

        let has_timer = |auction: &Auction| {
            seen.is_announced(auction.task)
                || seen.timers.contains(&Timer::Pause(node))
                || auction.has_passed(node) && recall_of(node, &seen.timers).is_some()
        };
        !has_spare_slot
            || seen.auctions.values().all(|auction| has_timer(auction) || !seen.is_turn_of(node, auction))
    })
}

fn no_wasted_bid(seen: &Observer) -> bool {
    let Some(auction) = seen.step.auction.as_ref().filter(|_| seen.step.is_closing) else { return true };

    let can_win = |node| {
        let older = seen
            .possibly_before(auction)
            .filter(|older| seen.can_do(node, older.task) && !older.has_passed(node));
        seen.is_turn_of(node, auction) && older.count() < seen.free_slots(node)
    };
    seen.award().is_some() || !auction.with(Answer::Bid).any(can_win)
}

fn oldest_first(seen: &Observer) -> bool {
    let is_next_for = |node, auction: &Auction| {
        // A silent member may be asked out of turn for a task that others have passed on, so that its reserve can rise.
        let is_probe = seen.silences.contains_key(&node) && auction.with(Answer::Passed).next().is_some();
        is_probe || seen.queued_before(auction, node).next().is_none()
    };
    // A task goes to all contractors with room, but it must be the next one for at least one of them.
    let is_announced_in_turn = |auction: &Auction| {
        let mut receivers = seen.announcements().filter(|(_, other)| other.task == auction.task);

        seen.step.uninterrupted.contains(&Timer::Bids(auction.task))
            || receivers.any(|(node, _)| is_next_for(node, auction))
    };
    let leaves_room =
        |(winner, auction)| seen.queued_before(auction, winner).count() <= seen.free_slots(winner);

    seen.announcements().all(|(node, auction)| auction.has_passed(node) || is_announced_in_turn(auction))
        && seen.award().is_none_or(leaves_room)
}

fn only_unwanted_rounds_end(seen: &Observer) -> bool {
    let must_end = seen.step.auction.as_ref().is_some_and(|auction| {
        let terms = seen.terms(auction.task);
        let can_raise_reserve = terms.escalation != Ratio::ONE && auction.round.get() < terms.rounds.get();

        seen.step.expired == Some(Timer::Bids(auction.task))
            && auction.backoff.is_none()
            && seen.is_unwanted(auction, can_raise_reserve)
    });
    let has_timer = |auction: &Auction| seen.is_announced(auction.task) || auction.backoff.is_some();

    seen.ends_round() == must_end
        && seen.auctions.values().all(|auction| has_timer(auction) || !seen.is_unwanted(auction, false))
}

fn asks_only_who_can_start(seen: &Observer) -> bool {
    let is_done = |task: &TaskId| seen.ledger.task(*task).is_some_and(|record| record.phase == Phase::Done);

    seen.step.sent.iter().all(|&(node, message)| match message {
        Message::Announce { task, .. } => {
            seen.can_do(node, task) && seen.free_slots(node) > 0 && seen.terms(task).after.iter().all(is_done)
        }
        _ => true,
    })
}

fn fewest_failures_first(seen: &Observer) -> bool {
    seen.announcements().chain(seen.award()).all(|(node, auction)| {
        // A bidder may have passed earlier in this round, and then nobody has to wait for it.
        let is_excused =
            |rival| seen.silences.contains_key(&rival) || auction.answers.get(&rival) == Some(&Answer::Bid);
        seen.rivals_of(node, auction).all(is_excused)
    })
}

fn backoffs_hold(seen: &Observer) -> bool {
    let armed = seen.timers.iter().copied().filter(|timer| matches!(timer, Timer::Backoff(..)));
    let due =
        seen.auctions.values().filter_map(|auction| Some(Timer::Backoff(auction.task, auction.backoff?)));

    armed.eq(due) && seen.announcements().all(|(node, auction)| !seen.must_back_off(node, auction))
}

fn recalls_wait(seen: &Observer) -> bool {
    let is_recalled = |node| seen.announcements().any(|(to, auction)| to == node && auction.has_passed(node));
    // The manager may skip a recall if the contractor has already bid, or if the round may be about to end.
    let may_skip = |node, auction: &Auction| match auction.answers.get(&node) {
        Some(Answer::Passed) => seen.is_announced(auction.task) || seen.is_unwanted(auction, true),
        answer => answer == Some(&Answer::Bid),
    };

    seen.members().all(|node| match (seen.step.expired, recall_of(node, &seen.timers)) {
        // One wait follows another, so a recall must have come between them.
        (Some(Timer::Recall(due, last)), Some(next)) if due == node => {
            next == doublings(usize::from(last) + 1)
                && (is_recalled(node) || seen.auctions.values().any(|auction| may_skip(node, auction)))
        }
        (_, Some(_)) if recall_of(node, &seen.step.uninterrupted).is_none() => true,
        _ => !is_recalled(node),
    })
}

fn floor_is_true(seen: &Observer) -> bool {
    let floors = || {
        seen.step.sent.iter().filter_map(|&(to, message)| match message {
            Message::Floor { task } => Some((to, task)),
            _ => None,
        })
    };
    let is_told = |node| {
        seen.floor == TaskId::default() || floors().any(|(to, floor)| to == node && floor >= seen.floor)
    };
    let has_emptied_ledger = seen.forgotten().next().is_some() && seen.ledger.tasks().next().is_none();

    floors().all(|(_, floor)| floor <= seen.lowest_awardable_task())
        && seen.award().is_none_or(|(winner, _)| is_told(winner))
        && (!has_emptied_ledger || seen.members().all(is_told))
}

fn gaps_are_true(seen: &Observer) -> bool {
    let sent = || {
        seen.step.sent.iter().filter_map(|&(to, message)| match message {
            Message::Gap { start, end } => Some((to, start..end)),
            _ => None,
        })
    };
    let is_final = |gap: Range<TaskId>| {
        gap.end <= seen.first_new_task
            && seen.ledger.tasks().all(|(task, _)| !gap.contains(&task) || seen.has_ended(task))
    };
    // A member hears of the next lower gap each time, and of the highest after the lowest.
    let is_told = |node| {
        let gaps = seen.gaps();
        let lower = gaps.iter().rfind(|gap| seen.step.previous_gap.is_some_and(|start| gap.start < start));
        lower.or(gaps.last()).is_none_or(|next| sent().any(|(to, gap)| to == node && gap == *next))
    };

    sent().all(|(_, gap)| is_final(gap)) && seen.award().is_none_or(|(winner, _)| is_told(winner))
}

fn forgets_in_time(seen: &Observer) -> bool {
    let is_requested = |task| seen.to_forget.contains(&task);
    let is_needed = |task| seen.is_stopping(task) || !seen.ledger.dependents(task).all(is_requested);
    let has_account = |node: NodeId| seen.ledger.agent(node.into()).is_some();

    seen.forgotten().all(|task| is_requested(task) && !is_needed(task) && seen.step.syncs == 1)
        && seen.detached().all(is_requested)
        && seen.ledger.tasks().all(|(task, _)| !is_requested(task) || is_needed(task))
        && seen.step.agent_to_forget.is_none_or(|node| has_account(node) == seen.is_named(node))
}

fn acks_are_true(seen: &Observer) -> bool {
    seen.step.sent.iter().all(|&(to, message)| {
        let Message::ReportAck { task, epoch, ack } = message else { return true };
        let Some(record) = seen.ledger.task(task) else { return ack == Ack::Forgotten };

        let is_latest = record.tenure() == Some(Tenure { epoch, agent: to.into() });
        match record.phase {
            Phase::Done if is_latest => ack == Ack::Accepted,
            Phase::Awarded if is_latest => false, // The award is not over.
            _ => ack == Ack::Stale,
        }
    })
}

/// What the manager has done in its latest step.
impl Observer {
    /// The announcements, each with its receiver.
    pub(super) fn announcements(&self) -> impl Iterator<Item = (NodeId, &Auction)> {
        self.step.sent.iter().filter_map(|(to, message)| match message {
            Message::Announce { task, .. } => Some((*to, self.auctions.get(task)?)),
            _ => None,
        })
    }

    /// The winner and the auction, if a task was awarded.
    pub(super) fn award(&self) -> Option<(NodeId, &Auction)> {
        self.step.changes.iter().find_map(|change| match change {
            Change::Awarded { tenure, .. } => Some((tenure.agent.node(), self.step.auction.as_ref()?)),
            _ => None,
        })
    }

    pub(super) fn forgotten(&self) -> impl Iterator<Item = TaskId> {
        self.step.changes.iter().filter_map(|change| match change {
            Change::Forgotten { task } => Some(*task),
            _ => None,
        })
    }

    /// The tasks that have let go of their dependencies.
    pub(super) fn detached(&self) -> impl Iterator<Item = TaskId> {
        self.step.changes.iter().filter_map(|change| match change {
            Change::Detached { task } => Some(*task),
            _ => None,
        })
    }

    pub(super) fn ends_round(&self) -> bool {
        self.step.changes.iter().any(|change| match change {
            Change::Unallocated { reason, .. } => !matches!(reason, UnallocatedReason::Dependency(_)),
            _ => matches!(change, Change::Reannounced { .. }),
        })
    }
}
