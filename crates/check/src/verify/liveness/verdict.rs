//! Judges the goals at the end of a random run with faults, and tells the story of a failure.
//!
//! First comes [one fair run](super::sample) by the rules of the exhaustive check, which can find a cycle. If it ends
//! without a verdict, [many random schedules](super::schedules) start from the same state.

use std::cell::{Cell, RefCell};
use std::sync::atomic::Ordering;

use rustc_hash::FxHashMap;

use super::calm::{self, Calm};
use super::sample::{self, Ending, Stop, asked_goals};
use super::schedules::{self, Finding};
use super::simulation::Simulation;
use super::story;
use crate::base::claim::CONTRACT;
use crate::base::panics::catch;
use crate::space::Space;
use crate::space::state::{Action, State};
use crate::trace::Trace;

/// How many fair runs may go into shrinking the story of a cycle.
const MAX_SHRINKING_RUNS: usize = 1000;

/// Shrinking tries only this many schedules from each state, and may take this many times the steps of all.
const SHRINKING_SCHEDULES: usize = 24;
const SHRINKING_EFFORT: usize = 4;

/// How many fair runs look for a cycle from a state in which every schedule has missed the goal.
const TRIES_FOR_CYCLE: u8 = 4;

/// How many fair steps a story shows of a run that has no end.
const STEPS_SHOWN: usize = 40;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The first fair run has shown nothing wrong.
    Passed,
    /// The first fair run had no verdict, but random schedules have reached its goals.
    PassedLater,
    /// A run violates this goal, or `Contract`.
    Violated(&'static str),
    /// No schedule has reached this goal, or one of them violates `Contract`. Repeating that takes long.
    Failed(&'static str),
    /// The goal with this index was not reached, but not all schedules were tried.
    Undecided(usize),
}

/// Ends the faults after these actions, which have led to this state. The schedule picks the first fair run, and who is down.
pub(crate) fn judge(
    space: &Space,
    (actions, state): (&[Action], &State),
    schedule: u8,
    stop: Stop<'_>,
) -> Verdict {
    let Some(start) = sample::start(space, state, schedule) else { return Verdict::Passed };
    let has_digests = space.settings.digests.is_some();
    let (missing, doubtful) = match sample::follow(space, &start, schedule, stop) {
        None => return Verdict::Passed,
        // A digest that omits something can make different states look like a cycle. The story tests that with real nodes.
        Some(Ending::Missed(missed))
            if has_digests
                && tell_run(space, actions, space.settings.goals[missed.goal].0, stop).is_none() =>
        {
            (vec![missed.goal], None)
        }
        Some(Ending::GivenUp(missing, doubtful)) => (missing, doubtful),
        Some(ending) => return ending.property(space).map_or(Verdict::Passed, Verdict::Violated),
    };
    for goal in missing {
        // With a digest, each step replays the node's whole past, so long schedules would take hours.
        let finding = if has_digests { Finding::Stopped } else { try_all(space, &start, goal, stop) };
        match finding {
            Finding::Reached => {}
            Finding::Stopped => return Verdict::Undecided(goal),
            Finding::Missed | Finding::Breach(_) => {
                return Verdict::Failed(blamed(space, goal, &finding).unwrap_or_default());
            }
        }
    }
    if doubtful.is_some_and(|missed| missed.has_ties) {
        space.tables.has_broken_tie.store(true, Ordering::Relaxed);
    }
    Verdict::PassedLater
}

/// The shrunk story of a goal, or of `Contract`, that is violated if faults end after these actions.
pub(crate) fn tell(space: &Space, actions: &[Action], property: &str) -> Option<Trace> {
    // To look for a cycle in vain takes long, so the kind of failure that this space has seen comes first.
    if space.tables.failed_starts.lock().is_empty() {
        tell_run(space, actions, property, &|| false).or_else(|| tell_schedules(space, actions, property))
    } else {
        tell_schedules(space, actions, property).or_else(|| tell_run(space, actions, property, &|| false))
    }
}

/// The first steps of a run in which a goal is [undecided](Verdict::Undecided).
pub(crate) fn tell_undecided(space: &Space, actions: &[Action], schedule: u8, goal: usize) -> Option<Trace> {
    let state = space.after(actions)?;
    let start = sample::start(space, &state, schedule)?;
    story::tell_undecided(space, (actions.to_vec(), state), (&start, &first_events(space, &start)), goal)
}

/// How the user's code panics in some fair run after these actions.
pub(crate) fn panic_after(space: &Space, run: (&[Action], &State)) -> Option<String> {
    (0..=u8::MAX).find_map(|schedule| catch(|| judge(space, run, schedule, &|| false)).err())
}

/// Tries every schedule. A miss takes long, and a story needs it again, so the space remembers it.
fn try_all(space: &Space, start: &Calm, goal: usize, stop: Stop<'_>) -> Finding {
    let key = [&start.cells[..], &start.flight, &[start.up.bits() as u32, goal as u32]].concat();
    if space.tables.failed_starts.lock().get(&key) == Some(&true) {
        return Finding::Missed;
    }
    let finding = schedules::try_each(space, start, goal, &schedules::lengths(space), stop);
    if blamed(space, goal, &finding).is_some() {
        space.tables.failed_starts.lock().insert(key, matches!(finding, Finding::Missed));
    }
    finding
}

fn blamed(space: &Space, goal: usize, finding: &Finding) -> Option<&'static str> {
    match finding {
        Finding::Missed => Some(space.settings.goals[goal].0),
        Finding::Breach(_) => Some(space.claims()[CONTRACT].name),
        Finding::Reached | Finding::Stopped => None,
    }
}

