//! A program written against what release 0.9.0 added. **Never adapt it:** if it fails, a user's program fails too.
//!
//! Nothing calls these functions. The compiler type-checks them without generating code, which keeps the build fast.
#![allow(deprecated)]
#![expect(dead_code)]

use althing::contract_net::jobs::ManagerConfig;
use althing_host::jobs::Manager;
use althing_host::{Error, Setup, Timing};
use althing_stateright::check::{self, Failure};
use althing_stateright::contract_net::{self, Market, VariedMarket};
use althing_stateright::mutants::ContractNetMutant;
use althing_stateright::system::System;
use stateright::Model;

const PROPERTIES: [&str; 2] = [contract_net::WORK_HAS_A_LEASE, contract_net::PAID_ONCE];

fn with_broadcast_limit(config: ManagerConfig, contractors: usize) -> ManagerConfig {
    config.with_broadcast_limit(contractors)
}

async fn start_large_team(setup: Setup, contractors: usize) -> Result<Manager<String, u64>, Error> {
    Manager::start_with_broadcast_limit(setup, "127.0.0.1:0", Timing::default(), contractors).await
}

fn varied_market(market: Market<ContractNetMutant>, bytes: &[u8]) -> Result<(), Failure> {
    let scenario: VariedMarket<ContractNetMutant> = VariedMarket::new(market);
    let system = System { scenario, max_crashes: 3, max_timeouts: None, duplicates: true };
    let _: &contract_net::History = &system.init_states()[0].history;

    check::walk(&system, bytes)
}
