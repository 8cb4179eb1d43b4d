//! Properties of a cluster, and what they can look at.

use std::ops::Deref;
use std::sync::atomic::{AtomicBool, Ordering};

use althing::machine::{Event, Machine};
use althing::node::{NodeId, NodeSet};
use althing::observe::{History, Step};

use crate::base::claim::About;
use crate::base::panics::catch;
use crate::declare::recover::Recovers;
use crate::declare::values::Values;
use crate::faults::cell::{Cell, Stimulus};
use crate::space::behaviour::Life;
use crate::space::live::Transit;
use crate::space::messages::Messages;
use crate::space::state::Nodes;

pub(crate) enum Condition<M: Machine, H: History<M>> {
    /// Always checked: see [`Cluster::new`](crate::Cluster::new).
    Contract,
    /// A message that was dropped as dead would change nothing on arrival.
    DeadIsDead,
    Step(Box<dyn Fn(&Step<'_, M>) -> bool + Send + Sync>),
    Node(Box<dyn Fn(&Cell<M>) -> bool + Send + Sync>),
    Always(Box<dyn Fn(&View<'_, M, H>) -> bool + Send + Sync>),
    /// It must be true of a cluster that has come to rest.
    DoneAtRest(Box<dyn Fn(&View<'_, M, H>) -> bool + Send + Sync>),
    /// The witness of `DoneAtRest`.
    AtRest,
    Linearizable,
    /// The witness of `Linearizable`.
    Answered,
    Recoverable(Box<dyn Recovers<M>>),
    Sometimes(Box<dyn Fn(&Scene<'_, M, H>) -> bool + Send + Sync>),
}

/// A [`Condition`] without the user's function.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PropertyKind {
    Contract,
    DeadIsDead,
    Step,
    Node,
    Always,
    DoneAtRest,
    AtRest,
    Linearizable,
    Answered,
    Recoverable,
    Sometimes,
}

impl<M: Machine, H: History<M>> Condition<M, H> {
    pub(crate) fn kind(&self) -> PropertyKind {
        match self {
            Self::Contract => PropertyKind::Contract,
            Self::DeadIsDead => PropertyKind::DeadIsDead,
            Self::Step(_) => PropertyKind::Step,
            Self::Node(_) => PropertyKind::Node,
            Self::Always(_) => PropertyKind::Always,
            Self::DoneAtRest(_) => PropertyKind::DoneAtRest,
            Self::AtRest => PropertyKind::AtRest,
            Self::Linearizable => PropertyKind::Linearizable,
            Self::Answered => PropertyKind::Answered,
            Self::Recoverable(_) => PropertyKind::Recoverable,
            Self::Sometimes(_) => PropertyKind::Sometimes,
        }
    }
}

impl PropertyKind {
    pub(crate) fn about(self) -> About {
        match self {
            Self::Contract | Self::DeadIsDead | Self::Step | Self::Node => About::Steps,
            Self::Always | Self::DoneAtRest | Self::Linearizable => About::States,
            Self::Recoverable => About::Recovery,
            Self::Sometimes | Self::AtRest | Self::Answered => About::Witness,
        }
    }
}

/// What an invariant can look at: the nodes, and the history.
pub struct View<'a, M: Machine, H: History<M>> {
    cells: Cells<'a, M>,
    history: &'a H,
    stopped: Stopped,
    /// The stopped nodes that the view leaves out.
    hidden: NodeSet,
    /// Set when someone looks at the nodes.
    has_looked: Option<&'a AtomicBool>,
}

/// The nodes that are down for good.
#[derive(Clone, Copy, Default)]
pub(crate) struct Stopped {
    pub(crate) all: NodeSet,
    within_step: NodeSet,
}

impl Stopped {
    pub(crate) fn set(&mut self, node: NodeId, life: Life) {
        let set = |nodes: NodeSet, is_in| if is_in { nodes.with(node) } else { nodes.without(node) };
        self.all = set(self.all, life.is_stopped());
        self.within_step = set(self.within_step, life == Life::Stopped { within_step: true });
    }
}

/// Where the nodes are.
enum Cells<'a, M: Machine> {
    /// Among all values that were found in an exploration.
    Explored(&'a Values, Nodes),
    /// In an audit, or in a live run.
    Running(&'a [Cell<M>]),
}

impl<M: Machine> Clone for Cells<'_, M> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<M: Machine> Copy for Cells<'_, M> {}

impl<'a, M: Machine> Cells<'a, M> {
    fn count(self) -> usize {
        match self {
            Self::Explored(values, _) => values.nodes(),
            Self::Running(cells) => cells.len(),
        }
    }

    fn get(self, place: usize) -> &'a Cell<M> {
        match self {
            Self::Explored(values, nodes) => values.cells.get(nodes.cells[place]).typed(),
            Self::Running(cells) => &cells[place],
        }
    }
}

impl<'a, M: Machine, H: History<M>> View<'a, M, H> {
    pub(crate) fn new(values: &'a Values, nodes: Nodes, stopped: Stopped) -> Self {
        Self {
            cells: Cells::Explored(values, nodes),
            history: values.histories.get(nodes.history).history.get(),
            stopped,
            hidden: NodeSet::EMPTY,
            has_looked: None,
        }
    }

    pub(crate) fn of_running(cells: &'a [Cell<M>], history: &'a H, stopped: Stopped) -> Self {
        Self { cells: Cells::Running(cells), history, stopped, hidden: NodeSet::EMPTY, has_looked: None }
    }

    pub(crate) fn without_stopped(&self) -> Self {
        Self { hidden: self.stopped.all, ..*self }
    }

    /// Whether an invariant is true of all nodes, or without some of those that have stopped within a step.
    ///
    /// Such a node shows the machine after the step, although some effects are missing. So it may seem to have decided without
    /// an output, which no real observer could see. The same machine is judged strictly if the node stops after that step.
    pub(crate) fn satisfies(&self, holds: &dyn Fn(&Self) -> bool) -> bool {
        holds(self) || is_true_of_subset(self.stopped.within_step, &|hidden| holds(&Self { hidden, ..*self }))
    }

    /// The same, but it sets this flag when someone looks at the nodes.
    pub(crate) fn watched(self, has_looked: &'a AtomicBool) -> Self {
        Self { has_looked: Some(has_looked), ..self }
    }

    /// The nodes, each with its machine, disk and timers.
    pub fn cells(&self) -> impl Iterator<Item = &'a Cell<M>> + Clone + use<'a, M, H> {
        raise(self.has_looked);
        let Self { cells, hidden, .. } = *self;
        (0..cells.count()).map(move |place| cells.get(place)).filter(move |cell| !hidden.contains(cell.node))
    }

    /// The machines of the nodes that have not [stopped](crate::Cluster::may_stay_down), in the order of the nodes.
    pub fn running(&self) -> impl Iterator<Item = &'a M> + Clone + use<'a, M, H> {
        self.without_stopped().machines()
    }

    /// The machines, each with the name of its node.
    pub fn nodes(&self) -> impl Iterator<Item = (NodeId, &'a M)> + Clone + use<'a, M, H> {
        self.cells().map(|cell| (cell.node, &cell.machine))
    }

    /// The machines, in the order of the nodes.
    pub fn machines(&self) -> impl Iterator<Item = &'a M> + Clone + use<'a, M, H> {
        self.cells().map(|cell| &cell.machine)
    }

    /// What the [`History`] remembers of earlier steps.
    pub fn history(&self) -> &'a H {
        self.history
    }
}

/// What a `sometimes` property can look at: everything in a [`View`], and the network.
///
/// Invariants cannot look at the network, because its contents depend on how it is modelled. A message
/// that can change nothing any more may be gone, and one that was lost may still be there. To state an
/// invariant about messages, use [`each_step`](crate::Cluster::each_step), which sees the steps that
/// send them, or a [`History`].
pub struct Scene<'a, M: Machine, H: History<M>> {
    view: View<'a, M, H>,
    values: &'a Values,
    network: InTransit<'a>,
    /// Set when someone looks at the network.
    has_looked: Option<&'a AtomicBool>,
}

/// The messages in the network, by number.
#[derive(Clone, Copy)]
pub(crate) enum InTransit<'a> {
    /// Those of a [`State`](crate::State).
    Set(&'a Messages),
    /// Those of a live run.
    List(&'a Transit),
}

impl<'a> InTransit<'a> {
    pub(crate) fn iter(self) -> impl Iterator<Item = u32> + 'a {
        let (set, list) = match self {
            Self::Set(set) => (Some(set), None),
            Self::List(list) => (None, Some(list)),
        };
        set.into_iter().flat_map(Messages::iter).chain(list.into_iter().flat_map(Transit::messages))
    }
}

impl<'a, M: Machine, H: History<M>> Scene<'a, M, H> {
    pub(crate) fn new(view: View<'a, M, H>, values: &'a Values, network: InTransit<'a>) -> Self {
        Self { view, values, network, has_looked: None }
    }

    /// The same, but it sets this flag when someone looks at the network.
    pub(crate) fn watched(self, has_looked: &'a AtomicBool) -> Self {
        Self { has_looked: Some(has_looked), ..self }
    }

    /// The messages in the network, each with its receiver.
    pub fn network(&self) -> impl Iterator<Item = &'a Stimulus<M>> + use<'a, M, H> {
        raise(self.has_looked);
        let values = self.values;
        self.network.iter().map(|message| values.stimuli.get(message).typed())
    }

    /// The messages in the network, without their senders and receivers.
    pub fn messages(&self) -> impl Iterator<Item = &'a M::Message> + use<'a, M, H> {
        self.network().filter_map(|stimulus| match &stimulus.event {
            Event::Message { message, .. } => Some(message),
            Event::Timer(_) | Event::Input(_) => None,
        })
    }
}

impl<'a, M: Machine, H: History<M>> Deref for Scene<'a, M, H> {
    type Target = View<'a, M, H>;

    fn deref(&self) -> &View<'a, M, H> {
        &self.view
    }
}

/// Whether `holds` is true of a non-empty subset of these nodes. It may panic if it looks for a node that the subset hides.
fn is_true_of_subset(nodes: NodeSet, holds: &dyn Fn(NodeSet) -> bool) -> bool {
    let all = nodes.bits();
    let subsets = std::iter::successors(Some(all), |bits| Some(bits.checked_sub(1)? & all));
    subsets.take_while(|bits| *bits != 0).any(|bits| catch(|| holds(NodeSet::from_bits(bits))) == Ok(true))
}

/// Loads before it stores, to avoid contention on the flag's cache line.
fn raise(flag: Option<&AtomicBool>) {
    if let Some(flag) = flag.filter(|flag| !flag.load(Ordering::Relaxed)) {
        flag.store(true, Ordering::Relaxed);
    }
}
