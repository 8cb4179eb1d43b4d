//! Looks for a missed goal while a large check is still under way.
//!
//! Nothing leads out of the graph that follows from some of the ends. So a fair run in it is one of the complete graph too.

use super::calm::{Calm, End, Happens};
use super::graph::Reductions;
use super::runs::Runs;
use super::{LivenessCheck, judge_goal};
use crate::base::limits::Cut;
use crate::base::panics::catch;

/// A check with fewer states is not probed, and so has a verdict for each goal.
const FIRST_PROBE: usize = 100_000;
/// A probe comes whenever the check has doubled, and may have one state for this many of the check.
const SHARE: usize = 16;

pub(super) struct Probe<'a> {
    check: &'a LivenessCheck<'a>,
    reductions: Reductions,
    states: usize,
    /// The number of states at which the next probe is due.
    due: usize,
    /// How many of the first ends are known to lead to no miss.
    passed: usize,
    /// How many of the first ends are enough to miss a goal.
    pub(super) enough: Option<usize>,
}

impl<'a> Probe<'a> {
    pub(super) fn new(check: &'a LivenessCheck<'a>, reductions: Reductions, is_on: bool) -> Self {
        let due = if is_on { FIRST_PROBE } else { usize::MAX };
        Self { check, reductions, states: 0, due, passed: 0, enough: None }
    }

    /// Counts a state of the check, which has found these ends so far. Returns whether the check can stop.
    pub(super) fn has_found(&mut self, ends: &[End]) -> bool {
        self.states += 1;
        if self.states >= self.due && self.enough.is_none() {
            self.due *= 2;
            // The check itself reports a panic.
            self.enough = catch(|| self.look(ends)).ok().flatten();
        }
        self.enough.is_some()
    }

    /// The graph from all ends or, if a probe finds a miss first, from as many as that needs. The others are removed.
    ///
    /// # Errors
    /// The limit that was reached.
    pub(super) fn graph(&mut self, ends: &mut Vec<End>) -> Result<Runs<Calm, Happens>, Cut> {
        let complete = self.check.calm_graph(ends, self.reductions, &mut || self.has_found(ends));
        let Some(enough) = self.enough else { return complete };
        ends.truncate(enough);
        self.check.calm_graph(ends, self.reductions, &mut || false)
    }

    fn look(&mut self, ends: &[End]) -> Option<usize> {
        let LivenessCheck { space, watcher } = *self.check;
        // The same numbers with other tables, because caveats follow from the steps that the search with faults has taken.
        let space = &space.variant(space.settings.clone(), space.behaviour.clone());
        let named = watcher.limits.until.or(space.settings.only.as_deref().filter(|it| space.is_goal(it)));
        let mut allowance = 0..self.states / SHARE;
        while self.passed < ends.len() {
            let count = ends.len().min(4 * self.passed + 1);
            let graph = LivenessCheck::new(space, watcher)
                .calm_graph(&ends[self.passed..count], self.reductions, &mut || allowance.next().is_none())
                .ok()?;
            let mut goals = space.settings.goals.iter().enumerate();
            if goals.any(|(goal, (name, _))| {
                named.is_none_or(|it| it == *name) && judge_goal(space, &graph, goal).1.is_some()
            }) {
                return Some(count);
            }
            self.passed = count;
        }
        None
    }
}
