//! Explores a case as the contract of `Machine` and the documentation of `Cluster` describe it: with whole values, no
//! reductions and no code of the kit.

mod crashes;
mod links;
pub(super) mod liveness;
mod network;
mod time;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use althing::{Event, Machine, Op, Outbox};

use super::case::{Case, ENDLESS, Faults, Past, budget_of, may_send};
use super::machine::{CHOICES, Node, Program, node};
use links::{Entry, Queued, Queues};

/// The properties, in the order in which the cluster declares them.
pub(super) const NAMES: [&str; 11] = [
    "Contract",
    "Pair",
    "NotAll",
    "PhaseAndDisk",
    "Retired",
    "FewWriters",
    "Reported",
    "EachNode",
    "EachSend",
    "NoDeadlock",
    "witness",
];
pub(super) const CONTRACT: usize = 0;
const EACH_NODE: usize = 7;
const EACH_SEND: usize = 8;
pub(super) const NO_DEADLOCK: usize = 9;
pub(super) const WITNESS: usize = 10;

/// Larger cases take too long. States with an outage come on top.
const MAX_STATES: usize = 1500;

pub(super) enum Explored {
    TooLarge,
    /// A first start panics, the messages of the prologue never end, or the initial state exceeds the bound.
    NoInitialState,
    Complete(Box<Found>),
}

/// Each running machine with its disk, and the history.
pub(super) type Combination = (Vec<(Node, u8)>, Past);

#[derive(Default)]
pub(super) struct Found {
    /// For each property, the length of the shortest run that decides it.
    pub(super) shortest: [Option<usize>; NAMES.len()],
    pub(super) combinations: HashSet<Combination>,
    /// Whether any node ever does anything.
    pub(super) is_active: bool,
    pub(super) has_rested: bool,
    /// Whether time stops, or a step never fits into its link.
    pub(super) stands_still: bool,
    worlds: HashSet<World>,
}

impl Found {
    /// Whether the declaration lets a check mean something.
    pub(super) fn is_sound(&self) -> bool {
        self.is_active && !self.stands_still
    }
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
    past: Past,
    /// The first starts and first inputs that are left, last first. `None` is a start.
    opening: Vec<(u8, Option<u8>)>,
    /// The node whose restart the next crash interrupts.
    down: Option<u8>,
    /// The nodes that have crashed, and may restart at any later moment.
    offline: BTreeSet<u8>,
    /// Those of them that never restart.
    dead: BTreeSet<u8>,
    /// The properties of steps that the last step has violated, as bits.
    violated: u16,
}

pub(super) fn explore(case: &Case) -> Explored {
    let program = Program(Arc::new(case.table.clone()));
    let mut explorer =
        Explorer { case, program, sent: Vec::new(), fits: HashMap::new(), found: Found::default() };
    let Some((initial, mut opening)) = explorer.initial() else { return Explored::NoInitialState };
    let (mut seen, mut level) = (HashSet::from([initial.clone()]), vec![initial.clone()]);
    let max_states = super::max_states(MAX_STATES);
    let mut size = 1;
    for depth in 0.. {
        // A run that crashes before the initial state takes one step to get to its beginning.
        let mut next = Vec::from_iter(opening.take());
        for world in &level {
            explorer.judge(world, depth);
            explorer.found.is_active |= world.is_judged()
                && world
                    .servers
                    .iter()
                    .zip(&initial.servers)
                    .any(|(a, b)| a.machine != b.machine || a.disk != b.disk);
            let successors = explorer.successors(world).into_iter().filter(|world| !world.is_overfull);
            for world in successors.map(|world| world.tidied(case)).filter(|world| seen.insert(world.clone()))
            {
                size += usize::from(world.offline == world.dead);
                next.push(world);
            }
            if size > max_states {
                return Explored::TooLarge;
            }
        }
        if next.is_empty() {
            break;
        }
        level = next;
    }
    explorer.found.stands_still |= explorer.fits.values().any(|has_fitted| !has_fitted);
    Explored::Complete(Box::new(Found { worlds: seen, ..explorer.found }))
}

