//! Messages, inputs, timers and outputs of a replica.

use smallvec::SmallVec;

use crate::machine::{Machine, WriteOf};
use crate::node::NodeId;
use crate::raft::election::LeaderChanged;
use crate::raft::{self, Index, Membership, Snapshot, Term};
use crate::replicated::refusal::Refusal;

/// A message between replicas, or between the machine and those who talk to it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(
        rename_all = "snake_case",
        bound(
            serialize = "M::Message: serde::Serialize, M::Durable: serde::Serialize, WriteOf<M>: serde::Serialize",
            deserialize = "M::Message: serde::Deserialize<'de>, M::Durable: serde::Deserialize<'de>, WriteOf<M>: serde::Deserialize<'de>"
        )
    )
)]
pub enum Message<M: Machine> {
    /// A message to or from the machine. Replicas that don't run it ignore the message.
    Machine(M::Message),
    /// A message between servers.
    Raft(raft::Message<WriteOf<M>>),
    /// The leader sends a part of its state to a follower that is too far behind.
    Part {
        /// The leader's offer of a snapshot, which the follower takes up once it has the last part.
        offer: Offer,
        /// The [version](crate::replicated::Config::with_version) of the state.
        version: u32,
        /// The number of the part. The first one is 0.
        number: u32,
        /// The part.
        part: M::Durable,
        /// Whether this is the last part.
        is_last: bool,
    },
    /// The answer to a part: the follower has this many of them on its disk.
    Received {
        /// The term of the leader.
        term: Term,
        /// The last entry that the state includes.
        index: Index,
        /// How many parts the follower has.
        parts: u32,
    },
}

/// The contents of [`raft::Message::Snapshot`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Offer {
    /// The leader's term.
    pub term: Term,
    /// The last entry that the state includes, and the membership at that point.
    pub snapshot: Snapshot,
    /// The leader's current round of reads.
    pub round: u64,
}

/// Inputs for the machine. A single one needs no allocation.
pub type Inputs<I> = SmallVec<I, 1>;

/// Requests from the host.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "snake_case", bound(deserialize = "I: serde::Deserialize<'de>"))
)]
pub enum Input<I> {
    /// Inputs for the machine, which handles them one after another. Give it all that are waiting together, because
    /// they are replicated and answered together.
    Machine(Inputs<I>),
    /// Change the members of the cluster to these: see [`raft::Input::Change`].
    Change(Membership),
    /// Transfer the leadership to this server: see [`raft::Input::Transfer`].
    Transfer(NodeId),
    /// Messages did not reach this server: see [`raft::Input::Unreachable`].
    Unreachable(NodeId),
    /// A part of the state is still on its way to this server, so the leader's [patience](crate::replicated::Limits::patience)
    /// begins again. Repeat this input while a long part travels. Otherwise, the leader may replace the state before it arrives.
    InTransit(NodeId),
}

impl<I> Input<I> {
    /// One input for the machine.
    pub fn one(input: I) -> Self {
        Self::Machine([input].into_iter().collect())
    }
}

/// One life of the machine. It begins when a leader restarts the machine from the committed state, and ends when that
/// leader notices that it no longer leads. By then the next one may have begun, but nobody hears from the old one any
/// more. A later incarnation compares as greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Incarnation {
    /// The term of the leader.
    pub term: Term,
    /// The number within the term. The first one is 1.
    pub number: u32,
}

/// The timers of a replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Timer<T> {
    /// A timer of the server.
    Raft(raft::Timer),
    /// A timer of the machine. It belongs to one incarnation, and means nothing to the next.
    Machine(Incarnation, T),
}

/// Reports to the host.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(
        rename_all = "snake_case",
        bound(
            serialize = "M::Output: serde::Serialize, M::Input: serde::Serialize",
            deserialize = "M::Output: serde::Deserialize<'de>, M::Input: serde::Deserialize<'de>"
        )
    )
)]
pub enum Output<M: Machine> {
    /// A report of the machine. Everything that it depends on is committed.
    Machine(M::Output),
    /// This replica now runs the machine.
    Begun(Incarnation),
    /// This replica no longer runs the machine. Whoever still waits for an answer from this incarnation will not get
    /// one. What was asked for may have happened or not.
    Ended(Incarnation),
    /// These inputs for the machine were refused, for this reason. They have changed nothing.
    Returned(Inputs<M::Input>, Refusal),
    /// The current term or its leader has changed.
    Leader(LeaderChanged),
    /// Another request or a message was refused, for this reason. It has changed nothing, except that a transfer which was
    /// cancelled or took too long may still succeed.
    Refused(raft::Request, Refusal),
}
