//! Makes tests on real sockets independent of the machine's speed, and of each other.

pub(crate) mod broken_log;
mod log;
#[cfg(all(target_os = "linux", feature = "operator"))]
pub(crate) mod other_user;
#[cfg(any(feature = "operator", all(unix, feature = "jobs")))]
pub(crate) mod process;

use std::path::Path;
use std::time::Duration;
use std::{fs, thread};

pub(crate) use althing_test_support::process::Port;
pub(crate) use log::Log;
use tempfile::TempDir;
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;
use tokio::time::{advance, pause};

/// Only ends tests that would hang.
pub(crate) const LONG: Duration = Duration::from_secs(60);

/// A copy of this folder in `tests/data`, which a test may change.
pub(crate) fn copy_of(fixture: &str) -> TempDir {
    let copy = tempfile::tempdir().expect("there is room");
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data").join(fixture);
    for file in fs::read_dir(folder).expect("it exists").flatten() {
        fs::copy(file.path(), copy.path().join(file.file_name())).expect("there is room");
    }
    copy
}

/// From now on, tokio's clock moves only while this test's thread runs. A stall of any length counts as a tick or two, so
/// it expires no timeout. Unlike a clock that is merely paused, this one does not jump ahead of bytes in a socket.
pub(crate) fn ignore_stalls() {
    const TICK: Duration = Duration::from_millis(2);
    let (tick, mut ticks) = mpsc::channel(1);
    pause();
    // A paused clock does not jump while a blocking task runs. This one ends with the runtime.
    spawn_blocking(move || {
        while tick.blocking_send(()).is_ok() {
            thread::sleep(TICK);
        }
    });
    tokio::spawn(async move {
        while ticks.recv().await.is_some() {
            advance(TICK).await;
        }
    });
}
