//! Ends the application's work with its lease.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// The right to act, for as long as it is renewed in time.
///
/// It reads the clock itself. So it ends on time even if the machine's thread waits for a slow disk, and it has ended when
/// the process wakes up from a long pause.
#[derive(Clone, Debug)]
pub struct Lease {
    token: u64,
    /// The deadline of the machine's timer. The machine's thread closes the channel when the lease ends.
    deadline: watch::Receiver<Instant>,
}

impl Lease {
    pub(crate) fn new(token: u64, deadline: Instant) -> (watch::Sender<Instant>, Self) {
        let (sender, deadline) = watch::channel(deadline);
        (sender, Self { token, deadline })
    }

    /// The fencing token. Each later holder has a higher one. Send it with every change, and let the receiver refuse tokens
    /// below the highest that it has seen.
    pub fn token(&self) -> u64 {
        self.token
    }

    /// Whether the lease holds at this moment. Ask this often in work that runs on a thread of its own.
    pub fn is_valid(&self) -> bool {
        self.deadline.has_changed().is_ok() && Instant::now() < *self.deadline.borrow()
    }

    /// Runs the work while the lease holds. If the lease ends first, drops the work and returns `None`.
    ///
    /// Work can stop only at an `await`. Tasks, threads and processes that it has spawned go on, unless dropping it stops them.
    pub async fn hold<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut work = pin!(work);
        let mut end = pin!(self.end());
        // After a pause, the runtime may wake the work before it has noticed the deadline. So each poll reads the clock.
        poll_fn(|context| {
            if end.as_mut().poll(context).is_ready() || !self.is_valid() {
                return Poll::Ready(None);
            }
            work.as_mut().poll(context).map(Some)
        })
        .await
    }

    async fn end(&self) {
        let mut changes = self.deadline.clone();
        while self.is_valid() {
            let deadline = *changes.borrow_and_update();
            tokio::select! {
                _ = changes.changed() => {}
                () = sleep_until(deadline) => {}
            }
        }
    }
}

/// Moves the deadline of a lease. Returns `false` if that has passed, because a lease that has ended never holds again.
pub(crate) fn renew(sender: &watch::Sender<Instant>, deadline: Instant) -> bool {
    let mut holds = false;
    sender.send_if_modified(|current| {
        holds = Instant::now() < *current;
        holds && std::mem::replace(current, deadline) != deadline
    });
    holds
}

#[cfg(test)]
mod tests {
    use std::future::pending;
    use std::time::Duration;

    use tokio::time::sleep;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[tokio::test(start_paused = true)]
    async fn work_ends_at_the_last_deadline_although_the_machine_is_stuck() {
        let start = Instant::now();
        let (sender, lease) = Lease::new(1, start + 2 * SECOND);
        let work = async {
            sleep(SECOND).await;
            renew(&sender, start + 3 * SECOND);
            pending::<()>().await;
        };
        assert_eq!((lease.hold(work).await, start.elapsed()), (None, 3 * SECOND));
        assert!(!renew(&sender, start + 9 * SECOND));
        assert_eq!(lease.hold(async {}).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn work_ends_at_once_when_the_machine_ends_the_lease() {
        let start = Instant::now();
        let (sender, lease) = Lease::new(1, start + SECOND);
        assert_eq!(lease.hold(async { 7 }).await, Some(7));
        let (held, ()) = tokio::join!(lease.hold(pending::<()>()), async { drop(sender) });
        assert_eq!((held, start.elapsed()), (None, Duration::ZERO));
    }
}
