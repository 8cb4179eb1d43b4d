//! Tells the application who leads.

use tokio::sync::watch;

use crate::Error;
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

/// Follows the leader that a voter hears. It comes from [`Election::watch`](super::Election::watch).
#[derive(Clone, Debug)]
pub struct LeaderWatch {
    pub(super) leader: watch::Receiver<Option<Leader>>,
    pub(super) ending: Ending,
}

impl LeaderWatch {
    /// The leader at this moment, or `None` during an election and after the voter has stopped.
    pub fn current(&self) -> Option<Leader> {
        *self.leader.borrow()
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
