//! A small machine that does what a table says.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use althing::relabel::Relabel;
use althing::{Durable, Event, Machine, NodeId, NodeSet, Op, Outbox, Persistent};

/// How many values `Node::phase` has.
pub(super) const PHASES: u8 = 4;

/// With this on its disk, a node ignores everything for ever. So messages to it are dead.
pub(super) const RETIRED: u8 = 2;

/// The inputs of which the host draws one.
pub(super) const CHOICES: [u8; 2] = [20, 21];

/// Even and odd inputs, two timers and two messages.
pub(super) const EVENTS: usize = 6;

#[derive(Clone, Debug)]
pub(super) struct Table {
    pub(super) nodes: u8,
    /// Whether the history looks at writes, at outputs and at sends.
    pub(super) observed: [bool; 3],
    /// What a start does, if the disk has 0 or 1.
    pub(super) starts: [Rule; 2],
    /// For each phase and event. `None` ignores it.
    pub(super) rules: Vec<Option<Rule>>,
    /// A node with a rule of its own, and the index of the rule that it replaces.
    pub(super) exception: Option<(u8, usize, Rule)>,
    /// Whether a node counts the events that it handles. That changes no behaviour, but no state repeats any more.
    pub(super) counts: bool,
}

impl Table {
    /// What the history remembers of an operation, if anything.
    pub(super) fn code(&self, op: &Op<Node>) -> Option<u8> {
        let (kind, value) = match *op {
            Op::Write(value) => (0, value),
            Op::Output(Some(value)) => (1, value),
            Op::Send { message, .. } => (2, message),
            _ => return None,
        };
        self.observed[usize::from(kind)].then_some(10 * kind + value)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Rule {
    pub(super) phase: u8,
    pub(super) effects: Vec<Effect>,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Effect {
    Write(u8),
    /// Writes 1 over 0, and does not wait for the disk.
    WriteBehind,
    Broadcast(u8),
    /// To the sender of the latest message that was not ignored.
    Reply(u8),
    /// To a node by number, which is not symmetric.
    SendTo(u8, u8),
    Arm(u8),
    Disarm(u8),
    Note,
    Output(u8),
    Panic,
    SendToItself,
    SendToNobody,
    ChangeWithoutWrite,
}

/// A table that is no part of the state.
#[derive(Clone)]
pub(super) struct Program(pub(super) Arc<Table>);

impl PartialEq for Program {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Program {}

impl Hash for Program {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("_")
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
pub(super) struct Config {
    pub(super) id: NodeId,
    #[relabel(keep)]
    pub(super) program: Program,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Relabel)]
pub(super) struct Disk(pub(super) u8);

impl Durable for Disk {
    type Write = u8;

    fn apply(&mut self, value: &u8) {
        self.0 = *value;
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
pub(super) struct Node {
    pub(super) config: Config,
    pub(super) phase: u8,
    pub(super) disk: Persistent<Disk>,
    peer: Option<NodeId>,
    count: u32,
}

pub(super) fn node(number: u8) -> NodeId {
    NodeId::new(number).expect("a node")
}

/// The input after a broken connection.
pub(super) fn reset(peer: NodeId) -> u8 {
    10 + peer.get() as u8
}

impl Machine for Node {
    type Config = Config;
    type Durable = Disk;
    type Input = u8;
    type Message = u8;
    type Timer = u8;
    /// `None` is a note.
    type Output = Option<u8>;

    fn restart(config: Config, disk: Disk, out: &mut Outbox<Self>) -> Self {
        let table = config.program.0.clone();
        let mut node = Self { config, phase: 0, disk: Persistent::restored(disk), peer: None, count: 0 };
        if let Some(rule) = table.starts.get(usize::from(disk.0)) {
            node.follow(rule, out);
        }
        node
    }

    fn durable(&self) -> Disk {
        *self.disk
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let (column, sender) = match event {
            Event::Input(input) => (input % 2, None),
            Event::Timer(timer) => (2 + timer, None),
            Event::Message { from, message } => (4 + message, Some(from)),
        };
        let (table, index) =
            (self.config.program.0.clone(), usize::from(self.phase) * EVENTS + usize::from(column));
        let exception =
            table.exception.as_ref().filter(|(id, at, _)| (node(*id), *at) == (self.config.id, index));
        match exception.map(|(.., rule)| rule).or(table.rules[index].as_ref()) {
            _ if self.disk.0 == RETIRED => {}
            Some(rule) => {
                self.count += u32::from(table.counts);
                self.peer = sender.or(self.peer);
                self.follow(rule, out);
            }
            None => out.output(None),
        }
    }
}

impl Node {
    fn follow(&mut self, rule: &Rule, out: &mut Outbox<Self>) {
        let (id, nodes) = (self.config.id, self.config.program.0.nodes);
        self.phase = rule.phase;
        for effect in &rule.effects {
            match *effect {
                Effect::Write(value) if self.disk.0 != RETIRED => self.disk.record(value, out),
                Effect::WriteBehind if self.disk.0 == 0 => self.disk.record_behind(1, out),
                Effect::Broadcast(message) => {
                    NodeSet::first(nodes).without(id).iter().for_each(|to| out.send(to, message))
                }
                Effect::Reply(message) => self.peer.into_iter().for_each(|to| out.send(to, message)),
                Effect::SendTo(to, message) if node(to % nodes) != id => out.send(node(to % nodes), message),
                Effect::Arm(timer) => out.arm(timer),
                Effect::Disarm(timer) => out.disarm(timer),
                Effect::Note => out.output(None),
                Effect::Output(value) => out.output(Some(value)),
                // This does not call the panic hook, so it prints nothing.
                Effect::Panic => std::panic::resume_unwind(Box::new("the table says so")),
                Effect::SendToItself => out.send(id, 0),
                Effect::SendToNobody => out.send(node(7), 0),
                Effect::ChangeWithoutWrite => self.disk = Persistent::restored(Disk(9)),
                Effect::Write(_) | Effect::WriteBehind | Effect::SendTo(..) => {}
            }
        }
    }
}
