//! Tries many random schedules from one state, to see whether any of them reaches a goal.
//!
//! One run that misses a goal says little: it may be a split vote, or its timers may be badly chosen. If no schedule at
//! all reaches the goal, the cluster is very likely stuck. That is evidence, and no proof.

use super::calm::{Breach, Calm};
use super::sample::Stop;
use super::simulation::Simulation;
use super::timing::Timing;
use crate::base::claim::How;
use crate::space::Space;

/// Most schedules are short, and each tries another timing.
const SHORT_SCHEDULES: usize = 64;
const SHORT_STEPS: usize = 1000;

/// These have a tenth of the steps of the single longest one.
const LONGER_SCHEDULES: usize = 8;

/// A long schedule tries this many timings in turn, so that one bad timing does not waste it.
const TIMINGS_PER_SCHEDULE: usize = 8;

/// One in this many short schedules has a [widened](Timing::widened) timing.
const SCHEDULES_PER_WIDE: usize = 4;

/// What the schedules from one state have shown.
pub(super) enum Finding {
    Reached,
    /// No schedule has reached the goal.
    Missed,
    Breach(Breach),
    /// The caller has ended the attempt.
    Stopped,
}

/// The greatest number of steps of each schedule, in the order in which they are tried.
pub(super) fn lengths(space: &Space) -> Vec<usize> {
    let longest = space.settings.fair_steps.max(SHORT_STEPS);
    let short = [SHORT_STEPS; SHORT_SCHEDULES].into_iter();
    short.chain([(longest / 10).max(SHORT_STEPS); LONGER_SCHEDULES]).chain([longest]).collect()
}

/// Tries schedules of these lengths until one reaches the goal. `stop` is called before each step.
///
/// The schedules depend on nothing but their start, so the same state gets the same verdict in every run.
pub(super) fn try_each(
    space: &Space,
    start: &Calm,
    goal: usize,
    lengths: &[usize],
    stop: Stop<'_>,
) -> Finding {
    for (number, length) in lengths.iter().enumerate() {
        match follow(space, start, goal, (number, *length), stop) {
            Finding::Missed => {}
            finding => return finding,
        }
    }
    Finding::Missed
}

fn follow(
    space: &Space,
    start: &Calm,
    goal: usize,
    (number, length): (usize, usize),
    stop: Stop<'_>,
) -> Finding {
    let must_stay = space.settings.goals[goal].1 == How::AtLast;
    let steps_per_timing = (length / TIMINGS_PER_SCHEDULE).max(SHORT_STEPS);
    // A goal that is true at first may be lost for good, so it does not count during these steps. A goal that must stay
    // true has to do so for as many.
    let settling_steps = length.min(SHORT_STEPS) / 2;
    // A very long timer would stall a long schedule, and could make a goal seem to stay true.
    let is_wide =
        !must_stay && number < SHORT_SCHEDULES && number % SCHEDULES_PER_WIDE == SCHEDULES_PER_WIDE - 1;
    let timing = Timing::new(number, start.up);
    let mut simulation = Simulation::new(space, start, if is_wide { timing.widened() } else { timing });
    let mut steps_true = 0;
    for step in 0..length {
        let is_true = simulation.has_reached(goal);
        steps_true = if is_true { steps_true + 1 } else { 0 };
        if is_true && (if must_stay { steps_true } else { step }) >= settling_steps {
            return Finding::Reached;
        }
        if stop() {
            return Finding::Stopped;
        }
        if step > 0 && step.is_multiple_of(steps_per_timing) && !is_true {
            simulation.change_timing(number * (TIMINGS_PER_SCHEDULE + 1) + step / steps_per_timing);
        }
        match simulation.step() {
            Ok(true) => {}
            Ok(false) if is_true => return Finding::Reached,
            Ok(false) => break,
            Err(cause) => return Finding::Breach(Breach { events: simulation.events(), cause }),
        }
    }
    Finding::Missed
}
