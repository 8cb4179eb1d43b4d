//! Deferral: the reduction for networks that count their messages.
//!
//! A node *ignores* a message if its step changes nothing, emits only notes, violates nothing and leaves the history as it
//! is. Such a delivery only shortens the network, and with `n` ignored messages the full search has up to 2ⁿ states for the
//! same nodes. Deferral puts those deliveries off. It never assumes that an ignored message will stay ignored.
//!
//! It reaches the same combinations of nodes and history as the full search, and shows the same stimuli to the same cells. So
//! it decides what `search/reduced` decides, and likewise leaves the shortest counterexample and missing witnesses that read
//! the network to the full search. If the history turns out to notice a deferred step, the full search does everything.
//!
//! # Messages that arrive in any order
//!
//! The search skips three kinds of action: ignored deliveries, losses and partitions.
//!
//! *Strike those actions out of a run, and what remains is a run too.* After each of its actions, it has the same nodes,
//! history and budgets as the original, no cut, at least as many faults left, and at least as many copies of each message.
//! That holds by induction: no action needs a message to be absent, a step depends only on its cell and its stimulus, and
//! the limit on copies keeps the order of two counts. The ignored steps are still computed and judged, to find out that they
//! are ignored, and the crashes within them stay.
//!
//! # Ordered links
//!
//! An ignored message cannot just stay, because it would block those behind it. So it becomes *optional*: it may have
//! arrived already. A [`Bundle`] stands for a set of states, its *members*, each of which lacks any number of the oldest
//! optional messages of each link. Faults rearrange links, so this begins when no fault is left or pending. If few messages
//! are ignored, it can visit more states than the full search.
//!
//! *Each member is reachable.* Deliver every message that it lacks at the moment when that became optional. It was ignored
//! then, and all older ones of its link were gone. This changes nothing but that link, which only has more room. So the
//! choices for different links don't depend on each other. `run.rs` builds this run.
//!
//! *Each successor of a member is a member.* An ignored delivery stays within the bundle, because every ignored message that
//! can be first is optional. Any other action is a [`Move`], which keeps exactly the members that can take it: those in which
//! its message is first, and whose links have room for what it sends. Both conditions only narrow the choice in single links.

mod bundle;
mod inbox;
mod run;
mod stations;

use std::hash::BuildHasher;
use std::sync::atomic::{AtomicBool, Ordering};

use foldhash::quality::FixedState;

use crate::base::claim::Claim;
use crate::base::graph::{BATCH, Graph, Successors};
use crate::base::intern::Interner;
use crate::faults::network::Network;
use crate::space::Space;
use crate::space::messages::numbers;
use crate::space::state::{Action, State};
use bundle::Bundle;
use stations::Stations;

