//! A store of small numbers. Its state travels in parts of one entry each.

use std::collections::BTreeMap;

use althing::raft::Command;
use althing::{Durable, Event, Machine, Outbox, Persistent};

/// A part with this key replaces the earlier parts, as if `add_part` were missing.
pub(crate) const REPLACING_KEY: u8 = 255;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Contents(BTreeMap<u8, u8>);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Put(u8, u8);

impl Command for Put {
    fn bytes(&self) -> u64 {
        2
    }
}

impl Durable for Contents {
    type Write = Put;

    fn apply(&mut self, Put(key, value): &Put) {
        self.0.insert(*key, *value);
    }

    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        let last = before.and_then(|part| part.0.keys().next_back());
        let next = self.0.iter().find(|(key, _)| last.is_none_or(|last| *key > last));
        next.map(|(key, value)| Self([(*key, *value)].into()))
    }

    fn add_part(&mut self, mut part: Self) {
        if part.0.contains_key(&REPLACING_KEY) {
            self.0.clear();
        }
        self.0.append(&mut part.0);
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Ask {
    Put(u8, u8),
    Get(u8),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Store(Persistent<Contents>);

impl Machine for Store {
    type Config = ();
    type Durable = Contents;
    type Input = Ask;
    type Message = ();
    type Timer = ();
    /// A key and its value.
    type Output = (u8, Option<u8>);

    fn restart((): (), disk: Contents, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(disk))
    }

    fn durable(&self) -> Contents {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let key = match event {
            Event::Input(Ask::Put(key, value)) => {
                self.0.record(Put(key, value), out);
                key
            }
            Event::Input(Ask::Get(key)) => key,
            Event::Message { .. } | Event::Timer(()) => return,
        };
        out.output((key, self.0.0.get(&key).copied()));
    }
}
