//! A manager that starts with a new ledger, while a contractor still has a result from an earlier one.
//!
//! The earlier manager is not a node. A prologue gives the contractor the messages that it would have sent.

use althing::Capabilities;
use althing::contract_net::award::Pricing;
use althing::contract_net::ledger::{Command, Phase};
use althing::contract_net::participant::{Participant, Write};
use althing::contract_net::{
    Bid, BidId, Claim, Digest, Epoch, Message, Money, Offer, Outcome, Round, Rules, TaskId, contractor,
};
use althing::machine::Event;
use althing::observe::Step;
use althing::outbox::Op;

use althing_check::{Cluster, Scene};

use super::{Bounds, MANAGER, Node, Past, node};

const CONTRACTOR: u8 = 1;

/// The new ledger uses this task number again.
const TASK: TaskId = TaskId::new(1);
const OLD_EPOCH: Epoch = Epoch::new(1);
/// No work under the new ledger has this result.
const OLD_RESULT: Digest = Digest::new(2);

/// The epoch of each task's first award.
pub(super) fn first_epoch(bounds: &Bounds) -> Epoch {
    Epoch::new(if bounds.new_ledger { OLD_EPOCH.get() + 1 } else { 1 })
}

/// Adds the old result, the invariant and its witness.
pub(super) fn add<R: Rules>(cluster: Cluster<Node<R>, Past>) -> Cluster<Node<R>, Past> {
    cluster
        .prologue(old_award().map(|event| (node(CONTRACTOR), event)))
        .each_step("NoOldResult", accepts_no_old_result)
        .sometimes("an old result is reported while its contractor has the new award", is_at_risk)
}

/// The events that take the contractor from an announcement to a result that is never acknowledged.
fn old_award<R: Rules>() -> [Event<Node<R>>; 5] {
    let round = Round::new(1);
    let price = Money::new(1);
    let offer =
        Offer { needs: Capabilities::NONE, reserve: price, pricing: Pricing::AsBid, idempotent: false };
    let bid = Bid { id: BidId::new(1), cost: price, capability_match: 0, time_estimate: 0 };
    let from_manager = |message| Event::Message { from: node(MANAGER), message };

    [
        from_manager(Message::Announce { task: TASK, round, offer }),
        Event::Input(contractor::Input::Bid { task: TASK, round, bid }.into()),
        from_manager(Message::Award { task: TASK, epoch: OLD_EPOCH, round, bid: bid.id, price }),
        from_manager(Message::Go { task: TASK, epoch: OLD_EPOCH, claim: Claim { start: 0, number: 1 } }),
        Event::Input(contractor::Input::Finished { task: TASK, epoch: OLD_EPOCH, result: OLD_RESULT }.into()),
    ]
}

fn accepts_no_old_result<R: Rules>(step: &Step<'_, Node<R>>) -> bool {
    let accepts_old_result = |op: &Op<Node<R>>| {
        matches!(op, Op::Write(Write::Manager(Command::Accept { result: OLD_RESULT, .. })))
    };
    !step.performed.iter().any(accepts_old_result)
}

/// Whether only the epoch tells the old report from one that the manager waits for.
fn is_at_risk<R: Rules>(view: &Scene<'_, Node<R>, Past>) -> bool {
    let task = view.machines().find_map(Participant::manager).and_then(|manager| manager.ledger().task(TASK));
    let tenure = task.filter(|task| task.phase == Phase::Awarded).and_then(|task| task.tenure());
    let is_old_report =
        |message: &Message| matches!(message, Message::Report { outcome: Outcome::Done(OLD_RESULT), .. });

    tenure.is_some_and(|tenure| tenure.agent.node() == node(CONTRACTOR)) && view.messages().any(is_old_report)
}
