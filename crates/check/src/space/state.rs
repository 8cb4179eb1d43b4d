//! States of a cluster, and the actions that lead from one to the next.

use crate::budget::Budgets;
use crate::settings::{Faults, MAX_NODES};
use crate::space::messages::Messages;

/// The nodes of a state, and what the observer remembers, by number.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, serde::Serialize, serde::Deserialize,
)]
pub(crate) struct Nodes {
    /// The cells, in the order of the nodes. Unused places are 0.
    pub(crate) cells: [u32; MAX_NODES],
    pub(crate) history: u32,
}

/// A state of a cluster: one number for all its nodes, and bits for its messages.
/// [`World::view`](crate::World::view) shows what they stand for. They mean nothing to another space.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, serde::Serialize, serde::Deserialize)]
pub struct State {
    /// The [`Nodes`], by number.
    pub(crate) nodes: u32,
    pub(crate) network: Messages,
    /// Bit `i`: the last step violated property `i`, which is an invariant of single steps.
    pub(crate) violated: u64,
    pub(crate) left: Faults,
    pub(crate) budgets: Budgets,
    /// The nodes on one side of the cut, as bits. 0 if the network is not cut.
    pub(crate) cut: u16,
}

impl State {
    /// How often each fault may still happen.
    pub fn faults_left(&self) -> Faults {
        self.left
    }

    /// What is left of the [budgets](crate::Cluster::budgets).
    pub fn budgets_left(&self) -> Budgets {
        self.budgets
    }

    /// How much memory it takes.
    pub(crate) fn bytes(&self) -> usize {
        size_of::<Self>() + self.network.heap_bytes()
    }

    /// The same state with an empty network.
    #[inline]
    pub(crate) fn but_network(&self) -> Self {
        Self { network: Messages::default(), ..*self }
    }

    /// Whether the two states differ at most in their networks.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let rest = |state: &Self| (state.nodes, state.violated, state.left, state.budgets, state.cut);
        rest(self) == rest(other)
    }
}

/// Something that can happen in a state. [`World::stimulus`](crate::World::stimulus) shows the message,
/// timer or input behind a number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Action {
    /// A message arrives, a timer expires or an input is given.
    Step(u32),
    /// A message arrives, and a copy stays in flight.
    Duplicate(u32),
    /// A node begins a step and crashes before it has performed all of it. The second number says
    /// where: 0 is the earliest point.
    StepThenCrash(u32, u8),
    /// A node crashes between two steps and restarts. The second number says how many of its writes
    /// behind survive.
    Restart(u8, u8),
    /// A message in flight is lost.
    Lose(u32),
    /// The network is cut between these nodes, as bits, and the others.
    Cut(u16),
    /// The cut ends.
    Heal,
    /// A tick of time passes.
    Tick,
}

impl Action {
    /// The number of the message, timer or input, if there is one. A lost message counts too.
    pub(crate) fn stimulus(self) -> Option<u32> {
        match self {
            Self::Step(id) | Self::Duplicate(id) | Self::StepThenCrash(id, _) | Self::Lose(id) => Some(id),
            Self::Restart(..) | Self::Cut(_) | Self::Heal | Self::Tick => None,
        }
    }
}
