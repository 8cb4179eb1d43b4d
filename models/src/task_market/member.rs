//! Replicas and contractors as one machine type, because all machines of a cluster have the same type.

use althing::contract_net::participant;
use althing::machine::WriteOf;
use althing::replicated::{self, Input, Message, Outsider, Published, Replicated, Rules, outsider};
use althing::{Durable, Event, Machine, Op, Outbox};
use serde::{Deserialize, Serialize};

use crate::contract_net::Node;

/// A replica of the manager.
pub type Replica<R = Published> = Replicated<Node, R>;

/// A contractor, which believes that the manager is a single node.
pub type Contractor = Outsider<Node, Node>;

/// A replica of the manager, or a contractor. It only forwards events.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[allow(clippy::large_enum_variant)] // Each is stored once.
pub enum Member<R: Rules = Published> {
    /// A replica.
    Replica(Replica<R>),
    /// A contractor.
    Contractor(Contractor),
}

/// Defines an enum with one variant for replicas and one for contractors.
macro_rules! either {
    ($(#[$doc:meta])* $name:ident: $replica:ty, $contractor:ty) => {
        $(#[$doc])*
        #[allow(clippy::large_enum_variant)]
        pub enum $name {
            /// For a replica.
            Replica($replica),
            /// For a contractor.
            Contractor($contractor),
        }

        impl From<$replica> for $name {
            fn from(of: $replica) -> Self {
                Self::Replica(of)
            }
        }

        impl From<$contractor> for $name {
            fn from(of: $contractor) -> Self {
                Self::Contractor(of)
            }
        }
    };
}

type Promised = participant::Disk;

either! {
    /// A change of the disk.
    #[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
    Write: replicated::Write<Promised>, participant::Write
}

either! {
    /// A request from the host.
    #[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
    Asked: Input<participant::Input>, participant::Input
}

either! {
    /// A timer.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
    Timer: replicated::Timer<participant::Timer>, participant::Timer
}

either! {
    /// A report to the host.
    #[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
    Output: replicated::Output<Node>, participant::Output
}

/// The configuration of a member.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[allow(clippy::large_enum_variant)]
pub enum Config<R = Published> {
    /// For a replica.
    Replica(replicated::Config<Node, R>),
    /// For a contractor.
    Contractor(outsider::Config<Node>),
}

/// The disk of a member. A replica uses only the first part, a contractor only the second.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Disk {
    replica: replicated::Disk<Promised>,
    /// The contractor's disk.
    pub contractor: Promised,
}

impl Durable for Disk {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        match write {
            Write::Replica(write) => self.replica.apply(write),
            Write::Contractor(write) => self.contractor.apply(write),
        }
    }
}

impl<R: Rules> Machine for Member<R> {
    type Config = Config<R>;
    type Durable = Disk;
    type Input = Asked;
    type Message = Message<Node>;
    type Timer = Timer;
    type Output = Output;

    fn restart(config: Config<R>, disk: Disk, out: &mut Outbox<Self>) -> Self {
        match config {
            Config::Replica(config) => {
                let mut ops = Outbox::new();
                let replica = Replicated::restart(config, disk.replica, &mut ops);
                pass_on(ops, out);
                Self::Replica(replica)
            }
            Config::Contractor(config) => {
                let mut ops = Outbox::new();
                let contractor = Outsider::restart(config, disk.contractor, &mut ops);
                pass_on(ops, out);
                Self::Contractor(contractor)
            }
        }
    }

    fn durable(&self) -> Disk {
        match self {
            Self::Replica(it) => Disk { replica: it.durable(), ..Disk::default() },
            Self::Contractor(it) => Disk { contractor: it.durable(), ..Disk::default() },
        }
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match self {
            Self::Replica(it) => {
                let (Some(event), mut ops) = (for_replica(event), Outbox::new()) else { return };
                it.step(event, &mut ops);
                pass_on(ops, out);
            }
            Self::Contractor(it) => {
                let (Some(event), mut ops) = (for_contractor(event), Outbox::new()) else { return };
                it.step(event, &mut ops);
                pass_on(ops, out);
            }
        }
    }
}

/// Passes on the effects of a replica or a contractor.
fn pass_on<M, R: Rules>(mut ops: Outbox<M>, out: &mut Outbox<Member<R>>)
where
    M: Machine<Message = Message<Node>, Timer: Into<Timer>, Output: Into<Output>>,
    WriteOf<M>: Into<Write>,
{
    for op in ops.drain() {
        out.relay(match op {
            Op::Write(write) => Op::Write(write.into()),
            Op::Sync => Op::Sync,
            Op::Send { to, message } => Op::Send { to, message },
            Op::Arm(timer) => Op::Arm(timer.into()),
            Op::Disarm(timer) => Op::Disarm(timer.into()),
            Op::Output(output) => Op::Output(output.into()),
        });
    }
}

/// The event as a replica sees it. `None` if it is for a contractor.
pub fn for_replica<R: Rules>(event: Event<Member<R>>) -> Option<Event<Replica<R>>> {
    Some(match event {
        Event::Message { from, message } => Event::Message { from, message },
        Event::Timer(Timer::Replica(timer)) => Event::Timer(timer),
        Event::Input(Asked::Replica(input)) => Event::Input(input),
        Event::Timer(Timer::Contractor(_)) | Event::Input(Asked::Contractor(_)) => return None,
    })
}

/// The event as a contractor sees it. `None` if it is for a replica.
pub fn for_contractor<R: Rules>(event: Event<Member<R>>) -> Option<Event<Contractor>> {
    Some(match event {
        Event::Message { from, message } => Event::Message { from, message },
        Event::Timer(Timer::Contractor(timer)) => Event::Timer(timer),
        Event::Input(Asked::Contractor(input)) => Event::Input(input),
        Event::Timer(Timer::Replica(_)) | Event::Input(Asked::Replica(_)) => return None,
    })
}

impl<R: Rules> Member<R> {
    /// The replica, if this is one.
    pub fn replica(&self) -> Option<&Replica<R>> {
        match self {
            Self::Replica(it) => Some(it),
            Self::Contractor(_) => None,
        }
    }

    /// The contractor, if this is one.
    pub fn contractor(&self) -> Option<&Contractor> {
        match self {
            Self::Replica(_) => None,
            Self::Contractor(it) => Some(it),
        }
    }
}
