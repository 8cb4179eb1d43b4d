//! Replays traces, and checks that the machines still do the same.

use std::io::BufRead;
use std::mem::discriminant;

use crate::base::claim::CONTRACT;
use crate::record;
use crate::space::Space;
use crate::space::state::{Action, State};
use crate::trace::{
    Event, Happening, Header, Line, Nonconformance, Replay, ReplayError, TraceError, describe_effects,
    read_lines,
};
use crate::verify::liveness;

impl Space {
    /// Reads the steps of a trace whose header has been read, and [replays](Self::replay) them.
    ///
    /// # Errors
    /// [`ReplayError`] if the trace cannot be read, or the machines do something else.
    pub fn replay_file(&self, header: &Header, file: impl BufRead) -> Result<Replay, ReplayError> {
        Ok(self.replay(header, &self.read_lines(header, file)?)?)
    }

    /// Reads the steps after the header.
    ///
    /// # Errors
    /// [`TraceError`] as in [`read_lines`], and at the first line that this machine cannot have
    /// written.
    pub fn read_lines(&self, header: &Header, file: impl BufRead) -> Result<Vec<Line>, TraceError> {
        let lines = (2..).zip(read_lines(header, file)?);
        let read = lines.map(|(line, it)| {
            self.behaviour.read(it).map_err(|reason| TraceError::Malformed { line, reason })
        });
        read.collect()
    }

    /// Replays a trace from the initial state, and checks that the machines do what it says. It stops
    /// at the first violation of an invariant, unless the header has a cycle or names a liveness goal.
    /// A cycle must lead back to the state where it began, apart from further late expiries.
    ///
    /// If the header names a liveness goal, or `Contract` in a cluster with goals, the trace may go on after faults have ended.
    /// So the environment, the budgets and the bounds on states and messages then hold back no timer and no message.
    ///
    /// # Errors
    /// [`Nonconformance`] at the first step that is different in this cluster, or if the cycle does not
    /// lead back to its beginning.
    pub fn replay(&self, header: &Header, lines: &[Line]) -> Result<Replay, Nonconformance> {
        let mut way = vec![self.initial()];
        let mut violation = Some((0, self.violated(&way[0]))).filter(|(_, violated)| !violated.is_empty());
        let is_of_end = header.cycle.is_some() || header.property.as_deref().is_some_and(|p| self.is_goal(p));
        let rules = Rules::of(self, header);
        for line in lines {
            if violation.is_some() && !is_of_end {
                break;
            }
            let (_, next) = conform(self, &way[way.len() - 1], line, rules)?;
            if violation.is_none() {
                let violated = self.violated(&next);
                violation = (!violated.is_empty()).then_some((line.step, violated));
            }
            way.push(next);
        }
        if let Some(start) = header.cycle {
            close(self, start, &way)?;
        }
        let steps = way.len() as u64 - 1;
        let last = header.cycle.map_or(&way[way.len() - 1..], |start| &way[start..]);
        let for_ever = header.cycle.is_some() || liveness::stands_still(self, &last[0]);
        let goal = header.property.as_deref().filter(|_| for_ever);
        let misses_goal = goal.is_some_and(|goal| liveness::misses(self, goal, last));
        Ok(Replay { steps, violation, cycle: header.cycle, misses_goal })
    }

    /// The actions that these lines describe, from the initial state.
    ///
    /// # Errors
    /// [`Nonconformance`] at the first step that is different in this cluster.
    pub fn actions_of(&self, lines: &[Line]) -> Result<Vec<Action>, Nonconformance> {
        let mut state = self.initial();
        let mut actions = Vec::new();
        for line in lines {
            let (action, next) = conform(self, &state, line, Rules::WithFaults)?;
            actions.push(action);
            state = next;
        }
        Ok(actions)
    }
}

/// Which steps a trace may take.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Rules {
    /// Those that a search of the invariants takes.
    WithFaults,
    /// Also those that can happen once faults have ended. A file does not say when that is.
    AlsoFair,
}

impl Rules {
    fn of(space: &Space, header: &Header) -> Self {
        // A fair run can also violate `Contract`.
        let may_be_fair = |name| space.is_goal(name) || name == space.claims()[CONTRACT].name;
        let has_goals = !space.settings.goals.is_empty();
        if has_goals && header.property.as_deref().is_some_and(may_be_fair) {
            Self::AlsoFair
        } else {
            Self::WithFaults
        }
    }
}

