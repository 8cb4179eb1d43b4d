//! Schedules for agents whose context window holds a limited number of tasks. A task that takes no time takes no room.
//!
//! The tasks keep the order of a schedule without the limit, and each goes to the agent with room that finishes it first.
//! If all agents that can do a task are full, earlier tasks move to other agents. That is the augmenting path of a
//! bipartite matching, so the scheduler fails only if no assignment keeps the limit.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec;
use alloc::vec::Vec;
use core::cmp::Reverse;

use crate::coordination::dag::TaskGraph;
use crate::coordination::schedule::timeline::Timeline;
use crate::coordination::schedule::{Agent, Bounds, Placement, Schedule};

/// Rearranges the valid schedule `unlimited`, so that no agent has more than `limit` tasks. `None` if that is impossible.
///
/// For identical agents and no delays, this takes O(n log n + e).
pub(crate) fn rearrange(
    graph: &TaskGraph,
    agents: &[Agent],
    unlimited: &Schedule,
    limit: usize,
) -> Option<Schedule> {
    // A task that starts together with its successor takes no time, so the stable sort keeps the order topological.
    let levels = graph.bottom_levels();
    let mut order: Vec<_> = graph.in_order().collect();
    order.sort_by_key(|&task| {
        (unlimited.placements[task].start, graph.tasks()[task].time > 0, Reverse(levels[task]))
    });

    let mut draft = Draft::new(graph, agents, limit);
    for &task in &order {
        draft.add(task)?;
    }

    // The draft's times are outdated if it has moved a task.
    let mut timeline = Timeline::new(graph, agents);
    for &task in &order {
        let agent = draft.timeline.placements[task].agent;
        timeline.place(task, timeline.earliest(task, agent)?);
    }

    // At worst, the slowest agent's times and all delays follow one another.
    let slowest = agents.iter().map(|agent| u64::from(agent.speed.get())).min()?;
    let work: u64 = graph.tasks().iter().map(|task| task.time.div_ceil(slowest)).sum();
    let bounds = Bounds { lower: unlimited.bounds.lower, upper: work.saturating_add(graph.delays()) };

    let makespan = timeline.free.into_iter().max()?;
    Some(Schedule { agents: agents.len(), placements: timeline.placements, makespan, bounds })
}

/// An agent's place among identical ones. Taking the agent that has been idle longest fills the windows evenly.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Seat {
    is_full: bool,
    free: u64,
    agent: usize,
}

/// Decides which agent does each task.
struct Draft<'a> {
    timeline: Timeline<'a>,
    limit: usize,
    /// The tasks in each agent's window.
    windows: Vec<Vec<usize>>,
    /// The seats of each kind of agent.
    crews: BTreeMap<Agent, BTreeSet<Seat>>,
}

impl<'a> Draft<'a> {
    fn new(graph: &'a TaskGraph, agents: &'a [Agent], limit: usize) -> Self {
        let mut crews = BTreeMap::<Agent, BTreeSet<Seat>>::new();
        for (agent, kind) in agents.iter().enumerate() {
            crews.entry(*kind).or_default().insert(Seat { is_full: limit == 0, free: 0, agent });
        }
        Self { timeline: Timeline::new(graph, agents), limit, windows: vec![Vec::new(); agents.len()], crews }
    }

    fn add(&mut self, task: usize) -> Option<()> {
        let takes_room = self.timeline.graph.tasks()[task].time > 0;
        let placement = match self.best_placement(task, takes_room) {
            Some(placement) => placement,
            None => {
                let agent = self.make_room(task)?;
                self.timeline.earliest(task, agent)?
            }
        };

        self.change(placement.agent, |draft| {
            draft.timeline.place(task, placement);
            if takes_room {
                draft.windows[placement.agent].push(task);
            }
        });
        Some(())
    }

    fn best_placement(&self, task: usize, takes_room: bool) -> Option<Placement> {
        let mut candidates = BTreeSet::new();
        for crew in self.crews.values() {
            let first_full = crew.range(Seat { is_full: true, free: 0, agent: 0 }..).next();
            candidates.extend(crew.first().into_iter().chain(first_full).copied());
        }
        // The agent that has a result need not wait for it.
        for (from, _) in self.timeline.graph.predecessors(task).filter(|(_, delay)| *delay > 0) {
            candidates.insert(self.seat(self.timeline.placements[from].agent));
        }

        // In a tie, the agents with more capabilities keep their room for the tasks that need them.
        candidates
            .into_iter()
            .filter(|seat| !(takes_room && seat.is_full))
            .filter_map(|seat| self.timeline.earliest(task, seat.agent))
            .min_by_key(|option| (option.finish, self.timeline.agents[option.agent].capabilities.len()))
    }

    /// Moves earlier tasks until an agent that can do `task` has room, and returns that agent.
    fn make_room(&mut self, task: usize) -> Option<usize> {
        let (mut agent, offers) = self.find_room(task)?;
        loop {
            let moved = offers[&agent];
            if moved == task {
                return Some(agent);
            }

            let from = self.timeline.placements[moved].agent;
            self.timeline.placements[moved].agent = agent;
            self.change(agent, |draft| draft.windows[agent].push(moved));
            self.change(from, |draft| draft.windows[from].retain(|held| *held != moved));
            agent = from;
        }
    }

    /// Offers `task` to all able agents, then the tasks of those agents to others, and so on. Returns the first agent
    /// with room, and the task that each agent was offered.
    fn find_room(&self, task: usize) -> Option<(usize, BTreeMap<usize, usize>)> {
        let mut offers = BTreeMap::new();
        let mut offered_needs = BTreeSet::new();
        let mut queue = VecDeque::from([task]);

        while let Some(offered) = queue.pop_front() {
            let needs = self.timeline.graph.tasks()[offered].needs;
            if !offered_needs.insert(needs) {
                continue;
            }

            let able = self.crews.iter().filter(|(kind, _)| kind.capabilities.covers(needs));
            for seat in able.flat_map(|(_, crew)| crew) {
                if *offers.entry(seat.agent).or_insert(offered) != offered {
                    continue;
                }
                if !seat.is_full {
                    return Some((seat.agent, offers));
                }
                queue.extend(&self.windows[seat.agent]);
            }
        }
        None
    }

    /// Changes an agent's window or its free time, and keeps its seat in step.
    fn change(&mut self, agent: usize, change: impl FnOnce(&mut Self)) {
        let old = self.seat(agent);
        change(self);
        let new = self.seat(agent);

        let crew = self.crews.entry(self.timeline.agents[agent]).or_default();
        crew.remove(&old);
        crew.insert(new);
    }

    fn seat(&self, agent: usize) -> Seat {
        Seat { is_full: self.windows[agent].len() >= self.limit, free: self.timeline.free[agent], agent }
    }
}
