//! Which actions a trace may take once faults have ended.
//!
//! A story takes each of them through [`apply_fair`], and a replay accepts whatever that function does. So the two cannot
//! disagree.

use super::calm::calm_cell;
use crate::space::Space;
use crate::space::state::{Action, State};

/// The state after an action of a fair run, to which the environment, the budgets and the bounds don't apply. `None` if the
/// action is not possible, or its messages don't fit into their links.
pub(crate) fn apply_fair(space: &Space, state: &State, action: Action) -> Option<State> {
    if space.phase(state).is_transient() {
        return None;
    }

    let is_possible = match action {
        Action::Step(stimulus) => can_happen(space, state, stimulus),
        // `apply` knows whether time can pass.
        Action::Tick => true,
        // These two end the faults, which can happen even while a timer has reached its deadline.
        Action::Heal => state.cut != 0,
        Action::Lose(message) => {
            !space.settings.keeps_messages() && space.is_ordered() && is_next(space, state, message)
        }
        Action::Restart(..) => final_stops(space, state).any(|stop| stop == action),
        Action::Duplicate(_) | Action::StepThenCrash(..) | Action::Cut(_) => false,
    };
    if is_possible { space.apply(state, action) } else { None }
}

/// The actions with which a node goes down when faults end.
pub(crate) fn final_stops(space: &Space, state: &State) -> impl Iterator<Item = Action> {
    space.nodes().iter().filter_map(|node| space.final_stop(state, node))
}

/// This does not call [`Space::enabled`]. That would run steps which the check has never taken, and could change its verdict.
fn can_happen(space: &Space, state: &State, stimulus: u32) -> bool {
    if space.settings.is_timed && space.overdue(state).next().is_some() {
        return space.overdue(state).any(|timer| timer == stimulus);
    }
    if !space.passes(state, stimulus) {
        return false;
    }

    let cell = space.cell(state, space.node_of(stimulus));
    let offers = space.offers(cell);
    is_next(space, state, stimulus)
        || offers.due == Some(stimulus)
        || offers.choices.contains(&stimulus)
        || calm_cell(space, cell).timers.iter().any(|timer| timer.stimulus == stimulus && timer.is_open)
}

/// Whether this is in the network, and no other message must arrive before it.
fn is_next(space: &Space, state: &State, stimulus: u32) -> bool {
    if space.is_ordered() {
        space.arrivals(&space.flight(&state.network)).any(|arrival| arrival == stimulus)
    } else {
        state.network.contains(stimulus)
    }
}
