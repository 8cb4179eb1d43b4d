//! The part of a declaration that depends on the type of the machine.

use std::ops::Range;

use althing::machine::{Event, Machine};
use althing::node::NodeId;
use althing::observe::{History, Step};
use althing::outbox::Op;

use crate::declare::goal::Liveness;
use crate::declare::linearizable::{Outcomes, Sequential};
use crate::declare::property::Condition;
use crate::faults::cell::Codecs;
use crate::faults::host::Host;

/// The user's functions and values. Names and numbers are in [`Options`](super::options::Options), whose lists of properties,
/// budgets, bounds and goals have the same order as the lists here.
pub(crate) struct Typed<M: Machine, H: History<M>> {
    pub(crate) configs: Vec<M::Config>,
    pub(crate) host: Host<M>,
    /// The inputs that the application may give, each as an `Event::Input`.
    pub(crate) inputs: Vec<Event<M>>,
    /// Returns the input that a node gets when its connection to a peer breaks.
    pub(crate) reset: Option<fn(&M::Config, NodeId) -> M::Input>,
    /// A node can crash if any of these says so, or if there are none.
    pub(crate) can_crash: Vec<Box<dyn Fn(&M) -> bool + Send + Sync>>,
    pub(crate) choices: Vec<Box<dyn Fn(&M) -> Vec<M::Input> + Send + Sync>>,
    /// For each call of `budgets`, the indices of its budgets, and which of them an event spends.
    pub(crate) spends: Vec<(Range<usize>, Box<OfEvent<M, Option<usize>>>)>,
    /// For each named budget, whether an event spends it.
    pub(crate) spends_named: Vec<Box<OfEvent<M, bool>>>,
    pub(crate) environment: Option<Box<dyn Fn(&M, &Event<M>) -> bool + Send + Sync>>,
    pub(crate) dead: Option<Box<Dead<M>>>,
    pub(crate) is_note: fn(&M::Output) -> bool,
    pub(crate) labels: Vec<Box<dyn Fn(&Step<'_, M>) -> &'static str + Send + Sync>>,
    pub(crate) describe: Option<Box<dyn Fn(&M) -> String + Send + Sync>>,
    pub(crate) conditions: Vec<Condition<M, H>>,
    pub(crate) constraints: Vec<Box<Constraint<M>>>,
    pub(crate) liveness: Option<Liveness<M>>,
    /// The goals that were declared one by one. They follow those of `liveness`.
    pub(crate) goals: Vec<fn(&[&M]) -> bool>,
    pub(crate) specification: Option<Box<dyn Sequential<M>>>,
    pub(crate) outcomes: Outcomes<M>,
    pub(crate) codecs: Codecs<M>,
    /// Changes a foreign node's configuration, so that the node is identified by its past. `None` for other machines.
    pub(crate) without_digest: Option<fn(&M::Config) -> M::Config>,
}

type OfEvent<M, T> = dyn Fn(&Event<M>) -> T + Send + Sync;

/// Whether a message from this sender can no longer change a receiver in this state.
type Dead<M> = dyn Fn(&<M as Machine>::Message, NodeId, &M) -> bool + Send + Sync;

/// Whether a step that leaves this machine and performs these operations is within a bound.
type Constraint<M> = dyn Fn(&M, &[Op<M>]) -> bool + Send + Sync;

impl<M: Machine, H: History<M>> Typed<M, H> {
    pub(super) fn new(configs: Vec<M::Config>) -> Box<Self> {
        Box::new(Self {
            configs,
            host: Host::default(),
            inputs: Vec::new(),
            reset: None,
            can_crash: Vec::new(),
            choices: Vec::new(),
            spends: Vec::new(),
            spends_named: Vec::new(),
            environment: None,
            dead: None,
            is_note: |_| false,
            labels: Vec::new(),
            describe: None,
            conditions: Vec::new(),
            constraints: Vec::new(),
            liveness: None,
            goals: Vec::new(),
            specification: None,
            outcomes: Outcomes::default(),
            codecs: Codecs::WORDS,
            without_digest: None,
        })
    }
}

impl<M: Machine, H: History<M>> Typed<M, H> {
    /// The condition of the goal with this index. Those of [`Liveness`] come first.
    pub(crate) fn goal(&self, index: usize) -> fn(&[&M]) -> bool {
        match &self.liveness {
            Some(liveness) if index < liveness.goals.len() => liveness.goals[index].reached,
            Some(liveness) => self.goals[index - liveness.goals.len()],
            None => self.goals[index],
        }
    }
}
