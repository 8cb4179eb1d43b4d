//! The checking kit under its old paths, hidden from the docs. New code uses `althing_check`.
#![allow(missing_docs)]

pub use althing_check::{Budgets, Cluster, Faults, Goal, How, Limits, Liveness, Network, Recovery, Report};
pub use althing_check::{
    bounds, budget, cell, check, goal, limits, liveness, property, recover, time, trace, walk,
};

pub mod cluster {
    pub use althing_check::search::MAX_PROPERTIES;
    pub use althing_check::{Action, Cluster, Faults, MAX_NODES, Network, State};
}

#[cfg(feature = "stateright")]
pub mod engine {
    pub use althing_check::search::{Exploration, MAX_PROPERTIES};
    pub use althing_check::stateright::{Engine, Unsupported};
}
