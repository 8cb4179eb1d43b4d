//! Ordered links, as the documentation of `Cluster::ordered_links` and `Cluster::breaks` describes them.

use std::collections::{BTreeMap, VecDeque};

use althing::Event;

use super::super::case::Case;
use super::super::machine::{RETIRED, node, reset};
use super::{Explorer, World, spend};

/// By receiver and sender. No queue is empty.
pub(super) type Queues = BTreeMap<(u8, u8), VecDeque<Entry>>;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Entry {
    Message(Queued),
    EndOfConnection,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct Queued {
    pub(super) content: u8,
    /// Whether its first turn is over, and its sender will resend it.
    has_passed: bool,
    /// Whether it may have been in the socket of its receiver when that crashed.
    is_orphan: bool,
    /// Whether its sender crashed before it sent the next one.
    is_last: bool,
}

impl World {
    pub(super) fn enqueue(&mut self, (to, from): (u8, u8), content: u8, capacity: u8) {
        if !self.has_ended(from, to) {
            let queue = self.queues.entry((to, from)).or_default();
            queue.push_back(Entry::Message(Queued { content, ..Queued::default() }));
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

    /// The messages of a link, up to the end of its connection.
    fn queued(&mut self, link: (u8, u8)) -> impl Iterator<Item = &mut Queued> {
        let entries = self.queues.get_mut(&link).into_iter().flatten();
        entries.map_while(|entry| if let Entry::Message(message) = entry { Some(message) } else { None })
    }

    /// A node crashes, and its peer is not told.
    pub(super) fn close_sockets(&mut self, id: u8, peer: u8) {
        self.queued((id, peer)).for_each(|message| message.is_orphan = true);
        self.queued((peer, id)).last().into_iter().for_each(|message| message.is_last = true);
    }

    /// Dead messages take no room in a link.
    pub(super) fn drop_dead(&mut self, case: &Case) {
        self.queues.retain(|(to, _), queue| {
            let receiver = self
                .servers
                .get(usize::from(*to))
                .filter(|_| self.down != Some(*to) && !self.offline.contains(to));
            let is_retired =
                receiver.is_some_and(|it| it.machine.disk.0 == RETIRED && case.is_within(&it.machine));
            queue.retain(|entry| !is_retired || *entry == Entry::EndOfConnection);
            !queue.is_empty()
        });
    }
}

impl Explorer<'_> {
    /// What can happen to the messages of one link.
    fn link(&mut self, world: &World, link: (u8, u8), can_lose: bool, next: &mut Vec<World>) {
        let mut rewound = world.clone();
        let queue: Vec<_> = rewound.queued(link).map(|message| *message).collect();
        let Some(&oldest) = queue.first() else { return };
        rewound.queued(link).for_each(|message| message.has_passed = false);
        let without = |count| {
            let mut world = rewound.clone();
            (0..count).for_each(|_| _ = world.dequeue(link));
            world
        };
        next.extend(queue.iter().position(|message| message.is_last).map(|last| without(last + 1)));
        let mut turns = vec![(without(1), oldest)];
        let passing = [
            spend(&mut rewound.left.duplicates).then_some(rewound),
            oldest.has_passed.then(|| world.clone()),
        ];
        for mut world in passing.into_iter().flatten() {
            let Some(message) = world.queued(link).find(|message| !message.has_passed) else { continue };
            message.has_passed = true;
            let message = *message;
            turns.push((world, message));
        }
        for (mut world, message) in turns {
            let mut lost = world.clone();
            if message.is_orphan || can_lose && spend(&mut lost.left.losses) {
                next.push(lost);
            }
            world.queued(link).for_each(|message| message.is_orphan = false);
            self.deliver(world, (link.0, link.1, message.content), next);
        }
    }

    pub(super) fn links(&mut self, world: &World, next: &mut Vec<World>) {
        let breaks = self.case.links.is_some_and(|links| links.breaks);
        world.queues.keys().for_each(|link| self.link(world, *link, !breaks, next));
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
