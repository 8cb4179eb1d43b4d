//! A machine whose behaviour is a generated table.

use std::sync::Arc;

use althing::{Durable, Event, Machine, NodeId, Outbox, Persistent};
use proptest::array::{uniform2, uniform4};
use proptest::collection::vec;
use proptest::prelude::*;

pub(crate) const HERE: NodeId = NodeId::outside(0);
pub(crate) const THERE: NodeId = NodeId::outside(1);

/// An event of one level causes only notes of the level below, so every chain of reactions ends.
pub(crate) const LEVELS: u8 = 4;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Side {
    Left,
    Right,
}

/// The content of every input, message and output.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Note {
    pub(crate) level: u8,
    /// For each side, how many writes must be durable before anybody outside sees this note or a consequence of it.
    pub(crate) needs: [u32; 2],
}

impl Note {
    pub(crate) fn new(level: u8) -> Self {
        Self { level, needs: [0, 0] }
    }

    pub(crate) fn needing(mut self, side: Side, writes: u32) -> Self {
        let needs = &mut self.needs[side as usize];
        *needs = writes.max(*needs);
        self
    }
}

/// A disk on which a lost, repeated or reordered write is visible.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Log {
    pub(crate) len: u32,
    checksum: u64,
}

impl Durable for Log {
    type Write = u32;

    fn apply(&mut self, write: &u32) {
        self.len += 1;
        self.checksum = self.checksum.wrapping_mul(31).wrapping_add((*write).into());
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Act {
    Record,
    RecordBehind,
    Barrier,
    Send(NodeId),
    Arm(u8),
    Disarm(u8),
    Output,
}

/// What the outer machine does about an output.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Reaction {
    Announce,
    Step(Side),
    Start,
    Stop,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Script {
    /// What the machine does for an event of each level. A start has level 1.
    pub(crate) acts: [Vec<Act>; LEVELS as usize],
    /// The reactions to its outputs of each level. Those of level 0 are only announced.
    pub(crate) reactions: [Vec<Reaction>; LEVELS as usize],
}

impl Script {
    pub(crate) fn reactions_to(&self, note: Note) -> &[Reaction] {
        if note.level == 0 { &[Reaction::Announce] } else { &self.reactions[usize::from(note.level)] }
    }
}

pub(crate) type Scripts = [Arc<Script>; 2];

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Scripted {
    side: Side,
    script: Arc<Script>,
    log: Persistent<Log>,
    /// The number of writes on which the machine relies.
    pub(crate) awaited: u32,
}

impl Machine for Scripted {
    type Config = (Side, Arc<Script>);
    type Durable = Log;
    type Input = Note;
    type Message = Note;
    /// The level of the expiry.
    type Timer = u8;
    type Output = Note;

    fn restart((side, script): Self::Config, log: Log, out: &mut Outbox<Self>) -> Self {
        let mut machine = Self { side, script, log: Persistent::restored(log), awaited: log.len };
        machine.step(Event::Input(Note::new(1)), out);
        machine
    }

    fn durable(&self) -> Log {
        *self.log
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let cause = match event {
            Event::Input(note) | Event::Message { message: note, .. } => note,
            Event::Timer(level) => Note::new(level),
        };
        let len_before = self.log.len;

        for act in &self.script.acts[usize::from(cause.level)] {
            let lower = cause.level.checked_sub(1);
            let note = lower.map(|level| Note { level, ..cause.needing(self.side, self.awaited) });

            match (*act, note) {
                (Act::Record, _) => {
                    self.log.record(self.log.len, out);
                    self.awaited = self.log.len;
                }
                (Act::RecordBehind, _) => self.log.record_behind(self.log.len, out),
                (Act::Barrier, _) if self.log.len > len_before => {
                    out.barrier();
                    self.awaited = self.log.len;
                }
                (Act::Send(to), Some(note)) => out.send(to, note),
                (Act::Output, Some(note)) => out.output(note),
                (Act::Arm(timer), _) => out.arm(timer),
                (Act::Disarm(timer), _) => out.disarm(timer),
                (Act::Barrier | Act::Send(_) | Act::Output, _) => {}
            }
        }
    }
}

pub(crate) fn any_acts() -> impl Strategy<Value = Vec<Act>> {
    let act = prop_oneof![
        3 => Just(Act::Record),
        2 => Just(Act::RecordBehind),
        1 => Just(Act::Barrier),
        2 => prop::sample::select(vec![HERE, THERE]).prop_map(Act::Send),
        2 => (0..LEVELS).prop_map(Act::Arm),
        1 => (0..LEVELS).prop_map(Act::Disarm),
        4 => Just(Act::Output),
    ];
    vec(act, 0..6)
}

pub(crate) fn any_reaction() -> impl Strategy<Value = Reaction> {
    use Reaction::{Announce, Start, Step, Stop};
    prop::sample::select(vec![Announce, Announce, Step(Side::Left), Step(Side::Right), Start, Start, Stop])
}

pub(crate) fn any_scripts() -> impl Strategy<Value = Scripts> {
    let tables = (uniform4(any_acts()), uniform4(vec(any_reaction(), 0..4)));
    uniform2(tables.prop_map(|(acts, reactions)| Arc::new(Script { acts, reactions })))
}
