//! The part of a declaration that does not depend on the type of the machine.

use std::sync::Arc;

use althing::node::{NodeId, NodeSet};

use crate::base::claim::{COMES_TO_REST, Claim, How};
use crate::base::graph::MAX_PROPERTIES;
use crate::declare::calls::Calls;
use crate::declare::erased::{AnyStimulus, Renamer};
use crate::declare::property::PropertyKind;
use crate::faults::budget::{Budgets, MOST_BUDGETS};
use crate::faults::down::DownSets;
use crate::faults::network::{Faults, MAX_COPIES, MAX_NODES, MOST_ALIKE, Network};
use crate::space::digests::Digests;
use crate::space::settings::Settings;

/// A step's transition is one bit of a word.
const MAX_TRANSITIONS: usize = u64::BITS as usize;

/// The default of [`Cluster::symmetry_tests`](crate::Cluster::symmetry_tests). A million tests take a few seconds.
const SYMMETRY_TESTS: u64 = 1_000_000;

/// The default of [`Space::shortest_within`](crate::Space::shortest_within). That takes some ten seconds, and under 1 GB.
const SHORTEST_WITHIN: usize = 10_000_000;

/// The defaults of [`Cluster::fair_steps`](crate::Cluster::fair_steps). A step of a foreign node takes longer as its past grows.
const FAIR_STEPS: usize = 100_000;
const FAIR_STEPS_IF_FOREIGN: usize = 10_000;

/// The default of [`Cluster::crashes`](crate::Cluster::crashes) for nodes with a disk.
const CRASHES: u8 = 1;

