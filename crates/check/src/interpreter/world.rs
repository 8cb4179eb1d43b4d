//! Explores a declared cluster, with access to its machines.

use std::marker::PhantomData;
use std::ops::Deref;
use std::sync::Arc;

use althing::machine::{Event, Machine};
use althing::observe::History;

use crate::base::erased::Erased;
use crate::base::limits::Limits;
use crate::declare::cluster::Cluster;
use crate::declare::erased::{AnyCell, AnyStimulus};
use crate::declare::property::{InTransit, Scene, View};
use crate::faults::cell::{Cell, Stimulus};
use crate::interpreter::Interpreter;
use crate::space::Space;
use crate::space::state::{Action, State};
use crate::verify::findings::Findings;
use crate::walk::Hunt;

/// Explores the cluster.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// The states of the cluster, ready to explore. A [`Space`] is the same type for every machine.
    pub fn into_space(self) -> Space {
        self.interpreter().space()
    }

    /// The states of the cluster, ready to explore step by step, with access to the machines in them.
    pub fn world(self) -> World<M, H> {
        let interpreter = self.interpreter();
        World { space: interpreter.clone().space(), interpreter, types: PhantomData }
    }

    /// Looks for a counterexample within a time limit, without bounds to guess: see [`Space::hunt`].
    pub fn hunt(self, limits: &Limits) -> Hunt {
        self.into_space().hunt(limits)
    }

    /// Reports which properties hold in every reachable state, and which goals are reached: see [`Space::verify`].
    pub fn verify(self, limits: &Limits) -> Findings {
        self.into_space().verify(limits)
    }

    fn interpreter(self) -> Arc<Interpreter> {
        let Self { options, typed } = self.with_witness_of_rest();
        Interpreter::of(options, Arc::new(*typed))
    }
}

/// The states of a cluster, with access to the machines in them.
///
/// A [`Space`] knows machines only by number; a `World` shows you the values behind the numbers. It
/// dereferences to its space, where you find the other methods.
pub struct World<M: Machine, H: History<M> = ()> {
    interpreter: Arc<Interpreter>,
    space: Space,
    /// Invariant, because a subtype could not be downcast from the same erased values.
    types: PhantomData<fn(M, H) -> (M, H)>,
}

impl<M: Machine, H: History<M>> World<M, H> {
    /// The space alone, which does not depend on the type of the machine.
    pub fn into_space(self) -> Space {
        self.space
    }

    /// The machines, disks, messages and history of a state.
    pub fn view<'a>(&'a self, state: &'a State) -> Scene<'a, M, H> {
        let nodes = self.space.tables.nodes.get(state.nodes);
        let values = &self.interpreter.values;
        Scene::new(
            View::new(values, *nodes, self.interpreter.stopped(nodes)),
            values,
            InTransit::Set(&state.network),
        )
    }

    /// Builds a state from its parts. Its faults and budgets are those of the initial state.
    pub fn state(&self, cells: &[Cell<M>], network: Vec<Stimulus<M>>, history: H) -> State {
        let nodes =
            self.interpreter.intern(cells.iter().cloned().map(AnyCell::new).collect(), Erased::new(history));
        let stimuli = &self.interpreter.values.stimuli;
        State {
            nodes: self.space.tables.nodes.intern(nodes),
            network: network
                .into_iter()
                .map(|Stimulus { node, event }| stimuli.intern(AnyStimulus::new(node, event)))
                .collect(),
            violated: 0,
            cut: 0,
            ..self.space.initial()
        }
    }

    /// The message, timer or input of this action, and the node that it is for. A lost message counts
    /// too.
    pub fn stimulus(&self, action: Action) -> Option<&Stimulus<M>> {
        action.stimulus().map(|stimulus| self.interpreter.values.stimuli.get(stimulus).typed())
    }

    /// The message, timer or input of this action.
    pub fn event(&self, action: Action) -> Option<&Event<M>> {
        self.stimulus(action).map(|stimulus| &stimulus.event)
    }
}

impl<M: Machine, H: History<M>> Deref for World<M, H> {
    type Target = Space;

    fn deref(&self) -> &Space {
        &self.space
    }
}
