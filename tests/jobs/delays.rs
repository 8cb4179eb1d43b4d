//! The delay that work asks for before its next attempt, while the manager restarts and connections break.

use std::time::Duration;

use althing::contract_net::jobs::ManagerInput;
use althing::contract_net::jobs::session::Input;
use althing_test_support::sized;
use proptest::collection::vec;
use proptest::prelude::*;

use super::net::{HOUR, Net};
use super::retries::{run_with_broken, submit_with_limit};

/// Submits a job whose first attempt asks for a retry after this many milliseconds.
fn delayed(millis: u64) -> Net {
    let mut net = Net::with_sessions(1, 1, |_, _| Some(HOUR));
    submit_with_limit(&mut net, 0, 3);
    net.run(50);
    run_with_broken(&mut net, &[1], Duration::from_millis(millis), 1);
    net
}

/// The restarts come before the report has arrived, in the grace period, and during the delay.
#[test]
fn a_restart_keeps_a_delay() {
    for millis in [0, 100, 1_000] {
        let mut net = delayed(60_000);
        for pause in [millis, 3_000] {
            net.run(pause);
            net.crash(0);
        }

        // Only a stage of 2 s has ended between the two restarts.
        net.run(57_999);
        assert_eq!(net.starts.len(), 1, "a restart after {millis} ms");
        net.run(30);
        assert_eq!(net.starts.len(), 2, "a restart after {millis} ms");
    }
}

#[test]
fn a_days_delay_ends_despite_hourly_restarts() {
    let mut net = delayed(24 * HOUR);
    net.run(1_000);
    net.dead.insert(1); // A day of its heartbeats would slow the test down.

    let mut hours = 0;
    while net.starts.len() == 1 && hours < 100 {
        net.crash(0);
        net.run(HOUR);
        hours += 1;

        let visitor = net.add(1);
        net.run(50);
        net.dead.insert(visitor);
    }
    assert_eq!(hours, 26);
}

/// A fault that loses the messages between the manager and contractor 1.
#[derive(Clone, Copy, Debug)]
enum Mishap {
    /// The manager restarts, and the contractor learns of that from the manager's next answer.
    Restart,
    /// The manager restarts, and the contractor's host notices at once.
    NoticedRestart,
    BrokenConnection,
}

fn mishap() -> impl Strategy<Value = Mishap> {
    proptest::sample::select(&[Mishap::Restart, Mishap::NoticedRestart, Mishap::BrokenConnection][..])
}

impl Mishap {
    fn strike(self, net: &mut Net) {
        net.lose_messages();
        if matches!(self, Self::Restart | Self::NoticedRestart) {
            net.crash(0);
        }
        if matches!(self, Self::NoticedRestart | Self::BrokenConnection) {
            net.tell(1, Input::Reconnected);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(40, 2_000)))]

    #[test]
    fn a_restart_never_shortens_a_delay_and_repeats_little(
        delay in 1..200_000_u64,
        uptimes in vec(0..40_000_u64, 0..8),
    ) {
        let mut net = delayed(delay);
        let asked_at = net.now;
        net.run(10);
        for &uptime in &uptimes {
            net.run(uptime);
            net.crash(0);
        }

        // A second is enough for the grace period, and for the contractor to connect again.
        let per_restart = delay / 8 + 2_000;
        let latest = asked_at + delay + uptimes.len() as u64 * per_restart + 1_000;
        net.run(latest.saturating_sub(net.now) + 1_000);

        let started_at = net.starts.get(1).map(|(time, ..)| *time);
        prop_assert!(started_at >= Some(asked_at + delay), "it starts at {started_at:?}");
        prop_assert!(started_at <= Some(latest), "it starts at {started_at:?}");
    }

    /// The mishaps begin while the report is in flight. Most follow within a round trip, and so hit its next copies.
    #[test]
    fn a_delay_holds_however_often_its_report_is_lost(
        delay in 5_000..100_000_u64,
        mishaps in vec((prop_oneof![3 => 0..4_u64, 1 => 0..50_u64], mishap()), 0..16),
    ) {
        let mut net = delayed(delay);
        let asked_at = net.now;
        for &(pause, mishap) in &mishaps {
            mishap.strike(&mut net);
            net.run(pause);
        }

        // The mishaps are over within the first stage of the delay, and the contractor rejoins within a lease.
        net.run(delay + 2_000);
        let started_at = net.starts.get(1).map(|(time, ..)| *time);
        prop_assert!(started_at >= Some(asked_at + delay), "it starts at {started_at:?}");
    }
}

#[test]
fn a_retry_that_is_lost_twice_keeps_its_delay() {
    let mut net = Net::with_sessions(1, 1, |_, _| Some(HOUR));
    net.submit(1);
    net.run(50);
    run_with_broken(&mut net, &[1], Duration::from_secs(60), 1);
    net.crash(0);
    net.tell(1, Input::Reconnected);
    net.run(2); // After one round trip, the resent report is in flight.
    net.crash(0);
    net.run(60_000);
    assert_eq!(net.starts.len(), 1, "the job waits for its delay");
    net.run(1_000);
    assert_eq!(net.starts.len(), 2);
}

#[test]
fn a_delay_that_has_passed_or_whose_job_was_removed_does_not_begin_again() {
    for is_removed in [false, true] {
        let mut net = Net::with_sessions(1, 1, |_, _| Some(50));
        net.submit(1);
        run_with_broken(&mut net, &[1], Duration::from_secs(60), 20);
        net.tell(1, Input::Leave);
        if is_removed {
            net.ask(ManagerInput::Remove("0".into()));
            net.submit(1);
        } else {
            net.run(61_000);
        }
        net.crash(0);
        net.add(1);
        net.run(1_000);
        assert_eq!(net.result(0), Some("0 by 2"));
    }
}
