//! Checks that contractors drop only those promises that nobody needs any more.

use crate::contract_net::award::AwardRule;
use crate::contract_net::contractor;
use crate::contract_net::ids::TaskId;
use crate::contract_net::ledger::Phase;
use crate::contract_net::message::Message;
use crate::contract_net::participant::{Participant, Write};
use crate::contract_net::rules::Rules;
use crate::observe::Step;
use crate::outbox::Op;

/// When the manager sends a floor or a gap, its disk shows that no task below the floor or in the gap can be awarded again: each has
/// ended, and none can be created.
pub fn floor_is_final<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>) -> bool {
    step.sends().all(|(disk, _, message)| {
        let dropped = if let Message::Floor { task } = *message {
            TaskId::default()..task
        } else if let Message::Gap { start, end } = *message {
            start..end
        } else {
            return true;
        };
        let is_closed = disk
            .ledger
            .highest_forgotten()
            .is_some_and(|highest| dropped.end.get().saturating_sub(1) <= highest.get());

        let mut tasks = disk.ledger.tasks().filter(|(task, _)| dropped.contains(task));
        is_closed
            && tasks
                .all(|(_, task)| matches!(task.phase, Phase::Done | Phase::Cancelled | Phase::Unallocated(_)))
    })
}

/// A contractor drops a promise only if it is settled, and its host has stopped the work.
pub fn drops_only_settled<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>) -> bool {
    let Some(before) = step.before.contractor() else { return true };
    step.performed.iter().all(|op| {
        let Op::Write(Write::Contractor(write)) = op else { return true };
        let range = if let contractor::Write::Floor(floor) = *write {
            TaskId::default()..floor
        } else if let contractor::Write::Gap { start, end } = *write {
            start..end
        } else {
            return true;
        };

        let mut dropped = before.promises().iter().filter(|(task, _)| range.contains(task));
        dropped.all(|(task, promise)| promise.settled && before.work(task).is_none())
    })
}
