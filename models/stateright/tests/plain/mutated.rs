//! Wraps a scenario, so that each of its nodes has one of the [`bugs`](crate::bugs).

use std::collections::{BTreeMap, BTreeSet};

use althing::{Event, Machine, NodeId, Op, Outbox};
use althing_stateright::system::{Envelope, Scenario, StateOf, System};
use stateright::{Model, Property};

/// The name under which a system from [`with_bug`] reports the violation of its only invariant.
pub(crate) const NAMED_INVARIANT: &str = "the named invariant";

/// Replaces a machine's step.
pub(crate) type Bug<M> = fn(&mut M, Event<M>) -> Vec<Op<M>>;

/// Puts the bug into every node, and checks only the named invariant. Otherwise another invariant could always fail
/// first, and hide whether the bug violates this one.
pub(crate) fn with_bug<S: Scenario + Clone>(
    system: System<S>,
    bug: Bug<S::Node>,
    invariant: &'static str,
) -> System<Mutated<S>> {
    let System { max_crashes, max_timeouts, duplicates, .. } = system;
    let scenario = Mutated {
        blank_state: system.init_states().remove(0),
        original: system,
        bug,
        invariant,
        forges: true,
    };
    System { scenario, max_crashes, max_timeouts, duplicates }
}

#[derive(Clone)]
pub(crate) struct Mutated<S: Scenario> {
    original: System<S>,
    /// The original's invariants read only the history, so any state can carry one to them.
    blank_state: StateOf<S>,
    bug: Bug<S::Node>,
    invariant: &'static str,
    /// Whether the network still forges the messages that the original's network forges.
    pub(crate) forges: bool,
}

type Timer<S> = <<S as Scenario>::Node as Machine>::Timer;
type Message<S> = <<S as Scenario>::Node as Machine>::Message;
type Input<S> = <<S as Scenario>::Node as Machine>::Input;

impl<S: Scenario> Scenario for Mutated<S> {
    type Node = BadNode<S::Node>;
    type History = S::History;

    fn properties() -> Vec<Property<System<Self>>> {
        vec![Property::<System<Self>>::always(NAMED_INVARIANT, |system, state| {
            let Mutated { original, blank_state, invariant, .. } = &system.scenario;
            let mut carrier = blank_state.clone();
            carrier.history = state.history.clone();
            (original.property(invariant).condition)(original, &carrier)
        })]
    }

    fn observe_op(
        history: &mut S::History,
        id: NodeId,
        op: &Op<Self::Node>,
        disk: &<S::Node as Machine>::Durable,
    ) {
        S::observe_op(history, id, &convert_op(op.clone()), disk);
    }

    fn observe_event(history: &mut S::History, id: NodeId, event: &Event<Self::Node>) {
        S::observe_event(history, id, &unwrap_event(event.clone()));
    }

    fn observe_crash(history: &mut S::History, id: NodeId) {
        S::observe_crash(history, id);
    }

    fn configs(&self) -> BTreeMap<NodeId, <Self::Node as Machine>::Config> {
        let configs = self.original.scenario.configs();
        configs.into_iter().map(|(id, config)| (id, (config, self.bug))).collect()
    }

    fn setup(&self) -> Vec<(NodeId, Input<S>)> {
        self.original.scenario.setup()
    }

    fn inputs(&self, node: &Self::Node) -> Vec<Input<S>> {
        self.original.scenario.inputs(&node.machine)
    }

    fn timeouts(&self, node: &Self::Node, armed: &BTreeSet<Timer<S>>) -> Vec<Timer<S>> {
        self.original.scenario.timeouts(&node.machine, armed)
    }

    fn may_crash(&self, id: NodeId) -> bool {
        self.original.scenario.may_crash(id)
    }

    fn counts_crashes(&self) -> bool {
        self.original.scenario.counts_crashes()
    }

    fn forged(&self) -> &[Envelope<Message<S>>] {
        if self.forges { self.original.scenario.forged() } else { &[] }
    }

    fn holds_back(&self, forged: &Envelope<Message<S>>, in_flight: &[Envelope<Message<S>>]) -> bool {
        self.original.scenario.holds_back(forged, in_flight)
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[allow(unpredictable_function_pointer_comparisons, reason = "all nodes have a copy of one pointer")]
pub(crate) struct BadNode<M: Machine> {
    pub(crate) machine: M,
    bug: Bug<M>,
}

impl<M: Machine> Machine for BadNode<M> {
    type Config = (M::Config, Bug<M>);
    type Durable = M::Durable;
    type Input = M::Input;
    type Message = M::Message;
    type Timer = M::Timer;
    type Output = M::Output;

    fn restart((config, bug): Self::Config, disk: M::Durable, out: &mut Outbox<Self>) -> Self {
        let mut effects = Outbox::new();
        let machine = M::restart(config, disk, &mut effects);
        for op in effects.drain() {
            out.relay(convert_op(op));
        }
        Self { machine, bug }
    }

    fn durable(&self) -> M::Durable {
        self.machine.durable()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        for op in (self.bug)(&mut self.machine, unwrap_event(event)) {
            out.relay(convert_op(op));
        }
    }
}

fn unwrap_event<M: Machine>(event: Event<BadNode<M>>) -> Event<M> {
    match event {
        Event::Message { from, message } => Event::Message { from, message },
        Event::Timer(timer) => Event::Timer(timer),
        Event::Input(input) => Event::Input(input),
    }
}

fn convert_op<From, To>(op: Op<From>) -> Op<To>
where
    From: Machine,
    To: Machine<Durable = From::Durable, Message = From::Message, Timer = From::Timer, Output = From::Output>,
{
    match op {
        Op::Write(write) => Op::Write(write),
        Op::Sync => Op::Sync,
        Op::Send { to, message } => Op::Send { to, message },
        Op::Arm(timer) => Op::Arm(timer),
        Op::Disarm(timer) => Op::Disarm(timer),
        Op::Output(output) => Op::Output(output),
    }
}
