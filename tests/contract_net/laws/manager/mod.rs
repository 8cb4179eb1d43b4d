//! The laws of a manager's steps.

mod bidding;
mod forgetting;
mod messages;
mod queue;
mod recalls;
mod runs;
mod twin;
mod window;

use std::collections::BTreeSet;

use althing::Op;
use althing::contract_net::ledger::{self, CommandError};
use althing::contract_net::manager::{Output, Timer};
use althing::contract_net::{AgentId, Phase, Refusal};
use althing_test_support::sized;

use super::ledger::records_and_accounts_are_those_of_the_twin;
use super::{Witnesses, sorted};
use bidding::OpenRound;
use forgetting::forgetting_costs_one_sync;
use messages::each_contractor_is_told_what_concerns_it;
use queue::{
    a_silent_contractor_can_show_that_it_is_alive, no_task_waits_beside_an_idle_contractor,
    only_silent_or_unexpectedly_busy_contractors_pause, the_oldest_task_is_announced_first,
};
use recalls::{an_idle_contractor_that_has_passed_waits_for_a_recall, only_an_idle_contractor_is_recalled};
use runs::Run;
use window::{Window, a_window_gains_the_most};

#[test]
fn a_manager_keeps_its_laws() {
    judge_runs(false);
}

#[test]
fn a_manager_with_windows_keeps_its_laws() {
    judge_runs(true).assert_seen("Scored");
}

fn judge_runs(has_windows: bool) -> Witnesses {
    let mut witnesses = Witnesses::default();
    let mut recalls = 0;

    for seed in 0..sized(100, 1_500) {
        let mut run = Run::new(seed, has_windows);
        for _ in 0..150 {
            run.step();
            run.boss.told().iter().for_each(|output| witnesses.note(output));
            run.timers.running.iter().for_each(|timer| witnesses.note(timer));
            run.boss.sent().iter().for_each(|(_, message)| witnesses.note(message));
            recalls += run.recalled.len();

            an_event_is_refused_exactly_if_the_docs_say_so(&run);
            a_refused_or_stale_event_changes_nothing(&run);
            the_writes_are_those_of_the_state_table(&run);
            a_window_gains_the_most(&run);
            each_change_is_reported_once_after_its_sync(&run);
            forgetting_costs_one_sync(&run);
            each_contractor_is_told_what_concerns_it(&run);
            exactly_the_awaited_timers_are_running(&run);
            only_a_new_announcement_postpones_a_timer(&run);
            no_task_waits_beside_an_idle_contractor(&run);
            the_oldest_task_is_announced_first(&run);
            only_silent_or_unexpectedly_busy_contractors_pause(&run);
            a_silent_contractor_can_show_that_it_is_alive(&run);
            only_an_idle_contractor_is_recalled(&run);
            an_idle_contractor_that_has_passed_waits_for_a_recall(&run);
            the_manager_shows_its_rounds_and_leases(&run);
            the_unstaffed_tasks_are_those_that_no_member_can_do(&run);
            records_and_accounts_are_those_of_the_twin(run.boss.machine.ledger(), &run.after.ledger);
        }
    }

    assert!(recalls > 0);
    witnesses.assert_seen("Created Joined Left Reannounced Awarded Released Accepted Cancelled Unallocated");
    witnesses.assert_seen("Forgotten StillNeeded Floor Backoff Pause Stopping Recall");
    witnesses.assert_seen("Gap Detached AgentForgotten AgentStillNeeded UnknownAgent");
    witnesses.assert_seen("Declined Failed Expired NoBid NoRoom ReserveTooLow Dependency");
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

    let partial = run.event.iter().flat_map(|event| run.before.partial_refusals(event));
    assert_eq!(refusals, Vec::from_iter(partial.chain(run.refusal)));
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
    run.refusal.is_some() || run.event.as_ref().is_some_and(|event| run.before.is_stale(event))
}

/// A step that forgets several tasks may do so in any order.
fn the_writes_are_those_of_the_state_table(run: &Run) {
    assert_eq!(sorted(run.boss.written()), sorted(run.after.writes.clone()));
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

/// This is the table of timers in the manager's docs. The pauses and the recalls have laws of their own.
fn exactly_the_awaited_timers_are_running(run: &Run) {
    let twin = &run.after;
    let mut awaited = BTreeSet::new();

    awaited.extend(twin.rounds.iter().flat_map(OpenRound::timers));
    awaited.extend(twin.stopping.iter().copied().map(Timer::Stopping));
    for (task, _) in twin.ledger.in_phase(Phase::Awarded) {
        awaited.extend(twin.lease(task));
        if !twin.claimed.contains(&task) {
            awaited.insert(Timer::Resend(task));
        }
    }

    let running = run
        .timers
        .running
        .iter()
        .copied()
        .filter(|timer| !matches!(timer, Timer::Pause(_) | Timer::Recall(..)));
    assert_eq!(BTreeSet::from_iter(running), awaited);
}

/// Otherwise, repeated messages or dead contractors could keep a round or a lease from ever ending.
fn only_a_new_announcement_postpones_a_timer(run: &Run) {
    for timer in &run.timers.postponed {
        let is_justified = match timer {
            Timer::Bids(task) => {
                run.announced.get(task).into_iter().flatten().any(|agent| !run.after.silent.contains(agent))
            }
            // The end of an award ends its holder's pause early, and leaves the timer running.
            Timer::Pause(_) => true,
            // So does a bid with the wait before a recall. The twin checks that no wait is running when the next one begins.
            Timer::Recall(..) => true,
            Timer::Resend(_) | Timer::Lease(..) | Timer::Stopping(_) | Timer::Backoff(..) => false,
        };
        assert!(is_justified, "{timer:?} is postponed");
    }
}

fn the_manager_shows_its_rounds_and_leases(run: &Run) {
    let twin = &run.after;
    for &agent in twin.ledger.agents.keys() {
        assert_eq!(run.boss.machine.is_silent(agent.node()), twin.silent.contains(&agent));
        assert_eq!(run.boss.machine.recall(agent.node()), twin.recalls.timer(agent));
    }

    for (&task, record) in &twin.ledger.tasks {
        assert_eq!(run.boss.machine.is_stopping(task), twin.stopping.contains(&task));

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
            assert_eq!(auction.is_running(), twin.is_running(task));
            assert_eq!(auction.backoff(), twin.round(task).backoff);
        }
    }
}

fn the_unstaffed_tasks_are_those_that_no_member_can_do(run: &Run) {
    let ledger = &run.after.ledger;
    let unstaffed =
        ledger.in_phase(Phase::Bidding).filter(|(_, record)| ledger.able(record.terms.needs).is_empty());

    assert_eq!(sorted(run.boss.machine.unstaffed_tasks()), sorted(unstaffed.map(|(task, _)| task)));
}
