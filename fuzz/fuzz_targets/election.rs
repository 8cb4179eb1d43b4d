//! Takes random runs of deliveries, timeouts and crashes through clusters of Raft's election.
//! No term may have two leaders.
#![no_main]

use std::sync::LazyLock;

use althing::raft::election::{Published, Rules, Term};
use althing_stateright::check;
use althing_stateright::election::Servers;
use althing_stateright::mutants::{self, ElectionMutant};
use althing_stateright::system::System;

static MUTANT: LazyLock<Option<ElectionMutant>> = LazyLock::new(|| mutants::from_env(&ElectionMutant::ALL));

libfuzzer_sys::fuzz_target!(init: LazyLock::force(&MUTANT), |bytes: &[u8]| match *MUTANT {
    None => fuzz(Published, bytes),
    Some(mutant) => fuzz(mutant, bytes),
});

/// Each input runs on every cluster. If its bytes chose one, the corpus would favour the largest, and rare bugs would take longer.
fn fuzz(rules: impl Rules, bytes: &[u8]) {
    for (number, system) in (0_u8..).zip(clusters(rules)) {
        // With equal bytes, similar clusters would repeat each other's runs.
        let input = [&[number], bytes].concat();

        // This checks the scenario's invariants, such as one leader per term, after every action.
        if let Err(failure) = check::fuzz(&system, &input) {
            panic!("{failure}\nThe cluster: {system:?}");
        }
    }
}

fn clusters<R: Rules>(rules: R) -> Vec<System<Servers<R>>> {
    let mut clusters = Vec::new();

    for count in 2..=5 {
        // A run has few terms, so that its candidates compete for the same ones.
        for last_term in (1..=4).map(Term::new) {
            for (is_basic, duplicates) in [(false, false), (false, true), (true, false), (true, true)] {
                let scenario = Servers { count, last_term, is_basic, rules };
                clusters.push(System { scenario, max_crashes: 3, max_timeouts: None, duplicates });
            }
        }
    }
    clusters
}
