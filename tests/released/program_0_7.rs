//! A program written against what release 0.7.0 added. **Never adapt it:** if it fails, a user's program fails too.
//!
//! No function is called. The compiler checks their types, but generates no code for them, which keeps the build quick.
#![allow(deprecated)]
#![expect(dead_code)]

use std::collections::{BTreeMap, BTreeSet};

use althing::raft::Term;
use althing::{Event, Machine, NodeId, Op};
use althing_stateright::check::{self, Failure};
use althing_stateright::contract_net::{self, Market};
use althing_stateright::election::{self, Servers};
use althing_stateright::mutants::{self, ContractNetMutant, ElectionMutant};
use althing_stateright::system::{Action, Scenario, State, StateOf, System};
use stateright::{Model, Property};

const PROPERTIES: [&str; 5] = [
    election::ONE_LEADER_PER_TERM,
    election::VOTES_ARE_SYNCED,
    contract_net::NO_DOUBLE_ASSIGNMENT,
    contract_net::ONE_HOLDER_PER_EPOCH,
    contract_net::AWARDS_ARE_SYNCED,
];

fn system<S>(scenario: S) -> System<S> {
    System { scenario, max_crashes: 1_u8, max_timeouts: Some(2_u8), duplicates: false }
}

fn elections(rules: ElectionMutant, last_term: Term) -> [Result<usize, Failure>; 3] {
    let own = system(Servers { count: 3_u8, last_term, is_basic: true, rules });
    let _: &election::History = &own.init_states()[0].history;
    [own, election::three_servers(rules), election::default_settings(rules)].map(check::search)
}

fn markets(rules: ContractNetMutant) -> [Result<usize, Failure>; 2] {
    let own = system(Market { contractors: 2_u8, tasks: 1_u8, rounds: 2_u32, awards_only: false, rules });
    let _: &contract_net::History = &own.init_states()[0].history;
    [own, contract_net::two_contractors(rules)].map(check::search)
}

fn any_scenario<S: Scenario + Send + Sync + 'static>(system: System<S>, bytes: &[u8]) {
    let _: Result<(), Failure> = check::walk(&system, bytes);
    let _: Option<&'static str> = check::violated_by_walk(&system, bytes);

    let states: Vec<StateOf<S>> = system.init_states();
    let state: &State<S::Node, S::History> = &states[0];
    let _: Vec<&S::Node> = state.machines().collect();
    system.actions(state, &mut Vec::<Action<S::Node>>::new());

    let _: Result<usize, Failure> = check::search(system);
}

fn failure(failure: Failure) -> (&'static str, Vec<String>) {
    match failure {
        Failure::Violated { property, steps } => (property, steps),
        Failure::Unreached { property } => (property, vec![failure.to_string()]),
    }
}

fn action<M: Machine>(action: Action<M>) -> (NodeId, Option<Event<M>>, usize) {
    match action {
        Action::Step(id, event) => (id, Some(event), 0),
        Action::Sync(id) => (id, None, 0),
        Action::Crash { id, lost_writes } => (id, None, lost_writes),
    }
}

fn election_mutants() {
    use ElectionMutant::{DuplicateVote, HalfQuorum, OldVote, SecondVote, StepDownForgetsVote};

    let all: [(&str, ElectionMutant); 5] = ElectionMutant::ALL;
    match mutants::from_env(&all) {
        Some(SecondVote | StepDownForgetsVote | OldVote | HalfQuorum | DuplicateVote) | None => {}
    }
}

fn contract_net_mutants() {
    use ContractNetMutant::{AwardedTwice, AwardedWhenDone, LateClaim, LateFailure, SameEpochAgain};

    let all: [(&str, ContractNetMutant); 5] = ContractNetMutant::ALL;
    match mutants::from_env(&all) {
        Some(AwardedTwice | AwardedWhenDone | SameEpochAgain | LateFailure | LateClaim) | None => {}
    }
}

/// A scenario with only the required methods.
struct Minimal<M: Machine>(BTreeMap<NodeId, M::Config>);

impl<M: Machine<Message: Ord>> Scenario for Minimal<M> {
    type Node = M;
    type History = bool;

    fn properties() -> Vec<Property<System<Self>>> {
        vec![Property::sometimes("a node syncs", |_, state: &StateOf<Self>| state.history)]
    }

    fn observe_op(has_synced: &mut bool, _: NodeId, op: &Op<M>, _: &M::Durable) {
        *has_synced |= matches!(op, Op::Sync);
    }

    fn configs(&self) -> BTreeMap<NodeId, M::Config> {
        self.0.clone()
    }
}

/// A scenario that overrides every method.
struct Complete<M: Machine>(BTreeMap<NodeId, M::Config>);

impl<M: Machine<Message: Ord>> Scenario for Complete<M> {
    type Node = M;
    type History = u8;

    fn properties() -> Vec<Property<System<Self>>> {
        Vec::new()
    }

    fn observe_op(_: &mut u8, _: NodeId, _: &Op<M>, _: &M::Durable) {}

    fn observe_event(_: &mut u8, _: NodeId, _: &Event<M>) {}

    fn describe(history: &u8) -> String {
        history.to_string()
    }

    fn configs(&self) -> BTreeMap<NodeId, M::Config> {
        self.0.clone()
    }

    fn setup(&self) -> Vec<(NodeId, M::Input)> {
        Vec::new()
    }

    fn inputs(&self, _: &M) -> Vec<M::Input> {
        Vec::new()
    }

    fn timeouts(&self, _: &M, _: &BTreeSet<M::Timer>) -> Vec<M::Timer> {
        Vec::new()
    }

    fn may_crash(&self, _: NodeId) -> bool {
        false
    }
}
