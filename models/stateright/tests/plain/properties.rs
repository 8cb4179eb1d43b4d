//! Random runs, also of clusters that are too large to search. proptest draws a cluster, and the bytes that choose its
//! actions. A failure prints the shrunk run.

use std::fmt;

use althing::contract_net;
use althing::raft::election::{self, Term};
use althing_stateright::check::walk;
use althing_stateright::contract_net::{Market, VariedMarket};
use althing_stateright::election::Servers;
use althing_stateright::system::System;
use proptest::prelude::*;

/// `random_mutants` checks that this many runs catch its mutants, with each of 20 seeds.
pub(crate) const CASES: u32 = 2_500;
const ACTIONS_PER_RUN: usize = 200;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(CASES))]

    #[test]
    fn one_leader_per_term(system in elections(election::Published), choices in choices()) {
        walk(&system, &choices.0)?;
    }

    #[test]
    fn no_double_assignment(system in markets(contract_net::Published), choices in choices()) {
        walk(&system, &choices.0)?;
    }
}

/// A run has few terms, so that its candidates compete for the same ones.
pub(crate) fn elections<R: election::Rules>(rules: R) -> impl Strategy<Value = System<Servers<R>>> {
    (2..=5_u8, 1..=4_u64, any::<bool>(), any::<bool>()).prop_map(
        move |(count, terms, is_basic, duplicates)| {
            let scenario = Servers { count, last_term: Term::new(terms), is_basic, rules };
            System { scenario, max_crashes: 3, max_timeouts: None, duplicates }
        },
    )
}

pub(crate) fn markets<R: contract_net::Rules>(rules: R) -> impl Strategy<Value = System<VariedMarket<R>>> {
    (2..=3_u8, 1..=3_u8, any::<bool>()).prop_map(move |(contractors, tasks, duplicates)| {
        let market = Market { contractors, tasks, rounds: u32::MAX, awards_only: false, rules };
        System { scenario: VariedMarket::new(market), max_crashes: 3, max_timeouts: None, duplicates }
    })
}

/// `walk` shrinks the run itself, so proptest need not shrink the bytes.
pub(crate) fn choices() -> impl Strategy<Value = Choices> {
    prop::collection::vec(any::<u8>(), 2 * ACTIONS_PER_RUN).prop_map(Choices).no_shrink()
}

pub(crate) struct Choices(pub(crate) Vec<u8>);

/// proptest prints a failing input with a line for each byte, which would push the run off the screen.
impl fmt::Debug for Choices {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} random bytes", self.0.len())
    }
}
