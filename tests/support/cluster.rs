//! Machines that run in one process. Messages are moved, not encoded, and there is no disk.

use std::collections::VecDeque;
use std::hint::black_box;

use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};

pub(crate) struct Cluster<M: Machine> {
    pub(crate) machines: Vec<M>,
    /// Messages, each with its sender and receiver.
    in_flight: VecDeque<(NodeId, NodeId, M::Message)>,
    out: Outbox<M>,
}

impl<M: Machine> Cluster<M> {
    /// Starts a machine for each of these nodes.
    pub(crate) fn new(nodes: u8, mut start: impl FnMut(NodeId, &mut Outbox<M>) -> M) -> Self {
        let mut out = Outbox::new();
        let machines = NodeSet::first(nodes).iter().map(|id| start(id, &mut out)).collect();
        out.drain().for_each(drop);
        Self { machines, in_flight: VecDeque::new(), out }
    }

    /// Hands an event to a machine. `host` gets its outputs.
    pub(crate) fn step(&mut self, id: usize, event: Event<M>, mut host: impl FnMut(M::Output)) {
        self.machines[id].step(event, &mut self.out);
        let from = NodeId::new(id as u8).expect("there are few machines");
        for op in self.out.drain() {
            match op {
                Op::Send { to, message } => self.in_flight.push_back((from, to, message)),
                Op::Output(output) => host(output),
                Op::Write(write) => drop(black_box(write)),
                Op::Sync | Op::Arm(_) | Op::Disarm(_) => {}
            }
        }
    }

    /// The next message, as an event for its receiver.
    pub(crate) fn next_message(&mut self) -> Option<(usize, Event<M>)> {
        let (from, to, message) = self.in_flight.pop_front()?;
        Some((to.index(), Event::Message { from, message }))
    }
}
