//! The numbers that identify tasks, rounds, awards and bids, each with its own type so that they cannot be
//! mixed up.

use core::fmt;

use crate::node::NodeId;
use crate::relabel::{Relabel, Renaming};

/// Defines a number type that prints as its letter and its value.
macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty), $letter:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
        #[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
        #[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
        pub struct $name($inner);

        impl $name {
            /// Wraps a number.
            pub const fn new(number: $inner) -> Self {
                Self(number)
            }

            /// The plain number.
            pub const fn get(self) -> $inner {
                self.0
            }

            /// The number plus one, or `None` if that would overflow.
            pub const fn next(self) -> Option<Self> {
                match self.0.checked_add(1) {
                    Some(next) => Some(Self(next)),
                    None => None,
                }
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!($letter, "{}"), self.0)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}", self.0)
            }
        }
    };
}

number! {
    /// Identifies a task. The host chooses the numbers and never reuses one.
    #[derive(Relabel)]
    TaskId(u64), "task"
}

number! {
    /// Identifies an agent in the ledger. A [`Manager`](crate::contract_net::Manager) talks to
    /// [nodes](NodeId), and each node's agent has the node's number.
    AgentId(u32), "a"
}

number! {
    /// Counts the rounds of a task, from 1. A bid names the round that it answers.
    #[derive(Relabel)]
    Round(u32), "r"
}

number! {
    /// Counts the awards of a task, from 1; 0 means that there was none. It serves as a fencing token (Gray
    /// and Cheriton 1989; Kleppmann 2016): every award has a new epoch, even if the same agent wins again.
    #[derive(Relabel)]
    Epoch(u64), "e"
}

number! {
    /// Identifies a bid among all bids of one agent.
    #[derive(Relabel)]
    BidId(u64), "b"
}

number! {
    /// Identifies a result, for example by its hash. The protocol only compares digests.
    #[derive(Relabel)]
    Digest(u64), "#"
}

number! {
    /// A cost, price or value, in any unit the host likes. Never negative.
    #[derive(Relabel)]
    Money(u64), "$"
}

/// Identifies a contractor's claim and the lease that begins with it; see
/// [`lease`](crate::contract_net::lease).
///
/// All claims of an award have different numbers, even across a crash. Otherwise, the answer to a claim from
/// before the crash could pass for the answer to a later one, and the contractor would work for longer than
/// the manager allows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Claim {
    /// How often the contractor had restarted while it held this award. Durable.
    pub start: u32,
    /// Counts the claims since that restart.
    pub number: u32,
}

impl Claim {
    /// The next claim since the same restart, or `None` if the number would overflow.
    pub const fn next(self) -> Option<Self> {
        match self.number.checked_add(1) {
            Some(number) => Some(Self { start: self.start, number }),
            None => None,
        }
    }
}

/// Identifies one award of a task.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Tenure {
    /// The epoch of the award.
    pub epoch: Epoch,
    /// The agent that was awarded the task.
    pub agent: AgentId,
}

impl AgentId {
    /// The node with the agent's number.
    pub const fn node(self) -> NodeId {
        NodeId::outside(self.0)
    }
}

impl From<NodeId> for AgentId {
    fn from(node: NodeId) -> Self {
        Self(node.get())
    }
}

impl Relabel for AgentId {
    fn relabel(&self, renaming: &Renaming) -> Self {
        Self::from(renaming.apply(self.node()))
    }
}
