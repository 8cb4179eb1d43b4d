//! Finds declarations that stop a run where a real cluster would continue. They would hide every later violation.

use crate::base::limits::Limits;
use crate::search::towards::run_to;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::behaviour::{Outcome, Sends};
use crate::space::flaw::Flaw;
use crate::space::state::State;

/// A node that passes through this many states within one tick, by deadlines alone, is taken to stop time.
const MAX_INSTANT_STATES: usize = 1000;

/// The flaw, if the search has met a node that stops time or, if it is complete, a step that never fits into its link
/// or that has too many crash points.
pub(crate) fn standstill(space: &Space, is_complete: bool, watcher: &Watcher) -> Result<(), Flaw> {
    if let Some((count, limit)) = space.tables.excess_points.get().filter(|_| is_complete) {
        return Err(Flaw::of_declaration(format!(
            "a step has {count} points where it can crash; the limit is {limit}"
        )));
    }
    let timed_cells = space.tables.cells.iter().take_while(|_| space.settings.is_timed);
    let mut cells = timed_cells.filter(|(_, of)| of.offers.get().is_some());
    let stopped = cells.find_map(|(cell, _)| time_lock(space, cell));
    let mut outcomes = space.tables.outcomes().take_while(|_| is_complete && space.is_ordered());
    let Some(flaw) = stopped.or_else(|| outcomes.find_map(|outcome| jam(space, outcome))) else {
        return Ok(());
    };
    let limits = Limits { watch: None, ..watcher.remaining() };
    let run = is_complete.then(|| run_to(space, &|state| standstill_in(space, state).is_some(), &limits));
    Err(run
        .flatten()
        .and_then(|(actions, end)| Some(standstill_in(space, &end)?.after(actions)))
        .unwrap_or(flaw))
}

fn standstill_in(space: &Space, state: &State) -> Option<Flaw> {
    time_lock_in(space, state).or_else(|| {
        let mut actions = Vec::new();
        space.enabled_with_room(state, &mut actions);
        actions.into_iter().find_map(|action| jam(space, space.outcome(state, action)?))
    })
}

pub(crate) fn time_lock_in(space: &Space, state: &State) -> Option<Flaw> {
    let is_timed = space.settings.is_timed && !space.phase(state).is_transient();
    space.cells(state)[..space.settings.nodes]
        .iter()
        .filter(|_| is_timed)
        .find_map(|cell| time_lock(space, *cell))
}

/// Deadlines come before everything but crashes. So time stops if they only ever lead to further deadlines.
fn time_lock(space: &Space, cell: u32) -> Option<Flaw> {
    if !space.behaviour.has_instant_timer(cell) || space.exceeded_bound(cell).is_some() {
        return None;
    }
    let mut reached = vec![cell];
    for next in 0..MAX_INSTANT_STATES {
        let Some(&cell) = reached.get(next) else { break };
        let overdue = &space.offers(cell).overdue;
        if overdue.is_empty() {
            return None;
        }
        // A bound ends the run before time has passed.
        if space.exceeded_bound(cell).is_some() {
            continue;
        }
        for step in overdue.iter().map(|timer| space.step_of(cell, *timer)) {
            // `Contract` reports a step that panics.
            if step.causes.has_no_outcome {
                return None;
            }
            if !reached.contains(&step.after) {
                reached.push(step.after);
            }
        }
    }
    let step = space.told_step(space.step_of(cell, *space.offers(cell).overdue.first()?));
    Some(Flaw::of_declaration(format!(
        "time stops here, so nothing later was checked: a timer of zero ticks is armed again whenever it expires\n\
         {step}\ngive it a deadline of at least one tick in timed()"
    )))
}

/// A crash sends the messages of a step and of a restart in one action, and may come before anything can arrive. So it
/// counts only if its restart alone is too much for a link.
fn jam(space: &Space, outcome: &Outcome) -> Option<Flaw> {
    let capacity = space.settings.link_capacity.filter(|_| space.never_fits(outcome.deed))?;
    let overflows = |mut sent: Vec<u32>| {
        sent.sort_by_key(|message| space.node_of(*message));
        space.longest_queue(&sent.into()) > capacity.into()
    };
    let Sends { before_crash, at_restart } = space.behaviour.sends(outcome.deed);
    let ends_outage = outcome.stimulus.is_none();
    at_restart.or(ends_outage.then_some(before_crash)).is_none_or(overflows).then(|| {
        Flaw::of_declaration(format!(
            "the next step never fits into its link, so nothing after it was checked\n{}\n\
             raise the capacity of ordered_links(), which is {capacity}",
            space.told_step(outcome)
        ))
    })
}
