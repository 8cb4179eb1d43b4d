//! The election, with forged pre-votes, refused votes and replies to heartbeats.

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};

use althing::raft::election::{Ballot, Config, Election, Input, Message, Rules, Term, Timer};
use althing::{NodeId, NodeSet, Op};
use stateright::Property;

use crate::election::{self, History, Servers};
use crate::system::{Envelope, Scenario, System};

/// [`Servers`] on a network that forges pre-votes and their replies, refused votes, and replies to heartbeats.
#[derive(Clone, Debug)]
pub struct ForgingServers<R> {
    servers: Servers<R>,
    forged: Vec<Envelope<Message<()>>>,
}

impl<R: Rules> ForgingServers<R> {
    /// Builds a system of these servers, with [this module's faults](super).
    pub fn system(servers: Servers<R>) -> System<Self> {
        let ids = NodeSet::first(servers.count);
        let mut forged = Vec::new();

        for message in harmless_messages(&servers) {
            for from in ids {
                for to in ids.without(from) {
                    forged.push(Envelope::new(from, to, message));
                }
            }
        }

        super::with_all_faults(Self { servers, forged })
    }
}

/// These messages affect when an election starts and when a leader steps down, but they never count as votes.
fn harmless_messages<R>(servers: &Servers<R>) -> Vec<Message<()>> {
    let last_term = servers.last_term.get();
    let mut messages = Vec::new();

    for term in (1..=last_term).map(Term::new) {
        messages.push(Message::VoteReply { term, granted: false });
        messages.push(Message::HeartbeatReply { term });
    }
    if servers.is_basic {
        return messages;
    }

    // Nobody starts an election in the last term, so in that term a pre-vote can only be refused.
    for term in (0..last_term).map(Term::new) {
        messages.push(Message::PreVote { term, credential: () });
        messages.push(Message::PreVoteReply { term, granted: true });
    }
    for term in (0..=last_term).map(Term::new) {
        messages.push(Message::PreVoteReply { term, granted: false });
    }
    messages
}

impl<R: Rules> Scenario for ForgingServers<R> {
    type Node = Election<(), R>;
    type History = History;

    fn forged(&self) -> &[Envelope<Message<()>>] {
        &self.forged
    }

    fn counts_crashes(&self) -> bool {
        false
    }

    /// The states are finite at every size, and the user of the program chooses that size.
    fn max_states(&self) -> usize {
        usize::MAX
    }

    // The rest is the same as in `Servers`.

    fn properties() -> Vec<Property<System<Self>>> {
        election::properties::<Self, R>()
    }

    fn observe_op(history: &mut History, id: NodeId, op: &Op<Self::Node>, disk: &Ballot) {
        Servers::observe_op(history, id, op, disk);
    }

    fn describe(history: &History) -> String {
        Servers::<R>::describe(history)
    }

    fn configs(&self) -> BTreeMap<NodeId, Config<(), R>> {
        self.servers.configs()
    }

    fn inputs(&self, server: &Self::Node) -> Vec<Input<()>> {
        self.servers.inputs(server)
    }

    fn timeouts(&self, server: &Self::Node, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        self.servers.timeouts(server, armed)
    }
}

impl<R> Borrow<Servers<R>> for ForgingServers<R> {
    fn borrow(&self) -> &Servers<R> {
        &self.servers
    }
}
