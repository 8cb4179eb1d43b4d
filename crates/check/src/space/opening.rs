//! Crashes before the initial state.
//!
//! The *opening* is the first start of each node, followed by the [first](crate::Cluster::first) inputs. A prologue has no
//! faults, so with one, only the first inputs belong to it.
//!
//! Programs and stored traces rely on the initial state being the one after an opening without crashes. So a run with an
//! earlier crash begins with [`REWIND`], and then takes the steps of the opening one by one.

use althing::node::NodeId;

use crate::faults::crash_point::FIRST_START;
use crate::faults::network::{Faults, Network};
use crate::space::Space;
use crate::space::behaviour::{Life, Outcome};
use crate::space::state::{Action, State};
use crate::space::transition::Effect;

/// Leads from the initial state to the beginning of the opening.
pub(crate) const REWIND: Action = Action::Restart(0, u8::MAX);

pub(crate) struct Opening {
    /// The state before its first step.
    state: State,
    /// A node with its input, or with `None` for its first start.
    steps: Vec<(NodeId, Option<u32>)>,
}

impl Space {
    /// The opening, given the state before the first inputs. `None` if no crash can make a difference in it.
    pub(super) fn find_opening(&self, mut state: State, inputs: &[u32]) -> Option<Opening> {
        if !self.settings.has_crashes() {
            return None;
        }
        let mut nodes = *self.tables.nodes.get(state.nodes);
        let mut steps = Vec::new();
        let mut can_crash = !inputs.is_empty();
        if self.settings.prologue.is_empty() {
            let mut history = 0;
            for (node, cell) in self.nodes().iter().zip(&mut nodes.cells) {
                *cell = self.behaviour.unstarted(*cell);
                let start = self.uninterrupted(*cell, None);
                can_crash = can_crash || self.points(history, start).next().is_some();
                history = self.observed(history, start.deed);
                steps.push((node, None));
            }
            nodes.history = 0;
            state = state.but_network();
        }
        steps.extend(inputs.iter().map(|input| (self.node_of(*input), Some(*input))));
        nodes.opening = steps.len() as u32;
        can_crash.then(|| {
            let nodes = self.tables.nodes.intern(nodes);
            Opening { state: State { nodes, violated: 0, ..state }, steps }
        })
    }

    fn opening(&self) -> Option<&Opening> {
        self.beginning().as_ref().ok()?.opening.as_ref()
    }

    /// Whether this state stands for the initial one in a search: it may be renamed, or saturated.
    pub(crate) fn can_rewind(&self, state: &State) -> bool {
        let Ok(beginning) = self.beginning() else { return false };
        let key = |it: &State| (self.nodes_represented(it.nodes).0, it.left, it.budgets, it.cut);
        beginning.opening.is_some()
            && key(state) == key(&beginning.state)
            && (self.settings.network == Network::Monotone || state.network == beginning.state.network)
    }

    pub(super) fn rewind(&self, state: &State, effect: &mut Effect) -> Option<()> {
        let opening = &self.opening()?.state;
        effect.after = opening.but_network();
        state.network.words().for_each(|(word, bits)| effect.network.remove(word, bits));
        opening.network.words().for_each(|(word, bits)| effect.network.add(word, bits));
        Some(())
    }

    /// Adds the next step of the opening, and the crashes within it and before it.
    pub(super) fn enabled_in_opening(&self, state: &State, actions: &mut Vec<Action>) {
        let Some(Opening { steps, .. }) = self.opening() else { return };
        let left = self.opening_left(state) as usize;
        let (node, input) = steps[steps.len() - left];
        // Without a crash, the last step would only lead back to the initial state.
        let is_new = left > 1
            || state.left != self.settings.faults
            || state.left.crashes == Faults::ENDLESS
            || !self.stopped(self.cells(state)).is_empty();
        if is_new && !self.is_offline(state, node) {
            actions.push(input.map_or(Action::Restart(node.get() as u8, FIRST_START), Action::Step));
        }
        if let Some(input) = input.filter(|_| !self.is_offline(state, node)) {
            let step = self.step(state, input);
            // An input that has left no trace is given again, which is the same as a crash before it.
            self.each_crash(state, step, &mut |number| {
                let point = usize::from(number) % self.crashes(step).points;
                if self.behaviour.crash_points(step.deed).has_trace(point) {
                    actions.push(Action::StepThenCrash(input, number));
                }
            });
        }
        // The nodes start in order.
        let started = self.nodes().iter().filter(|other| input.is_some() || *other <= node);
        started.for_each(|node| self.restarts(state, node, actions));
    }

    pub(super) fn opening_left(&self, state: &State) -> u32 {
        self.tables.nodes.get(state.nodes).opening
    }

    /// Counts an outcome within the opening, unless it is only a crash or a restart.
    pub(super) fn advance_opening(&self, outcome: &Outcome, after: &mut State) {
        let mut nodes = *self.tables.nodes.get(after.nodes);
        let is_unstarted = |cell| self.behaviour.life(cell) == Life::Unstarted;
        // A start that panics leaves no node to go on with.
        if (outcome.stimulus.is_some() || is_unstarted(outcome.before)) && !is_unstarted(outcome.after) {
            nodes.opening -= 1;
        }

        // A node that has stopped never gets its first inputs, and the others must not wait for that.
        let stopped = self.stopped(&nodes.cells);
        let steps = self.opening().map_or_default(|opening| &opening.steps[..]);
        let left = &steps[steps.len() - nodes.opening as usize..];
        nodes.opening -= left.iter().take_while(|(node, _)| stopped.contains(*node)).count() as u32;

        after.nodes = self.tables.nodes.intern(nodes);
    }
}
