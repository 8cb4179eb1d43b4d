//! Explores a case as the documentation of `Cluster` describes it: with whole values, no reductions and no code of the kit.

mod links;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use althing::{Event, Machine, Op, Outbox};

use super::case::{Case, ENDLESS, Faults, budget_of, may_send};
use super::machine::{CHOICES, Config, Disk, Node, Program, node};
use links::{Entry, Queues};

/// The properties, in the order in which the cluster declares them.
pub(super) const NAMES: [&str; 10] = [
    "Contract",
    "Pair",
    "NotAll",
    "PhaseAndDisk",
    "Retired",
    "FewWriters",
    "EachNode",
    "EachSend",
    "NoDeadlock",
    "witness",
];
pub(super) const CONTRACT: usize = 0;
const EACH_NODE: usize = 6;
const EACH_SEND: usize = 7;
const NO_DEADLOCK: usize = 8;
pub(super) const WITNESS: usize = 9;

/// Larger cases take too long.
const MAX_STATES: usize = 1500;

#[derive(PartialEq, Debug)]
pub(super) enum Explored {
    TooLarge,
    /// A first start panics, or the messages of the prologue never end.
    NoInitialState,
    /// For each property, the length of the shortest run that decides it. And whether any node ever does anything.
    Complete([Option<usize>; NAMES.len()], bool),
}

/// Receiver, sender and content.
type Message = (u8, u8, u8);

#[derive(Clone, PartialEq, Eq, Hash)]
struct Server {
    machine: Node,
    disk: u8,
    unsynced: Vec<u8>,
    /// The armed timers, with their ages.
    timers: BTreeMap<u8, u16>,
    stopped: BTreeSet<u8>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct World {
    servers: Vec<Server>,
    network: BTreeMap<Message, u8>,
    /// With ordered links, the messages are here instead.
    queues: Queues,
    is_overfull: bool,
    left: Faults,
    budgets: [u8; 2],
    /// The nodes on one side of the cut, as bits.
    cut: u8,
    /// The nodes whose disk has ever had a 1, as bits.
    writers: u8,
    /// The properties of steps that the last step has violated, as bits.
    violated: u16,
}

/// `everywhere` lets a node crash between any two operations, also where the kit says that it makes no difference.
pub(super) fn explore(case: &Case, everywhere: bool) -> Explored {
    let program = Program(Arc::new(case.table.clone()));
    let mut explorer = Explorer { case, program, everywhere, sent: Vec::new(), is_active: false };
    let Some(initial) = explorer.initial() else { return Explored::NoInitialState };
    let (mut seen, mut level, mut found) =
        (HashSet::from([initial.clone()]), vec![initial], [None; NAMES.len()]);
    let max_states = super::max_states(MAX_STATES);
    for depth in 0.. {
        let mut next = Vec::new();
        for world in &level {
            let machines: Vec<_> = world.servers.iter().map(|server| &server.machine).collect();
            let invariants = case.invariants(&machines, world.writers.count_ones() as u8);
            for (index, found) in found.iter_mut().enumerate() {
                let is_false = index.checked_sub(1).and_then(|it| invariants.get(it)) == Some(&false)
                    || index == NO_DEADLOCK && world.rests(case) && !case.is_done(&machines);
                if is_false || world.violated >> index & 1 == 1 || index == WITNESS && case.witness(&machines)
                {
                    found.get_or_insert(depth);
                }
            }
            let successors = explorer.successors(world).into_iter().filter(|world| !world.is_overfull);
            next.extend(
                successors.map(|world| world.tidied(case)).filter(|world| seen.insert(world.clone())),
            );
            if seen.len() > max_states {
                return Explored::TooLarge;
            }
        }
        if next.is_empty() {
            break;
        }
        level = next;
    }
    Explored::Complete(found, explorer.is_active)
}

struct Explorer<'a> {
    case: &'a Case,
    program: Program,
    everywhere: bool,
    /// Every distinct message, in the order in which they were first sent.
    sent: Vec<Message>,
    is_active: bool,
}

