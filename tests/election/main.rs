//! Tests of Raft's election, and of `Leadership`, which adds leases to it.
//!
//! | module | the question it answers |
//! |---|---|
//! | [`stateright`] | does any order of events give a term two leaders? A plain model, to copy |
//! | [`proptest`] | does a long random run? Generated steps that shrink, to copy |
//! | [`example_mutants`] | does the plain model catch a second vote, and a vote that is not synced? |
//! | [`state_counts`] | does our engine find as many states as stateright? |
//! | [`paper`] | does a server do what the paper and the thesis say? One test for each statement |
//! | [`leadership`] | does a server follow the rules of `Leadership`? One scenario for each |
//! | [`inductive`] | does every step preserve the inductive invariant? |
//! | [`steady`] | does a step allocate memory? |

mod example_mutants;
mod inductive;
mod leadership;
mod paper;
mod proptest;
mod state_counts;
mod stateright;
mod steady;
