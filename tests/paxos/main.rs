//! Tests of Paxos.
//!
//! | module | the question it answers |
//! |---|---|
//! | [`sentences`] | does a participant do what the papers say? One test for each statement |
//! | [`bad_input`] | can wrong messages do harm? |
//! | [`random`] | do participants agree under random schedules with every fault? |
//! | [`steady`] | does a running register allocate memory? |

mod bad_input;
mod group;
mod random;
mod sentences;
mod steady;
