//! Turns the actions of a search into traces.

pub(crate) mod narrate;
pub(crate) mod shrink;

use std::collections::BTreeSet;

use althing::node::{NodeId, NodeSet};

use crate::base::claim::About;
use crate::space::Space;
use crate::space::flaw::Flaw;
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
        let type_name = |state: &State, node| self.behaviour.type_name(self.cell(state, node));
        let mut roles: Vec<_> = self.nodes().iter().map(|node| type_name(&state, node)).collect();
        // A name that all nodes share is no role, and nor is one that changes.
        if roles.iter().all(|role| *role == roles[0]) {
            roles.fill(None);
        }
        let mut lines = Vec::new();
        let mut windows = BTreeSet::new();
        for (step, action) in (1..).zip(actions) {
            let Some(next) = self.apply(&state, *action) else { break };
            let mut line = line(self, step, &state, *action);
            let description = match action {
                Action::Lose(_) | Action::Cut(_) | Action::Heal | Action::Tick => String::new(),
                Action::Step(_) | Action::Duplicate(_) | Action::StepThenCrash(..) | Action::Restart(..) => {
                    self.behaviour.describe(self.cell(&next, line.node))
                }
            };
            line.state = description + &line.state + &narrate::remarks(self, &state, *action, &mut windows);
            line.state += &narrate::history_change(self, &state, &next);
            roles[line.node.index()].take_if(|role| type_name(&next, line.node).as_ref() != Some(role));
            lines.push(line);
            state = next;
        }
        let trace = Trace { property: property.to_owned(), nodes: self.nodes(), initial, lines, cycle: None };
        let trace = trace.with_roles(&roles);
        match self.settings.sentences.get(property) {
            Some(sentence) => trace.prefaced(&format!("{property} requires"), sentence),
            None => trace,
        }
    }

    /// The trace of an endless run: the actions in `before`, and then those in `cycle` for ever.
    ///
    /// # Panics
    /// If the cycle is empty.
    pub fn lasso(&self, before: &[Action], cycle: &[Action], property: &str) -> Trace {
        assert!(!cycle.is_empty(), "a cycle has at least one action");
        Trace { cycle: Some(before.len()), ..self.trace(&[before, cycle].concat(), property) }
    }
}

/// The line for an action, with its caption but without the description of the node after it.
pub(crate) fn line(space: &Space, step: u64, state: &State, action: Action) -> Line {
    let of_event = |happening: fn(Event) -> Happening| {
        let stimulus = action.stimulus().unwrap_or_default();
        (space.node_of(stimulus), happening(space.behaviour.event(stimulus)))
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
    let effects = space.outcome(state, action).map_or_else(Vec::new, |it| space.behaviour.effects(it.deed));
    let state = narrate::caption(space, state, action)
        .map_or_else(String::new, |caption| format!("{CAPTION}{caption}"));
    Line { step, node, input, effects, state }
}

/// The trace of actions that end in a violation of the property with this index, with its cause.
pub(crate) fn counterexample(space: &Space, index: usize, actions: &[Action]) -> Trace {
    if let Err(found) = space.rehearse(actions) {
        return flaw(space, &found);
    }
    let trace = space.trace(actions, space.claims()[index].name);
    let cause: Vec<_> = cause(space, index, actions).into_iter().chain(space.told_breaks(actions)).collect();
    if cause.is_empty() { trace } else { trace.because(&cause.join("\n")) }
}

/// `None` if the property is simply false.
pub(crate) fn cause(space: &Space, index: usize, actions: &[Action]) -> Option<String> {
    if space.claims()[index].about != About::Steps {
        let end = space.follow(actions)?;
        let nodes = space.tables.nodes.get(end.nodes);
        let panic = space.evaluate(index, nodes, &end.network).err();
        return panic
            .map(|panic| format!("the property {panic}"))
            .or_else(|| space.behaviour.why_false(index, nodes));
    }
    if space.settings.dead_is_dead == Some(index) {
        let end = space.follow(actions)?;
        let is_dead =
            |message: &u32| space.behaviour.is_dead(*message, space.cell(&end, space.node_of(*message)));
        let mut steps = end.network.iter().filter(is_dead).map(|message| space.step(&end, message));
        let step = space.told_step(steps.find(|step| !step.is_quiet)?);
        return Some(format!(
            "dead() is true of a message that still does something, or violates a property\n{step}"
        ));
    }
    let causes = match actions.split_last() {
        Some((last, before)) => &space.outcome(&space.follow(before)?, *last)?.causes,
        None => &space.beginning().as_ref().ok()?.causes,
    };
    causes.of(index).map(str::to_owned)
}

/// The trace that shows a flaw.
pub(crate) fn flaw(space: &Space, flaw: &Flaw) -> Trace {
    let trace = if space.tables.beginning.get().is_some_and(Result::is_ok) {
        space.trace(&flaw.actions, flaw.property)
    } else {
        let (property, nodes) = (flaw.property.to_owned(), space.nodes());
        let initial = vec![String::new(); nodes.len().into()];
        Trace { property, nodes, initial, lines: Vec::new(), cycle: None }
    };
    trace.because(&flaw.cause)
}
