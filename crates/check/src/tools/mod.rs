//! Tests, fuzzing, models with mutants, the command line, stateright and audits.

pub mod audit;
#[cfg(feature = "cli")]
pub mod cli;
pub(crate) mod model;
#[cfg(feature = "stateright")]
pub mod stateright;
pub mod surroundings;
pub mod testing;
