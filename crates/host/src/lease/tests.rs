use std::future::pending;
use std::panic::catch_unwind;
use std::task::{Context, Waker};

use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Instant, advance, sleep};

use super::*;

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn work_ends_at_the_last_deadline_although_the_machine_is_stuck() {
    let start = Instant::now();
    let (grant, lease) = Lease::new(1, 2 * SECOND, Clock::Runtime(start));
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
    let (grant, lease) = Lease::new(1, SECOND, Clock::Runtime(start));
    assert_eq!(lease.hold(async { 7 }).await, Some(7));
    let (held, ()) = tokio::join!(lease.hold(pending::<()>()), async { drop(grant) });
    assert_eq!((held, start.elapsed()), (None, Duration::ZERO));
}

#[tokio::test(start_paused = true)]
async fn a_value_does_not_count_if_the_lease_ends_in_the_last_step() {
    let (grant, lease) = Lease::new(1, SECOND, Clock::Runtime(Instant::now()));
    assert_eq!(lease.hold(async { drop(grant) }).await, None);
}

/// Lets time pass within one poll.
fn block_for(time: Duration) {
    let _ = pin!(advance(time)).poll(&mut Context::from_waker(Waker::noop()));
}

#[tokio::test(start_paused = true)]
async fn work_that_never_has_to_wait_stops_within_a_quarter_of_the_lease() {
    for (quick_items, millis) in [(0, 1), (0, 7), (0, 30), (0, 100), (0, 240), (5, 30), (500, 30)] {
        let start = Instant::now();
        let (_grant, lease) = Lease::new(1, SECOND, Clock::Runtime(start));
        let (sender, mut items) = mpsc::unbounded_channel();
        (0..3_000).for_each(|item| sender.send(item).unwrap());
        let work = async {
            while let Some(item) = items.recv().await {
                block_for(Duration::from_millis(if item < quick_items { 0 } else { millis }));
            }
        };
        assert_eq!(lease.hold(work).await, None);
        assert!((SECOND..SECOND * 5 / 4).contains(&start.elapsed()), "{millis} ms: {:?}", start.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn work_that_needs_several_ready_operations_in_one_poll_ends() {
    let (_grant, lease) = Lease::new(1, SECOND, Clock::Runtime(Instant::now()));
    let permits = Semaphore::new(1);
    let work = poll_fn(|context| {
        let is_ready = (0..5).all(|_| pin!(permits.acquire()).poll(context).is_ready());
        if is_ready { Poll::Ready(()) } else { Poll::Pending }
    });
    assert_eq!(lease.hold(lease.hold(async { sleep(SECOND / 2).await })).await, Some(Some(())));
    assert_eq!(lease.hold(work).await, Some(()));
}

/// Without a lease, tokio allows 128 ready operations in one poll.
#[tokio::test(start_paused = true)]
async fn work_that_needs_most_of_tokios_budget_in_one_poll_ends() {
    let (_grant, lease) = Lease::new(1, SECOND, Clock::Runtime(Instant::now()));
    let permits = Semaphore::new(1);
    for operations in [9, 120] {
        let mut polls = 0;
        let work = poll_fn(|context| {
            polls += 1;
            assert!(polls < 10_000, "{operations} operations never fit into a poll");
            let is_ready = (0..operations).all(|_| pin!(permits.acquire()).poll(context).is_ready());
            if is_ready { Poll::Ready(()) } else { Poll::Pending }
        });
        assert_eq!(lease.hold(work).await, Some(()));
    }
}

#[tokio::test(start_paused = true)]
async fn work_that_waits_takes_nothing_from_its_task() {
    let (_grant, lease) = Lease::new(1, SECOND, Clock::Runtime(Instant::now()));
    let mut works: Vec<_> = (0..300).map(|_| Box::pin(lease.hold(pending::<()>()))).collect();
    poll_fn(|context| {
        assert!(works.iter_mut().all(|work| work.as_mut().poll(context).is_pending()));
        assert!(tokio::task::coop::has_budget_remaining());
        Poll::Ready(())
    })
    .await;
}

/// Stands for a guard that joins a thread. Renewals keep coming, and it reports whether the lease has outlasted them.
struct Guard(Grant, Lease, mpsc::UnboundedSender<bool>);

impl Drop for Guard {
    fn drop(&mut self) {
        let Self(grant, lease, report) = self;
        for _ in 0..11 {
            block_for(SECOND / 10);
            grant.renew(lease.state.clock.now() + SECOND);
        }
        let _ = report.send(lease.is_valid());
    }
}

#[tokio::test(start_paused = true)]
async fn a_lease_runs_out_while_its_work_unwinds() {
    for panics in [false, true] {
        let (grant, lease) = Lease::new(1, SECOND, Clock::Runtime(Instant::now()));
        let (report, mut reports) = mpsc::unbounded_channel();
        let held = tokio::spawn(async move {
            let work = async {
                let _guard = Guard(grant, lease.clone(), report);
                assert!(!panics, "the work has a bug");
            };
            lease.hold(work).await
        });
        assert_eq!((held.await.is_err(), reports.recv().await), (panics, Some(!panics)));
    }
}

#[tokio::test(start_paused = true)]
async fn a_panic_that_the_work_catches_costs_no_lease() {
    let (grant, lease) = Lease::new(1, SECOND, Clock::Runtime(Instant::now()));
    let work = async {
        assert!(catch_unwind(|| panic!("the work has a bug")).is_err());
        sleep(SECOND / 2).await;
        grant.renew(3 * SECOND);
        sleep(2 * SECOND).await;
    };
    assert_eq!(lease.hold(work).await, Some(()));
}