/// Uses up one of a count. `false` if none is left.
fn spend(left: &mut u8) -> bool {
    let had = *left > 0;
    *left -= u8::from(had && *left != ENDLESS);
    had
}

impl World {
    fn rests(&self, case: &Case) -> bool {
        let breaks = case.links.is_some_and(|links| links.breaks);
        let may_lose_all = case.faults.copies.is_none() || case.faults.losses == ENDLESS && !breaks;
        let is_still =
            |it: &Server| it.timers.is_empty() && Some(it.machine.phase) != case.events.choice_phase;
        self.servers.iter().all(is_still)
            && (may_lose_all || self.network.is_empty() && self.queues.is_empty())
    }

    fn tidied(mut self, case: &Case) -> Self {
        if case.search.dead {
            self.drop_dead();
        }
        Self { is_overfull: false, ..self }
    }

    fn take(&mut self, message: Message) {
        self.network.entry(message).and_modify(|count| *count -= 1);
        self.network.retain(|_, count| *count > 0);
    }

    fn sync(&mut self, id: u8, count: usize) {
        let server = &mut self.servers[usize::from(id)];
        for value in server.unsynced.drain(..).take(count) {
            server.disk = value;
            self.writers |= u8::from(value == 1) << id;
        }
    }
}

impl Explorer<'_> {
    fn initial(&mut self) -> Option<World> {
        let Case { table, faults, events, .. } = self.case;
        let (servers, network, budgets) =
            (Vec::new(), BTreeMap::new(), events.budgets.unwrap_or([ENDLESS; 2]));
        let (queues, is_overfull, left) = (Queues::new(), false, *faults);
        let mut world =
            World { servers, network, queues, is_overfull, left, budgets, cut: 0, writers: 0, violated: 0 };
        (0..table.nodes).try_for_each(|id| self.start(&mut world, id, 0))?;
        let mut delivered = BTreeSet::new();
        for (id, input) in &events.prologue {
            self.handle(&mut world, *id, &Event::Input(*input));
            for count in 0.. {
                let Some(message @ (to, from, content)) = self.take_first(&mut world) else { break };
                (count < 10_000).then_some(())?;
                delivered.insert(message);
                self.handle(&mut world, to, &Event::Message { from: node(from), message: content });
            }
        }
        world
            .network
            .extend(delivered.into_iter().filter(|_| events.repeats_prologue).map(|message| (message, 1)));
        for (id, input) in &events.first {
            self.handle(&mut world, *id, &Event::Input(*input));
        }
        Some(world.tidied(self.case))
    }

    /// The next message of the prologue.
    fn take_first(&self, world: &mut World) -> Option<Message> {
        if let Some(&(to, from)) = world.queues.keys().next()
            && let Some(Entry::Message(content)) = world.dequeue((to, from))
        {
            return Some((to, from, content));
        }
        let waiting = self.sent.iter().filter(|message| world.network.contains_key(message));
        waiting.min_by_key(|(to, ..)| *to).copied().inspect(|message| world.take(*message))
    }

    fn successors(&mut self, world: &World) -> Vec<World> {
        let mut next = Vec::new();
        if world.violated >> CONTRACT & 1 == 1 {
            return next;
        }
        let world = World { violated: 0, ..world.clone() };
        let mut due = Vec::new();
        for (id, server) in (0..).zip(&world.servers) {
            self.crash(&world, id, &mut next);
            self.is_active |= next.iter().any(|after| after.servers != world.servers);
            let timers = server.timers.iter().filter(|(timer, age)| self.window(**timer).1 == Some(**age));
            due.extend(timers.map(|(timer, _)| (id, *timer)));
        }
        for (id, timer) in &due {
            let mut world = world.clone();
            spend(&mut world.budgets[1]);
            self.happen(world, *id, &Event::Timer(*timer), &mut next);
        }
        if due.is_empty() {
            self.timers_and_inputs(&world, &mut next);
            self.messages(&world, &mut next);
            self.links(&world, &mut next);
            let mut later = world;
            for (timer, age) in later.servers.iter_mut().flat_map(|server| &mut server.timers) {
                let (earliest, deadline) = self.window(*timer);
                *age = (*age + 1).min(deadline.unwrap_or(earliest));
            }
            next.push(later);
        }
        next
    }

    /// The earliest tick of a timer, and its deadline.
    fn window(&self, timer: u8) -> (u16, Option<u16>) {
        let (earliest, slack) =
            self.case.events.windows.map_or((0, None), |windows| windows[usize::from(timer)]);
        (earliest, slack.map(|slack| earliest + slack))
    }

    fn timers_and_inputs(&mut self, world: &World, next: &mut Vec<World>) {
        for (id, server) in (0..).zip(&world.servers) {
            let is_allowed = self.case.allows(&server.machine);
            let mut events = Vec::new();
            for (timer, age) in &server.timers {
                let (earliest, deadline) = self.window(*timer);
                if *age >= earliest && (is_allowed || deadline.is_some()) {
                    events.push((Event::Timer(*timer), false));
                }
            }
            if is_allowed {
                events.extend((0..self.case.events.inputs).map(|input| (Event::Input(input), false)));
                events.extend(server.stopped.iter().map(|timer| (Event::Timer(*timer), true)));
            }
            for choice in
                CHOICES.into_iter().filter(|_| Some(server.machine.phase) == self.case.events.choice_phase)
            {
                self.happen(world.clone(), id, &Event::Input(choice), next);
            }
            for (event, is_late) in events {
                let mut world = world.clone();
                let is_paid = budget_of(&event).is_none_or(|budget| spend(&mut world.budgets[budget]));
                if is_paid && (!is_late || spend(&mut world.left.late_timers)) {
                    self.happen(world, id, &event, next);
                }
            }
        }
    }

    fn messages(&mut self, world: &World, next: &mut Vec<World>) {
        let is_counted = world.left.copies.is_some();
        for &message in world.network.keys() {
            let mut without = world.clone();
            if is_counted {
                without.take(message);
            }
            self.deliver(world, &without, message, next);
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

    /// A message arrives unless a cut is in its way, and perhaps a duplicate stays.
    fn deliver(
        &mut self,
        world: &World,
        without: &World,
        (to, from, content): Message,
        next: &mut Vec<World>,
    ) {
        if world.cut >> to & 1 == world.cut >> from & 1 {
            let (event, mut duplicated) =
                (Event::Message { from: node(from), message: content }, world.clone());
            self.happen(without.clone(), to, &event, next);
            if world.left.copies.is_some() && spend(&mut duplicated.left.duplicates) {
                self.handle(&mut duplicated, to, &event);
                next.push(duplicated);
            }
        }
    }

    /// An event, with and without a crash in its middle.
    fn happen(&mut self, mut world: World, id: u8, event: &Event<Node>, next: &mut Vec<World>) {
        let mut interrupted = world.clone();
        let ops = self.handle(&mut world, id, event);
        let is_last_chance =
            Some(world.servers[usize::from(id)].machine.phase) == self.case.events.safe_phase;
        let anywhere = self.everywhere || is_last_chance || world.left.copies.is_some();
        next.push(world);
        for (done, following) in ops.iter().zip(ops.iter().skip(1)) {
            self.perform(&mut interrupted, id, done);
            if anywhere || matches!(following, Op::Write(_)) {
                self.crash(&interrupted, id, next);
            }
        }
    }

    /// Takes a whole step, and returns its operations.
    fn handle(&mut self, world: &mut World, id: u8, event: &Event<Node>) -> Vec<Op<Node>> {
        self.is_active = true;
        let (server, mut out) = (&mut world.servers[usize::from(id)], Outbox::new());
        let mut machine = server.machine.clone();
        if catch_unwind(AssertUnwindSafe(|| machine.step(event.clone(), &mut out))).is_err() {
            world.violated |= 1 << CONTRACT;
            return Vec::new();
        }
        server.machine = machine;
        if let Event::Timer(timer) = event {
            server.timers.remove(timer);
            server.stopped.remove(timer);
        }
        let ops: Vec<_> = out.drain().collect();
        self.finish(world, id, &ops);
        ops
    }

    fn crash(&mut self, world: &World, id: u8, next: &mut Vec<World>) {
        for kept in 0..=world.servers[usize::from(id)].unsynced.len() {
            let mut world = world.clone();
            if Some(world.servers[usize::from(id)].machine.phase) == self.case.events.safe_phase
                || !spend(&mut world.left.crashes)
                || self.case.events.crashes_spend && !spend(&mut world.budgets[0])
            {
                return;
            }
            world.sync(id, kept);
            if self.case.links.is_some_and(|links| links.breaks) {
                (0..self.case.table.nodes)
                    .filter(|peer| *peer != id)
                    .for_each(|peer| world.hang_up(id, peer));
            }
            let disk = world.servers[usize::from(id)].disk;
            if self.start(&mut world, id, disk).is_none() {
                // Only the violation counts, so no other property may learn anything from this state.
                world.violated = 1 << CONTRACT;
            }
            next.push(world);
        }
    }

    /// `None` if it panics.
    fn start(&mut self, world: &mut World, id: u8, disk: u8) -> Option<()> {
        let (config, mut out) = (Config { id: node(id), program: self.program.clone() }, Outbox::new());
        let machine = catch_unwind(AssertUnwindSafe(|| Node::restart(config, Disk(disk), &mut out))).ok()?;
        let server =
            Server { machine, disk, unsynced: Vec::new(), timers: BTreeMap::new(), stopped: BTreeSet::new() };
        match world.servers.get_mut(usize::from(id)) {
            Some(old) => *old = server,
            None => world.servers.push(server),
        }
        self.finish(world, id, &out.drain().collect::<Vec<_>>());
        Some(())
    }

    fn finish(&mut self, world: &mut World, id: u8, ops: &[Op<Node>]) {
        ops.iter().for_each(|op| self.perform(world, id, op));
        let Server { machine, disk, unsynced, .. } = &world.servers[usize::from(id)];
        world.violated |= u16::from(machine.durable().0 != *unsynced.last().unwrap_or(disk)) << CONTRACT;
        world.violated |= u16::from(!self.case.each_node(machine)) << EACH_NODE;
    }

    fn perform(&mut self, world: &mut World, id: u8, op: &Op<Node>) {
        let server = &mut world.servers[usize::from(id)];
        match *op {
            Op::Write(value) => server.unsynced.push(value),
            Op::Sync => world.sync(id, usize::MAX),
            Op::Send { to, message: content } => {
                let message = (to.get() as u8, id, content);
                world.violated |= u16::from(!may_send(content, server.disk)) << EACH_SEND;
                world.violated |=
                    u16::from(message.0 == id || message.0 >= self.case.table.nodes) << CONTRACT;
                if let Some(links) = self.case.links.filter(|_| message.0 < self.case.table.nodes) {
                    world.enqueue((message.0, id), content, links.capacity);
                } else if message.0 < self.case.table.nodes {
                    let count = world.network.entry(message).or_default();
                    *count = (*count + 1).min(world.left.copies.unwrap_or(1));
                    if !self.sent.contains(&message) {
                        self.sent.push(message);
                    }
                }
            }
            Op::Arm(timer) => {
                server.timers.insert(timer, 0);
                server.stopped.remove(&timer);
            }
            Op::Disarm(timer) => {
                if server.timers.remove(&timer).is_some() && self.case.faults.late_timers > 0 {
                    server.stopped.insert(timer);
                }
            }
            Op::Output(()) => {}
        }
    }
}