struct Explorer<'a> {
    case: &'a Case,
    program: Program,
    /// Every distinct message, in the order in which they were first sent.
    sent: Vec<Message>,
    /// For each step, whether its links have ever had room for it.
    fits: HashMap<(Server, Event<Node>), bool>,
    found: Found,
}

/// Uses up one of a count. `false` if none is left.
fn spend(left: &mut u8) -> bool {
    let had = *left > 0;
    *left -= u8::from(had && *left != ENDLESS);
    had
}

impl World {
    fn is_transient(&self) -> bool {
        !self.opening.is_empty() || self.down.is_some()
    }

    fn is_judged(&self) -> bool {
        !self.is_transient() && self.offline == self.dead
    }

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
            self.drop_dead(case);
        }
        self.network.retain(|(to, ..), _| !self.dead.contains(to));
        self.queues.retain(|(to, _), _| !self.dead.contains(to));
        while self.opening.pop_if(|(id, _)| self.dead.contains(id)).is_some() {}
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
            self.past.see(&server.machine.config.program.0, node(id), &Op::Write(value));
        }
    }
}

impl Explorer<'_> {
    fn judge(&mut self, world: &World, depth: usize) {
        let mut decided = world.violated;
        if world.is_judged() {
            let machines: Vec<_> = world.servers.iter().map(|server| &server.machine).collect();
            for (index, holds) in (1..).zip(self.case.invariants(&machines, &world.past)) {
                decided |= u16::from(!holds) << index;
            }
            decided |= u16::from(world.rests(self.case) && !self.case.is_done(&machines)) << NO_DEADLOCK;
            decided |= u16::from(self.case.witness(&machines)) << WITNESS;
            self.found.has_rested |= world.rests(self.case);
            let running = (0..).zip(&world.servers).filter(|(id, _)| !world.dead.contains(id));
            let servers = running.map(|(_, server)| (server.machine.clone(), server.disk));
            self.found.combinations.insert((servers.collect(), world.past.clone()));
        }
        for index in (0..NAMES.len()).filter(|index| decided >> index & 1 == 1) {
            self.found.shortest[index].get_or_insert(depth);
        }
    }

    /// The initial state and, if nodes can crash before it, the beginning of the opening.
    fn initial(&mut self) -> Option<(World, Option<World>)> {
        let Case { table, faults, events, .. } = self.case;
        let (servers, network, budgets) =
            (Vec::new(), BTreeMap::new(), events.budgets.unwrap_or([ENDLESS; 2]));
        let (queues, is_overfull, left) = (Queues::new(), false, *faults);
        let mut world = World {
            servers,
            network,
            queues,
            is_overfull,
            left,
            budgets,
            cut: 0,
            past: Past::default(),
            opening: Vec::new(),
            down: None,
            offline: BTreeSet::new(),
            dead: BTreeSet::new(),
            violated: 0,
        };
        let mut beginning =
            World { opening: (0..table.nodes).map(|id| (id, None)).collect(), ..world.clone() };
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
        if !events.prologue.is_empty() {
            beginning = World { violated: 0, ..world.clone() }.tidied(self.case);
        }
        for (id, input) in &events.first {
            beginning.opening.push((*id, Some(*input)));
            self.handle(&mut world, *id, &Event::Input(*input));
        }
        beginning.opening.reverse();
        let beginning =
            ((faults.crashes > 0 || events.stops > 0) && beginning.is_transient()).then_some(beginning);
        self.is_within(&world).then(|| (world.tidied(self.case), beginning))
    }

    fn is_within(&self, world: &World) -> bool {
        (0..)
            .zip(&world.servers)
            .all(|(id, server)| world.offline.contains(&id) || self.case.is_within(&server.machine))
    }

    /// The next message of the prologue.
    fn take_first(&self, world: &mut World) -> Option<Message> {
        if let Some(&(to, from)) = world.queues.keys().next()
            && let Some(Entry::Message(Queued { content, .. })) = world.dequeue((to, from))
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
        self.end_outages(&world, &mut next);
        if world.is_transient() {
            self.continue_transient(world, &mut next);
            return next;
        }
        if !self.is_within(&world) {
            return next;
        }
        let mut due = Vec::new();
        for id in (0..self.case.table.nodes).filter(|id| !world.offline.contains(id)) {
            self.crash(&world, id, 0, &mut next);
            self.found.is_active |= next
                .iter()
                .any(|after| world.is_judged() && after.is_judged() && after.servers != world.servers);
            self.found.stands_still |= self.stops_time(&world, id);
            due.extend(self.due(&world, id).into_iter().map(|timer| (id, timer)));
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
                events.extend(
                    server
                        .stopped
                        .iter()
                        .filter(|it| !self.is_open(server, **it))
                        .map(|timer| (Event::Timer(*timer), true)),
                );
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

    /// An event, with and without a crash in its middle.
    fn happen(&mut self, before: World, id: u8, event: &Event<Node>, next: &mut Vec<World>) {
        if before.offline.contains(&id) {
            return;
        }
        let mut world = before.clone();
        let ops = self.handle(&mut world, id, event);
        if self.case.links.is_some() {
            *self.fits.entry((before.servers[usize::from(id)].clone(), event.clone())).or_default() |=
                !world.is_overfull;
        }
        self.interrupt(before, id, &ops, &world, 0, next);
        next.push(world);
    }

    /// Takes a whole step, and returns its operations.
    fn handle(&mut self, world: &mut World, id: u8, event: &Event<Node>) -> Vec<Op<Node>> {
        self.found.is_active = true;
        let (server, mut out) = (&mut world.servers[usize::from(id)], Outbox::new());
        let mut machine = server.machine.clone();
        if catch_unwind(AssertUnwindSafe(|| machine.step(event.clone(), &mut out))).is_err() {
            world.violated |= 1 << CONTRACT;
            return Vec::new();
        }
        server.machine = machine;
        if let Event::Timer(timer) = event {
            if self.is_open(server, *timer) {
                server.timers.remove(timer);
            } else {
                server.stopped.remove(timer);
            }
        }
        let ops: Vec<_> = out.drain().collect();
        self.finish(world, id, &ops);
        ops
    }

    fn finish(&mut self, world: &mut World, id: u8, ops: &[Op<Node>]) {
        ops.iter().for_each(|op| self.perform(world, id, op));
        let Server { machine, disk, unsynced, .. } = &world.servers[usize::from(id)];
        world.violated |= u16::from(machine.durable().0 != *unsynced.last().unwrap_or(disk)) << CONTRACT;
        world.violated |= u16::from(!self.case.each_node(machine)) << EACH_NODE;
    }

    fn perform(&mut self, world: &mut World, id: u8, op: &Op<Node>) {
        if !matches!(op, Op::Write(_)) {
            world.past.see(&self.case.table, node(id), op);
        }
        let server = &mut world.servers[usize::from(id)];
        match *op {
            Op::Write(value) => server.unsynced.push(value),
            Op::Sync => world.sync(id, usize::MAX),
            Op::Send { to, message: content } => {
                let message = (to.get() as u8, id, content);
                // Even a message that is dropped as dead is shown to its receiver first.
                self.found.is_active = true;
                world.violated |= u16::from(!may_send(content, server.disk)) << EACH_SEND;
                world.violated |=
                    u16::from(message.0 == id || message.0 >= self.case.table.nodes) << CONTRACT;
                if let Some(links) = self.case.links.filter(|_| message.0 < self.case.table.nodes) {
                    world.enqueue((message.0, id), content, links.capacity);
                } else if message.0 < self.case.table.nodes {
                    let count = world.network.entry(message).or_default();
                    *count = count.saturating_add(1).min(world.left.copies.unwrap_or(1));
                    if !self.sent.contains(&message) {
                        self.sent.push(message);
                    }
                }
            }
            Op::Arm(timer) => {
                if server.timers.insert(timer, 0).is_some() && self.case.faults.late_timers > 0 {
                    server.stopped.insert(timer);
                }
            }
            Op::Disarm(timer) => {
                if server.timers.remove(&timer).is_some() && self.case.faults.late_timers > 0 {
                    server.stopped.insert(timer);
                }
            }
            Op::Output(_) => {}
        }
    }
}
