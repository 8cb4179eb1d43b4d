//! The laws of a manager's steps.

mod messages;
mod runs;
mod twin;
mod window;

use std::collections::BTreeSet;

use althing::Op;
use althing::contract_net::ledger::{self, Command, CommandError};
use althing::contract_net::manager::{Input, Output, Timer};
use althing::contract_net::{AgentId, Phase, Refusal};
use althing_test_support::sized;

use super::Witnesses;
use super::ledger::records_and_accounts_are_those_of_the_twin;
use messages::each_contractor_is_told_what_concerns_it;
use runs::Run;
use twin::Event;
use window::{Window, a_window_gains_the_most};

#[test]
fn a_manager_keeps_its_laws() {
    judge_runs(false);
}

#[test]
fn a_manager_with_windows_keeps_its_laws() {
    judge_runs(true).assert_seen("Scored Touched");
}

fn judge_runs(has_windows: bool) -> Witnesses {
    let mut witnesses = Witnesses::default();

    for seed in 0..sized(100, 1_500) {
        let mut run = Run::new(seed, has_windows);
        for _ in 0..150 {
            run.step();
            run.boss.told().iter().for_each(|output| witnesses.note(output));

            an_event_is_refused_exactly_if_the_docs_say_so(&run);
            a_refused_or_stale_event_changes_nothing(&run);
            the_writes_are_those_of_the_state_table(&run);
            each_change_is_reported_once_after_its_sync(&run);
            each_contractor_is_told_what_concerns_it(&run);
            exactly_the_awaited_timers_are_running(&run);
            only_a_new_round_postpones_a_timer(&run);
            the_manager_shows_its_rounds_and_leases(&run);
            records_and_accounts_are_those_of_the_twin(run.boss.machine.ledger(), &run.after.ledger);
        }
    }

    witnesses.assert_seen("Created Joined Left Reannounced Awarded Released Accepted Cancelled Unallocated");
    witnesses.assert_seen("Declined Failed Expired NobodyCapable NoBid NoRoom ReserveTooLow Dependency");
    witnesses
        .assert_seen("Stranger Misdirected ManagerItself Round NotInvited TaskExists WrongPhase WrongTenure");
    witnesses
}

/// The refusal also names the right task, node and numbers.
fn an_event_is_refused_exactly_if_the_docs_say_so(run: &Run) {
    let mut refusals = Vec::new();
    for output in run.boss.told() {
        match output {
            // A window may choose two tasks that touch the same thing. The ledger then refuses the second award.
            Output::Refused(Refusal::Ledger(CommandError::Touched { task, by })) => {
                let window = Window::of(run).expect("only a window makes such a choice");
                assert!(window.tasks.contains(&task) && window.tasks.contains(&by), "{output:?}");
            }
            Output::Refused(refusal) => refusals.push(refusal),
            Output::Happened(_) => {}
        }
    }

    let expected = run.event.as_ref().and_then(|event| run.before.refusal(event));
    assert_eq!(refusals, expected.as_slice());
}

/// In particular, it arms and disarms no timer.
fn a_refused_or_stale_event_changes_nothing(run: &Run) {
    if is_void(run) {
        assert_eq!(run.boss.machine, run.boss_before);
        for op in &run.boss.ops {
            assert!(matches!(op, Op::Output(Output::Refused(_)) | Op::Send { .. }), "{op:?}");
        }
    }
}

fn is_void(run: &Run) -> bool {
    run.event.as_ref().is_some_and(|event| run.before.refusal(event).is_some() || run.before.is_stale(event))
}

fn the_writes_are_those_of_the_state_table(run: &Run) {
    let writes = run.boss.written();
    match &run.event {
        Some(_) if is_void(run) => assert_eq!(writes, []),
        Some(Event::Input(Input::Clear(_))) => a_window_gains_the_most(run),
        Some(event) => assert_eq!(writes, run.before.decision(event).as_slice()),
        None => assert_eq!(writes, run.before.decisions_at_restart()),
    }
}

/// A host acts on `Happened`, so no crash may undo such a change. One write can change several tasks, because
/// it also ends those that depend on a failed one.
fn each_change_is_reported_once_after_its_sync(run: &Run) {
    let mut changes = run.changes.iter();
    let mut written: Vec<&ledger::Event> = Vec::new();
    let mut durable = Vec::new();

    for op in &run.boss.ops {
        match op {
            Op::Write(_) => written.extend(changes.next().into_iter().flatten()),
            Op::Sync => durable.append(&mut written),
            Op::Output(Output::Happened(change)) => {
                let place = durable.iter().position(|unreported| unreported == &change);
                durable.remove(place.unwrap_or_else(|| panic!("{change:?} is not a new, durable change")));
            }
            Op::Send { .. } => assert!(written.is_empty(), "{op:?} comes before a sync"),
            Op::Output(Output::Refused(_)) | Op::Arm(_) | Op::Disarm(_) => {}
        }
    }

    assert!(written.is_empty(), "these changes are not durable: {written:?}");
    assert!(durable.is_empty(), "these changes were not reported: {durable:?}");
}

/// This is the table of timers in the manager's docs.
fn exactly_the_awaited_timers_are_running(run: &Run) {
    let twin = &run.after;
    let mut awaited = BTreeSet::new();

    for (task, _) in twin.ledger.in_phase(Phase::Bidding) {
        awaited.insert(Timer::Bids(task));
    }
    for (task, _) in twin.ledger.in_phase(Phase::Awarded) {
        awaited.extend(twin.lease(task));
        if !twin.claimed.contains(&task) {
            awaited.insert(Timer::Resend(task));
        }
    }

    assert_eq!(run.timers.running, awaited);
}

/// Otherwise, repeated messages could keep a round or a lease from ever ending.
fn only_a_new_round_postpones_a_timer(run: &Run) {
    let mut postponed = BTreeSet::new();
    if let Some(window) = Window::of(run) {
        if window.has_rivals() {
            return; // A task that loses to its rival may get more time, too.
        }
        for write in run.boss.written() {
            if let Command::Reannounce { task, .. } = write {
                postponed.insert(Timer::Bids(task));
            }
        }
    }

    assert_eq!(run.timers.postponed, postponed);
}

fn the_manager_shows_its_rounds_and_leases(run: &Run) {
    let twin = &run.after;
    for (&task, record) in &twin.ledger.tasks {
        let claim = twin.lease(task).map(|_| twin.highest_claim(task));
        assert_eq!(run.boss.machine.lease(task), claim);

        let auction = run.boss.machine.auction(task);
        assert_eq!(auction.is_some(), record.phase == Phase::Bidding);

        if let Some(auction) = auction {
            let bids = auction.bids().map(|(node, bid)| (AgentId::from(node), *bid));
            assert_eq!(Vec::from_iter(bids), twin.bids(task));
            assert_eq!(Vec::from_iter(auction.invited().map(AgentId::from)), twin.invited(task));
            assert_eq!(Vec::from_iter(auction.answered().map(AgentId::from)), twin.answered(task));
            assert_eq!(auction.is_complete(), twin.answered(task) == twin.invited(task));
        }
    }
}
