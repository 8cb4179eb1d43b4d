//! The first example in `docs/checking/check-your-own.md`. Stateright searches it as a `Cluster` and as a plain model.

use std::collections::BTreeMap;

use althing::{Durable, Event, Machine, NodeId, NodeSet, Op, Outbox, Persistent};
use althing_check::{Cluster, Limits};
use althing_stateright::check::{Failure, search, walk};
use althing_stateright::system::{Scenario, System};
use stateright::Property;

const VOTERS: NodeSet = NodeSet::first(3);

/// The candidate for which a voter has voted.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Vote(Option<NodeId>);

impl Durable for Vote {
    type Write = NodeId;

    fn apply(&mut self, candidate: &NodeId) {
        self.0 = Some(*candidate);
    }
}

/// The plain model needs `Ord`, because it keeps the messages in flight sorted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Message {
    Request,
    Grant,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Config {
    id: NodeId,
    /// The number of votes that a candidate needs.
    quorum: u8,
}

/// Votes once. The input `()` makes it a candidate, unless it has voted.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Voter {
    config: Config,
    vote: Persistent<Vote>,
    supporters: NodeSet,
}

impl Voter {
    fn has_voted(&self) -> bool {
        self.vote.0.is_some()
    }

    fn has_won(&self) -> bool {
        self.supporters.len() >= self.config.quorum
    }
}

impl Machine for Voter {
    type Config = Config;
    type Durable = Vote;
    type Input = ();
    type Message = Message;
    type Timer = ();
    type Output = ();

    fn restart(config: Config, disk: Vote, _: &mut Outbox<Self>) -> Self {
        Self { config, vote: Persistent::restored(disk), supporters: NodeSet::EMPTY }
    }

    fn durable(&self) -> Vote {
        *self.vote
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let id = self.config.id;
        match event {
            Event::Input(()) if !self.has_voted() => {
                self.vote.record(id, out);
                self.supporters = NodeSet::only(id);
                for peer in VOTERS.without(id) {
                    out.send(peer, Message::Request);
                }
            }
            Event::Message { from, message: Message::Request } if !self.has_voted() => {
                self.vote.record(from, out);
                out.send(from, Message::Grant);
            }
            Event::Message { from, message: Message::Grant } => {
                self.supporters = self.supporters.with(from);
            }
            Event::Input(()) | Event::Message { message: Message::Request, .. } | Event::Timer(()) => {}
        }
    }
}

fn winners<'a>(voters: impl Iterator<Item = &'a Voter>) -> usize {
    voters.filter(|voter| voter.has_won()).count()
}

fn cluster(quorum: u8) -> Cluster<Voter> {
    Cluster::<Voter>::new(VOTERS.iter().map(|id| Config { id, quorum }))
        .inputs([()])
        .crashes(1)
        .always("OneWinner", |view| winners(view.machines()) <= 1)
        .sometimes("a winner", |view| winners(view.machines()) == 1)
}

#[test]
fn the_guide_shows_the_counterexample_and_its_cure() {
    let story = cluster(3 / 2).try_test(&crate::quiet()).unwrap_err().to_string();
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
