//! What a check explores.

use std::fmt;

use serde::Serialize;

use crate::faults::down::DownSets;
use crate::faults::network::{Faults, Network};
use crate::space::Space;
use crate::verify::assumptions;

/// What a check of a cluster explores. A verdict says nothing about anything else. It prints as a few lines,
/// which include the assumptions of the fault model that apply to this cluster.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Scope {
    /// How many nodes there are.
    pub nodes: usize,
    /// How the network treats messages. In JSON, `monotone` or `in_flight`.
    #[serde(serialize_with = "network_name")]
    pub network: Network,
    /// How many equal messages can be in flight. `None` if a message can arrive any number of times.
    pub copies: Option<u8>,
    /// Whether that limit was stated or met. Otherwise it has made no difference.
    #[serde(skip)]
    pub(crate) limits_copies: bool,
    /// How many messages an [ordered link](crate::Cluster::ordered_links) holds. `None` if links are not ordered.
    pub link_capacity: Option<u8>,
    /// Whether nodes are told of [broken connections](crate::Cluster::breaks). `faults.losses` then counts the breaks.
    pub breaks: bool,
    /// Whether only some nodes [can crash](crate::Cluster::can_crash).
    pub spares_nodes: bool,
    /// Whether the host draws [random choices](crate::Cluster::choices).
    pub choices: bool,
    /// How often each fault may happen.
    pub faults: Faults,
    /// The arguments of [`Cluster::may_stay_down`](crate::Cluster::may_stay_down).
    #[serde(skip_serializing_if = "DownSets::is_empty")]
    pub(crate) may_stay_down: DownSets,
    /// How many inputs the application may give.
    pub inputs: usize,
    /// How many events come before the initial state: the prologue and the first inputs.
    pub scripted: usize,
    /// Whether an [environment](crate::Cluster::environment) limits timers and inputs.
    pub environment: bool,
    /// The size of each [budget](crate::Cluster::budgets).
    pub budgets: Vec<u8>,
    /// The names of the last of them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub budget_names: Vec<&'static str>,
    /// The names of the bounds on [states](crate::Cluster::bound_states) and messages.
    pub bounds: Vec<&'static str>,
    /// Whether timers expire only within their [windows](crate::Cluster::timed).
    pub timed: bool,
    /// Whether states that differ only in the names of the nodes count as one.
    pub symmetry: bool,
    /// Whether [dead](crate::Cluster::dead) messages are dropped.
    pub dead: bool,
    /// Whether steps that only emit [notes](crate::Cluster::notes) are skipped.
    pub notes: bool,
    /// Whether the [reduced search](Space::verify) of the default network gave the verdicts and the counts. If not,
    /// no state was skipped because another has more messages.
    pub subsumption: bool,
    /// Whether the reduced search of the other networks did, which puts off deliveries that would be ignored.
    pub deferral: bool,
    /// With `subsumption` or `deferral`, the witnesses that it left to the full search.
    pub left_to_full_search: Vec<&'static str>,
    /// The [only](Space::only) property that is checked.
    pub only: Option<String>,
    /// Sentences for people, like the caveats.
    pub(crate) assumes: Vec<&'static str>,
}

fn network_name<S: serde::Serializer>(network: &Network, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(match network {
        Network::Monotone => "monotone",
        Network::InFlight => "in_flight",
    })
}

impl Space {
    /// What a check of this space explores.
    pub fn scope(&self) -> Scope {
        let settings = &self.settings;
        Scope {
            nodes: settings.nodes,
            network: settings.network,
            copies: (settings.network == Network::InFlight).then_some(settings.copies),
            limits_copies: !settings.raises_copies,
            link_capacity: settings.link_capacity,
            breaks: settings.has_breaks,
            spares_nodes: settings.spares_nodes,
            choices: settings.has_choices,
            faults: settings.faults,
            may_stay_down: settings.stops.clone(),
            inputs: settings.inputs,
            scripted: settings.first.len() + settings.prologue.len(),
            environment: settings.has_environment,
            budgets: (0..settings.budget_count).map(|budget| settings.budgets.left(budget)).collect(),
            budget_names: settings.budget_names.clone(),
            bounds: settings.bounds.clone(),
            timed: settings.is_timed,
            symmetry: settings.is_symmetric,
            dead: settings.dead_is_dead.is_some(),
            notes: settings.has_notes,
            subsumption: false,
            deferral: false,
            left_to_full_search: Vec::new(),
            only: settings.only.clone(),
            assumes: assumptions::of_safety(settings),
        }
    }
}

