//! Termination detection for diffusing computations (Dijkstra and Scholten, 1980).
//!
//! Every message of work is answered by one signal. A node withholds the signal for the message that engaged
//! it until it is idle and all its own messages are answered. So the engaged nodes form a tree, and the
//! computation has terminated when the root disengages. Channels are reliable but need not be ordered, and no
//! node crashes.

use althing::{Event, Machine, NodeId, NodeSet, Outbox};
use althing_check::{Cluster, Network, View};

use super::violated;

const NODES: NodeSet = NodeSet::first(3);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Input {
    SendWork(NodeId),
    BecomeIdle,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Message {
    Work,
    Signal,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Config {
    id: NodeId,
    /// Without this, an idle node leaves the tree although it still has children. That is the bug.
    waits_for_children: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Process {
    config: Config,
    is_active: bool,
    /// The sender of the message that engaged this node. The root never has a parent.
    parent: Option<NodeId>,
    /// How many of this node's messages still await their signal.
    deficit: u8,
}

impl Process {
    fn is_root(&self) -> bool {
        self.config.id.index() == 0
    }

    fn has_detected_termination(&self) -> bool {
        self.is_root() && !self.is_active && self.deficit == 0
    }

    fn accepts(&self, input: Input) -> bool {
        match input {
            Input::SendWork(to) => self.is_active && to != self.config.id,
            Input::BecomeIdle => self.is_active,
        }
    }
}

impl Machine for Process {
    type Config = Config;
    type Durable = ();
    type Input = Input;
    type Message = Message;
    type Timer = ();
    type Output = ();

    fn restart(config: Config, (): (), _: &mut Outbox<Self>) -> Self {
        Self { config, is_active: config.id.index() == 0, parent: None, deficit: 0 }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input(input) if !self.accepts(input) => {}
            Event::Input(Input::SendWork(to)) => {
                self.deficit += 1;
                out.send(to, Message::Work);
            }
            Event::Input(Input::BecomeIdle) => self.is_active = false,
            Event::Message { from, message: Message::Work } => {
                self.is_active = true;
                match self.parent {
                    Some(_) => out.send(from, Message::Signal),
                    None => self.parent = Some(from),
                }
            }
            Event::Message { message: Message::Signal, .. } => self.deficit -= 1,
            Event::Timer(()) => {}
        }

        if !self.is_active
            && (self.deficit == 0 || !self.config.waits_for_children)
            && let Some(parent) = self.parent.take()
        {
            out.send(parent, Message::Signal);
        }
    }
}

fn is_detected(view: &View<'_, Process, ()>) -> bool {
    view.machines().any(Process::has_detected_termination)
}

fn cluster(waits_for_children: bool) -> Cluster<Process> {
    Cluster::<Process>::new(NODES.iter().map(|id| Config { id, waits_for_children }))
        .network(Network::InFlight)
        // As in the paper, no edge leads to the root.
        .inputs(NODES.iter().skip(1).map(Input::SendWork).chain([Input::BecomeIdle]))
        .budget("work", 4, |event| matches!(event, Event::Input(Input::SendWork(_))))
        // An input spends its budget even if the node ignores it.
        .environment(|process, event| matches!(event, Event::Input(input) if process.accepts(*input)))
        // Work in flight is covered too, because it makes its receiver active in a later state.
        .always("NoEarlyDetection", |view| {
            !is_detected(view) || view.machines().all(|process| !process.is_active)
        })
        .deadlock_free(|view| is_detected(view) || view.machines().any(|process| process.is_active))
        .sometimes("termination is detected", |view| is_detected(view))
        .sometimes("four equal signals are in flight", |scene| {
            let signals = scene.messages().filter(|message| **message == Message::Signal);
            let first = scene.network().next();
            signals.count() == 4 && scene.network().all(|message| Some(message) == first)
        })
}

#[test]
fn the_root_detects_termination_and_never_too_early() {
    let findings = cluster(true).verify(&crate::quiet());
    assert!(findings.is_ok(), "{findings}");
}

#[test]
fn signalling_the_parent_before_the_children_have_finished_detects_too_early() {
    let findings = cluster(false).verify(&crate::quiet());
    assert_eq!(violated(&findings), ["NoEarlyDetection"], "{findings}");
}
