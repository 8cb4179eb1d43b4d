//! Evaluates the properties of states.

use std::sync::atomic::Ordering;

use althing::machine::Machine;
use althing::observe::History;

use crate::base::panics::catch;
use crate::declare::linearizable::Monitor;
use crate::declare::property::{Condition, Scene, View};
use crate::faults::cell::Cell;
use crate::interpreter::Interpreter;
use crate::space::messages::Messages;
use crate::space::state::Nodes;

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    pub(super) fn evaluate(&self, property: usize, nodes: &Nodes, network: &Messages) -> bool {
        let view = View::new(&self.values, *nodes);
        match &self.cluster.properties[property].condition {
            // These are checked when a step is computed.
            Condition::Contract | Condition::DeadIsDead => true,
            Condition::Step(_) | Condition::Node(_) => true,
            Condition::Always(holds)
                if size_of::<H>() == 0 || self.has_looked[property].load(Ordering::Relaxed) =>
            {
                holds(&view)
            }
            // A tester of consistency is slow, and many combinations share each history.
            Condition::Always(holds) => {
                let known = self.true_of_history.at(nodes.history as usize);
                if known.load(Ordering::Relaxed) >> property & 1 == 1 {
                    return true;
                }
                let is_true = holds(&view.watched(&self.has_looked[property]));
                if is_true && !self.has_looked[property].load(Ordering::Relaxed) {
                    known.fetch_or(1 << property, Ordering::Relaxed);
                }
                is_true
            }
            Condition::DoneAtRest(is_done) => !self.is_at_rest(&view, network) || is_done(&view),
            Condition::AtRest => self.is_at_rest(&view, network),
            Condition::Linearizable => self.monitor(nodes).violation().is_none(),
            Condition::Answered => self.monitor(nodes).has_answered(),
            Condition::Sometimes(happens) => {
                happens(&Scene::new(&self.values, *nodes, network).watched(&self.has_looked[property]))
            }
            Condition::Recoverable(recovery) => self.recovers.answer((property, nodes.cells), || {
                recovery.succeeds(view.cells().cloned().collect(), &self.cluster.host)
            }),
        }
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
    fn is_at_rest(&self, view: &View<'_, M, H>, network: &Messages) -> bool {
        let rests = |cell: &Cell<M>| {
            cell.timers.is_empty() && self.cluster.host.due(cell).is_none() && self.choices(cell).is_empty()
        };
        (network.is_empty() || !self.settings.keeps_messages()) && view.cells().all(rests)
    }

    fn monitor(&self, nodes: &Nodes) -> &Monitor {
        &self.values.histories.get(nodes.history).1
    }
}
