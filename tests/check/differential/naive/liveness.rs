//! Liveness as the fault model describes it, for cases without windows, draws, cuts, breaks or bounds.
//!
//! Once faults have ended, each timer takes one tick, and a tick waits for all messages and all timers that are due. So every
//! run in which time passes is fair, and a goal can be checked by cycle detection, without fairness constraints.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use althing::Event;
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};

use super::super::case::{Case, ENDLESS, Faults, Past};
use super::super::machine::{Node, Program, node};
use super::links::Entry;
use super::{CONTRACT, Explorer, Found, MAX_STATES, World};

/// Whether every run reaches the goal again and again, and whether it stays true in the end. Node 0 may stay down. `None` if
/// the graph is too large, or a machine breaks its contract.
pub(in super::super) fn reaches(case: &Case, found: &Found, goal: fn(&[&Node]) -> bool) -> Option<[bool; 2]> {
    let program = Program(Arc::new(case.table.clone()));
    let mut explorer =
        Explorer { case, program, sent: Vec::new(), fits: HashMap::new(), found: Found::default() };
    let mut graph = DiGraph::<bool, ()>::new();
    let mut numbers = HashMap::new();
    let ends = found.worlds.iter().flat_map(|world| ends(case, world));
    let mut open: Vec<_> = ends.map(|world| (None, world)).collect();
    while let Some((from, mut world)) = open.pop() {
        if numbers.len() > MAX_STATES || world.violated >> CONTRACT & 1 == 1 {
            return None;
        }
        world.network.retain(|(to, ..), _| !world.offline.contains(to));
        world.queues.retain(|(to, _), _| !world.offline.contains(to));
        let world = World { past: Past::default(), violated: 0, is_overfull: false, ..world };
        let number = *numbers.entry(world).or_insert_with_key(|world| {
            let running = (0..).zip(&world.servers).filter(|(id, _)| !world.offline.contains(id));
            let number =
                graph.add_node(goal(&running.map(|(_, server)| &server.machine).collect::<Vec<_>>()));
            open.extend(explorer.calm_successors(world).into_iter().map(|next| (Some(number), next)));
            number
        });
        graph.extend_with_edges(from.map(|from| (from, number)));
    }
    let missing = graph.filter_map(|_, is_reached| (!is_reached).then_some(false), |_, ()| Some(()));
    Some([recurring(&missing).is_empty(), recurring(&graph).into_iter().all(|state| graph[state])])
}

/// The states on a cycle. A cluster at rest has one too, because its ticks change nothing.
fn recurring(graph: &DiGraph<bool, ()>) -> Vec<NodeIndex> {
    let components = kosaraju_scc(graph).into_iter();
    components
        .filter(|states| states.len() > 1 || graph.contains_edge(states[0], states[0]))
        .flatten()
        .collect()
}

/// How faults can end in this world: with all nodes running, or with node 0 down for good.
fn ends(case: &Case, world: &World) -> Vec<World> {
    let left = Faults { copies: case.faults.copies.or(Some(2)), ..case.faults };
    let mut end = World { left, budgets: [0; 2], ..world.clone() };
    if case.faults.copies.is_none() || case.faults.losses == ENDLESS {
        end.network.clear();
        end.queues.clear();
    }
    let mut without_first = World { offline: BTreeSet::from([0]), ..end.clone() };
    without_first.servers.iter_mut().take(1).for_each(|server| server.timers.clear());
    let is_possible = |end: &World| {
        !world.is_transient()
            && world.offline.is_subset(&end.offline)
            && end.offline.len() < end.servers.len()
    };
    [World { offline: BTreeSet::new(), ..end }, without_first].into_iter().filter(is_possible).collect()
}

impl Explorer<'_> {
    fn calm_successors(&mut self, world: &World) -> Vec<World> {
        let mut steps = Vec::new();
        for &(to, from, message) in world.network.keys() {
            let mut world = world.clone();
            world.take((to, from, message));
            steps.push((world, to, Event::Message { from: node(from), message }));
        }
        for &(to, from) in world.queues.keys() {
            let mut world = world.clone();
            if let Some(Entry::Message(queued)) = world.dequeue((to, from)) {
                steps.push((world, to, Event::Message { from: node(from), message: queued.content }));
            }
        }
        for (id, server) in (0..).zip(&world.servers) {
            let due = server.timers.iter().filter(|(_, age)| **age > 0);
            steps.extend(due.map(|(timer, _)| (world.clone(), id, Event::Timer(*timer))));
        }
        if steps.is_empty() {
            let mut later = world.clone();
            later.servers.iter_mut().flat_map(|server| server.timers.values_mut()).for_each(|age| *age = 1);
            return vec![later];
        }
        let after = |(mut world, id, event)| {
            self.handle(&mut world, id, &event);
            world
        };
        steps.into_iter().map(after).collect()
    }
}
