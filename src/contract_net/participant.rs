//! Combines manager and contractor into one machine type, because all machines of a cluster have the same
//! type.

use core::time::Duration;

use crate::clock::Timing;
use crate::contract_net::award::{AwardRule, LowestCost};
use crate::contract_net::contractor::{self, Contractor, Promises};
use crate::contract_net::ledger::{Command, Ledger};
use crate::contract_net::manager::{self, Manager};
use crate::contract_net::message::Message;
use crate::contract_net::refusal::Refusal;
use crate::contract_net::rules::{Published, Rules};
use crate::machine::{Durable, Event, Machine};
use crate::node::NodeId;
use crate::outbox::Outbox;
use crate::relabel::Relabel;

/// A manager or a contractor. It only forwards events.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[allow(clippy::large_enum_variant)] // A host has few participants, and does not move them around.
pub enum Participant<A = LowestCost, R = Published> {
    /// A manager.
    Manager(Manager<A, R>),
    /// A contractor.
    Contractor(Contractor<R>),
}

/// The configuration of a participant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub enum Config<A = LowestCost, R = Published> {
    /// The configuration of a manager.
    Manager(manager::Config<A, R>),
    /// The configuration of a contractor.
    Contractor(contractor::Config<R>),
}

/// The disk of a participant. A manager uses only the ledger, a contractor only the promises.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(deny_unknown_fields))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Disk {
    /// The manager's disk.
    pub ledger: Ledger,
    /// The contractor's disk.
    pub promises: Promises,
}

/// Defines an enum with one variant for managers and one for contractors.
macro_rules! either {
    ($(#[$doc:meta])* $name:ident: $manager:ty, $contractor:ty) => {
        $(#[$doc])*
        pub enum $name {
            /// For a manager.
            Manager($manager),
            /// For a contractor.
            Contractor($contractor),
        }

        impl From<$manager> for $name {
            fn from(of: $manager) -> Self {
                Self::Manager(of)
            }
        }

        impl From<$contractor> for $name {
            fn from(of: $contractor) -> Self {
                Self::Contractor(of)
            }
        }
    };
}

either! {
    /// A change to the disk.
    #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
    #[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
    #[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
    Write: Command, contractor::Write
}

either! {
    /// A request from the host.
    #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
    #[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
    #[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
    Input: manager::Input, contractor::Input
}

either! {
    /// A timer.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
    #[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
    #[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
    Timer: manager::Timer, contractor::Timer
}

either! {
    /// A notification to the host.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    #[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
    Output: manager::Output, contractor::Output
}

impl Timer {
    /// How long this timer runs. Give all participants the same `timing`.
    pub fn duration(self, timing: Timing) -> Duration {
        match self {
            Self::Manager(timer) => timer.duration(timing),
            Self::Contractor(timer) => timer.duration(timing),
        }
    }
}

impl Durable for Disk {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        match write {
            Write::Manager(command) => Durable::apply(&mut self.ledger, command),
            Write::Contractor(write) => self.promises.apply(write),
        }
    }
}

impl<A: AwardRule, R: Rules> Machine for Participant<A, R> {
    type Config = Config<A, R>;
    type Durable = Disk;
    type Input = Input;
    type Message = Message;
    type Timer = Timer;
    type Output = Output;

    fn restart(config: Config<A, R>, disk: Disk, out: &mut Outbox<Self>) -> Self {
        match config {
            Config::Manager(config) => Self::Manager(Manager::start(config, disk.ledger, out)),
            Config::Contractor(config) => Self::Contractor(Contractor::start(config, disk.promises, out)),
        }
    }

    fn durable(&self) -> Disk {
        match self {
            Self::Manager(it) => Disk { ledger: it.durable(), promises: Promises::default() },
            Self::Contractor(it) => Disk { ledger: Ledger::default(), promises: it.durable() },
        }
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match (self, event) {
            (Self::Manager(it), Event::Message { from, message }) => it.receive(from, message, out),
            (Self::Manager(it), Event::Timer(Timer::Manager(timer))) => it.expire(timer, out),
            (Self::Manager(it), Event::Input(Input::Manager(input))) => it.handle(input, out),
            (Self::Contractor(it), Event::Message { from, message }) => it.receive(from, message, out),
            (Self::Contractor(it), Event::Timer(Timer::Contractor(timer))) => it.expire(timer, out),
            (Self::Contractor(it), Event::Input(Input::Contractor(input))) => it.handle(input, out),
            // The host mixed up the roles. There is no such timer to expire, and such a request is refused.
            (Self::Manager(_), Event::Timer(Timer::Contractor(_))) => {}
            (Self::Contractor(_), Event::Timer(Timer::Manager(_))) => {}
            (Self::Manager(_), Event::Input(Input::Contractor(_))) => {
                out.output(manager::Output::Refused(Refusal::WrongRole).into());
            }
            (Self::Contractor(_), Event::Input(Input::Manager(_))) => {
                out.output(contractor::Output::Refused(Refusal::WrongRole).into());
            }
        }
    }
}

impl<A: AwardRule, R: Rules> Participant<A, R> {
    /// The node that this participant runs on.
    pub fn id(&self) -> NodeId {
        match self {
            Self::Manager(it) => it.id(),
            Self::Contractor(it) => it.id(),
        }
    }

    /// The manager, if this is one.
    pub fn manager(&self) -> Option<&Manager<A, R>> {
        match self {
            Self::Manager(it) => Some(it),
            Self::Contractor(_) => None,
        }
    }

    /// The contractor, if this is one.
    pub fn contractor(&self) -> Option<&Contractor<R>> {
        match self {
            Self::Manager(_) => None,
            Self::Contractor(it) => Some(it),
        }
    }
}
