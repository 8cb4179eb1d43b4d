//! What a leader remembers while it leads (paper, Figure 2, volatile state on leaders).

use alloc::collections::VecDeque;

use crate::node::{NodeId, NodeMap, NodeSet};
use crate::raft::position::Index;
use crate::relabel::Relabel;

/// The leader's memory. It begins empty in each term, and is lost when the leader steps down.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
pub struct Leading {
    /// All members except the leader.
    pub(super) followers: NodeMap<Progress>,
    /// The leader's own disk has the log up to here: `durable <= log.last().index`.
    pub(super) durable: Index,
    /// The server to which the leadership is being transferred.
    pub(super) transfer: Option<NodeId>,
    /// Whether the leader has told a server to stand for election in this term. It stays `true` if the
    /// transfer is abandoned.
    pub(super) handed_over: bool,
    pub(super) reads: Reads,
    /// The followers with a priority above 0 that have kept up in the current or the previous election timeout.
    pub(super) volunteers: NodeMap<Volunteer>,
}

/// What a leader knows about a follower with a [priority](crate::raft::Config::with_priority).
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Relabel)]
pub(super) struct Volunteer {
    pub(super) priority: u8,
    /// In how many election timeouts in a row it has kept up. They count only if its priority is above the leader's.
    pub(super) timeouts: u8,
    /// Whether it has kept up in the current election timeout.
    pub(super) keeps_up: bool,
}

impl Leading {
    /// The followers, each with its progress.
    pub fn followers(&self) -> impl Iterator<Item = (NodeId, &Progress)> {
        self.followers.iter()
    }

    /// The leader's own disk has the log up to here.
    pub fn durable(&self) -> Index {
        self.durable
    }

    /// The server to which the leadership is being transferred.
    pub fn transfer(&self) -> Option<NodeId> {
        self.transfer
    }

    /// Whether the leader has told a server to stand for election in this term. That message may arrive at
    /// any time, even after the transfer was abandoned.
    pub fn handed_over(&self) -> bool {
        self.handed_over
    }

    /// The reads that the leader has not answered yet.
    pub fn reads(&self) -> &Reads {
        &self.reads
    }

    /// The followers whose progress meets a condition, and the leader if it is given.
    pub(super) fn members_with(&self, leader: Option<NodeId>, known: impl Fn(&Progress) -> bool) -> NodeSet {
        let with = self.followers.iter().filter(|(_, progress)| known(progress));
        with.map(|(node, _)| node).chain(leader).collect()
    }
}

/// What a leader knows about one follower.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub struct Progress {
    /// The follower's log matches the leader's up to here, and is durable (`matchIndex`).
    pub matched: Index,
    /// The next entry to send (`nextIndex`): `matched < next`.
    pub next: Index,
    /// How to send entries.
    pub mode: Mode,
    /// The latest commit index that the follower was told: `told < next`.
    pub told: Index,
    /// The latest round of reads that the follower has answered.
    pub round: u64,
}

/// How a leader sends entries to a follower.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub enum Mode {
    /// The leader does not know yet where the two logs diverge, so it sends one message at a time.
    Probe {
        /// Whether that message has been sent and not answered yet.
        sent: bool,
    },
    /// The logs match, so the leader sends new entries without waiting for answers (thesis 10.2.2).
    Replicate,
    /// The follower needs the snapshot up to this index. It may take long to arrive, so the leader offers it
    /// again with each heartbeat.
    Snapshot(Index),
}

impl Progress {
    /// The progress of a follower that has not answered yet. The leader first assumes that it has the same
    /// log.
    pub(crate) const fn unknown(last: Index) -> Self {
        let (matched, mode) = (Index::new(0), Mode::Probe { sent: false });
        Self { matched, next: last.next(), mode, told: Index::new(0), round: 0 }
    }

    /// The follower has acknowledged the log up to `index`. Returns whether the leader did not know that.
    pub(crate) fn acknowledge(&mut self, index: Index) -> bool {
        let (news, before) = (index > self.matched, self.next.previous());
        self.matched = self.matched.max(index);
        self.next = self.next.max(self.matched.next());
        match self.mode {
            Mode::Probe { .. } if index >= before => self.mode = Mode::Replicate,
            Mode::Snapshot(through) if self.matched >= through => self.mode = Mode::Replicate,
            Mode::Probe { .. } | Mode::Snapshot(_) | Mode::Replicate => {}
        }
        news
    }

    /// Whether the leader is finding out if the follower has entry `prev`.
    pub fn probes(&self, prev: Index) -> bool {
        matches!(self.mode, Mode::Probe { .. }) && prev == self.next.previous()
    }

    /// Whether the follower's answer that it lacks entry `prev` tells the leader anything. An answer to an
    /// old message does not.
    pub(crate) fn is_new_refusal(&self, prev: Index) -> bool {
        prev > self.matched
            && match self.mode {
                Mode::Probe { .. } => self.probes(prev),
                Mode::Replicate => true,
                Mode::Snapshot(_) => false,
            }
    }

    /// Returns to sending one message at a time, beginning at `next`, which must be beyond `matched`.
    pub(crate) fn probe_from(&mut self, next: Index) {
        self.next = next;
        self.told = self.told.min(self.next.previous());
        self.mode = Mode::Probe { sent: false };
    }
}

/// The [reads](crate::raft::read) that a leader has not answered yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Relabel)]
pub struct Reads {
    /// The round of the latest read; 0 before the first.
    round: u64,
    /// Ascending in `round` and in `index`.
    pub(super) pending: VecDeque<Read>,
}

/// A read that waits until a majority has answered its round.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Relabel)]
pub(super) struct Read {
    /// The host's number for the read.
    pub(super) token: u64,
    pub(super) round: u64,
    /// The leader's commit index when the read arrived.
    pub(super) index: Index,
}

impl Reads {
    /// The current round.
    pub const fn round(&self) -> u64 {
        self.round
    }

    /// The host's numbers for the reads.
    pub fn tokens(&self) -> impl Iterator<Item = u64> {
        self.pending.iter().map(|read| read.token)
    }

    /// The host's number for the oldest read.
    #[cfg(feature = "replicated")]
    pub(crate) fn oldest(&self) -> Option<u64> {
        self.pending.front().map(|read| read.token)
    }

    pub(super) fn begin(&mut self, token: u64, round: u64, index: Index) {
        self.round = round;
        self.pending.push_back(Read { token, round: self.round, index });
    }
}
