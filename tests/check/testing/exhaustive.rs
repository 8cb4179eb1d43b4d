//! `test` passes only if everything that was declared is checked, and holds.

use std::time::Duration;

use althing::Event;
use althing_check::{Cluster, Limits, Network};

use super::{Adder, adders, election, panic_of};
use crate::quiet;

/// Each node sends 1 and 2, and each message arrives once.
fn small() -> Cluster<Adder> {
    adders().network(Network::InFlight).environment(|node, _| node.sent == 0)
}

fn failure(cluster: Cluster<Adder>) -> (String, Option<String>) {
    let failure = cluster.try_test(&quiet()).expect_err("the test must fail");
    assert_eq!(format!("{failure:?}"), failure.to_string());
    (failure.to_string(), failure.trace().map(|trace| trace.property.clone()))
}

#[test]
fn a_test_passes_if_all_is_well_and_panics_with_the_story_if_not() {
    let below = |limit| small().always("Small", move |view| view.machines().all(|node| node.sum < limit));
    below(4).test();
    let message = panic_of(|| below(3).test());
    assert!(
        message.contains("Small is violated after 3 steps") && message.contains("sum: 1 -> 3"),
        "{message}"
    );
    assert_eq!(failure(below(3)).1.as_deref(), Some("Small"));
}

/// The test runs itself in another process, where the harness captures its output.
#[test]
fn the_notes_of_a_passing_test_reach_the_terminal() {
    const NAME: &str = "testing::exhaustive::the_notes_of_a_passing_test_reach_the_terminal";
    if std::env::var_os("IS_INNER_TEST").is_some() {
        return small().test();
    }
    let mut command = std::process::Command::new(std::env::current_exe().expect("a path"));
    command.args(["--exact", NAME]).env("IS_INNER_TEST", "1").env_remove("RUST_TEST_NOCAPTURE");
    let output = command.output().expect("the test starts");
    let notes = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success()
            && notes.contains(&format!("note in {NAME}: the cluster declares no invariant")),
        "{output:?}"
    );
}

#[test]
fn a_missing_witness_fails_without_a_trace() {
    let (text, property) =
        failure(small().sometimes("four", |view| view.machines().any(|node| node.sum == 4)));
    assert!(text.contains("unwitnessed") && property.is_none(), "{text}");
}

#[test]
fn a_search_that_a_limit_ends_fails() {
    let limits = Limits { time: Some(Duration::ZERO), ..quiet() };
    let failure = election().try_test(&limits).expect_err("the search has no end");
    assert!(
        failure.to_string().contains("incomplete (time limit)") && failure.trace().is_none(),
        "{failure}"
    );
}

#[test]
fn liveness_goals_are_checked_too() {
    let arrives = |nodes: &[&Adder]| nodes[0].sent == 0 || nodes[1].sum == 3;
    small().eventually("all arrive", arrives).test();
    let missed = || small().eventually("four", |nodes| nodes[0].sum == 4);
    assert_eq!(failure(missed()).1.as_deref(), Some("four"));

    // `only` chooses between the two checks.
    assert_eq!(missed().into_space().only("Contract").try_test(&quiet()), Ok(()));
    let wrong = || small().always("Silent", |view| view.machines().all(|node| node.sent == 0));
    assert_eq!(
        wrong().eventually("all arrive", arrives).into_space().only("all arrive").try_test(&quiet()),
        Ok(())
    );
    assert!(missed().into_space().only("four").try_test(&quiet()).is_err());
}

#[test]
fn a_cluster_in_which_nothing_happens_fails() {
    let idle = || adders().environment(|_, event| matches!(event, Event::Timer(())));
    assert_eq!(failure(idle()).1.as_deref(), Some("Declaration"));
    let fuzzed = idle().try_fuzz(b"ab").expect_err("nothing is checked");
    assert!(fuzzed.to_string().contains("no step is possible"), "{fuzzed}");
}
