//! Follows given actions, also those between representatives of symmetric states.

use crate::faults::network::Faults;
use crate::space::Space;
use crate::space::phase::Phase;
use crate::space::state::{Action, State};

impl Space {
    /// The state after these actions. `None` if one of them is not possible.
    pub(crate) fn follow(&self, actions: &[Action]) -> Option<State> {
        actions.iter().try_fold(self.initial(), |state, action| self.try_apply(&state, *action))
    }

    /// The same for actions that are known to be possible, which is much faster.
    pub(crate) fn after(&self, actions: &[Action]) -> Option<State> {
        actions.iter().try_fold(self.initial(), |state, action| self.apply(&state, *action))
    }

    /// Translates actions between representatives of symmetric states to actions with the nodes' own
    /// names, and returns them with the state after them. `None` if one of them is not possible.
    pub(crate) fn concrete(&self, actions: &[Action]) -> Option<(Vec<Action>, State)> {
        let mut state = self.initial();
        let mut concrete = Vec::new();
        for action in actions {
            let action = self.with_own_names(&state, *action);
            state = self.try_apply(&state, action)?;
            concrete.push(action);
        }
        Some((concrete, state))
    }

    /// Translates an action of the representative of a state to one of that state.
    pub(crate) fn with_own_names(&self, state: &State, action: Action) -> Action {
        match self.representative(state).1 {
            Some(renaming) => self.rename_action(action, &renaming.inverse()),
            None => action,
        }
    }

    /// The state after an action. `None` if it is not possible in this state.
    pub(crate) fn try_apply(&self, state: &State, action: Action) -> Option<State> {
        if self.is_possible(state, action) { self.apply(state, action) } else { None }
    }

    fn is_possible(&self, state: &State, action: Action) -> bool {
        // `enabled` leaves out messages that change nothing, but they can arrive.
        if let Action::Step(message) = action
            && self.arrives(state, message)
        {
            return true;
        }
        self.enabled_like(state, action).contains(&action)
    }

    /// The enabled actions, but without crashes unless this action is one. They take longest to work out.
    pub(crate) fn enabled_like(&self, state: &State, action: Action) -> Vec<Action> {
        let is_crash = matches!(action, Action::StepThenCrash(..) | Action::Restart(..));
        let mut possible = Vec::new();
        if is_crash || self.phase(state) != Phase::Running {
            self.enabled(state, &mut possible);
        } else {
            self.enabled(
                &State { left: Faults { crashes: 0, ..state.left }, ..state.clone() },
                &mut possible,
            );
        }
        possible
    }
}
