//! The states of a cluster and the steps between them, as plain numbers.
//!
//! A cluster has millions of states, but each node has few distinct ones, so nearly everything repeats.
//! Every answer of the [`Behaviour`] is kept, and a state is one number for all its nodes and some bits
//! for its network. Nothing here depends on the type of the machine.

pub(crate) mod behaviour;
pub(crate) mod caveat;
pub(crate) mod copies;
mod crashes;
pub(crate) mod deferral;
pub(crate) mod digests;
mod expand;
mod fingerprints;
pub(crate) mod flaw;
pub(crate) mod gaps;
pub(crate) mod initial;
mod link_faults;
pub(crate) mod links;
pub(crate) mod live;
pub(crate) mod losses;
pub(crate) mod messages;
pub(crate) mod numbering;
pub(crate) mod opening;
mod outages;
pub(crate) mod phase;
mod round_trips;
mod runs;
mod saturation;
pub(crate) mod settings;
pub(crate) mod state;
pub(crate) mod stops;
mod symmetry;
pub(crate) mod tables;
mod transition;

use std::sync::Arc;

use althing::node::NodeSet;
use parking_lot::Mutex;

use crate::base::claim::{About, COMES_TO_REST, CONTRACT, Claim, NO_DEADLOCK};
use crate::base::panics::catch;
use crate::space::settings::Settings;
use crate::trace::{describe_effects, describe_event};
use behaviour::{Behaviour, Life, Outcome};
use messages::{Messages, numbers};
use numbering::Unsaved;
use state::{Nodes, State};
use symmetry::Symmetry;
use tables::Tables;

/// The states of a cluster, computed when they are first needed. You get a space from
/// [`Cluster::into_space`](crate::Cluster::into_space), or as a part of a [`World`](crate::World).
pub struct Space {
    pub(crate) settings: Settings,
    pub(crate) behaviour: Arc<dyn Behaviour>,
    pub(crate) tables: Tables,
    symmetry: Option<Symmetry>,
    /// Bit `i`: property `i` is a witness.
    witnesses: u64,
    /// Bit `i`: property `i` is an invariant of states.
    invariants: u64,
    /// Bit `i`: property `i` is checked.
    asked: u64,
    /// `None` unless the space records its [`numbering`].
    unsaved: Option<Mutex<Unsaved>>,
}

impl Space {
    pub(crate) fn new(settings: Settings, behaviour: Arc<dyn Behaviour>) -> Self {
        let symmetry = settings.is_symmetric.then(|| Symmetry::new(settings.nodes));
        let bits = |about: &[About]| {
            let claims = settings.claims.iter().enumerate();
            claims.fold(0, |bits, (i, claim)| bits | u64::from(about.contains(&claim.about)) << i)
        };
        let (witnesses, invariants) = (bits(&[About::Witness]), bits(&[About::States, About::Recovery]));
        Self {
            settings,
            behaviour,
            tables: Tables::new(),
            symmetry,
            witnesses,
            invariants,
            asked: u64::MAX,
            unsaved: None,
        }
    }

    /// The same space with nothing computed yet. States and actions of one mean nothing to the other.
    pub(crate) fn anew(&self) -> Self {
        self.variant(self.settings.clone(), self.behaviour.anew())
    }

    /// A new space that checks the same properties.
    pub(crate) fn variant(&self, settings: Settings, behaviour: Arc<dyn Behaviour>) -> Self {
        Self { asked: self.asked, ..Self::new(settings, behaviour) }
    }

    /// The same space, but it checks only the property with this name, and `Contract` and `DeadIsDead`,
    /// without which the search could not be trusted. Leaving out the others saves time. If no property has
    /// this name, a check fails. Random runs, hunts and checks of liveness also accept the name of a goal.
    #[must_use]
    pub fn only(mut self, name: &str) -> Self {
        self.settings.only = Some(name.to_owned());
        self.asking(|claim| claim.name == name || (claim.name, name) == (COMES_TO_REST, NO_DEADLOCK))
    }

