//! The promises of a contractor that one step or one state can show.

use althing::clock::Timing;
use althing::contract_net::contractor::Timer::{Bid, Claim, Lease};
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, Message, Timer};
use althing::contract_net::message::Pricing;
use althing::contract_net::{self as net, Digest, Money, Offer, Outcome, Round, TaskId};
use althing::observe::Step;
use althing::{Capabilities, Event, Machine, NodeId};
use althing_check::Cell;

use crate::effects::{STRANGER, event, has_write, outputs, sent, try_restart, try_step};
use crate::jobs::worker::Worker;
use crate::jobs::{Bounds, Node};

/// The contractor before and after an event that no crash has interrupted.
fn handled<'a>(step: &Step<'a, Node>) -> Option<(&'a Worker, &'a Event<Node>, &'a Worker)> {
    Some((step.before.as_contractor()?, event(step).filter(|_| !step.crashed)?, step.after.as_contractor()?))
}

/// If this event reports the end of some work, returns its attempt and its result.
fn answer(event: &Event<Node>) -> Option<(TaskId, Option<&str>)> {
    match event {
        Event::Input(Node::Contractor(ContractorInput::Ended(attempt, result))) => {
            Some((*attempt, result.as_deref()))
        }
        Event::Input(Node::Contractor(ContractorInput::Stopping(attempt, result))) => {
            Some((*attempt, Some(result)))
        }
        _ => None,
    }
}

/// Whether the manager says that this attempt is over.
fn settles(event: &Event<Node>, attempt: TaskId) -> bool {
    matches!(event, Event::Message { message: Message::Net(net::Message::ReportAck { task, .. }), .. } if *task == attempt)
}

fn has_result(worker: &Worker, attempt: TaskId) -> bool {
    worker
        .inner
        .contractor()
        .promises()
        .get(attempt)
        .is_some_and(|it| matches!(it.outcome, Some(Outcome::Done(_))))
}

fn has_room(worker: &Worker) -> bool {
    let contractor = worker.inner.contractor();
    contractor.works().count() < contractor.config().capacity().get() as usize
}

/// A result is sent if and only if its lease still runs, and says whether threads are left. Any answer frees the slot.
pub(super) fn only_leased_work_counts(step: &Step<'_, Node>) -> bool {
    let Some((before, event, after)) = handled(step) else { return true };
    let Some((attempt, result)) = answer(event) else { return true };
    let has_threads = matches!(event, Event::Input(Node::Contractor(ContractorInput::Stopping(..))));
    let expected =
        result.filter(|_| before.executing().contains(&attempt)).map(|result| (result, has_threads));
    let reported = sent(step.performed).filter_map(|(_, message)| match message {
        Message::Result(net::Message::Report { outcome: Outcome::Done(digest), .. }, result) => {
            Some((&**result, *digest != Digest::default()))
        }
        _ => None,
    });
    reported.eq(expected) && after.inner.contractor().work(attempt).is_none()
}

/// Each report of success carries its result, which stays on the disk until the manager has answered.
pub(super) fn results_wait(step: &Step<'_, Node>) -> bool {
    let are_complete = sent(step.performed).all(|(_, message)| match message {
        Message::Result(net::Message::Report { task, outcome: Outcome::Done(_), .. }, result) => {
            **result == task.to_string()
        }
        Message::Result(..) | Message::Net(net::Message::Report { outcome: Outcome::Done(_), .. }) => false,
        _ => true,
    });
    are_complete
        && handled(step).is_none_or(|(before, event, after)| {
            let mut attempts =
                before.inner.contractor().promises().iter().filter(|(id, _)| has_result(before, *id));
            attempts.all(|(id, _)| {
                let is_due = *event == Event::Timer(Node::Contractor(Timer::Report(id)));
                has_result(after, id) != settles(event, id)
                    && (!is_due || sent(step.performed).next().is_some())
            })
        })
}

