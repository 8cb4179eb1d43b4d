//! Bytes are runs, and the same ones in every space.

use std::collections::BTreeSet;
use std::process::Command;

use althing::NodeId;
use althing_check::testing::{Failure, fuzz};
use althing_check::time::Window;
use althing_check::trace::Happening;
use althing_check::walk::{Kind, Walk, Weights, choices};
use althing_check::{Action, Cluster, Faults, Network, Space};
use althing_test_support::sized;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

use super::{Adder, adders, bytes, doomed, election, panic_of};

/// The first input that fails, with its failure.
fn first_failure(mut run: impl FnMut(&[u8]) -> Result<(), Failure>) -> (Vec<u8>, Failure) {
    let mut inputs = (0..1_000).map(|seed| bytes(seed, 64));
    inputs.find_map(|input| run(&input).err().map(|failure| (input, failure))).expect("some input fails")
}

fn faulty<M: althing::Machine>(cluster: Cluster<M>) -> Cluster<M> {
    let faults = Faults { crashes: 3, losses: 3, duplicates: 3, cuts: 3, late_timers: 3 };
    cluster.network(Network::InFlight).faults(faults)
}

#[test]
fn an_input_does_the_same_in_a_used_space_and_in_a_new_one() {
    let spaces: [fn() -> Space; 5] = [
        || doomed().into_space(),
        || faulty(doomed()).into_space(),
        || adders().into_space(),
        || faulty(adders()).copies(2).into_space(),
        || adders().ordered_links(3).crashes(2).into_space(),
    ];
    for (index, space) in spaces.into_iter().enumerate() {
        let (kept, mut failures, mut passes) = (space(), 0_u64, 0);
        // The story comes from a new space anyway, so only a mix of results shows that the runs are the same.
        while failures + passes < sized(4, 40) || failures.min(passes) < sized(1, 5) {
            let seed = failures + passes;
            assert!(seed < sized(40, 400), "cluster {index}: {failures} of {seed} inputs fail");
            let input = bytes(seed, 64);
            let result = kept.try_fuzz(&input);
            assert_eq!(result, space().try_fuzz(&input), "cluster {index}, seed {seed}");
            failures += u64::from(result.is_err());
            passes += u64::from(result.is_ok());
        }
    }
}

#[test]
fn a_failing_input_tells_the_same_story_in_another_process() {
    const INPUT: &str = "ALTHING_TEST_INPUT";
    if let Some(file) = std::env::var_os(INPUT) {
        return fuzz(doomed, &std::fs::read(file).expect("the input can be read"));
    }
    let kept = doomed().into_space();
    let _ = Walk::new(&kept).wander(1, 200, || false); // It numbers the values in another order.
    let (input, failure) = first_failure(|input| kept.try_fuzz(input));
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, input).expect("the input can be written");
    let output = Command::new(std::env::current_exe().expect("the tests are a program"))
        .args(["a_failing_input_tells_the_same_story_in_another_process", "--nocapture"])
        .env(INPUT, file.path())
        .output()
        .expect("the tests can run");
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && printed.contains(&failure.to_string()), "{printed}");
}

#[test]
fn each_function_gets_its_own_cluster() {
    let (input, failure) = first_failure(|input| doomed().try_fuzz(input));
    fuzz(election, &input);
    fuzz(election, &input);
    assert_eq!(panic_of(|| fuzz(doomed, &input)), failure.to_string());
}

#[test]
fn a_short_input_is_continued_at_random() {
    let failures = (0..=u8::MAX).filter(|byte| doomed().try_fuzz(&[*byte]).is_err()).take(2).count();
    assert_eq!(failures, 2);
}

#[test]
fn a_step_that_only_spends_a_fault_is_not_taken() {
    // A crash changes nothing before the first input.
    let (runs, mut runner) = (adders().crashes(1).runs(1), TestRunner::deterministic());
    let lines = (0..200).flat_map(|_| runs.new_tree(&mut runner).expect("a run").current().trace().lines);
    let inputs: Vec<_> = lines.map(|line| line.input).collect();
    assert!(inputs.len() > 50 && !inputs.contains(&Happening::Restart), "{inputs:?}");
}

#[test]
fn the_story_has_only_the_steps_that_are_needed() {
    let cluster = || {
        adders()
            .network(Network::InFlight)
            .always("Unheard", |view| view.machines().any(|node| node.sum == 0))
    };
    let mut told = 0;
    for input in (0..20).map(|seed| bytes(seed, 64)) {
        let failure = cluster().try_fuzz(&input).expect_err("both nodes hear something");
        if let Some(trace) = failure.trace().filter(|trace| trace.property == "Unheard") {
            // An input and a message for each node.
            assert_eq!(trace.lines.len(), 4, "{trace}");
            assert_eq!(panic_of(|| cluster().fuzz(&input)), trace.to_string());
            told += 1;
        }
    }
    assert!(told > 10, "{told}");
}

#[test]
fn panics_of_the_machine_and_of_the_declaration_become_stories() {
    let (_, failure) = first_failure(|input| adders().try_fuzz(input));
    let text = failure.to_string();
    assert!(text.starts_with("Contract is violated after") && text.contains("bad luck"), "{text}");

    let picky = |node: &Adder, _: &_| node.sum == 0 || panic!("no sums");
    let (_, failure) = first_failure(|input| adders().environment(picky).try_fuzz(input));
    let text = failure.to_string();
    assert!(text.starts_with("Declaration is violated after 2 steps") && text.contains("no sums"), "{text}");
}

#[test]
fn an_empty_input_judges_the_declaration_and_the_initial_state() {
    let property = |cluster: Cluster<Adder>| {
        cluster.try_fuzz(&[]).err().and_then(|failure| Some(failure.trace()?.property.clone()))
    };
    assert_eq!(property(adders().environment(|node, _| node.sent == 0).network(Network::InFlight)), None);
    assert_eq!(property(adders().always("Never", |_| false)).as_deref(), Some("Never"));
    let stranger = NodeId::new(5).expect("a node");
    assert_eq!(property(adders().first([(stranger, true)])).as_deref(), Some("Declaration"));
}

#[test]
fn inputs_reach_every_kind_of_step() {
    let runs = faulty(election()).timed(|_, _| Window::from(1)).runs(100);
    let mut runner = TestRunner::deterministic();
    let mut seen = BTreeSet::new();
    for _ in 0..50 {
        let trace = runs.new_tree(&mut runner).expect("a run").current().trace();
        seen.extend(trace.lines.iter().map(|line| match line.input {
            Happening::Event(_) => 0,
            Happening::Duplicate(_) => 1,
            Happening::Crash(_) => 2,
            Happening::Restart => 3,
            Happening::Lose(_) => 4,
            Happening::Cut(_) => 5,
            Happening::Heal => 6,
            Happening::Tick => 7,
        }));
    }
    assert_eq!(seen, (0..8).collect());
}

#[test]
fn a_walk_spends_no_choice_on_a_node_that_cannot_crash() {
    let space = adders().crashes(Faults::ENDLESS).can_crash(|node| node.next.index() == 0).into_space();
    for choice in choices(1).take(20) {
        let mut walk = Walk::new(&space);
        // Both nodes send something, so that a restart would change either.
        walk.set_weights(Weights::new(Kind::ALL.map(|kind| u8::from(kind == Kind::Input))));
        choices(2).take(12).try_for_each(|choice| walk.step(choice).map(drop)).expect("no violation");
        walk.set_weights(Weights::new(Kind::ALL.map(|kind| u8::from(kind == Kind::Restart))));
        assert_eq!(walk.step(choice), Ok(Some(Action::Restart(1, 0))));
    }
}
