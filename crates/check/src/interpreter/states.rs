//! Evaluates the properties of states.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crate::base::erased::Erased;
use crate::base::panics::catch;
use crate::declare::linearizable::Monitor;
use crate::declare::property::{InTransit, PropertyKind};
use crate::declare::values::Observers;
use crate::interpreter::Interpreter;
use crate::interpreter::machines::Question;
use crate::space::messages::{Messages, numbers};
use crate::space::state::Nodes;

/// A tester of consistency can take so long that it should see each history only once. But for most invariants, comparing two
/// histories takes longer than judging one. So a live run times them now and then, which changes no result.
const TIMED_EVERY: usize = 128;
const SLOW_INVARIANTS: Duration = Duration::from_micros(20);

/// Judges the invariants of states in a live run, and skips the slow ones while the history stays the same.
#[derive(Default)]
pub(super) struct StateJudge {
    /// The history when the invariants were last judged, if some that read only the history are slow.
    judged: Option<Erased>,
    judgements: usize,
}

impl StateJudge {
    /// Whether `holds` is true of each invariant in this bit mask.
    pub(super) fn all_hold(
        &mut self,
        interpreter: &Interpreter,
        invariants: u64,
        history: &Erased,
        holds: &dyn Fn(usize) -> bool,
    ) -> bool {
        let hold = |bits| numbers(0, bits).all(|property| holds(property as usize));
        self.judgements += 1;
        if self.judged.is_none() && self.judgements % TIMED_EVERY != TIMED_EVERY / 8 {
            return hold(invariants);
        }
        let of_history = invariants & interpreter.of_history();
        let mut has_held = true;
        if self.judged.as_ref() != Some(history) {
            let start = Instant::now();
            has_held = hold(of_history);
            self.judged = (start.elapsed() > SLOW_INVARIANTS).then(|| history.clone());
        }
        has_held && hold(invariants & !of_history)
    }
}

impl Interpreter {
    pub(super) fn evaluate(&self, property: usize, nodes: &Nodes, network: &Messages) -> bool {
        let judge = || self.machines.holds_of_state(self, property, nodes, network);
        match self.kind(property) {
            // A tester of consistency is slow, and many combinations share each history.
            PropertyKind::Always if self.reads_only_history(property) => {
                let known = self.true_of_history.at(nodes.history as usize);
                if known.load(Ordering::Relaxed) >> property & 1 == 1 {
                    return true;
                }
                let is_true = judge();
                if is_true && self.reads_only_history(property) {
                    known.fetch_or(1 << property, Ordering::Relaxed);
                }
                is_true
            }
            PropertyKind::Recoverable => self.recovers.answer((property, nodes.cells), judge),
            _ => judge(),
        }
    }

    /// Shows these deeds to a copy of the observers, and returns the properties that are then true, as a bit mask.
    pub(super) fn true_after(
        &self,
        observers: &Observers,
        deeds: &[u32],
        properties: u64,
        is_true: &dyn Fn(usize, &Observers) -> bool,
    ) -> u64 {
        let mut later = None;
        for deed in deeds {
            self.show_to(self.values.deed(*deed), later.get_or_insert_with(|| observers.clone()));
        }
        let observers = later.as_ref().unwrap_or(observers);
        let indices = numbers(0, properties).filter(|index| is_true(*index as usize, observers));
        indices.fold(0, |bits, index| bits | 1 << index)
    }

    /// The invariants that have [read only the history](Self::reads_only_history) so far, as bits.
    fn of_history(&self) -> u64 {
        let invariants = numbers(0, self.options.bits_of(PropertyKind::Always));
        invariants.fold(0, |bits, index| bits | u64::from(self.reads_only_history(index as usize)) << index)
    }

    /// Whether this invariant of [`always`](crate::Cluster::always) has never looked at the nodes.
    pub(super) fn reads_only_history(&self, property: usize) -> bool {
        self.options.remembers && !self.has_looked[property].load(Ordering::Relaxed)
    }

    pub(super) fn explain(&self, property: usize, nodes: &Nodes) -> Option<&str> {
        Some(match self.kind(property) {
            PropertyKind::Linearizable => self.monitor(nodes).violation()?,
            PropertyKind::DoneAtRest if self.settings.keeps_messages() => {
                "no message is in flight and no timer is armed, but the nodes are not done"
            }
            PropertyKind::DoneAtRest => {
                "the nodes are not done, no timer is armed, and this network may lose every message in flight"
            }
            PropertyKind::Recoverable => {
                "faults end here and all messages are lost, but the recovery does not reach its goal in its rounds"
            }
            _ => return None,
        })
    }

    /// Says so if an invariant is false only because it includes a node that has stopped. The user may not have meant that.
    pub(super) fn blame_stopped(&self, property: usize, nodes: &Nodes) -> Option<String> {
        let stopped = self.stopped(nodes).all;
        if stopped.is_empty() || catch(|| self.machines.holds_of_running(self, property, nodes)) != Ok(true) {
            return None;
        }
        Some(format!(
            "the invariant is true of the running nodes, and false only with the last state of {stopped:?}\n\
             if it need not hold for a node that has stopped, use view.running() instead of view.machines()"
        ))
    }

    /// See [`Behaviour::triviality`](crate::space::behaviour::Behaviour::triviality).
    pub(super) fn find_triviality(&self, property: usize, nodes: &Nodes) -> Option<&'static str> {
        match self.kind(property) {
            PropertyKind::Linearizable if !self.monitor(nodes).has_overlap() => {
                Some("no two calls were ever open at once")
            }
            PropertyKind::Recoverable => {
                let has_recovered =
                    || self.machines.ask(self, &nodes.cells, self.nodes(), Question::HasRecovered(property));
                (catch(has_recovered) == Ok(true)).then_some("its goal is never false")
            }
            _ => None,
        }
    }

    /// Whether the network is empty, or may lose all its messages.
    pub(super) fn is_silent(&self, network: InTransit<'_>) -> bool {
        !self.settings.keeps_messages() || network.iter().next().is_none()
    }

    pub(super) fn monitor(&self, nodes: &Nodes) -> &Monitor {
        &self.values.histories.get(nodes.history).monitor
    }

    fn kind(&self, property: usize) -> PropertyKind {
        self.options.properties[property].1
    }
}
