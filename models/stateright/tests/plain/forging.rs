//! Forging loses no run, a counterexample marks what was forged, and the screen's searches catch their mutants.

use std::collections::{HashSet, VecDeque};
use std::fmt::Debug;
use std::hash::Hash;
use std::iter;

use althing::contract_net;
use althing::raft::election::{self, Term};
use althing_stateright::check::{Failure, fuzz, search, search_on_all_cores};
use althing_stateright::contract_net::{
    AWARDS_ARE_SYNCED, NO_DOUBLE_ASSIGNMENT, NO_EARLY_RELEASE, ONLY_HOLDERS_WORK,
};
use althing_stateright::election::{ONE_LEADER_PER_TERM, Servers, VOTES_ARE_SYNCED};
use althing_stateright::forging::{ForgingMarket, ForgingServers};
use althing_stateright::mutants::ContractNetMutant;
use althing_stateright::system::{Action, Scenario, StateOf, System};
use stateright::{Expectation, Model};

use crate::bugs;
use crate::mutated::{Mutated, NAMED_INVARIANT, with_bug};
use crate::searches::steps_to_violate;
use crate::size::sized;

#[test]
fn forging_loses_no_combination_of_servers() {
    for servers in [servers(2, 1), basic_servers(2, 2), basic_servers(3, 1)] {
        let added = assert_forging_only_adds(ForgingServers::system(servers), ONE_LEADER_PER_TERM, |state| {
            state.machines().cloned().collect::<Vec<_>>()
        });
        assert!(added > 0, "forged messages must lead to further combinations");
    }
}

/// Announcements are held back, so this compares all but the contractors' open calls for bids.
#[test]
fn forging_loses_no_combination_of_history_manager_promises_and_work() {
    let mut added = 0;
    for (contractors, rounds) in [(2, 1), (1, 2)] {
        let system = ForgingMarket::system(contractors, rounds, contract_net::Published);

        added += assert_forging_only_adds(system, NO_DOUBLE_ASSIGNMENT, |state| {
            let manager = state.machines().find_map(|node| node.machine.manager()).cloned();
            let mut contractors = Vec::new();
            for contractor in state.machines().filter_map(|node| node.machine.contractor()) {
                let works: Vec<_> = contractor.works().map(|(task, work)| (task, *work)).collect();
                contractors.push((contractor.promises().clone(), works));
            }
            (state.history.clone(), manager, contractors)
        });
    }
    assert!(added > 0, "forged messages must lead to further combinations");
}

#[test]
fn runs_without_forging_reach_the_witnesses_of_the_contract_net() {
    let screen = ForgingMarket::system(2, 2, contract_net::Published);
    let mut witnesses = screen.properties();
    witnesses.retain(|property| property.expectation == Expectation::Sometimes);
    assert_eq!(witnesses.len(), 4);

    for witness in witnesses {
        let mut system = with_bug(screen.clone(), bugs::real_step, witness.name);
        system.scenario.forges = false;
        system.max_crashes = 0;

        let is_reached = system.property(NAMED_INVARIANT).condition;
        assert!(
            reachable(&system).any(|state| is_reached(&system, &state)),
            "no run reaches \"{}\"",
            witness.name
        );
    }
}

#[test]
fn every_node_can_crash_again_and_again() {
    fn crash_in_turns<S: Scenario>(system: System<S>) {
        let mut state = system.init_states().remove(0);

        for &id in system.scenario.configs().keys().cycle().take(300) {
            let mut possible = Vec::new();
            system.actions(&state, &mut possible);
            let crash = Action::Crash { id, lost_writes: 0 };
            assert!(possible.contains(&crash), "{id} cannot crash in {state:?}");

            for action in [crash, Action::Continue(id)] {
                state = system.next_state(&state, action).unwrap_or(state);
            }
        }
    }

    crash_in_turns(ForgingServers::system(servers(3, 2)));
    crash_in_turns(ForgingMarket::system(2, 2, contract_net::Published));
}

#[test]
fn the_search_catches_forgotten_and_unsynced_votes() {
    let system = || ForgingServers::system(servers(3, 2));

    for bug in [bugs::leader_without_quorum_forgets_vote, bugs::pre_candidate_forgets_vote] {
        // These bugs need no crash, and a search with crashes has every run of one without.
        let system = System { max_crashes: sized(0, 1), ..system() };
        steps_to_violate(NAMED_INVARIANT, with_bug(system, bug, ONE_LEADER_PER_TERM));
    }
    steps_to_violate(NAMED_INVARIANT, with_bug(system(), bugs::late_sync, VOTES_ARE_SYNCED));
}

