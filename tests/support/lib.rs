//! Helpers that the tests and benches of all packages share. This package never ships.

pub mod cluster;
pub mod contract_net;
pub mod process;
mod size;
pub mod subject;

pub use size::{is_large, sized};
