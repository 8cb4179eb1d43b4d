//! Tells the messages that a run has lost from those that have arrived.
//!
//! The network does not show the difference. The default one keeps every message that was ever sent, and the others keep a
//! message that may arrive again as a duplicate.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::space::Space;
use crate::space::opening::REWIND;
use crate::space::state::{Action, Fate, State};
use crate::trace::describe_event;

/// What has become of the messages of a run so far.
pub(crate) struct Losses<'a> {
    space: &'a Space,
    /// For each message, how many copies were sent, and have neither arrived nor been called lost.
    outstanding: FxHashMap<u32, usize>,
    arrived: FxHashSet<u32>,
}

impl<'a> Losses<'a> {
    /// Follows these actions from the initial state.
    pub(crate) fn after(space: &'a Space, actions: &[Action]) -> Self {
        let mut state = space.initial();
        let mut losses = Self::beginning_in(space, &state);
        for action in actions {
            let Some(next) = space.apply(&state, *action) else { break };
            losses.follow(&state, *action, &next);
            state = next;
        }
        losses
    }

    fn beginning_in(space: &'a Space, state: &State) -> Self {
        let mut losses = Self { space, outstanding: FxHashMap::default(), arrived: FxHashSet::default() };
        for copy in state.network.iter() {
            losses.send(space.copy(copy, 0));
        }
        for message in space.beginning().iter().flat_map(|beginning| beginning.repeated.iter()) {
            losses.arrive(message);
        }
        losses
    }

    /// Follows an action that leads from `state` to `next`.
    pub(super) fn follow(&mut self, state: &State, action: Action, next: &State) {
        if action == REWIND {
            *self = Self::beginning_in(self.space, next);
        }
        let Some(outcome) = self.space.outcome(state, action) else { return };

        if let Some(stimulus) = action.stimulus().filter(|_| action.fate() != Fate::Dropped) {
            self.arrive(stimulus);
        }
        for message in outcome.sends.iter().chain(outcome.repeats.iter().copied()) {
            self.send(message);
        }
    }

    fn send(&mut self, message: u32) {
        *self.outstanding.entry(message).or_default() += 1;
    }

    fn arrive(&mut self, message: u32) {
        self.arrived.insert(message);
        // A duplicate arrives more often than it was sent.
        self.outstanding.entry(message).and_modify(|count| *count = count.saturating_sub(1));
    }

    /// Describes a message that the network gives up. `None` if it has arrived as often as it was sent.
    pub(crate) fn lose(&mut self, copy: u32) -> Option<String> {
        let message = self.space.copy(copy, 0);
        let count = self.outstanding.get_mut(&message)?;
        *count = count.checked_sub(1)?;

        let which = if self.arrived.contains(&message) { "another copy of " } else { "" };
        let event = describe_event(&self.space.behaviour.event(message));
        Some(format!("{which}{event} to {}", self.space.node_of(message)))
    }
}
