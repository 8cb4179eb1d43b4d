//! The transitions of a replacement, and which of them an exploration must take.

use althing::observe::Step;
use althing::raft::leadership::Message;

use super::Bounds;
use super::process::{Process, Rules};
use super::properties::delivery;
use crate::effects::{event, outputs};

pub(super) fn expected(bounds: Bounds) -> Vec<&'static str> {
    let replaces = bounds.begin < 3 || matches!(bounds.more, 1 | 3 | 5);
    let has_free_term = bounds.terms > 1 || matches!(bounds.begin, 0 | 3);
    let transitions = [
        ("restart during a recovery", replaces && bounds.crashes > 0),
        ("replacement admitted", replaces),
        ("roster counted", replaces),
        ("roster adopted", replaces),
        ("term told", true),
        ("term counted", replaces && !bounds.differs),
        ("reply: other settings", bounds.differs),
        ("recovery ends", replaces && !bounds.differs),
        ("election won", bounds.candidates > 0 && has_free_term),
    ];
    transitions.into_iter().filter(|(_, occurs)| *occurs).map(|(name, _)| name).collect()
}

pub(super) fn name<R: Rules>(step: &Step<'_, Process<R>>) -> &'static str {
    let Step { before, after, .. } = step;
    if event(step).is_none() {
        return if after.server.awaited().is_empty() { "other" } else { "restart during a recovery" };
    }
    match delivery(step).map(|(_, message)| message) {
        Some(Message::Recover(_)) if !step.performed.is_empty() => "term told",
        Some(Message::RecoverReply { .. }) if outputs(step.performed).next().is_some() => {
            "reply: other settings"
        }
        Some(Message::RecoverReply { .. }) if after.takes_part && !before.takes_part => "recovery ends",
        Some(Message::RecoverReply { .. }) if after != before => "term counted",
        _ if after.has_won() && !before.has_won() => "election won",
        _ if after.roster.known().len() > before.roster.known().len() => "roster adopted",
        _ if after.roster.known() != before.roster.known() => "replacement admitted",
        _ if after.roster != before.roster => "roster counted",
        _ => "other",
    }
}