    /// The same space with nothing computed yet, which checks these properties, `Contract` and `DeadIsDead`.
    pub(crate) fn asking(&self, is_wanted: impl Fn(&Claim) -> bool) -> Self {
        let watches = |index| index == CONTRACT || self.settings.dead_is_dead == Some(index);
        let claims = self.settings.claims.iter().enumerate();
        let asked = claims.filter(|(index, claim)| is_wanted(claim) || watches(*index));
        Self { asked: asked.fold(0, |asked, (index, _)| asked | 1 << index), ..self.anew() }
    }

    /// Overrides [`Cluster::symmetry_tests`](crate::Cluster::symmetry_tests).
    #[must_use]
    pub fn symmetry_tests(mut self, limit: u64) -> Self {
        self.settings.symmetry_tests = limit;
        self
    }

    /// Limits the full search with which [`verify`](Self::verify) looks for the shortest counterexample: it begins no new
    /// level after this many states. The counterexample of the reduced search is then shrunk instead, and a caveat says so.
    /// The default is ten million.
    #[must_use]
    pub fn shortest_within(mut self, states: usize) -> Self {
        self.settings.shortest_within = states;
        self
    }

    /// The representative combinations of nodes and history in which the invariants have been judged so far.
    pub(crate) fn combinations(&self) -> impl Iterator<Item = &Nodes> {
        let nodes = &self.tables.nodes;
        let judged = (0..nodes.len() as u32).filter(|number| nodes.derived(*number).is_judged());
        let representatives = judged.filter(|number| self.nodes_represented(*number).0 == *number);
        representatives.map(|number| nodes.get(number)).filter(|nodes| self.is_judged(nodes))
    }

    /// Whether it checks the property with this index.
    pub(crate) fn asks(&self, index: usize) -> bool {
        self.asked >> index & 1 == 1
    }

    /// The witnesses that it checks, as bits.
    pub(crate) fn witnesses(&self) -> u64 {
        self.witnesses & self.asked
    }

    /// The invariants of states that it checks, as bits.
    pub(crate) fn invariants(&self) -> u64 {
        self.invariants & self.asked
    }

    /// The invariants that it checks, as bits: those of steps, those of states, and recoverability.
    fn invariants_by_subject(&self) -> [u64; 3] {
        [About::Steps, About::States, About::Recovery].map(|about| {
            let claims = self.settings.claims.iter().enumerate();
            claims.fold(0, |bits, (i, claim)| bits | u64::from(claim.about == about) << i) & self.asked
        })
    }

    /// The names of the nodes.
    pub fn nodes(&self) -> NodeSet {
        NodeSet::first(self.settings.nodes as u8)
    }

    /// The properties, in the order in which they were declared.
    pub fn claims(&self) -> &[Claim] {
        &self.settings.claims
    }

    /// Whether the property with this index is true in this state. An invariant that panics is false, and a
    /// witness passes the panic on.
    pub(crate) fn is_true(&self, index: usize, state: &State) -> bool {
        let nodes = || self.tables.nodes.get(state.nodes);
        match self.settings.claims[index].about {
            About::Steps => state.violated & (1 << index) == 0,
            About::States | About::Recovery => self.evaluate(index, nodes(), &state.network) == Ok(true),
            About::Witness => self.is_true_of(index, nodes(), &state.network),
        }
    }

    /// Whether a property of states is true, or how it panics.
    pub(crate) fn evaluate(&self, index: usize, nodes: &Nodes, network: &Messages) -> Result<bool, String> {
        catch(|| self.is_true_of(index, nodes, network))
    }

    /// A transient state or an outage decides no property.
    fn is_true_of(&self, index: usize, nodes: &Nodes, network: &Messages) -> bool {
        match self.is_judged(nodes) {
            false => !self.settings.claims[index].is_witness(),
            true => self.behaviour.is_true(index, nodes, network),
        }
    }

    /// The properties of states in `asked` that are false of these nodes, or panic. Both are bits.
    pub(crate) fn false_of(&self, nodes: &Nodes, asked: u64) -> u64 {
        let none = Messages::default();
        let failing = numbers(0, asked).filter(|i| self.evaluate(*i as usize, nodes, &none) != Ok(true));
        failing.fold(0, |bits, i| bits | 1 << i)
    }

