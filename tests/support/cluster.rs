//! Machines that run in one process, for tests and benches. Messages are moved, not encoded, and arrive in order.
//!
//! The cluster only routes messages. Every other operation goes to a closure, the host, so each user decides about disks,
//! timers and outputs. The outbox and the queue are reused, so the cluster allocates nothing once they have grown.

use std::collections::VecDeque;
use std::hint::black_box;
use std::ops::Index;

use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};

/// Messages, each with its sender and receiver.
pub type InFlight<Message> = VecDeque<(NodeId, NodeId, Message)>;

/// Machines with the numbers from 0, and the messages between them.
pub struct Cluster<M: Machine> {
    /// The machines, in the order of their numbers.
    pub machines: Vec<M>,
    /// The messages that have not arrived yet, oldest first.
    pub in_flight: InFlight<M::Message>,
    configs: Vec<M::Config>,
    out: Outbox<M>,
}

impl<M: Machine> Cluster<M> {
    /// Starts machines `0..size` with empty disks, and drops their first operations.
    pub fn new(size: u8, config: impl Fn(NodeId) -> M::Config) -> Self {
        let mut cluster = Self {
            machines: Vec::new(),
            in_flight: VecDeque::new(),
            configs: Vec::new(),
            out: Outbox::new(),
        };
        NodeSet::first(size).iter().for_each(|id| cluster.add(config(id)));
        cluster
    }

    /// Starts one more machine in the same way.
    pub fn add(&mut self, config: M::Config) {
        self.machines.push(M::restart(config.clone(), Default::default(), &mut Outbox::new()));
        self.configs.push(config);
    }

    /// Crashes a machine and restarts it from this disk. Returns its first operations, which are not performed.
    pub fn restart(&mut self, id: usize, disk: M::Durable) -> Outbox<M> {
        let mut out = Outbox::new();
        self.machines[id] = M::restart(self.configs[id].clone(), disk, &mut out);
        out
    }

    /// The number of machines.
    pub fn size(&self) -> usize {
        self.machines.len()
    }

    /// Hands an event to a machine, and queues its messages. `host` gets the other operations.
    pub fn step(&mut self, id: usize, event: Event<M>, host: impl FnMut(Op<M>)) {
        self.machines[id].step(event, &mut self.out);
        route(node(id as u8), self.out.drain(), &mut self.in_flight, host);
    }

    /// Like [`step`](Self::step), but with [`Outbox::drain_grouped`].
    pub fn step_grouped(&mut self, id: usize, event: Event<M>, host: impl FnMut(Op<M>)) {
        self.machines[id].step(event, &mut self.out);
        route(node(id as u8), self.out.drain_grouped(), &mut self.in_flight, host);
    }

    /// The next message, as an event for its receiver.
    pub fn next_message(&mut self) -> Option<(usize, Event<M>)> {
        let (from, to, message) = self.in_flight.pop_front()?;
        Some((to.index(), Event::Message { from, message }))
    }

    /// Hands an event to a machine, and delivers messages until there are none. Returns how many there were.
    pub fn run(&mut self, id: usize, event: Event<M>, mut host: impl FnMut(Op<M>)) -> u64 {
        self.step(id, event, &mut host);
        let mut messages = 0;
        while let Some((to, event)) = self.next_message() {
            self.step(to, event, &mut host);
            messages += 1;
        }
        messages
    }
}

impl<M: Machine> Index<usize> for Cluster<M> {
    type Output = M;

    fn index(&self, id: usize) -> &M {
        &self.machines[id]
    }
}

/// Queues the messages among a machine's operations, and passes the others to `host`.
pub fn route<M: Machine>(
    from: NodeId,
    ops: impl Iterator<Item = Op<M>>,
    in_flight: &mut InFlight<M::Message>,
    mut host: impl FnMut(Op<M>),
) {
    for op in ops {
        match op {
            Op::Send { to, message } => in_flight.push_back((from, to, message)),
            Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => host(op),
        }
    }
}

/// A host without a disk or timers. It keeps the compiler from optimising the writes away.
pub fn on_output<M: Machine>(mut handle: impl FnMut(M::Output)) -> impl FnMut(Op<M>) {
    move |op| match op {
        Op::Output(output) => handle(output),
        Op::Write(write) => drop(black_box(write)),
        Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => {}
    }
}

/// Drops a value that the compiler must still compute.
pub fn consume<T>(value: T) {
    black_box(value);
}

/// The node with this number.
#[inline]
pub fn node(number: u8) -> NodeId {
    NodeId::new(number).expect("node numbers in tests are below 128")
}

/// The set of the nodes with these numbers.
pub fn nodes(numbers: &[u8]) -> NodeSet {
    numbers.iter().map(|&number| node(number)).collect()
}