/// The story of a violation in one fair run.
fn tell_run(space: &Space, actions: &[Action], property: &str, stop: Stop<'_>) -> Option<Trace> {
    let run = |state: &State, schedule| {
        let start = sample::start(space, state, schedule)?;
        let ending = sample::follow(space, &start, schedule, stop)?;
        (ending.property(space) == Some(property)).then_some((start, ending))
    };
    let state = space.after(actions)?;
    let schedule = (0..=u8::MAX).find(|schedule| run(&state, *schedule).is_some())?;
    let known = RefCell::new(FxHashMap::default());
    let actions = space.shrink(actions.to_vec(), |state| {
        let mut known = known.borrow_mut();
        let key: Vec<_> = calm::ends_in(space, state).collect();
        let may_run = known.len() < MAX_SHRINKING_RUNS;
        *known.entry(key).or_insert_with(|| may_run && run(state, schedule).is_some())
    });
    let state = space.after(&actions)?;
    match run(&state, schedule)? {
        (_, Ending::Missed(missed)) => {
            story::tell(space, (actions, state), &missed.graph, missed.miss, missed.goal)
        }
        (start, Ending::Breach(breach)) => story::tell_breach(space, (actions, state), &start, &breach),
        (_, Ending::GivenUp(..)) => None,
    }
}

/// The story of a failure of the random schedules.
fn tell_schedules(space: &Space, actions: &[Action], property: &str) -> Option<Trace> {
    if space.settings.digests.is_some() {
        return None;
    }
    let is_wanted = |goal, finding: &Finding| blamed(space, goal, finding) == Some(property);
    let goals = || {
        asked_goals(space)
            .filter(|goal| !space.is_goal(property) || space.settings.goals[*goal].0 == property)
    };
    let failure = |actions: &[Action]| {
        let state = space.after(actions)?;
        let starts = sample::distinct_starts(space, &state);
        let mut attempts = starts.iter().flat_map(|start| goals().map(move |goal| (start, goal)));
        attempts.find_map(|(start, goal)| {
            let finding = try_all(space, start, goal, &|| false);
            is_wanted(goal, &finding)
                .then(|| ((actions.to_vec(), state.clone()), start.clone(), goal, finding))
        })
    };
    let original = failure(actions)?;
    let (up, goal) = (original.1.up, original.2);
    let lengths = schedules::lengths(space);
    let steps_left = Cell::new(
        lengths
            .iter()
            .fold(0_usize, |sum, length| sum.saturating_add(*length))
            .saturating_mul(SHRINKING_EFFORT),
    );
    let is_spent = || steps_left.replace(steps_left.get().saturating_sub(1)) == 0;
    let known = RefCell::new(FxHashMap::default());
    let fewer = space.shrink(actions.to_vec(), |state| {
        sample::distinct_starts(space, state).into_iter().filter(|start| start.up == up).any(|start| {
            let fails = || {
                is_wanted(
                    goal,
                    &schedules::try_each(space, &start, goal, &lengths[..SHRINKING_SCHEDULES], &is_spent),
                )
            };
            *known.borrow_mut().entry(start.clone()).or_insert_with(fails)
        })
    });
    // A few short schedules can miss a goal that others reach, so the shorter run gets all of them again.
    let (before, start, goal, finding) = failure(&fewer).unwrap_or(original);
    if let Finding::Breach(breach) = finding {
        return story::tell_breach(space, before, &start, &breach);
    }
    // Now that no schedule has reached the goal, a cycle without it is no mere tie. It is the better story.
    let cycle =
        (0..TRIES_FOR_CYCLE).find_map(|schedule| match sample::follow(space, &start, schedule, &|| false)? {
            Ending::Missed(missed) | Ending::GivenUp(_, Some(missed)) if missed.goal == goal => {
                story::tell(space, before.clone(), &missed.graph, missed.miss, goal)
            }
            _ => None,
        });
    cycle.or_else(|| {
        story::tell_evidence(space, before, (&start, &first_events(space, &start)), goal, &lengths)
    })
}

/// How the first schedule begins.
fn first_events(space: &Space, start: &Calm) -> Vec<calm::Happens> {
    let mut simulation = Simulation::new(space, start, 0);
    _ = (0..STEPS_SHOWN).all(|_| simulation.step() == Ok(true));
    simulation.events()
}
