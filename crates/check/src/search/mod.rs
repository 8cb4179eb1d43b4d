//! A breadth-first search, level by level.
//!
//! | the search is | because |
//! |---|---|
//! | complete | there is no limit on depth, and a search that another limit ended says so |
//! | deterministic | all threads finish a level before the next begins, so their number changes neither the states nor the level at which something is found |
//! | shortest | the first way to a state is one of the shortest |
//! | symmetric | of all states that are alike it explores only one, whose choice does not depend on the order of the search |
//! | compact | a state that was explored leaves 16 bytes: a fingerprint of 8, in a table that is at most four fifths full, and 8 that say how it was reached |
//!
//! You can search anything that implements [`Graph`]. Clusters do. The feature `stateright` adds every
//! `stateright::Model`, and lets stateright's checkers search a `Graph`.
//!
//! A cluster can also be searched [on disk](crate::Space::verify_on_disk), or by a [reduced search](crate::Space::verify)
//! that skips most states.

mod level;
mod parts;
mod reduced;
mod spill;
mod table;
mod tally;
mod ways;

use std::convert::Infallible;
use std::fmt::Debug;
use std::hash::{BuildHasher, Hash};

use foldhash::quality::FixedState;
use parking_lot::Mutex;

use crate::claim::Claim;
use crate::limits::{Cut, Limits, Progress};
use level::Level;
pub(crate) use reduced::{search_reduced, search_reduced_towards};
pub use spill::{Spill, SpillError};
use table::{Fingerprint, Table};
use tally::Tally;
use ways::{Reached, way};

/// The most properties that one search can check.
pub const MAX_PROPERTIES: usize = u64::BITS as usize;

/// It pays to look up this many successors at once: the processor then waits for many reads from memory at the same time.
pub(crate) const BATCH: usize = 2048;

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Exploration<A> {
    /// How far the search got. The depth is that of the last level with a new state.
    pub progress: Progress,
    /// Why it ended early. `None` if everything was explored.
    pub cut: Option<Cut>,
    /// For each property, the actions on a shortest way to a state that decides it: one that violates
    /// an invariant, or makes a `sometimes` property true. `None` if no explored state does.
    pub found: Vec<Option<Vec<A>>>,
    /// Bytes used to remember states and how they were reached.
    pub table_bytes: u64,
}

/// Something to search: states, and the actions that lead from one to the next.
pub trait Graph: Sync {
    /// A state. Equal states are explored once.
    type State: Clone + Hash + Eq + Debug + Send + Sync;
    /// Something that can happen in a state.
    type Action: Clone + PartialEq + Debug;

    /// The initial states.
    fn initial(&self) -> Vec<Self::State>;

    /// Adds everything that can happen in a state. It must add the same actions in the same order every
    /// time.
    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>);

    /// The state after an action. `None` if the action changes nothing.
    fn next(&self, state: &Self::State, action: &Self::Action) -> Option<Self::State>;

    /// The properties, at most [`MAX_PROPERTIES`].
    fn claims(&self) -> Vec<Claim>;

    /// Checks the properties in `asked`, where bit `i` is property `i`. Returns the invariants that are
    /// false in this state and the `sometimes` properties that are true.
    fn decide(&self, state: &Self::State, asked: u64) -> u64;

    /// The state to explore instead of this one, if they are alike: it must have the same properties,
    /// and successors that are alike.
    fn represent(&self, _: &Self::State) -> Option<Self::State> {
        None
    }

    /// A key for grouping states. The search tries to pass states with the same one to [`Self::expand`] together.
    fn kind(&self, _: &Self::State) -> u32 {
        0
    }

    /// 64 bits that stand for a state that represents itself. States with the same bits count as one, so all bits must look
    /// random.
    fn fingerprint(&self, state: &Self::State) -> u64 {
        FixedState::default().hash_one(state)
    }

    /// Offers the successors of several states. Implement it if your graph is faster with many states at once, or knows the
    /// fingerprint of a successor without building it.
    fn expand(&self, states: &[Self::State], successors: &mut impl Successors<Self::State>) {
        let (mut actions, mut fingerprints, mut batch) = (Vec::new(), Vec::new(), Vec::new());
        for (from, state) in states.iter().enumerate() {
            self.actions(state, &mut actions);
            for (by, action) in (0..).zip(actions.drain(..)) {
                let Some(next) = self.next(state, &action) else { continue };
                let next = self.represent(&next).unwrap_or(next);
                fingerprints.push(self.fingerprint(&next));
                batch.push(Some((from, by, next)));
            }
            // These states may be large, and should still be in the cache when they are dropped.
            if batch.len() >= BATCH / 16 || from + 1 == states.len() {
                successors.offer(&fingerprints, |i| batch[i].take().expect("a successor is built only once"));
                fingerprints.clear();
                batch.clear();
            }
        }
    }
}

/// Takes the successors that [`Graph::expand`] finds.
pub trait Successors<T> {
    /// Offers successors by the [fingerprints](Graph::fingerprint) of their representatives. For each that is new, `build` is
    /// called with its index. It returns the index of the state that the successor comes from, the index of the action, and
    /// the representative.
    fn offer(&mut self, fingerprints: &[u64], build: impl FnMut(usize) -> (usize, u32, T));
}

/// Explores everything, or until it reaches a limit, or until the property that [`Limits::until`] names
/// is decided. If it names none, the search ends when an invariant is violated. The level in which that
/// happens is explored to its end.
///
/// # Panics
/// If the graph panics, or does something else when it is asked again.
pub fn search<G: Graph>(graph: &G, limits: &Limits) -> Exploration<G::Action> {
    search_until(graph, limits, |_, _| false)
}

/// Like [`search`], but it also ends after a level if `is_enough` says so, and then counts as interrupted. The arguments are
/// the number of states so far, and the properties that are still undecided, as bits.
pub(crate) fn search_until<G: Graph>(
    graph: &G,
    limits: &Limits,
    is_enough: impl Fn(usize, u64) -> bool,
) -> Exploration<G::Action> {
    let level = Level::new(graph, limits, Tally::new(graph.claims().len()));
    let (ways, limit) = level.watch(|| levels(&level, is_enough));
    let (progress, cut) = (level.progress(), level.cut(limit.or(Some(Cut::Interrupt))));
    let way = |place| {
        let Ok(way) = way(graph, place, |level, number| Ok::<_, Infallible>(ways[level][number]));
        way
    };
    Exploration {
        progress,
        cut,
        found: level.tally.into_inner().found.into_iter().map(|place| place.map(way)).collect(),
        table_bytes: (level.table.bytes() + progress.unique_states * size_of::<Reached>()) as u64,
    }
}

/// Explores one level after another. Returns how the states of each level were reached.
fn levels<G: Graph>(level: &Level<'_, G>, is_enough: impl Fn(usize, u64) -> bool) -> Vec<Vec<Reached>> {
    let (mut ways, mut parts) = (Vec::new(), level.first());
    loop {
        let (chunks, reached) = parts::chunks(parts, level.threads);
        let count = reached.len();
        ways.push(reached);
        level.tally.lock().add(count);
        if level.is_stopped() {
            return ways;
        }
        level.tally.lock().end_level();
        let (states, undecided) = {
            let tally = level.tally.lock();
            (tally.states(), tally.undecided())
        };
        if count == 0 || level.has_found() || is_enough(states, undecided) {
            return ways;
        }
        let chunks = Mutex::new(chunks.into_iter());
        parts = level
            .next(count, level.threads, parts::for_chunks(count, level.threads), &|| chunks.lock().next());
    }
}
