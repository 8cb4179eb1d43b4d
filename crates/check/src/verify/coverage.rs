//! Which timers have expired in a complete search, and which inputs have had an effect.

use std::collections::BTreeSet;

use rustc_hash::FxHashSet;

use crate::space::Space;
use crate::space::caveat::CaveatKind;
use crate::trace::Event;

/// The timers of a search, or its inputs, by name. A caveat names only a few, but the command line needs all of them, to
/// tell what none of several searches has covered.
#[derive(Clone, Debug)]
pub(crate) struct Coverage {
    pub(crate) kind: CaveatKind,
    /// How the caveat about those that were missed begins.
    pub(crate) statement: &'static str,
    pub(crate) missed: BTreeSet<String>,
    #[cfg_attr(not(feature = "cli"), allow(dead_code))]
    pub(crate) covered: BTreeSet<String>,
}

pub(crate) const MISSED_TIMERS: &str = "these timers were armed, but never allowed to expire";
pub(crate) const MISSED_INPUTS: &str = "these inputs were always forbidden or ignored";

/// The coverage of the timers, and that of the inputs.
pub(crate) fn coverage(space: &Space) -> Vec<Coverage> {
    let armed = names(space, armed_timers(space));
    let taken = names(space, space.tables.steps().filter_map(|step| step.stimulus));
    let inputs: BTreeSet<_> = space.behaviour.inputs().iter().filter_map(name).collect();
    let effective =
        names(space, space.tables.steps().filter(|step| !step.is_quiet).filter_map(|step| step.stimulus));
    vec![
        Coverage {
            kind: CaveatKind::MissedTimers,
            statement: MISSED_TIMERS,
            missed: &armed - &taken,
            covered: &armed & &taken,
        },
        Coverage {
            kind: CaveatKind::MissedInputs,
            statement: MISSED_INPUTS,
            missed: &inputs - &effective,
            covered: &inputs & &effective,
        },
    ]
}

/// The timers of every node that the search has expanded, with repetitions.
pub(crate) fn armed_timers(space: &Space) -> impl Iterator<Item = u32> {
    let expanded = space.tables.cells.iter().filter(|(_, of)| of.offers.get().is_some());
    expanded.flat_map(|(cell, _)| space.behaviour.timers_of(cell))
}

/// The names of the timers and inputs among these stimuli, under every renaming.
fn names(space: &Space, stimuli: impl Iterator<Item = u32>) -> BTreeSet<String> {
    let stimuli: FxHashSet<_> = stimuli.collect();
    let local = stimuli.iter().filter(|stimulus| space.behaviour.sender(**stimulus).is_none());
    let renamed: FxHashSet<_> =
        local.flat_map(|it| (0..space.renamings()).map(|r| space.renamed_stimulus(*it, r))).collect();
    renamed.into_iter().filter_map(|stimulus| name(&space.behaviour.event(stimulus))).collect()
}

pub(crate) fn name(event: &Event) -> Option<String> {
    match event {
        Event::Timer(timer) => Some(format!("timer {timer:?}")),
        Event::Input(input) => Some(format!("input {input:?}")),
        Event::Message { .. } => None,
    }
}
