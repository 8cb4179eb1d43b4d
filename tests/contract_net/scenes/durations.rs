//! All timers derive their durations from one `Timing`.

use std::time::Duration;

use althing::clock::{Drift, Timing};
use althing::contract_net::{Claim, Epoch, contractor, lease, manager, participant};
use proptest::prelude::*;

use crate::subject::{TASK, node};

const SHORTEST_NANOS: u64 = 10_000_000;
const LONGEST_NANOS: u64 = 24 * 60 * 60 * 1_000_000_000;

/// These are the tables in the docs of both machines, for a lease of 12 seconds.
#[test]
fn each_timer_lasts_as_long_as_the_docs_say() {
    let timing = Timing::new(Duration::from_secs(12)).expect("it is in range");
    let table: [(participant::Timer, u64); 18] = [
        (manager::Timer::Bids(TASK).into(), 3),
        (manager::Timer::Resend(TASK).into(), 3),
        (manager::Timer::Lease(TASK, Epoch::new(1), Claim::default()).into(), 18),
        (manager::Timer::Backoff(TASK, 0).into(), 3),
        (manager::Timer::Backoff(TASK, 1).into(), 6),
        (manager::Timer::Backoff(TASK, 4).into(), 48),
        (manager::Timer::Backoff(TASK, 5).into(), 96),
        (manager::Timer::Backoff(TASK, u8::MAX).into(), 96),
        (manager::Timer::Pause(node(1)).into(), 3),
        (manager::Timer::Stopping(TASK).into(), 18),
        (manager::Timer::Recall(node(1), 0).into(), 3),
        (manager::Timer::Recall(node(1), 1).into(), 6),
        (manager::Timer::Recall(node(1), 5).into(), 96),
        (manager::Timer::Recall(node(1), u8::MAX).into(), 96),
        (contractor::Timer::Bid(TASK).into(), 12),
        (contractor::Timer::Claim(TASK).into(), 3),
        (contractor::Timer::Lease(TASK, Claim::default()).into(), 12),
        (contractor::Timer::Report(TASK).into(), 3),
    ];

    for (timer, seconds) in table {
        assert_eq!(timer.duration(timing), Duration::from_secs(seconds), "{timer:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::with_cases(1_000)
    })]

    /// `Timing` assumes clocks that are off by one part in 11, and a worker that stops within a quarter of its lease.
    #[test]
    fn the_manager_outwaits_every_worker(nanos in prop_oneof![
        SHORTEST_NANOS..SHORTEST_NANOS + 40,
        SHORTEST_NANOS..=LONGEST_NANOS,
        LONGEST_NANOS - 40..=LONGEST_NANOS,
    ]) {
        let timing = Timing::new(Duration::from_nanos(nanos))?;
        // A quarter of the lease is a whole number of these units.
        let quarter_nanos = |duration: Duration| 4 * duration.as_nanos() as u64;
        let worker = quarter_nanos(contractor::Timer::Lease(TASK, Claim::default()).duration(timing));
        let minimum = lease::manager_minimum(worker, worker / 4, Drift::new(1, 11)?)?;

        for timer in [manager::Timer::Lease(TASK, Epoch::new(1), Claim::default()), manager::Timer::Stopping(TASK)] {
            prop_assert!(quarter_nanos(timer.duration(timing)) >= minimum, "{timer:?}");
        }
    }
}
