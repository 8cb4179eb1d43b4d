//! A machine and a declaration as plain data, drawn at random.

use std::collections::BTreeMap;

use althing::relabel::Relabel;
use althing::{Event, NodeId, NodeSet, Op};
use proptest::array::{uniform2, uniform4};
use proptest::collection::vec;
use proptest::option::weighted;
use proptest::prelude::*;

use super::machine::{EVENTS, Effect, Node, PHASES, RETIRED, Rule, Table, node};

/// For faults and budgets that never run out.
pub(super) const ENDLESS: u8 = 255;

#[derive(Clone, Debug)]
pub(super) struct Case {
    pub(super) table: Table,
    pub(super) faults: Faults,
    /// `None` unless links are ordered.
    pub(super) links: Option<Links>,
    pub(super) events: Events,
    pub(super) search: Search,
    /// The phases that the properties look for.
    pub(super) phases: [u8; 4],
    /// The only node that some properties look at, which is not symmetric.
    pub(super) watched: Option<u8>,
    /// The phase in which no node may be when the cluster rests.
    pub(super) waiting_phase: Option<u8>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Links {
    pub(super) capacity: u8,
    /// Whether the losses are broken connections.
    pub(super) breaks: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Faults {
    /// How many equal messages can be in flight. `None` is the monotone network. With 255, the cluster states no limit.
    pub(super) copies: Option<u8>,
    pub(super) crashes: u8,
    pub(super) losses: u8,
    pub(super) duplicates: u8,
    pub(super) cuts: u8,
    pub(super) late_timers: u8,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Events {
    /// The inputs are the numbers below this.
    pub(super) inputs: u8,
    /// Nodes and their inputs.
    pub(super) first: Vec<(u8, u8)>,
    pub(super) prologue: Vec<(u8, u8)>,
    pub(super) repeats_prologue: bool,
    /// The phase in which the environment allows nothing.
    pub(super) closed_phase: Option<u8>,
    /// The node for which it allows nothing, which is not symmetric.
    pub(super) closed_node: Option<u8>,
    /// The phase in which a node waits for a draw.
    pub(super) choice_phase: Option<u8>,
    /// The phase in which a node cannot crash.
    pub(super) safe_phase: Option<u8>,
    /// How many nodes may stop for good. Only the tests of such stops raise it.
    pub(super) stops: u8,
    /// The phase that exceeds the bound on states.
    pub(super) beyond_phase: Option<u8>,
    /// Inputs spend the first budget, and timers the second.
    pub(super) budgets: Option<[u8; 2]>,
    /// Whether crashes spend the first budget too.
    pub(super) crashes_spend: bool,
    /// For each timer, its earliest tick and how many ticks later its deadline is.
    pub(super) windows: Option<[(u16, Option<u16>); 2]>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Search {
    pub(super) symmetry: bool,
    pub(super) dead: bool,
    pub(super) notes: bool,
    /// Whether to go on after a violation.
    pub(super) is_exhaustive: bool,
    pub(super) threads: usize,
}

/// The history of a random machine.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Relabel)]
pub(super) struct Past {
    /// The nodes whose disk has ever had a 1.
    pub(super) writers: NodeSet,
    /// For each node, the [code](Table::code) of the latest operation that has one.
    pub(super) latest: BTreeMap<NodeId, u8>,
    /// If only outputs have codes, the node with the latest one. This depends on the order of different nodes' steps.
    pub(super) speaker: Option<NodeId>,
}

impl Past {
    /// A write counts when it reaches the disk.
    pub(super) fn see(&mut self, table: &Table, id: NodeId, op: &Op<Node>) {
        if *op == Op::Write(1) {
            self.writers = self.writers.with(id);
        }
        if table.observed == [false, true, false] && table.code(op).is_some() {
            self.speaker = Some(id);
        }
        self.latest.extend(table.code(op).map(|code| (id, code)));
    }
}

impl Case {
    pub(super) fn with_two_nodes_at_most(mut self) -> Self {
        self.table.nodes = self.table.nodes.min(2);
        self.events.first.retain(|(id, _)| *id < 2);
        self.events.prologue.retain(|(id, _)| *id < 2);
        self
    }

    pub(super) fn is_within(&self, machine: &Node) -> bool {
        Some(machine.phase) != self.events.beyond_phase
    }

    pub(super) fn is_symmetric(&self) -> bool {
        self.search.symmetry && self.faults.copies.is_none()
    }

    /// Whether anything singles out a node. It may be unreachable.
    pub(super) fn names_a_node(&self) -> bool {
        let Table { starts, rules, exception, .. } = &self.table;
        let mut effects = rules.iter().flatten().chain(starts).flat_map(|rule| &rule.effects);
        let names = effects.any(|effect| matches!(effect, Effect::SendTo(..)));
        // A broadcast goes out by name. If its sender cannot crash afterwards, a crash never follows its last message.
        let splits = self.events.safe_phase.is_some() && self.faults.crashes > 0 && self.table.nodes > 2;
        names || splits || exception.is_some() || self.watched.is_some() || self.events.closed_node.is_some()
    }

    pub(super) fn allows(&self, machine: &Node) -> bool {
        let Events { closed_phase, closed_node, .. } = self.events;
        closed_phase != Some(machine.phase) && closed_node.map(node) != Some(machine.config.id)
    }

    pub(super) fn watches(&self, machine: &Node) -> bool {
        self.watched.is_none_or(|watched| node(watched) == machine.config.id)
    }

    /// The invariants of states.
    pub(super) fn invariants(&self, machines: &[&Node], past: &Past) -> [bool; 6] {
        let count = |phase| machines.iter().filter(|machine| machine.phase == phase).count();
        let [a, b, c, _] = self.phases;
        [
            count(a) == 0 || count(b) <= usize::from(a == b),
            count(c) < machines.len(),
            machines
                .iter()
                .all(|machine| !self.watches(machine) || (machine.phase, machine.disk.0) != (b, 1)),
            machines.iter().all(|machine| machine.disk.0 != RETIRED) || count(a) == 0,
            past.writers.len() < 2,
            machines
                .iter()
                .all(|it| it.phase != 0 || !matches!(past.latest.get(&it.config.id), Some(1 | 10))),
        ]
    }

    pub(super) fn is_done(&self, machines: &[&Node]) -> bool {
        machines.iter().all(|machine| Some(machine.phase) != self.waiting_phase)
    }

    pub(super) fn each_node(&self, machine: &Node) -> bool {
        machine.phase != self.phases[3] || !self.watches(machine)
    }

    pub(super) fn witness(&self, machines: &[&Node]) -> bool {
        machines.iter().any(|machine| machine.phase == self.phases[1])
    }
}

/// The invariant of steps, for a message and the sender's disk at that moment.
pub(super) fn may_send(message: u8, disk: u8) -> bool {
    message == 0 || disk != 0
}

pub(super) fn budget_of(event: &Event<Node>) -> Option<usize> {
    match event {
        Event::Input(_) => Some(0),
        Event::Timer(_) => Some(1),
        Event::Message { .. } => None,
    }
}

pub(super) fn case() -> impl Strategy<Value = Case> {
    prop_oneof![1 => Just(1_u8), 6 => Just(2), 4 => Just(3), 1 => Just(4)].prop_flat_map(|nodes| {
        let parts =
            (table(nodes), faults(), events(nodes), search(), uniform4(1..PHASES), weighted(0.2, 0..nodes));
        let links = (1..=3_u8, any::<bool>()).prop_map(|(capacity, breaks)| Links { capacity, breaks });
        (parts, weighted(0.25, links), weighted(0.3, 0..PHASES)).prop_map(|(parts, links, waiting_phase)| {
            let (mut table, mut faults, mut events, mut search, phases, watched) = parts;
            // With symmetry, the kit interrupts no broadcast, and says so.
            table.observed[2] &= !search.symmetry || table.nodes <= 2;
            if links.is_some() {
                (faults.copies, events.repeats_prologue) = (Some(1), false);
            } else if faults.copies.is_some() && waiting_phase.is_some() {
                // Without its dead messages, the cluster would rest sooner.
                search.dead = false;
            }
            Case { table, faults, links, events, search, phases, watched, waiting_phase }
        })
    })
}

fn table(nodes: u8) -> impl Strategy<Value = Table> {
    let count = usize::from(PHASES) * EVENTS;
    let start = (prop_oneof![8 => Just(0), 1 => 0..PHASES], vec(effect(), 0..4));
    let starts = uniform2(start.prop_map(|(phase, effects)| Rule { phase, effects }));
    let rules = vec(weighted(0.6, rule()), count);
    let exception = weighted(0.2, (0..nodes, 0..count, rule()));
    (starts, rules, exception, any::<[bool; 3]>()).prop_map(move |(starts, rules, exception, observed)| {
        Table { observed, nodes, starts, rules, exception, counts: false }
    })
}

fn rule() -> impl Strategy<Value = Rule> {
    (0..PHASES, vec(effect(), 0..4)).prop_map(|(phase, effects)| Rule { phase, effects })
}

fn effect() -> impl Strategy<Value = Effect> {
    let bugs = [Effect::Panic, Effect::SendToItself, Effect::SendToNobody, Effect::ChangeWithoutWrite];
    (0..230_u8, 0..2_u8, 0..4_u8).prop_map(move |(kind, bit, number)| match kind {
        0..10 => Effect::Note,
        10..45 => Effect::Write(bit),
        45..52 => Effect::Write(RETIRED),
        52..66 => Effect::WriteBehind,
        66..100 => Effect::Broadcast(bit),
        100..135 => Effect::Reply(bit),
        135..170 => Effect::Arm(bit),
        170..194 => Effect::Disarm(bit),
        194..198 => Effect::SendTo(number, bit),
        200.. => Effect::Output(bit),
        _ => bugs[usize::from(number)],
    })
}

fn faults() -> impl Strategy<Value = Faults> {
    let count = || prop_oneof![10 => Just(0), 4 => Just(1), 1 => Just(2), 1 => Just(ENDLESS)];
    (weighted(0.45, 1..=3_u8), count(), uniform4(count())).prop_map(|(copies, crashes, others)| {
        let [losses, duplicates, cuts, late_timers] = others;
        Faults {
            copies,
            crashes,
            losses,
            duplicates,
            cuts: if copies.is_some() { cuts } else { 0 },
            late_timers,
        }
    })
}

fn events(nodes: u8) -> impl Strategy<Value = Events> {
    let script = || weighted(0.15, vec((0..nodes, 0..2_u8), 1..3)).prop_map(Option::unwrap_or_default);
    let phase = || weighted(0.2, 0..PHASES);
    let closed =
        (weighted(0.5, 1..PHASES), weighted(0.1, 0..nodes), phase(), phase(), weighted(0.1, 1..PHASES));
    let budgets = (
        weighted(0.7, uniform2(prop_oneof![1 => Just(0), 12 => 1..5_u8, 1 => Just(ENDLESS)])),
        proptest::bool::weighted(0.2),
    );
    let windows = weighted(0.2, uniform2((0..3_u16, weighted(0.6, 0..2_u16))));
    (prop_oneof![1 => Just(0), 6 => 1..=2_u8], script(), script(), any::<bool>(), closed, budgets, windows)
        .prop_map(
            |(
                inputs,
                first,
                prologue,
                repeats_prologue,
                (closed_phase, closed_node, choice_phase, safe_phase, beyond_phase),
                (budgets, spend),
                windows,
            )| {
                let crashes_spend = spend && budgets.is_some();
                Events {
                    inputs,
                    first,
                    prologue,
                    repeats_prologue,
                    closed_phase,
                    closed_node,
                    choice_phase,
                    safe_phase,
                    stops: 0,
                    beyond_phase,
                    budgets,
                    crashes_spend,
                    windows,
                }
            },
        )
}

fn search() -> impl Strategy<Value = Search> {
    let often = proptest::bool::weighted(0.75);
    (often, any::<bool>(), any::<bool>(), often, 1..=2_usize).prop_map(
        |(symmetry, dead, notes, is_exhaustive, threads)| Search {
            symmetry,
            dead,
            notes,
            is_exhaustive,
            threads,
        },
    )
}
