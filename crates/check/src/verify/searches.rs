//! Chooses the searches of a check. The full one answers the questions that the reduced one leaves open.

use crate::base::limits::{Cut, Limits, Progress};
use crate::search::watch::Watcher;
use crate::search::{Exploration, search, search_deferring, search_reduced, search_until};
use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::messages::numbers;
use crate::space::state::Action;
use crate::verify::findings::Findings;
use crate::verify::{Searched, Verifier};

impl Verifier<'_> {
    pub(super) fn explore_in_full(&self) -> Findings {
        self.conclude_full(search(self.space, &self.watcher.limits))
    }

    /// `None` if it finds more than `max_states` states and no violation. It counts after each level, so the number of
    /// threads makes no difference.
    #[cfg(feature = "cli")]
    pub(super) fn explore_up_to(&self, max_states: usize) -> Option<Findings> {
        let exploration = search_until(self.space, &self.watcher.limits, |states, _| states > max_states);
        let is_too_large =
            exploration.progress.unique_states > max_states && exploration.cut != Some(Cut::Found);
        (!is_too_large).then(|| self.conclude_full(exploration))
    }

    fn conclude_full(&self, exploration: Exploration<Action>) -> Findings {
        let mut findings = None;
        if exploration.cut == Some(Cut::Found)
            && self.watcher.limits.threads() > 1
            && has_violation(self.space, &exploration)
        {
            findings = self.search_alone(&exploration);
        }
        findings.unwrap_or_else(|| self.conclude(exploration, Searched::Shortest))
    }

    /// With several threads, chance decides which of the shortest counterexamples is found. To report the same one
    /// every time, a single thread searches again from the beginning.
    fn search_alone(&self, first: &Exploration<Action>) -> Option<Findings> {
        let (anew, limits) = self.alone();
        let again = search(&anew, &Limits { watch: None, ..limits });
        let progress = Progress { elapsed: self.watcher.elapsed(), ..first.progress };
        let again = Exploration { progress, table_bytes: first.table_bytes, ..again };
        (again.cut == Some(Cut::Found))
            .then(|| Verifier::new(&anew, self.watcher).conclude(again, Searched::Shortest))
    }

    pub(crate) fn explore_reduced(&self) -> Findings {
        let Some(reduced) = reduced_search(self.space, &self.watcher.limits) else {
            // The tables may have steps that no run takes.
            let anew = self.alone().0;
            let findings =
                Verifier::new(&anew, &Watcher::new(&anew, &self.watcher.remaining())).explore_in_full();
            return Findings { combinations: Some(anew.combinations().count()), ..findings };
        };
        if !has_violation(self.space, &reduced) {
            return self.conclude_reduced(reduced);
        }
        self.find_shortest().unwrap_or_else(|| {
            let mut findings = self.repeat_alone().unwrap_or_else(|| self.conclude_reduced(reduced));
            findings.caveats.push(Caveat::new(
                CaveatKind::LongCounterexample,
                "a shorter counterexample may exist: this one was shrunk, because the search for the shortest ended \
                 early; see shortest_within()",
            ));
            findings
        })
    }

    /// Lets the full search find a violation too. `None` if it is too large. It uses one thread and begins with nothing
    /// computed, so that the counterexample is the same every time.
    fn find_shortest(&self) -> Option<Findings> {
        let (anew, limits) = self.alone();
        let is_enough = |states, _| states > self.space.settings.shortest_within;
        let full = timed(search_until(&anew, &limits, is_enough), self.watcher);
        let has_ended = matches!(full.cut, None | Some(Cut::Found)) && has_violation(&anew, &full);
        has_ended.then(|| Verifier::new(&anew, self.watcher).conclude(full, Searched::Shortest))
    }

    /// Repeats the reduced search in the same way. `None` if a limit ends it.
    fn repeat_alone(&self) -> Option<Findings> {
        let (anew, limits) = self.alone();
        let again = timed(reduced_search(&anew, &limits)?, self.watcher);
        matches!(again.cut, None | Some(Cut::Found))
            .then(|| Verifier::new(&anew, self.watcher).conclude_reduced(again))
    }

    /// Turns the result of a reduced search into findings. First the full search looks for the missing witnesses that have
    /// read the network, until it has found them all.
    fn conclude_reduced(&self, mut exploration: Exploration<Action>) -> Findings {
        let Self { space, watcher } = *self;
        let is_open = |index: &usize| {
            exploration.cut.is_none()
                && exploration.found[*index].is_none()
                && space.behaviour.has_read_network(*index)
        };
        let open: Vec<_> =
            numbers(0, space.witnesses()).map(|index| index as usize).filter(is_open).collect();
        if !open.is_empty() {
            let are_found = |_, undecided: u64| open.iter().all(|index| undecided >> index & 1 == 0);
            let mut full = timed(search_until(space, &watcher.remaining(), are_found), watcher);
            if full.cut.is_none() && !has_violation(space, &full) {
                return self.conclude(full, Searched::Shortest);
            }
            for &index in &open {
                // If a false symmetry makes the way impossible, its confirmation fails.
                let run = |way: Vec<_>| space.concrete(&way).map_or(way, |(run, _)| run);
                exploration.found[index] = full.found[index].take().map(run);
            }
            let is_wanted = |index: &usize| Some(space.claims()[*index].name) == watcher.limits.until;
            let is_done = open.iter().all(|index| exploration.found[*index].is_some() && !is_wanted(index));
            exploration = timed(Exploration { cut: full.cut.filter(|_| !is_done), ..exploration }, watcher);
        }
        let mut findings = self.conclude(exploration, Searched::Reduced);
        findings.scope.left_to_full_search = open.iter().map(|index| space.claims()[*index].name).collect();
        findings
    }

    /// The same space with nothing computed yet, and the limits for searching it with one thread.
    pub(crate) fn alone(&self) -> (Space, Limits) {
        let anew = self.space.anew();
        anew.behaviour.be_thorough();
        (anew, Limits { threads: 1, ..self.watcher.remaining() })
    }
}

fn reduced_search(space: &Space, limits: &Limits) -> Option<Exploration<Action>> {
    if space.can_defer() { search_deferring(space, limits) } else { Some(search_reduced(space, limits)) }
}

fn has_violation(space: &Space, exploration: &Exploration<Action>) -> bool {
    space.claims().iter().zip(&exploration.found).any(|(claim, way)| !claim.is_witness() && way.is_some())
}

/// Adds the time of the earlier searches of the same check.
fn timed(exploration: Exploration<Action>, watcher: &Watcher) -> Exploration<Action> {
    Exploration { progress: Progress { elapsed: watcher.elapsed(), ..exploration.progress }, ..exploration }
}
