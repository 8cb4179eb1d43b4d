//! A random run drops dead messages. While it runs, it tests a sample of them.
//!
//! If a sample shows that the shortcut hides something, the space gets the same [gap](gaps) as in a search.

use althing::node::NodeId;

use super::{Alarm, LiveRun};
use crate::base::panics::catch;
use crate::faults::network::MAX_NODES;
use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::gaps;

/// A dropped message is tried at this many first changes of its receiver.
const FIRST_RETRIES: u32 = 8;
/// Later, it is tried at one in this many changes.
const RETRY_EVERY: u32 = 8;

impl LiveRun<'_> {
    /// Drops the dead messages among those that were just sent, and those to a node that has changed.
    pub(super) fn drop_dead(&mut self, changed: Option<NodeId>) -> Result<(), Alarm> {
        if self.space.settings.dead_is_dead.is_none() && self.stopped.is_empty() {
            return Ok(());
        }
        if let Some(node) = changed {
            self.test_dropped_message(node);
        }

        let asks_history = self.space.settings.remembers
            && (self.tries <= FIRST_RETRIES as usize || self.tries.is_multiple_of(RETRY_EVERY as usize));
        let Self { space, nodes, up, stopped, invariants, sends, dropped, .. } = self;
        let mut has_undead = false;
        let mut noticed = None;
        self.transit.drop_dead(space, (changed, self.actions.len()), &mut |message, to| {
            if !(up.contains(to) && nodes.is_dead(message)) {
                return stopped.contains(to);
            }
            // As in the space, a message that still does something stays. Unless links are ordered, it violates
            // `DeadIsDead` only when it is sent.
            let is_quiet = nodes.try_step(message, invariants[0]).is_quiet;
            has_undead |= !is_quiet && (space.is_ordered() || sends.contains(&message));
            if is_quiet {
                dropped[to.index()].push(message);
            }
            if is_quiet && asks_history && catch(|| nodes.history_ignores(message)) != Ok(true) {
                noticed = Some(message);
            }
            is_quiet
        });

        if let Some(message) = noticed {
            self.note_wrong_dead(message, gaps::dead_for_history);
        }
        if has_undead { Err(Alarm) } else { Ok(()) }
    }

    /// Picks one of the dropped messages to a node that has changed, and tests that the node would still ignore it.
    fn test_dropped_message(&self, node: NodeId) {
        let dropped = &self.dropped[node.index()];
        let changes = self.versions[node.index()];
        let is_sampled = changes <= FIRST_RETRIES || changes.is_multiple_of(RETRY_EVERY);
        if dropped.is_empty() || !is_sampled || !self.up.contains(node) {
            return;
        }

        let message = dropped[self.tries % dropped.len()];
        if catch(|| self.nodes.ignores(message)) != Ok(true) {
            self.note_wrong_dead(message, |step| {
                gaps::wrong_dead(&format!("it dropped a message that would later do this\n{step}"))
            });
        }
    }

    /// `gap` gets the step of this message in words.
    fn note_wrong_dead(&self, message: u32, gap: fn(&str) -> Caveat) {
        let space = self.space;
        // Only the first example is kept. If the model acknowledges this gap, its runs go on and find ever more.
        if !space.behaviour.caveats().iter().any(|caveat| caveat.kind() == CaveatKind::WrongDead) {
            let step = space.step_of(self.number(space.node_of(message)), message);
            space.behaviour.add_caveat(gap(&space.told_step(step)));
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