/// What the methods of a [`Cluster`](crate::Cluster) have declared. The user's closures are in [`Typed`](super::typed::Typed).
#[derive(Default)]
pub(crate) struct Options {
    pub(crate) nodes: usize,
    pub(super) calls: Calls,
    network: Network,
    pub(super) faults: Faults,
    /// Whether `faults.crashes` is the user's choice. Otherwise, the nodes with a disk or those of `can_crash` get the default.
    pub(crate) states_crashes: bool,
    /// How many nodes [have a disk](althing::Machine::has_disk).
    pub(super) disks: usize,
    copies: Option<u8>,
    /// `None` unless links are ordered.
    pub(super) link_capacity: Option<u8>,
    /// How often a connection may break.
    pub(super) breaks: Option<u8>,
    pub(super) repeats_prologue: bool,
    pub(super) symmetry_tests: u64,
    /// The number of inputs that were declared.
    pub(super) inputs: usize,
    /// Inputs that are given before anything else can happen.
    pub(crate) first: Vec<AnyStimulus>,
    /// What happens before the initial state.
    pub(crate) prologue: Vec<AnyStimulus>,
    /// The sizes of the budgets without names.
    pub(crate) numbered_budgets: Vec<u8>,
    pub(super) named_budgets: Vec<(&'static str, u8)>,
    /// Which budget a crash of a node spends.
    pub(super) crash_spends: Option<fn(NodeId) -> Option<usize>>,
    transitions: Vec<&'static str>,
    pub(crate) properties: Vec<(&'static str, PropertyKind)>,
    /// The names of the bounds on states and messages.
    pub(super) bounds: Vec<&'static str>,
    /// The goals of [`Cluster::live`](crate::Cluster::live), which come before those that were declared one by one.
    pub(super) live_goals: Vec<(&'static str, How)>,
    pub(super) goals: Vec<(&'static str, How)>,
    /// The arguments of [`Cluster::may_stay_down`](crate::Cluster::may_stay_down).
    pub(super) may_stay_down: DownSets,
    /// The nodes of [`Liveness::may_be_down`](crate::Liveness::may_be_down).
    pub(super) may_be_down: NodeSet,
    pub(super) fair_steps: Option<usize>,
    /// Whether the type of the history is not `()`.
    pub(super) has_history: bool,
    /// False if the history is a zero-sized type, which cannot store anything.
    pub(crate) remembers: bool,
    /// Whether the machines are stateright's actors.
    pub(crate) has_actors: bool,
    /// `None` if the cluster is not symmetric.
    pub(crate) renamer: Option<Renamer>,
    /// Whether the machines are [foreign](crate::foreign) nodes.
    pub(crate) is_foreign: bool,
    /// `None` unless the machines are digests of foreign nodes.
    pub(crate) digests: Option<Arc<dyn Digests>>,
}

impl Options {
    pub(super) fn new(nodes: usize, has_history: bool, remembers: bool) -> Box<Self> {
        Box::new(Self { nodes, has_history, remembers, symmetry_tests: SYMMETRY_TESTS, ..Self::default() })
    }

    pub(super) fn assert_node_count(nodes: usize) {
        assert!((1..=MAX_NODES).contains(&nodes), "a cluster has 1 to {MAX_NODES} nodes, not {nodes}");
    }

    pub(super) fn set_network(&mut self, network: Network) {
        if network != self.network || !self.calls.has("network") {
            self.calls.add("network");
        }
        self.network = network;
    }

    pub(super) fn add_faults(&mut self, mut faults: Faults) {
        self.states_crashes |= faults.crashes > 0;

        for ((name, old), (_, new)) in self.faults.named().into_iter().zip(faults.named()) {
            if *new > 0 {
                self.calls.set("faults", name, old, *new);
            }
        }
    }

    pub(super) fn set_copies(&mut self, copies: u8) {
        self.calls.set("copies", "copies", self.copies.get_or_insert(1), copies.max(1));
    }

    pub(super) fn set_crashes(&mut self, crashes: u8) {
        self.calls.set("crashes", "crashes", &mut self.faults.crashes, crashes);
        self.states_crashes = true;
    }

    pub(super) fn add_may_be_down(&mut self, may_be_down: fn(NodeId) -> bool) {
        let named = NodeSet::first(self.nodes as u8).iter().filter(|node| may_be_down(*node));
        self.may_be_down = self.may_be_down.union(named.collect());
    }

    /// # Panics
    /// If there are too many budgets.
    pub(super) fn add_budgets(&mut self, sizes: &mut dyn Iterator<Item = u8>) {
        self.numbered_budgets.extend(sizes.take(MOST_BUDGETS + 1));
        Budgets::new(self.numbered_budgets.iter().copied());
    }

    pub(super) fn add_transitions(&mut self, names: Vec<&'static str>) {
        for name in names {
            if !self.transitions.contains(&name) {
                self.transitions.push(name);
            }
        }

        let count = self.transitions.len();
        assert!(count <= MAX_TRANSITIONS, "a cluster has at most {MAX_TRANSITIONS} transitions, not {count}");
    }

    pub(super) fn set_renamer(&mut self, renamer: Renamer) {
        assert!(self.nodes <= MOST_ALIKE, "a symmetric cluster has at most {MOST_ALIKE} nodes");
        self.renamer = Some(renamer);
    }

    pub(super) fn add_property(&mut self, name: &'static str, kind: PropertyKind) {
        assert!(self.properties.len() < MAX_PROPERTIES, "a cluster has at most {MAX_PROPERTIES} properties");
        self.properties.push((name, kind));
    }

    /// Appends the witness for `NoDeadlock`, if the cluster has that invariant and room for another property. Returns whether
    /// the witness was added.
    pub(super) fn add_witness_of_rest(&mut self) -> bool {
        let is_added = self.bits_of(PropertyKind::DoneAtRest) != 0 && self.properties.len() < MAX_PROPERTIES;
        if is_added {
            self.add_property(COMES_TO_REST, PropertyKind::AtRest);
        }
        is_added
    }

    /// The properties of this kind. Bit `i` stands for property `i`.
    pub(crate) fn bits_of(&self, wanted: PropertyKind) -> u64 {
        let properties = self.properties.iter().enumerate();
        properties.fold(0, |bits, (index, (_, kind))| bits | u64::from(*kind == wanted) << index)
    }

    pub(crate) fn has_specification(&self) -> bool {
        self.calls.has("linearizable")
    }

    pub(crate) fn has_liveness(&self) -> bool {
        self.calls.has("live") || !self.goals.is_empty()
    }

    /// # Panics
    /// If there are too many budgets.
    pub(super) fn all_budgets(&self) -> Budgets {
        let named = self.named_budgets.iter().map(|(_, size)| *size);
        Budgets::new(self.numbered_budgets.iter().copied().chain(named))
    }

    /// What a search needs to know of the declaration.
    pub(crate) fn settings(&self) -> Settings {
        let network = if self.link_capacity.is_some() { Network::InFlight } else { self.network };
        let is_even = network == Network::Monotone && self.faults.cuts == 0;
        assert!(self.renamer.is_none() || is_even, "a symmetric cluster needs Network::Monotone and no cuts");
        let is_by_past = self.is_foreign && self.digests.is_none();
        let is_counted = network == Network::InFlight && self.link_capacity.is_none();
        let copies = self.copies.unwrap_or(MAX_COPIES);
        Settings {
            nodes: self.nodes,
            network,
            faults: Faults {
                crashes: if self.has_default_crash() { CRASHES } else { self.faults.crashes },
                losses: self.breaks.unwrap_or(self.faults.losses),
                ..self.faults
            },
            copies: if is_counted { copies } else { 1 },
            // The default network has no limit while faults last, so it delivers a repeated message afterwards too.
            fair_copies: if is_counted { copies } else { copies.max(2) },
            raises_copies: self.copies.is_none() && self.link_capacity.is_none(),
            link_capacity: self.link_capacity,
            has_breaks: self.breaks.is_some(),
            has_actors: self.has_actors,
            bounds: self.bounds.clone(),
            has_expires: self.calls.has("live"),
            conflict: self.conflict(),
            spares_nodes: self.calls.has("can_crash") || self.has_default_crash() && self.disks < self.nodes,
            has_choices: self.calls.has("choices"),
            has_history: self.has_history || self.has_specification(),
            remembers: self.remembers,
            // A dishonest host may drop a sync, which makes a write behind of a write that the machine waits for.
            needs_acknowledges: !self.calls.has("acknowledges") && !self.calls.has("tamper"),
            of_rest: self.bits_of(PropertyKind::DoneAtRest),
            inputs: self.inputs,
            first: self.first.iter().map(|stimulus| stimulus.node).collect(),
            prologue: self.prologue.iter().map(|stimulus| stimulus.node).collect(),
            repeats_prologue: self.repeats_prologue,
            has_environment: self.calls.has("environment"),
            has_notes: self.calls.has("notes"),
            budgets: self.all_budgets(),
            budget_count: self.numbered_budgets.len() + self.named_budgets.len(),
            budget_names: self.named_budgets.iter().map(|(name, _)| *name).collect(),
            has_budgets: self.calls.has("budgets") || !self.named_budgets.is_empty(),
            crash_spends: self.crash_spends.unwrap_or(|_| None),
            dead_is_dead: self.properties.iter().position(|(_, kind)| *kind == PropertyKind::DeadIsDead),
            is_timed: self.calls.has("timed"),
            is_symmetric: self.renamer.is_some(),
            symmetry_tests: self.symmetry_tests,
            shortest_within: SHORTEST_WITHIN,
            only: None,
            breaks_ties: false,
            sentences: Default::default(),
            omitted: Vec::new(),
            digests: self.digests.clone(),
            is_by_past,
            replaced: self.calls.caveats(),
            transitions: self.transitions.clone(),
            claims: self.properties.iter().map(|&(name, kind)| Claim { name, about: kind.about() }).collect(),
            goals: [&self.live_goals[..], &self.goals].concat(),
            stops: self.may_stay_down.clone(),
            down: self.may_stay_down.clone().sharing_with(self.may_be_down),
            fair_steps: self.fair_steps.unwrap_or(if self.is_foreign {
                FAIR_STEPS_IF_FOREIGN
            } else {
                FAIR_STEPS
            }),
        }
    }

    /// Whether nodes without a disk can crash too.
    pub(crate) fn crashes_without_disk(&self) -> bool {
        self.states_crashes || self.calls.has("can_crash")
    }

    fn has_default_crash(&self) -> bool {
        !self.states_crashes && (self.disks > 0 || self.calls.has("can_crash"))
    }

    /// Two calls that contradict each other.
    fn conflict(&self) -> Option<&'static str> {
        let is_unordered =
            self.copies > Some(1) || self.calls.has("network") && self.network == Network::Monotone;
        if self.link_capacity.is_some() && is_unordered {
            return Some("ordered_links() cannot be combined with copies() or Network::Monotone");
        }
        if self.calls.count("linearizable") > 1 {
            return Some(
                "linearizable() was called twice, but a cluster has one specification: combine the two",
            );
        }
        let outcomes = ["unknown_outcome", "failed_outcome", "resumes_call"];
        if !self.has_specification() && outcomes.iter().any(|method| self.calls.has(method)) {
            return Some("unknown_outcome(), failed_outcome() and resumes_call() need linearizable()");
        }
        if self.may_stay_down.nodes().iter().any(|node| node.index() >= self.nodes) {
            return Some("may_stay_down() names a node that is not in the cluster");
        }
        if self.may_stay_down.groups().iter().any(|group| group.nodes.is_empty()) {
            return Some("may_stay_down() names no node");
        }
        if self.calls.count("tamper") > 1 {
            return Some("tamper() was called twice, but a cluster has one host: combine the two");
        }
        if self.crash_spends.is_some() && !self.crashes_without_disk() && self.disks == 0 {
            return Some(
                "crashes_spend() needs crashes(), because no node has a disk, so none crashes by default",
            );
        }
        let loses = self.breaks.is_some() && self.faults.losses > 0;
        loses.then_some("breaks() cannot be combined with Faults::losses: only a break loses messages")
    }
}