/// A space with deferral.
pub(crate) struct Deferral<'a> {
    space: &'a Space,
    stations: Stations<'a>,
    /// States without their nodes and networks.
    reserves: Interner<State>,
    is_observed: AtomicBool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Vertex {
    /// A state in which a fault can still change the network, or messages can be dropped as dead.
    Single(Box<State>),
    Bundle(Bundle),
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Move {
    /// An action that takes nothing from an inbox.
    Plain(Action),
    /// A node, and the place in its inbox of the message that arrives.
    Deliver(u8, u32),
    /// All messages are optional, and have arrived. Only this member can be a deadlock.
    Drain,
}

impl Space {
    pub(crate) fn can_defer(&self) -> bool {
        let settings = &self.settings;
        match settings.network {
            Network::Monotone => false,
            Network::InFlight if self.is_ordered() => settings.dead_is_dead.is_none(),
            // A deadlock needs an empty network, so more messages would hide it.
            Network::InFlight => settings.of_rest == 0 || !settings.keeps_messages(),
        }
    }
}

impl<'a> Deferral<'a> {
    pub(crate) fn new(space: &'a Space) -> Self {
        Self {
            space,
            stations: Stations::new(space),
            reserves: Interner::new(),
            is_observed: AtomicBool::new(false),
        }
    }

    /// Whether the history has noticed a deferred step. Then nothing that was found can be trusted.
    pub(crate) fn is_observed(&self) -> bool {
        self.is_observed.load(Ordering::Relaxed)
    }

    fn confirm_unobserved(&self, history: u32, deeds: &[u32]) {
        if self.space.settings.has_history
            && deeds.iter().any(|deed| self.space.observed(history, *deed) != history)
        {
            self.is_observed.store(true, Ordering::Relaxed);
        }
    }

    fn vertex(&self, state: State) -> Vertex {
        self.bundle(&state).map_or_else(|| Vertex::Single(state.into()), Vertex::Bundle)
    }

    /// Passes each possible move to `add`, with the vertex after it, which has yet to be [numbered](Self::numbered).
    #[inline]
    fn successors(&self, vertex: &Vertex, actions: &mut Vec<Action>, mut add: impl FnMut(Move, Vertex)) {
        match vertex {
            Vertex::Bundle(bundle) => {
                self.moves(bundle, actions, |step, next| add(step, Vertex::Bundle(next)))
            }
            Vertex::Single(state) => {
                self.space.enabled_with_room(state, actions);
                for action in
                    actions.drain(..).filter(|it| self.space.is_ordered() || !self.skips(state, *it))
                {
                    if let Some(next) = self.space.next(state, &action) {
                        add(Move::Plain(action), self.vertex(next));
                    }
                }
            }
        }
    }

    /// Whether an action only takes something from an unordered network.
    fn skips(&self, state: &State, action: Action) -> bool {
        match action {
            Action::Step(id) | Action::Duplicate(id) => {
                let step = self.space.step(state, id);
                let history = self.space.history(state);
                state.network.contains(id)
                    && step.is_quiet
                    && self.space.observed(history, step.deed) == history
            }
            Action::Lose(_) | Action::Cut(_) => true,
            Action::StepThenCrash(..) | Action::Restart(..) | Action::Heal | Action::Tick => false,
        }
    }

    /// Gives the nodes their number. Most successors have been seen before, and need none.
    fn numbered(&self, mut vertex: Vertex) -> Vertex {
        if let Vertex::Bundle(bundle) = &mut vertex {
            self.number_nodes(bundle);
        }
        vertex
    }
}

impl Graph for Deferral<'_> {
    type State = Vertex;
    type Action = Move;

    fn initial(&self) -> Vec<Vertex> {
        vec![self.vertex(self.space.initial())]
    }

    fn actions(&self, vertex: &Vertex, moves: &mut Vec<Move>) {
        self.successors(vertex, &mut Vec::new(), |step, _| moves.push(step));
    }

    fn next(&self, vertex: &Vertex, wanted: &Move) -> Option<Vertex> {
        let mut found = None;
        self.successors(vertex, &mut Vec::new(), |step, next| {
            if step == *wanted {
                found = Some(self.numbered(next));
            }
        });
        found
    }

    fn claims(&self) -> Vec<Claim> {
        self.space.claims().to_vec()
    }

    /// Judges the member with the most messages. Its network is built only if a property may look at it.
    fn decide(&self, vertex: &Vertex, asked: u64) -> u64 {
        let space = self.space;
        let bundle = match vertex {
            Vertex::Single(state) => return space.judge(state, asked),
            Vertex::Bundle(bundle) => bundle,
        };
        let state = self.without_network(bundle);
        let may_be_true = |index: u32| {
            let has_read = || space.behaviour.has_read_network(index as usize);
            let nodes = space.tables.nodes.get(state.nodes);
            has_read() || space.evaluate(index as usize, nodes, &state.network) != Ok(false) || has_read()
        };
        if space.judge(&state, asked & !space.witnesses()) == 0
            && !numbers(0, asked & space.witnesses()).any(may_be_true)
        {
            return 0;
        }
        space.judge(&State { network: self.network(bundle), ..state }, asked)
    }

    #[inline]
    fn fingerprint(&self, vertex: &Vertex) -> u64 {
        match vertex {
            Vertex::Single(state) => FixedState::default().hash_one(state),
            Vertex::Bundle(bundle) => bundle.fingerprint(),
        }
    }

    fn expand(&self, vertices: &[Vertex], successors: &mut impl Successors<Vertex>) {
        let mut actions = Vec::new();
        let mut fingerprints = Vec::new();
        let mut batch = Vec::new();
        for (from, vertex) in vertices.iter().enumerate() {
            let first = batch.len();
            self.successors(vertex, &mut actions, |_, next| {
                batch.push((from as u32, (batch.len() - first) as u32, next))
            });
            if batch.len() >= BATCH / 2 || from + 1 == vertices.len() {
                fingerprints.extend(batch.iter().map(|(.., next)| self.fingerprint(next)));
                successors.offer(&fingerprints, |i| {
                    (batch[i].0 as usize, batch[i].1, self.numbered(batch[i].2.clone()))
                });
                fingerprints.clear();
                batch.clear();
            }
        }
    }
}
