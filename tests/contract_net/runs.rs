//! Long random runs with every kind of fault: messages are lost, repeated and reordered, nodes crash between
//! any two effects, timers expire at any moment, tasks are cancelled and forgotten, and agents come and go.

use std::cell::Cell;

use althing_test_support::sized;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};

use crate::counts::Counts;
use crate::world::{Host, Plan, World};

fn plans() -> impl Strategy<Value = (u64, u8, u64, u32)> {
    (any::<u64>(), 1..=sized(6_u8, 20), 1..=sized(15_u64, 50), 0..sized(800_u32, 1_500))
}

/// Checks the untimed guarantees after each step, in a large run with up to 20 contractors and 50 tasks. Once the faults
/// end, every task must end.
#[test]
fn the_guarantees_hold_and_every_task_ends() {
    let cases = sized(48, 768);
    let sum = Cell::new(Counts::default());
    let usual = Config { failure_persistence: None, cases, ..Config::default() };
    // Not every seed has all kinds of events in so few runs.
    let config = Config { rng_seed: sized(RngSeed::Fixed(1), usual.rng_seed), ..usual };
    let run = |(seed, contractors, tasks, steps)| {
        let host = if seed % 2 == 0 { Host::Honest } else { Host::Late };
        let mut world = World::new(Plan { host, ..Plan::new(seed, contractors, tasks, steps) });
        world.run().map_err(TestCaseError::fail)?;
        let mut counts = sum.get();
        counts.plus(world.counts);
        sum.set(counts);
        Ok(())
    };
    TestRunner::new(config).run(&plans(), run).unwrap_or_else(|broken| panic!("{broken}"));
    let mut counts = sum.get();
    // Even rare events happen about ten times in a large run.
    let enough = sized(0, 10);
    assert!(
        counts.each_mut().into_iter().all(|count| *count > enough),
        "some events were too rare: {counts:?}"
    );
}

/// If a manager crashes before it writes that a result was accepted, it has not paid for it.
#[test]
fn a_payment_that_is_lost_in_a_crash_never_happened() {
    let loses_a_payment = |seed| {
        let mut world = World::new(Plan::new(seed, 2, 8, 500));
        world.run().expect("all guarantees hold");
        world.has_lost_a_payment
    };
    assert!((0..2_000).any(loses_a_payment), "no run has such a crash");
}

/// A contractor that forgets its numbers in a crash uses one again, for a bid above the reserve. Its earlier bid was
/// acceptable, but does not count any more. This happens with this seed.
#[test]
fn a_bid_whose_number_was_used_again_does_not_count() {
    World::new(Plan::new(4_486_317_353_556_924_276, 1, 14, 1_500)).run().expect("all guarantees hold");
}
