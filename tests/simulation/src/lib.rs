//! The harness of the deterministic simulations: computers whose processes can be paused and killed, and runs on many seeds.

mod computers;
mod process;
mod seeds;

use std::sync::{Mutex, MutexGuard, PoisonError};

pub use computers::{address, cut_power, isolate, mend, socket};
pub use process::Process;
pub use seeds::{Seeds, exit_code};

/// Locks a value, also after a simulated application has panicked.
pub fn lock<T>(value: &Mutex<T>) -> MutexGuard<'_, T> {
    value.lock().unwrap_or_else(PoisonError::into_inner)
}
