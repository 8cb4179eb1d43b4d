//! Participants in one process, and the host that they share.

use althing::paxos::{Acceptor, Ballot, Config, Message, Participant, Proposal, Timer};
use althing::{Durable, Event, NodeSet, Op};
use althing_test_support::cluster::{Cluster, node};

pub(crate) fn ballot(round: u64, number: u8) -> Ballot {
    Ballot { round, node: node(number) }
}

/// Participants, with their disks and all messages that have not arrived.
pub(crate) struct Group<P: Proposal> {
    pub(crate) nodes: Cluster<Participant<P>>,
    pub(crate) disks: Vec<Acceptor<P::Value>>,
    /// Who was told what, with the number of the request.
    pub(crate) answers: Vec<(usize, u64, P::Answer)>,
    /// Whose timer runs.
    pub(crate) armed: NodeSet,
}

impl<P: Proposal> Group<P> {
    pub(crate) fn new(size: u8) -> Self {
        Self {
            nodes: Cluster::new(size, |id| Config::new(id, NodeSet::first(size)).expect("it is a member")),
            disks: vec![Acceptor::default(); size.into()],
            answers: Vec::new(),
            armed: NodeSet::EMPTY,
        }
    }

    pub(crate) fn step(&mut self, id: usize, event: Event<Participant<P>>) {
        let from = self.nodes[id].id();
        if event == Event::Timer(Timer) {
            self.armed = self.armed.without(from);
        }
        self.nodes.step(id, event, |op| match op {
            Op::Write(write) => self.disks[id].apply(&write),
            Op::Arm(Timer) => self.armed = self.armed.with(from),
            Op::Disarm(Timer) => self.armed = self.armed.without(from),
            Op::Output((request, answer)) => self.answers.push((id, request, answer)),
            Op::Sync | Op::Send { .. } => {}
        });
    }

    pub(crate) fn ask(&mut self, id: usize, request: u64, proposal: P) {
        self.step(id, Event::Input((request, proposal)));
    }

    /// A message arrives.
    pub(crate) fn hear(&mut self, id: usize, from: u8, message: Message<P::Value>) {
        self.step(id, Event::Message { from: node(from), message });
    }

    /// The participant crashes, and restarts from its disk.
    pub(crate) fn crash(&mut self, id: usize) {
        assert!(self.nodes.restart(id, self.disks[id].clone()).is_empty());
        self.armed = self.armed.without(node(id as u8));
    }

    /// All messages arrive, in order.
    pub(crate) fn deliver(&mut self) {
        while let Some((to, event)) = self.nodes.next_message() {
            self.step(to, event);
        }
    }

    /// What this participant has sent since the last call.
    pub(crate) fn sent(&mut self) -> Vec<(u8, Message<P::Value>)> {
        self.nodes.in_flight.drain(..).map(|(_, to, message)| (to.get() as u8, message)).collect()
    }
}
