//! The small systems of `mutant` and `explore`. These commands teach the protocols, so their network forges nothing.

use std::net::SocketAddr;

use althing::contract_net::Published as PublishedContractNet;
use althing::raft::election::Published as PublishedElection;
use althing_stateright::check::Failure;
use althing_stateright::contract_net::{NO_DOUBLE_ASSIGNMENT, two_contractors};
use althing_stateright::election::{ONE_LEADER_PER_TERM, default_settings, three_servers};
use althing_stateright::mutants::ElectionMutant;
use stateright::Model as _;

use crate::Model;
use crate::bugs::ManagerBug;
use crate::progress::search;
use crate::words::{describe_faults, describe_market, describe_servers};

pub(crate) struct Example {
    /// The invariant that the mutant must violate.
    pub(crate) guarantee: &'static str,
    /// The size and the settings of the cluster.
    pub(crate) cluster: String,
    pub(crate) faults: String,
    /// The mutant's bug.
    pub(crate) bug: &'static str,
    pub(crate) search_mutant: fn() -> Result<usize, Failure>,
    pub(crate) explore: fn(SocketAddr),
}

pub(crate) fn of(model: Model) -> Example {
    match model {
        Model::Election => election(),
        Model::ElectionDefaults => election_defaults(),
        Model::ContractNet => contract_net(),
    }
}

fn election() -> Example {
    let system = three_servers(PublishedElection);
    Example {
        guarantee: ONE_LEADER_PER_TERM,
        cluster: describe_servers(&system.scenario),
        faults: describe_faults(&system),
        bug: "a server that forgets its vote",
        search_mutant: || search(three_servers(ElectionMutant::StepDownForgetsVote)),
        explore: |address| {
            three_servers(PublishedElection).checker().serve(address);
        },
    }
}

fn election_defaults() -> Example {
    let system = default_settings(PublishedElection);
    Example {
        guarantee: ONE_LEADER_PER_TERM,
        cluster: describe_servers(&system.scenario),
        faults: describe_faults(&system),
        bug: "a server that votes twice",
        search_mutant: || search(default_settings(ElectionMutant::SecondVote)),
        explore: |address| {
            default_settings(PublishedElection).checker().serve(address);
        },
    }
}

fn contract_net() -> Example {
    let system = two_contractors(PublishedContractNet);
    Example {
        guarantee: NO_DOUBLE_ASSIGNMENT,
        cluster: describe_market(system.scenario.contractors, system.scenario.rounds),
        faults: describe_faults(&system),
        bug: "a manager that awards a task twice",
        search_mutant: || search(two_contractors(ManagerBug::AwardedTwice)),
        explore: |address| {
            two_contractors(PublishedContractNet).checker().serve(address);
        },
    }
}
