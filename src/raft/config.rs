//! The configuration of a Raft server.

use crate::node::NodeId;
use crate::raft::election::Published;
use crate::raft::membership::Membership;
use crate::raft::rules::Rules;
use crate::relabel::Relabel;

/// The configuration of a server.
///
/// No limit or option can make the protocol unsafe. But the first members of a cluster must all be given the
/// same initial membership.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(bound(serialize = "", deserialize = "R: Default"))
)]
pub struct Config<R = Published> {
    /// The server's node number.
    pub(crate) id: NodeId,
    /// The membership to use until the log contains one.
    pub(crate) initial: Membership,
    #[relabel(keep)]
    pub(crate) limits: Limits,
    #[relabel(keep)]
    pub(crate) options: Options,
    #[relabel(keep)]
    #[cfg_attr(feature = "serde", serde(default))]
    pub(crate) priority: u8,
    #[relabel(keep)]
    #[cfg_attr(feature = "serde", serde(skip))]
    pub(crate) rules: R,
}

/// Limits on what a server sends and accepts at once.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Limits {
    /// Entries per message; 0 means 1.
    pub message_entries: u64,
    /// Bytes of commands per message. A single command may be larger.
    pub message_bytes: u64,
    /// Entries sent to a follower and not acknowledged yet; 0 means 1.
    pub in_flight_entries: u64,
    /// Bytes of commands sent to a follower and not acknowledged yet. Any value except `u64::MAX` costs time,
    /// because the bytes are added up before each message.
    pub in_flight_bytes: u64,
    /// Bytes of commands that a leader has appended and not committed yet. If nothing else is waiting, a
    /// proposal may be larger. Any value except `u64::MAX` costs time, because the bytes are added up for
    /// each proposal.
    pub uncommitted_bytes: u64,
}

impl Default for Limits {
    /// 4,096 entries and 1 MiB per message, and 65,536 unacknowledged entries. There is no other limit.
    fn default() -> Self {
        Self {
            message_entries: 4_096,
            message_bytes: 1 << 20,
            in_flight_entries: 65_536,
            in_flight_bytes: u64::MAX,
            uncommitted_bytes: u64::MAX,
        }
    }
}

/// Optional behaviour.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Options {
    /// Before a server begins a new term, it asks the others whether they would vote for it. So a server that
    /// was cut off does not disturb the cluster when it returns (thesis 9.6).
    ///
    /// Without pre-vote, a voter that has missed a membership change can delay an election, in rare cases for more
    /// than 20 election timeouts. That voter does not know the new voters, so it begins term after term without
    /// telling them. When they ask for its vote, it has already voted for itself.
    pub pre_vote: bool,
    /// A leader steps down if no majority answers it (thesis 6.2), and a server that hears a leader does not
    /// vote for another one (4.2.3).
    pub check_quorum: bool,
    /// A leader tells its followers immediately when entries are committed, instead of with the next entries
    /// or heartbeat. This message has no answer, so a follower that lacks entries can say so only at the next
    /// heartbeat.
    pub prompt_commit: bool,
    /// A follower passes proposals on to the leader, if it knows one.
    pub forward: bool,
    /// A leader does not wait for its own disk. The host writes the entries in its own time and reports them
    /// with [`Input::Persisted`](crate::raft::Input::Persisted) (thesis 10.2.1). Without this option, an
    /// [`Op::Sync`](crate::Op::Sync) tells the host when to wait.
    pub write_behind: bool,
}

impl Default for Options {
    /// Pre-vote, check-quorum and prompt commits are on; the rest is off.
    fn default() -> Self {
        Self { pre_vote: true, check_quorum: true, prompt_commit: true, forward: false, write_behind: false }
    }
}

impl Config {
    /// A server with default limits and options. `initial` is the membership with which the cluster began. A
    /// server that joins later may use [`Membership::UNKNOWN`]: it learns the membership from the leader.
    pub fn new(id: NodeId, initial: Membership) -> Self {
        let limits = Limits::default();
        let options = Options::default();
        Self { id, initial, limits, options, priority: 0, rules: Published }
    }
}

impl<R: Rules> Config<R> {
    /// Replaces the limits.
    #[must_use]
    pub fn with_limits(self, limits: Limits) -> Self {
        Self { limits, ..self }
    }

    /// Replaces the options.
    #[must_use]
    pub fn with_options(self, options: Options) -> Self {
        Self { options, ..self }
    }

    /// Makes this server a preferred leader. The default priority is 0. It is not stored, so it may change at any restart.
    ///
    /// A leader transfers the leadership to the voter with the highest priority above its own, once that voter has kept up
    /// with the log for fourteen election timeouts. That also undoes a transfer to a lower priority. If such a transfer fails,
    /// the leader reports [`Refusal::TimedOut`](crate::raft::Refusal::TimedOut), and the voter must keep up for as long again.
    ///
    /// A priority never decides a vote, so any majority still elects a leader.
    #[must_use]
    pub fn with_priority(self, priority: u8) -> Self {
        Self { priority, ..self }
    }

    /// Replaces the rules, so that tests can show what a rule is good for. Production servers use
    /// [`Published`].
    pub fn with_rules<S: Rules>(self, rules: S) -> Config<S> {
        let Self { id, initial, limits, options, priority, rules: _ } = self;
        Config { id, initial, limits, options, priority, rules }
    }

    /// The server's node number.
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// The membership to use until the log contains one.
    pub const fn initial(&self) -> Membership {
        self.initial
    }

    /// The limits.
    pub const fn limits(&self) -> Limits {
        self.limits
    }

    /// The options.
    pub const fn options(&self) -> Options {
        self.options
    }

    /// The [priority](Self::with_priority).
    pub const fn priority(&self) -> u8 {
        self.priority
    }
}
