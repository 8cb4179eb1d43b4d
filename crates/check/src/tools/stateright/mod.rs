//! Connects this kit with the model checker stateright. The same model can be searched by both, so they
//! check each other.
//!
//! [`Checked`] turns any [`Graph`] into a [`stateright::Model`], for stateright's checkers. [`Engine`]
//! does the opposite: it searches any `stateright::Model` with our own search. [`actor`] runs stateright's
//! actors in a [`Cluster`](crate::Cluster).

pub mod actor;
mod explorer;
mod reference;
mod searched;

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use stateright::{Model, Property};

use crate::base::graph::{Graph, MAX_PROPERTIES};

pub use searched::{Engine, Unsupported};

/// A graph as a [`stateright::Model`].
///
/// Stateright's checkers trust the declaration and the symmetry of a [`Space`](crate::Space).
/// [`verify_by_stateright`](crate::Space::verify_by_stateright) tests them.
pub struct Checked<G> {
    /// The graph.
    pub graph: G,
    /// How many states have been expanded.
    expanded: AtomicUsize,
    /// When this is set, no state has successors any more. Stateright's own limits do not end every
    /// search.
    stop: AtomicBool,
}

impl<G: Graph> Checked<G> {
    /// Wraps a graph.
    pub fn new(graph: G) -> Self {
        Self { graph, expanded: AtomicUsize::new(0), stop: AtomicBool::new(false) }
    }

    fn represent(&self, state: G::State) -> G::State {
        self.graph.represent(&state).unwrap_or(state)
    }
}

impl<G: Graph> Model for Checked<G> {
    type State = G::State;
    type Action = G::Action;

    fn init_states(&self) -> Vec<G::State> {
        self.graph.initial().into_iter().map(|state| self.represent(state)).collect()
    }

    fn actions(&self, state: &G::State, actions: &mut Vec<G::Action>) {
        self.expanded.fetch_add(1, Ordering::Relaxed);
        if !self.stop.load(Ordering::Relaxed) {
            self.graph.actions(state, actions);
        }
    }

    fn next_state(&self, state: &G::State, action: G::Action) -> Option<G::State> {
        self.graph.next(state, &action).map(|state| self.represent(state))
    }

    /// Stateright takes conditions as function pointers, which cannot know the index of a property. So
    /// there is one function for each index.
    fn properties(&self) -> Vec<Property<Self>> {
        fn holds<G: Graph, const I: usize>(model: &Checked<G>, state: &G::State) -> bool {
            model.graph.decide(state, 1 << I) == 0
        }
        fn happens<G: Graph, const I: usize>(model: &Checked<G>, state: &G::State) -> bool {
            model.graph.decide(state, 1 << I) != 0
        }
        macro_rules! conditions {
            ($name:ident: $($i:literal)*) => { [$($name::<G, $i>),*] };
        }
        type Conditions<G> = [fn(&Checked<G>, &<G as Graph>::State) -> bool; MAX_PROPERTIES];
        let holds: Conditions<G> = conditions!(holds: 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38 39 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61 62 63);
        let happens: Conditions<G> = conditions!(happens: 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38 39 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61 62 63);
        let claims = self.graph.claims().into_iter().zip(holds.into_iter().zip(happens));
        let property = |(claim, (holds, happens)): (crate::base::claim::Claim, _)| match claim.is_witness() {
            true => Property::sometimes(claim.name, happens),
            false => Property::always(claim.name, holds),
        };
        claims.map(property).collect()
    }
}
