//! Searches a cluster with stateright, to compare the result with that of our own search.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use stateright::{Checker, HasDiscoveries, Model};

use crate::check::Report;
use crate::limits::{Cut, LOOK, Limits, Progress, memory_held};
use crate::search::Exploration;
use crate::space::Space;
use crate::stateright::Checked;

impl Space {
    /// Like [`check`](Self::check), but with stateright's breadth-first search. It is slower. Its
    /// counterexamples are not always the shortest, but no step can be left out of them.
    ///
    /// # Panics
    /// If a property or the environment panics.
    pub fn check_by_stateright(&self, limits: &Limits) -> Report {
        let finish = match limits.until {
            Some(name) => HasDiscoveries::AnyOf(BTreeSet::from([name])),
            None => HasDiscoveries::AnyFailures,
        };
        let start = Instant::now();
        let checked = Checked::new(self.anew()).checker().threads(limits.threads());
        let checker = checked.finish_when(finish.clone()).spawn_bfs();
        let stopped = watch(&checker, limits, start);
        let checker = checker.join();
        // Stateright reconstructs the counterexamples now, and needs the successors for that.
        checker.model().stop.store(false, Ordering::Relaxed);
        let mut discoveries = checker.discoveries();
        let names = discoveries.keys().copied().collect();
        let found = finish.matches(&names, &checker.model().properties());
        let space = &checker.model().graph;
        let ways = space.claims().iter().map(|c| discoveries.remove(c.name).map(|way| way.into_actions()));
        let exploration = Exploration {
            progress: progress(&checker, start),
            cut: stopped.or_else(|| found.then_some(Cut::Found)),
            found: ways.collect(),
            table_bytes: 0,
        };
        space.report(exploration, |property, actions| {
            space.shrink(actions, |state| !space.is_true(property, state))
        })
    }
}

/// Waits until the search ends, or ends it at a limit.
fn watch(checker: &impl Checker<Checked<Space>>, limits: &Limits, start: Instant) -> Option<Cut> {
    let mut wait = Duration::from_millis(1);
    while !checker.is_done() {
        std::thread::sleep(wait);
        wait = (wait * 2).min(LOOK);
        let progress = progress(checker, start);
        if let Some(cut) = limits.look(&progress)
            && progress.queue > 0
        {
            checker.model().stop.store(true, Ordering::Relaxed);
            return Some(cut);
        }
    }
    None
}

fn progress(checker: &impl Checker<Checked<Space>>, start: Instant) -> Progress {
    let unique_states = checker.unique_state_count();
    Progress {
        states: checker.state_count(),
        unique_states,
        queue: unique_states.saturating_sub(checker.model().expanded.load(Ordering::Relaxed)),
        depth: checker.max_depth(),
        elapsed: start.elapsed(),
        memory: memory_held(),
        estimate: None,
    }
}
