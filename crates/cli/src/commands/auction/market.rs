//! The agents and tasks of a market.

use std::num::NonZeroU32;

use althing::Capabilities;
use althing::contract_net::{Money, Terms};

/// A market, ready to be simulated or cleared.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Market {
    /// The names of the capabilities. Capability `i` has the name at index `i`.
    pub capabilities: Vec<String>,
    /// The first agent is node 1, because node 0 is the manager.
    pub agents: Vec<Agent>,
    /// Sorted so that each task comes after its dependencies. The first is task 0.
    pub tasks: Vec<Task>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Agent {
    pub name: String,
    pub capabilities: Capabilities,
    /// How many tasks the agent can work on at the same time.
    pub capacity: NonZeroU32,
    /// What each task costs the agent. `None` if it cannot do the task.
    pub costs: Vec<Option<Money>>,
    /// Units of work per unit of time.
    pub speed: NonZeroU32,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Task {
    pub name: String,
    /// Units of work.
    pub work: u64,
    /// The terms that the manager announces.
    pub terms: Terms,
}
