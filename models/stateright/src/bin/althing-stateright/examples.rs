//! The three searches, each with its mutant and its bounds in words.

use std::net::SocketAddr;

use althing::contract_net::Published as PublishedContractNet;
use althing::raft::election::Published as PublishedElection;
use althing_stateright::check::{Failure, search};
use althing_stateright::contract_net::{Market, NO_DOUBLE_ASSIGNMENT, two_contractors};
use althing_stateright::election::{ONE_LEADER_PER_TERM, Servers, default_settings, three_servers};
use althing_stateright::mutants::{ContractNetMutant, ElectionMutant};
use althing_stateright::system::System;
use stateright::Model;

pub(crate) struct Example {
    /// Selects the example on the command line.
    pub(crate) name: &'static str,
    /// The invariant that the mutant must violate.
    pub(crate) guarantee: &'static str,
    /// The size and the settings of the cluster.
    pub(crate) cluster: String,
    pub(crate) faults: String,
    /// What the search leaves out.
    pub(crate) caveat: Option<&'static str>,
    /// The mutant's bug.
    pub(crate) bug: &'static str,
    pub(crate) search: fn() -> Result<usize, Failure>,
    pub(crate) search_mutant: fn() -> Result<usize, Failure>,
    pub(crate) explore: fn(SocketAddr),
}

pub(crate) fn all() -> [Example; 3] {
    [election(), election_defaults(), contract_net()]
}

fn election() -> Example {
    let system = three_servers(PublishedElection);
    Example {
        name: "election",
        guarantee: ONE_LEADER_PER_TERM,
        cluster: describe_servers(&system.scenario),
        faults: describe_faults(&system),
        caveat: None,
        bug: "a server that forgets its vote",
        search: || search(three_servers(PublishedElection)),
        search_mutant: || search(three_servers(ElectionMutant::StepDownForgetsVote)),
        explore: |address| {
            three_servers(PublishedElection).checker().serve(address);
        },
    }
}

fn election_defaults() -> Example {
    let system = default_settings(PublishedElection);
    Example {
        name: "election-defaults",
        guarantee: ONE_LEADER_PER_TERM,
        cluster: describe_servers(&system.scenario),
        faults: describe_faults(&system),
        caveat: None,
        bug: "a server that votes twice",
        search: || search(default_settings(PublishedElection)),
        search_mutant: || search(default_settings(ElectionMutant::SecondVote)),
        explore: |address| {
            default_settings(PublishedElection).checker().serve(address);
        },
    }
}

fn contract_net() -> Example {
    let system = two_contractors(PublishedContractNet);
    Example {
        name: "contract-net",
        guarantee: NO_DOUBLE_ASSIGNMENT,
        cluster: describe_market(&system.scenario),
        faults: describe_faults(&system),
        caveat: system
            .scenario
            .awards_only
            .then_some("Only the manager crashes or times out, and no work finishes or fails."),
        bug: "a manager that awards a task twice",
        search: || search(two_contractors(PublishedContractNet)),
        search_mutant: || search(two_contractors(ContractNetMutant::AwardedTwice)),
        explore: |address| {
            two_contractors(PublishedContractNet).checker().serve(address);
        },
    }
}

fn describe_servers<R>(servers: &Servers<R>) -> String {
    let count = counted(servers.count, "server", "servers");
    let terms = counted(servers.last_term.get(), "term", "terms");
    let settings =
        if servers.is_basic { "without pre-vote and check-quorum" } else { "with the default settings" };
    format!("{count} and {terms}, {settings}")
}

fn describe_market<R>(market: &Market<R>) -> String {
    let contractors = counted(market.contractors, "contractor", "contractors");
    let tasks = counted(market.tasks, "task", "tasks");
    let rounds = counted(market.rounds, "round", "rounds");
    format!("{contractors}, {tasks} and {rounds} of bids")
}

fn describe_faults<S>(system: &System<S>) -> String {
    let mut faults = vec![counted(system.max_crashes, "crash", "crashes")];
    if let Some(timeouts) = system.max_timeouts {
        faults.push(counted(timeouts, "timeout", "timeouts"));
    }

    let messages = if system.duplicates { "lost, reordered or repeated" } else { "lost or reordered" };
    format!("{}, and {messages} messages", faults.join(", "))
}

fn counted(count: impl Into<u64>, singular: &str, plural: &str) -> String {
    match count.into() {
        1 => format!("1 {singular}"),
        count => format!("{count} {plural}"),
    }
}
