//! Helpers that the tests and benches of all packages share. This package never ships.

mod bench;
pub mod cluster;
pub mod contract_net;
mod hang;
pub mod process;
mod size;
pub mod subject;

pub use bench::exit_unless_benchmarking;
pub use hang::without_hanging;
pub use size::{is_large, sized};
