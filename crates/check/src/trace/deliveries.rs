//! Matches the messages that arrive in a trace with the steps that have sent them, for the sequence diagrams.

use std::collections::{BTreeMap, VecDeque};

use althing::node::NodeId;

use crate::trace::{Datum, Effect, Happening, Trace};

/// A diagram ends with at most this many messages in flight. A large cluster leaves hundreds, which would bury the steps.
const MAX_IN_FLIGHT: usize = 8;

/// What has become of the messages of a trace. Steps are known by their position, from 1.
pub(super) struct Deliveries<'a> {
    /// For each step, the step that has sent its message, or 0 if none has.
    pub(super) origins: Vec<usize>,
    /// The latest messages that have neither arrived nor been lost, oldest first. Empty if the trace has a cycle.
    pub(super) in_flight: Vec<Sent<'a>>,
}

/// A message, and the step that has sent it.
pub(super) struct Sent<'a> {
    pub(super) step: usize,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: &'a Datum,
}

/// The equal messages from one node to another.
#[derive(Default)]
struct Copies<'a> {
    in_flight: VecDeque<Sent<'a>>,
    last_sent: usize,
}

impl Trace {
    /// Equal messages are taken to arrive in the order in which they were sent, and the last one may arrive repeatedly.
    pub(super) fn deliveries(&self) -> Deliveries<'_> {
        let mut network = BTreeMap::<_, Copies>::new();
        let mut origins = Vec::new();
        for (step, line) in (1..).zip(&self.lines) {
            let key = line.message().map(|(from, message)| (from, line.node, message.json()));
            let copies = key.and_then(|key| network.get_mut(&key));
            origins.push(copies.map_or(0, |copies| copies.deliver(&line.input)));

            for effect in &line.effects {
                let Effect::Send { to, message } = effect else { continue };
                let copies = network.entry((line.node, *to, message.json())).or_default();
                copies.in_flight.push_back(Sent { step, from: line.node, to: *to, message });
                copies.last_sent = step;
            }
        }
        if self.cycle.is_some() {
            return Deliveries { origins, in_flight: Vec::new() };
        }

        let mut in_flight: Vec<_> = network.into_values().flat_map(|copies| copies.in_flight).collect();
        in_flight.sort_by_key(|sent| sent.step);
        in_flight.drain(..in_flight.len().saturating_sub(MAX_IN_FLIGHT));
        Deliveries { origins, in_flight }
    }
}

impl Copies<'_> {
    /// Takes the oldest copy off the network, unless it is duplicated. Returns the step that has sent it.
    fn deliver(&mut self, happening: &Happening) -> usize {
        let origin = self.in_flight.front().map_or(self.last_sent, |sent| sent.step);
        if !matches!(happening, Happening::Duplicate(_)) {
            self.in_flight.pop_front();
        }
        origin
    }
}
