//! What a host wants to know about a machine that answers requests.

use alloc::string::String;
use alloc::vec::Vec;

use crate::machine::{Machine, Value, WriteOf};
use crate::node::{NodeId, NodeSet};

/// A machine that answers requests. With this, a host can match each answer to whoever waits for it, without knowing
/// the protocol.
///
/// Each request has a number, which its answer repeats. If a machine has inputs `(u64, Request)` and outputs `(u64,
/// Answer)`, then `replicated::Replicated` does the rest.
pub trait Hosted: Machine {
    /// What callers ask for.
    type Request: Value;
    /// What they get.
    type Answer: Value;

    /// The inputs for requests that arrived together, each with its number.
    fn inputs(requests: Vec<(u64, Self::Request)>) -> impl IntoIterator<Item = Self::Input>;

    /// What an output means to those who wait.
    fn report(output: Self::Output) -> Report<Self>;

    /// The input that says that messages to this node were lost, if the machine wants to know.
    fn unreachable(node: NodeId) -> Option<Self::Input> {
        let _ = node;
        None
    }

    /// The input that says that a long message to this node is still on its way, if the machine wants to know.
    fn in_transit(node: NodeId) -> Option<Self::Input> {
        let _ = node;
        None
    }

    /// The input that makes other nodes take over, before the host stops this one. `None` if nothing is left to do.
    fn hand_over(&self) -> Option<Self::Input> {
        None
    }

    /// What an operator wants to know.
    fn status(&self) -> Status {
        Status::default()
    }

    /// The next step of a change of the members: an input for this machine. Ask again until it is `None`. Then the change is
    /// complete. `reachable` are the nodes that this one can reach.
    ///
    /// # Errors
    /// What stands in the way.
    fn change(&self, change: Change, reachable: NodeSet) -> Result<Option<Self::Input>, Obstacle> {
        let _ = (change, reachable);
        Err(Obstacle::Alone)
    }

    /// Gives the machine the version of its data, if it sends its state to other nodes.
    #[doc(hidden)]
    fn with_state_version(config: Self::Config, _version: u32) -> Self::Config {
        config
    }

    /// The error that this output reports, if only a change of the program can remove it.
    #[doc(hidden)]
    fn programming_error(_: &Self::Output) -> Option<String> {
        None
    }

    /// Whether all of the user's data in this message is also in the sender's writes, so that the host need not test its
    /// encoding again.
    #[doc(hidden)]
    fn is_journalled(_: &Self::Message) -> bool {
        false
    }

    /// Whether this message carries a part of the leader's state, which may be longer than any other message.
    #[doc(hidden)]
    fn is_snapshot(_: &Self::Message) -> bool {
        false
    }

    /// The variant of the messages that carries a part of the state. Peers may disagree on its type during an upgrade.
    #[doc(hidden)]
    const SNAPSHOT_VARIANT: Option<&str> = None;

    /// Whether this write only stores the same state in less space, so that no answer depends on it.
    #[doc(hidden)]
    fn is_compaction(_: &WriteOf<Self>) -> bool {
        false
    }

    /// A disk with the state that a later checkpoint would hold, so that the host can test its encoding early.
    #[doc(hidden)]
    fn compacted(&self) -> Self::Durable {
        self.durable()
    }
}

/// The state of a machine that runs on several nodes, as one of them sees it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Status {
    /// The leader, if this node knows it.
    pub leader: Option<NodeId>,
    /// The number of the leader's term.
    pub term: u64,
    /// The number of log entries that this node knows to be committed.
    pub commit: u64,
    /// The members that have a vote. During a change, also those that lose it.
    pub voters: NodeSet,
    /// The members that receive the log, but have no vote.
    pub learners: NodeSet,
}

/// What an operator wants to change about the members. If there is both a node to add and one to remove, the first replaces
/// the second.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Change {
    /// The node to add. It must be running.
    pub add: Option<NodeId>,
    /// The node to remove.
    pub remove: Option<NodeId>,
}

/// What stands in the way of a change of the members.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Obstacle {
    /// The machine runs on a single node.
    #[error("this machine runs on a single node, and cannot have others")]
    Alone,
    /// Only the leader can change the members, and it must be ready.
    #[error("this server knows no leader that is ready")]
    NoLeader,
    /// The previous change is not complete.
    #[error("the previous change is not complete yet")]
    UnderWay,
    /// The new node cannot be reached, or a voter that the change needs is connected but has not answered the leader yet.
    #[error("the leader cannot reach server {}", .0.get())]
    Unreachable(NodeId),
    /// The new node receives what the others have.
    #[error("server {} has {has} of {all} log entries", .node.get())]
    Behind {
        /// The new node.
        node: NodeId,
        /// How many entries it has.
        has: u64,
        /// How many entries are committed.
        all: u64,
    },
    /// The new node and a voter cannot reach each other.
    #[error("servers {} and {} cannot reach each other", .0.get(), .1.get())]
    Apart(NodeId, NodeId),
    /// The node that another one is to replace is not a member.
    #[error("server {} is not a member, so it cannot be replaced", .0.get())]
    NotAMember(NodeId),
    /// The last voter cannot be removed.
    #[error("server {} is the only one that has a vote", .0.get())]
    LastVoter(NodeId),
    /// Afterwards, too few voters would be up.
    #[error(
        "this could stop the cluster: afterwards, only {up} of {voters} voters would surely be up, which is no majority"
    )]
    NoMajority {
        /// How many voters would be up.
        up: u8,
        /// How many voters there would be.
        voters: u8,
    },
}

impl Obstacle {
    /// Whether it may disappear by itself, so that it makes sense to try again.
    pub fn may_pass(&self) -> bool {
        match self {
            Self::NoLeader | Self::UnderWay | Self::Unreachable(_) => true,
            Self::Behind { .. } | Self::Apart(..) => true,
            Self::Alone | Self::NotAMember(_) | Self::LastVoter(_) | Self::NoMajority { .. } => false,
        }
    }
}

/// What an output means to those who wait for answers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Report<M: Hosted> {
    /// The answer to the request with this number.
    Answer(u64, M::Answer),
    /// These requests were refused. They have changed nothing, and can be made again.
    Refused(Vec<(u64, M::Request)>),
    /// The leader was just elected, and can answer requests from now on. That is this node.
    Begun,
    /// Requests that were not answered so far never will be. They may have had an effect or not.
    Ended,
    /// From now on, this node answers requests. If it is `None`, nobody does at the moment.
    Leader(Option<NodeId>),
    /// Something else.
    Other(M::Output),
}
