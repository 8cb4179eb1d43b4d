//! The windows and deadlines of timers.

use std::collections::HashSet;

use althing::Event;

use super::{Explorer, Server, World};

impl Explorer<'_> {
    /// The timers of a node that have reached their deadline.
    pub(super) fn due(&self, world: &World, id: u8) -> Vec<u8> {
        let timers = world.servers[usize::from(id)].timers.iter();
        timers.filter(|(timer, age)| self.window(**timer).1 == Some(**age)).map(|(timer, _)| *timer).collect()
    }

    /// Whether the deadlines of a node only lead to further deadlines.
    pub(super) fn stops_time(&mut self, world: &World, id: u8) -> bool {
        let mut seen = HashSet::new();
        let mut open = vec![world.clone()];
        while let Some(world) = open.pop() {
            if self.due(&world, id).is_empty() {
                return false;
            }
            for timer in self
                .due(&world, id)
                .into_iter()
                .filter(|_| self.case.is_within(&world.servers[usize::from(id)].machine))
            {
                let mut world = world.clone();
                self.handle(&mut world, id, &Event::Timer(timer));
                open.extend(seen.insert(world.servers[usize::from(id)].clone()).then_some(world));
            }
        }
        true
    }

    /// Whether this timer is armed, and may expire now.
    pub(super) fn is_open(&self, server: &Server, timer: u8) -> bool {
        server.timers.get(&timer).is_some_and(|age| *age >= self.window(timer).0)
    }

    /// The earliest tick of a timer, and its deadline.
    pub(super) fn window(&self, timer: u8) -> (u16, Option<u16>) {
        let (earliest, slack) =
            self.case.events.windows.map_or((0, None), |windows| windows[usize::from(timer)]);
        (earliest, slack.map(|slack| earliest + slack))
    }
}
