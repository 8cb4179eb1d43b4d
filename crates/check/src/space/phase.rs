//! States in which the cluster does not run freely.

use althing::node::NodeId;

use crate::space::Space;
use crate::space::behaviour::Life;
use crate::space::state::{Nodes, State};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    Running,
    /// Only the next step of the [opening](super::opening) or a crash can happen.
    Opening,
    /// This node must restart, and crash before it has finished.
    Down(NodeId),
    /// A bound has ended the run.
    Beyond,
}

impl Phase {
    /// Whether such a state only serves to split a crash into several actions. Properties of states don't apply to it.
    pub(crate) fn is_transient(self) -> bool {
        matches!(self, Self::Opening | Self::Down(_))
    }
}

impl Space {
    pub(crate) fn phase(&self, state: &State) -> Phase {
        self.phase_of(self.tables.nodes.get(state.nodes))
    }

    pub(crate) fn phase_of(&self, nodes: &Nodes) -> Phase {
        let mut phase = if nodes.opening > 0 { Phase::Opening } else { Phase::Running };
        let can_interrupt_restart = self.settings.faults.crashes > u8::from(self.settings.stops.is_empty());
        if !can_interrupt_restart && self.settings.bounds.is_empty() {
            return phase;
        }
        for (node, cell) in self.nodes().iter().zip(nodes.cells) {
            match self.behaviour.life(cell) {
                Life::Down => return Phase::Down(node),
                Life::Beyond(_) if nodes.opening == 0 => phase = Phase::Beyond,
                Life::Beyond(_) | Life::Unstarted | Life::Offline | Life::Stopped { .. } | Life::Up => {}
            }
        }
        phase
    }

    /// Whether messages can arrive and inputs can be given.
    pub(super) fn is_free_running(&self, state: &State) -> bool {
        self.phase(state) == Phase::Running && !self.is_pressed(state)
    }
}
