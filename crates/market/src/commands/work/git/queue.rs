//! Lets workers merge one at a time, in the order of their arrival.
//!
//! Without it, every accepted merge would void the checks that run at that moment, and a slow check might never win. Safety
//! doesn't depend on it, so a worker that is dead, paused or stuck is simply passed.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, Result};
use tokio::task::JoinHandle;
use tokio::time::sleep;

use super::{create_locked, files};

const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How often a worker updates the modification time of its ticket.
const HEARTBEAT: Duration = Duration::from_secs(1);
/// A ticket without a heartbeat for this long is passed.
const STALE_AFTER: Duration = Duration::from_secs(5);
/// How long the git commands of one turn can hold up the others.
pub(super) const MAX_MERGE_TIME: Duration = Duration::from_secs(15 * 60);

/// A place in the queue: a locked file whose name begins with the time of arrival.
pub(crate) struct Ticket {
    folder: PathBuf,
    path: PathBuf,
    arrival: Instant,
    /// When its turn began.
    turn: Arc<OnceLock<Instant>>,
    heartbeat: JoinHandle<()>,
}

impl Ticket {
    pub(super) fn new(folder: &Path, max_turn: Duration) -> io::Result<Self> {
        let arrival = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
        let path = folder.join(format!("{arrival:024}-{:016x}", fastrand::u64(..)));
        let (file, turn) = (create_locked(&path, &[])?, Arc::new(OnceLock::<Instant>::new()));
        let began = turn.clone();
        let heartbeat = tokio::spawn(async move {
            while began.get().is_none_or(|began| began.elapsed() < max_turn) {
                let _ = file.set_modified(SystemTime::now()); // At worst, the ticket is passed.
                sleep(HEARTBEAT).await;
            }
        });
        Ok(Self { folder: folder.into(), path, arrival: Instant::now(), turn, heartbeat })
    }

    /// Waits until no live ticket is ahead of this one.
    pub(crate) async fn wait(&self) -> Result<()> {
        while !self.is_first()? {
            sleep(POLL_INTERVAL).await;
        }
        self.turn.get_or_init(Instant::now);
        Ok(())
    }

    pub(crate) fn is_first(&self) -> Result<bool> {
        let is_ahead = |other: &PathBuf| *other < self.path && is_live(other);
        Ok(!files(&self.folder).context("cannot read the merge queue")?.iter().any(is_ahead))
    }

    /// How long it has waited, and how long its turn has lasted if that has begun.
    pub(crate) fn times(&self) -> (Duration, Option<Duration>) {
        let turn = self.turn.get().map(Instant::elapsed);
        (self.arrival.elapsed().saturating_sub(turn.unwrap_or_default()), turn)
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.heartbeat.abort();
        let _ = fs::remove_file(&self.path); // Another worker may have removed it.
    }
}

/// Removes the ticket if its owner is gone.
fn is_live(ticket: &Path) -> bool {
    let Ok(file) = File::open(ticket) else { return false };
    if file.try_lock().is_ok() {
        let _ = fs::remove_file(ticket); // Another worker may have removed it.
        return false;
    }
    // The clock may have been set back.
    let age = |time: SystemTime| time.elapsed().unwrap_or_else(|ahead| ahead.duration());
    file.metadata().and_then(|it| it.modified()).is_ok_and(|time| age(time) < STALE_AFTER)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_turn_holds_up_the_next_one_for_as_long_as_it_may_take() {
        let folder = tempfile::tempdir().expect("there is room");
        let ticket = |max_turn| Ticket::new(folder.path(), max_turn).expect("there is room");
        let tickets = [Duration::ZERO, Duration::MAX, Duration::MAX].map(ticket);
        tickets[0].wait().await.expect("it is first");
        tickets[1].wait().await.expect("the first one is passed");
        tokio::task::yield_now().await;
        assert!(!tickets[2].is_first().expect("it can be read"));
    }
}
