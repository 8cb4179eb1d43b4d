//! Exhaustive searches. Each must pass with the published rules, and fail with a mutant of each of its invariants.

use althing::raft::election::{self, Election};
use althing::{Event, Op, contract_net};
use althing_stateright::check::{Failure, Mistake, search, search_on_all_cores};
use althing_stateright::contract_net::{
    AWARDS_ARE_SYNCED, NO_DOUBLE_ASSIGNMENT, ONE_HOLDER_PER_EPOCH, two_contractors,
};
use althing_stateright::election::{ONE_LEADER_PER_TERM, VOTES_ARE_SYNCED, default_settings, three_servers};
use althing_stateright::mutants::{ContractNetMutant, ElectionMutant};
use althing_stateright::system::{Scenario, System};

use crate::bugs;
use crate::mutated::{NAMED_INVARIANT, with_bug};

#[test]
fn no_term_has_two_leaders() -> Result<(), Failure> {
    search(three_servers(election::Published))?;
    search(default_settings(election::Published))?;
    Ok(())
}

#[test]
fn no_task_is_assigned_twice() -> Result<(), Failure> {
    search(two_contractors(contract_net::Published))?;
    Ok(())
}

#[test]
fn the_searches_catch_mutants_of_the_election() {
    // Each of two candidates needs a timeout, a request that arrives, and the reply. A pre-vote adds two steps.
    assert_eq!(steps_to_violate(ONE_LEADER_PER_TERM, three_servers(ElectionMutant::SecondVote)), 6);
    assert_eq!(steps_to_violate(ONE_LEADER_PER_TERM, default_settings(ElectionMutant::SecondVote)), 10);

    steps_to_violate(ONE_LEADER_PER_TERM, three_servers(ElectionMutant::StepDownForgetsVote));
    steps_to_violate(ONE_LEADER_PER_TERM, default_settings(ElectionMutant::HalfQuorum));
}

#[test]
fn the_search_catches_mutants_of_the_contract_net() {
    steps_to_violate(NO_DOUBLE_ASSIGNMENT, two_contractors(ContractNetMutant::AwardedTwice));
    steps_to_violate(NO_DOUBLE_ASSIGNMENT, two_contractors(ContractNetMutant::LateClaim));
    steps_to_violate(ONE_HOLDER_PER_EPOCH, two_contractors(ContractNetMutant::SameEpochAgain));
}

#[test]
fn the_searches_catch_a_late_sync() {
    for system in [three_servers(election::Published), default_settings(election::Published)] {
        steps_to_violate(NAMED_INVARIANT, with_bug(system, bugs::late_sync, VOTES_ARE_SYNCED));
    }

    let system = two_contractors(contract_net::Published);
    steps_to_violate(NAMED_INVARIANT, with_bug(system, bugs::late_sync, AWARDS_ARE_SYNCED));
}

#[test]
fn a_crash_turns_a_late_or_missing_sync_into_a_broken_guarantee() {
    for bug in [bugs::late_sync, bugs::missing_sync] {
        let servers = three_servers(election::Published);
        steps_to_violate(NAMED_INVARIANT, with_bug(servers, bug, ONE_LEADER_PER_TERM));
    }

    for bug in [bugs::late_sync, bugs::missing_sync] {
        let market = two_contractors(contract_net::Published);
        steps_to_violate(NAMED_INVARIANT, with_bug(market, bug, NO_DOUBLE_ASSIGNMENT));
    }
}

#[test]
fn a_search_fails_if_too_little_happens() {
    let without_elections = System { max_timeouts: Some(0), ..three_servers(election::Published) };
    assert_eq!(search(without_elections), Err(Mistake::NothingHappens.into()));

    let single_election = System { max_timeouts: Some(1), ..default_settings(election::Published) };
    assert_eq!(search(single_election), Err(Failure::Unreached { property: "every term has a leader" }));

    let mut single_round = two_contractors(contract_net::Published);
    single_round.scenario.rounds = 1;
    assert_eq!(search(single_round), Err(Failure::Unreached { property: "a task changes hands" }));
}

#[test]
fn a_panic_in_a_machine_keeps_its_message_and_names_the_step() {
    fn panics(server: &mut Election, event: Event<Election>) -> Vec<Op<Election>> {
        let id = server.id();
        assert!(id.get() != 2 || !matches!(event, Event::Timer(_)), "{id} cannot stand");
        bugs::real_step(server, event)
    }

    let system = with_bug(three_servers(election::Published), panics, ONE_LEADER_PER_TERM);
    let result = search_on_all_cores(system, |_| {});

    let Err(Failure::Panicked { panic, steps }) = result else { panic!("{result:?}") };
    assert!(panic.ends_with("n2 cannot stand"), "{panic}");
    assert_eq!(steps, ["n2 times out: Election\n      panics"]);
}

/// The length of the run with which the search violates the invariant. Panics if the search has another result.
#[track_caller]
pub(crate) fn steps_to_violate<S: Scenario + Send + Sync + 'static>(
    invariant: &str,
    system: System<S>,
) -> usize {
    match search(system) {
        Err(Failure::Violated { property, steps, .. }) if property == invariant => steps.len(),
        other => panic!("expected a violation of \"{invariant}\", but got {other:#?}"),
    }
}
