//! The typed layer of the interpreter, which is compiled for each type of machine.
//!
//! This code is monomorphised in every user's test and for every model, so its size matters for compile times. It uses plain
//! loops, because each iterator adapter instantiates several functions. Non-generic functions format its messages.
//!
//! The methods in this file have two callers: `erased.rs` for searches, and `live.rs` for random runs.

mod erased;
mod live;
mod offers;

use althing::machine::{Event, Machine};
use althing::node::NodeId;
use althing::observe::{History, Step};
use althing::outbox::Op;

use crate::base::panics::catch;
use crate::declare::erased::AnyStimulus;
use crate::declare::linearizable::Monitor;
use crate::declare::property::{Condition, InTransit, Scene, View};
use crate::declare::typed::Typed;
use crate::faults::cell::Cell;
use crate::interpreter::machines::Sink;
use crate::interpreter::{Interpreter, contract};
use crate::space::behaviour::Life;

impl<M: Machine, H: History<M>> Typed<M, H> {
    /// See [`Machines::acknowledge`](super::machines::Machines::acknowledge).
    fn make_durable(&self, cell: &mut Cell<M>, event: &Event<M>) -> Vec<Op<M>> {
        let mut durable = Vec::new();
        if !cell.behind.is_empty() {
            for write in self.host.acknowledge(cell, event) {
                durable.push(Op::Write(write));
            }
        }
        durable
    }

    /// See [`Machines::perform`](super::machines::Machines::perform).
    fn perform_after(&self, cell: &mut Cell<M>, durable: &[Op<M>], ops: &[Op<M>]) -> Option<Vec<Op<M>>> {
        let seen = self.host.perform(cell, ops);
        if durable.is_empty() {
            return seen;
        }
        Some(concat(durable, seen.as_deref().unwrap_or(ops)))
    }

    #[expect(clippy::needless_range_loop, reason = "iterator adapters would be compiled for each machine")]
    fn life(&self, cell: &Cell<M>, ops: &[Op<M>]) -> Life {
        for bound in 0..self.constraints.len() {
            if !self.constraints[bound](&cell.machine, ops) {
                return Life::Beyond(bound as u32);
            }
        }
        Life::Up
    }

    fn has_only_notes(&self, ops: &[Op<M>]) -> bool {
        for op in ops {
            if !matches!(op, Op::Output(output) if (self.is_note)(output) && self.ending(output).is_none()) {
                return false;
            }
        }
        true
    }

    fn add_messages(&self, from: NodeId, ops: &[Op<M>], add: Sink<'_>) {
        for op in ops {
            if let Op::Send { to, message } = op
                && to.index() < self.configs.len()
            {
                add(AnyStimulus::new::<M>(*to, Event::Message { from, message: message.clone() }));
            }
        }
    }

    fn find_misdirected(&self, node: NodeId, ops: &[Op<M>]) -> Option<String> {
        for op in ops {
            if let Op::Send { to, message } = op
                && (*to == node || to.index() >= self.configs.len())
            {
                return Some(contract::misdirected(node, message, *to, self.configs.len()));
            }
        }
        None
    }

    fn find_breach(&self, after: &Cell<M>, ops: &[Op<M>]) -> Option<String> {
        if let Some(breach) = self.find_misdirected(after.node, ops) {
            return Some(breach);
        }
        match catch(|| (after.machine.durable(), after.disk_at_last())) {
            Ok((durable, disk)) if durable == disk => None,
            Ok((durable, disk)) => Some(contract::unrecorded(after.node, &durable, &disk)),
            Err(panic) => Some(contract::unreadable(&panic)),
        }
    }

    fn is_declared_dead(&self, event: &Event<M>, receiver: &M) -> bool {
        match (event, &self.dead) {
            (Event::Message { from, message }, Some(dead)) => dead(message, *from, receiver),
            (Event::Message { .. } | Event::Timer(_) | Event::Input(_), _) => false,
        }
    }

    /// The transitions that a step takes. `bit` gives the bit of a transition's name.
    fn transitions_of(&self, step: &Step<'_, M>, bit: &dyn Fn(&str) -> u64) -> u64 {
        self.labels.iter().fold(0, |bits, label| bits | bit(label(step)))
    }

    /// Whether a property of states is true. The result is not cached.
    fn judge_state<'a>(
        &self,
        interpreter: &'a Interpreter,
        property: usize,
        view: View<'a, M, H>,
        monitor: &Monitor,
        network: InTransit<'a>,
    ) -> bool {
        let has_looked = &interpreter.has_looked[property];
        let is_at_rest = |view| interpreter.is_silent(network) && self.all_rest(view);
        match &self.conditions[property] {
            // These are checked when a step is computed.
            Condition::Contract | Condition::DeadIsDead => true,
            Condition::Step(_) | Condition::Node(_) => true,
            Condition::Always(holds) if interpreter.reads_only_history(property) => {
                view.watched(has_looked).satisfies(&|view| holds(view))
            }
            Condition::Always(holds) => view.satisfies(&|view| holds(view)),
            Condition::DoneAtRest(is_done) => !is_at_rest(&view) || is_done(&view.without_stopped()),
            Condition::AtRest => is_at_rest(&view),
            Condition::Linearizable => monitor.violation().is_none(),
            Condition::Answered => monitor.has_answered(),
            Condition::Sometimes(happens) => {
                happens(&Scene::new(view, &interpreter.values, network).watched(has_looked))
            }
            Condition::Recoverable(recovery) => {
                view.running().next().is_none()
                    || recovery.succeeds(&mut view.without_stopped().cells(), &self.host)
            }
        }
    }

    /// Whether the running nodes are idle: none has an armed timer, a pending acknowledgement or a pending choice.
    fn all_rest(&self, view: &View<'_, M, H>) -> bool {
        for cell in view.cells() {
            if !cell.timers.is_empty() || self.host.due(cell).is_some() || !self.choices_of(cell).is_empty() {
                return false;
            }
        }
        // If all nodes have stopped, none of them waits for anything.
        view.running().next().is_some()
    }
}

fn concat<M: Machine>(first: &[Op<M>], second: &[Op<M>]) -> Vec<Op<M>> {
    let mut all = Vec::with_capacity(first.len() + second.len());
    for ops in [first, second] {
        for op in ops {
            all.push(op.clone());
        }
    }
    all
}
