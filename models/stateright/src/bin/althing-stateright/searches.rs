//! The searches of the screen and of `check`, each with its mutant and its bounds in words.

use althing::contract_net::Published as PublishedContractNet;
use althing::raft::election::{Published as PublishedElection, Term};
use althing_stateright::check::{Failure, sample};
use althing_stateright::clusters;
use althing_stateright::contract_net::NO_DOUBLE_ASSIGNMENT;
use althing_stateright::contract_net::queue::NO_IDLE_WAIT;
use althing_stateright::election::{ONE_LEADER_PER_TERM, Servers};
use althing_stateright::forging::{ForgingMarket, ForgingServers};
use althing_stateright::mutants::ElectionMutant;

use crate::Model;
use crate::bugs::ManagerBug;
use crate::progress::search;
use crate::words::{describe_market, describe_servers};

/// The footer, which states the fault model of all searches.
pub(crate) const FAULTS: &str = "\
Each search has any number of crashes, and lost, reordered or repeated messages.
`--help` says what else the searches leave out, and how to run larger ones.";

/// The number of random runs through the queue. They take a few seconds.
const QUEUE_RUNS: u32 = 360;

pub(crate) struct Search {
    pub(crate) method: Method,
    /// Names the main invariants that the search checks.
    pub(crate) heading: &'static str,
    /// The invariant that the mutant must violate.
    pub(crate) guarantee: &'static str,
    /// The size and the settings of the cluster.
    pub(crate) cluster: String,
    /// The main omissions, which all searches of one guarantee share. `--help` lists the others.
    pub(crate) not_modelled: Option<&'static str>,
    /// The mutant's bug.
    pub(crate) bug: &'static str,
    /// Returns the number of states, or of random runs.
    pub(crate) run: Box<dyn Fn() -> Result<usize, Failure>>,
    pub(crate) run_mutant: Box<dyn Fn() -> Result<usize, Failure>>,
}

#[derive(Clone, Copy)]
pub(crate) enum Method {
    Exhaustive,
    Random,
}

pub(crate) fn of_screen() -> [Search; 4] {
    let default = |model| with_sizes(model, &[]).expect("the default sizes are large enough");
    [default(Model::ElectionDefaults), default(Model::Election), default(Model::ContractNet), queue()]
}

/// Missing sizes get their defaults. The error says why the sizes are too small.
pub(crate) fn with_sizes(model: Model, sizes: &[u8]) -> Result<Search, &'static str> {
    let size = |index: usize, default: u8| sizes.get(index).copied().unwrap_or(default);

    match model {
        Model::ElectionDefaults => election(model, size(0, 3), size(1, 2)),
        Model::Election => election(model, size(0, 4), size(1, 1)),
        Model::ContractNet => contract_net(size(0, 2), size(1, 2)),
    }
}

fn election(model: Model, count: u8, terms: u8) -> Result<Search, &'static str> {
    if count < 2 || terms < 1 {
        return Err("the search needs at least 2 servers and 1 term, or no bug could elect two leaders");
    }

    // Choose a mutant with a short counterexample at this size. Otherwise, catching it takes longer than the real check.
    let (mutant, bug) = match count {
        3 => (ElectionMutant::SecondVote, "a server that votes twice"),
        _ if count.is_multiple_of(2) => (ElectionMutant::HalfQuorum, "a win with half of the votes"),
        _ => (ElectionMutant::DuplicateVote, "a vote that counts twice"),
    };

    let last_term = Term::new(terms.into());
    let is_basic = model == Model::Election;
    let servers = Servers { count, last_term, is_basic, rules: PublishedElection };
    let mutated = Servers { count, last_term, is_basic, rules: mutant };

    Ok(Search {
        method: Method::Exhaustive,
        heading: "One leader per term",
        guarantee: ONE_LEADER_PER_TERM,
        cluster: describe_servers(&servers),
        not_modelled: Some("clocks, the replicated log and leadership transfer"),
        bug,
        run: Box::new(move || search(ForgingServers::system(servers))),
        run_mutant: Box::new(move || search(ForgingServers::system(mutated))),
    })
}

fn contract_net(contractors: u8, rounds: u8) -> Result<Search, &'static str> {
    if contractors < 2 || rounds < 2 {
        return Err("the search needs at least 2 contractors and 2 rounds, or no task could change hands");
    }

    let mutant = ManagerBug::AwardedTwice;

    Ok(Search {
        method: Method::Exhaustive,
        heading: "No double assignment, no work without a lease, no double payment",
        guarantee: NO_DOUBLE_ASSIGNMENT,
        cluster: describe_market(contractors, rounds.into()),
        not_modelled: Some("clocks, lease renewal and cancellation"),
        bug: "a manager that awards a task twice",
        run: Box::new(move || search(ForgingMarket::system(contractors, rounds, PublishedContractNet))),
        run_mutant: Box::new(move || search(ForgingMarket::system(contractors, rounds, mutant))),
    })
}

fn queue() -> Search {
    let runs = QUEUE_RUNS as usize;

    Search {
        method: Method::Random,
        heading: "No task waits while a contractor would take it, except for a timeout or backoff",
        guarantee: NO_IDLE_WAIT,
        cluster: "2 or 3 contractors and backlogs of up to 8 tasks".to_owned(),
        not_modelled: None,
        bug: "a declined task that is never reoffered",
        run: Box::new(move || sample(&clusters::queue(PublishedContractNet), 0..QUEUE_RUNS).map(|()| runs)),
        run_mutant: Box::new(move || {
            sample(&clusters::queue(ManagerBug::NoRecall), 0..QUEUE_RUNS).map(|()| runs)
        }),
    }
}
