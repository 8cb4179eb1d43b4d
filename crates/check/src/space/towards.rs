//! Searches a space for a certain state, whatever its properties say.

use crate::claim::Claim;
use crate::limits::Limits;
use crate::search::{Exploration, Graph, Successors, search};
use crate::space::Space;
use crate::space::state::{Action, State};

const WANTED: &str = "wanted";

impl Space {
    /// Shows `is_wanted` each reachable state until it returns `true`. The only entry of `found` is the shortest way there.
    ///
    /// It uses one thread, because several would number the states differently in each run.
    pub(crate) fn towards(
        &self,
        is_wanted: &(dyn Fn(&State) -> bool + Sync),
        limits: &Limits,
    ) -> Exploration<Action> {
        search(
            &Towards { space: self, is_wanted },
            &Limits { until: Some(WANTED), threads: 1, ..limits.clone() },
        )
    }
}

struct Towards<'a> {
    space: &'a Space,
    is_wanted: &'a (dyn Fn(&State) -> bool + Sync),
}

impl Graph for Towards<'_> {
    type State = State;
    type Action = Action;

    fn initial(&self) -> Vec<State> {
        Graph::initial(self.space)
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.space.actions(state, actions);
    }

    fn next(&self, state: &State, action: &Action) -> Option<State> {
        self.space.next(state, action)
    }

    fn represent(&self, state: &State) -> Option<State> {
        self.space.represent(state)
    }

    fn claims(&self) -> Vec<Claim> {
        vec![Claim::sometimes(WANTED)]
    }

    fn decide(&self, state: &State, asked: u64) -> u64 {
        u64::from(asked != 0 && (self.is_wanted)(state))
    }

    fn kind(&self, state: &State) -> u32 {
        Graph::kind(self.space, state)
    }

    fn fingerprint(&self, state: &State) -> u64 {
        self.space.fingerprint(state)
    }

    fn expand(&self, states: &[State], successors: &mut impl Successors<State>) {
        self.space.expand(states, successors);
    }
}