impl Scope {
    pub(crate) fn budget_name(&self, index: usize) -> Option<&'static str> {
        self.budget_names.get((index + self.budget_names.len()).checked_sub(self.budgets.len())?).copied()
    }

    fn budget(&self, index: usize) -> String {
        self.budget_name(index).map_or_else(String::new, |name| format!("{name}: "))
            + &how_many(self.budgets[index])
    }
}

impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let network = match self.copies {
            _ if let Some(capacity) = self.link_capacity => {
                format!("messages arrive in order; a link holds up to {capacity}")
            }
            None => "messages arrive in any order, any number of times or never".into(),
            Some(_) if !self.limits_copies => "messages arrive in any order".into(),
            Some(1) => "messages arrive in any order; equal messages in flight count as one".into(),
            Some(copies) => {
                format!("messages arrive in any order; up to {copies} equal ones can be in flight")
            }
        };
        let mut faults = self.faults;
        let is_counted = |name: &str| self.copies.is_some() || !["losses", "duplicates"].contains(&name);
        let faults = faults.named().map(|(name, count)| (name, *count)).into_iter();
        let faults = faults.filter(|(name, count)| *count > 0 && is_counted(name));
        let faults = faults.map(|(name, count)| match name {
            "crashes" if self.spares_nodes => format!("crashes of some nodes: {}", how_many(count)),
            "losses" if self.breaks => format!("broken connections: {}", how_many(count)),
            _ => format!("{}: {}", name.replace('_', " "), how_many(count)),
        });
        let stops = self.may_stay_down.groups().iter();
        let faults = faults.chain(
            stops.map(|group| format!("crashes without a restart: {} of {:?}", group.count, group.nodes)),
        );
        let events = [
            (true, format!("inputs: {}", self.inputs)),
            (self.scripted > 0, format!("events before the initial state: {}", self.scripted)),
            (self.environment, "limited by an environment".into()),
            (self.choices, "random choices".into()),
            (self.timed, "timers have windows".into()),
        ];
        let reductions = [
            (self.subsumption, "subsumption".into()),
            (self.subsumption && self.choices, "saturation across draws".into()),
            (self.deferral, "deferral of ignored messages".into()),
            (self.symmetry, "symmetry".into()),
            (self.dead, "dead messages are dropped, and assumed to stay dead".into()),
            (self.notes, "steps that only emit notes are skipped".into()),
        ];
        writeln!(f, "  nodes       {}", self.nodes)?;
        writeln!(f, "  network     {network}")?;
        writeln!(
            f,
            "  faults      {}",
            list(faults, if self.copies.is_some() { "none" } else { "only those of the network" })
        )?;
        writeln!(f, "  events      {}", list(chosen(events), ""))?;
        writeln!(f, "  budgets     {}", list((0..self.budgets.len()).map(|it| self.budget(it)), "none"))?;
        if !self.bounds.is_empty() {
            writeln!(f, "  bounds      {}", self.bounds.join("; "))?;
        }
        if !self.assumes.is_empty() {
            writeln!(f, "  assumes     {}", self.assumes.join("\n              "))?;
        }
        write!(f, "  reductions  {}", list(chosen(reductions), "none"))?;
        if !self.left_to_full_search.is_empty() {
            write!(f, "\n  full search {}", self.left_to_full_search.join("; "))?;
        }
        self.only.as_ref().map_or(Ok(()), |name| write!(f, "\n  properties  only {name}"))
    }
}

fn how_many(count: u8) -> String {
    if count == Faults::ENDLESS { "any number".into() } else { count.to_string() }
}

fn chosen<const N: usize>(items: [(bool, String); N]) -> impl Iterator<Item = String> {
    items.into_iter().filter_map(|(is_chosen, item)| is_chosen.then_some(item))
}

fn list(items: impl Iterator<Item = String>, if_empty: &str) -> String {
    let items: Vec<_> = items.collect();
    if items.is_empty() { if_empty.into() } else { items.join(", ") }
}
