//! Replays traces, and checks that the machines still do the same.

use std::io::BufRead;
use std::mem::discriminant;

use althing::node::NodeId;

use crate::space::Space;
use crate::space::state::{Action, State};
use crate::trace::story::describe_effects;
use crate::trace::{Event, Happening, Header, Line, TraceError, read_lines};

/// How a trace differs from what the machines do.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Nonconformance {
    /// A step is not possible.
    #[error("step {step}: this cannot happen to {node} here: {what}")]
    Impossible {
        /// The number of the step.
        step: u64,
        /// The node.
        node: NodeId,
        /// What happened, according to the trace.
        what: String,
    },
    /// The machine does something else in a step.
    #[error("step {step}: {node} performs {performed}, but the trace says {recorded}")]
    Effects {
        /// The number of the step.
        step: u64,
        /// The node.
        node: NodeId,
        /// What the machine performs.
        performed: String,
        /// What the trace says.
        recorded: String,
    },
    /// The steps of the cycle do not lead back to the state where they began.
    #[error(
        "the cycle does not close: the state after step {last} is not the same as after step {start}; different: {differing}"
    )]
    DoesNotClose {
        /// How many steps come before the cycle.
        start: usize,
        /// How many steps there are, with the cycle.
        last: usize,
        /// How the two states differ.
        differing: String,
    },
}

/// The result of replaying a trace.
#[derive(Clone, Debug)]
pub struct Replay {
    /// How many steps were replayed.
    pub steps: u64,
    /// The first step that violates invariants, and the names of these.
    pub violation: Option<(u64, Vec<&'static str>)>,
    /// If the trace has a cycle, the number of steps before it. The cycle was checked.
    pub cycle: Option<usize>,
    /// Whether the header names a liveness goal that the run misses, by repeating its cycle for ever or
    /// because nothing can happen after the last step.
    pub misses_goal: bool,
}

/// Why a trace could not be replayed.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// The trace could not be read.
    #[error(transparent)]
    Trace(#[from] TraceError),
    /// The machines do something else.
    #[error(transparent)]
    Nonconformance(#[from] Nonconformance),
}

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
    /// # Errors
    /// [`Nonconformance`] at the first step that is different in this cluster, or if the cycle does not
    /// lead back to its beginning.
    pub fn replay(&self, header: &Header, lines: &[Line]) -> Result<Replay, Nonconformance> {
        let mut way = vec![self.initial()];
        let mut violation = Some((0, self.violated(&way[0]))).filter(|(_, violated)| !violated.is_empty());
        let is_of_end = header.cycle.is_some() || header.property.as_deref().is_some_and(|p| self.is_goal(p));
        for line in lines {
            if violation.is_some() && !is_of_end {
                break;
            }
            let (_, next) = self.conform(&way[way.len() - 1], line)?;
            if violation.is_none() {
                let violated = self.violated(&next);
                violation = (!violated.is_empty()).then_some((line.step, violated));
            }
            way.push(next);
        }
        if let Some(start) = header.cycle {
            self.close(start, &way)?;
        }
        let steps = way.len() as u64 - 1;
        let last = header.cycle.map_or(&way[way.len() - 1..], |start| &way[start..]);
        let for_ever = header.cycle.is_some() || self.stands_still(&last[0]);
        let goal = header.property.as_deref().filter(|_| for_ever);
        let misses_goal = goal.is_some_and(|goal| self.misses(goal, last));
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
            let (action, next) = self.conform(&state, line)?;
            actions.push(action);
            state = next;
        }
        Ok(actions)
    }

    /// The action that a line describes, and the state after it. Checks the effects.
    fn conform(&self, state: &State, line: &Line) -> Result<(Action, State), Nonconformance> {
        let Line { step, node, effects, .. } = line;
        let (step, node) = (*step, *node);
        let Some((action, next)) = self.follow_line(state, line) else {
            return Err(Nonconformance::Impossible { step, node, what: line.happening() });
        };
        let done = self.line(step, state, action);
        if done.effects != *effects {
            let (performed, recorded) =
                (describe_effects(&done.effects, false), describe_effects(effects, false));
            return Err(Nonconformance::Effects { step, node, performed, recorded });
        }
        Ok((action, next))
    }

    /// Checks that the last state is the one after `start` steps. Ignores `violated`, which describes the step
    /// before a state.
    fn close(&self, start: usize, way: &[State]) -> Result<(), Nonconformance> {
        let last = way.len() - 1;
        let does_not_close = |differing| Nonconformance::DoesNotClose { start, last, differing };
        match way.get(start) {
            Some(first) if start < last && self.recurs(first, &way[last]) => Ok(()),
            Some(first) if start < last => Err(does_not_close(self.differing(first, &way[last]))),
            Some(_) | None => Err(does_not_close("the cycle has no steps".into())),
        }
    }

    /// Whether the steps between these states can be repeated for ever. A timer that they restart may expire late afterwards,
    /// which prevents none of them.
    fn recurs(&self, first: &State, last: &State) -> bool {
        *first == State { violated: first.violated, nodes: first.nodes, ..last.clone() }
            && self.history(first) == self.history(last)
            && self
                .nodes()
                .iter()
                .all(|node| self.behaviour.recurs(self.cell(first, node), self.cell(last, node)))
    }

    /// Describes how two states differ.
    fn differing(&self, a: &State, b: &State) -> String {
        let nodes = self.nodes().iter().filter(|node| self.cell(a, *node) != self.cell(b, *node));
        let mut differing: Vec<_> = nodes.map(|node| node.to_string()).collect();
        for (differs, name) in [
            (a.network != b.network, "the messages in the network"),
            (self.history(a) != self.history(b), "the history"),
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
    fn follow_line(&self, state: &State, line: &Line) -> Option<(Action, State)> {
        if !self.nodes().contains(line.node) {
            return None; // The node does not exist.
        }
        let stimulus = |event: &Event| self.behaviour.stimulus(line.node, event);
        let action = match &line.input {
            _ if line.caption().is_some() => self.described_by(state, line)?,
            Happening::Event(event) => Action::Step(stimulus(event)?),
            Happening::Duplicate(event) => Action::Duplicate(stimulus(event)?),
            // The effects say at which point it crashed, and how many of the writes behind survived.
            Happening::Crash(_) => self.described_by(state, line)?,
            Happening::Restart => {
                self.described_by(state, line).unwrap_or(Action::Restart(line.node.get() as u8, 0))
            }
            Happening::Lose(event) => Action::Lose(stimulus(event)?),
            Happening::Cut(side) => Action::Cut(u16::try_from(side.bits()).ok()?),
            Happening::Heal => Action::Heal,
            Happening::Tick => Action::Tick,
        };
        self.try_apply(state, action).map(|next| (action, next))
    }

    /// The first possible action that has the happening, the caption and the effects of the line.
    fn described_by(&self, state: &State, line: &Line) -> Option<Action> {
        let mut possible = Vec::new();
        self.enabled(state, &mut possible);
        let stimulus = line.event().and_then(|event| self.behaviour.stimulus(line.node, event));
        possible.into_iter().filter(|action| action.stimulus() == stimulus).find(|action| {
            let own = self.line(line.step, state, *action);
            discriminant(&own.input) == discriminant(&line.input)
                && (own.node, own.caption(), &own.effects) == (line.node, line.caption(), &line.effects)
        })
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
        let mut possible = Vec::new();
        self.enabled(state, &mut possible);
        possible.contains(&action)
    }
}
