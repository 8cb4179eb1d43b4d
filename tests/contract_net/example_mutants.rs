//! The plain [stateright model](crate::stateright) and the [proptest](crate::proptest) both catch a mutant of each of
//! their properties.

use althing::Op;
use althing::contract_net::ledger::{Command, Phase};
use althing::contract_net::participant::Write;
use althing::contract_net::{Epoch, Published, Rules};
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestError, TestRunner};
use stateright::{Checker, HasDiscoveries, Model};

use crate::proptest::{ONE_HOLDER, ONE_WINNER, SYNCED_FIRST, Step, Tamper, steps, violations};
use crate::stateright::NetModel;

/// This is the mutant `awarded-twice` of `althing mutants contract-net`. Its second award has a new epoch.
#[test]
fn stateright_and_proptest_catch_a_task_that_is_awarded_twice() {
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
    struct AwardedTwice;
    impl Rules for AwardedTwice {
        fn is_open(&self, phase: Phase) -> bool {
            matches!(phase, Phase::Bidding | Phase::Awarded)
        }
    }
    assert_both_break(ONE_HOLDER, AwardedTwice, |_| {});
}

#[test]
fn stateright_and_proptest_catch_a_manager_that_reuses_an_epoch() {
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
    struct ReusesEpoch;
    impl Rules for ReusesEpoch {
        fn award_epoch(&self, _latest: Epoch) -> Option<Epoch> {
            Some(Epoch::new(1))
        }
    }
    let shrunk = assert_both_break(ONE_WINNER, ReusesEpoch, |_| {});
    // The run had up to 150 steps. proptest removes one step at a time, so another seed may leave more of them.
    assert!(shrunk.len() <= 15, "{shrunk:#?}");
}

#[test]
fn stateright_and_proptest_catch_an_award_that_is_sent_before_the_sync() {
    assert_both_break(SYNCED_FIRST, Published, |ops| ops.sort_by_key(|op| *op == Op::Sync));
}

#[test]
fn stateright_and_proptest_restart_the_manager_without_its_unsynced_award() {
    assert_both_break(ONE_HOLDER, Published, |ops| {
        if ops.iter().any(|op| matches!(op, Op::Write(Write::Manager(Command::Award { .. })))) {
            ops.retain(|op| *op != Op::Sync);
        }
    });
}

/// Searches with the examples' own bounds and number of cases. Returns the run that proptest has shrunk.
fn assert_both_break<R: Rules>(property: &'static str, rules: R, tamper: Tamper<R>) -> Vec<Step> {
    let checker = NetModel { may_crash: true, rules, tamper }.checker();
    let checker = checker.finish_when(HasDiscoveries::AnyOf([property].into()));
    checker.spawn_bfs().join().assert_any_discovery(property);

    let rng_seed = RngSeed::Fixed(1);
    let config = ProptestConfig { rng_seed, failure_persistence: None, ..Default::default() };
    let result = TestRunner::new(config).run(&steps(), |steps| {
        prop_assert!(!violations(rules, tamper, &steps).contains(property));
        Ok(())
    });
    let Err(TestError::Fail(_, shrunk)) = result else { panic!("the bug was not found: {result:?}") };
    shrunk
}
