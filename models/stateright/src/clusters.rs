//! The clusters of the fuzz targets `election` and `contract_net`, which vary every setting, and those of the queue's random runs.

use althing::contract_net;
use althing::raft::election::{self, Term};

use crate::contract_net::queue::QueueMarket;
use crate::contract_net::{Market, VariedMarket};
use crate::election::Servers;
use crate::system::System;

/// Elections among two to five servers.
pub fn election<R: election::Rules>(rules: R) -> Vec<System<Servers<R>>> {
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

    let scenario = Servers { count: 3, last_term: Term::new(4), is_basic: true, rules };
    clusters.push(System { scenario, max_crashes: 0, max_timeouts: Some(4), duplicates: true });
    clusters
}

/// Contract nets with up to three contractors and five tasks.
pub fn contract_net<R: contract_net::Rules>(rules: R) -> Vec<System<VariedMarket<R>>> {
    let mut clusters = Vec::new();

    for contractors in 2..=3 {
        for tasks in 1..=3 {
            let market = Market { contractors, tasks, rounds: u32::MAX, awards_only: false, rules };
            let scenario = VariedMarket::new(market);

            for duplicates in [false, true] {
                clusters.push(System { scenario, max_crashes: 3, max_timeouts: None, duplicates });
            }
        }
    }

    // Here the tasks outnumber the slots, share things, and are cancelled.
    for (contractors, duplicates) in [(2, false), (2, true), (3, false), (3, true)] {
        let market = Market { contractors, tasks: 5, rounds: u32::MAX, awards_only: false, rules };
        let scenario = VariedMarket::new(market).sharing_things();
        clusters.push(System { scenario, max_crashes: 3, max_timeouts: None, duplicates });
    }

    // Here the manager gives tasks up.
    let market = Market { contractors: 2, tasks: 2, rounds: 2, awards_only: false, rules };
    let scenario = VariedMarket::new(market);
    clusters.push(System { scenario, max_crashes: 3, max_timeouts: None, duplicates: true });

    let scenario = VariedMarket::new(Market { awards_only: true, ..market });
    clusters.push(System { scenario, max_crashes: 1, max_timeouts: Some(8), duplicates: true });
    clusters
}

/// Contract nets with a backlog, and a team that changes.
pub fn queue<R: contract_net::Rules>(rules: R) -> Vec<System<QueueMarket<R>>> {
    let mut clusters = Vec::new();

    for (contractors, backlog) in [(2, 2), (2, 6), (3, 3), (3, 8)] {
        let market = QueueMarket::new(contractors, backlog, rules);

        for scenario in [market, market.sharing_things()] {
            // Repeated messages slow a run down, and crashes keep resetting the queue. So some runs have neither.
            for (max_crashes, duplicates) in [(0, false), (8, false), (2, true)] {
                clusters.push(System { scenario, max_crashes, max_timeouts: None, duplicates });
            }
        }
    }
    clusters
}