/// The action that a line describes, and the state after it. Checks the effects.
fn conform(
    space: &Space,
    state: &State,
    line: &Line,
    rules: Rules,
) -> Result<(Action, State), Nonconformance> {
    let Line { step, node, effects, .. } = line;
    let (step, node) = (*step, *node);
    let Some((action, next)) = follow_line(space, state, line, rules) else {
        return Err(Nonconformance::Impossible { step, node, what: line.happening() });
    };
    let done = record::line(space, step, state, action);
    if done.effects != *effects {
        let differ_in_timers = describe_effects(&done.effects, false) == describe_effects(effects, false);
        let performed = describe_effects(&done.effects, differ_in_timers);
        let recorded = describe_effects(effects, differ_in_timers);
        return Err(Nonconformance::Effects { step, node, performed, recorded });
    }
    Ok((action, next))
}

/// Checks that the last state is the one after `start` steps. Ignores `violated`, which describes the step
/// before a state.
fn close(space: &Space, start: usize, way: &[State]) -> Result<(), Nonconformance> {
    let last = way.len() - 1;
    let does_not_close = |differing| Nonconformance::DoesNotClose { start, last, differing };
    match way.get(start) {
        Some(first) if start < last && recurs(space, first, &way[last]) => Ok(()),
        Some(first) if start < last => Err(does_not_close(differing(space, first, &way[last]))),
        Some(_) | None => Err(does_not_close("the cycle has no steps".into())),
    }
}

/// Whether the steps between these states can be repeated for ever. A timer that they restart may expire late afterwards,
/// which prevents none of them.
fn recurs(space: &Space, first: &State, last: &State) -> bool {
    *first == State { violated: first.violated, nodes: first.nodes, ..last.clone() }
        && space.history(first) == space.history(last)
        && space
            .nodes()
            .iter()
            .all(|node| space.behaviour.recurs(space.cell(first, node), space.cell(last, node)))
}

/// Describes how two states differ.
fn differing(space: &Space, a: &State, b: &State) -> String {
    let nodes = space.nodes().iter().filter(|node| space.cell(a, *node) != space.cell(b, *node));
    let mut differing: Vec<_> = nodes.map(|node| node.to_string()).collect();
    for (differs, name) in [
        (a.network != b.network, "the messages in the network"),
        (space.history(a) != space.history(b), "the history"),
        (a.left != b.left, "the faults that are left"),
        (a.budgets != b.budgets, "the budgets that are left"),
        (a.cut != b.cut, "the cut of the network"),
    ] {
        if differs {
            differing.push(name.to_owned());
        }
    }
    differing.join(", ")
}

/// The action that a line describes, and the state after it. `None` if it is not possible here.
fn follow_line(space: &Space, state: &State, line: &Line, rules: Rules) -> Option<(Action, State)> {
    if !space.nodes().contains(line.node) {
        return None; // The node does not exist.
    }
    let stimulus = |event: &Event| space.behaviour.stimulus(line.node, event);
    let action = match &line.input {
        _ if line.caption().is_some() => described_by(space, state, line)?,
        Happening::Event(event) => Action::Step(stimulus(event)?),
        Happening::Duplicate(event) => Action::Duplicate(stimulus(event)?),
        // The effects say at which point it crashed, and how many of the writes behind survived.
        Happening::Crash(_) => described_by(space, state, line)?,
        Happening::Restart => {
            described_by(space, state, line).unwrap_or(Action::Restart(line.node.get() as u8, 0))
        }
        Happening::Lose(event) => Action::Lose(stimulus(event)?),
        Happening::Cut(side) => Action::Cut(u16::try_from(side.bits()).ok()?),
        Happening::Heal => Action::Heal,
        Happening::Tick => Action::Tick,
    };
    let next = match space.try_apply(state, action) {
        // Any trace may stop a node that can be down once faults have ended.
        None if rules == Rules::AlsoFair || matches!(action, Action::Restart(..)) => {
            liveness::apply_fair(space, state, action)
        }
        next => next,
    };
    Some((action, next?))
}

/// The first possible action that has the happening, the caption and the effects of the line.
fn described_by(space: &Space, state: &State, line: &Line) -> Option<Action> {
    let mut possible = Vec::new();
    space.enabled(state, &mut possible);
    possible.extend(liveness::final_stops(space, state));
    let stimulus = line.event().and_then(|event| space.behaviour.stimulus(line.node, event));
    possible.into_iter().filter(|action| action.stimulus() == stimulus).find(|action| {
        let own = record::line(space, line.step, state, *action);
        discriminant(&own.input) == discriminant(&line.input)
            && (own.node, own.caption(), &own.effects) == (line.node, line.caption(), &line.effects)
    })
}
