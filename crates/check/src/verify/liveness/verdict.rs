//! Judges the goals at the end of a random run with faults.
//!
//! First comes [one fair run](super::sample) by the rules of the exhaustive check, which can find a cycle. If it has no
//! certain verdict, [many random schedules](super::schedules) decide.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use super::calm::{Breach, Calm, Happens, SILENT, TICK};
use super::runs::{Lasso, Runs};
use super::sample::{self, Ending, Stop};
use super::schedules::{self, Finding};
use super::{Miss, retell};
use crate::base::claim::CONTRACT;
use crate::base::panics::catch;
use crate::space::Space;
use crate::space::state::{Action, State};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The first fair run has shown nothing wrong.
    Passed,
    /// The first fair run had no verdict, but random schedules have reached its goals.
    PassedBySchedules,
    /// The first fair run violates this goal, or `Contract`.
    Violated(&'static str),
    /// Random schedules have shown that this goal, or `Contract`, is violated. Running them again takes long.
    ViolatedBySchedules(&'static str),
    /// The goal with this index was not reached, but not all schedules were tried.
    Undecided(usize),
}

/// Why a property is violated after faults have ended. Each has the index of a goal, or violates `Contract`.
pub(super) enum Failure {
    /// A cycle or a standstill in this graph.
    Miss(usize, Box<Runs<Calm, Happens>>, Miss),
    /// No schedule has reached the goal.
    Evidence(usize),
    Breach(Breach),
}

impl Failure {
    pub(super) fn property(&self, space: &Space) -> &'static str {
        match self {
            Self::Miss(goal, ..) | Self::Evidence(goal) => space.settings.goals[*goal].0,
            Self::Breach(_) => space.claims()[CONTRACT].name,
        }
    }
}

/// Runs schedules from a state, for the goal with this index.
pub(super) type Schedules<'a> = &'a dyn Fn(&Calm, usize) -> Finding;

/// Ends the faults after these actions, which have led to this state. `variant` picks who is down, and the first fair run.
pub(crate) fn judge(
    space: &Space,
    (actions, state): (&[Action], &State),
    variant: u8,
    stop: Stop<'_>,
) -> Verdict {
    let Some(start) = sample::start(space, state, variant) else { return Verdict::Passed };
    let (verdict, failure) =
        examine(space, &start, variant, &|from, goal| try_all(space, from, goal, stop), stop);
    if failure.is_some() {
        space.tables.failed_variant.store(variant, Ordering::Relaxed);
    }
    match failure {
        // A digest that omits something can make different states look like a cycle. The story tests that with real nodes.
        Some(Failure::Miss(goal, ..))
            if space.settings.digests.is_some()
                && retell::tell(space, actions, space.settings.goals[goal].0, Some(variant)).is_none() =>
        {
            Verdict::Undecided(goal)
        }
        _ => verdict,
    }
}

/// How the user's code panics in some fair run after these actions.
pub(crate) fn panic_after(space: &Space, run: (&[Action], &State)) -> Option<String> {
    (0..=u8::MAX).find_map(|variant| catch(|| judge(space, run, variant, &|| false)).err())
}

/// Follows the first fair run, and then as many schedules as a verdict needs.
pub(super) fn examine(
    space: &Space,
    start: &Calm,
    variant: u8,
    schedules: Schedules<'_>,
    stop: Stop<'_>,
) -> (Verdict, Option<Failure>) {
    let certain = |failure: Failure| (Verdict::Violated(failure.property(space)), Some(failure));
    match sample::follow(space, start, variant, stop) {
        None => (Verdict::Passed, None),
        Some(Ending::Breach(breach)) => certain(Failure::Breach(breach)),
        Some(Ending::GivenUp(goals)) => examine_by_schedules(space, start, &goals, schedules),
        // The message that was left out may be the one that a goal needs. Schedules deliver them all.
        Some(Ending::Missed { misses, has_merged: true, .. })
            if misses.iter().all(|(_, (_, panic))| panic.is_none()) =>
        {
            examine_by_schedules(
                space,
                start,
                &misses.iter().map(|(goal, _)| *goal).collect::<Vec<_>>(),
                schedules,
            )
        }
        Some(Ending::Missed { graph, mut misses, .. }) => {
            if let Some(place) = misses.iter().position(|(_, miss)| !is_doubtful(space, &graph, miss)) {
                let (goal, miss) = misses.swap_remove(place);
                return certain(Failure::Miss(goal, graph, miss));
            }
            for (goal, miss) in misses {
                // The schedules begin in the cycle. From the start, they could avoid the order of events that led into it.
                let failure = match schedules(graph.state(miss.0.end), goal) {
                    Finding::Reached => {
                        note_tie(space, &miss);
                        continue;
                    }
                    Finding::Stopped => return (Verdict::Undecided(goal), None),
                    Finding::Missed => Failure::Miss(goal, graph, miss),
                    Finding::Breach(Breach { events, cause }) => {
                        Failure::Breach(Breach { events: [miss.0.before, events].concat(), cause })
                    }
                };
                return (Verdict::ViolatedBySchedules(failure.property(space)), Some(failure));
            }
            (Verdict::PassedBySchedules, None)
        }
    }
}

