//! Declarations that stop a run where a real cluster would go on, so that everything later would hold.

use crate::flaw::Flaw;
use crate::limits::Limits;
use crate::space::Space;
use crate::space::behaviour::Outcome;
use crate::space::state::State;
use crate::watch::Watcher;

/// A node that passes through this many states within one tick, by deadlines alone, is taken to stop time.
const MAX_INSTANT_STATES: usize = 1000;

impl Space {
    /// The flaw, if the search has met a node that stops time or, if it is complete, a step that never fits into its link
    /// or that has too many crash points.
    pub(crate) fn standstill(&self, is_complete: bool, watcher: &Watcher) -> Result<(), Flaw> {
        if let Some((count, limit)) = self.tables.excess_points.get().filter(|_| is_complete) {
            return Err(Flaw::of_declaration(format!(
                "a step has {count} points where it can crash; the limit is {limit}"
            )));
        }
        let timed_cells = self.tables.cells.iter().take_while(|_| self.settings.is_timed);
        let mut cells = timed_cells.filter(|(_, of)| of.offers.get().is_some());
        let stopped = cells.find_map(|(cell, _)| self.time_lock(cell));
        let mut outcomes = self.tables.outcomes().take_while(|_| is_complete && self.is_ordered());
        let Some(flaw) = stopped.or_else(|| outcomes.find_map(|outcome| self.jam(outcome))) else {
            return Ok(());
        };
        let limits = Limits { watch: None, ..watcher.remaining() };
        let run = is_complete.then(|| self.run_to(&|state| self.standstill_in(state).is_some(), &limits));
        Err(run
            .flatten()
            .and_then(|(actions, end)| Some(self.standstill_in(&end)?.after(actions)))
            .unwrap_or(flaw))
    }

    fn standstill_in(&self, state: &State) -> Option<Flaw> {
        self.time_lock_in(state).or_else(|| {
            let mut actions = Vec::new();
            self.enabled_with_room(state, &mut actions);
            actions.into_iter().find_map(|action| self.jam(self.outcome(state, action)?))
        })
    }

    pub(crate) fn time_lock_in(&self, state: &State) -> Option<Flaw> {
        let is_timed = self.settings.is_timed && !self.phase(state).is_transient();
        self.cells(state)[..self.settings.nodes]
            .iter()
            .filter(|_| is_timed)
            .find_map(|cell| self.time_lock(*cell))
    }

    /// Deadlines come before everything but crashes. So time stops if they only ever lead to further deadlines.
    fn time_lock(&self, cell: u32) -> Option<Flaw> {
        if !self.behaviour.has_instant_timer(cell) || self.exceeded_bound(cell).is_some() {
            return None;
        }
        let mut reached = vec![cell];
        for next in 0..MAX_INSTANT_STATES {
            let Some(&cell) = reached.get(next) else { break };
            let overdue = &self.offers(cell).overdue;
            if overdue.is_empty() {
                return None;
            }
            // A bound ends the run before time has passed.
            if self.exceeded_bound(cell).is_some() {
                continue;
            }
            for step in overdue.iter().map(|timer| self.step_of(cell, *timer)) {
                // `Contract` reports a step that panics.
                if step.causes.has_no_outcome {
                    return None;
                }
                if !reached.contains(&step.after) {
                    reached.push(step.after);
                }
            }
        }
        let step = self.told_step(self.step_of(cell, *self.offers(cell).overdue.first()?));
        Some(Flaw::of_declaration(format!(
            "time stops here, so nothing later was checked: a timer of zero ticks is armed again whenever it expires\n\
             {step}\ngive it a deadline of at least one tick in timed()"
        )))
    }

    /// A crash sends the messages of a step and of a restart in one action, and may come before anything can arrive. So it
    /// counts only if its restart alone is too much for a link.
    fn jam(&self, outcome: &Outcome) -> Option<Flaw> {
        let capacity = self.settings.link_capacity.filter(|_| self.never_fits(outcome.deed))?;
        let overflows = |mut sent: Vec<u32>| {
            sent.sort_by_key(|message| self.node_of(*message));
            self.longest_queue(&sent.into()) > capacity.into()
        };
        self.behaviour.sends(outcome.deed).at_restart.is_none_or(overflows).then(|| {
            Flaw::of_declaration(format!(
                "the next step never fits into its link, so nothing after it was checked\n{}\n\
                 raise the capacity of ordered_links(), which is {capacity}",
                self.told_step(outcome)
            ))
        })
    }
}
