//! Proves specifications, and checks that code keeps to them. It knows no protocol. `docs/checking/proofs.md` explains the method.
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
