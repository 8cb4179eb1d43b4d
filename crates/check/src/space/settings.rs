//! Plain data that a cluster declares and a search needs.

use std::collections::BTreeMap;
use std::sync::Arc;

use althing::node::NodeId;

use crate::base::claim::{Claim, How};
use crate::faults::budget::Budgets;
use crate::faults::down::DownSets;
use crate::faults::network::{Faults, Network};
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::digests::Digests;

/// Everything about a cluster that can be said without the types of its machine.
#[derive(Clone)]
pub(crate) struct Settings {
    /// How many nodes there are.
    pub(crate) nodes: usize,
    pub(crate) network: Network,
    pub(crate) faults: Faults,
    /// How many copies of one message can be in flight. Always 1 with [`Network::Monotone`].
    pub(crate) copies: u8,
    /// The same once faults have ended.
    pub(crate) fair_copies: u8,
    /// Whether the user has stated no limit on copies. Searches then [choose their own](crate::verify::copies).
    pub(crate) raises_copies: bool,
    /// How many messages a link holds. `None` unless links are ordered.
    pub(crate) link_capacity: Option<u8>,
    /// Whether nodes are told of broken connections. [`Faults::losses`] then counts the breaks.
    pub(crate) has_breaks: bool,
    /// Whether the machines are stateright's actors, whose messages stay in the network when they crash.
    pub(crate) has_actors: bool,
    /// The names of the bounds on states and messages.
    pub(crate) bounds: Vec<&'static str>,
    /// Whether the user has declared [`Liveness::expires`](crate::Liveness::expires).
    pub(crate) has_expires: bool,
    /// Calls that contradict each other.
    pub(crate) conflict: Option<&'static str>,
    /// Whether some nodes may be unable to crash.
    pub(crate) spares_nodes: bool,
    pub(crate) has_choices: bool,
    /// Whether a history or a specification observes the steps.
    pub(crate) has_history: bool,
    /// Whether the user's history can store something.
    pub(crate) remembers: bool,
    /// Whether a write behind is a mistake of the declaration, because that does not say who acknowledges it.
    pub(crate) needs_acknowledges: bool,
    /// Bit `i`: property `i` speaks only of a cluster at rest.
    pub(crate) of_rest: u64,
    /// How many inputs the application may give.
    pub(crate) inputs: usize,
    /// The nodes that get the first inputs, and those of the events of the prologue.
    pub(crate) first: Vec<NodeId>,
    pub(crate) prologue: Vec<NodeId>,
    /// Whether the messages of the prologue stay in the network.
    pub(crate) repeats_prologue: bool,
    pub(crate) has_environment: bool,
    pub(crate) has_notes: bool,
    pub(crate) budgets: Budgets,
    /// How many budgets were declared.
    pub(crate) budget_count: usize,
    /// The names of the last of them.
    pub(crate) budget_names: Vec<&'static str>,
    /// Whether any event spends a budget.
    pub(crate) has_budgets: bool,
    /// Which budget a crash of a node spends.
    pub(crate) crash_spends: fn(NodeId) -> Option<usize>,
    /// The index of the property `DeadIsDead`. `None` if no message is ever dropped as dead.
    pub(crate) dead_is_dead: Option<usize>,
    /// Whether time passes.
    pub(crate) is_timed: bool,
    /// Whether states that differ only in the names of the nodes count as one.
    pub(crate) is_symmetric: bool,
    /// See [`Cluster::symmetry_tests`](crate::Cluster::symmetry_tests).
    pub(crate) symmetry_tests: u64,
    /// See [`Space::shortest_within`](crate::Space::shortest_within).
    pub(crate) shortest_within: usize,
    /// The name that was given to [`Space::only`](crate::Space::only).
    pub(crate) only: Option<String>,
    /// `None` unless the machines are digests of [foreign](crate::foreign) nodes.
    pub(crate) digests: Option<Arc<dyn Digests>>,
    /// Whether the machines are foreign nodes that every event changes, because they are identified by their pasts.
    pub(crate) is_by_past: bool,
    /// Calls that have replaced what an earlier one declared.
    pub(crate) replaced: Vec<Caveat>,
    pub(crate) transitions: Vec<&'static str>,
    pub(crate) claims: Vec<Claim>,
    /// What must be reached once faults have ended.
    pub(crate) goals: Vec<(&'static str, How)>,
    /// The nodes that may be down from then on.
    pub(crate) down: DownSets,
    /// Those of them that can [stop](super::stops) at any earlier moment too.
    pub(crate) stops: DownSets,
    /// See [`Cluster::fair_steps`](crate::Cluster::fair_steps).
    pub(crate) fair_steps: usize,
    /// Whether a search of the goals accepts a cycle only if random timeouts don't end it, as in a hunt.
    pub(crate) breaks_ties: bool,
    pub(crate) sentences: Sentences,
    /// The arguments of [`Model::omits`](crate::Model::omits).
    pub(crate) omitted: Vec<CaveatKind>,
}

/// What properties mean, by their names: see [`Model::explains`](crate::Model::explains).
pub(crate) type Sentences = Arc<BTreeMap<&'static str, &'static str>>;

impl Settings {
    /// Whether nodes can crash, with or without a restart.
    pub(crate) fn has_crashes(&self) -> bool {
        self.faults.crashes > 0 || !self.stops.is_empty()
    }

    /// Whether the network counts equal messages.
    pub(crate) fn counts_copies(&self) -> bool {
        self.network == Network::InFlight && self.link_capacity.is_none()
    }

    /// The same settings, as if the user had stated this limit on equal messages.
    pub(crate) fn with_copies(&self, limit: u8) -> Self {
        let copies = if self.counts_copies() { limit } else { 1 };
        Self { copies, fair_copies: limit, raises_copies: false, ..self.clone() }
    }

    /// Whether some messages are sure to arrive, because the network cannot lose them all.
    pub(crate) fn keeps_messages(&self) -> bool {
        self.network == Network::InFlight && (self.faults.losses != Faults::ENDLESS || self.has_breaks)
    }
}
