//! Searches a cluster with stateright, to compare the result with that of our own search.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use stateright::{Checker, HasDiscoveries, Model};

use crate::base::limits::{Cut, LOOK, Limits, Progress, memory_held};
use crate::search::Exploration;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::tools::stateright::Checked;
use crate::verify::findings::Findings;
use crate::verify::goals::add_goals;
use crate::verify::{Searched, Verifier, copies, guarded};

impl Space {
    /// Like [`verify_in_full`](Self::verify_in_full), but with stateright's breadth-first search. It is slower. Its
    /// counterexamples are not always the shortest, but no step can be left out of them.
    pub fn verify_by_stateright(&self, limits: &Limits) -> Findings {
        let Ok(findings) = copies::with_enough(self, limits, |space, limits| {
            guarded(space, limits, || Ok::<_, !>(search_by_stateright(space, limits)))
        });
        add_goals(self, findings, limits)
    }
}

fn search_by_stateright(space: &Space, limits: &Limits) -> Findings {
    let finish = match limits.until {
        Some(name) => HasDiscoveries::AnyOf(BTreeSet::from([name])),
        None => HasDiscoveries::AnyFailures,
    };
    let (start, space) = (Instant::now(), space.anew());
    space.behaviour.be_thorough();
    let watcher = Watcher::new(&space, limits);
    let checked = Checked::new(space).checker().threads(watcher.limits.threads());
    let checker = checked.finish_when(finish.clone()).spawn_bfs();
    let stopped = watch(&checker, &watcher.limits, start);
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
    Verifier::new(space, &watcher).conclude(exploration, Searched::Unordered)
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
