//! Tests of the contract net of Smith's paper: `Manager`, `Contractor` and `Ledger`.
//!
//! | module | the question it answers |
//! |---|---|
//! | [`manager`], [`contractor`] | does each side follow its state table? One test for each row |
//! | [`scenes`] | does each rule of the queue, of forgetting and of the timers' durations hold in a small example? |
//! | [`stored`] | do the disks of earlier releases open, and do the machines go on? |
//! | [`laws`] | does every step of a generated run agree with the docs, and with a naive twin? |
//! | [`ledger`] | can the history of the manager's disk be replayed, reordered and stored? |
//! | [`runs`], [`mutants`] | do all guarantees hold in simulations of many tasks, and fail without their rules? |
//! | [`queue`] | does a team get its work done with the default settings, in simulated time? |
//! | [`timed`] | do two contractors ever work at once, while clocks drift? |
//! | [`first_auction`] | does the first example print what the manual shows, and survive a new user's changes? |
//! | [`hosted`] | does the example with real threads, timers and files keep the promises? |
//! | [`edits`] | does that example survive what a new user changes first? |
//! | [`invariants`] | do the exported invariants judge a user's host as documented? |
//! | [`foreign`] | can unexpected messages or inputs do harm? |
//!
//! `models/stateright` has the exhaustive searches, and the random runs that the fuzzer shares.

mod contractor;
mod counts;
mod damaged;
mod declines;
mod dependencies;
mod edits;
mod encoding;
mod first_auction;
mod foreign;
mod hosted;
mod invariants;
mod laws;
mod ledger;
mod manager;
mod many;
mod mechanism;
mod mutants;
mod queue;
mod random;
mod runs;
mod scenes;
mod second_price;
mod steady;
mod stored;
mod subject;
mod terms;
mod timed;
mod values;
mod window;
mod world;
