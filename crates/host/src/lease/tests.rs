use std::future::pending;
use std::panic::catch_unwind;

use tokio::task::block_in_place;
use tokio::time::{Instant, sleep};

use super::*;

const SECOND: Duration = Duration::from_secs(1);

fn new_lease(duration: Duration, start: Instant) -> (Grant, Lease) {
    Lease::new(1, duration, duration, Clock::Runtime(start), SlowPolls::default())
}

#[tokio::test(start_paused = true)]
async fn work_ends_at_the_last_deadline_although_the_machine_is_stuck() {
    let start = Instant::now();
    let (grant, lease) = new_lease(2 * SECOND, start);
    let work = async {
        sleep(SECOND).await;
        grant.renew(3 * SECOND);
        pending::<()>().await;
    };
    assert_eq!((lease.hold(work).await, start.elapsed()), (None, 3 * SECOND));
    assert!(!grant.renew(9 * SECOND));
    assert_eq!(lease.hold(async {}).await, None);
}

#[tokio::test(start_paused = true)]
async fn work_ends_at_once_when_the_machine_ends_the_lease() {
    let start = Instant::now();
    let (grant, lease) = new_lease(SECOND, start);
    assert_eq!(lease.hold(async { 7 }).await, Some(7));
    let (held, ()) = tokio::join!(lease.hold(pending::<()>()), async { drop(grant) });
    assert_eq!((held, start.elapsed()), (None, Duration::ZERO));
}

#[tokio::test(start_paused = true)]
async fn a_value_does_not_count_if_the_lease_ends_in_the_last_step() {
    let (grant, lease) = new_lease(SECOND, Instant::now());
    assert_eq!(lease.hold(async { drop(grant) }).await, None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn work_that_catches_a_panic_and_computes_on_keeps_its_lease() {
    let hour = 3_600 * SECOND;
    let (grant, lease) = new_lease(hour, Instant::now());
    let compute = || {
        assert!(catch_unwind(|| panic!("the work has a bug")).is_err());
        grant.renew(3 * hour);
        lease.remaining()
    };
    assert!(lease.hold(async { block_in_place(compute) }).await > Some(hour));
}
