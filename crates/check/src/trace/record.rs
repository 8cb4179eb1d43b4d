//! Turns the actions of a search into traces.

use std::collections::BTreeSet;

use althing::node::{NodeId, NodeSet};

use crate::claim::About;
use crate::space::Space;
use crate::space::opening::REWIND;
use crate::space::state::{Action, State};
use crate::trace::annotation::CAPTION;
use crate::trace::{Event, Happening, Line, Trace};

impl Space {
    /// The trace of these actions, from the initial state.
    pub fn trace(&self, actions: &[Action], property: &str) -> Trace {
        let mut state = self.initial();
        let rewound = actions.first().filter(|it| **it == REWIND).and_then(|it| self.apply(&state, *it));
        let cells = &self.cells(rewound.as_ref().unwrap_or(&state))[..self.settings.nodes];
        let initial = cells.iter().map(|cell| self.behaviour.describe(*cell)).collect();
        let mut lines = Vec::new();
        let mut windows = BTreeSet::new();
        for (step, action) in (1..).zip(actions) {
            let Some(next) = self.apply(&state, *action) else { break };
            let mut line = self.line(step, &state, *action);
            let description = match action {
                Action::Lose(_) | Action::Cut(_) | Action::Heal | Action::Tick => String::new(),
                Action::Step(_) | Action::Duplicate(_) | Action::StepThenCrash(..) | Action::Restart(..) => {
                    self.behaviour.describe(self.cell(&next, line.node))
                }
            };
            line.state = description + &line.state + &self.remarks(&state, *action, &mut windows);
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

    /// The line for an action, with its caption but without the description of the node after it.
    pub(crate) fn line(&self, step: u64, state: &State, action: Action) -> Line {
        let of_event = |happening: fn(Event) -> Happening| {
            let stimulus = action.stimulus().unwrap_or_default();
            (self.node_of(stimulus), happening(self.behaviour.event(stimulus)))
        };
        let network = NodeId::default();
        let (node, input) = match action {
            Action::Step(_) => of_event(Happening::Event),
            Action::Duplicate(_) => of_event(Happening::Duplicate),
            Action::StepThenCrash(..) => of_event(Happening::Crash),
            Action::Restart(node, _) => (NodeId::new(node).unwrap_or_default(), Happening::Restart),
            Action::Lose(_) => of_event(Happening::Lose),
            Action::Cut(side) => (network, Happening::Cut(NodeSet::from_bits(side.into()))),
            Action::Heal => (network, Happening::Heal),
            Action::Tick => (network, Happening::Tick),
        };
        let effects = self.outcome(state, action).map_or_else(Vec::new, |it| self.behaviour.effects(it.deed));
        let state =
            self.caption(state, action).map_or_else(String::new, |caption| format!("{CAPTION}{caption}"));
        Line { step, node, input, effects, state }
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
