//! Messages between servers (paper, Figures 2 and 13; thesis 3.10, 6.4).

use crate::raft::ballot::Term;
use crate::raft::election;
use crate::raft::entry::{Batch, Commands};
use crate::raft::log::Snapshot;
use crate::raft::position::{Index, Position};
use crate::relabel::Relabel;

/// Consecutive entries of one term and kind, in a message.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(bound(deserialize = "T: serde::Deserialize<'de>"))
)]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Entries<T> {
    /// The term of the entries.
    pub term: Term,
    /// The entries.
    pub batch: Batch<T>,
}

/// A follower's answer to an `Append` or a `Snapshot`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Answer {
    /// The follower's log matches the leader's up to this index, and is durable.
    Matches(Index),
    /// The follower lacks the entry before the new ones.
    Lacks {
        /// The index of that entry.
        prev: Index,
        /// The follower's last entry that may match the leader's log. The leader tries again from there, so
        /// that it need not go back one entry at a time (paper 5.3).
        hint: Position,
    },
    /// The follower ignores the message, because the leader's term is outdated.
    Stale,
    /// The follower lacks an entry that it has acknowledged, so it must have lost its disk.
    Lost,
}

/// A message between servers. Every message contains the sender's current term.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "snake_case", bound(deserialize = "T: serde::Deserialize<'de>"))
)]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Message<T> {
    /// An election message. There are no separate heartbeats, because every `Append` is one.
    Election(election::Message<Position>),
    /// The leader replicates entries and shows that it is alive (Figure 2, AppendEntries RPC).
    Append {
        /// The leader's term.
        term: Term,
        /// The entry before the new ones.
        prev: Position,
        /// The new entries, if there are any.
        entries: Option<Entries<T>>,
        /// The leader's commit index. If there is an entry before but no new one, this is at most the last index
        /// that the follower has acknowledged.
        commit: Index,
        /// The leader's current round of reads. The answer repeats it (thesis 6.4).
        round: u64,
    },
    /// The answer to an `Append` or a `Snapshot`.
    AppendReply {
        /// The follower's current term.
        term: Term,
        /// The answer itself.
        answer: Answer,
        /// The round of the message that this answers.
        round: u64,
        /// The follower's [priority](crate::raft::Config::with_priority).
        #[relabel(keep)]
        #[cfg_attr(feature = "serde", serde(default))]
        priority: u8,
    },
    /// The leader tells a follower that already has its complete log how much is committed. This message has
    /// no answer and is not a heartbeat. If it is lost, the next `Append` says the same.
    Committed {
        /// The leader's term.
        term: Term,
        /// The last entry that was sent to the follower and is committed.
        last: Position,
    },
    /// The leader offers its snapshot, because it no longer has the entries that the follower needs (Figure
    /// 13, InstallSnapshot RPC).
    ///
    /// The message does not contain the state: the hosts transfer it. The sender's host begins when it is
    /// asked to send this message, unless a transfer is already under way. The receiver's host passes the
    /// message to its server once it has the complete state.
    Snapshot {
        /// The leader's term.
        term: Term,
        /// The last entry that the snapshot replaces, and the membership at that point.
        snapshot: Snapshot,
        /// The leader's current round of reads.
        round: u64,
    },
    /// The leader asks this server to stand for election at once (thesis 3.10), because it hands over its
    /// leadership or has been removed.
    TimeoutNow {
        /// The leader's term.
        term: Term,
    },
    /// A follower passes commands on to the leader.
    Propose {
        /// The follower's term.
        term: Term,
        /// The commands.
        #[relabel(keep)]
        commands: Commands<T>,
    },
}

impl<T> Message<T> {
    /// The sender's current term.
    pub const fn term(&self) -> Term {
        match self {
            Self::Election(message) => message.term(),
            Self::Append { term, .. }
            | Self::AppendReply { term, .. }
            | Self::Committed { term, .. }
            | Self::Snapshot { term, .. }
            | Self::TimeoutNow { term }
            | Self::Propose { term, .. } => *term,
        }
    }
}
