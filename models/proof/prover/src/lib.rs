//! Proves specifications, and checks that code keeps to them. It knows no protocol.
//! `docs/checking/proofs.md` says what is proved and what is trusted.
//!
//! | module | its job |
//! |---|---|
//! | `spec` | reads a specification |
//! | `induction` | proves it for all sizes |
//! | `judge` | evaluates its guards for a step of the code, on numbers or on symbolic terms |
//! | `llvm` | executes LLVM IR on such terms |
//! | `paths` | follows every path of a harness, and judges each |
//! | `term`, `solver` | bit-vector terms, and the SMT solver |
//! | `self_test` | compares the executor's instructions with native Rust |
//!
//! # How a tie works
//!
//! A *tie* shows that the code does only what a specification allows. A specification has *locals*, which belong to one
//! node, and *facts*, such as "v has voted for c in term t". Actions add facts, and nothing removes one. A tie translates a
//! step of the code into a list of records, and a *judge* checks them against the specification. The same judge handles the
//! concrete values of an explored step and the symbolic values of a proof:
//!
//! ```text
//! begin       n0 has the ballot (7, n0)
//! know        voted n0 7 n0      because its state counts that vote
//! know        voted n2 7 n0      because this message has arrived
//! act         win 7 {n0, n2}     the guards: a majority, and each vote is a known fact
//! claim       leads 7 n0         because it sends a heartbeat
//! state       the locals of the specification and of the code are equal
//! ```
//!
//! A step may rely only on facts that its state or the incoming message implies. In turn, it must justify each fact that
//! its new state, its messages and its outputs imply. So by induction every known fact is true, in whatever order messages
//! arrive and however often. The judge refuses a guard that negates a fact, because a node cannot know that.
//!
//! To cover every execution path, a harness such as `harness/src/election.rs` takes one step from any state. The prover
//! executes its LLVM IR on symbolic inputs. Each branch splits the inputs in two, and only the solver can rule a side out.
//! So the paths cover all inputs.
//!
//! A step is proved from an empty outbox, and a host shares one among many steps. So a separate proof shows that an outbox
//! of any length keeps its order and its syncs, and a check of the source shows that the machines only append to it. That
//! proof covers `drain`, which our host uses, but not `drain_grouped`.

mod induction;
mod judge;
mod llvm;
mod paths;
mod self_test;
mod solver;
mod spec;
mod term;

pub use induction::{check_guards, find_run, prove};
pub use judge::{Record, violation};
pub use paths::{Harness, Verdict};
pub use self_test::{test_instructions, test_refusals};
pub use solver::Backend;
pub use spec::Spec;
