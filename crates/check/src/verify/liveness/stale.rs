//! Drops stale messages once faults have ended. Otherwise every subset of them would make a state of its own.
//!
//! A message is *stale* if its arrival changes no node and arms no timer, now or later, and at most its sender gets a reply
//! that is stale too. Runs with and without it pass through the same combinations of nodes, at the same ticks.
//!
//! Only the finished graph tells what can come later. So the search assumes that a message which looks stale stays so.
//! Afterwards, each assumption is tested in every state that the node can go on to. If all pass, then by induction on the
//! length of a run, the graph has every run apart from its stale messages. Otherwise it is discarded.

use std::cell::RefCell;

use rustc_hash::{FxHashMap, FxHashSet};

use super::calm::Calm;
use crate::space::Space;
use crate::space::behaviour::Outcome;
use crate::verify::liveness::calm;

/// A message, the cell of its receiver and, if there is a reply, the cell of its sender.
type Assumption = (u32, u32, Option<u32>);

pub(super) struct Stale<'a> {
    space: &'a Space,
    assumed: RefCell<FxHashSet<Assumption>>,
}

impl<'a> Stale<'a> {
    pub(super) fn new(space: &'a Space) -> Self {
        Self { space, assumed: RefCell::default() }
    }

    /// Drops the messages that look stale.
    pub(super) fn drop_from(&self, state: &mut Calm) {
        let (space, cells) = (self.space, state.cells);
        let cell = |stimulus| cells[space.node_of(stimulus).index()];
        state.flight.retain(|message| {
            // A node that is down takes no steps, so none are computed for it.
            let is_heard = |stimulus| state.up.contains(space.node_of(stimulus));
            if !is_heard(*message) {
                return true;
            }
            let step = space.step_of(cell(*message), *message);
            let is_ignored = |reply| {
                let next = space.step_of(cell(reply), reply);
                next.sends.is_empty() && self.only_replies(next)
            };
            if !self.only_replies(step)
                || !step.sends.iter().all(|reply| is_heard(reply) && is_ignored(reply))
            {
                return true;
            }
            self.assumed.borrow_mut().insert((*message, step.before, step.sends.iter().next().map(cell)));
            false
        });
    }

    /// Whether a step changes nothing, and sends to nobody but the sender of its message.
    fn only_replies(&self, step: &Outcome) -> bool {
        let space = self.space;
        let sender = || step.stimulus.and_then(|message| space.behaviour.sender(message));
        step.after == step.before
            && !step.causes.has_no_outcome
            && (step.is_quiet || space.behaviour.armed(step.deed).is_empty())
            && step.sends.iter().all(|reply| Some(space.node_of(reply)) == sender())
    }

    /// Whether every message that was dropped would have stayed stale.
    pub(super) fn were_all_stale(&self) -> bool {
        let mut successors = FxHashMap::<u32, Vec<u32>>::default();
        for step in calm::calm_steps(self.space) {
            successors.entry(step.before).or_default().push(step.after);
        }
        for (cell, of) in self.space.tables.cells.iter() {
            of.ticked.get().inspect(|ticked| successors.entry(cell).or_default().push(**ticked));
        }
        let mut known = self.assumed.take();
        let mut untested: Vec<_> = known.iter().copied().collect();
        while let Some((message, cell, sender)) = untested.pop() {
            // This step may be unreachable. Bypass the cache, so that a panic in it is not reported as a violation.
            let step = self.space.behaviour.step(cell, Some(message));
            if !self.only_replies(&step) || sender.is_none() && !step.sends.is_empty() {
                return false;
            }
            let later = successors.get(&cell).into_iter().flatten().map(|cell| (message, *cell, sender));
            let replies = step.sends.iter().filter_map(|reply| Some((reply, sender?, None)));
            untested.extend(later.chain(replies).filter(|assumption| known.insert(*assumption)));
        }
        true
    }
}
