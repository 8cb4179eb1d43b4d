//! Tells the application who leads.

use std::time::Duration;

use tokio::sync::watch;

use super::Standing;
use crate::Error;
use crate::clock::Clock;
use crate::runner::Ending;

/// The winner of an election. It may still wait for its lease, or have lost it, so use it only as a hint.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Leader {
    /// Its place in the list of peers.
    pub id: u8,
    /// The fencing token of its lease.
    pub token: u64,
}

/// What a voter knows about its group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Status {
    /// Whether it votes. A voter with a new folder does not until it has heard from all others.
    pub takes_part: bool,
    /// The leader that it has heard within the last lease.
    pub leader: Option<Leader>,
}

/// Each turn of a voter's event loop moves `fresh_until`. If the loop blocks, for example on the disk, `status` stops
/// reporting a leader at that time.
#[derive(Clone, Debug)]
pub(super) struct Activity {
    pub(super) clock: Clock,
    pub(super) fresh_until: Duration,
}

/// Follows the leader that a voter hears. It comes from [`Election::watch`](super::Election::watch).
#[derive(Clone, Debug)]
pub struct LeaderWatch {
    pub(super) leader: watch::Receiver<Option<Leader>>,
    pub(super) activity: watch::Receiver<Option<Activity>>,
    pub(super) standing: watch::Receiver<Standing>,
    pub(super) ending: Ending,
}

impl LeaderWatch {
    /// The leader at this moment, or `None` during an election and after the voter has stopped.
    pub fn current(&self) -> Option<Leader> {
        *self.leader.borrow()
    }

    /// Whether this voter takes part, and who leads. In a rolling update of your program, restart the next voter only when this one takes part
    /// and knows a leader.
    ///
    /// # Errors
    /// If another voter's settings keep this one from taking part, or it has stopped.
    pub async fn status(&self) -> Result<Status, Error> {
        if self.activity.has_changed().is_err() {
            return Err(self.ending.cause().await.into());
        }
        let activity = self.activity.borrow().clone();
        let takes_part = activity.is_some();
        let is_fresh = activity.is_some_and(|activity| activity.clock.now() < activity.fresh_until);
        match &*self.standing.borrow() {
            Some(Err(refusal)) if !takes_part => Err(refusal.clone()),
            _ => Ok(Status { takes_part, leader: self.current().filter(|_| is_fresh) }),
        }
    }

    /// Waits for a change since the last call, or since the voter's start, and returns the current leader. A slow caller
    /// misses the leaders in between. Dropping the call loses nothing.
    ///
    /// # Errors
    /// If the voter has stopped.
    pub async fn changed(&mut self) -> Result<Option<Leader>, Error> {
        match self.leader.changed().await {
            Ok(()) => Ok(*self.leader.borrow_and_update()),
            Err(_) => Err(self.ending.cause().await.into()),
        }
    }
}
