//! The networks whose messages arrive in any order, and cuts.

use althing::Event;

use super::super::machine::node;
use super::{Explorer, Message, World, spend};

impl Explorer<'_> {
    pub(super) fn messages(&mut self, world: &World, next: &mut Vec<World>) {
        let is_counted = world.left.copies.is_some();
        for &message in world.network.keys() {
            let mut without = world.clone();
            if is_counted {
                without.take(message);
            }
            self.deliver(without.clone(), message, next);
            let mut duplicated = world.clone();
            if is_counted && spend(&mut duplicated.left.duplicates) {
                self.deliver(duplicated, message, next);
            }
            if is_counted && spend(&mut without.left.losses) {
                next.push(without);
            }
        }
        let mut left = world.left;
        if world.cut != 0 {
            next.push(World { cut: 0, ..world.clone() });
        } else if is_counted && spend(&mut left.cuts) {
            next.extend((1..1 << (world.servers.len() - 1)).map(|cut| World { cut, left, ..world.clone() }));
        }
    }

    /// A message arrives unless a cut is in its way.
    pub(super) fn deliver(&mut self, world: World, (to, from, content): Message, next: &mut Vec<World>) {
        if world.cut >> to & 1 == world.cut >> from & 1 {
            self.happen(world, to, &Event::Message { from: node(from), message: content }, next);
        }
    }
}
