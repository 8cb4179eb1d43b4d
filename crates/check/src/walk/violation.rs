//! Finds out what a live run has met, by replaying its actions in the space, and tells the story.

use crate::base::claim::{CONTRACT, Claim};
use crate::base::panics::catch;
use crate::record;
use crate::space::Space;
use crate::space::flaw::{DECLARATION, Flaw};
use crate::space::gaps;
use crate::space::state::{Action, State};
use crate::trace::Trace;
use crate::verify::declaration;
use crate::verify::liveness::{retell, verdict};

const UNCONFIRMED: &str = "a step or a property did something else when it was repeated, as if it used a HashMap, a clock or \
                           a random number; the last of these steps is the first suspect";

/// An invariant that a walk violated, or a liveness goal that it has missed.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{property} is violated after {} steps", .actions.len())]
pub struct Violation {
    /// The name of the invariant or the goal, or [`Declaration`](Space::verify).
    pub property: &'static str,
    /// Every step up to the violation. For a goal, or for a step that violates `Contract` in a fair run, every step until the
    /// faults end.
    pub actions: Vec<Action>,
}

impl Violation {
    /// Replays the actions of a live run that has raised an alarm or has panicked, and ends at the first that is wrong.
    pub(super) fn confirm(space: &Space, mut actions: Vec<Action>) -> Self {
        let mut state = space.initial();
        let mut steps = 0;
        let replay = catch(|| {
            for action in &actions {
                state = space.try_apply(&state, *action)?;
                steps += 1;
                if let Some(property) = wrong_in(space, &state, Space::violated_safety) {
                    return Some(property);
                }
            }
            wrong_in(space, &state, Space::violated)
        });
        let panic = || declaration::panic_in(space, &state).map(|flaw| flaw.property);
        let property = match replay {
            Ok(property) => property.or_else(panic),
            Err(_) => panic().or(Some(DECLARATION)),
        };
        actions.truncate(steps);
        Self { property: property.unwrap_or(space.claims()[CONTRACT].name), actions }
    }

    /// The violation as a trace with only the steps that are needed. Finding them takes a while.
    pub fn trace(&self, space: &Space) -> Trace {
        // Shrinking tries other runs, in which the declaration may panic. The run is then told as it is.
        catch(|| self.shrunk(space))
            .ok()
            .flatten()
            .unwrap_or_else(|| space.trace(&self.actions, self.property))
    }

    /// The violation as a story with only the steps that are needed.
    pub fn story(&self, space: &Space) -> String {
        let trace = self.trace(space);
        if space.is_goal(self.property) || self.is_in_fair_run(space) {
            return trace.to_string();
        }
        format!("{self}; {} of them are enough:\n{}", trace.lines.len(), trace.story())
    }

    fn shrunk(&self, space: &Space) -> Option<Trace> {
        if space.is_goal(self.property) {
            let trace = retell::tell(space, &self.actions, self.property, None)?;
            // A message that the declaration has left out may be the one that the goal needs.
            return Some(super::caveats(space).iter().fold(trace, |trace, caveat| trace.noting(caveat)));
        }
        if self.is_in_fair_run(space)
            && let Some(trace) = retell::tell(space, &self.actions, self.property, None)
        {
            return Some(trace);
        }
        let Some(index) = self.invariant(space) else { return Some(record::flaw(space, &self.flaw(space)?)) };
        let actions = space.shrink(self.actions.clone(), |state| !space.is_true(index, state));
        Some(record::counterexample(space, index, &actions))
    }

    /// Whether a step has violated `Contract` after these actions, and not among them.
    pub(crate) fn is_in_fair_run(&self, space: &Space) -> bool {
        self.property == space.claims()[CONTRACT].name
            && !space.settings.goals.is_empty()
            && self.invariant(space).is_none()
    }

    /// The index of the invariant that is violated, if it is one. Several may have the same name.
    pub(super) fn invariant(&self, space: &Space) -> Option<usize> {
        let end = catch(|| space.follow(&self.actions)).ok().flatten()?;
        let is_it = |(index, claim): (usize, &Claim)| {
            claim.name == self.property && !claim.is_witness() && !space.is_true(index, &end)
        };
        space.claims().iter().enumerate().position(is_it)
    }

    /// What is wrong, if it is neither an invariant nor a goal.
    fn flaw(&self, space: &Space) -> Option<Flaw> {
        if let Err(flaw) = declaration::misdeclared(space).and_then(|()| misnamed(space)) {
            return Some(flaw);
        }
        let end = space.follow(&self.actions)?;
        if let Ok(Err(flaw)) = catch(|| declaration::flaw_in(space, &end)) {
            return Some(flaw);
        }
        let Some(panic) = declaration::panic_in(space, &end) else {
            let in_calm = || {
                verdict::panic_after(space, (&self.actions, &end))
                    .map(|it| format!("after faults have ended, the cluster {it}"))
            };
            let cause = (self.property == DECLARATION).then(in_calm).flatten();
            if self.property == DECLARATION
                && cause.is_none()
                && let Err(gap) = gaps::refuse_met(space)
            {
                return Some(gap);
            }
            return Some(
                Flaw::new(self.property, cause.unwrap_or(UNCONFIRMED.into())).after(self.actions.clone()),
            );
        };
        let shrunk = catch(|| {
            let actions =
                space.shrink(self.actions.clone(), |state| declaration::panic_in(space, state).is_some());
            Some(declaration::panic_in(space, &space.follow(&actions)?)?.after(actions))
        });
        Some(shrunk.ok().flatten().unwrap_or_else(|| panic.after(self.actions.clone())))
    }
}

/// The first of these invariants that is violated, or else the property to blame for a flaw.
pub(super) fn wrong_in(
    space: &Space,
    state: &State,
    violated: fn(&Space, &State) -> Vec<&'static str>,
) -> Option<&'static str> {
    let flaw = || declaration::flaw_in(space, state).err().map(|flaw| flaw.property);
    violated(space, state).first().copied().or_else(flaw)
}

/// Unlike a search, a random run can check a single goal.
pub(super) fn misnamed(space: &Space) -> Result<(), Flaw> {
    if space.is_only_for_goal() { Ok(()) } else { declaration::misnamed(space) }
}
