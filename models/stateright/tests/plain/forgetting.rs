//! Cancelling or forgetting a task lets no two workers touch one thing, and no old award start work again.

use althing::contract_net::{Published, Rules};
use althing_stateright::check::{Failure, search};
use althing_stateright::contract_net::{
    ForgettingMarket, ONE_WORKER_PER_THING, ONLY_HOLDERS_WORK, WORK_HAS_A_LEASE,
};
use althing_stateright::system::System;

use crate::broken_rules::Mutant;
use crate::bugs;
use crate::properties::{backlogs, markets};
use crate::random_mutants::{assert_caught, assert_violates};
use crate::size::sized;

#[test]
fn no_order_of_cancelling_forgetting_and_late_messages_violates_a_guarantee() -> Result<(), Failure> {
    search(market(Published))?;
    Ok(())
}

#[test]
fn without_the_floor_a_late_award_and_grant_start_work_on_a_forgotten_task() {
    let story = ["Forget(", "writes Contractor(Floor(", "n0: Award", "n0: Go", "Start {"];
    assert_story(Mutant::FloorIgnored, WORK_HAS_A_LEASE, &story);
}

#[test]
fn the_search_catches_a_cancelled_task_that_frees_its_things_at_once() {
    assert_story(Mutant::CancelFreesThings, ONE_WORKER_PER_THING, &["Awarded", "Cancelled", "Awarded"]);
}

#[test]
fn the_search_catches_a_restart_that_frees_the_things_of_a_forgotten_task() {
    let story = ["Awarded", "Cancelled", "Forget(", "n0 crashes", "Awarded"];
    assert_story(Mutant::ForgetsWhileStopping, ONE_WORKER_PER_THING, &story);
}

#[test]
fn random_runs_catch_two_workers_that_touch_one_thing() {
    for mutant in [Mutant::TouchesIgnored, Mutant::CancelFreesThings, Mutant::ForgetsWhileStopping] {
        assert_caught(ONE_WORKER_PER_THING, backlogs(mutant));
    }
    for bug in [bugs::grants_claim_of_cancelled_task, bugs::decline_frees_things] {
        assert_violates(ONE_WORKER_PER_THING, backlogs(Published), bug);
    }
}

#[test]
fn random_runs_catch_old_messages_that_start_the_work_again() {
    assert_caught(ONLY_HOLDERS_WORK, markets(Mutant::FloorIgnored));
}

/// The mutants get the same bounds, which shows that the quick search can fail too.
fn market<R: Rules>(rules: R) -> System<ForgettingMarket<R>> {
    System { max_timeouts: sized(Some(1), None), ..ForgettingMarket::system(rules) }
}

/// The search must violate the invariant, with a run that mentions these phrases in this order.
#[track_caller]
fn assert_story(mutant: Mutant, invariant: &str, phrases: &[&str]) {
    let failure = search(market(mutant)).expect_err("the search catches the mutant");
    assert!(matches!(failure, Failure::Violated { property, .. } if property == invariant), "{failure}");

    let run = failure.to_string();
    let mut rest = run.as_str();
    for phrase in phrases {
        (_, rest) =
            rest.split_once(phrase).unwrap_or_else(|| panic!("{phrase:?} is missing or too early: {run}"));
    }
}
