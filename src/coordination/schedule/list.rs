//! List scheduling (Graham, "Bounds on multiprocessing timing anomalies", 1969). No agent is ever idle
//! while it could do a task that is ready. If there is a choice, the task with the highest priority starts
//! first.
//!
//! With `k` identical agents, the schedule is at most `2 - 1/k` times as long as the best one.
//! Surprisingly, it can get longer with more agents, shorter tasks or fewer edges.

use alloc::collections::BinaryHeap;
use alloc::vec;
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::hint::black_box;

use crate::capabilities::Capabilities;
use crate::coordination::dag::{TOGETHER, TaskGraph};
use crate::coordination::schedule::bounds::{Extremes, Range};
use crate::coordination::schedule::marks::Marks;
use crate::coordination::schedule::{Agent, Bounds, Placement, Schedule, ScheduleError};

/// Which task starts first. Ties go to the task with the lower number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Priority<'a> {
    /// The task with the highest bottom level, that is, with the longest path to the end of the graph (Hu,
    /// "Parallel sequencing and assembly line problems", 1961).
    #[default]
    BottomLevel,
    /// The longest task (LPT). For independent tasks and identical agents, the schedule is at most
    /// `4/3 - 1/(3k)` times as long as the best one (Graham 1969).
    LongestTask,
    /// The task with the highest number in this list, which has one for each task.
    Given(&'a [u64]),
}

/// Makes a list schedule. Each task goes to the fastest idle agent that can do it. If there are several,
/// the one with the fewest capabilities gets it, so that the others stay free for other tasks. Any
/// remaining tie goes to the lower [`Capabilities::bits`], and then to the agent with the lowest number.
///
/// Let `d` be the number of different needs among the tasks, and `c` the number of different kinds of
/// agents. Then sorting takes O(n log n), scheduling O(e + n (log k + d c)), and the bounds O(e + d (n +
/// k)).
///
/// # Errors
/// [`ScheduleError`] if no agent can do a task, if an edge has a delay, or if the number of priorities is
/// wrong.
pub fn list(graph: &TaskGraph, agents: &[Agent], priority: Priority) -> Result<Schedule, ScheduleError> {
    if u32::try_from(agents.len()).is_err() {
        return Err(ScheduleError::TooManyAgents { agents: agents.len() });
    }
    if graph.delays() > 0 {
        return Err(delay(graph));
    }
    let kinds = Kinds::new(graph, agents);
    let speeds = kinds.speeds(graph, agents)?;
    let priorities = priorities(graph, priority)?;
    let extremes = if priority == Priority::BottomLevel && agents.iter().all(|agent| agent.speed.get() == 1) {
        Extremes::at_unit_speed(graph, agents.len(), priorities.iter().copied().max().unwrap_or_default())
    } else {
        Extremes::new(graph, agents.len(), |task| {
            let (Range { least, most }, _) = speeds[kinds.need(task)];
            let time = graph.tasks()[task].time;
            Range { least: time.div_ceil(most), most: time.div_ceil(least) }
        })?
    };
    let fewest = speeds.iter().map(|(_, able)| *able).min().unwrap_or(1);
    let lower = extremes.lower().max(load(graph, agents, &kinds.needs));
    let bounds = Bounds { lower, upper: extremes.list_upper(fewest) };
    let mut run = Run::new(graph, agents, &kinds, order(priorities));
    run.assign();
    while run.advance() {
        run.assign();
    }
    Ok(Schedule { agents: agents.len(), placements: run.placements, makespan: run.now, bounds })
}

/// The error for the first edge with a delay.
fn delay(graph: &TaskGraph) -> ScheduleError {
    let edges = |from| graph.successors(from).map(move |(to, delay)| (from, to, delay));
    let first = (0..graph.tasks().len()).flat_map(edges).find(|(.., delay)| *delay > 0);
    let (from, to, _) = first.unwrap_or_default();
    ScheduleError::Delay { from, to }
}

fn priorities(graph: &TaskGraph, priority: Priority) -> Result<Vec<u64>, ScheduleError> {
    let tasks = graph.tasks();
    match priority {
        Priority::BottomLevel => Ok(graph.bottom_levels()),
        Priority::LongestTask => Ok(tasks.iter().map(|task| task.time).collect()),
        Priority::Given(given) if given.len() == tasks.len() => Ok(given.to_vec()),
        Priority::Given(given) => {
            Err(ScheduleError::Priorities { priorities: given.len(), tasks: tasks.len() })
        }
    }
}

/// The tasks, highest priority first.
fn order(mut priorities: Vec<u64>) -> Vec<u32> {
    // Single words sort much faster than pairs.
    if priorities.iter().all(|priority| u32::try_from(*priority).is_ok()) {
        priorities.iter_mut().zip(0..).for_each(|(key, task)| *key = !*key << 32 | task);
        priorities.sort_unstable();
        return priorities.into_iter().map(|key| key as u32).collect();
    }
    let mut order: Vec<_> = priorities.into_iter().map(Reverse).zip(0_u32..).collect();
    order.sort_unstable();
    order.into_iter().map(|(_, task)| task).collect()
}

