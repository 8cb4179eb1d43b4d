//! A set of keys that answers numbered requests, as a host needs it. Its state travels in parts of one key each.

use std::collections::BTreeSet;

use althing::{Durable, Event, Machine, Outbox, Persistent};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Keys(pub(crate) BTreeSet<u64>);

impl Keys {
    pub(crate) fn of(keys: impl IntoIterator<Item = u64>) -> Self {
        Self(keys.into_iter().collect())
    }
}

impl Durable for Keys {
    type Write = u64;

    fn apply(&mut self, key: &u64) {
        self.0.insert(*key);
    }

    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        let start = before.and_then(|part| part.0.last()).map_or(0, |last| last + 1);
        self.0.range(start..).next().map(|key| Self([*key].into()))
    }

    fn add_part(&mut self, part: Self) {
        self.0.extend(part.0);
    }
}

/// Each request writes a key, even one that the set already has.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct KeySet(Persistent<Keys>);

impl Machine for KeySet {
    type Config = ();
    type Durable = Keys;
    type Input = (u64, u64);
    type Message = ();
    type Timer = ();
    type Output = (u64, ());

    fn restart((): (), disk: Keys, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(disk))
    }

    fn durable(&self) -> Keys {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input((request, key)) = event {
            self.0.record(key, out);
            out.output((request, ()));
        }
    }
}
