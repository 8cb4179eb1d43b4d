//! Crashes, as the contract of `Machine` describes them: before any operation of any step or start, with any first part of
//! the unsynced writes. No point is left out because it looks like another, and every crash can begin an outage.
//! The one exception is in `interrupt_restart`.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};

use althing::{Event, Machine, Op, Outbox};

use super::super::machine::{Config, Disk, Node, node};
use super::{CONTRACT, Explorer, Server, World, spend};

impl Explorer<'_> {
    /// The crashes within these operations. `end` is the world after all of them. Until something has been synced, sent
    /// or output, at least `least_kept` unsynced writes survive.
    pub(super) fn interrupt(
        &mut self,
        mut world: World,
        id: u8,
        ops: &[Op<Node>],
        end: &World,
        mut least_kept: usize,
        next: &mut Vec<World>,
    ) {
        self.crash(&world, id, least_kept, next);
        if !self.case.is_within(&end.servers[usize::from(id)].machine) {
            return;
        }
        for done in &ops[..ops.len().saturating_sub(1)] {
            self.perform(&mut world, id, done);
            if matches!(done, Op::Sync | Op::Send { .. } | Op::Output(_)) {
                least_kept = 0;
            }
            self.crash(&world, id, least_kept, next);
        }
    }

    /// With ordered links, this skips crashes before the restart's first write, send or output, as the checker does.
    fn interrupt_restart(&mut self, world: &World, id: u8, ops: &[Op<Node>], next: &mut Vec<World>) {
        let least_kept = usize::from(self.case.links.is_some());
        self.interrupt(world.clone(), id, ops, world, least_kept, next);
    }

    pub(super) fn crash(&mut self, world: &World, id: u8, least_kept: usize, next: &mut Vec<World>) {
        self.stop(world, id, least_kept, next);

        let server = &world.servers[usize::from(id)];
        if world.left.crashes == 0
            || world.offline.contains(&id)
            || Some(server.machine.phase) == self.case.events.safe_phase
            || !self.case.is_within(&server.machine)
        {
            return;
        }
        for kept in least_kept..=server.unsynced.len() {
            let mut world = world.clone();
            if !spend(&mut world.left.crashes)
                || self.case.events.crashes_spend && !spend(&mut world.budgets[0])
            {
                return;
            }
            world.sync(id, kept);
            self.end_connections(&mut world, id);
            let disk = world.servers[usize::from(id)].disk;
            if let Some(ops) = self.boot(&mut world, id, disk) {
                let can_repeat = world.left.crashes > 0 || self.can_stop(&world);
                next.extend(can_repeat.then(|| World { down: Some(id), ..world.clone() }));
                next.push(World { offline: &world.offline | &BTreeSet::from([id]), ..world.clone() });
                self.found.stands_still |= self.overflows(&ops);
                self.finish(&mut world, id, &ops);
            } else {
                // Only the violation counts, so no other property may learn anything from this state.
                world.violated = 1 << CONTRACT;
            }
            next.push(world);
        }
    }

    fn can_stop(&self, world: &World) -> bool {
        world.dead.len() < self.case.events.stops.into()
    }

    /// The crashes without a restart.
    fn stop(&self, world: &World, id: u8, least_kept: usize, next: &mut Vec<World>) {
        let server = &world.servers[usize::from(id)];
        if !self.can_stop(world) || world.offline.contains(&id) || !self.case.is_within(&server.machine) {
            return;
        }

        for kept in least_kept..=server.unsynced.len() {
            let mut world = world.clone();
            world.sync(id, kept);
            self.end_connections(&mut world, id);
            world.servers[usize::from(id)].timers.clear();
            world.offline.insert(id);
            world.dead.insert(id);
            next.push(world);
        }
    }

    fn end_connections(&self, world: &mut World, id: u8) {
        for peer in (0..self.case.table.nodes).filter(|peer| *peer != id) {
            match self.case.links {
                Some(links) if links.breaks => world.hang_up(id, peer),
                Some(_) => world.close_sockets(id, peer),
                None => {}
            }
        }
    }

    /// Restarts a node that is in an outage, with and without another crash.
    pub(super) fn end_outages(&mut self, world: &World, next: &mut Vec<World>) {
        let can_crash = !world.opening.is_empty() || self.is_within(world);
        for &id in world.offline.difference(&world.dead).filter(|_| world.down.is_none()) {
            let mut world = world.clone();
            world.offline.remove(&id);
            let disk = world.servers[usize::from(id)].disk;
            let ops = self.boot(&mut world, id, disk).unwrap_or_default();
            if can_crash {
                self.interrupt_restart(&world, id, &ops, next);
            }
            self.finish(&mut world, id, &ops);
            next.push(world);
        }
    }

    /// Whether these operations are too much for an empty link.
    fn overflows(&self, ops: &[Op<Node>]) -> bool {
        let count = |id| ops.iter().filter(|op| matches!(op, Op::Send { to, .. } if *to == node(id))).count();
        self.case
            .links
            .is_some_and(|links| (0..self.case.table.nodes).any(|id| count(id) > links.capacity.into()))
    }

    /// Interrupts the restart of the node that is down, or goes on with the opening.
    pub(super) fn continue_transient(&mut self, mut world: World, next: &mut Vec<World>) {
        if let Some(id) = world.down.take() {
            let disk = world.servers[usize::from(id)].disk;
            let ops = self.boot(&mut world, id, disk).unwrap_or_default();
            return self.interrupt_restart(&world, id, &ops, next);
        }
        (0..world.servers.len() as u8).for_each(|id| self.crash(&world, id, 0, next));
        let Some((id, input)) = world.opening.pop().filter(|(id, _)| !world.offline.contains(id)) else {
            return;
        };
        let start = input.is_none().then(|| self.boot(&mut world, id, 0)).flatten().unwrap_or_default();
        let mut end = world.clone();
        let ops = if let Some(input) = input {
            self.handle(&mut end, id, &Event::Input(input))
        } else {
            self.finish(&mut end, id, &start);
            start
        };
        // A first input that leaves no trace is given again.
        let least_kept = input.map_or(0, |_| world.servers[usize::from(id)].unsynced.len() + 1);
        self.interrupt(world, id, &ops, &end, least_kept, next);
        next.push(World { is_overfull: false, ..end });
    }

    /// `None` if it panics.
    pub(super) fn start(&mut self, world: &mut World, id: u8, disk: u8) -> Option<()> {
        self.boot(world, id, disk).map(|ops| self.finish(world, id, &ops))
    }

    /// The same, but returns the operations instead of performing them.
    fn boot(&mut self, world: &mut World, id: u8, disk: u8) -> Option<Vec<Op<Node>>> {
        let (config, mut out) = (Config { id: node(id), program: self.program.clone() }, Outbox::new());
        let machine = catch_unwind(AssertUnwindSafe(|| Node::restart(config, Disk(disk), &mut out))).ok()?;
        let server =
            Server { machine, disk, unsynced: Vec::new(), timers: BTreeMap::new(), stopped: BTreeSet::new() };
        match world.servers.get_mut(usize::from(id)) {
            Some(old) => *old = server,
            None => world.servers.push(server),
        }
        Some(out.drain().collect())
    }
}
