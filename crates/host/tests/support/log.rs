//! Captures the log of a test's thread.

use std::io::{self, Write};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::time::sleep;
use tracing::subscriber::{DefaultGuard, NoSubscriber};
use tracing::{Dispatch, Subscriber};

/// Gives the lines of this thread to the subscriber.
pub(super) fn subscribe(subscriber: impl Subscriber + Send + Sync) -> DefaultGuard {
    // While there is only one subscriber, `tracing` lets the first thread that reaches an event decide for all threads
    // whether it is logged. That may be the thread of another test, which has none.
    static SECOND: OnceLock<Dispatch> = OnceLock::new();
    SECOND.get_or_init(|| Dispatch::new(NoSubscriber::default()));
    tracing::subscriber::set_default(subscriber)
}

/// What all nodes of this test have logged.
#[derive(Clone, Default)]
pub(crate) struct Log(Arc<Mutex<Vec<u8>>>);

impl Log {
    pub(crate) fn start() -> (Self, DefaultGuard) {
        let log = Self::default();
        let writer = log.clone();
        let subscriber =
            tracing_subscriber::fmt().with_ansi(false).with_writer(move || writer.clone()).finish();
        (log, subscribe(subscriber))
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.0.lock().expect("no thread has panicked")).into_owned()
    }

    /// Waits for a line in which a node says this.
    pub(crate) async fn expect(&self, node: u8, what: &str) {
        for _ in 0..1_000 {
            if self.text().lines().any(|line| line.contains(&format!("{what} node=n{node}"))) {
                return;
            }
            sleep(Duration::from_millis(10)).await;
        }
        panic!("n{node} does not say {what:?}, but:\n{}", self.text());
    }
}

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().expect("no thread has panicked").write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
