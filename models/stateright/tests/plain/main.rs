//! Tests of the plain models.
//!
//! | module | the question it answers |
//! |---|---|
//! | [`searches`] | does any order of events violate a guarantee, and does the same search catch each mutant? |
//! | [`properties`] | does a random run of a larger cluster violate a guarantee? |
//! | [`random_mutants`] | do those random runs catch each mutant, whatever the seed? |
//! | [`faults`] | does the system have every fault that it claims to have, and refuse a mistaken scenario? |
//! | [`votes`] | does the election's history record each kind of unsynced vote? |
//! | [`program`] | does the program print its screen, a mutant's run and its usage, and serve the Explorer? |
//!
//! [`mutated`] has the mutants that send before they sync.

mod faults;
mod mutated;
mod program;
mod properties;
mod random_mutants;
mod searches;
mod votes;