#[test]
fn the_search_catches_work_without_an_award_and_an_unsynced_award() {
    let system = || ForgingMarket::system(2, 2, contract_net::Published);

    for bug in [
        bugs::rejected_bidder_starts,
        bugs::starts_without_go,
        bugs::late_go_starts_again,
        bugs::fails_before_stopping,
    ] {
        steps_to_violate(NAMED_INVARIANT, with_bug(system(), bug, ONLY_HOLDERS_WORK));
    }
    steps_to_violate(NAMED_INVARIANT, with_bug(system(), bugs::late_sync, AWARDS_ARE_SYNCED));
}

#[test]
fn the_search_catches_mutants_that_need_a_result_or_a_failure() {
    steps_to_violate(NO_DOUBLE_ASSIGNMENT, ForgingMarket::system(2, 2, ContractNetMutant::AwardedWhenDone));
    steps_to_violate(NO_EARLY_RELEASE, ForgingMarket::system(2, 2, ContractNetMutant::LateFailure));
}

#[test]
fn a_counterexample_marks_exactly_the_messages_that_nobody_has_sent() {
    // A contractor must really bid before this bug strikes, but the manager can get that bid before it is sent.
    let system = ForgingMarket::system(2, 2, contract_net::Published);
    let system = with_bug(system, bugs::starts_without_go, ONLY_HOLDERS_WORK);
    let mut marks_of_bids = HashSet::new();

    for seed in 0..50 {
        let Err(Failure::Violated { steps, .. }) = fuzz(&system, &[seed]) else { continue };

        for (index, step) in steps.iter().enumerate() {
            let is_marked = step.contains("(forged)");

            if let Some(input) = input_that_sends_bid(step) {
                let was_sent = steps[..index].iter().any(|earlier| earlier.starts_with(&input));
                assert_eq!(is_marked, !was_sent, "step {index} of {steps:#?}");
                marks_of_bids.insert(is_marked);
            } else if is_marked {
                assert!(
                    [": Announce", ": Refuse", ": Reject"].iter().any(|kind| step.contains(kind)),
                    "{step}"
                );
            }
        }
    }
    assert_eq!(marks_of_bids.len(), 2, "the runs must have both sent and forged bids");
}

/// If the step delivers a bid, this is how the step begins in which a contractor makes that bid.
fn input_that_sends_bid(step: &str) -> Option<String> {
    let (sender, message) = step.strip_prefix("n0 receives from ")?.split_once(": ")?;
    let (task_and_round, _) = message.split_once(", bid: Bid")?;
    Some(format!("{sender} gets an input: Contractor({task_and_round}"))
}

#[test]
fn all_cores_give_the_same_count_and_counterexample_as_one() {
    let correct = with_bug(ForgingServers::system(basic_servers(4, 1)), bugs::real_step, ONE_LEADER_PER_TERM);

    let cluster = basic_servers(3, sized(1, 2));
    let buggy = with_bug(ForgingServers::system(cluster), bugs::missing_sync, ONE_LEADER_PER_TERM);

    for (system, is_correct) in [(correct, true), (buggy, false)] {
        let on_one_core = search(system.clone());
        assert_eq!(on_one_core.is_ok(), is_correct, "{on_one_core:?}");
        assert_eq!(search_on_all_cores(system, |_| {}), on_one_core);
    }
}

fn servers(count: u8, terms: u64) -> Servers<election::Published> {
    Servers { count, last_term: Term::new(terms), is_basic: false, rules: election::Published }
}

fn basic_servers(count: u8, terms: u64) -> Servers<election::Published> {
    Servers { is_basic: true, ..servers(count, terms) }
}

/// Returns how many combinations only forged messages lead to.
#[track_caller]
fn assert_forging_only_adds<S: Scenario + Clone, Combination: Eq + Hash + Debug>(
    system: System<S>,
    invariant: &'static str,
    combination: impl Fn(&StateOf<Mutated<S>>) -> Combination,
) -> usize {
    let combinations = |system: &System<Mutated<S>>| {
        reachable(system).map(|state| combination(&state)).collect::<HashSet<_>>()
    };

    let mut system = with_bug(system, bugs::real_step, invariant);
    let with_forging = combinations(&system);

    system.scenario.forges = false;
    let without_forging = combinations(&system);

    assert_eq!(without_forging.difference(&with_forging).next(), None);
    with_forging.len() - without_forging.len()
}

/// All reachable states, the nearest first.
fn reachable<S: Scenario>(system: &System<S>) -> impl Iterator<Item = StateOf<S>> {
    let mut pending = VecDeque::from(system.init_states());
    let mut seen = HashSet::new();

    iter::from_fn(move || {
        let state = pending.pop_front()?;
        for next in system.next_states(&state) {
            if !seen.contains(&next) {
                seen.insert(next.clone());
                pending.push_back(next);
            }
        }
        Some(state)
    })
}