pub(super) fn examine_by_schedules(
    space: &Space,
    start: &Calm,
    goals: &[usize],
    schedules: Schedules<'_>,
) -> (Verdict, Option<Failure>) {
    for &goal in goals {
        let failure = match schedules(start, goal) {
            Finding::Reached => continue,
            Finding::Stopped => return (Verdict::Undecided(goal), None),
            Finding::Missed => Failure::Evidence(goal),
            Finding::Breach(breach) => Failure::Breach(breach),
        };
        return (Verdict::ViolatedBySchedules(failure.property(space)), Some(failure));
    }
    (Verdict::PassedBySchedules, None)
}

/// Whether real timers might end this cycle: either it takes no time, or it may rest on a tie.
fn is_doubtful(space: &Space, graph: &Runs<Calm, Happens>, (lasso, _): &Miss) -> bool {
    let stops_time = !lasso.cycle.is_empty() && !lasso.cycle.contains(&TICK);
    stops_time && graph.state(lasso.end).timer_count() > 0 || may_be_tie(space, graph, lasso)
}

/// Whether a cycle has several timers that run equally long, although the cluster declares no durations.
pub(super) fn may_be_tie(space: &Space, graph: &Runs<Calm, Happens>, lasso: &Lasso<Happens>) -> bool {
    let settings = &space.settings;
    // Nodes with a digest get no schedules, so for them the cycle has to stand.
    let is_undeclared = !settings.is_timed && !settings.has_expires && settings.digests.is_none();
    is_undeclared
        && lasso.cycle.contains(&TICK)
        && (graph.state(lasso.end).timer_count() > 1 || expiries(space, lasso) > 1)
}

/// How many different timers expire in a cycle.
fn expiries(space: &Space, lasso: &Lasso<Happens>) -> usize {
    let is_timer =
        |happens: &&Happens| ![TICK, SILENT].contains(happens) && space.behaviour.is_timer(**happens);
    lasso.cycle.iter().filter(is_timer).collect::<BTreeSet<_>>().len()
}

/// Whether random timeouts end a cycle of the exhaustive check, which then only shows a tie.
pub(super) fn breaks_tie(space: &Space, graph: &Runs<Calm, Happens>, goal: usize, miss: &Miss) -> bool {
    let is_broken = may_be_tie(space, graph, &miss.0)
        && matches!(try_all(space, graph.state(miss.0.end), goal, &|| false), Finding::Reached);
    if is_broken {
        note_tie(space, miss);
    }
    is_broken
}

fn note_tie(space: &Space, (lasso, _): &Miss) {
    space.tables.has_broken_tie.fetch_or(lasso.cycle.contains(&TICK), Ordering::Relaxed);
}

/// Tries every schedule. A miss takes long, and its story needs it again, so the space remembers it.
pub(super) fn try_all(space: &Space, start: &Calm, goal: usize, stop: Stop<'_>) -> Finding {
    // With a digest, each step replays the node's whole past, so long schedules would take hours.
    if space.settings.digests.is_some() {
        return Finding::Stopped;
    }
    let key = [&start.cells[..], &start.flight, &[start.up.bits() as u32, goal as u32]].concat();
    if space.tables.hopeless.lock().contains(&key) {
        return Finding::Missed;
    }
    let finding = schedules::try_each(space, start, goal, &schedules::lengths(space), stop);
    if matches!(finding, Finding::Missed) {
        space.tables.hopeless.lock().insert(key);
    }
    finding
}
