//! The children of this process. When a guard is killed, its program becomes one of them, and has to be stopped from here.

use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rustix::process::Pid;
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;

use crate::reach::{self, Reach};
use crate::{Deadline, PAUSE, now};

pub use crate::descendants::children as list;

/// The children that belong to no program: guards, git, and those of a shell that has replaced itself with this process.
static SPARED: Mutex<Vec<Pid>> = Mutex::new(Vec::new());

/// Until this is dropped, its child is not mistaken for an orphan and killed.
pub struct Spared(Pid);

/// Makes this process inherit the program of a guard that is killed. Call it on a runtime, before the first child starts.
///
/// # Errors
/// If the system does not allow that.
pub fn adopt_orphans() -> io::Result<()> {
    // If a launcher has left SIGCHLD ignored, the system discards all exit codes, here and in the guard. A handler undoes that
    // for good, and `exec` resets it to the default.
    drop(signal(SignalKind::child())?);

    if reach::finds_descendants() {
        spared().extend(list());
    }
    reach::adopt_orphans()
}

/// Starts a child that belongs to no program.
///
/// # Errors
/// If it cannot be started.
pub fn spawn(command: &mut Command) -> io::Result<(Child, Spared)> {
    let mut spared = spared();
    let child = command.spawn()?;
    let id = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
    let id = id.ok_or_else(|| io::Error::other("the process has no ID"))?;
    spared.push(id);
    Ok((child, Spared(id)))
}

/// Does the job of a guard that was killed. `group` is the process group of its program.
pub(crate) async fn stop_orphans(group: Option<Pid>, deadline: impl Fn() -> Deadline, max_grace: Duration) {
    let end_of_grace = now().saturating_add(max_grace);
    let left = || end_of_grace.min(deadline().kill).saturating_sub(now());
    Reach::new(group, &spared()).iter().for_each(Reach::terminate);
    while !left().is_zero() && Reach::new(group, &spared()).iter().any(Reach::is_alive) {
        sleep(PAUSE.min(left())).await;
    }
    Reach::new(group, &spared()).iter().for_each(Reach::kill);
}

impl Spared {
    /// The child's process ID.
    pub fn id(&self) -> Pid {
        self.0
    }
}

impl Drop for Spared {
    fn drop(&mut self) {
        spared().retain(|child| *child != self.0);
    }
}

fn spared() -> MutexGuard<'static, Vec<Pid>> {
    SPARED.lock().unwrap_or_else(PoisonError::into_inner)
}
