//! The code behind the fuzz targets. The targets in `fuzz/fuzz_targets` only call these functions, so
//! ordinary tests can run the corpus without the fuzzer and its toolchain.
//!
//! Each function panics with an explanation if it finds a defect.
#![cfg(feature = "bodies")]
#![forbid(unsafe_code)]

pub mod walks;

#[cfg(feature = "inputs")]
mod contract_net;
#[cfg(feature = "inputs")]
mod election;
#[cfg(feature = "inputs")]
mod frames;
#[cfg(feature = "inputs")]
mod journal;
// The server's files have unit tests, which run with the server.
#[cfg(all(feature = "inputs", not(test)))]
mod kv;
#[cfg(feature = "inputs")]
mod near;
#[cfg(feature = "inputs")]
mod raft;
#[cfg(feature = "inputs")]
mod table;
#[cfg(feature = "inputs")]
mod told;

#[cfg(feature = "inputs")]
pub use contract_net::contract_net_decode;
#[cfg(feature = "inputs")]
pub use election::election_decode;
#[cfg(feature = "inputs")]
pub use frames::frames_read;
#[cfg(feature = "inputs")]
pub use journal::journal_open;
#[cfg(all(feature = "inputs", not(test)))]
pub use kv::resp_read;
// The server's files look for each other here.
#[cfg(all(feature = "inputs", not(test)))]
use kv::server::{command, memory, resp, text};
#[cfg(feature = "inputs")]
pub use raft::raft_decode;
#[cfg(feature = "inputs")]
pub use table::table_read;
