//! What clients and faults must know of each other.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::time::sleep;

/// Tells the clients what they may do, and counts their answers.
#[derive(Debug)]
pub struct Control {
    service: Mutex<Service>,
    writes: Mutex<Writes>,
    has_to_end: AtomicBool,
}

/// Where clients may write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Writes {
    /// To any server.
    Everywhere,
    /// To none.
    Nowhere,
    /// To all but this one.
    ExceptOn(usize),
}

/// How well the clients were served.
#[derive(Clone, Copy, Debug)]
pub struct Service {
    /// How many answers they have had.
    pub answers: u64,
    begin: Instant,
    /// When the latest answer came.
    latest: Instant,
    /// The longest time without an answer.
    pub longest_pause: Duration,
    /// When it ended, since the beginning.
    pub end_of_pause: Duration,
}

impl Default for Control {
    fn default() -> Self {
        let now = Instant::now();
        let none = Duration::ZERO;
        let service =
            Service { answers: 0, begin: now, latest: now, longest_pause: none, end_of_pause: none };
        Self {
            service: Mutex::new(service),
            writes: Mutex::new(Writes::Everywhere),
            has_to_end: AtomicBool::new(false),
        }
    }
}

impl Control {
    /// How well the clients were served so far.
    pub fn service(&self) -> MutexGuard<'_, Service> {
        self.service.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until a client has an answer, or has to end.
    pub async fn next_answer(&self) {
        let before = self.service().answers;
        while self.service().answers == before && !self.has_to_end() {
            sleep(Duration::from_millis(1)).await;
        }
    }

    /// Says where clients may write from now on.
    pub fn allow(&self, writes: Writes) {
        *self.writes.lock().unwrap_or_else(PoisonError::into_inner) = writes;
    }

    /// Whether clients may write to this server.
    pub fn may_write_to(&self, server: usize) -> bool {
        match *self.writes.lock().unwrap_or_else(PoisonError::into_inner) {
            Writes::Everywhere => true,
            Writes::Nowhere => false,
            Writes::ExceptOn(other) => other != server,
        }
    }

    /// Lets clients begin again, after all of them have ended.
    pub fn begin(&self) {
        self.has_to_end.store(false, Ordering::Relaxed);
        self.service().latest = Instant::now();
    }

    /// Tells the clients to end.
    pub fn end(&self) {
        self.has_to_end.store(true, Ordering::Relaxed);
    }

    /// Whether the clients have to end.
    pub fn has_to_end(&self) -> bool {
        self.has_to_end.load(Ordering::Relaxed)
    }
}

impl Service {
    /// A client has an answer.
    pub fn answered(&mut self) {
        let now = Instant::now();
        self.answers += 1;
        if now - self.latest > self.longest_pause {
            (self.longest_pause, self.end_of_pause) = (now - self.latest, now - self.begin);
        }
        self.latest = now;
    }
}
