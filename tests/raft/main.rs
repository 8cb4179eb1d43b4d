//! Tests of Raft's log: one for each statement in the papers, scripted scenarios, simulations, random events,
//! and comparisons with naive implementations.
//!
//! | module | the question it answers |
//! |---|---|
//! | [`server`] | does a server do what the papers say? One test for each statement |
//! | [`scenarios`] | are the papers' figures and published bugs handled correctly? Text files |
//! | [`simulation`] | do clusters stay safe under all faults, and recover? In virtual time |
//! | [`random`], [`bad_input`] | can unexpected messages or inputs do harm? |
//! | [`applied`] | is each command applied exactly once? |
//! | [`read_numbers`] | does a host that numbers its reads as documented return current data? |
//! | [`log`], [`sessions`] | do `Log` and `Sessions` behave like naive implementations? |
//! | [`steady_replication`] | how much memory does a step allocate? |

mod applied;
mod bad_input;
mod log;
mod payload;
mod priorities;
mod random;
mod read_numbers;
mod safety;
mod scenarios;
mod server;
mod sessions;
mod simulation;
mod steady_replication;
