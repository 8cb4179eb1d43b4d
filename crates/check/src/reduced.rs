//! Runs the reduced search, and the full one for the questions that it leaves open.

use crate::findings::Findings;
use crate::limits::{Cut, Limits, Progress};
use crate::search::{Exploration, search_reduced, search_until};
use crate::space::Space;
use crate::space::messages::numbers;
use crate::space::state::Action;
use crate::verify::Searched;
use crate::watch::Watcher;

impl Space {
    pub(crate) fn explore_reduced(&self, watcher: &Watcher) -> Findings {
        let reduced = search_reduced(self, &watcher.limits);
        if !self.has_violation(&reduced) {
            return self.conclude_reduced(reduced, watcher);
        }
        self.find_shortest(watcher).unwrap_or_else(|| {
            let mut findings = self.repeat_alone(watcher).unwrap_or_else(|| self.conclude_reduced(reduced, watcher));
            findings.caveats.push(
                "a shorter counterexample may exist: this one was shrunk, because the search for the shortest ended \
                 early; see shortest_within()"
                    .into(),
            );
            findings
        })
    }

    /// Lets the full search find a violation too. `None` if it is too large. It uses one thread and begins with nothing
    /// computed, so that the counterexample is the same every time.
    fn find_shortest(&self, watcher: &Watcher) -> Option<Findings> {
        let (anew, limits) = self.alone(watcher);
        let is_enough = |states, _| states > self.settings.shortest_within;
        let full = timed(search_until(&anew, &limits, is_enough), watcher);
        let has_ended = matches!(full.cut, None | Some(Cut::Found)) && anew.has_violation(&full);
        has_ended.then(|| anew.conclude(full, Searched::Shortest, watcher))
    }

    /// Repeats the reduced search in the same way. `None` if a limit ends it.
    fn repeat_alone(&self, watcher: &Watcher) -> Option<Findings> {
        let (anew, limits) = self.alone(watcher);
        let again = timed(search_reduced(&anew, &limits), watcher);
        matches!(again.cut, None | Some(Cut::Found)).then(|| anew.conclude_reduced(again, watcher))
    }

    /// Turns the result of a reduced search into findings. First the full search looks for the missing witnesses that have
    /// read the network, until it has found them all.
    fn conclude_reduced(&self, mut exploration: Exploration<Action>, watcher: &Watcher) -> Findings {
        let is_open = |index: &usize| {
            exploration.cut.is_none()
                && exploration.found[*index].is_none()
                && self.behaviour.has_read_network(*index)
        };
        let open: Vec<_> = numbers(0, self.witnesses()).map(|index| index as usize).filter(is_open).collect();
        if !open.is_empty() {
            let are_found = |_, undecided: u64| open.iter().all(|index| undecided >> index & 1 == 0);
            let mut full = timed(search_until(self, &watcher.remaining(), are_found), watcher);
            if full.cut.is_none() && !self.has_violation(&full) {
                return self.conclude(full, Searched::Shortest, watcher);
            }
            for &index in &open {
                // If a false symmetry makes the way impossible, its confirmation fails.
                let run = |way: Vec<_>| self.concrete(&way).map_or(way, |(run, _)| run);
                exploration.found[index] = full.found[index].take().map(run);
            }
            let is_wanted = |index: &usize| Some(self.claims()[*index].name) == watcher.limits.until;
            let is_done = open.iter().all(|index| exploration.found[*index].is_some() && !is_wanted(index));
            exploration = timed(Exploration { cut: full.cut.filter(|_| !is_done), ..exploration }, watcher);
        }
        let mut findings = self.conclude(exploration, Searched::Reduced, watcher);
        findings.scope.left_to_full_search = open.iter().map(|index| self.claims()[*index].name).collect();
        findings
    }

    /// The same space with nothing computed yet, and the limits for searching it with one thread.
    pub(crate) fn alone(&self, watcher: &Watcher) -> (Self, Limits) {
        let anew = self.anew();
        anew.behaviour.be_thorough();
        (anew, Limits { threads: 1, ..watcher.remaining() })
    }
}

/// Adds the time of the earlier searches of the same check.
fn timed(exploration: Exploration<Action>, watcher: &Watcher) -> Exploration<Action> {
    Exploration { progress: Progress { elapsed: watcher.elapsed(), ..exploration.progress }, ..exploration }
}
