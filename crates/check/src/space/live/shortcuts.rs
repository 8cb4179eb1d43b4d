//! A random run drops dead messages, and skips the steps that change nothing. While it runs, it tests a sample of both.
//!
//! If a sample shows that the shortcut hides something, the space gets the same [gap](gaps) as in a search.

use althing::node::NodeId;

use super::LiveRun;
use crate::base::panics::catch;
use crate::faults::network::MAX_NODES;
use crate::space::Space;
use crate::space::caveat::CaveatKind;
use crate::space::gaps;

/// A dropped message is tried at this many first changes of its receiver.
const FIRST_RETRIES: u32 = 8;
/// Later, it is tried at one in this many changes.
const RETRY_EVERY: u32 = 8;

impl LiveRun<'_> {
    /// Tests that the history ignores the step that was tried last, which the run skips.
    pub(super) fn test_skipped_step(&self, stimulus: u32) {
        if self.space.settings.has_history && catch(|| self.nodes.history_ignores(stimulus)) != Ok(true) {
            self.space.behaviour.add_caveat(gaps::skipped_steps());
        }
    }

    /// Picks one of the dropped messages to a node that has changed, and tests that the node would still ignore it.
    pub(super) fn test_dropped_message(&self, node: NodeId) {
        let dropped = &self.dropped[node.index()];
        let changes = self.versions[node.index()];
        let is_sampled = changes <= FIRST_RETRIES || changes.is_multiple_of(RETRY_EVERY);
        if dropped.is_empty() || !is_sampled || !self.up.contains(node) {
            return;
        }

        let message = dropped[self.tries % dropped.len()];
        if catch(|| self.nodes.ignores(message)) == Ok(true) {
            return;
        }

        // Only the first example is kept. If the model acknowledges this gap, its runs go on and find ever more.
        let space = self.space;
        if !space.behaviour.caveats().iter().any(|caveat| caveat.kind() == CaveatKind::WrongDead) {
            let step = space.told_step(space.step_of(self.number(node), message));
            let gap = gaps::wrong_dead(&format!("it dropped a message that would later do this\n{step}"));
            space.behaviour.add_caveat(gap);
        }
    }
}

/// The messages to each node that were dropped before the initial state.
pub(super) fn dropped_at_first(space: &Space) -> [Vec<u32>; MAX_NODES] {
    let mut dropped: [Vec<u32>; MAX_NODES] = Default::default();
    for message in space.beginning().iter().flat_map(|beginning| &beginning.dropped) {
        dropped[space.node_of(*message).index()].push(*message);
    }
    dropped
}
