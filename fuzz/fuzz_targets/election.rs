//! The fuzzer chooses a cluster of Raft's election, and its deliveries, timeouts and crashes.
//! No term may have two leaders.
#![no_main]

use std::sync::LazyLock;

use althing::raft::election::{Published, Rules, Term};
use althing_stateright::check::walk;
use althing_stateright::election::Servers;
use althing_stateright::mutants::{self, ElectionMutant};
use althing_stateright::system::System;

static MUTANT: LazyLock<Option<ElectionMutant>> = LazyLock::new(|| mutants::from_env(&ElectionMutant::ALL));

libfuzzer_sys::fuzz_target!(init: LazyLock::force(&MUTANT), |bytes: &[u8]| match *MUTANT {
    None => fuzz(Published, bytes),
    Some(mutant) => fuzz(mutant, bytes),
});

fn fuzz(rules: impl Rules, bytes: &[u8]) {
    let [servers, settings, network, choices @ ..] = bytes else { return };

    let scenario =
        Servers { count: 2 + servers % 4, last_term: Term::new(4), is_basic: settings % 2 == 0, rules };
    let system = System { scenario, max_crashes: 3, max_timeouts: None, duplicates: network % 2 == 0 };

    // The walk checks the scenario's invariants, such as one leader per term, after every action.
    if let Err(failure) = walk(&system, choices) {
        panic!("{failure}\nThe cluster: {system:?}");
    }
}
