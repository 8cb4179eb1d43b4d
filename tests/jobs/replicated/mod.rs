//! Seeded storms on a `Replicated<JobManager>`, whose workers are each an `Outsider<SessionContractor, JobManager>`.
//!
//! `storm` chooses the faults, `process` hosts one machine, `network` carries the messages, and `judge` sees only what the workers and the client see.

mod judge;
mod network;
mod process;
mod storm;

use std::collections::BTreeSet;
use std::time::Duration;

use althing::contract_net::jobs::{Timer, session};
use althing::raft::Index;
use althing::replicated::{Published, Rules};
use althing_test_support::sized;

use judge::Law;
use storm::{ManagerTimers, Witness, run};

#[test]
fn storms_keep_all_laws() {
    let mut witnesses = BTreeSet::new();
    for seed in 0..sized(20, 3_000) {
        let outcome = run(seed, Published, Timer::duration);
        assert!(outcome.breaches.is_empty(), "seed {seed}: {:#?}", outcome.breaches);
        witnesses.extend(outcome.witnesses);
    }

    assert_eq!(witnesses, BTreeSet::from(Witness::ALL), "the storms are too mild");
}

#[test]
fn the_judge_catches_a_manager_whose_lease_is_too_short() {
    let timers = |timer| match timer {
        Timer::Session(session::Timer::Expiry(..), timing) => timing.lease() / 2,
        other => other.duration(),
    };
    assert_caught(Law::OneWorker, Published, timers);
}

/// A new leader does not know when the leases were last renewed. Its timers for those leases have the number 0.
#[test]
fn the_judge_catches_a_new_leader_that_does_not_wait_for_the_old_leases() {
    let timers = |timer| match timer {
        Timer::Session(session::Timer::Expiry(_, 0), _) => Duration::ZERO,
        other => other.duration(),
    };
    assert_caught(Law::OneWorker, Published, timers);
}

#[test]
fn the_judge_catches_awards_and_results_that_leave_before_they_are_committed() {
    for law in [Law::FreshTokens, Law::OneResult] {
        assert_caught(law, SendsAtOnce, Timer::duration);
    }
}

#[test]
fn the_judge_catches_a_manager_that_waits_for_a_dead_worker_for_ever() {
    let timers = |timer| match timer {
        Timer::Session(session::Timer::Expiry(..), _) => Duration::from_secs(3_600),
        other => other.duration(),
    };
    assert_caught(Law::AllJobsEnd, Published, timers);
}

/// Uses the seeds of the quick test, so that test would notice the bug too.
fn assert_caught(law: Law, rules: impl Rules, timers: ManagerTimers) {
    let is_caught = (0..20).any(|seed| run(seed, rules, timers).breaches.contains_key(&law));
    assert!(is_caught, "no storm breaks {law:?}");
}

/// A mutant of the replica, whose messages and outputs do not wait for the commit of their writes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct SendsAtOnce;

impl Rules for SendsAtOnce {
    fn effects_wait_for(&self, _last: Index, _writes: u64) -> Index {
        Index::default()
    }
}
