//! What a check has left out.

use std::sync::atomic::Ordering;

use crate::base::limits::Cut;
use crate::base::limits::Limits;
use crate::base::limits::Progress;
use crate::faults::network::Network;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::verify::declaration;
use crate::verify::digests;
use crate::verify::report::collision_caveat;
use crate::verify::vacuity;

/// The caveats of every kind of check.
pub(crate) fn common_caveats(
    space: &Space,
    progress: &Progress,
    cut: Option<Cut>,
    watcher: &Watcher,
) -> Vec<Caveat> {
    let mut caveats = limits_so_far(space);
    if matches!(cut, Some(Cut::Time | Cut::Memory | Cut::Interrupt)) {
        caveats.extend(endless_pasts(space).or_else(|| watcher.hint()));
    }
    caveats.extend(collision_caveat(progress).filter(|_| cut.is_none()));
    caveats
}

/// What the declaration has kept the searches and runs of this space from doing.
pub(crate) fn limits_so_far(space: &Space) -> Vec<Caveat> {
    let mut caveats = space.settings.replaced.clone();
    caveats.extend(space.behaviour.caveats());
    caveats.extend(digests::digest_caveat(space));
    if space.beginning().as_ref().is_ok_and(|beginning| beginning.has_used_messages) {
        caveats.push(Caveat::new(
            CaveatKind::PrologueMessages,
            "each message of the prologue arrived once, and never again; repeat_prologue() lifts this",
        ));
    }
    if space.tables.has_merged.load(Ordering::Relaxed) {
        let copies = space.settings.copies;
        let advice = copies.checked_add(1).map_or_default(|more| format!("; copies({more}) allows one more"));
        let text = format!(
            "more equal messages were sent than can be in flight ({copies}), and the others never arrived{advice}"
        );
        caveats.push(Caveat::new(CaveatKind::Copies, text));
    }
    caveats.extend(space.overflow().into_iter().chain(space.held_back_time()));
    caveats.extend(vacuity::limits_met(space));
    caveats
}

/// What the user has declared, but a check of safety does not look at.
pub(crate) fn unchecked(space: &Space, limits: &Limits) -> impl Iterator<Item = Caveat> {
    let goals: Vec<_> = space.settings.goals.iter().map(|(name, _)| *name).collect();
    let goals = (!goals.is_empty() && space.settings.only.is_none()).then(|| {
        format!("the liveness goals were not checked ({}); verify_liveness() does that", goals.join(", "))
    });
    let until = limits.until.and_then(|name| declaration::unknown_property(space, name));
    let until = until.map(|cause| format!("Limits::until never ends the search: {cause}"));

    let goals = goals.map(|text| Caveat::new(CaveatKind::GoalsUnchecked, text));
    goals.into_iter().chain(until.map(|text| Caveat::new(CaveatKind::NoEffect, text)))
}

/// Why no search of this space can end once a message is sent.
pub(crate) fn endless_pasts(space: &Space) -> Option<Caveat> {
    let why = "the default network repeats messages for ever, so the pasts of foreign nodes never end; for a search, use \
               Network::InFlight, ordered_links() or a digest";
    (space.settings.is_by_past && space.settings.network == Network::Monotone)
        .then(|| Caveat::new(CaveatKind::Incomplete, why))
}
