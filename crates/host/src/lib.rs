//! Runs an althing [`Machine`](althing::Machine) that answers requests as a real process. [`Replicated`] makes one of any
//! service.
//!
//! Start a [`Node`](node::Node), and ask it something. It uses two parts that also work on their own: the [`journal`]
//! keeps what a machine must not forget, and the [`network`] carries its messages. With the feature `operator`, the module
//! of that name adds flags and commands: status, members, backup and restore.
//!
//! [`Replicated`]: althing::replicated::Replicated

#[cfg(feature = "certificates")]
pub mod certificates;
pub mod clients;
pub mod journal;
#[cfg(feature = "monitoring")]
pub mod monitoring;
pub mod network;
pub mod node;
#[cfg(feature = "operator")]
pub mod operator;
mod signals;

pub use signals::told_to_stop;

use std::fs::DirBuilder;
use std::io;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Creates a folder. Only its owner can read it, because it will contain everything that a machine knows.
fn create_folder(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)
}

/// Locks a value that a panic cannot leave half changed.
fn lock<T>(value: &Mutex<T>) -> MutexGuard<'_, T> {
    value.lock().unwrap_or_else(PoisonError::into_inner)
}
