//! A machine for tests that differ only in their durable state.

use std::marker::PhantomData;

use althing::machine::Value;
use althing::{Durable, Event, Machine, Outbox, Persistent};

/// A state that clients see as a number.
pub(super) trait Readable: Durable {
    fn read(&self) -> u64;
}

/// A request is a write, or `None` to read. The answer is the state afterwards. The timers of type `T` are never armed.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Store<D, T = !>(Persistent<D>, PhantomData<T>);

impl<D: Readable, T: Value + Copy + Ord> Machine for Store<D, T> {
    type Config = ();
    type Durable = D;
    type Input = (u64, Option<D::Write>);
    type Message = ();
    type Timer = T;
    type Output = (u64, u64);

    fn restart((): (), disk: D, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(disk), PhantomData)
    }

    fn durable(&self) -> D {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let Event::Input((number, request)) = event else { return };
        if let Some(write) = request {
            self.0.record(write, out);
        }
        out.output((number, self.0.read()));
    }
}
