//! Three voters vote once each, and a candidate wins with a quorum of votes. The quorum has a bug, which the checker finds.
//!
//! ```sh
//! cargo run -p althing-check --example voter
//! ```
//!
//! This file also works as the `main.rs` of a crate that depends on `althing` and `althing-check`.

use std::process::ExitCode;

use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox, Persistent};
use althing_check::{Cluster, Limits};

/// The bug: this rounds down to 1. A majority is `3 / 2 + 1`.
pub(crate) const QUORUM: u8 = 3 / 2;
pub(crate) const VOTERS: NodeSet = NodeSet::first(3);

/// The candidate for which a voter has voted.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Vote(Option<NodeId>);

impl Durable for Vote {
    type Write = NodeId;

    fn apply(&mut self, candidate: &NodeId) {
        self.0 = Some(*candidate);
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Message {
    Request,
    Grant,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Config {
    pub(crate) id: NodeId,
    /// The number of votes that a candidate needs.
    pub(crate) quorum: u8,
}

/// Votes once. The input `()` makes it a candidate, unless it has voted.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Voter {
    config: Config,
    vote: Persistent<Vote>,
    supporters: NodeSet,
}

impl Voter {
    pub(crate) fn has_voted(&self) -> bool {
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

pub(crate) fn winners<'a>(voters: impl Iterator<Item = &'a Voter>) -> usize {
    voters.filter(|voter| voter.has_won()).count()
}

pub(crate) fn cluster(quorum: u8) -> Cluster<Voter> {
    Cluster::<Voter>::new(VOTERS.iter().map(|id| Config { id, quorum }))
        .inputs([()])
        .crashes(1)
        .always("OneWinner", |view| winners(view.machines()) <= 1)
        .sometimes("a winner", |view| winners(view.machines()) == 1)
}

fn main() -> ExitCode {
    let findings = cluster(QUORUM).verify(&Limits::default());
    println!("{findings}");

    if findings.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
