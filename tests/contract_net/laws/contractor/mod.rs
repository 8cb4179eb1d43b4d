//! The laws of a contractor's steps. A contractor shows its whole state, so they compare the states before and after a step.

mod forgetting;
mod runs;

use std::collections::BTreeSet;

use althing::Op;
use althing::contract_net::contractor::{Input, Output, Timer, Write};
use althing::contract_net::{Ack, Contractor, Epoch, Message, Outcome, Refusal, TaskId};
use althing_test_support::sized;

use super::{MANAGER, Witnesses};
use forgetting::a_floor_or_a_gap_drops_the_promises_up_to_the_first_that_is_needed;
use runs::{Event, Run, TASKS};

#[test]
fn a_contractor_keeps_its_laws() {
    let mut witnesses = Witnesses::default();

    for seed in 0..sized(300, 5_000) {
        let mut run = Run::new(seed);
        for _ in 0..150 {
            run.step();
            run.worker.told().iter().for_each(|output| witnesses.note(output));
            run.worker.written().iter().for_each(|write| witnesses.note(write));

            an_event_is_refused_exactly_if_the_docs_say_so(&run);
            a_refused_or_stale_event_changes_nothing(&run);
            the_host_hears_of_each_change_once(&run);
            nothing_is_sent_or_reported_before_it_is_durable(&run);
            a_new_award_is_taken_exactly_if_it_matches_a_bid(&run);
            the_work_fits_the_capacity(&run);
            idempotent_work_resumes_once_for_each_award(&run);
            no_bid_outlives_a_refusal_or_a_decline(&run);
            exactly_the_awaited_timers_are_running(&run);
            only_a_repeated_announcement_postpones_a_timer(&run);
            a_floor_or_a_gap_drops_the_promises_up_to_the_first_that_is_needed(&run);
        }
    }

    witnesses.assert_seen("Asked Start Stop Settled Accepted Stale Floor Gap");
    witnesses
        .assert_seen("Stranger Misdirected Round NotAsked Epoch NotAtWork NotDone LeaseExpired Forgotten");
}

/// The refusal also names the right task, node and numbers.
fn an_event_is_refused_exactly_if_the_docs_say_so(run: &Run) {
    let mut refusals = run.worker.told();
    refusals.retain(|output| matches!(output, Output::Refused(_)));

    let expected = run.event.as_ref().and_then(|event| refusal(&run.before, event));
    assert_eq!(refusals, expected.map(Output::Refused).as_slice());
}

/// In particular, it arms and disarms no timer, except to renew a bid.
fn a_refused_or_stale_event_changes_nothing(run: &Run) {
    let Some(event) = &run.event else { return };
    let is_refused = refusal(&run.before, event).is_some();

    if is_refused || is_stale(&run.before, event) {
        assert_eq!(run.worker.machine, run.before);
        for op in &run.worker.ops {
            // A repeated message may get its answer again.
            let is_harmless =
                if is_refused { matches!(op, Op::Output(_)) } else { matches!(op, Op::Send { .. }) };
            let is_renewal = renewed_bid(&run.before, event).is_some_and(|timer| *op == Op::Arm(timer));
            assert!(is_harmless || is_renewal, "{op:?}");
        }
    }
}

/// The host is asked for each new round, starts and stops with the work, and learns what has become of each report.
fn the_host_hears_of_each_change_once(run: &Run) {
    let mut told = run.worker.told();
    told.retain(|output| !matches!(output, Output::Refused(_)));

    let expected = run.event.iter().flat_map(|event| TASKS.map(|task| news(run, event, task))).flatten();
    assert_eq!(told, Vec::from_iter(expected));
}

fn news(run: &Run, event: &Event, task: TaskId) -> Vec<Output> {
    let before = &run.before;
    let after = &run.worker.machine;
    let mut news = Vec::new();

    if let Event::Message { message: Message::Announce { round, offer, .. }, .. } = *event
        && after.call(task).is_some_and(|call| Some(call) != before.call(task))
    {
        news.push(Output::Asked { task, round, offer });
    }

    if let (Some(old), Some(new)) = (before.work(task), after.work(task)) {
        match (old.executing, new.executing) {
            (false, true) => news.push(Output::Start { task, epoch: old.epoch }),
            (true, false) => news.push(Output::Stop { task, epoch: old.epoch }),
            (false, false) | (true, true) => {}
        }
    }

    if let (Some(old), Some(new)) = (before.promises().get(task), after.promises().get(task))
        && !old.settled
    {
        let is_report_overtaken = new.fence > old.fence && old.outcome.is_some();
        let is_acknowledged = new.fence == old.fence && new.settled;
        if is_report_overtaken || is_acknowledged {
            // Only a contractor with a result has to take the manager's word.
            let ack = match (event, old.outcome) {
                (Event::Message { message: Message::ReportAck { ack, .. }, .. }, Some(Outcome::Done(_))) => {
                    *ack
                }
                _ => Ack::Stale,
            };
            news.push(Output::Settled { task, epoch: old.fence, ack });
        }
    }
    news
}

