//! Users save the inputs that have found a bug, so the same bytes must keep giving the same run.
//!
//! Each test pins which of many inputs catch a mutant. Almost any change to the choice of actions changes that list.

use std::array;

use althing_stateright::check::{fuzz, violated_by_walk, walk};
use althing_stateright::contract_net::{Market, VariedMarket};
use althing_stateright::election::three_servers;
use althing_stateright::mutants::{ContractNetMutant, ElectionMutant};
use althing_stateright::system::System;

#[test]
fn fuzz_keeps_its_runs() {
    let servers = three_servers(ElectionMutant::SecondVote);
    assert_eq!(catching(|number| fuzz(&servers, &[number]).is_err()), [1, 14, 29, 37, 41, 42, 49, 55]);

    let market = market();
    assert_eq!(catching(|number| fuzz(&market, &bytes(number)).is_err()), [1, 4, 5, 16, 19, 22, 25, 26]);
}

#[test]
fn walk_keeps_its_runs() {
    let servers = three_servers(ElectionMutant::SecondVote);
    assert_eq!(catching(|number| walk(&servers, &bytes(number)).is_err()), [25, 27, 32, 49, 56, 68, 69, 71]);

    let market = market();
    assert_eq!(
        catching(|number| violated_by_walk(&market, &bytes(number)).is_some()),
        [2, 7, 13, 17, 18, 23, 26, 36]
    );
}

fn market() -> System<VariedMarket<ContractNetMutant>> {
    let rules = ContractNetMutant::LateFailure;
    let market = Market { contractors: 3, tasks: 2, rounds: 9, awards_only: false, rules };
    System { scenario: VariedMarket::new(market), max_crashes: 3, max_timeouts: None, duplicates: true }
}

/// The first eight inputs that catch the mutant.
fn catching(catches: impl Fn(u8) -> bool) -> Vec<u8> {
    (0..=u8::MAX).filter(|&number| catches(number)).take(8).collect()
}

/// An arbitrary input for each number.
fn bytes(number: u8) -> [u8; 400] {
    array::from_fn(|index| ((index + 1).pow(2) * (usize::from(number) + 1) % 257) as u8)
}
