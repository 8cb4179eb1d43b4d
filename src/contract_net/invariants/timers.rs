//! Checks that a participant has a timer for everything that it waits for.

use crate::contract_net::award::AwardRule;
use crate::contract_net::contractor::{self, Contractor};
use crate::contract_net::ids::{Claim, TaskId};
use crate::contract_net::ledger::{Phase, Task};
use crate::contract_net::manager::{self, Manager};
use crate::contract_net::participant::{Participant, Timer};
use crate::contract_net::rules::Rules;

/// Every timer runs that a participant needs, according to the tables of the [manager](crate::contract_net::manager#timers) and
/// the [`contractor`]. Otherwise, it would wait forever for something that is lost.
///
/// An open task needs no timer of its own while it waits for a full or paused member, for a member that can do it to join, or for
/// another task.
pub fn timers_run<A: AwardRule, R: Rules>(participant: &Participant<A, R>, running: &[Timer]) -> bool {
    match participant {
        Participant::Manager(manager) => of_manager(manager, running),
        Participant::Contractor(contractor) => of_contractor(contractor, running),
    }
}

fn of_manager<A: AwardRule, R: Rules>(manager: &Manager<A, R>, running: &[Timer]) -> bool {
    let runs = |timer: manager::Timer| running.contains(&timer.into());
    let mut nodes = manager.ledger().agents().map(|(agent, _)| agent.node());
    let waits_end = nodes.all(|node| {
        let pause = manager.is_paused(node).then_some(manager::Timer::Pause(node));
        let recall = manager.recall(node).map(|doublings| manager::Timer::Recall(node, doublings));
        pause.into_iter().chain(recall).all(runs)
    });

    waits_end
        && manager.ledger().tasks().all(|(id, task)| match task.phase {
            Phase::Bidding => manager.auction(id).is_some_and(|auction| {
                let backoff = auction.backoff().map(|doublings| manager::Timer::Backoff(id, doublings));
                let bids = auction.is_running().then_some(manager::Timer::Bids(id));
                let has_timer = backoff.is_some() || bids.is_some();
                backoff.into_iter().chain(bids).all(runs)
                    && (has_timer || may_wait(manager, id, task, running))
            }),
            Phase::Awarded => manager.lease(id).is_some_and(|claim| {
                let repeats = claim != Claim::default() || runs(manager::Timer::Resend(id));
                repeats && runs(manager::Timer::Lease(id, task.epoch, claim))
            }),
            Phase::Cancelled => !manager.is_stopping(id) || runs(manager::Timer::Stopping(id)),
            Phase::Waiting { .. } | Phase::Done | Phase::Unallocated(_) => true,
        })
}

/// Whether something else will wake this open task. Only the ledger and the timers count, and not what the queue believes.
fn may_wait<A: AwardRule, R: Rules>(
    manager: &Manager<A, R>,
    id: TaskId,
    task: &Task,
    running: &[Timer],
) -> bool {
    let runs = |timer: manager::Timer| running.contains(&timer.into());
    let ledger = manager.ledger();

    let members = ledger.agents().filter(|(id, agent)| agent.is_member && id.node() != manager.id());
    let mut able = members.filter(|(_, agent)| agent.capabilities.covers(task.terms.needs)).peekable();
    if able.peek().is_none() {
        return true;
    }

    let waits_for_member = able.any(|(member, agent)| {
        // Each announced task may hold one of the member's free slots.
        let announced = ledger.tasks().filter(|(other, known)| {
            runs(manager::Timer::Bids(*other)) && agent.capabilities.covers(known.terms.needs)
        });
        let free = agent.capacity.get().saturating_sub(agent.load);
        usize::try_from(free).is_ok_and(|free| free <= announced.count())
            || runs(manager::Timer::Pause(member.node()))
    });

    let waits_for_thing = ledger.tasks().any(|(other, known)| {
        let may_have_things =
            matches!(known.phase, Phase::Bidding | Phase::Awarded) || runs(manager::Timer::Stopping(other));
        other != id && may_have_things && !known.terms.touches.is_disjoint(&task.terms.touches)
    });
    waits_for_member || waits_for_thing
}

fn of_contractor<R: Rules>(contractor: &Contractor<R>, running: &[Timer]) -> bool {
    let runs = |timer: contractor::Timer| running.contains(&timer.into());
    let reports = |promise: &contractor::Promise| promise.outcome.is_some() && !promise.settled;

    contractor.calls().all(|(task, call)| call.bid.is_none() || runs(contractor::Timer::Bid(task)))
        && contractor.works().filter(|(_, work)| !work.stopping).all(|(task, work)| {
            let mut leases = work.pending.into_iter().chain(work.granted);
            runs(contractor::Timer::Claim(task))
                && leases.all(|claim| runs(contractor::Timer::Lease(task, claim)))
        })
        && contractor
            .promises()
            .iter()
            .all(|(task, promise)| !reports(promise) || runs(contractor::Timer::Report(task)))
}
