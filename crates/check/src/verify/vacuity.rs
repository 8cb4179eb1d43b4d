//! Caveats for a complete search that has examined less than its declaration suggests.
//!
//! Apart from the [gaps], they change no verdict, because each can be intended. All of them follow from the tables of the space, so they cost the
//! search nothing, and every kind of search gives them.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::base::claim::{About, COMES_TO_REST, CONTRACT};
use crate::space::Space;
use crate::space::behaviour::{Life, Offers, Outcome};
use crate::space::caveat::{Caveat, CaveatKind, applicable};
use crate::space::gaps;
use crate::space::messages::{Messages, numbers};
use crate::trace::shortened;
use crate::verify::coverage::{Coverage, armed_timers};

/// Caveats about events and faults that were declared, but never happened.
pub(crate) fn unused_events(space: &Space, coverage: &[Coverage]) -> Vec<Caveat> {
    let settings = &space.settings;
    let cells = || space.tables.cells.iter().filter_map(|(cell, of)| Some((cell, of.offers.get()?)));
    let is_never = |has: fn(&Offers) -> bool| !cells().any(|(_, offers)| has(offers));
    let is_late = |step: &Outcome| {
        let offers = space.tables.cells.at(step.before).offers.get();
        offers.zip(step.stimulus).is_some_and(|(offers, stimulus)| offers.late.contains(&stimulus))
    };
    let caveats = [
        (
            !space.tables.outcomes().any(|outcome| space.changes_node(outcome)),
            "no step has changed any node; does the environment forbid the timers and inputs that would?",
        ),
        (
            settings.faults.late_timers > 0 && !space.tables.steps().any(is_late),
            "no timer ever expired late, although late_timers allows it",
        ),
        (
            settings.is_timed && armed_timers(space).next().is_none(),
            "no timer was ever armed, so timed() has no effect",
        ),
        (
            settings.has_choices && !settings.has_actors && is_never(|offers| !offers.choices.is_empty()),
            "choices() never returned anything to draw",
        ),
        (
            !settings.needs_acknowledges
                && is_never(|offers| offers.due.is_some())
                && cells().any(|(cell, _)| space.behaviour.has_writes_behind(cell)),
            "no write behind was ever acknowledged; acknowledges() tells the node when one is durable",
        ),
    ];
    let mut caveats = applicable(CaveatKind::NoEffect, &caveats);
    caveats.extend(missing_crashes(space));
    caveats.extend(coverage.iter().filter_map(|it| Caveat::naming(it.kind, it.statement, it.missed.clone())));
    caveats
}

fn missing_crashes(space: &Space) -> Option<Caveat> {
    if space.settings.faults.crashes == 0 {
        return None;
    }
    let can_pay = |node: &_| space.can_pay_for_crash(&space.initial(), *node);
    let is_restart =
        |crash: &Outcome| space.behaviour.life(crash.before) == Life::Up && !space.is_stop(crash);
    let has_crashed = space.tables.crashes().any(|(_, crash)| is_restart(crash));
    if !has_crashed && space.nodes().iter().any(|node| can_pay(&node)) {
        let text =
            "no crash was possible, because can_crash() forbids it; let it name a node, or call crashes(0)";
        return Some(Caveat::new(CaveatKind::NoCrash, text));
    }

    let spared = space.nodes().iter().filter(|node| !can_pay(node)).map(|node| node.to_string());
    Caveat::naming(
        CaveatKind::SparedNodes,
        "these nodes never crashed, because their budget is empty",
        spared.collect(),
    )
}

