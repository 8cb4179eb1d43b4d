//! The configuration of a replica.

use crate::machine::Machine;
use crate::node::NodeId;
use crate::raft;
use crate::replicated::rules::{Published, Rules};

/// The configuration of a replica. All replicas of a cluster have the same, except for their node numbers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(bound(
        serialize = "M::Config: serde::Serialize",
        deserialize = "M::Config: serde::Deserialize<'de>, R: Default"
    ))
)]
pub struct Config<M: Machine, R = Published> {
    pub(super) raft: raft::Config,
    pub(super) machine: M::Config,
    pub(super) limits: Limits,
    /// `None` leaves the version to the host.
    version: Option<u32>,
    #[cfg_attr(feature = "serde", serde(skip))]
    pub(super) rules: R,
}

/// Limits of a replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Limits {
    /// How many committed entries the log may have before the replica compacts it. It then keeps the latest half,
    /// for followers that are slightly behind. While a follower receives the state and the entries after it, the log may
    /// become 100 times as long. 0 means 1.
    pub log: u64,
    /// How many bytes the committed entries may have before the replica compacts the log. It then keeps the latest half of
    /// them. While a follower receives the state, it may be 10 times as much. 0 means 1.
    pub log_bytes: u64,
    /// How many entries and effects may wait for a commit. Beyond that, the machine gets no requests and messages. 0
    /// means 1.
    pub waiting: u64,
    /// How many bytes the entries that wait for a commit may have. Beyond that, the machine gets no requests and messages,
    /// either. 0 means 1.
    pub waiting_bytes: u64,
    /// The largest write that the machine may make, in bytes. A larger one could perhaps never be sent to the other
    /// replicas, and nothing would be committed any more. So instead of making it, the machine restarts from the committed
    /// state. Better refuse the request that leads to it. 0 means 1.
    pub write_bytes: u64,
    /// If a follower doesn't acknowledge a part of the state for this many heartbeats, the leader sends that part again. If
    /// the follower hasn't answered those heartbeats either, or has no part yet, the leader no longer delays compaction for
    /// it. Allow enough heartbeats for one part to arrive, unless the host reports slow parts with
    /// [`Input::InTransit`](crate::replicated::Input::InTransit), as `althing-host` does. 0 counts as 1.
    pub patience: u32,
}

impl Default for Limits {
    /// 10,000 entries or 128 MiB in the log, 10,000 entries or 128 MiB that wait, writes of 8 MiB, and a patience of 50
    /// heartbeats.
    fn default() -> Self {
        Self {
            log: 10_000,
            log_bytes: 128 << 20,
            waiting: 10_000,
            waiting_bytes: 128 << 20,
            write_bytes: 8 << 20,
            patience: 50,
        }
    }
}

impl<M: Machine> Config<M> {
    /// A replica with default limits that runs on this server. `machine` is the configuration that the machine gets
    /// at each start.
    ///
    /// Some options of the server are always off. A replica doesn't forward commands, doesn't write behind, and has its own
    /// limit on what is uncommitted. Followers hear of a commit with the next message, because only the leader answers.
    ///
    /// Leave check-quorum on. Otherwise, a leader that is cut off goes on for as long as it likes, and those who wait for
    /// its answers wait in vain.
    pub fn new(raft: raft::Config, machine: M::Config) -> Self {
        let options = raft.options();
        let options = raft::Options { forward: false, write_behind: false, prompt_commit: false, ..options };
        let limits = raft::Limits { uncommitted_bytes: u64::MAX, ..raft.limits() };
        let raft = raft.with_options(options).with_limits(limits);
        Self { raft, machine, limits: Limits::default(), version: None, rules: Published }
    }
}

impl<M: Machine, R: Rules> Config<M, R> {
    /// Replaces the limits.
    #[must_use]
    pub fn with_limits(self, limits: Limits) -> Self {
        Self { limits, ..self }
    }

    /// Sets the version of the machine's durable state. Raise it when older code would misunderstand the state. A
    /// replica refuses a state of another version that is sent to it. Without this call, a node of `althing-host` sets it from
    /// the version of its data. In other hosts, it is 0.
    ///
    /// Newer code must still understand what its own disk contains, and replicas exchange writes whatever their versions.
    /// So first teach all replicas to read a new kind of write, and only then let the machine use it.
    #[must_use]
    pub fn with_version(self, version: u32) -> Self {
        Self { version: Some(version), ..self }
    }

    /// Sets the version, unless the user has chosen one.
    pub(super) fn with_default_version(self, version: u32) -> Self {
        Self { version: self.version.or(Some(version)), ..self }
    }

    pub(super) fn version(&self) -> u32 {
        self.version.unwrap_or(0)
    }

    /// Replaces the rules, so that tests can show what a rule is good for. Everyone else keeps [`Published`].
    pub fn with_rules<S: Rules>(self, rules: S) -> Config<M, S> {
        let Self { raft, machine, limits, version, rules: _ } = self;
        Config { raft, machine, limits, version, rules }
    }

    /// The replica's node number.
    pub fn id(&self) -> NodeId {
        self.raft.id()
    }

    /// The configuration of the machine.
    pub fn machine(&self) -> &M::Config {
        &self.machine
    }

    /// The limits.
    pub fn limits(&self) -> Limits {
        self.limits
    }
}