pub(super) fn restart_keeps_results(cell: &Cell<Node>) -> bool {
    let Node::Contractor(before) = &cell.machine else { return true };
    try_restart::<Node>(&cell.config, &cell.disk).as_contractor().is_some_and(|after| {
        let mut attempts = before.inner.contractor().promises().iter();
        attempts.all(|(id, _)| has_result(after, id) == has_result(before, id))
    })
}

/// Work is stopped exactly when its lease ends, or the manager says that its award is over.
pub(super) fn work_stops_for_cause(step: &Step<'_, Node>) -> bool {
    let Some((before, event, after)) = handled(step) else { return true };
    let ends = |attempt: &TaskId| {
        settles(event, *attempt)
            || before.inner.lease(*attempt).is_some_and(|it| *event == Event::Timer(Node::Contractor(it)))
    };
    let stopped = outputs(step.performed).filter_map(|output| match output {
        Node::Contractor(ContractorOutput::Stop(attempt)) => Some(*attempt),
        _ => None,
    });
    let has_answered = |attempt: &TaskId| answer(event).is_some_and(|(id, _)| id == *attempt);
    stopped.eq(before.executing().into_iter().filter(ends))
        && before
            .executing()
            .iter()
            .all(|it| after.executing().contains(it) != (ends(it) || has_answered(it)))
}

/// A contractor with room asks its application about each new announcement, passes on the answer, and honours its bid.
pub(super) fn bids_are_faithful(step: &Step<'_, Node>) -> bool {
    let Some((before, event, after)) = handled(step) else { return true };
    let known = before.inner.contractor();
    let messages: Vec<_> = sent(step.performed).map(|(_, message)| message).collect();
    match event {
        Event::Message { message: Message::Announce(call, _, task), .. } => {
            let attempt = call.task();
            let told: Vec<_> = outputs(step.performed).collect();
            if is_outdated(before, attempt) || known.promises().get(attempt).is_some() {
                before == after && messages.is_empty()
            } else if known.call(attempt).is_some() {
                before == after && told.is_empty()
            } else if has_room(before) {
                told == [&Node::Contractor(ContractorOutput::Asked(attempt, task.clone()))]
            } else {
                matches!(messages[..], [Message::Net(net::Message::Refuse { busy: true, .. })])
            }
        }
        Event::Input(Node::Contractor(ContractorInput::Bid(attempt, cost)))
            if known.call(*attempt).is_some() =>
        {
            match messages[..] {
                [Message::Net(net::Message::Bid { task, bid, .. })] => {
                    task == attempt && Some(bid.cost) == *cost
                }
                [Message::Net(net::Message::Refuse { task, busy: false, .. })] => {
                    task == attempt && cost.is_none()
                }
                _ => false,
            }
        }
        Event::Message { message: Message::Net(net::Message::Award { task, price, .. }), .. } => {
            let stands = has_room(before)
                && known.call(*task).and_then(|call| call.bid).is_some_and(|bid| bid.cost == *price);
            !stands || after.inner.contractor().work(*task).is_some()
        }
        _ => true,
    }
}

/// A contractor greets at its start and then regularly, unless it has no room or its application owes a bid.
pub(super) fn idle_contractors_greet(step: &Step<'_, Node>, bounds: Bounds) -> bool {
    let Some(after) = step.after.as_contractor().filter(|_| !step.crashed) else { return true };
    let contractor = after.inner.contractor();
    let is_due = event(step).is_none_or(|it| *it == Event::Timer(Node::Contractor(Timer::Hello)));
    let is_idle = has_room(after) && contractor.calls().all(|(_, call)| call.bid.is_some());
    let greeting = Message::Hello(contractor.config().capacity());
    let greetings = sent(step.performed).filter(|(_, it)| matches!(it, Message::Hello(_)));
    bounds.newcomer && event(step).is_none()
        || greetings.eq((is_due && is_idle).then_some((NodeId::default(), &greeting)))
}

