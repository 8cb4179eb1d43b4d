//! States of a cluster, and the actions that lead from one to the next.

use crate::faults::budget::Budgets;
use crate::faults::network::{Faults, MAX_NODES};
use crate::space::messages::Messages;

/// The nodes of a state, and what the observer remembers, by number.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, serde::Serialize, serde::Deserialize,
)]
pub(crate) struct Nodes {
    /// The cells, in the order of the nodes. Unused places are 0.
    pub(crate) cells: [u32; MAX_NODES],
    pub(crate) history: u32,
    /// How many steps of the [opening](super::opening) are left.
    pub(crate) opening: u32,
}

impl Nodes {
    /// These cells with history 0, which names no node.
    pub(crate) fn without_history(cells: [u32; MAX_NODES]) -> Self {
        Self { cells, ..Self::default() }
    }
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
    /// where, and whether the node stays down for now.
    StepThenCrash(u32, u8),
    /// A node crashes between two steps and restarts. The second number says how many of its writes
    /// behind survive. Higher numbers, and all those of a node that is not running, stand for the parts of a run in
    /// which a crash interrupts a start or a [first](crate::Cluster::first) input, and for the beginning and the end of an outage.
    /// [`Space::trace`](crate::Space::trace) describes them.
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

/// What becomes of the message of an action. It is in the highest bits of the number in an [`Action`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
    /// It leaves the network, if that counts messages.
    Used,
    /// It will come again, which counts as a duplicate.
    Duplicated,
    /// It will come again, because its ordered link resends from an earlier message.
    Resent,
    /// A crash loses it: that of its receiver before the step leaves a trace, or an earlier one of its sender.
    Dropped,
}

impl Fate {
    const SHIFT: u32 = 30;

    /// The number for an action in which this message has this fate.
    pub(crate) fn of(self, message: u32) -> u32 {
        message | (self as u32) << Self::SHIFT
    }
}

impl Action {
    pub(crate) fn fate(self) -> Fate {
        match self.number().unwrap_or(0) >> Fate::SHIFT {
            0 if !matches!(self, Self::Duplicate(_)) => Fate::Used,
            0 | 1 => Fate::Duplicated,
            2 => Fate::Resent,
            _ => Fate::Dropped,
        }
    }

    /// The number of the message, timer or input, if there is one. A lost message counts too.
    pub(crate) fn stimulus(self) -> Option<u32> {
        self.number().map(|number| number & ((1 << Fate::SHIFT) - 1))
    }

    fn number(self) -> Option<u32> {
        match self {
            Self::Step(id) | Self::Duplicate(id) | Self::StepThenCrash(id, _) | Self::Lose(id) => Some(id),
            Self::Restart(..) | Self::Cut(_) | Self::Heal | Self::Tick => None,
        }
    }
}
