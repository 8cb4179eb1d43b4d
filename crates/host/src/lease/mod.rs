//! Ends the application's work with its lease.

mod slow_polls;

use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::sleep_until;

use crate::clock::Clock;
use crate::lock;
pub(crate) use slow_polls::SlowPolls;

/// The right to act, for as long as it is renewed in time.
///
/// It reads the clock itself. So it ends on time even if the machine's thread waits for a slow disk, and it has ended when
/// the process wakes up from a long pause or a suspend.
#[derive(Clone, Debug)]
pub struct Lease {
    /// Only clones share this, so that they can be counted.
    token: Arc<u64>,
    state: Arc<State>,
}

/// The machine's end of a lease. Dropping it ends the lease.
pub(crate) struct Grant(Arc<State>);

#[derive(Debug)]
struct State {
    clock: Clock,
    /// The deadline of the machine's timer. The clock is read under this lock, so that no renewal follows a reading that was
    /// too late.
    deadline: Mutex<Duration>,
    revoked: Notify,
    /// How long the lease lasts after each renewal.
    duration: Duration,
    slow_polls: SlowPolls,
}

impl Lease {
    pub(crate) fn new(
        token: u64,
        deadline: Duration,
        duration: Duration,
        clock: Clock,
        slow_polls: SlowPolls,
    ) -> (Grant, Self) {
        let state = Arc::new(State {
            clock,
            deadline: Mutex::new(deadline),
            revoked: Notify::new(),
            duration,
            slow_polls,
        });
        (Grant(state.clone()), Self { token: Arc::new(token), state })
    }

    /// The fencing token. Each later holder has a higher one. Send it with every change, and let the receiver refuse tokens
    /// below the highest that it has seen for the same election, or for the same job's key.
    ///
    /// Do not compare the tokens of different keys: those jobs run at the same time, and end in any order.
    pub fn token(&self) -> u64 {
        *self.token
    }

    /// Whether the lease holds at this moment. Ask this often in work that runs on a thread of its own. A lease that has ended
    /// never holds again.
    pub fn is_valid(&self) -> bool {
        self.state.deadline().is_some()
    }

    /// How much longer the lease holds unless it is renewed or revoked. It is zero once the lease has ended.
    pub fn remaining(&self) -> Duration {
        lock(&self.state.deadline).saturating_sub(self.state.clock.now())
    }

    /// Runs the work while the lease holds. If the lease ends first, drops the work and returns `None`. It also returns `None`
    /// if the lease ends during the work's last step, because the work may have seen that and given up.
    ///
    /// While the lease holds, the work behaves exactly as it would without one. So it must take care to stop in time:
    ///
    /// - Work can be cancelled only at an `await` that yields, and an `await` on something that is ready may not yield. Check
    ///   [`is_valid`](Self::is_valid) before each slow step. If one poll of the work takes longer than a quarter of the lease's
    ///   duration, the voter or contractor logs a warning, at most once a minute.
    /// - Tasks, threads and processes that the work has spawned go on, unless dropping it stops them. That includes
    ///   `spawn_blocking`, and each call of `tokio::fs`.
    /// - If a destructor joins a thread, give that thread its own stop flag. If the work returns or panics, the lease is still
    ///   renewed while its destructors run, so joining a thread that watches only the lease would deadlock. If the work is
    ///   cancelled, its destructors must finish within a quarter of the lease's duration.
    ///
    /// # Panics
    /// Outside a tokio runtime with timers.
    pub async fn hold<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut work = pin!(work);
        let mut end = pin!(self.end());
        // After a pause, the runtime may wake the work before it has noticed the deadline. So each poll reads the clock.
        poll_fn(|context| {
            if end.as_mut().poll(context).is_ready() || !self.is_valid() {
                return Poll::Ready(None);
            }
            let began = self.state.clock.now();
            let polled = work.as_mut().poll(context);
            let now = self.state.clock.now();
            let poll_time = now.saturating_sub(began);
            if poll_time > self.state.duration / 4 {
                self.state.slow_polls.warn(self.token(), poll_time, now);
            }
            polled.map(|value| self.is_valid().then_some(value))
        })
        .await
    }

    /// Ends the lease for all its clones. Returns whether it held until now.
    pub(crate) fn revoke(&self) -> bool {
        self.state.revoke()
    }

    #[cfg(feature = "jobs")]
    pub(crate) fn has_clones(&self) -> bool {
        Arc::strong_count(&self.token) > 1
    }

    async fn end(&self) {
        loop {
            let revoked = self.state.revoked.notified();
            let Some(deadline) = self.state.deadline() else { return };
            tokio::select! {
                biased;
                () = revoked => {}
                () = sleep_until(self.state.clock.instant_of(deadline)) => {}
            }
        }
    }
}

impl Grant {
    /// Moves the deadline. Returns `false` if the lease has ended.
    pub(crate) fn renew(&self, deadline: Duration) -> bool {
        self.0.replace(deadline)
    }

    /// Whether the lease was ended before its deadline.
    #[cfg(feature = "election")]
    pub(crate) fn is_revoked(&self) -> bool {
        lock(&self.0.deadline).is_zero()
    }

    /// Ends the lease. Returns whether it held until now.
    pub(crate) fn revoke(&self) -> bool {
        self.0.revoke()
    }
}

impl Drop for Grant {
    fn drop(&mut self) {
        self.revoke();
    }
}

impl State {
    /// The deadline, unless it has passed.
    fn deadline(&self) -> Option<Duration> {
        let deadline = lock(&self.deadline);
        (self.clock.now() < *deadline).then_some(*deadline)
    }

    /// Replaces the deadline, unless it has passed.
    fn replace(&self, new: Duration) -> bool {
        let mut deadline = lock(&self.deadline);
        let holds = self.clock.now() < *deadline;
        if holds {
            *deadline = new;
        }
        holds
    }

    fn revoke(&self) -> bool {
        let held = self.replace(Duration::ZERO);
        self.revoked.notify_waiters();
        held
    }
}

#[cfg(test)]
mod tests;
#[cfg(test)]
mod transparency_tests;
