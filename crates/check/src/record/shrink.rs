//! Shortens counterexamples until no step can be left out.

use std::mem::discriminant;

use crate::record::narrate;
use crate::space::Space;
use crate::space::state::{Action, State};

impl Space {
    /// Leaves out actions that are not needed to get from the initial state to a wanted one.
    ///
    /// If an action is no longer possible because an earlier one was left out, a similar action takes
    /// its place. So a story that happened in term 30 can be told of term 2, without the elections in
    /// between.
    pub fn shrink(&self, actions: Vec<Action>, wanted: impl Fn(&State) -> bool) -> Vec<Action> {
        shrink(&self.initial(), actions, |state, action| step_like(self, state, *action), wanted, true)
    }
}

/// Like [`Space::shrink`], if `wanted` is slow. It sees only the last state of each attempt, so no attempt ends early.
pub(crate) fn shrink_by_end(
    space: &Space,
    actions: Vec<Action>,
    wanted: impl Fn(&State) -> bool,
) -> Vec<Action> {
    shrink(&space.initial(), actions, |state, action| step_like(space, state, *action), wanted, false)
}

fn step_like(space: &Space, state: &State, action: Action) -> Option<(Action, State)> {
    let action = possible_like(space, state, action)?;
    Some((action, space.apply(state, action)?))
}

/// The action, if it is possible in this state. Otherwise the last possible action that is similar.
fn possible_like(space: &Space, state: &State, action: Action) -> Option<Action> {
    let possible = space.enabled_like(state, action);
    if possible.contains(&action) {
        return Some(action);
    }
    possible.into_iter().rev().find(|other| are_alike(space, state, *other, action))
}

/// Whether the same kind of thing happens to the same node. Messages and acknowledgements may
/// differ in their contents, and crashes in how many writes behind survive. `a` must be possible in
/// the state.
fn are_alike(space: &Space, state: &State, a: Action, b: Action) -> bool {
    if let (Action::Restart(own, _), Action::Restart(other, _)) = (a, b) {
        return own == other && narrate::caption(space, state, a).is_none();
    }
    let is_acknowledgement = space.acknowledges_in(state, a);
    let points = match (a, b) {
        (Action::StepThenCrash(_, p), Action::StepThenCrash(_, q)) => p == q,
        _ => discriminant(&a) == discriminant(&b),
    };
    if a.fate() != b.fate() {
        return false;
    }
    let (Some(a), Some(b)) = (a.stimulus(), b.stimulus()) else { return false };
    points && space.behaviour.is_alike(a, b, is_acknowledgement)
}

/// Leaves out as many actions as possible such that the others still lead to a state where `wanted` is
/// true. `step` returns the state after an action, and the action itself or a replacement that is
/// possible. If it returns `None`, the action is left out.
///
/// If the actions do not lead to such a state, they are returned unchanged.
fn shrink<S: Clone, A: Clone + PartialEq>(
    initial: &S,
    mut actions: Vec<A>,
    step: impl Fn(&S, &A) -> Option<(A, S)>,
    wanted: impl Fn(&S) -> bool,
    ends_early: bool,
) -> Vec<A> {
    let mut chunk = actions.len().next_power_of_two();
    while chunk > 0 {
        let (mut start, before) = (0, actions.len());
        while start < actions.len() {
            let rest = [&actions[..start], &actions[(start + chunk).min(actions.len())..]].concat();
            match follow(initial.clone(), rest, &step, &wanted, ends_early) {
                Some(fewer) => actions = fewer,
                None => {
                    // Leaving out an equal chunk next to this one gives the same run. That saves most tries among ticks.
                    let failed = actions.get(start..start + chunk);
                    start += chunk;
                    while failed.is_some() && actions.get(start..start + chunk) == failed {
                        start += chunk;
                    }
                }
            }
        }
        // Repeat the passes over single steps until nothing more can be left out.
        if chunk > 1 || actions.len() == before {
            chunk /= 2;
        }
    }
    actions
}

/// Takes the actions that are possible, and with `ends_early` only up to the first state where `wanted` is true.
/// `None` unless it is true at the end.
fn follow<S, A>(
    mut state: S,
    actions: Vec<A>,
    step: &impl Fn(&S, &A) -> Option<(A, S)>,
    wanted: &impl Fn(&S) -> bool,
    ends_early: bool,
) -> Option<Vec<A>> {
    let mut taken = Vec::new();
    for action in actions {
        if ends_early && wanted(&state) {
            break;
        }
        if let Some((action, next)) = step(&state, &action) {
            state = next;
            taken.push(action);
        }
    }
    wanted(&state).then_some(taken)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Counts up to 20 in steps of 1 or 5. A step of 7 is only possible from 10.
    fn count(state: &u32, action: &u32) -> Option<(u32, u32)> {
        let is_possible = [1, 5].contains(action) || *action == 7 && *state == 10;
        (is_possible && state + action <= 20).then_some((*action, state + action))
    }

    #[test]
    fn shrinking_leaves_only_actions_that_are_needed() {
        let long = vec![1, 1, 1, 5, 1, 1, 7, 1, 1, 1];
        let short = shrink(&0, long.clone(), count, |n| *n >= 17, true);
        assert_eq!(short, [1, 1, 1, 5, 1, 1, 7]);
        // Without the goal nothing is left out.
        assert_eq!(shrink(&0, long.clone(), count, |n| *n > 20, true), long);
    }
}
