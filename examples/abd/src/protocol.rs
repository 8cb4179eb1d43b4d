//! The ABD register (Attiya, Bar-Noy and Dolev, 1995): a value that stays available while a majority of its replicas is.
//!
//! A client asks a majority for their values, and then stores the newest one at a majority. A write stores a newer one.

use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox, Persistent};
use serde::{Deserialize, Serialize};

/// A value with its version. The greater one is newer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Versioned {
    version: u32,
    value: u8,
}

impl Durable for Versioned {
    type Write = Self;

    fn apply(&mut self, newer: &Self) {
        *self = *newer;
    }
}

/// The number is that of the client's call, so that late replies do no harm.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Message {
    /// Asks a replica for its value.
    Get(u32),
    /// The reply to `Get`.
    Has(u32, Versioned),
    /// Asks a replica to keep this value, unless it has a newer one.
    Put(u32, Versioned),
    /// The reply to `Put`.
    Stored(u32),
}

/// Keeps a copy of the register on its disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Replica {
    stored: Persistent<Versioned>,
}

impl Machine for Replica {
    type Config = ();
    type Durable = Versioned;
    type Input = ();
    type Message = Message;
    type Timer = ();
    type Output = ();

    fn restart((): (), disk: Versioned, _: &mut Outbox<Self>) -> Self {
        Self { stored: Persistent::restored(disk) }
    }

    fn durable(&self) -> Versioned {
        *self.stored
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Message { from, message: Message::Get(call) } => {
                out.send(from, Message::Has(call, *self.stored))
            }
            Event::Message { from, message: Message::Put(call, new) } => {
                if new > *self.stored {
                    self.stored.record(new, out);
                }
                out.send(from, Message::Stored(call));
            }
            _ => {}
        }
    }
}

/// What a client is told at its start.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Config {
    /// The nodes that are replicas.
    pub replicas: NodeSet,
    /// Whether this client writes or reads. It ignores calls of the other kind.
    pub is_writer: bool,
    /// Whether a read stores what it has read before it answers. Without that, a later read can see an older value.
    pub writes_back: bool,
}

/// Makes one call at a time. The input `Some(value)` writes, and `None` reads. The output is the value afterwards.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Client {
    config: Config,
    /// How many calls have ended.
    calls: u32,
    open: Option<Call>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Call {
    write: Option<u8>,
    /// What the replicas are asked now, and who has replied.
    request: Message,
    replied: NodeSet,
    newest: Versioned,
}

impl Client {
    /// Whether it waits for a call to end.
    pub fn is_busy(&self) -> bool {
        self.open.is_some()
    }

    /// Asks the replicas that have not replied, and does so again when the timer expires.
    fn ask(&mut self, call: Call, out: &mut Outbox<Self>) {
        let silent = self.config.replicas.iter().filter(|replica| !call.replied.contains(*replica));
        silent.for_each(|replica| out.send(replica, call.request));
        out.arm(());
        self.open = Some(call);
    }

    fn count(&mut self, call: Call, from: NodeId, out: &mut Outbox<Self>) {
        let Call { write, request, replied, newest } = Call { replied: call.replied.with(from), ..call };
        if replied.len() * 2 <= self.config.replicas.len() {
            self.open = Some(Call { replied, ..call });
        } else if request == Message::Get(self.calls) && (write.is_some() || self.config.writes_back) {
            let newest = write.map_or(newest, |value| Versioned { version: newest.version + 1, value });
            self.ask(
                Call { write, request: Message::Put(self.calls, newest), replied: NodeSet::EMPTY, newest },
                out,
            );
        } else {
            (self.calls, self.open) = (self.calls + 1, None);
            out.disarm(());
            out.output(newest.value);
        }
    }
}

impl Machine for Client {
    type Config = Config;
    type Durable = ();
    type Input = Option<u8>;
    type Message = Message;
    type Timer = ();
    type Output = u8;

    fn restart(config: Config, (): (), _: &mut Outbox<Self>) -> Self {
        Self { config, calls: 0, open: None }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match (event, self.open) {
            (Event::Input(write), None) if write.is_some() == self.config.is_writer => {
                let (request, newest) = (Message::Get(self.calls), Versioned::default());
                self.ask(Call { write, request, replied: NodeSet::EMPTY, newest }, out);
            }
            (Event::Timer(()), Some(call)) => self.ask(call, out),
            (Event::Message { from, message }, Some(call)) => match message {
                Message::Has(number, it) if call.request == Message::Get(number) => {
                    self.count(Call { newest: call.newest.max(it), ..call }, from, out);
                }
                Message::Stored(number) if call.request == Message::Put(number, call.newest) => {
                    self.count(call, from, out);
                }
                _ => {}
            },
            _ => {}
        }
    }
}
