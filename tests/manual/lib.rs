//! Runs the Rust in these pages as doctests. `tests/tidy/blocks.rs` covers the other pages of the guide.

// Without this import, cargo would warn of an unused dependency. `tests/check/Cargo.toml` says why the package has it.
use althing_check as _;

#[cfg(doctest)]
#[doc = include_str!("../../README.md")]
struct Readme;

#[cfg(doctest)]
#[doc = include_str!("../../docs/library/election.md")]
struct Election;

#[cfg(doctest)]
#[doc = include_str!("../../docs/library/raft-log.md")]
struct RaftLog;

#[cfg(doctest)]
#[doc = include_str!("../../docs/library/contract-net.md")]
struct ContractNet;

#[cfg(doctest)]
#[doc = include_str!("../../docs/library/coordination.md")]
struct Coordination;
