//! Evaluates the properties of states.

use std::sync::atomic::Ordering;

use althing::machine::Machine;
use althing::observe::History;

use crate::base::panics::catch;
use crate::declare::linearizable::Monitor;
use crate::declare::property::{Condition, InTransit, Scene, View};
use crate::faults::cell::Cell;
use crate::interpreter::Interpreter;
use crate::space::messages::Messages;
use crate::space::state::Nodes;

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    pub(super) fn evaluate(&self, property: usize, nodes: &Nodes, network: &Messages) -> bool {
        let view = View::new(&self.values, *nodes);
        let judge = |view| self.judge_state(property, view, self.monitor(nodes), InTransit::Set(network));
        match &self.cluster.properties[property].condition {
            // A tester of consistency is slow, and many combinations share each history.
            Condition::Always(_) if self.reads_only_history(property) => {
                let known = self.true_of_history.at(nodes.history as usize);
                if known.load(Ordering::Relaxed) >> property & 1 == 1 {
                    return true;
                }
                let is_true = judge(view);
                if is_true && self.reads_only_history(property) {
                    known.fetch_or(1 << property, Ordering::Relaxed);
                }
                is_true
            }
            Condition::Recoverable(_) => self.recovers.answer((property, nodes.cells), || judge(view)),
            _ => judge(view),
        }
    }

    /// Whether a property of states is true. It remembers no answer.
    pub(super) fn judge_state<'a>(
        &'a self,
        property: usize,
        view: View<'a, M, H>,
        monitor: &Monitor,
        network: InTransit<'a>,
    ) -> bool {
        let has_looked = &self.has_looked[property];
        match &self.cluster.properties[property].condition {
            // These are checked when a step is computed.
            Condition::Contract | Condition::DeadIsDead => true,
            Condition::Step(_) | Condition::Node(_) => true,
            Condition::Always(holds) if self.reads_only_history(property) => holds(&view.watched(has_looked)),
            Condition::Always(holds) => holds(&view),
            Condition::DoneAtRest(is_done) => !self.is_at_rest(&view, network) || is_done(&view),
            Condition::AtRest => self.is_at_rest(&view, network),
            Condition::Linearizable => monitor.violation().is_none(),
            Condition::Answered => monitor.has_answered(),
            Condition::Sometimes(happens) => {
                happens(&Scene::new(view, &self.values, network).watched(has_looked))
            }
            Condition::Recoverable(recovery) => {
                recovery.succeeds(view.cells().cloned().collect(), &self.cluster.host)
            }
        }
    }

    /// The invariants that have [read only the history](Self::reads_only_history) so far, as bits.
    pub(super) fn of_history(&self) -> u64 {
        let properties = self.cluster.properties.iter().enumerate();
        let invariants = properties.filter(|(_, it)| matches!(it.condition, Condition::Always(_)));
        invariants.fold(0, |bits, (index, _)| bits | u64::from(self.reads_only_history(index)) << index)
    }

    /// Whether this invariant of [`always`](crate::Cluster::always) has never looked at the nodes.
    pub(super) fn reads_only_history(&self, property: usize) -> bool {
        size_of::<H>() > 0 && !self.has_looked[property].load(Ordering::Relaxed)
    }

    pub(super) fn explain(&self, property: usize, nodes: &Nodes) -> Option<&str> {
        Some(match &self.cluster.properties[property].condition {
            Condition::Linearizable => self.monitor(nodes).violation()?,
            Condition::DoneAtRest(_) if self.settings.keeps_messages() => {
                "no message is in flight and no timer is armed, but the nodes are not done"
            }
            Condition::DoneAtRest(_) => {
                "the nodes are not done, no timer is armed, and this network may lose every message in flight"
            }
            Condition::Recoverable(_) => {
                "faults end here and all messages are lost, but the recovery does not reach its goal in its rounds"
            }
            _ => return None,
        })
    }

    /// See [`Behaviour::triviality`](crate::space::behaviour::Behaviour::triviality).
    pub(super) fn find_triviality(&self, property: usize, nodes: &Nodes) -> Option<&'static str> {
        match &self.cluster.properties[property].condition {
            Condition::Linearizable if !self.monitor(nodes).has_overlap() => {
                Some("no two calls were ever open at once")
            }
            Condition::Recoverable(recovery) => {
                let machines = self.running(&nodes.cells, self.cluster.nodes());
                (catch(|| (recovery.goal)(&machines)) == Ok(true)).then_some("its goal is never false")
            }
            _ => None,
        }
    }

    /// Whether nothing will happen without an input or a fault.
    fn is_at_rest(&self, view: &View<'_, M, H>, network: InTransit<'_>) -> bool {
        let rests = |cell: &Cell<M>| {
            cell.timers.is_empty() && self.cluster.host.due(cell).is_none() && self.choices(cell).is_empty()
        };
        (!self.settings.keeps_messages() || network.iter().next().is_none()) && view.cells().all(rests)
    }

    fn monitor(&self, nodes: &Nodes) -> &Monitor {
        &self.values.histories.get(nodes.history).1
    }
}
