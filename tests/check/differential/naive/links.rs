//! Ordered links, as the documentation of `Cluster::ordered_links` and `Cluster::breaks` describes them.

use std::collections::{BTreeMap, VecDeque};

use althing::Event;

use super::super::machine::{RETIRED, node, reset};
use super::{Explorer, World, spend};

/// By receiver and sender. No queue is empty.
pub(super) type Queues = BTreeMap<(u8, u8), VecDeque<Entry>>;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Entry {
    Message(u8),
    EndOfConnection,
}

impl World {
    pub(super) fn enqueue(&mut self, (to, from): (u8, u8), content: u8, capacity: u8) {
        if !self.has_ended(from, to) {
            let queue = self.queues.entry((to, from)).or_default();
            queue.push_back(Entry::Message(content));
            self.is_overfull |=
                queue.iter().filter(|it| **it != Entry::EndOfConnection).count() > capacity.into();
        }
    }

    pub(super) fn dequeue(&mut self, link: (u8, u8)) -> Option<Entry> {
        let entry = self.queues.get_mut(&link)?.pop_front();
        self.queues.retain(|_, queue| !queue.is_empty());
        entry
    }

    /// Whether the connection that this node uses is broken, and it does not know yet.
    fn has_ended(&self, id: u8, peer: u8) -> bool {
        self.queues.get(&(id, peer)).is_some_and(|queue| queue.contains(&Entry::EndOfConnection))
    }

    pub(super) fn hang_up(&mut self, id: u8, peer: u8) {
        self.queues.remove(&(id, peer));
        let queue = self.queues.entry((peer, id)).or_default();
        if queue.back() != Some(&Entry::EndOfConnection) {
            queue.push_back(Entry::EndOfConnection);
        }
    }

    /// Dead messages take no room in a link.
    pub(super) fn drop_dead(&mut self) {
        self.queues.retain(|(to, _), queue| {
            let is_retired = self.servers[usize::from(*to)].machine.disk.0 == RETIRED;
            queue.retain(|entry| !is_retired || *entry == Entry::EndOfConnection);
            !queue.is_empty()
        });
    }
}

impl Explorer<'_> {
    pub(super) fn links(&mut self, world: &World, next: &mut Vec<World>) {
        let breaks = self.case.links.is_some_and(|links| links.breaks);
        for (&(to, from), queue) in &world.queues {
            let Entry::Message(message) = queue[0] else { continue };
            let mut without = world.clone();
            without.dequeue((to, from));
            self.deliver(world, &without, (to, from, message), next);
            if !breaks && spend(&mut without.left.losses) {
                next.push(without);
            }
        }
        let nodes = 0..if breaks { self.case.table.nodes } else { 0 };
        for (id, peer) in nodes.clone().flat_map(|id| nodes.clone().map(move |peer| (id, peer))) {
            let mut world = world.clone();
            if world.has_ended(id, peer) {
                while world.dequeue((id, peer)) != Some(Entry::EndOfConnection) {}
            } else if id != peer && spend(&mut world.left.losses) {
                world.hang_up(id, peer);
            } else {
                continue;
            }
            self.happen(world, id, &Event::Input(reset(node(peer))), next);
        }
    }
}