/// The timers that run are exactly those that bids, leases and reports need.
pub(super) fn timers_run(cell: &Cell<Node>) -> bool {
    let Node::Contractor(Worker { inner: it, .. }) = &cell.machine else { return true };
    let contractor = it.contractor();
    let mut needed: Vec<_> = contractor.calls().filter_map(|(id, call)| call.bid.map(|_| Bid(id))).collect();
    for (id, work) in contractor.works().filter(|(_, work)| !work.stopping) {
        needed.push(Claim(id));
        needed.extend(work.granted.into_iter().chain(work.pending).map(|claim| Lease(id, claim)));
    }
    let unsettled = contractor.promises().iter().filter(|(_, it)| it.outcome.is_some() && !it.settled);
    needed.extend(unsettled.map(|(id, _)| net::contractor::Timer::Report(id)));
    needed.sort_unstable();
    let running = cell.timers.iter().filter_map(|timer| match *timer {
        Node::Contractor(Timer::Contractor(timer, _)) => Some(timer),
        Node::Contractor(Timer::Report(id)) => Some(net::contractor::Timer::Report(id)),
        _ => None,
    });
    let runs = |timer| cell.timers.contains(&Node::Contractor(timer));
    running.eq(needed)
        && runs(Timer::Hello)
        && contractor.works().all(|(id, work)| it.lease(id).map(runs) == work.executing.then_some(true))
}

/// A contractor keeps nothing of an attempt that is over, in memory or on its disk.
pub(super) fn attempts_are_forgotten(cell: &Cell<Node>) -> bool {
    let Node::Contractor(worker @ Worker { inner: it, .. }) = &cell.machine else { return true };
    let contractor = it.contractor();
    if !worker.is_idle() {
        return contractor.promises().iter().all(|(id, it)| !it.settled || contractor.work(id).is_some());
    }
    let Node::Contractor(restarted) = try_restart::<Node>(&cell.config, &cell.disk) else { return false };
    let disk = restarted.durable();
    let stored = serde_json::to_value(&disk).unwrap_or_default();
    *it == try_restart(contractor.config(), &disk)
        && stored["results"]["by_attempt"].as_object().is_some_and(|results| results.is_empty())
}

/// An announcement is ignored as outdated only once the contractor is done with that attempt or a later one.
pub(super) fn only_old_attempts_are_outdated(step: &Step<'_, Node>) -> bool {
    let Some((before, event, after)) = handled(step).filter(|_| has_write(step.performed)) else {
        return true;
    };
    let attempt = match event {
        Event::Message { message: Message::Net(message), .. } => Some(message.task()),
        _ => answer(event).map(|(attempt, _)| attempt),
    };
    attempt.is_some_and(|attempt| {
        let is_over = after.inner.contractor().promises().get(attempt).is_none();
        (attempt.get() - 1..=attempt.get() + 1).map(TaskId::new).all(|other| {
            is_outdated(after, other) == (is_outdated(before, other) || is_over && other <= attempt)
        })
    })
}

fn is_outdated(worker: &Worker, task: TaskId) -> bool {
    let offer = Offer {
        needs: Capabilities::NONE,
        reserve: Money::new(1),
        pricing: Pricing::AsBid,
        idempotent: false,
    };
    let call = net::Message::Announce { task, round: Round::new(1), offer };
    let message = Message::Announce(call, Timing::default(), "".into());
    let (_, ops) = try_step(worker, Event::Message { from: NodeId::default(), message });
    outputs(&ops).any(|it| *it == ContractorOutput::Outdated(task))
}

/// The same message would do nothing if it did not come from the manager.
pub(super) fn strangers_are_harmless(step: &Step<'_, Node>) -> bool {
    let Some((before, Event::Message { message, .. }, _)) = handled(step) else { return true };
    let (after, ops) = try_step(before, Event::Message { from: STRANGER, message: message.clone() });
    after == *before && ops.is_empty()
}
