//! The searches and the random runs catch work without a lease and a second payment.

use althing::contract_net::Published;
use althing_stateright::check::search;
use althing_stateright::contract_net::{Market, ONE_HOLDER_PER_EPOCH, PAID_ONCE, WORK_HAS_A_LEASE};
use althing_stateright::forging::ForgingMarket;
use althing_stateright::system::System;

use crate::broken_rules::Mutant;
use crate::bugs;
use crate::mutated::{NAMED_INVARIANT, with_bug};
use crate::properties::markets;
use crate::random_mutants::{assert_caught, assert_violates};
use crate::searches::steps_to_violate;
use crate::size::sized;

#[test]
fn one_contractor_and_one_round_show_each_mutant() {
    steps_to_violate(PAID_ONCE, ForgingMarket::system(1, 1, Mutant::AcceptedAgain));
    steps_to_violate(WORK_HAS_A_LEASE, ForgingMarket::system(1, 1, Mutant::LeaseBeginsAtGo));
    steps_to_violate(WORK_HAS_A_LEASE, ForgingMarket::system(1, 1, Mutant::LateGoCounts));
}

#[test]
fn the_search_of_the_screen_catches_a_missing_stop_and_a_second_payment() {
    let system = || ForgingMarket::system(2, 2, Published);

    steps_to_violate(NAMED_INVARIANT, with_bug(system(), bugs::never_stops, WORK_HAS_A_LEASE));
    steps_to_violate(NAMED_INVARIANT, with_bug(system(), bugs::pays_each_report, PAID_ONCE));
}

/// The screen's search leaves renewals out to stay finite. This one limits the timeouts instead.
#[test]
fn a_search_with_renewals_catches_work_that_waits_for_one() {
    let scenario = Market { contractors: 1, tasks: 1, rounds: 1, awards_only: false, rules: Published };
    let system = System { scenario, max_crashes: 1, max_timeouts: Some(sized(2, 4)), duplicates: true };

    search(with_bug(system.clone(), bugs::real_step, WORK_HAS_A_LEASE)).expect("the real contractor stops");
    steps_to_violate(NAMED_INVARIANT, with_bug(system, bugs::works_on_until_renewed, WORK_HAS_A_LEASE));
}

#[test]
fn random_runs_catch_work_without_a_lease_and_a_second_payment() {
    assert_violates(WORK_HAS_A_LEASE, markets(Published), bugs::works_on_until_renewed);
    assert_violates(PAID_ONCE, markets(Published), bugs::pays_each_report);
}

#[test]
fn random_runs_catch_a_bug_that_needs_two_slots() {
    assert_violates(WORK_HAS_A_LEASE, markets(Published), bugs::two_tasks_never_stop);
}

#[test]
fn random_runs_catch_a_bug_that_needs_resumed_work() {
    assert_caught(WORK_HAS_A_LEASE, markets(Mutant::GoSurvivesCrash));
}

#[test]
fn random_runs_catch_a_bug_that_needs_an_ended_task_to_be_created_again() {
    assert_violates(ONE_HOLDER_PER_EPOCH, markets(Published), bugs::creates_ended_task_again);
}