/// A lower bound from capabilities. For each set of needs, the work that requires all of them is shared
/// among the agents that have them. The longest of these times counts.
fn load(graph: &TaskGraph, agents: &[Agent], needs: &[Capabilities]) -> u64 {
    let shared = |needs: Capabilities| {
        let work = graph.tasks().iter().filter(|task| task.needs.covers(needs)).map(|task| task.time);
        let able = agents.iter().filter(|agent| agent.capabilities.covers(needs));
        work.sum::<u64>().div_ceil(able.map(|agent| u64::from(agent.speed.get())).sum::<u64>().max(1))
    };
    needs.iter().copied().chain([Capabilities::NONE]).map(shared).max().unwrap_or_default()
}

/// Groups tasks with the same needs, and identical agents.
struct Kinds {
    needs: Vec<Capabilities>,
    needs_of: Vec<u32>,
    /// The different kinds of agents, the preferred ones first.
    agents: Vec<Agent>,
    kind_of: Vec<u32>,
    /// For each of `needs`, the kinds of agents that can do it.
    able: Vec<Vec<u32>>,
}

impl Kinds {
    fn new(graph: &TaskGraph, agents: &[Agent]) -> Self {
        let (needs, needs_of) = numbered(graph.tasks().iter().map(|task| task.needs));
        let preference = |agent: &Agent| (Reverse(agent.speed), agent.capabilities.len(), agent.capabilities);
        let (kinds, kind_of) = numbered(agents.iter().map(preference));
        let kinds: Vec<_> = kinds
            .into_iter()
            .map(|(speed, _, capabilities)| Agent { capabilities, speed: speed.0 })
            .collect();
        let able = |needs: &Capabilities| {
            let numbered = (0..).zip(&kinds);
            numbered.filter(|(_, kind)| kind.capabilities.covers(*needs)).map(|(kind, _)| kind).collect()
        };
        Self { able: needs.iter().map(able).collect(), needs, needs_of, agents: kinds, kind_of }
    }

    /// The index of the task's needs. If all tasks have the same, this saves a cache miss.
    fn need(&self, task: usize) -> usize {
        if self.needs.len() == 1 { 0 } else { self.needs_of[task] as usize }
    }

    /// For each of `needs`, the lowest and the highest speed, and the number of agents that can do it.
    fn speeds(&self, graph: &TaskGraph, agents: &[Agent]) -> Result<Vec<(Range, u64)>, ScheduleError> {
        let mut count = vec![0; self.agents.len()];
        self.kind_of.iter().for_each(|kind| count[*kind as usize] += 1);
        let range = |(number, able): (usize, &Vec<u32>)| {
            let speeds = || able.iter().map(|kind| u64::from(self.agents[*kind as usize].speed.get()));
            let task = || graph.tasks().iter().position(|task| task.needs == self.needs[number]);
            let nobody = || ScheduleError::NoAgent { task: task().unwrap_or_default(), agents: agents.len() };
            let (least, most) = speeds().min().zip(speeds().max()).ok_or_else(nobody)?;
            Ok((Range { least, most }, able.iter().map(|kind| count[*kind as usize]).sum()))
        };
        self.able.iter().enumerate().map(range).collect()
    }
}

/// The distinct values in order, and for each value its index among them.
fn numbered<T: Ord + Copy>(all: impl Iterator<Item = T> + Clone) -> (Vec<T>, Vec<u32>) {
    let mut last = None;
    let mut distinct: Vec<T> = all.clone().filter(|it| last.replace(*it) != Some(*it)).collect();
    distinct.sort_unstable();
    distinct.dedup();
    let place = |it| distinct.binary_search(&it).unwrap_or_else(|place| place) as u32;
    let places = all.map(place).collect();
    (distinct, places)
}

/// A schedule that is being made.
struct Run<'a> {
    graph: &'a TaskGraph,
    agents: &'a [Agent],
    kinds: &'a Kinds,
    now: u64,
    placements: Vec<Placement>,
    pending: Vec<Pending>,
    /// The successors of the tasks that have just ended.
    next: Vec<u32>,
    /// For each of the needs, the tasks that have it.
    queues: Vec<Queue>,
    /// For each kind of agent, the agents of that kind.
    crews: Vec<Crew>,
    /// For each agent, its index in its crew.
    seat: Vec<u32>,
    /// When each busy agent will finish (upper half), and its number (lower half). Unlike a pair, one
    /// integer is compared without a branch.
    busy: BinaryHeap<Reverse<u128>>,
    /// For each agent, the successors of the task it is doing.
    unblocks: Vec<&'a [u32]>,
}

/// A task before it is ready. Both fields are needed together, so they share a cache line.
struct Pending {
    /// How many tasks it is still waiting for.
    waiting: u32,
    /// Its index in its queue.
    place: u32,
}

struct Queue {
    /// The tasks in order of priority.
    tasks: Vec<u32>,
    /// The rank of each of them among all tasks.
    ranks: Vec<u32>,
    ready: Marks,
}

struct Crew {
    agents: Vec<u32>,
    idle: Marks,
}

