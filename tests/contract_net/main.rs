//! Tests of the contract net of Smith's paper: `Manager`, `Contractor` and `Ledger`.
//!
//! | module | the question it answers |
//! |---|---|
//! | [`stateright`] | does any order of events assign a task twice? A plain model, to copy |
//! | [`proptest`] | does a long random run? Generated steps that shrink, to copy |
//! | [`example_mutants`] | do both examples catch a double award, a reused epoch, and an award that is not synced? |
//! | [`state_counts`] | does our engine find as many states as stateright? |
//! | [`manager`], [`contractor`] | does each side follow its state table? One test for each row |
//! | [`ledger`] | does the manager's disk keep its laws in random histories? |
//! | [`runs`], [`mutants`] | do all guarantees hold in simulations of many tasks, and fail without their rules? |
//! | [`timed`] | do two contractors ever work at once, while clocks drift? |
//! | [`hosted`] | does the example with real threads, timers and files keep the promises? |
//! | [`foreign`] | can unexpected messages or inputs do harm? |

mod contractor;
mod counts;
mod declines;
mod encoding;
mod example_mutants;
mod foreign;
mod hosted;
mod ledger;
mod manager;
mod many;
mod mechanism;
mod mutants;
mod proptest;
mod random;
mod runs;
mod state_counts;
mod stateright;
mod steady;
mod subject;
mod timed;
mod window;
mod world;
