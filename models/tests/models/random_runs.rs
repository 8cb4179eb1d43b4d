//! Proptest draws runs of clusters that are too large to explore, and checks all invariants after each step.

use althing_check::Space;
use althing_models::{contract_net, election};
use althing_test_size::sized;
use proptest::test_runner::{Config, TestRunner};

const STEPS: usize = 150;

/// # Errors
/// The violated invariant and its story.
fn run(space: &Space, cases: u32) -> Result<(), String> {
    // The mutants fail on purpose, so no failure is saved. The story is shrunk when it is printed.
    let config = Config { cases, failure_persistence: None, max_shrink_iters: 0, ..Config::default() };
    TestRunner::new(config).run(&space.runs(STEPS), |run| run.check()).map_err(|error| error.to_string())
}

#[test]
fn six_servers_elect_one_leader_per_term() {
    let model = election::model();
    let bounds = "nodes=6,terms=9,crashes=3";
    assert_eq!(run(&model.space(bounds).expect("valid bounds"), sized(20, 5_000)), Ok(()));
    let broken = model.mutant("half-quorum").expect("it exists").space_within(bounds).expect("valid bounds");
    assert!(run(&broken.only("ElectionSafety"), 5_000).is_err_and(|story| story.contains("ElectionSafety")));
}

#[test]
fn three_contractors_get_no_double_assignment() {
    let model = contract_net::model();
    let bounds = "contractors=3,tasks=2,rounds=5,failures=1,manager_crashes=2,contractor_crashes=2";
    assert_eq!(run(&model.space(bounds).expect("valid bounds"), sized(20, 5_000)), Ok(()));
    let broken =
        model.mutant("same-epoch-again").expect("it exists").space_within(bounds).expect("valid bounds");
    assert!(run(&broken.only("SingleAward"), 5_000).is_err_and(|story| story.contains("SingleAward")));
}