impl<'a> Run<'a> {
    fn new(graph: &'a TaskGraph, agents: &'a [Agent], kinds: &'a Kinds, order: Vec<u32>) -> Self {
        let tasks = graph.tasks().len();
        let mut queues = vec![(Vec::new(), Vec::new()); kinds.needs.len()];
        for (rank, task) in (0..).zip(order) {
            let (tasks, ranks) = &mut queues[kinds.need(task as usize)];
            tasks.push(task);
            ranks.push(rank);
        }
        let pending = |task| Pending { waiting: graph.predecessors(task).len() as u32, place: 0 };
        let mut pending: Vec<_> = (0..tasks).map(pending).collect();
        for (tasks, _) in &queues {
            tasks.iter().zip(0..).for_each(|(task, place)| pending[*task as usize].place = place);
        }
        let queue = |(tasks, ranks): (Vec<_>, _)| Queue { ready: Marks::new(tasks.len()), tasks, ranks };
        let mut crews: Vec<Vec<u32>> = vec![Vec::new(); kinds.agents.len()];
        let mut seat = Vec::with_capacity(agents.len());
        for (agent, kind) in (0..).zip(&kinds.kind_of) {
            let crew = &mut crews[*kind as usize];
            seat.push(crew.len() as u32);
            crew.push(agent);
        }
        let crew = |agents: Vec<u32>| {
            let mut idle = Marks::new(agents.len());
            (0..agents.len()).for_each(|seat| idle.insert(seat));
            Crew { agents, idle }
        };
        let mut run = Self {
            graph,
            agents,
            kinds,
            now: 0,
            placements: vec![Placement::default(); tasks],
            pending,
            next: Vec::new(),
            queues: queues.into_iter().map(queue).collect(),
            crews: crews.into_iter().map(crew).collect(),
            seat,
            busy: BinaryHeap::new(),
            unblocks: vec![&[]; agents.len()],
        };
        for task in 0..tasks {
            if run.pending[task].waiting == 0 {
                run.release(task);
            }
        }
        run
    }

    /// Gives tasks to idle agents until there is no match left.
    fn assign(&mut self) {
        while let Some((need, kind)) = self.best() {
            let (queue, crew) = (&mut self.queues[need], &mut self.crews[kind]);
            let (Some(place), Some(seat)) = (queue.ready.first(), crew.idle.first()) else {
                return;
            };
            queue.ready.remove(place);
            crew.idle.remove(seat);
            // Tasks mostly start in the order of their queue, so load the next ones together.
            if place % TOGETHER == 0 {
                let soon = &queue.tasks[place..queue.tasks.len().min(place + TOGETHER)];
                self.graph.touch(soon);
                black_box(soon.iter().fold(0, |sum, task| sum ^ self.placements[*task as usize].start));
            }
            let (task, number) = (queue.tasks[place], crew.agents[seat]);
            let agent = number as usize;
            let time = self.graph.tasks()[task as usize].time;
            let finish = self.now + time.div_ceil(u64::from(self.agents[agent].speed.get()));
            self.placements[task as usize] = Placement { agent, start: self.now, finish };
            self.unblocks[agent] = self.graph.next(task as usize);
            self.busy.push(Reverse(u128::from(finish) << 64 | u128::from(number)));
        }
    }

    /// Finds the ready task with the highest priority for which an agent is idle. Returns the index of its
    /// needs and the kind of the agent.
    fn best(&self) -> Option<(usize, usize)> {
        let candidate = |need: usize| {
            let queue = &self.queues[need];
            let rank = queue.ranks[queue.ready.first()?];
            let idle = |kind: &&u32| self.crews[**kind as usize].idle.first().is_some();
            Some((rank, need, *self.kinds.able[need].iter().find(idle)? as usize))
        };
        (0..self.queues.len()).filter_map(candidate).min().map(|(_, need, kind)| (need, kind))
    }

    /// Moves time forward until an agent finishes. Returns false if no agent was busy.
    fn advance(&mut self) -> bool {
        let Some(Reverse(first)) = self.busy.peek() else { return false };
        self.now = (first >> 64) as u64;
        while let Some(Reverse(key)) = self.busy.peek().copied()
            && (key >> 64) as u64 == self.now
        {
            self.busy.pop();
            let agent = key as u32 as usize;
            let crew = &mut self.crews[self.kinds.kind_of[agent] as usize];
            crew.idle.insert(self.seat[agent] as usize);
            self.next.extend_from_slice(self.unblocks[agent]);
        }
        // Load all counters before any branch depends on them, so that the cache misses overlap.
        black_box(self.next.iter().fold(0, |sum, task| sum ^ self.pending[*task as usize].waiting));
        for at in 0..self.next.len() {
            let task = self.next[at] as usize;
            self.pending[task].waiting -= 1;
            if self.pending[task].waiting == 0 {
                self.release(task);
            }
        }
        self.next.clear();
        true
    }

    fn release(&mut self, task: usize) {
        self.queues[self.kinds.need(task)].ready.insert(self.pending[task].place as usize);
    }
}
