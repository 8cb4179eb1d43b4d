//! Takes random runs of bids, results, cancellations, deliveries, timeouts and crashes through contract nets.
//! It looks for a double assignment, work without a lease, a double payment, and two workers that touch one thing.
#![no_main]

use std::sync::LazyLock;

use althing::contract_net::{Published, Rules};
use althing_stateright::mutants::{self, ContractNetMutant};
use althing_stateright::{check, clusters};

static MUTANT: LazyLock<Option<ContractNetMutant>> =
    LazyLock::new(|| mutants::from_env(&ContractNetMutant::ALL));

libfuzzer_sys::fuzz_target!(init: LazyLock::force(&MUTANT), |bytes: &[u8]| match *MUTANT {
    None => fuzz(Published, bytes),
    Some(mutant) => fuzz(mutant, bytes),
});

/// Each input runs on every cluster. If its bytes chose one, the corpus would favour the largest, and rare bugs would take longer.
fn fuzz(rules: impl Rules, bytes: &[u8]) {
    for (number, system) in (0_u8..).zip(clusters::contract_net(rules)) {
        // With equal bytes, similar clusters would repeat each other's runs.
        let input = [&[number], bytes].concat();

        // This checks the scenario's invariants, such as no double assignment, after every action.
        if let Err(failure) = check::fuzz(&system, &input) {
            panic!("{failure}\nThe cluster: {system:?}");
        }
    }
}
