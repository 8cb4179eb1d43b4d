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
pub(crate) mod spill;
mod table;
mod tally;
pub(crate) mod towards;
pub(crate) mod watch;
mod ways;

use std::fmt::Debug;

use parking_lot::Mutex;

pub use crate::base::graph::{Graph, MAX_PROPERTIES, Successors};
use crate::base::limits::{Cut, Limits, Progress};
use crate::space::Space;
use crate::space::deferral::Deferral;
use crate::space::state::Action;
use level::Level;
pub(crate) use reduced::{search_reduced, search_reduced_towards};
pub use spill::{Spill, SpillError};
use table::{Fingerprint, Table};
use tally::Tally;
use ways::{Reached, way};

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
        let Ok(way) = way(graph, place, |level, number| Ok::<_, !>(ways[level][number]));
        way
    };
    Exploration {
        progress,
        cut,
        found: level.tally.into_inner().found.into_iter().map(|place| place.map(way)).collect(),
        table_bytes: (level.table.bytes() + progress.unique_states * size_of::<Reached>()) as u64,
    }
}

/// Like [`search`], with [deferral](crate::space::deferral). `None` if the history turns out not to allow that.
pub(crate) fn search_deferring(space: &Space, limits: &Limits) -> Option<Exploration<Action>> {
    let graph = Deferral::new(space);
    let Exploration { progress, cut, found, table_bytes } =
        search_until(&graph, limits, |_, _| graph.is_observed());
    let found = found.into_iter().map(|way| Some(graph.run(&way?))).collect();
    (!graph.is_observed()).then_some(Exploration { progress, cut, found, table_bytes })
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
