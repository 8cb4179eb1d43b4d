//! Writes the [annotations](crate::trace::annotation) of a step.

use std::collections::BTreeSet;

use crate::faults::crash_point::FIRST_START;
use crate::space::Space;
use crate::space::behaviour::{Life, Outcome};
use crate::space::opening::REWIND;
use crate::space::state::{Action, Fate, State};
use crate::trace::annotation::{HISTORY, NOTE, REWOUND, WINDOW};
use crate::trace::{Effect, changed_fields, describe_effects};

/// What tells an action from others with the same happening and effects. Stored traces contain these words, so they must
/// not change.
pub(crate) fn caption(space: &Space, state: &State, action: Action) -> Option<String> {
    let lives =
        space.outcome(state, action).map(|it| [it.before, it.after].map(|cell| space.behaviour.life(cell)));
    let [before, after] = lives.unwrap_or([Life::Up; 2]);
    let caption = match (action, action.fate()) {
        (REWIND, _) => REWOUND,
        (Action::Restart(_, FIRST_START), _) if before == Life::Offline => "restart",
        (Action::Restart(_, FIRST_START), _) => "first start",
        (Action::Restart(..), _) if before == Life::Unstarted => "crash during the first start",
        (Action::Restart(..), _) if !before.is_running() => "crash during the restart",
        (Action::StepThenCrash(..), Fate::Dropped) => "crash before the step has any effect",
        (Action::StepThenCrash(..), Fate::Duplicated) => "crash, and a copy stays in flight",
        (Action::StepThenCrash(..), Fate::Resent) => "crash, and the message will be resent too",
        (Action::Restart(..) | Action::StepThenCrash(..), _)
            if matches!(after, Life::Down | Life::Offline | Life::Stopped { .. }) =>
        {
            "crash"
        }
        (Action::Duplicate(_), Fate::Resent) => "which will be resent too",
        (Action::Lose(_), Fate::Duplicated) => "lost, but it will be resent",
        (Action::Lose(_), Fate::Resent) => "lost, but it will be resent too",
        (Action::Lose(_), Fate::Dropped) => {
            "lost in the crash of its sender, with all that followed it until then"
        }
        _ => return None,
    };
    Some(match after {
        Life::Down => format!("{caption}; the restart is the next step"),
        Life::Offline => format!("{caption}; an outage begins"),
        Life::Stopped { .. } => format!("{caption}; it stays down for good"),
        Life::Unstarted | Life::Up | Life::Beyond(_) => caption.into(),
    })
}

/// The notes and windows of an action. `told` has the windows that the trace has shown already.
pub(super) fn remarks(space: &Space, state: &State, action: Action, told: &mut BTreeSet<String>) -> String {
    let Some(outcome) = space.outcome(state, action) else {
        let is_orphaned = action.fate() != Fate::Dropped && space.is_lost_in_crash(state, action);
        return if is_orphaned {
            format!("{NOTE}it was in the socket of its receiver, which has crashed")
        } else {
            String::new()
        };
    };
    let mut text = String::new();
    let expiry = outcome.stimulus.filter(|it| space.behaviour.is_timer(*it));
    if expiry.is_some_and(|timer| space.offers(outcome.before).late.contains(&timer)) {
        text += &format!("{NOTE}this is a late expiry, from before the timer was stopped or restarted");
    }
    let mut prevented = prevented(space, outcome, action);
    prevented.retain(|effect| !matches!(effect, Effect::Sync | Effect::Arm(_) | Effect::Disarm(_)));
    if !prevented.is_empty() {
        text += &format!("{NOTE}the crash prevents: {}", describe_effects(&prevented, false));
    }
    let history = space.history(state);
    if matches!(space.behaviour.life(outcome.after), Life::Offline | Life::Stopped { .. })
        && space.observed(history, outcome.deed) != history
    {
        text += &format!("{NOTE}the history is shown a restart that has crashed without effects");
    }
    let mut restart = space.behaviour.restart_effects(outcome.deed);
    restart.retain(|effect| space.settings.is_timed || !matches!(effect, Effect::Arm(_) | Effect::Disarm(_)));
    if !restart.is_empty() {
        text += &format!("{NOTE}the restart then does: {}", describe_effects(&restart, true));
    }
    for (timer, window) in space.behaviour.windows(outcome.deed) {
        let words = format!("{WINDOW}timer {timer} of {} runs {}", outcome.node, window.describe());
        if told.insert(words.clone()) {
            text += &words;
        }
    }
    text
}

/// The fields of the history that differ between two states, or else its new value. Empty if it has not changed.
pub(super) fn history_change(space: &Space, before: &State, after: &State) -> String {
    let [before, after] = [before, after].map(|state| space.behaviour.describe_history(space.history(state)));
    if before == after {
        return String::new();
    }

    let change = changed_fields(&before, &after).map_or(after, |fields| fields.join("\n"));
    format!("{HISTORY}{change}")
}

/// The operations that the crash of this action cuts off.
fn prevented(space: &Space, outcome: &Outcome, action: Action) -> Vec<Effect> {
    let (Action::StepThenCrash(_, number) | Action::Restart(_, number @ ..FIRST_START)) = action else {
        return Vec::new();
    };
    let step = space.uninterrupted(outcome.before, outcome.stimulus);
    let point = space.behaviour.crash_points(step.deed).get(usize::from(number) % space.crashes(step).points);
    space.behaviour.effects(step.deed).split_off(point.performed)
}
