//! Uniform reliable broadcast by majority acknowledgement (Cachin, Guerraoui and Rodrigues, 2011,
//! *Introduction to Reliable and Secure Distributed Programming*).
//!
//! Each node relays the message when it first sees it, and delivers it once a majority has relayed it. A
//! minority may crash and never restart. Every majority contains a correct node, whose relay reaches all
//! others.

use althing::observe::{History, Step};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use althing_check::{Cluster, View};

use super::violated;

const NODES: NodeSet = NodeSet::first(3);
const MAJORITY: u8 = NODES.len() / 2 + 1;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Broadcast;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Relay;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Deliver;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Config {
    id: NodeId,
    /// How many nodes must have relayed the message before this one delivers it.
    quorum: u8,
}

/// Takes part in the broadcast of a single message.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Process {
    config: Config,
    /// The nodes that are known to have relayed the message, including this one.
    relayers: NodeSet,
    has_delivered: bool,
}

impl Machine for Process {
    type Config = Config;
    type Durable = ();
    type Input = Broadcast;
    type Message = Relay;
    type Timer = ();
    type Output = Deliver;

    fn restart(config: Config, (): (), _: &mut Outbox<Self>) -> Self {
        Self { config, relayers: NodeSet::EMPTY, has_delivered: false }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input(Broadcast) => {}
            Event::Message { from, message: Relay } => self.relayers = self.relayers.with(from),
            Event::Timer(()) => return,
        }

        // A node must not send to itself, so it counts its own relay at once.
        let id = self.config.id;
        if !self.relayers.contains(id) {
            self.relayers = self.relayers.with(id);
            for peer in NODES.without(id) {
                out.send(peer, Relay);
            }
        }

        if !self.has_delivered && self.relayers.len() >= self.config.quorum {
            self.has_delivered = true;
            out.output(Deliver);
        }
    }
}

/// The nodes that have delivered the message, including those that have crashed since.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Deliveries(NodeSet);

impl History<Process> for Deliveries {
    fn observe(&mut self, step: &Step<'_, Process>) {
        if step.performed.contains(&Op::Output(Deliver)) {
            self.0 = self.0.with(step.node);
        }
    }
}

/// If any node has delivered the message, even one that has crashed, then every correct node has.
fn uniform_agreement(view: &View<'_, Process, Deliveries>) -> bool {
    view.history().0.is_empty() || view.running().all(|process| process.has_delivered)
}

fn cluster(quorum: u8) -> Cluster<Process, Deliveries> {
    Cluster::<Process, Deliveries>::new(NODES.iter().map(|id| Config { id, quorum }))
        .inputs([Broadcast])
        // The book's links may lose the messages of a sender that crashes. Ordered links do so too, but
        // `Network::InFlight` does not. The order adds no guarantee, because each link carries one message.
        .ordered_links(1)
        .may_stay_down(NODES.len() - MAJORITY, NODES)
        // Agreement is only eventual, but goals see no history. So it is checked at rest.
        .deadlock_free(uniform_agreement)
        .each_step("NoDuplication", |step| {
            !step.before.has_delivered || !step.performed.contains(&Op::Output(Deliver))
        })
        .eventually("EveryRelayIsDelivered", |running| {
            let has_relayed = running.iter().any(|process| !process.relayers.is_empty());
            !has_relayed || running.iter().all(|process| process.has_delivered)
        })
        .sometimes("a node delivers and then crashes", |view| {
            view.history().0 == NODES && view.running().count() == 2
        })
}

#[test]
fn waiting_for_a_majority_gives_uniform_agreement() {
    let findings = cluster(MAJORITY).verify(&crate::quiet());
    assert!(findings.is_ok(), "{findings}");
}

/// The sender delivers and crashes, and its messages are lost.
#[test]
fn delivering_before_a_majority_has_relayed_breaks_uniform_agreement() {
    let findings = cluster(MAJORITY - 1).verify(&crate::quiet());
    assert_eq!(violated(&findings), ["NoDeadlock"], "{findings}");
}
