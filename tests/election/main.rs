//! Tests of Raft's election, and of `Leadership`, which adds leases to it.
//!
//! | module | the question it answers |
//! |---|---|
//! | [`paper`] | does a server do what the paper and the thesis say? One test for each statement |
//! | [`leadership`] | does a server follow the rules of `Leadership`? One scenario for each |
//! | [`inductive`] | does every step preserve the inductive invariant? |
//! | [`history`] | does the history of the invariants judge a host's runs correctly? |
//! | [`hosted`] | does the example stop an agent's work when its event loop ends? |
//! | [`steady`] | does a step allocate memory? |
//!
//! `models/stateright` has the exhaustive searches, and the random runs that the fuzzer shares.

mod failover;
mod history;
mod hosted;
mod inductive;
mod leadership;
mod paper;
mod priorities;
mod steady;
mod values;