    /// Checks the properties in `asked`. Returns the invariants that are false in this state and the
    /// `sometimes` properties that are true. Both are bits.
    pub(crate) fn judge(&self, state: &State, asked: u64) -> u64 {
        let asked = asked & self.asked;
        let mut decided = (state.violated | self.nodes_violate(state)) & asked;
        let mut witnesses = self.witnesses & asked;
        while witnesses != 0 {
            let i = witnesses.trailing_zeros() as usize;
            decided |= u64::from(self.is_true(i, state)) << i;
            witnesses &= witnesses - 1;
        }
        decided
    }

    /// The invariants of nodes that this state violates, as bits. They are checked once for all states
    /// that differ only in their networks.
    pub(crate) fn nodes_violate(&self, state: &State) -> u64 {
        let ask = || self.false_of(self.tables.nodes.get(state.nodes), self.invariants());
        let violated = self.tables.violated(state.nodes, ask);
        let is_busy = violated != 0 && self.settings.keeps_messages() && !state.network.is_empty();
        if is_busy { violated & !self.settings.of_rest } else { violated }
    }

    /// The names of the invariants that this state violates.
    pub fn violated(&self, state: &State) -> Vec<&'static str> {
        self.broken(state, |claim| !claim.is_witness())
    }

    /// The same without recoverability, which takes a run of many rounds to check. Long walks cannot
    /// afford that in every state.
    pub fn violated_safety(&self, state: &State) -> Vec<&'static str> {
        self.broken(state, |claim| !claim.is_witness() && claim.about != About::Recovery)
    }

    /// Whether this state violates the invariant with this name. Checks no other property. `false` if there is no
    /// such invariant.
    pub fn violates(&self, state: &State, name: &str) -> bool {
        !self.broken(state, |claim| claim.name == name && !claim.is_witness()).is_empty()
    }

    fn broken(&self, state: &State, asked: impl Fn(&Claim) -> bool) -> Vec<&'static str> {
        let claims = self.settings.claims.iter().enumerate();
        let asked = |index, claim| self.asks(index) && asked(claim);
        let broken = claims.filter(|(index, claim)| asked(*index, claim) && !self.is_true(*index, state));
        broken.map(|(_, claim)| claim.name).collect()
    }

    pub(crate) fn is_goal(&self, name: &str) -> bool {
        self.settings.goals.iter().any(|(goal, _)| *goal == name)
    }

    /// Whether [`only`](Self::only) names a goal.
    pub(crate) fn is_only_for_goal(&self) -> bool {
        self.settings.only.as_deref().is_some_and(|name| self.is_goal(name))
    }

    /// The name of the bound that this cell has exceeded.
    pub(crate) fn exceeded_bound(&self, cell: u32) -> Option<&'static str> {
        let Life::Beyond(bound) = self.behaviour.life(cell) else { return None };
        Some(self.settings.bounds[bound as usize])
    }

    /// Whether an outcome changes a node. Being down, or starting as the initial state has it, is no change.
    pub(crate) fn changes_node(&self, outcome: &Outcome) -> bool {
        let is_running = |cell| self.behaviour.life(cell).is_running();
        let before = if is_running(outcome.before) {
            outcome.before
        } else {
            self.cell(&self.initial(), outcome.node)
        };
        outcome.after != before && is_running(outcome.after)
    }

    /// A step in words.
    pub(crate) fn told_step(&self, outcome: &Outcome) -> String {
        let event = outcome.stimulus.map(|stimulus| describe_event(&self.behaviour.event(stimulus)));
        let (node, event) = (outcome.node, event.unwrap_or_else(|| "crash and restart".into()));
        let [before, after] = [outcome.before, outcome.after].map(|cell| self.behaviour.describe(cell));
        let mut effects = describe_effects(&self.behaviour.effects(outcome.deed), true);
        if let restart @ [_, ..] = &self.behaviour.restart_effects(outcome.deed)[..] {
            effects += &format!("\n  note: the restart then does: {}", describe_effects(restart, true));
        }
        format!("{node}: {event}\n  does: {effects}\n  was:  {before}\n  now:  {after}")
    }

    /// The transitions that no step has taken so far.
    pub(crate) fn uncovered(&self) -> Vec<&'static str> {
        let covered = self.tables.covered();
        let names = self.settings.transitions.iter().enumerate();
        names.filter(|(i, _)| covered >> i & 1 == 0).map(|(_, name)| *name).collect()
    }
}
