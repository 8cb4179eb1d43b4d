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

/// A goal that is true at first may be lost for good, so it does not count during these steps. A goal that must stay true
/// has to do so for as many.
pub(super) const SETTLING_STEPS: usize = SHORT_STEPS / 2;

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

/// The greatest number of steps of each schedule, in ascending order.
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
    let Some((longest, others)) = lengths.split_last() else { return Finding::Missed };
    // A goal may need a rare timing, or many steps. The longest schedule takes turns with the others, so that either kind
    // of goal costs about twice the steps that it needs.
    let mut longest = Schedule::new(space, start, goal, others.len(), *longest);
    let mut of_longest = None;
    for (number, length) in others.iter().enumerate() {
        let mut schedule = Schedule::new(space, start, goal, number, *length);
        match schedule.finish(stop) {
            Finding::Missed => {}
            finding => return finding,
        }
        match of_longest.or_else(|| longest.advance(schedule.steps, stop)) {
            Some(finding @ (Finding::Reached | Finding::Stopped)) => return finding,
            // A breach waits for the other schedules, because a long run with a bad timing can overflow a correct counter.
            finding => of_longest = finding,
        }
    }
    of_longest.unwrap_or_else(|| longest.finish(stop))
}

/// One schedule, which can be paused.
struct Schedule<'a> {
    simulation: Simulation<'a>,
    goal: usize,
    must_stay: bool,
    number: usize,
    length: usize,
    steps: usize,
    /// For how many steps in a row the goal has been true.
    steps_true: usize,
}

impl<'a> Schedule<'a> {
    fn new(space: &'a Space, start: &Calm, goal: usize, number: usize, length: usize) -> Self {
        let must_stay = space.settings.goals[goal].1 == How::AtLast;
        // A very long timer would stall a long schedule, and could make a goal seem to stay true.
        let is_wide =
            !must_stay && number < SHORT_SCHEDULES && number % SCHEDULES_PER_WIDE == SCHEDULES_PER_WIDE - 1;
        let timing = Timing::new(number, start.up);
        let simulation = Simulation::new(space, start, if is_wide { timing.widened() } else { timing });
        Self { simulation, goal, must_stay, number, length, steps: 0, steps_true: 0 }
    }

    fn finish(&mut self, stop: Stop<'_>) -> Finding {
        self.advance(self.length, stop).unwrap_or(Finding::Missed)
    }

    /// Takes up to this many further steps. Returns `None` if they decide nothing.
    fn advance(&mut self, steps: usize, stop: Stop<'_>) -> Option<Finding> {
        (0..steps.min(self.length - self.steps)).find_map(|_| self.step(stop))
    }

    fn step(&mut self, stop: Stop<'_>) -> Option<Finding> {
        let is_true = self.simulation.has_reached(self.goal);
        self.steps_true = if is_true { self.steps_true + 1 } else { 0 };
        let settled_steps = if self.must_stay { self.steps_true } else { self.steps };
        if is_true && settled_steps >= SETTLING_STEPS.min(self.length / 2) {
            return Some(Finding::Reached);
        }
        if stop() {
            return Some(Finding::Stopped);
        }
        let steps_per_timing = (self.length / TIMINGS_PER_SCHEDULE).max(SHORT_STEPS);
        if self.steps > 0 && self.steps.is_multiple_of(steps_per_timing) && !is_true {
            self.simulation
                .change_timing(self.number * (TIMINGS_PER_SCHEDULE + 1) + self.steps / steps_per_timing);
        }
        self.steps += 1;
        match self.simulation.step() {
            Ok(true) => None,
            Ok(false) if is_true => Some(Finding::Reached),
            Ok(false) => Some(Finding::Missed),
            Err(cause) => Some(Finding::Breach(Breach { events: self.simulation.events(), cause })),
        }
    }
}
