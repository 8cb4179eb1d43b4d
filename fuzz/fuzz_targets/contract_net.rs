//! The fuzzer chooses a contract net, and its bids, results, deliveries, timeouts and crashes.
//! It looks for a double assignment, work without a lease, and a double payment.
#![no_main]

use std::sync::LazyLock;

use althing::contract_net::{Published, Rules};
use althing_stateright::check::walk;
use althing_stateright::contract_net::{Market, VariedMarket};
use althing_stateright::mutants::{self, ContractNetMutant};
use althing_stateright::system::System;

static MUTANT: LazyLock<Option<ContractNetMutant>> =
    LazyLock::new(|| mutants::from_env(&ContractNetMutant::ALL));

libfuzzer_sys::fuzz_target!(init: LazyLock::force(&MUTANT), |bytes: &[u8]| match *MUTANT {
    None => fuzz(Published, bytes),
    Some(mutant) => fuzz(mutant, bytes),
});

fn fuzz(rules: impl Rules, bytes: &[u8]) {
    let [contractors, tasks, network, choices @ ..] = bytes else { return };

    let market = Market {
        contractors: 2 + contractors % 2,
        tasks: 1 + tasks % 3,
        rounds: u32::MAX,
        awards_only: false,
        rules,
    };
    let scenario = VariedMarket::new(market);
    let system = System { scenario, max_crashes: 3, max_timeouts: None, duplicates: network % 2 == 0 };

    // The walk checks the scenario's invariants, such as no double assignment, after every action.
    if let Err(failure) = walk(&system, choices) {
        panic!("{failure}\nThe cluster: {system:?}");
    }
}
