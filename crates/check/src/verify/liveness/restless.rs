//! Finds the states in which nodes can answer each other for ever.
//!
//! Once faults have ended, time waits until every message has arrived. But a client that retries at once would then stop
//! the clock, and the server's timer would never expire. So time also passes in a *restless* state: one that lies on a
//! fair cycle without a tick. In such a state, only the endless exchanges of messages remain.

use std::cell::RefCell;

use rustc_hash::FxHashMap;

use super::calm::{Calm, Happens, TICK};
use super::graph::with_instants;
use super::runs::Runs;
use crate::space::Space;

/// Adds the edges of a state as if it were not restless.
type Successors<'a> = &'a dyn Fn(&Calm, &mut Vec<(Happens, Calm)>);

#[derive(Default)]
pub(super) struct Restless {
    /// This also holds every state that one of them can reach without a tick. So no new cycle leads through a known state.
    known: RefCell<FxHashMap<Calm, bool>>,
}

impl Restless {
    /// Whether this state is restless. It is not if `go_on` ends the search early.
    pub(super) fn contains(
        &self,
        space: &Space,
        state: &Calm,
        successors: Successors<'_>,
        go_on: &mut dyn FnMut(usize) -> bool,
    ) -> bool {
        if let Some(is_restless) = self.known.borrow().get(state) {
            return *is_restless;
        }
        let within_tick = |state: &Calm, next: &mut Vec<_>| {
            if !self.known.borrow().contains_key(state) {
                successors(state, next);
                next.retain(|(happens, _)| *happens != TICK);
            }
        };
        let Some(graph) = Runs::explore([state.clone()], within_tick, go_on) else { return false };
        let graph = with_instants(space, graph);
        let mut known = self.known.borrow_mut();
        for number in graph.fair_cycles_without(TICK).into_iter().flatten() {
            known.insert(graph.state(number).clone(), true);
        }
        for state in graph.states() {
            known.entry(state.clone()).or_insert(false);
        }
        known[state]
    }
}
