//! `cola`: replicas edit a text. Their edits are repeated and reordered, which `cola` allows.

use std::collections::BTreeSet;

use althing::{Event, NodeId, NodeSet, Outbox};
use althing_check::foreign::{Adapter, Opaque, Replayed};
use althing_check::{Cluster, Faults, Network};
use cola::{Deletion, Insertion, Replica, Text};

const PEERS: NodeSet = NodeSet::first(3);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Edit {
    Insert(usize),
    Delete(usize, usize),
}

#[derive(Clone, Debug)]
pub enum Change {
    Inserted(Insertion),
    Deleted(Deletion),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Peer(NodeId);

type Node = Replayed<Peer>;
/// The edits that a peer has made or received, by author and number.
type Seen = BTreeSet<(NodeId, usize)>;

/// `cola` stores no text, so each insertion stands for a letter of its own.
fn letter(text: &Text) -> char {
    (['a', 'n', 'A'][text.inserted_by() as usize - 1]..).nth(text.temporal_range().start).unwrap()
}

impl Adapter for Peer {
    type Node = (Replica, String, Seen);
    type View = (String, Seen);
    type Disk = ();
    type Input = Edit;
    type Message = (usize, Opaque<Change>);
    type Timer = ();
    type Output = ();

    fn start(&self, (): &(), _: &mut Outbox<Node>) -> Self::Node {
        (Replica::new(9, 2).fork(u64::from(self.0.get()) + 1), "01".into(), Seen::new())
    }

    fn step(&self, (replica, text, seen): &mut Self::Node, event: Event<Node>, out: &mut Outbox<Node>) {
        let change = match event {
            Event::Input(Edit::Insert(at)) => {
                let insertion = replica.inserted(at, 1);
                text.insert(at, letter(insertion.text()));
                Change::Inserted(insertion)
            }
            Event::Input(Edit::Delete(start, end)) => {
                text.replace_range(start..end, "");
                Change::Deleted(replica.deleted(start..end))
            }
            Event::Message { from, message: (number, change) } => {
                seen.insert((from, number));
                return integrate(replica, text, &change);
            }
            Event::Timer(()) => return,
        };
        let number = seen.iter().filter(|(author, _)| *author == self.0).count();
        seen.insert((self.0, number));
        PEERS.without(self.0).iter().for_each(|to| out.send(to, (number, Opaque::new(change.clone()))));
    }

    fn view(&self, (_, text, seen): &Self::Node) -> Self::View {
        (text.clone(), seen.clone())
    }
}

fn integrate(replica: &mut Replica, text: &mut String, change: &Change) {
    match change {
        Change::Inserted(it) => {
            _ = replica.integrate_insertion(it).map(|at| text.insert(at, letter(it.text())))
        }
        Change::Deleted(it) => {
            replica.integrate_deletion(it).into_iter().rev().for_each(|it| _ = text.drain(it))
        }
    }
    replica.backlogged_insertions().for_each(|(it, at)| text.insert(at, letter(&it)));
    replica.backlogged_deletions().flat_map(|it| it.into_iter().rev()).for_each(|it| _ = text.drain(it));
}

pub fn cluster() -> Cluster<Node> {
    Cluster::foreign(PEERS.iter().map(Peer))
        .network(Network::InFlight)
        .faults(Faults { duplicates: 5, ..Faults::default() })
        .inputs((0..4).flat_map(|at| [Edit::Insert(at), Edit::Delete(at, at + 1), Edit::Delete(at, at + 2)]))
        .budget("inserts", 6, |event| matches!(event, Event::Input(Edit::Insert(_))))
        .budget("deletes", 5, |event| matches!(event, Event::Input(Edit::Delete(..))))
        .environment(|node, event| match *event {
            Event::Input(Edit::Insert(end) | Edit::Delete(_, end)) => end <= node.view().0.len(),
            _ => true,
        })
        .always("Convergence", |all| {
            let made: Seen = all.machines().flat_map(|it| it.view().1.clone()).collect();
            let complete = all.machines().map(Node::view).filter(|(_, seen)| *seen == made);
            complete.collect::<BTreeSet<_>>().len() <= 1
        })
        .sometimes("all have three edits", |all| all.machines().all(|it| it.view().1.len() >= 3))
}
