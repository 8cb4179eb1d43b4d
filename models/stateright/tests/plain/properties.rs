//! Random runs, also of clusters that are too large to search. proptest draws a cluster, and the seed of its run.
//! A failure prints the shrunk run.

use althing::contract_net;
use althing::raft::election::{self, Term};
use althing_stateright::check::fuzz;
use althing_stateright::contract_net::{Market, VariedMarket};
use althing_stateright::election::Servers;
use althing_stateright::system::System;
use proptest::prelude::*;

/// `random_mutants` checks that this many runs catch its mutants, with each of 20 seeds.
pub(crate) const CASES: u32 = 5_000;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(CASES))]

    #[test]
    fn one_leader_per_term(system in elections(election::Published), seed in seeds()) {
        fuzz(&system, &seed)?;
    }

    #[test]
    fn no_double_assignment(system in markets(contract_net::Published), seed in seeds()) {
        fuzz(&system, &seed)?;
    }

    #[test]
    fn no_two_workers_touch_one_thing(system in backlogs(contract_net::Published), seed in seeds()) {
        fuzz(&system, &seed)?;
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

/// Five tasks compete for three or four slots and for two things, and the host cancels some of them.
pub(crate) fn backlogs<R: contract_net::Rules>(rules: R) -> impl Strategy<Value = System<VariedMarket<R>>> {
    (2..=3_u8, any::<bool>()).prop_map(move |(contractors, duplicates)| {
        let market = Market { contractors, tasks: 5, rounds: u32::MAX, awards_only: false, rules };
        let scenario = VariedMarket::new(market).sharing_things();
        System { scenario, max_crashes: 3, max_timeouts: None, duplicates }
    })
}

/// `fuzz` shrinks the run itself, so proptest need not shrink the bytes.
pub(crate) fn seeds() -> impl Strategy<Value = [u8; 8]> {
    any::<[u8; 8]>().no_shrink()
}
