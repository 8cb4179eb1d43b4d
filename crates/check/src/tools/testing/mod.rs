//! Turns a cluster into a test, a fuzz target or a property test, with one line each.
//!
//! | to | write | it checks |
//! |---|---|---|
//! | explore every state | [`cluster().test()`](crate::Space::test) | invariants, witnesses and liveness goals |
//! | fuzz with cargo-fuzz | [`fuzz(cluster, bytes)`](fn@fuzz) | invariants and liveness goals, in the runs that the bytes name |
//! | draw runs with proptest | `cluster().runs(steps)`, with the feature `proptest` | invariants and liveness goals, in random runs |
//!
//! All three fail with the story of the violation. They write what they have left out to standard error, even while the test
//! harness captures the output.
//!
//! ```
//! use althing::raft::election::{Config, Election};
//! use althing::NodeSet;
//! use althing_check::{Cluster, Limits};
//!
//! fn cluster() -> Cluster<Election> {
//!     let nodes = NodeSet::first(2);
//!     Cluster::<Election>::new(nodes.iter().map(|id| Config::new(id, nodes).unwrap()))
//!         .environment(|node, _| node.term().get() < 1)
//!         .always("OneLeader", |view| view.machines().filter(|node| node.is_leader()).count() <= 1)
//! }
//!
//! cluster().test();
//! althing_check::testing::fuzz(cluster, b"any bytes are a run");
//!
//! // Without a panic, you get the counterexample.
//! let wrong = cluster().always("NoLeader", |view| !view.machines().any(|node| node.is_leader()));
//! let failure = wrong.try_test(&Limits::default()).unwrap_err();
//! assert_eq!(failure.trace().unwrap().property, "NoLeader");
//! ```
//!
//! # Fuzzing
//!
//! A target is `libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz(cluster, bytes));`. Without a sanitizer, which safe Rust
//! does not need, cargo-fuzz works on stable Rust:
//!
//! ```sh
//! cargo fuzz run TARGET --sanitizer none --no-trace-compares -- -entropic=0
//! ```
//!
//! The other two options only save time. The bytes make choices, so the fuzzer learns nothing from comparisons.
//!
//! The fuzzer saves a failing input in a file. Add the file to that command to see the story again, or pass its bytes to
//! [`try_fuzz`](crate::Space::try_fuzz) in a test. If your machine itself panics, the story ends with that step, and with the
//! location of the panic.

mod exhaustive;
mod failure;
mod fuzz;
mod notes;
#[cfg(feature = "proptest")]
mod runs;

pub use failure::Failure;
pub use fuzz::fuzz;
#[cfg(feature = "proptest")]
pub use runs::Run;
