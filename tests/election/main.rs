//! Tests of Raft's election.
//!
//! | module | the question it answers |
//! |---|---|
//! | [`paper`] | does a server do what the paper and the thesis say? One test for each statement |
//! | [`inductive`] | does every step preserve the inductive invariant? |
//! | [`steady`] | does a step allocate memory? |

mod inductive;
mod paper;
mod steady;
