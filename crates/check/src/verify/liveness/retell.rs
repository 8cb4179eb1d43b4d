//! Finds a failure after a random run again, shrinks that run, and tells the story.

use std::cell::{Cell, RefCell};
use std::sync::atomic::Ordering;

use rustc_hash::FxHashMap;

use super::calm::{self, Calm, Happens};
use super::sample;
use super::schedules::{self, Finding};
use super::simulation::Simulation;
use super::story;
use super::timing::Timing;
use super::verdict::{Failure, Schedules, examine, examine_by_schedules, try_all};
use crate::record::shrink::shrink_by_end;
use crate::space::Space;
use crate::space::state::{Action, State};
use crate::trace::Trace;

/// How many states may be examined to shrink one story.
const MAX_SHRINKING_RUNS: usize = 1000;

/// To save time, shrinking tries only a few short schedules from each state. These are their number and their length. If
/// the result fails the complete test, it starts again with the next pair.
const SHRINKING_SCHEDULES: [(usize, usize); 2] = [(12, 250), (32, 1000)];

/// The schedules of one attempt to shrink may take this many times the steps of the complete test.
const SHRINKING_EFFORT: usize = 2;

/// How many fair steps a story shows of a run that has no end.
const STEPS_SHOWN: usize = 40;

/// The shrunk story of a goal, or of `Contract`, that is violated if faults end after these actions. It tries every variant of
/// the fair run, unless it is told which.
pub(crate) fn tell(space: &Space, actions: &[Action], property: &str, variant: Option<u8>) -> Option<Trace> {
    let all: Schedules<'_> = &|start, goal| try_all(space, start, goal, &|| false);
    let fails = |state: &State, variant| {
        let start = sample::start(space, state, variant)?;
        let failure = examine(space, &start, variant, all, &|| false).1?;
        (failure.property(space) == property).then_some((start, failure))
    };
    let state = space.after(actions)?;
    // The variant that has failed in this space is the likeliest, and saves trying the others in vain.
    let latest = space.tables.failed_variant.load(Ordering::Relaxed);
    let others = (0..=u8::MAX).filter(|_| variant.is_none());
    let mut variants = [variant.unwrap_or(latest)].into_iter().chain(others);
    let (variant, (start, failure)) =
        variants.find_map(|variant| Some((variant, fails(&state, variant)?)))?;
    let mut shrunk = SHRINKING_SCHEDULES.iter().filter_map(|&(count, length)| {
        let fewer = shrink(space, actions, (&start, variant, &failure), &vec![length; count]);
        let state = space.after(&fewer)?;
        let (start, failure) = fails_alike(space, &state, (&start, variant, &failure), all)?;
        Some(((fewer, state), start, failure))
    });
    let shrunk = shrunk.next();
    let (before, start, failure) = shrunk.unwrap_or(((actions.to_vec(), state), start, failure));
    match failure {
        Failure::Miss(goal, graph, miss) => story::tell(space, before, &graph, miss, goal),
        Failure::Breach(breach) => story::tell_breach(space, before, &start, &breach),
        Failure::Evidence(goal) => {
            let events = first_events(space, &start);
            story::tell_evidence(space, before, (&start, &events), goal, &schedules::lengths(space))
        }
    }
}

/// The first steps of a run in which a goal is [undecided](super::verdict::Verdict::Undecided).
pub(crate) fn tell_undecided(space: &Space, actions: &[Action], variant: u8, goal: usize) -> Option<Trace> {
    let state = space.after(actions)?;
    let start = sample::start(space, &state, variant)?;
    story::tell_undecided(space, (actions.to_vec(), state), (&start, &first_events(space, &start)), goal)
}

/// Where faults ended, the variant of the fair run, and what went wrong.
type Original<'a> = (&'a Calm, u8, &'a Failure);

/// Leaves out the actions that this failure does not need, judging by schedules of these lengths.
fn shrink(space: &Space, actions: &[Action], original: Original<'_>, lengths: &[usize]) -> Vec<Action> {
    let complete = schedules::lengths(space).into_iter().fold(0, usize::saturating_add);
    let steps_left = Cell::new(complete.saturating_mul(SHRINKING_EFFORT));
    let is_spent = || steps_left.replace(steps_left.get().saturating_sub(1)) == 0;
    let few = |start: &Calm, goal| -> Finding { schedules::try_each(space, start, goal, lengths, &is_spent) };
    let known = RefCell::new(FxHashMap::default());
    let still_fails = |state: &State| {
        let mut known = known.borrow_mut();
        let key: Vec<_> = calm::ends_in(space, state).collect();
        let may_run = known.len() < MAX_SHRINKING_RUNS;
        *known.entry(key).or_insert_with(|| may_run && fails_alike(space, state, original, &few).is_some())
    };
    match original.2 {
        // Each test takes long, so only the end of a run gets one.
        Failure::Evidence(_) => shrink_by_end(space, actions.to_vec(), still_fails),
        Failure::Miss(..) | Failure::Breach(_) => space.shrink(actions.to_vec(), still_fails),
    }
}

/// A failure of the same property, if faults end in this state instead.
fn fails_alike(
    space: &Space,
    state: &State,
    (start, variant, failure): Original<'_>,
    schedules: Schedules<'_>,
) -> Option<(Calm, Failure)> {
    if let Failure::Evidence(goal) = failure {
        let mut starts =
            sample::distinct_starts(space, state).into_iter().filter(|other| other.up == start.up);
        return starts.find_map(|start| match examine_by_schedules(space, &start, &[*goal], schedules).1? {
            evidence @ Failure::Evidence(_) => Some((start, evidence)),
            Failure::Miss(..) | Failure::Breach(_) => None,
        });
    }
    let start = sample::start(space, state, variant)?;
    let other = examine(space, &start, variant, schedules, &|| false).1?;
    // A proof is worth more than a shorter run.
    let is_alike = other.property(space) == failure.property(space) && !matches!(other, Failure::Evidence(_));
    is_alike.then_some((start, other))
}

/// How the first schedule begins.
fn first_events(space: &Space, start: &Calm) -> Vec<Happens> {
    let mut simulation = Simulation::new(space, start, Timing::new(0, start.up));
    _ = (0..STEPS_SHOWN).all(|_| simulation.step() == Ok(true));
    simulation.events()
}
