//! Tests of the plain models.
//!
//! | module | the question it answers |
//! |---|---|
//! | [`searches`] | does any order of events violate a guarantee, and does the same search catch each mutant? |
//! | [`forging`] | does forging keep every run, and do the screen's searches catch their mutants? |
//! | [`leases_and_payments`] | do the checks catch work without a lease and a second payment? |
//! | [`forgetting`] | can a cancelled or forgotten task put two workers on one thing, or start its work again? |
//! | [`majorities`] | can a candidate win without a majority of its own term? |
//! | [`properties`] | does a random run of a larger cluster violate a guarantee? |
//! | [`random_mutants`] | do those random runs catch each mutant, whatever the seed? |
//! | [`queue`] | does the manager's queue keep its promises, and do the random runs catch a mutant of each? |
//! | [`fuzzed`] | do the fuzz targets vary every setting, and do their clusters keep the guarantees? |
//! | [`saved_inputs`] | do the same bytes still give the same run? |
//! | [`stories`] | does a counterexample show what the nodes did? |
//! | [`faults`] | does the system have every fault that it claims to have, and refuse a mistaken scenario? |
//! | [`false_passes`] | does a check fail, and name the cause, if it would otherwise pass without checking? |
//! | [`whole_steps`] | do properties judge only finished steps, and still see a crash within a step? |
//! | [`unfinished`] | does a panic, a message to oneself or an unbounded counter end in a failure that a user can read? |
//! | [`any_machine`] | can a scenario use a machine whose messages are not `Ord`, such as `Raft`? |
//! | [`votes`] | does the election's history record each kind of unsynced vote, and only real leaders? |
//! | [`wrapped`] | does a scenario that wraps a `Market` get a false alarm? |
//! | [`program`] | does the program print its screen, a mutant's run and its usage, and serve the Explorer? |
//!
//! [`broken_rules`] and [`bugs`] have further mutants. [`mutated`] puts the latter into a scenario.

mod any_machine;
mod broken_rules;
mod bugs;
mod false_passes;
mod faults;
mod forgetting;
mod forging;
mod fuzzed;
mod leases_and_payments;
mod majorities;
mod mutated;
mod program;
mod properties;
mod queue;
mod random_mutants;
mod saved_inputs;
mod searches;
// Included by path, because a dependency on `althing-test-support` would pull in tokio and more of the library.
#[expect(unreachable_pub)]
#[path = "../../../../tests/support/size.rs"]
mod size;
mod stories;
mod unfinished;
mod votes;
mod whole_steps;
mod wrapped;
