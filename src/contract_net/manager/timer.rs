//! The timers of a manager, and their durations.

use core::time::Duration;

use crate::clock::Timing;
use crate::contract_net::ids::{Claim, Epoch, TaskId};
use crate::node::NodeId;
use crate::relabel::Relabel;

/// A backoff, or the wait before a recall, doubles at most this often, to eight leases.
const MAX_DOUBLINGS: u8 = 5;

/// The timers of a manager. [`Timer::duration`] says how long each runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Timer {
    /// The time for bids is over.
    Bids(TaskId),
    /// The award was not claimed, so the manager sends it again.
    Resend(TaskId),
    /// The lease of this claim has expired, so the contractor must have stopped. If no claim was granted yet,
    /// this is `Claim::default()`. Late expiries are harmless, because they name their award and claim.
    /// But none may survive a restart, after which the manager uses these names again.
    Lease(TaskId, Epoch, Claim),
    /// The task's backoff, which has doubled this many times, is over. Until then, its round cannot end without an award.
    /// After the task's first failure, the contractor that failed is not asked meanwhile. From its second failure on, nobody is.
    Backoff(TaskId, u8),
    /// It is time to ask this contractor again. It was silent, or said that it was busy although the ledger shows a free slot.
    Pause(NodeId),
    /// The worker of this cancelled task must have stopped, so other tasks may touch its things.
    Stopping(TaskId),
    /// It is time to ask this contractor again for a task that it has passed on. The wait has doubled this many times.
    Recall(NodeId, u8),
}

impl Timer {
    /// How long this timer runs. Give the manager and all its contractors the same `timing`. The manager's lease is then long
    /// enough, under the assumptions of [`Timing`].
    pub fn duration(self, timing: Timing) -> Duration {
        let lease = timing.lease();
        match self {
            Self::Bids(_) | Self::Resend(_) | Self::Pause(_) => lease / 4,
            Self::Lease(..) | Self::Stopping(_) => timing.wait(),
            Self::Backoff(_, doublings) | Self::Recall(_, doublings) => {
                lease / 4 * (1 << doublings.min(MAX_DOUBLINGS))
            }
        }
    }
}

/// The doublings of the backoff after this many earlier setbacks.
pub(super) fn doublings(setbacks: u32) -> u8 {
    u8::try_from(setbacks).unwrap_or(u8::MAX).min(MAX_DOUBLINGS)
}
