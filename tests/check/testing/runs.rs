//! Runs as a strategy for proptest.

use althing_check::testing::Run;
use althing_test_support::is_large;
use proptest::prelude::*;
use proptest::test_runner::{FileFailurePersistence, RngSeed, TestError, TestRunner};

use super::{adders, doomed, election, panic_of};

proptest! {
    #![proptest_config(ProptestConfig::with_cases(20))]

    #[test]
    fn a_run_that_violates_nothing_passes_and_tells_its_steps(run in election().crashes(1).runs(30)) {
        run.check()?;
        let trace = run.trace();
        prop_assert!(trace.lines.len() <= 30 && trace.property.is_empty());
        let told = format!("{run:?}");
        prop_assert!(told.contains(trace.story().trim_end()));
    }
}

fn config() -> ProptestConfig {
    ProptestConfig { failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() }
}

#[test]
fn a_failure_prints_the_shrunk_story() {
    let cluster = || election().always("NoLeader", |view| !view.machines().any(|node| node.is_leader()));
    let message = panic_of(|| proptest!(config(), |(run in cluster().runs(100))| run.check()?));
    // A timeout, a request and a vote.
    assert!(message.contains("NoLeader is violated after 3 steps:"), "{message}");
    assert_eq!(message.matches("  1. ").count(), 1, "the story is told once: {message}");
}

#[test]
fn a_run_shrinks_for_an_assertion_of_your_own() {
    let has_leader = |run: &Run| run.trace().lines.iter().any(|line| line.state.contains("Leader"));
    let failed = TestRunner::new(config()).run(&election().runs(100), |run| {
        prop_assert!(!has_leader(&run));
        Ok(())
    });
    let Err(TestError::Fail(_, run)) = failed else { panic!("some run elects a leader") };
    // A timeout, a request and a vote. A move delivers its whole burst, which may reach the third node too.
    assert!((3..=5).contains(&run.trace().lines.len()), "{run:?}");
}

#[test]
fn a_saved_regression_fails_again_with_the_same_story() {
    let folder = tempfile::tempdir().expect("a folder");
    let file: &str = folder.path().join("regressions.txt").display().to_string().leak();
    let space = || if is_large() { doomed().into_space() } else { adders().into_space() };
    let story = |cases| {
        let failure_persistence = Some(Box::new(FileFailurePersistence::Direct(file)) as _);
        let mut runner = TestRunner::new(ProptestConfig {
            cases,
            max_shrink_iters: 1_000,
            failure_persistence,
            ..config()
        });
        runner.run(&space().runs(100), |run| run.check()).map_err(|error| error.to_string())
    };
    assert_eq!(story(0), Ok(()), "without cases, only saved regressions run");
    let first = story(256);
    assert!(first.is_err());
    assert_eq!(story(0), first);
}
