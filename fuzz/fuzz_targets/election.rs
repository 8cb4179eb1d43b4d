//! Takes random runs of deliveries, timeouts and crashes through clusters of Raft's election.
//! No term may have two leaders.
#![no_main]

use std::sync::LazyLock;

use althing::raft::election::{Published, Rules};
use althing_stateright::mutants::{self, ElectionMutant};
use althing_stateright::{check, clusters};

static MUTANT: LazyLock<Option<ElectionMutant>> = LazyLock::new(|| mutants::from_env(&ElectionMutant::ALL));

libfuzzer_sys::fuzz_target!(init: LazyLock::force(&MUTANT), |bytes: &[u8]| match *MUTANT {
    None => fuzz(Published, bytes),
    Some(mutant) => fuzz(mutant, bytes),
});

/// Each input runs on every cluster. If its bytes chose one, the corpus would favour the largest, and rare bugs would take longer.
fn fuzz(rules: impl Rules, bytes: &[u8]) {
    for (number, system) in (0_u8..).zip(clusters::election(rules)) {
        // With equal bytes, similar clusters would repeat each other's runs.
        let input = [&[number], bytes].concat();

        // This checks the scenario's invariants, such as one leader per term, after every action.
        if let Err(failure) = check::fuzz(&system, &input) {
            panic!("{failure}\nThe cluster: {system:?}");
        }
    }
}
