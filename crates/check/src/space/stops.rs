//! Crash-stop faults: see [`Cluster::may_stay_down`](crate::Cluster::may_stay_down).
//!
//! A *stop* is a crash that no restart follows. It has the same points and actions as any crash. It spends no fault, because the
//! cells already say which nodes have stopped. Every message to such a node is dead, so the network drops it.

use std::sync::atomic::Ordering;

use althing::node::{NodeId, NodeSet};

use crate::space::Space;
use crate::space::behaviour::{Outcome, Restart};
use crate::space::state::{Action, State};

impl Space {
    pub(crate) fn stopped(&self, cells: &[u32]) -> NodeSet {
        if self.settings.down.is_empty() {
            return NodeSet::EMPTY;
        }
        self.nodes().iter().filter(|node| self.behaviour.life(cells[node.index()]).is_stopped()).collect()
    }

    /// Whether this node may stop, in addition to those that have.
    #[inline]
    pub(crate) fn can_stop(&self, state: &State, node: NodeId) -> bool {
        if self.settings.stops.is_empty() {
            return false;
        }
        let stopped = self.stopped(self.cells(state));
        !stopped.contains(node) && self.settings.stops.allows(stopped.with(node))
    }

    /// Whether any crash may still be possible, with or without a restart.
    #[inline]
    pub(super) fn may_crash(&self, state: &State) -> bool {
        state.left.crashes > 0 || !self.settings.stops.is_empty()
    }

    pub(crate) fn is_stop(&self, outcome: &Outcome) -> bool {
        self.has_met_stop() && self.behaviour.life(outcome.after).is_stopped()
    }

    /// The action that stops a running node when faults end. `None` unless it may be down from then on.
    pub(crate) fn final_stop(&self, state: &State, node: NodeId) -> Option<Action> {
        let down = self.stopped(self.cells(state)).with(node);
        let step = self.uninterrupted(self.cell(state, node), None);
        if !self.behaviour.life(step.before).is_running() || !self.settings.down.allows(down) {
            return None;
        }
        Some(Action::Restart(node.get() as u8, self.crash_number(step, 0, Restart::Never)?))
    }

    /// Whether any message can be dead.
    #[inline]
    pub(crate) fn drops_messages(&self) -> bool {
        self.settings.dead_is_dead.is_some() || self.has_met_stop()
    }

    /// A fast path: in most spaces, no node ever stops.
    #[inline]
    pub(super) fn has_met_stop(&self) -> bool {
        self.tables.has_stop.load(Ordering::Relaxed)
    }
}
