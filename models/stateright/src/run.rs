//! One run through a system: how to follow, shrink and print it.

use std::collections::VecDeque;

use althing::{Event, Op};
use stateright::{Expectation, Model};

use crate::panics;
use crate::system::{Action, Scenario, StateOf, System};

/// A sequence of actions from the initial state. It ends at the first bug, if there is one.
pub(crate) struct Run<'a, S: Scenario> {
    system: &'a System<S>,
    actions: Vec<Action<S::Node>>,
    /// What goes wrong in the last action, or after it.
    pub(crate) bug: Option<Bug>,
}

/// What can go wrong in a run.
pub(crate) enum Bug {
    /// The invariant with this name is false.
    Violation(&'static str),
    /// A machine or the scenario panics. The text has the panic's location and message.
    Panic(String),
}

impl<'a, S: Scenario> Run<'a, S> {
    /// Lets `choose` pick one of the possible actions in each state, until it picks none or a bug appears. If it
    /// picks none in a paused step, that step continues.
    pub(crate) fn follow(
        system: &'a System<S>,
        mut choose: impl FnMut(Vec<Action<S::Node>>) -> Option<Action<S::Node>>,
    ) -> Self {
        Self::follow_states(system, |state| {
            let mut possible = Vec::new();
            system.actions(state, &mut possible);
            choose(possible)
        })
    }

    /// Like `follow`, but `choose` sees the state, and must find a possible action itself.
    pub(crate) fn follow_states(
        system: &'a System<S>,
        mut choose: impl FnMut(&StateOf<S>) -> Option<Action<S::Node>>,
    ) -> Self {
        let mut invariants = system.properties();
        invariants.retain(|property| property.expectation == Expectation::Always);

        let mut actions = Vec::new();

        let outcome = panics::catch(|| {
            let mut state = system.initial_state();
            loop {
                // In a paused step, the machine is ahead of the history, so a true invariant could fail.
                let paused = state.paused_node();
                if paused.is_none()
                    && let Some(invariant) =
                        invariants.iter().find(|invariant| !(invariant.condition)(system, &state))
                {
                    return Some(Bug::Violation(invariant.name));
                }

                // The action is recorded first, because it may panic.
                let action = actions.push_mut(choose(&state).or(paused.map(Action::Continue))?);
                system.apply(&mut state, action);
            }
        });

        let bug = outcome.unwrap_or_else(|panic| Some(Bug::Panic(panic)));
        Self { system, actions, bug }
    }

    /// Takes these actions in order. Shrinking leaves gaps among them, so the next action may be impossible. If a node
    /// has paused, this continues its step first. Otherwise it skips the action.
    pub(crate) fn replay(system: &'a System<S>, actions: Vec<Action<S::Node>>) -> Self {
        let mut script = VecDeque::from(actions);
        Self::follow(system, |possible| {
            let is_paused = possible.iter().any(|action| matches!(action, Action::Continue(_)));
            while let Some(next) = script.front() {
                if possible.contains(next) {
                    return script.pop_front();
                }
                if is_paused {
                    break;
                }
                script.pop_front();
            }
            None
        })
    }

    /// Removes one action after another, as long as the run still has the same bug.
    ///
    /// proptest alone shrinks a walk badly, because without one action, all later bytes choose other actions.
    pub(crate) fn shrink(self) -> Self {
        let mut best = self;
        loop {
            let length_before = best.step_count();

            for index in (0..best.actions.len()).rev() {
                // One removal can make other actions impossible, and so shorten the run by more than one.
                if index >= best.actions.len() {
                    continue;
                }
                let mut actions = best.actions.clone();
                actions.remove(index);

                let candidate = Self::replay(best.system, actions);
                if candidate.has_same_bug(&best) && candidate.step_count() < best.step_count() {
                    best = candidate;
                }
            }

            if best.step_count() == length_before {
                return best;
            }
        }
    }

    /// Describes each event and crash, with its writes, its outputs and its change of the history. A continuation counts as
    /// part of its step. A sent message appears only in the step that receives it.
    pub(crate) fn steps_in_words(&self) -> Vec<String> {
        // The start or the setup may be what panics.
        if self.actions.is_empty() {
            return Vec::new();
        }

        let mut steps: Vec<String> = Vec::new();
        let mut state = self.system.initial_state();

        for action in &self.actions {
            if !matches!(action, Action::Continue(_)) {
                let mut step = self.system.format_action(action);
                if state.needs_forging(action) {
                    step.push_str(" (forged)");
                }
                steps.push(step);
            }

            let mut details = Vec::new();
            let mut observe = |op: &Op<S::Node>| match op {
                Op::Write(write) => details.push(format!("writes {write:?}")),
                Op::Output(output) => details.push(format!("outputs {output:?}")),
                Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => {}
            };

            let before = S::describe(&state.history);
            let outcome = panics::catch(|| self.system.apply_and_observe(&mut state, action, &mut observe));
            let after = S::describe(&state.history);
            if after != before {
                details.push(format!("=> {after}"));
            }
            if outcome.is_err() {
                details.push("panics".to_owned());
            }

            let step = steps.last_mut().expect("a continuation follows a step or a crash");
            for detail in details {
                step.push_str(&format!("\n      {detail}"));
            }
        }
        steps
    }

    /// Whether any node handles a message or an input.
    pub(crate) fn has_message_or_input(&self) -> bool {
        self.actions
            .iter()
            .any(|action| matches!(action, Action::Step(_, Event::Message { .. } | Event::Input(_))))
    }

    /// Any two panics count as the same bug, because a message often contains values that shrinking changes.
    fn has_same_bug(&self, other: &Self) -> bool {
        match (&self.bug, &other.bug) {
            (Some(Bug::Violation(own)), Some(Bug::Violation(other))) => own == other,
            (Some(Bug::Panic(_)), Some(Bug::Panic(_))) => true,
            _ => false,
        }
    }

    fn step_count(&self) -> usize {
        self.actions.iter().filter(|action| !matches!(action, Action::Continue(_))).count()
    }
}
