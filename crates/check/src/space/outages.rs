//! Outages: a crashed node is down for any time before it restarts.
//!
//! Most outages need no states. A node that restarts at once and is then slow can do all that a later restart can. So the
//! checker explores an outage only in these cases:
//!
//! | the restart | why its moment matters |
//! |---|---|
//! | arms a timer with a deadline | The node cannot be slow |
//! | exceeds a bound | It ends the run |
//! | has an output, and there is a history | The history sees the order. A crash between two steps can come later instead, unless clocks, broken connections or bounds prevent that |
//! | lacks a write that should have followed a send or an output, and there is a history | The history sees when the old state returns |
//! | sends on ordered links | Its messages take room |
//! | sends messages that must arrive, at a node that may stay down | A liveness goal could rely on them |
//! | sends on [`InFlight`](crate::Network::InFlight) | A resent message merges with its original, unless that has arrived first. A crash between two steps needs no outage if it can wait for that arrival, under the same conditions as for outputs |
//!
//! During an outage, the node takes no steps and its messages wait. Invariants of states don't apply, because they could
//! not tell that it is down. They are checked after the restart, which can come at any moment and changes no other node.
//!
//! A history learns of a crash between two steps only by the restart. If that came late, it would believe that a dead
//! leader still leads. So the crash shows it a restart that is interrupted before its first effect.

use std::sync::atomic::Ordering;

use althing::node::{NodeId, NodeSet};

use crate::base::panics::catch;
use crate::faults::crash_point::FIRST_START;
use crate::space::Space;
use crate::space::behaviour::{Life, Outcome};
use crate::space::state::{Action, Nodes, State};

impl Space {
    /// The nodes that are in an outage.
    pub(crate) fn offline(&self, cells: &[u32]) -> NodeSet {
        if self.settings.faults.crashes == 0 {
            return NodeSet::EMPTY;
        }
        self.nodes().iter().filter(|node| self.behaviour.life(cells[node.index()]) == Life::Offline).collect()
    }

    /// Whether a node is in an outage, or has stopped.
    #[inline]
    pub(crate) fn is_offline(&self, state: &State, node: NodeId) -> bool {
        (self.has_met_outage() || self.has_met_stop())
            && matches!(self.behaviour.life(self.cell(state, node)), Life::Offline | Life::Stopped { .. })
    }

    /// Whether the properties of states apply to these nodes.
    pub(crate) fn is_judged(&self, nodes: &Nodes) -> bool {
        !self.phase_of(nodes).is_transient()
            && (!self.has_met_outage() || self.offline(&nodes.cells).is_empty())
    }

    /// The restarts that end an outage.
    pub(crate) fn outage_ends(&self, state: &State) -> impl Iterator<Item = Action> + use<> {
        let offline = if self.has_met_outage() { self.offline(self.cells(state)) } else { NodeSet::EMPTY };
        offline.iter().map(|node| Action::Restart(node.get() as u8, FIRST_START))
    }

    /// Whether an outage that ends at once leaves the same history as the same crash without one. If not, the history
    /// would count two restarts, and could accuse a correct protocol.
    pub(super) fn can_observe_outage(&self, history: u32, without: &Outcome, with: &Outcome) -> bool {
        let end = self.uninterrupted(with.after, None);
        let expected = self.observed(history, without.deed);
        let can = catch(|| self.observed(self.observed(history, with.deed), end.deed)) == Ok(expected);
        if !can {
            self.tables.has_skipped_outage.store(true, Ordering::Relaxed);
        }
        can
    }

    /// A fast path: most spaces have no outage, and need not inspect their cells.
    #[inline]
    fn has_met_outage(&self) -> bool {
        self.tables.has_outage.load(Ordering::Relaxed)
    }
}
