//! Why a replica refuses something.

use crate::raft;

/// Why a request was refused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Refusal {
    /// The server refuses it. If another one is the leader, this says which.
    #[error(transparent)]
    Raft(#[from] raft::Refusal),
    /// Too much is waiting for a commit. Try again later.
    #[error("too much is waiting to be committed; try again later")]
    Busy,
    /// The machine wanted to make a write that is larger than the limit. It has restarted from the committed state.
    #[error(
        "the machine has restarted, because one of its writes had {0} bytes, which is more than the limit"
    )]
    LargeWrite(u64),
    /// The state that another replica has sent has another version.
    #[error("the state that was sent has version {theirs}, but this replica has version {ours}")]
    OtherVersion {
        /// The version of this replica.
        ours: u32,
        /// The version of the state that was sent.
        theirs: u32,
    },
    /// The leader does not send its state to a follower, which would keep only the last part of it.
    #[error(
        "cannot send the state, because each of its parts replaces the earlier ones: implement `Durable::add_part`"
    )]
    AddPartMissing,
}
