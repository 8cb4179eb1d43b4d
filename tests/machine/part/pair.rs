//! Two scripted machines as parts. The right one runs on demand.

use althing::part::{self, OnDemand, OneOf2, Part, Switch, TimerOfRun, Wiring};
use althing::{Event, Machine, NodeId, Outbox};

use super::scripted::{HERE, Log, Note, Reaction, Scripted, Scripts, Side};

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Pair {
    scripts: Scripts,
    pub(crate) left: Part<Scripted>,
    pub(crate) right: Part<OnDemand<Scripted>>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Timer {
    Left(u8),
    Right(TimerOfRun<u8>),
}

const LEFT: Wiring<Pair, Scripted> = Wiring {
    part: |pair| &mut pair.left,
    write: OneOf2::First,
    timer: Timer::Left,
    send: |pair, to, note, out| part::deliver(pair, HERE, to, (Side::Right, note), out),
    output: |pair, note, out| pair.react_to_output(Side::Left, note, out),
};

const RIGHT: Wiring<Pair, OnDemand<Scripted>> = Wiring {
    part: |pair| &mut pair.right,
    write: OneOf2::Second,
    timer: Timer::Right,
    send: |pair, to, note, out| part::deliver(pair, HERE, to, (Side::Left, note), out),
    output: |pair, note, out| pair.react_to_output(Side::Right, note, out),
};

impl Machine for Pair {
    type Config = Scripts;
    type Durable = (Log, Log);
    type Input = (Reaction, Note);
    /// A note, and the side that gets it.
    type Message = (Side, Note);
    type Timer = Timer;
    type Output = Note;

    fn restart(scripts: Scripts, (left, right): (Log, Log), out: &mut Outbox<Self>) -> Self {
        part::begin(out, |parts| Self {
            left: parts.restart(&LEFT, (Side::Left, scripts[0].clone()), left),
            right: parts.restart(&RIGHT, (), right),
            scripts,
        })
    }

    fn durable(&self) -> (Log, Log) {
        (self.left.durable(), self.right.durable())
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input((reaction, mut note)) => self.react(reaction, &mut note, out),
            Event::Message { from, message: (side, note) } => self.receive(from, side, note, out),
            Event::Timer(Timer::Left(timer)) => LEFT.step(self, Event::Timer(timer), out),
            Event::Timer(Timer::Right(timer)) => RIGHT.step(self, Event::Timer(timer), out),
        }
    }
}

impl Pair {
    fn receive(&mut self, from: NodeId, side: Side, message: Note, out: &mut Outbox<Self>) {
        match side {
            Side::Left => LEFT.step(self, Event::Message { from, message }, out),
            Side::Right => RIGHT.step(self, Event::Message { from, message }, out),
        }
    }

    fn react_to_output(&mut self, side: Side, mut note: Note, out: &mut Outbox<Self>) {
        let script = self.scripts[side as usize].clone();
        for reaction in script.reactions_to(note) {
            self.react(*reaction, &mut note, out);
        }
    }

    /// After a step of a part, the note also relies on that step's writes.
    fn react(&mut self, reaction: Reaction, note: &mut Note, out: &mut Outbox<Self>) {
        match reaction {
            Reaction::Announce => out.output(*note),
            Reaction::Step(Side::Left) => {
                LEFT.step(self, Event::Input(*note), out);
                *note = note.needing(Side::Left, self.left.awaited);
            }
            Reaction::Step(Side::Right) => {
                RIGHT.step(self, Event::Input(Switch::Input(*note)), out);
                *note = note.needing(Side::Right, self.right.running().map_or(0, |right| right.awaited));
            }
            Reaction::Start => {
                let config = (Side::Right, self.scripts[1].clone());
                RIGHT.step(self, Event::Input(Switch::Start(config)), out);
            }
            Reaction::Stop => RIGHT.step(self, Event::Input(Switch::Stop), out),
        }
    }
}