/// Only the end of an earlier award may be reported first, because the manager has already ended that.
fn nothing_is_sent_or_reported_before_it_is_durable(run: &Run) {
    let Some(event) = &run.event else { return };
    let is_award = matches!(event, Event::Message { message: Message::Award { .. }, .. });
    let ops = &run.worker.ops;
    let last_write = ops.iter().rposition(|op| matches!(op, Op::Write(_) | Op::Sync)).unwrap_or(0);

    for op in &ops[..last_write] {
        assert!(!matches!(op, Op::Send { .. }), "{ops:?}");
        assert!(!matches!(op, Op::Output(_)) || is_award, "{ops:?}");
    }
}

/// It also needs a free slot, and no work on an earlier award that has yet to stop. An award that only lacks a slot changes nothing,
/// and any other new award is declined.
fn a_new_award_is_taken_exactly_if_it_matches_a_bid(run: &Run) {
    let Some(Event::Message { from: MANAGER, message }) = run.event else { return };
    let Message::Award { task, epoch, round, bid, price } = message else { return };
    if epoch <= run.before.promises().fence(task) || task < run.before.promises().floor_of(task) {
        return;
    }

    let matching_call = run
        .before
        .call(task)
        .filter(|call| call.round == round && call.bid.is_some_and(|own| own.id == bid && own.cost <= price));
    let other_works = run.before.works().filter(|(other, _)| *other != task).count();
    let has_slot = other_works < run.worker.config.capacity().get() as usize;
    let has_begun = run.before.work(task).is_some_and(|work| work.executing || work.stopping);

    let expected = match matching_call {
        Some(call) if has_slot && !has_begun => Write::Hold { task, epoch, idempotent: call.idempotent },
        Some(_) if run.before.work(task).is_none() => {
            assert_eq!(run.worker.machine, run.before);
            return assert_eq!(run.worker.ops, []);
        }
        Some(_) | None => Write::Decline { task, epoch },
    };
    assert_eq!(run.worker.written(), [expected]);
}

fn the_work_fits_the_capacity(run: &Run) {
    assert!(run.worker.machine.works().count() <= run.worker.config.capacity().get() as usize);
}

/// At a restart, all other unfinished work has failed. So has the work for which no slot is left.
fn idempotent_work_resumes_once_for_each_award(run: &Run) {
    if run.event.is_some() {
        return;
    }

    let mut free_slots = run.worker.config.capacity().get();
    let mut expected = Vec::new();
    for (task, promise) in run.before.promises().iter() {
        if promise.settled || promise.outcome.is_some() {
            continue;
        }
        if promise.idempotent && promise.start == 0 && free_slots > 0 {
            free_slots -= 1;
            expected.push(Write::Resume(task));
        } else {
            expected.push(Write::Finish { task, outcome: Outcome::Failed });
        }
    }
    assert_eq!(run.worker.written(), expected);
}

/// Otherwise, the contractor could take an award although it has just said no.
fn no_bid_outlives_a_refusal_or_a_decline(run: &Run) {
    for op in &run.worker.ops {
        if let Op::Send { message: Message::Refuse { task, .. }, .. }
        | Op::Write(Write::Decline { task, .. }) = op
        {
            assert_eq!(run.worker.machine.call(*task), None);
        }
    }
}

fn exactly_the_awaited_timers_are_running(run: &Run) {
    assert_eq!(run.timers.running, awaited_timers(&run.worker.machine));
}

/// It renews the bid. A lease that began again would outlast the manager's.
fn only_a_repeated_announcement_postpones_a_timer(run: &Run) {
    let renewed = run.event.as_ref().and_then(|event| renewed_bid(&run.before, event));
    assert_eq!(run.timers.postponed, BTreeSet::from_iter(renewed));
}

/// The timer of the contractor's bid, if the event repeats the announcement that the bid has answered.
fn renewed_bid(contractor: &Contractor, event: &Event) -> Option<Timer> {
    let Event::Message { from: MANAGER, message: Message::Announce { task, round, .. } } = *event else {
        return None;
    };
    let has_bid = contractor.call(task).is_some_and(|call| call.round == round && call.bid.is_some());
    (has_bid && task >= contractor.promises().floor_of(task)).then_some(Timer::Bid(task))
}

