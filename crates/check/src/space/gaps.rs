//! Gaps: caveats which say that a check has left out runs that the cluster declares.
//!
//! A search or a random run with a gap fails, unless its model [acknowledges](crate::Model::omits) the gap. So each text says what to change.
//! Bounds that the user has chosen, and assumptions that every model needs, are ordinary caveats.

use std::sync::atomic::Ordering;

use crate::space::Space;
use crate::space::flaw::Flaw;

pub(crate) const BROADCASTS: &str = "with symmetric(), no crash interrupts a broadcast, although the history or a property \
    would see the difference; remove symmetric()";

pub(crate) const UNFLUSHED: &str = "a step wrote to a storage without flush(), so those writes did not reach the disk, and \
    no crash came between them; call flush() in start and in step";

pub(crate) const SKIPPED_STEPS: &str = "the history depends on notes or on ignored events, but it does not see steps that \
    change nothing and emit nothing else; let such a step emit an output that is no note, or use Network::InFlight";

const UNNAMED_CRASHES: &str = "some crashes were left out, because a step has more than 254 ways to crash; let \
    the step send and output less, or spare its node with can_crash()";

const OUTAGES: &str = "some nodes restarted at once, so no property was checked with their outages; a history \
    sees an outage begin as a restart that has crashed without effects, and this one counts that as a second restart; let \
    it ignore a restart with Step::crashed and nothing in Step::performed";

/// An example follows these words.
pub(crate) const REVIVAL: &str = "dead() may hide runs, so let it keep this message, or remove it";

const GAPS: [&str; 6] = [BROADCASTS, UNFLUSHED, SKIPPED_STEPS, UNNAMED_CRASHES, OUTAGES, REVIVAL];

/// Removes the first gap that is not acknowledged from the caveats, and returns it as a flaw.
pub(crate) fn refuse(space: &Space, caveats: &mut Vec<String>) -> Result<(), Flaw> {
    let is_gap = |caveat: &str| GAPS.iter().any(|gap| caveat.starts_with(gap));

    match caveats.iter().position(|caveat| is_gap(caveat) && !is_acknowledged(space, caveat)) {
        Some(position) => Err(Flaw::of_declaration(caveats.remove(position))),
        None => Ok(()),
    }
}

/// Fails if the random runs of this space have met a gap that is not acknowledged.
pub(crate) fn refuse_met(space: &Space) -> Result<(), Flaw> {
    let mut caveats = space.behaviour.caveats();
    caveats.extend(of_crashes(space));
    refuse(space, &mut caveats)
}

/// The gaps that the space has met so far while it worked out the crashes of nodes.
pub(crate) fn of_crashes(space: &Space) -> Vec<String> {
    let mut gaps = Vec::new();
    if space.tables.has_unnamed_crash.load(Ordering::Relaxed) {
        gaps.push(UNNAMED_CRASHES.into());
    }
    if space.tables.has_skipped_outage.load(Ordering::Relaxed) {
        gaps.push(OUTAGES.into());
    }
    gaps
}

pub(crate) fn is_acknowledged(space: &Space, caveat: &str) -> bool {
    space.settings.omitted.iter().any(|quote| contains_words(caveat, quote))
}

/// Whether `quote` occurs in `text` without beginning or ending inside a word.
pub(crate) fn contains_words(text: &str, quote: &str) -> bool {
    let is_word = |char: char| char.is_alphanumeric() || char == '_';
    let splits_word = |at: usize| text[..at].ends_with(is_word) && text[at..].starts_with(is_word);
    text.match_indices(quote).any(|(start, _)| !splits_word(start) && !splits_word(start + quote.len()))
}
