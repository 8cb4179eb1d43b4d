//! Lets a simulation replace the disk, network, clock and threads of a process.

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use crate::journal::simulated::Disk;
use crate::network::simulated::Sockets;

/// The disk, network, clock and scheduler of a simulated process. Pass it to [`Setup::simulated`](crate::Setup::simulated),
/// and pause tokio's time.
pub trait Simulation: Send + Sync + 'static {
    /// The disk that takes the place of the folder.
    fn disk(&self) -> Disk;

    /// The sockets of the process.
    fn sockets(&self) -> Sockets;

    /// A seed for the random timeouts of one start.
    fn seed(&self) -> u64;

    /// Runs a task that would otherwise get a thread. Dropping the task is like `kill -9`.
    fn spawn(&self, task: Pin<Box<dyn Future<Output = ()> + Send>>);

    /// Reads the clock of leases and timers. It never goes back, but may drift, and jumps ahead after a suspend.
    fn now(&self) -> Duration;

    /// A moment of tokio's time at which [`now`](Self::now) has just reached `time`, if there is no suspend before.
    fn instant_of(&self, time: Duration) -> Instant;
}

/// This wrapper keeps `Setup` and `Lease` unwind-safe and `Debug`.
#[derive(Clone)]
pub(crate) struct Simulated(pub(crate) Arc<dyn Simulation>);

impl UnwindSafe for Simulated {}

impl RefUnwindSafe for Simulated {}

impl fmt::Debug for Simulated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Simulated")
    }
}
