//! The first example in `docs/checking/check-your-own.md`. Stateright searches it as a `Cluster` and as a plain model.

#[expect(dead_code, reason = "the tests do not call `main`")]
#[path = "../../crates/check/examples/voter.rs"]
mod example;

use std::collections::BTreeMap;

use althing::{NodeId, Op};
use althing_check::Limits;
use althing_stateright::check::{Failure, search, walk};
use althing_stateright::system::{Scenario, System};
use stateright::Property;

use example::{Config, QUORUM, VOTERS, Vote, Voter, cluster, winners};

#[test]
fn the_guide_shows_the_counterexample_and_its_cure() {
    let story = cluster(QUORUM).verify(&Limits::default()).to_string();
    let guide = include_str!("../../docs/checking/check-your-own.md");
    let (_, shown) = guide.split_once("```text\n").unwrap();
    let (shown, _) = shown.split_once("```").unwrap();
    assert!(shown.split("...\n").all(|part| story.contains(part.trim_end())), "{story}");

    cluster(3 / 2 + 1).test();
}

#[test]
fn stateright_searches_the_cluster() {
    let findings = cluster(2).into_space().verify_by_stateright(&Limits::default());
    assert!(findings.is_ok(), "{findings}");
}

struct Voters {
    quorum: u8,
}

impl Scenario for Voters {
    type Node = Voter;
    type History = ();

    fn configs(&self) -> BTreeMap<NodeId, Config> {
        VOTERS.iter().map(|id| (id, Config { id, quorum: self.quorum })).collect()
    }

    fn inputs(&self, voter: &Voter) -> Vec<()> {
        if voter.has_voted() { vec![] } else { vec![()] }
    }

    fn properties() -> Vec<Property<System<Self>>> {
        vec![
            Property::<System<Self>>::always("OneWinner", |_, state| winners(state.machines()) <= 1),
            Property::<System<Self>>::sometimes("a winner", |_, state| winners(state.machines()) == 1),
        ]
    }

    fn observe_op(_history: &mut (), _id: NodeId, _op: &Op<Voter>, _disk: &Vote) {}
}

fn system(quorum: u8) -> System<Voters> {
    System { scenario: Voters { quorum }, max_crashes: 1, max_timeouts: None, duplicates: true }
}

#[test]
fn stateright_searches_the_plain_model() {
    if let Err(failure) = search(system(2)) {
        panic!("{failure}");
    }
}

#[test]
fn both_ways_catch_a_quorum_that_is_no_majority() {
    let findings = cluster(1).into_space().verify_by_stateright(&Limits::default());
    assert!(!findings.is_ok());
    assert!(findings.to_string().contains("OneWinner is violated"), "{findings}");

    assert!(matches!(search(system(1)), Err(Failure::Violated { property: "OneWinner", .. })));
}

#[test]
fn a_walk_catches_that_quorum_too() {
    let mut runs = (0..=u8::MAX).map(|byte| [byte; 40]);
    assert!(runs.clone().all(|bytes| walk(&system(2), &bytes).is_ok()));
    assert!(runs.any(|bytes| walk(&system(1), &bytes).is_err()));
}
