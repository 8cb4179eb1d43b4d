//! Mutual exclusion by timestamped requests (Ricart and Agrawala, 1981).
//!
//! A node enters its critical section when all others have replied to its request. A node defers its reply
//! while its own request has priority: the lower sequence number wins, and the lower node number breaks a
//! tie. Channels are reliable but need not be ordered, and no node crashes.

use althing::{Event, Machine, NodeId, NodeSet, Outbox};
use althing_check::{Cluster, Network};

use super::violated;

const NODES: NodeSet = NodeSet::first(3);

/// What a node does with a request that has the same sequence number as its own.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Tie {
    LowerNodeWins,
    BothReply,
    BothDefer,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Input {
    Acquire,
    Release,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Message {
    Request { sequence: u32 },
    Reply,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Process {
    id: NodeId,
    tie: Tie,
    highest_sequence: u32,
    /// The sequence number of this node's request, until it leaves the critical section.
    request: Option<u32>,
    awaited: NodeSet,
    deferred: NodeSet,
}

impl Process {
    fn is_inside(&self) -> bool {
        self.request.is_some() && self.awaited.is_empty()
    }

    fn has_priority(&self, sequence: u32, peer: NodeId) -> bool {
        self.request.is_some_and(|own| match self.tie {
            Tie::LowerNodeWins => (own, self.id) < (sequence, peer),
            Tie::BothReply => own < sequence,
            Tie::BothDefer => own <= sequence,
        })
    }
}

impl Machine for Process {
    type Config = (NodeId, Tie);
    type Durable = ();
    type Input = Input;
    type Message = Message;
    type Timer = ();
    type Output = ();

    fn restart((id, tie): Self::Config, (): (), _: &mut Outbox<Self>) -> Self {
        Self {
            id,
            tie,
            highest_sequence: 0,
            request: None,
            awaited: NodeSet::EMPTY,
            deferred: NodeSet::EMPTY,
        }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input(Input::Acquire) if self.request.is_none() => {
                let sequence = self.highest_sequence + 1;
                self.request = Some(sequence);
                self.awaited = NODES.without(self.id);
                for peer in self.awaited {
                    out.send(peer, Message::Request { sequence });
                }
            }
            Event::Input(Input::Release) if self.is_inside() => {
                self.request = None;
                for peer in std::mem::take(&mut self.deferred) {
                    out.send(peer, Message::Reply);
                }
            }
            Event::Message { from, message: Message::Request { sequence } } => {
                self.highest_sequence = self.highest_sequence.max(sequence);
                if self.has_priority(sequence, from) {
                    self.deferred = self.deferred.with(from);
                } else {
                    out.send(from, Message::Reply);
                }
            }
            Event::Message { from, message: Message::Reply } => self.awaited = self.awaited.without(from),
            Event::Input(Input::Acquire | Input::Release) | Event::Timer(()) => {}
        }
    }
}

fn cluster(tie: Tie) -> Cluster<Process> {
    Cluster::<Process>::new(NODES.iter().map(|id| (id, tie)))
        .network(Network::InFlight)
        .inputs([Input::Acquire, Input::Release])
        .budget("requests", 2, |event| *event == Event::Input(Input::Acquire))
        .always("MutualExclusion", |view| view.machines().filter(|process| process.is_inside()).count() <= 1)
        // Nodes may rightly wait for the application to release the lock.
        .deadlock_free(|view| {
            view.machines().any(Process::is_inside)
                || view.machines().all(|process| process.request.is_none())
        })
        .sometimes("the holder has deferred a request", |view| {
            view.machines().any(|process| process.is_inside() && !process.deferred.is_empty())
        })
}

#[test]
fn the_lock_is_exclusive_and_free_of_deadlock() {
    let findings = cluster(Tie::LowerNodeWins).verify(&crate::quiet());
    assert!(findings.is_ok(), "{findings}");
}

#[test]
fn replying_in_a_tie_lets_two_nodes_enter() {
    let findings = cluster(Tie::BothReply).verify(&crate::quiet());
    assert_eq!(violated(&findings), ["MutualExclusion"], "{findings}");
}

#[test]
fn deferring_in_a_tie_deadlocks() {
    let findings = cluster(Tie::BothDefer).verify(&crate::quiet());
    assert_eq!(violated(&findings), ["NoDeadlock"], "{findings}");
}

/// A request needs a reply from every node, so the algorithm tolerates no crash.
#[test]
fn a_node_that_stays_down_blocks_the_others() {
    let findings = cluster(Tie::LowerNodeWins).may_stay_down(1, NODES).verify(&crate::quiet());
    assert_eq!(violated(&findings), ["NoDeadlock"], "{findings}");
}
