//! Tests of the contract net: one for each row of its state table, and long random runs.

mod contractor;
mod counts;
mod declines;
mod encoding;
mod foreign;
mod ledger;
mod manager;
mod many;
mod mechanism;
mod mutants;
mod random;
mod runs;
mod steady;
mod subject;
mod timed;
mod window;
mod world;
