//! A machine with messages and a timer.

use althing::{Event, Machine, NodeId, Outbox, Persistent};

use crate::keys::Keys;

/// Sends the keys that it is given. It stores and reports each key that it receives, and returns that to the sender.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Echo(Persistent<Keys>);

impl Machine for Echo {
    type Config = ();
    type Durable = Keys;
    /// A receiver and a key.
    type Input = (NodeId, u64);
    type Message = u64;
    type Timer = ();
    /// A sender and a key.
    type Output = (NodeId, u64);

    fn restart((): (), disk: Keys, out: &mut Outbox<Self>) -> Self {
        out.arm(());
        Self(Persistent::restored(disk))
    }

    fn durable(&self) -> Keys {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input((to, key)) => out.send(to, key),
            Event::Message { from, message: key } => {
                self.0.record(key, out);
                out.output((from, key));
                out.send(from, key);
            }
            Event::Timer(()) => out.disarm(()),
        }
    }
}