/// This is the table of timers in the contractor's docs.
fn awaited_timers(contractor: &Contractor) -> BTreeSet<Timer> {
    let mut awaited = BTreeSet::new();

    for (task, _) in contractor.calls().filter(|(_, call)| call.bid.is_some()) {
        awaited.insert(Timer::Bid(task));
    }
    for (task, work) in contractor.works() {
        if !work.stopping {
            awaited.insert(Timer::Claim(task));
        }
        awaited.extend(
            [work.granted, work.pending].into_iter().flatten().map(|claim| Timer::Lease(task, claim)),
        );
    }
    for (task, promise) in contractor.promises().iter() {
        if promise.outcome.is_some() && !promise.settled {
            awaited.insert(Timer::Report(task));
        }
    }
    awaited
}

/// Why the contractor must refuse the event, according to the docs of `Refusal`.
fn refusal(contractor: &Contractor, event: &Event) -> Option<Refusal> {
    match *event {
        Event::Message { from, .. } if from != MANAGER => Some(Refusal::Stranger(from)),
        Event::Message { message, .. } => refusal_of_message(contractor, message),
        Event::Input(Input::Bid { task, round, .. } | Input::Pass { task, round }) => {
            let is_asked =
                contractor.call(task).is_some_and(|call| call.round == round && call.bid.is_none());
            (!is_asked).then_some(Refusal::NotAsked { task, round })
        }
        Event::Input(Input::Finished { task, epoch, .. }) => {
            let is_executing =
                contractor.work(task).is_some_and(|work| work.epoch == epoch && work.executing);
            (!is_executing).then_some(Refusal::NotAtWork { task, epoch })
        }
        Event::Input(Input::Failed { task, epoch }) => {
            let has_award = contractor.work(task).is_some_and(|work| work.epoch == epoch);
            (!has_award).then_some(Refusal::NotAtWork { task, epoch })
        }
        Event::Timer(_) => None,
    }
}

fn refusal_of_message(contractor: &Contractor, message: Message) -> Option<Refusal> {
    let task = message.task();
    let promise = contractor.promises().get(task);
    let fence = promise.map_or(Epoch::new(0), |promise| promise.fence);
    let floor = contractor.promises().floor_of(task);

    match message {
        Message::Floor { .. } | Message::Gap { .. } => None,
        _ if task < floor => Some(Refusal::Forgotten { task, floor }),
        Message::Announce { round: said, .. } => {
            let current = contractor.call(task)?.round;
            (said < current).then_some(Refusal::Round { task, said, current })
        }
        // No award has epoch 0.
        Message::Award { epoch: said, .. } => {
            (said < fence || said.get() == 0).then_some(Refusal::Epoch { task, said, fence })
        }
        Message::Go { epoch, claim, .. } => match contractor.work(task) {
            Some(work) if work.epoch == epoch && !work.stopping => {
                let has_lease = [work.granted, work.pending].contains(&Some(claim));
                (!has_lease).then_some(Refusal::LeaseExpired { task, claim })
            }
            Some(_) | None => Some(Refusal::NotAtWork { task, epoch }),
        },
        Message::ReportAck { epoch: said, .. } | Message::Cancel { epoch: said, .. } if said != fence => {
            Some(Refusal::Epoch { task, said, fence })
        }
        Message::ReportAck { epoch, ack: Ack::Accepted, .. } => {
            let open = promise.filter(|promise| !promise.settled)?;
            let has_result = matches!(open.outcome, Some(Outcome::Done(_)));
            (!has_result).then_some(Refusal::NotDone { task, epoch })
        }
        Message::Reject { .. } | Message::ReportAck { .. } | Message::Cancel { .. } => None,
        Message::Bid { .. }
        | Message::Refuse { .. }
        | Message::Claim { .. }
        | Message::Decline { .. }
        | Message::Report { .. } => Some(Refusal::Misdirected(MANAGER)),
    }
}

/// Whether the event repeats an earlier message, rejects another round, or is the expiry of a timer that was stopped.
fn is_stale(contractor: &Contractor, event: &Event) -> bool {
    let message = match *event {
        Event::Message { message, .. } => message,
        Event::Timer(timer) => return !awaited_timers(contractor).contains(&timer),
        Event::Input(_) => return false,
    };

    let task = message.task();
    let latest_round = contractor.call(task).map(|call| call.round);
    let promise = contractor.promises().get(task);
    match message {
        Message::Announce { round, .. } => latest_round == Some(round),
        Message::Reject { round, .. } => latest_round != Some(round),
        Message::Award { epoch, .. } => promise.is_some_and(|promise| promise.fence == epoch),
        Message::Go { claim, .. } => contractor.work(task).is_some_and(|work| work.granted == Some(claim)),
        Message::ReportAck { .. } | Message::Cancel { .. } => promise.is_none_or(|promise| promise.settled),
        Message::Bid { .. }
        | Message::Refuse { .. }
        | Message::Claim { .. }
        | Message::Decline { .. }
        | Message::Report { .. }
        | Message::Floor { .. }
        | Message::Gap { .. } => false,
    }
}
