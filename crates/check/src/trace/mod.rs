//! Records of what happened in a cluster, which you can save, read, draw and replay.
//!
//! A trace file has one JSON object on each line: first a [`Header`], then a [`Line`] for each step. A
//! line says what happened, to which node, and what the node did in response. What real servers record is judged by
//! [`audit`](mod@crate::audit).
//!
//! If a run is wrong because it goes on for ever, its trace has a cycle: after some first steps, the
//! others lead back to the state where they began.
//!
//! Traces do not depend on the type of the machine. Its values are [`Datum`]s.

pub(crate) mod annotation;
mod changes;
mod conformance;
mod datum;
mod deliveries;
mod file;
mod html;
mod itf;
mod mermaid;
mod role;
#[cfg(test)]
mod sample;
mod shiviz;
mod story;
mod text;

use althing::node::{NodeId, NodeSet};
use serde::{Deserialize, Serialize};

pub(crate) use annotation::{DOWN, NOT_STARTED};
pub(crate) use changes::changed_fields;
pub use conformance::{Nonconformance, Replay, ReplayError};
pub(crate) use datum::Codec;
pub use datum::Datum;
pub use file::{Header, TraceError, VERSION, read_header, read_lines};
pub use html::SHARED_PAGE_FILES;
pub(crate) use role::type_name;
pub(crate) use story::{describe_effects, describe_event, shortened};
pub(crate) use text::printable;

/// An event that a node handles.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Event {
    /// A message arrives.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: Datum,
    },
    /// A timer expires.
    Timer(Datum),
    /// The application gives an input.
    Input(Datum),
}

/// An operation that a node asks its host to perform.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// Write this to the disk.
    Write(Datum),
    /// Make every write so far durable.
    Sync,
    /// Send a message.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: Datum,
    },
    /// Start a timer.
    Arm(Datum),
    /// Stop a timer.
    Disarm(Datum),
    /// Give this output to the application.
    Output(Datum),
}

/// What happened in a step.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Happening {
    /// The node handled this event.
    Event(Event),
    /// The node handled this message, and a copy stays in flight.
    Duplicate(Event),
    /// The node began to handle this event, and crashed after it had performed the effects. They
    /// include the writes behind that reached its disk.
    Crash(Event),
    /// The node crashed between two steps. The effects are the writes behind that reached its disk.
    Restart,
    /// This message to the node was lost.
    Lose(Event),
    /// The network was cut between these nodes and the others.
    Cut(NodeSet),
    /// The cut ended.
    Heal,
    /// A tick of time passed.
    Tick,
}

/// One step of a trace.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Line {
    /// The number of the step, from 1.
    pub step: u64,
    /// The node that it happened to. Node 0 if it happened to the network, or to all nodes.
    pub node: NodeId,
    /// What happened.
    pub input: Happening,
    /// The operations that the node performed.
    pub effects: Vec<Effect>,
    /// A description of the node after the step. Lines that begin with `-- ` may follow it: they tell what the other
    /// fields cannot, such as a crash within a restart or the [cause](Trace::cause). A replay needs them.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub state: String,
}

impl Line {
    /// Converts its event and its effects.
    pub(crate) fn try_map(
        self,
        event: &dyn Fn(Event) -> Result<Event, String>,
        effect: &dyn Fn(&Effect) -> Result<Effect, String>,
    ) -> Result<Self, String> {
        let input = match self.input {
            Happening::Event(it) => Happening::Event(event(it)?),
            Happening::Duplicate(it) => Happening::Duplicate(event(it)?),
            Happening::Crash(it) => Happening::Crash(event(it)?),
            Happening::Lose(it) => Happening::Lose(event(it)?),
            other @ (Happening::Restart | Happening::Cut(_) | Happening::Heal | Happening::Tick) => other,
        };
        Ok(Self { input, effects: self.effects.iter().map(effect).collect::<Result<_, _>>()?, ..self })
    }
}

/// A run of a cluster, which usually violates a property.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Trace {
    /// The property that is violated by the last step, or by the cycle if there is one. Empty if none is.
    pub property: String,
    /// The nodes.
    pub nodes: NodeSet,
    /// A description of each node before the first step. A line with its role may follow. The first may also have the property's
    /// [sentence](crate::Model::explains) and, if there are no steps, the [cause](Self::cause).
    pub initial: Vec<String>,
    /// The steps, in order.
    pub lines: Vec<Line>,
    /// How many steps come before the cycle, if there is one. All later steps repeat for ever. There is
    /// at least one, and the last of them leads back to the state before the first.
    pub cycle: Option<usize>,
}
