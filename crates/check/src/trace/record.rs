//! Turns the actions of a search into traces.

use althing::node::{NodeId, NodeSet};

use crate::claim::About;
use crate::space::Space;
use crate::space::behaviour::Outcome;
use crate::space::state::{Action, State};
use crate::trace::{Happening, Line, Trace};

impl Space {
    /// The trace of these actions, from the initial state.
    pub fn trace(&self, actions: &[Action], property: &str) -> Trace {
        let mut state = self.initial();
        let cells = &self.cells(&state)[..self.settings.nodes];
        let initial = cells.iter().map(|cell| self.behaviour.describe(*cell)).collect();
        let mut lines = Vec::new();
        for (step, action) in (1..).zip(actions) {
            let Some(next) = self.apply(&state, *action) else { break };
            let mut line = self.line(step, &state, *action);
            line.state = match action {
                Action::Lose(_) | Action::Cut(_) | Action::Heal | Action::Tick => String::new(),
                Action::Step(_) | Action::Duplicate(_) | Action::StepThenCrash(..) | Action::Restart(..) => {
                    self.behaviour.describe(self.cell(&next, line.node))
                }
            };
            lines.push(line);
            state = next;
        }
        Trace { property: property.to_owned(), nodes: self.nodes(), initial, lines, cycle: None }
    }

    /// The trace of an endless run: the actions in `before`, and then those in `cycle` for ever.
    ///
    /// # Panics
    /// If the cycle is empty.
    pub fn lasso(&self, before: &[Action], cycle: &[Action], property: &str) -> Trace {
        assert!(!cycle.is_empty(), "a cycle has at least one action");
        Trace { cycle: Some(before.len()), ..self.trace(&[before, cycle].concat(), property) }
    }

    /// The line for an action, without the description of the node after it.
    pub(crate) fn line(&self, step: u64, state: &State, action: Action) -> Line {
        let event = |id: u32| self.behaviour.event(id);
        let performed = |outcome: &Outcome| self.behaviour.effects(outcome.deed);
        let network = NodeId::default();
        let (node, input, effects) = match action {
            Action::Step(id) => {
                (self.node_of(id), Happening::Event(event(id)), performed(self.step(state, id)))
            }
            Action::Duplicate(id) => {
                (self.node_of(id), Happening::Duplicate(event(id)), performed(self.step(state, id)))
            }
            Action::StepThenCrash(id, point) => {
                let crash = self.crashes(state, id).get(usize::from(point));
                let effects = crash.map_or_else(Vec::new, performed);
                (self.node_of(id), Happening::Crash(event(id)), effects)
            }
            Action::Restart(number, kept) => {
                let node = NodeId::new(number).unwrap_or_default();
                let crash = self.restarts(self.cell(state, node)).get(usize::from(kept));
                (node, Happening::Restart, crash.map_or_else(Vec::new, performed))
            }
            Action::Lose(id) => (self.node_of(id), Happening::Lose(event(id)), Vec::new()),
            Action::Cut(side) => (network, Happening::Cut(NodeSet::from_bits(side.into())), Vec::new()),
            Action::Heal => (network, Happening::Heal, Vec::new()),
            Action::Tick => (network, Happening::Tick, Vec::new()),
        };
        Line { step, node, input, effects, state: String::new() }
    }

    /// The trace of actions that end in a violation of the property with this index, with its cause.
    pub(crate) fn counterexample(&self, index: usize, actions: &[Action]) -> Trace {
        if let Err(flaw) = self.rehearse(actions) {
            return flaw.trace(self);
        }
        let trace = self.trace(actions, self.claims()[index].name);
        let cause: Vec<_> = self.cause(index, actions).into_iter().chain(self.told_breaks(actions)).collect();
        if cause.is_empty() { trace } else { trace.because(&cause.join("\n")) }
    }

    /// `None` if the property is simply false.
    pub(crate) fn cause(&self, index: usize, actions: &[Action]) -> Option<String> {
        if self.claims()[index].about != About::Steps {
            let end = self.follow(actions)?;
            let nodes = self.tables.nodes.get(end.nodes);
            let panic = self.evaluate(index, nodes, &end.network).err();
            return panic
                .map(|panic| format!("the property {panic}"))
                .or_else(|| self.behaviour.why_false(index, nodes));
        }
        if self.settings.dead_is_dead == Some(index) {
            let end = self.follow(actions)?;
            let is_dead =
                |message: &u32| self.behaviour.is_dead(*message, self.cell(&end, self.node_of(*message)));
            let mut steps = end.network.iter().filter(is_dead).map(|message| self.step(&end, message));
            let step = self.told_step(steps.find(|step| !step.is_quiet)?);
            return Some(format!(
                "dead() is true of a message that still does something, or violates a property\n{step}"
            ));
        }
        let causes = match actions.split_last() {
            Some((last, before)) => &self.outcome(&self.follow(before)?, *last)?.causes,
            None => &self.beginning().as_ref().ok()?.causes,
        };
        causes.of(index).map(str::to_owned)
    }

    /// The state after these actions. `None` if one of them is not possible.
    pub(crate) fn follow(&self, actions: &[Action]) -> Option<State> {
        actions.iter().try_fold(self.initial(), |state, action| self.try_apply(&state, *action))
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
}
