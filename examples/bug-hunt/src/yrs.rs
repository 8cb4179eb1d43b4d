//! `yrs`: replicas edit a text. Their updates are repeated and reordered, which `yrs` allows.

use std::collections::BTreeSet;

use althing::{Event, NodeId, NodeSet, Outbox};
use althing_check::foreign::{Adapter, Replayed};
use althing_check::{Cluster, Faults, Network};
use yrs::{Doc, GetString, Text, Transact, Update, updates::decoder::Decode};

const REPLICAS: NodeSet = NodeSet::first(3);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Edit {
    Insert(u32),
    Delete(u32),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Replica(NodeId);

type Node = Replayed<Replica>;
/// The edits that a replica has made or received, each with a letter of its own.
type Seen = BTreeSet<char>;

impl Adapter for Replica {
    type Node = (Doc, Seen);
    type View = (String, Seen);
    type Disk = ();
    type Input = Edit;
    type Message = (char, Vec<u8>);
    type Timer = ();
    type Output = ();

    fn start(&self, (): &(), _: &mut Outbox<Node>) -> Self::Node {
        (Doc::with_client_id(u64::from(self.0.get()) + 1), Seen::new())
    }

    fn step(&self, (doc, seen): &mut Self::Node, event: Event<Node>, out: &mut Outbox<Node>) {
        let text = doc.get_or_insert_text("text");
        let mut change = doc.transact_mut();
        let letter = (['a', 'n', 'A'][self.0.index()]..).find(|it| !seen.contains(it)).unwrap();
        match event {
            Event::Input(Edit::Insert(at)) => text.insert(&mut change, at, &letter.to_string()),
            Event::Input(Edit::Delete(at)) => text.remove_range(&mut change, at, 1),
            Event::Message { message: (edit, update), .. } => {
                seen.insert(edit);
                return change.apply_update(Update::decode_v1(&update).unwrap()).unwrap();
            }
            Event::Timer(()) => return,
        }
        seen.insert(letter);
        REPLICAS.without(self.0).iter().for_each(|to| out.send(to, (letter, change.encode_update_v1())));
    }

    fn view(&self, (doc, seen): &Self::Node) -> Self::View {
        (doc.get_or_insert_text("text").get_string(&doc.transact()), seen.clone())
    }
}

pub fn cluster() -> Cluster<Node> {
    Cluster::foreign(REPLICAS.iter().map(Replica))
        .network(Network::InFlight)
        .faults(Faults { duplicates: 5, ..Faults::default() })
        .inputs((0..3).flat_map(|at| [Edit::Insert(at), Edit::Delete(at)]))
        .budget("inserts", 5, |event| matches!(event, Event::Input(Edit::Insert(_))))
        .budget("deletes", 5, |event| matches!(event, Event::Input(Edit::Delete(_))))
        .environment(|node, event| match *event {
            Event::Input(Edit::Insert(at)) => at as usize <= node.view().0.len(),
            Event::Input(Edit::Delete(at)) => (at as usize) < node.view().0.len(),
            _ => true,
        })
        .always("Convergence", |all| {
            let made: Seen = all.machines().flat_map(|it| it.view().1.clone()).collect();
            let complete = all.machines().map(Node::view).filter(|(_, seen)| *seen == made);
            complete.collect::<BTreeSet<_>>().len() <= 1
        })
        .sometimes("all have three edits", |all| all.machines().all(|it| it.view().1.len() >= 3))
}
