//! A cluster as a test, as a fuzz target and as a strategy for proptest.

mod exhaustive;
mod fuzz;
mod runs;

use std::panic::{AssertUnwindSafe, catch_unwind};

use althing::raft::election::{Config, Election};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox};
use althing_check::Cluster;
use althing_check::walk::choices;

/// Three servers that can elect leaders for ever.
fn election() -> Cluster<Election> {
    let nodes = NodeSet::first(3);
    Cluster::new(
        nodes.iter().map(|id| Config::new(id, nodes).expect("the server is a voter").with_pre_vote(false)),
    )
}

/// The same with an invariant that only some runs violate.
fn doomed() -> Cluster<Election> {
    let is_late = |node: &Election| node.is_leader() && node.term().get() == 6;
    election().always("NoLateLeader", move |view| !view.machines().any(is_late))
}

/// On each input, it sends the next two numbers to the next node. It adds up those that it gets, and panics at 13.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Adder {
    next: NodeId,
    sent: u32,
    sum: u32,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct NoDisk;

impl Durable for NoDisk {
    type Write = ();

    fn apply(&mut self, (): &()) {}
}

impl Machine for Adder {
    type Config = NodeId;
    type Durable = NoDisk;
    type Input = bool;
    type Message = u32;
    type Timer = ();
    type Output = ();

    fn restart(next: NodeId, _: NoDisk, _: &mut Outbox<Self>) -> Self {
        Self { next, sent: 0, sum: 0 }
    }

    fn durable(&self) -> NoDisk {
        NoDisk
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            // The order of the two differs, so that their numbers in a space depend on its past.
            Event::Input(is_ascending) => {
                let [a, b] = if is_ascending { [1, 2] } else { [2, 1] }.map(|more| self.sent + more);
                out.send(self.next, a);
                out.send(self.next, b);
                self.sent += 2;
            }
            Event::Message { message, .. } => self.sum += message,
            Event::Timer(()) => {}
        }
        assert_ne!(self.sum, 13, "bad luck");
    }
}

fn adders() -> Cluster<Adder> {
    Cluster::new([1, 0].map(|next| NodeId::new(next).expect("a node"))).inputs([false, true])
}

/// Random bytes for this many steps.
fn bytes(seed: u64, steps: usize) -> Vec<u8> {
    choices(seed).take(2 * steps).map(|choice| choice as u8).collect()
}

/// The message of the panic.
#[track_caller]
fn panic_of(run: impl FnOnce()) -> String {
    let panic = catch_unwind(AssertUnwindSafe(run)).expect_err("it must panic");
    *panic.downcast().expect("the message is a string")
}
