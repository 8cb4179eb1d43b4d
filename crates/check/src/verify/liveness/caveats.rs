//! What a check of the goals has left out.

use std::sync::atomic::Ordering;

use althing::node::NodeId;

use super::calm::{self, Calm, End, Happens};
use super::runs::Runs;
use super::sample;
use crate::base::claim::CONTRACT;
use crate::base::limits::Cut;
use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind, applicable};

pub(super) fn tie() -> Caveat {
    Caveat::new(
        CaveatKind::TiedTimers,
        "a goal is missed if all timers run equally long, but was reached with random timeouts; an exhaustive check \
         needs live() or timed() for that",
    )
}

fn no_first() -> Caveat {
    Caveat::new(
        CaveatKind::NoFirstNode,
        "the goals were not checked from some states, because may_be_first allows no node there",
    )
}

pub(super) fn liveness_caveats(space: &Space, cut: Option<Cut>) -> Vec<Caveat> {
    let beginning = space.tables.beginning.get().into_iter().flatten().map(|beginning| &beginning.causes);
    let mut causes = space.tables.outcomes().map(|outcome| &outcome.causes).chain(beginning);
    let unchecked = [
        (
            cut != Some(Cut::Found) && causes.any(|causes| causes.of(CONTRACT).is_some()),
            "a step violates Contract; verify() shows how",
        ),
        (
            (0..space.claims().len()).any(|index| !space.asks(index)),
            "the invariants and witnesses were not checked; verify() does that",
        ),
    ];
    let mut caveats = applicable(CaveatKind::InvariantsUnchecked, &unchecked);

    if cut == Some(Cut::Restless) {
        let cause = "no time passes: Liveness::expires returns 0, or a timer's deadline is 0";
        caveats.push(Caveat::new(CaveatKind::Incomplete, cause));
    }
    caveats
}

/// A node that only [`Liveness::may_be_down`](crate::Liveness::may_be_down) names goes down within a step only if it can crash.
fn down_between_steps(space: &Space, ends: &[End]) -> Option<Caveat> {
    let settings = &space.settings;
    let is_spared = |node: NodeId| {
        let mut cells = ends.iter().map(|end| end.cells[node.index()]);
        settings.faults.crashes == 0
            || cells.any(|cell| space.behaviour.life(cell).is_running() && space.is_spared(cell))
    };
    let mut nodes = settings.down.nodes().iter().filter(|node| !settings.stops.nodes().contains(*node));

    let text = "a node of may_be_down goes down only between two steps, and all that it has sent arrives; may_stay_down() \
                lifts this";
    (settings.keeps_messages() && nodes.any(is_spared))
        .then(|| Caveat::new(CaveatKind::DownBetweenSteps, text))
}

/// The caveats that only the graph shows, without those that are known.
pub(super) fn calm_caveats(
    space: &Space,
    graph: &Runs<Calm, Happens>,
    ends: &[End],
    known: &[Caveat],
) -> Vec<Caveat> {
    let mut caveats = space.behaviour.caveats();
    caveats.retain(|caveat| !known.contains(caveat));
    caveats.extend(caveats_after_faults(space, ends));
    let undecided = graph.states().filter(|state| !state.has_first()).map(Calm::end);
    if ends
        .iter()
        .cloned()
        .chain(undecided)
        .any(|end| end.flight.is_empty() && calm::up(space, end.cells).is_empty())
    {
        caveats.push(no_first());
    }
    caveats
}

/// What a search or a random run has left out after faults had ended in these ways.
fn caveats_after_faults(space: &Space, ends: &[End]) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    if space.tables.has_merged_in_calm.load(Ordering::Relaxed) {
        let text = format!(
            "after faults had ended, more equal messages were sent than can be in flight ({}), and the others never \
             arrived; copies() sets that limit",
            space.settings.fair_copies
        );
        caveats.push(Caveat::new(CaveatKind::Copies, text));
    }
    if space.tables.is_restless.load(Ordering::Relaxed) {
        let text = "nodes can answer each other for ever; time passed while they did";
        caveats.push(Caveat::new(CaveatKind::EndlessReplies, text));
    }
    caveats.extend(down_between_steps(space, ends));
    caveats
}

/// What the fair runs of this space have left out so far.
pub(crate) fn caveats_of_fair_runs(space: &Space) -> Vec<Caveat> {
    if sample::asked_goals(space).next().is_none() {
        return Vec::new();
    }
    let mut caveats = caveats_after_faults(space, &[]);
    caveats.extend(space.tables.has_no_first.load(Ordering::Relaxed).then(no_first));
    caveats.extend(space.tables.has_broken_tie.load(Ordering::Relaxed).then(tie));
    caveats
}