/// Caveats about properties that had little to examine.
pub(crate) fn weak_properties(space: &Space) -> Vec<Caveat> {
    let weak = |text| Caveat::new(CaveatKind::WeakProperty, text);
    let mut caveats = Vec::new();
    let asked = || space.claims().iter().enumerate().filter(|(index, _)| space.asks(*index));
    for (index, claim) in asked() {
        let mut reasons = space.combinations().map(|nodes| space.behaviour.triviality(index, nodes));
        if let Some(reason) = reasons.next().flatten().filter(|_| reasons.all(|reason| reason.is_some())) {
            caveats.push(weak(format!("{} shows little, because {reason}", claim.name)));
        }
        if claim.about == About::Recovery && space.settings.is_timed {
            caveats.push(weak(format!(
                "{} follows its schedule, and ignores the windows of timed()",
                claim.name
            )));
        }
    }
    let initial = space.initial();
    let is_scripted = !space.settings.first.is_empty() || !space.settings.prologue.is_empty();
    let trivial = asked().filter(|(index, claim)| {
        claim.is_witness() && claim.name != COMES_TO_REST && !is_scripted && space.is_true(*index, &initial)
    });
    caveats.extend(Caveat::naming(
        CaveatKind::WeakProperty,
        "these witnesses are true before anything happens",
        trivial.map(|(_, it)| it.name.into()).collect(),
    ));
    let skipped =
        asked().filter(|(index, claim)| claim.about == About::States && is_false_earlier(space, *index));
    caveats.extend(Caveat::naming(
        CaveatKind::WeakProperty,
        "these invariants are false before the initial state, where they don't apply",
        skipped.map(|(_, claim)| claim.name.into()).collect(),
    ));
    let is_built_in = |index| index == CONTRACT || space.settings.dead_is_dead == Some(index);
    if space.claims().iter().enumerate().all(|(index, claim)| claim.is_witness() || is_built_in(index))
        && space.settings.goals.is_empty()
    {
        caveats.push(weak("the cluster declares no invariant, so only Contract was checked".into()));
    }
    caveats.extend(restless_node(space).map(weak));
    caveats
}

fn is_false_earlier(space: &Space, index: usize) -> bool {
    let mut earlier = space.beginning().iter().flat_map(|beginning| &beginning.unjudged);
    space.settings.of_rest >> index & 1 == 0
        && earlier.any(|nodes| {
            space.evaluate(index, space.tables.nodes.get(*nodes), &Messages::default()) != Ok(true)
        })
}

/// `NoDeadlock` examines nothing after a node has begun a heartbeat, even if the cluster was at rest before.
fn restless_node(space: &Space) -> Option<String> {
    numbers(0, space.settings.of_rest).find(|index| space.asks(*index as usize))?;
    let alike = |cell| (1..space.renamings()).map(|r| space.renamed_cell(cell, r)).fold(cell, u32::min);
    let ticks = space.tables.cells.iter().filter_map(|(cell, of)| Some((cell, *of.ticked.get()?)));
    let mut predecessors = FxHashMap::<u32, Vec<u32>>::default();
    for (before, after) in space.tables.steps().map(|step| (step.before, step.after)).chain(ticks) {
        predecessors.entry(alike(after)).or_default().push(alike(before));
    }
    let cells: FxHashSet<_> =
        space.combinations().flat_map(|nodes| &nodes.cells[..space.settings.nodes]).collect();
    let mut restless: FxHashSet<_> = cells.into_iter().map(|cell| alike(*cell)).collect();
    let is_end =
        |cell: &u32| space.behaviour.timers_of(*cell).is_empty() || space.behaviour.life(*cell) != Life::Up;
    let mut resting: Vec<_> = restless.iter().copied().filter(is_end).collect();
    while let Some(cell) = resting.pop() {
        restless.remove(&cell);
        resting.extend(predecessors.remove(&cell).into_iter().flatten());
    }
    let state = shortened(restless.into_iter().map(|cell| space.behaviour.describe(cell)).min()?);
    Some(format!(
        "NoDeadlock examines nothing while a timer is armed, so only eventually() can show progress after a node reaches \
         this state: {state}"
    ))
}

/// Caveats about the limits of the model that a search has met, complete or not.
pub(crate) fn limits_met(space: &Space) -> Vec<Caveat> {
    let settings = &space.settings;
    let outcomes = space.tables.outcomes().take_while(|_| !settings.bounds.is_empty());
    let exceeded = outcomes.filter_map(|outcome| space.exceeded_bound(outcome.after)).map(str::to_owned);
    let mut caveats = Vec::from_iter(Caveat::naming(
        CaveatKind::Bounds,
        "runs were not followed beyond these bounds",
        exceeded.collect(),
    ));
    caveats.extend(gaps::of_crashes(space));
    if settings.has_crashes() && !settings.prologue.is_empty() {
        caveats.push(Caveat::new(
            CaveatKind::PrologueCrashes,
            "no crash interrupts the prologue, or the first starts before it",
        ));
    }
    caveats
}
