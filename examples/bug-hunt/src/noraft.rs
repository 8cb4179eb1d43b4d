//! `noraft` is a Raft without I/O. Once faults have ended, a group that has a majority must elect a leader.

use std::collections::BTreeSet;

use althing::outbox::Writes;
use althing::{Event, NodeSet, Outbox};
use althing_check::foreign::{Adapter, Latest, Replayed};
use althing_check::{Cluster, Faults, Network};
use noraft::{Action, ClusterConfig, Log, LogEntries, LogEntry, LogPosition, Message, NodeId, Term};

/// The first three are the initial members.
const SERVERS: NodeSet = NodeSet::first(4);
const MEMBERS: u64 = 3;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Server(u64);

type Node = Replayed<Server>;

/// The term, the vote and the log.
type Stored = (Term, Option<NodeId>, Log);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Input {
    Command,
    /// Adds this server to the members, or removes it.
    Toggle(u64),
}

/// The crate has one timeout, which is shorter for a leader.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    Election,
    Heartbeat,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct View {
    leads: bool,
    term: u64,
    last_index: u64,
    /// The old and the new voters. The second set is empty unless the members are changing.
    voters: [BTreeSet<u64>; 2],
}

impl Adapter for Server {
    type Node = noraft::Node;
    type View = View;
    type Disk = Latest<Option<Stored>>;
    type Input = Input;
    type Message = Message;
    type Timer = Timer;
    type Output = ();

    fn start(&self, disk: &Self::Disk, out: &mut Outbox<Node>) -> noraft::Node {
        let id = NodeId::new(self.0);
        let mut node = match disk.0.clone() {
            Some((term, vote, log)) => noraft::Node::restart(id, term, vote, log),
            None if self.0 < MEMBERS => noraft::Node::restart(id, Term::ZERO, None, initial_log()),
            None => noraft::Node::start(id),
        };
        perform_actions(&mut node, out);
        node
    }

    fn step(&self, node: &mut noraft::Node, event: Event<Node>, out: &mut Outbox<Node>) {
        let before = stored(node);
        match event {
            Event::Timer(_) => node.handle_election_timeout(),
            Event::Message { message, .. } => node.handle_message(&message).unwrap(),
            Event::Input(Input::Command) => _ = node.propose_command(),
            Event::Input(Input::Toggle(server)) => {
                let server = [NodeId::new(server)];
                let joint = match node.config().voters.contains(&server[0]) {
                    true => node.config().to_joint_consensus(&[], &server),
                    false => node.config().to_joint_consensus(&server, &[]),
                };
                if !joint.new_voters.is_empty() {
                    node.propose_config(joint);
                }
            }
        }
        if stored(node) != before {
            out.write(Some(stored(node)));
        }
        perform_actions(node, out);
    }

    fn view(&self, node: &noraft::Node) -> View {
        let ClusterConfig { voters, new_voters, .. } = node.config();
        View {
            leads: node.role().is_leader(),
            term: node.current_term().get(),
            last_index: node.log().last_position().index.get(),
            voters: [voters, new_voters].map(|set| set.iter().map(|id| id.get()).collect()),
        }
    }
}

fn initial_log() -> Log {
    let mut members = ClusterConfig::new();
    members.voters.extend((0..MEMBERS).map(NodeId::new));
    Log::new(
        ClusterConfig::new(),
        LogEntries::from_iter(LogPosition::ZERO, [LogEntry::ClusterConfig(members)]),
    )
}

fn stored(node: &noraft::Node) -> Stored {
    (node.current_term(), node.voted_for(), node.log().clone())
}

/// Leaves out the actions that save something, because `step` writes the whole state.
fn perform_actions(node: &mut noraft::Node, out: &mut Outbox<Node>) {
    let ours = |id: NodeId| althing::NodeId::new(id.get() as u8).unwrap();
    while let Some(action) = node.actions_mut().next() {
        match action {
            Action::SetElectionTimeout if node.role().is_leader() => {
                out.disarm(Timer::Election);
                out.arm(Timer::Heartbeat);
            }
            Action::SetElectionTimeout => {
                out.disarm(Timer::Heartbeat);
                out.arm(Timer::Election);
            }
            Action::BroadcastMessage(message) => {
                node.peers().for_each(|peer| out.send(ours(peer), message.clone()))
            }
            Action::SendMessage(peer, message) => out.send(ours(peer), message),
            _ => {}
        }
    }
}

/// Nobody can expect a leader if the running servers are no majority of some set of voters.
fn has_leader_or_no_majority(running: &[&Node]) -> bool {
    let lacks_majority = |voters: &BTreeSet<u64>| {
        let up = running.iter().filter(|node| voters.contains(&node.config().0)).count();
        !voters.is_empty() && 2 * up <= voters.len()
    };
    running.iter().map(|node| node.view()).any(|view| view.leads || view.voters.iter().any(lacks_majority))
}

pub fn cluster() -> Cluster<Node> {
    let ids = || SERVERS.iter().map(|id| u64::from(id.get()));
    Cluster::foreign(ids().map(Server))
        .network(Network::InFlight)
        .faults(Faults { crashes: 2, losses: 10, duplicates: 2, ..Faults::default() })
        .inputs(ids().map(Input::Toggle).chain([Input::Command]))
        .environment(|node, event| !matches!(event, Event::Input(_)) || node.view().leads)
        .budget("timeouts", 12, |event| matches!(event, Event::Timer(_)))
        .budget("commands", 3, |event| matches!(event, Event::Input(Input::Command)))
        .budget("changes", 3, |event| matches!(event, Event::Input(Input::Toggle(_))))
        .eventually("Leader", has_leader_or_no_majority)
        .may_stay_down(1, SERVERS)
}
