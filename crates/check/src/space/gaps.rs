//! Gaps: caveats which say that a check has left out runs that the cluster declares.
//!
//! A search or a random run with a gap fails, unless its model [acknowledges](crate::Model::omits) the gap. So each text says what to change.
//! Bounds that the user has chosen, and assumptions that every model needs, are ordinary caveats.

use std::sync::atomic::Ordering;

use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::flaw::Flaw;

pub(crate) fn uninterrupted_broadcasts() -> Caveat {
    Caveat::new(
        CaveatKind::UninterruptedBroadcasts,
        "with symmetric(), no crash interrupts a broadcast, although the history or a property would see the \
         difference; remove symmetric()",
    )
}

pub(crate) fn unflushed_storage() -> Caveat {
    Caveat::new(
        CaveatKind::UnflushedStorage,
        "a step wrote to a storage without flush(), so those writes did not reach the disk, and no crash came between \
         them; call flush() in start and in step",
    )
}

pub(crate) fn unacknowledged_writes() -> Caveat {
    Caveat::new(
        CaveatKind::UnacknowledgedWrites,
        "a node has called record_behind(), but is never told that its write is durable; declare that input with \
         acknowledges(), or call acknowledges(|_| None) if your host reports no such write",
    )
}

pub(crate) fn dead_for_history(step: &str) -> Caveat {
    wrong_dead(&format!("the history would notice this step\n{step}"))
}

pub(crate) fn wrong_dead(example: &str) -> Caveat {
    let text = format!("dead() may hide runs, so let it keep this message, or remove it: {example}");
    Caveat::new(CaveatKind::WrongDead, text)
}

const UNNAMED_CRASHES: &str = "some crashes were left out, because a step has more than 254 ways to crash; let \
    the step send and output less, or spare its node with can_crash()";

const OUTAGES: &str = "some nodes restarted at once, so no property was checked with their outages; a history \
    sees an outage begin as a restart that has crashed without effects, and this one counts that as a second restart; let \
    it ignore a restart with Step::crashed and nothing in Step::performed";

const GAPS: [CaveatKind; 7] = [
    CaveatKind::UninterruptedBroadcasts,
    CaveatKind::UnflushedStorage,
    CaveatKind::TooManyCrashPoints,
    CaveatKind::SkippedOutages,
    CaveatKind::WrongDead,
    CaveatKind::UnacknowledgedWrites,
    CaveatKind::NoCrash,
];

/// Removes the first gap that is not acknowledged from the caveats, and returns it as a flaw.
pub(crate) fn refuse(space: &Space, caveats: &mut Vec<Caveat>) -> Result<(), Flaw> {
    let is_refused = |kind| GAPS.contains(&kind) && !space.settings.omitted.contains(&kind);
    let Some(position) = caveats.iter().position(|caveat| is_refused(caveat.kind())) else {
        return Ok(());
    };

    let gap = caveats.remove(position);
    let way_out = format!(
        "if this is intended, wrap the cluster in a Model, and call omits(CaveatKind::{:?}, ..)",
        gap.kind()
    );
    Err(Flaw::of_declaration(gap.to_string()).with(&way_out))
}

/// Fails if the random runs of this space have met a gap that is not acknowledged.
pub(crate) fn refuse_met(space: &Space) -> Result<(), Flaw> {
    let mut caveats = space.behaviour.caveats();
    caveats.extend(of_crashes(space));
    refuse(space, &mut caveats)
}

/// The gaps that the space has met so far while it worked out the crashes of nodes.
pub(crate) fn of_crashes(space: &Space) -> Vec<Caveat> {
    let mut gaps = Vec::new();
    if space.tables.has_unnamed_crash.load(Ordering::Relaxed) {
        gaps.push(Caveat::new(CaveatKind::TooManyCrashPoints, UNNAMED_CRASHES));
    }
    if space.tables.has_skipped_outage.load(Ordering::Relaxed) {
        gaps.push(Caveat::new(CaveatKind::SkippedOutages, OUTAGES));
    }
    gaps
}
