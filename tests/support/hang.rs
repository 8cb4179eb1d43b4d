//! Ends a test that would otherwise run for hours.

use std::sync::mpsc;
use std::thread;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(120);

/// Runs work that should take a moment, and returns its result.
///
/// # Panics
/// If the work panics, or is still running after two minutes.
pub fn without_hanging<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || sender.send(work()));
    receiver.recv_timeout(TIMEOUT).expect("the work ends with a result")
}
