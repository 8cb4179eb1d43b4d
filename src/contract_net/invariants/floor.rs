//! Checks that contractors drop only those promises that nobody needs any more.

use crate::contract_net::award::AwardRule;
use crate::contract_net::contractor;
use crate::contract_net::ledger::Phase;
use crate::contract_net::message::Message;
use crate::contract_net::participant::{Participant, Write};
use crate::contract_net::rules::Rules;
use crate::observe::Step;
use crate::outbox::Op;

/// When the manager sends a floor, its disk shows that no lower task can be awarded again: each has ended, and none can be created.
pub fn floor_is_final<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>) -> bool {
    step.sends().all(|(disk, _, message)| {
        let Message::Floor { task: floor } = *message else { return true };
        let is_closed = disk
            .ledger
            .highest_forgotten()
            .is_some_and(|highest| floor.get().saturating_sub(1) <= highest.get());

        let mut lower = disk.ledger.tasks().filter(|(task, _)| *task < floor);
        is_closed
            && lower
                .all(|(_, task)| matches!(task.phase, Phase::Done | Phase::Cancelled | Phase::Unallocated(_)))
    })
}

/// A contractor drops a promise only if it is settled, and its host has stopped the work.
pub fn drops_only_settled<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>) -> bool {
    let Some(before) = step.before.contractor() else { return true };
    step.performed.iter().all(|op| {
        let Op::Write(Write::Contractor(contractor::Write::Floor(floor))) = op else { return true };
        let mut dropped = before.promises().iter().filter(|(task, _)| task < floor);
        dropped.all(|(task, promise)| promise.settled && before.work(task).is_none())
    })
}
