//! Builds the graph of everything that can happen after faults have ended.

use std::cell::{Cell, RefCell};
use std::sync::atomic::Ordering;
use std::time::Instant;

use super::LivenessCheck;
use super::calm::{Calm, End, Happens, TICK};
use super::restless::Restless;
use super::runs::Runs;
use super::stale::Stale;
use crate::base::limits::{Cut, LOOK, Progress, memory_held};
use crate::space::Space;
use crate::verify::liveness::calm;

/// The reductions to try. If one turns out not to apply, the graph is built again without it.
#[derive(Clone, Copy)]
pub(super) struct Reductions {
    /// States that differ only in which node is first count as one.
    pub(super) merges_firsts: bool,
    pub(super) drops_stale: bool,
    /// It assumes that no state is [restless](super::restless), which saves a second search.
    pub(super) assumes_rest: bool,
}

impl LivenessCheck<'_> {
    /// # Errors
    /// The limit that was reached, or [`Cut::Found`] if `stop` has returned true. That is called once for each state.
    pub(super) fn calm_graph(
        &self,
        ends: &[End],
        reductions: Reductions,
        stop: &mut dyn FnMut() -> bool,
    ) -> Result<Runs<Calm, Happens>, Cut> {
        let Self { space, watcher } = *self;
        let (first_matters, stale) = (Cell::new(false), Stale::new(space));
        let merged = |state: Calm| {
            if !reductions.merges_firsts {
                return state;
            }
            first_matters.set(first_matters.get() || calm::favours_first(space, &state.cells));
            state.with_any_first()
        };
        let (mut cut, mut looked) = (None, Instant::now());
        let go_on = RefCell::new(|expanded| {
            if looked.elapsed() >= LOOK {
                looked = Instant::now();
                let (elapsed, memory, states, unique_states) =
                    (watcher.elapsed(), memory_held(), expanded, expanded);
                cut = watcher.limits.look(&Progress {
                    states,
                    unique_states,
                    elapsed,
                    memory,
                    ..Progress::default()
                });
            }
            cut = cut.or_else(|| stop().then_some(Cut::Found));
            cut.is_none() && !first_matters.get()
        });
        let starts = ends.iter().flat_map(|end| calm::calm(space, end)).map(merged);
        let edges = |state: &Calm, is_restless, next: &mut Vec<_>| {
            calm::go_on(space, state, is_restless, &mut |happens, after| {
                let mut state = after();
                if reductions.drops_stale
                    && !calm::is_beyond(space, &state)
                    && calm::draws(space, &state).is_empty()
                    && calm::deadlines(space, &state).next().is_none()
                {
                    stale.drop_from(&mut state);
                }
                next.push((happens, merged(state)));
            });
        };
        let restless = Restless::default();
        let successors = |state: &Calm, next: &mut Vec<_>| {
            let is_restless = !reductions.assumes_rest
                && restless.contains(
                    space,
                    state,
                    &|state, next| edges(state, false, next),
                    &mut *go_on.borrow_mut(),
                );
            edges(state, is_restless, next);
        };
        let graph = Runs::explore(starts, successors, |expanded| go_on.borrow_mut()(expanded));
        let fewer = match graph.filter(|_| cut.is_none()).map(|graph| with_instants(space, graph)) {
            _ if first_matters.get() => Reductions { merges_firsts: false, ..reductions },
            None => return Err(cut.unwrap_or(Cut::Interrupt)),
            Some(_) if !stale.were_all_stale() => Reductions { drops_stale: false, ..reductions },
            Some(graph) if reductions.assumes_rest && graph.goes_round_without(TICK) => {
                space.tables.is_restless.store(true, Ordering::Relaxed);
                Reductions { drops_stale: false, assumes_rest: false, ..reductions }
            }
            Some(graph) => return Ok(graph),
        };
        self.calm_graph(ends, fewer, stop)
    }
}

/// Marks the states in which a deadline or a draw comes before everything else.
pub(super) fn with_instants(space: &Space, graph: Runs<Calm, Happens>) -> Runs<Calm, Happens> {
    let graph = graph.with_urgency(|state| calm::deadlines(space, state).next().is_some());
    graph.with_chance(|state| !calm::draws(space, state).is_empty())
}
