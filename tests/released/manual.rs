//! Runs the Rust in the release's pages as doctests. The paths start at the root of the release's tree.

#[doc = include_str!("README.md")]
pub struct Readme;

#[doc = include_str!("docs/library/election.md")]
pub struct Election;

#[doc = include_str!("docs/library/contract-net.md")]
pub struct ContractNet;

#[doc = include_str!("docs/library/coordination.md")]
pub struct Coordination;

// `docs/library/contract-net.md` links to this page for the contract net's timers.
#[doc = include_str!("src/contract_net/front.md")]
pub struct ContractNetApi;

// `docs/library/tls.md` shows excerpts of this file.
#[doc = include_str!("crates/host/src/certificates.md")]
pub struct Tls;
