//! Compares list schedules with a simple scheduler and with the simulator.

use std::cmp::Reverse;

use althing::coordination::dag::TaskGraph;
use althing::coordination::laws::Load;
use althing::coordination::schedule::{Agent, Bounds, Durations, Placement, Priority, heft, list, verify};
use althing::coordination::simulator::{self, Running, Syncs};
use althing::coordination::{Count, NonNegative, Positive};
use althing_test_support::sized;
use proptest::prelude::*;

use crate::schedules::world::{self, agents, edges, graphs, tables};

/// A simple list scheduler. At each step it looks at all tasks in order of priority, and at all agents for
/// each.
fn naive(graph: &TaskGraph, agents: &[Agent], priorities: &[u64]) -> Vec<Placement> {
    let tasks = graph.tasks().len();
    let mut placed: Vec<Option<Placement>> = vec![None; tasks];
    let mut order: Vec<_> = (0..tasks).collect();
    order.sort_by_key(|task| Reverse(priorities[*task]));
    // Tasks known to have ended. A task that takes no time ends in the next step.
    let (mut now, mut over) = (0, vec![false; tasks]);
    while over.contains(&false) {
        for &task in &order {
            let could_begin = placed[task].is_none() && graph.predecessors(task).all(|(it, _)| over[it]);
            let busy =
                |agent| (0..tasks).any(|it| !over[it] && placed[it].is_some_and(|it| it.agent == agent));
            let able = (0..agents.len())
                .filter(|agent| could_begin && agents[*agent].capabilities.covers(graph.tasks()[task].needs));
            let preference = |agent: &usize| {
                let Agent { capabilities, speed } = agents[*agent];
                (Reverse(speed), capabilities.len(), capabilities, *agent)
            };
            if let Some(agent) = able.filter(|agent| !busy(*agent)).min_by_key(preference) {
                let finish = now + agents.duration(graph, task, agent).expect("the agent can do it");
                placed[task] = Some(Placement { agent, start: now, finish });
            }
        }
        let running = (0..tasks).filter(|task| !over[*task]).filter_map(|task| placed[task]);
        now = running.map(|it| it.finish).min().expect("some agent is busy");
        (0..tasks).for_each(|task| over[task] |= placed[task].is_some_and(|it| it.finish <= now));
    }
    placed.into_iter().flatten().collect()
}

/// The length of the longest path, found by following all paths.
fn span(graph: &TaskGraph, time: &dyn Fn(usize) -> u64) -> u64 {
    fn from(graph: &TaskGraph, time: &dyn Fn(usize) -> u64, task: usize) -> u64 {
        time(task) + graph.successors(task).map(|(next, _)| from(graph, time, next)).max().unwrap_or(0)
    }
    (0..graph.tasks().len()).map(|task| from(graph, time, task)).max().unwrap_or(0)
}

fn times(graph: &TaskGraph, durations: &(impl Durations + ?Sized), task: usize) -> Vec<u64> {
    (0..durations.agents()).filter_map(|agent| durations.duration(graph, task, agent)).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(3, 10)))]

    /// Tasks are loaded in batches of 64, and priorities of up to 32 bits are sorted in another way.
    #[test]
    fn long_lists_and_large_priorities_match_the_simple_scheduler(
        times in prop::collection::vec(0..9_u64, 150),
        edges in prop::collection::vec((0..150_usize, 0..150_usize), 400),
        agents in 1..6_usize,
    ) {
        let edges: Vec<_> = edges.into_iter().filter(|(from, to)| from > to).collect();
        let (graph, agents) = (world::graph(&times, &edges), Agent::alike(agents));
        let mut levels = Vec::new();
        for (task, time) in times.iter().enumerate() {
            levels.push(time + graph.successors(task).map(|(next, _)| levels[next]).max().unwrap_or(0));
        }
        let schedule = list(&graph, &agents, Priority::BottomLevel).expect("the graph can be scheduled");
        prop_assert_eq!(&schedule.placements, &naive(&graph, &agents, &levels));
        let large: Vec<_> = levels.iter().map(|level| level << 30).collect();
        prop_assert_eq!(list(&graph, &agents, Priority::Given(&large)), Ok(schedule));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(200, 1_000)))]

    #[test]
    fn list_schedules_match_the_simple_scheduler(
        graph in graphs(12, 0),
        agents in agents(5),
        given in prop::collection::vec(0..4_u64, 12),
    ) {
        let (tasks, levels) = (graph.tasks(), graph.bottom_levels());
        let longest: Vec<_> = tasks.iter().map(|task| task.time).collect();
        let given = &given[..tasks.len()];
        for (priority, priorities) in [
            (Priority::BottomLevel, &levels[..]),
            (Priority::LongestTask, &longest),
            (Priority::Given(given), given),
        ] {
            let schedule = list(&graph, &agents, priority).expect("the graph can be scheduled");
            prop_assert_eq!(verify(&schedule, &graph, &agents[..]), Ok(()));
            prop_assert_eq!(&schedule.placements, &naive(&graph, &agents, priorities));
        }
    }

    /// The event simulator gets the tasks in order of priority. It must start each of them at the same time
    /// as the list schedule, and stay within Graham's bounds plus the syncs.
    #[test]
    fn list_schedules_match_the_simulator(
        graph in graphs(30, 0),
        agents in 1..6_usize,
        every in 1..40_u32,
        pause in 0..5_u32,
    ) {
        // The simulator does not support tasks that take no time.
        let times: Vec<_> = graph.tasks().iter().map(|task| task.time + 1).collect();
        let edges: Vec<_> = edges(&graph).iter().map(|edge| (edge.from, edge.to)).collect();
        let graph = world::graph(&times, &edges);
        let levels = graph.bottom_levels();
        let mut order: Vec<_> = (0..times.len()).collect();
        order.sort_by_key(|task| Reverse(levels[*task]));
        let place = |task| order.iter().position(|it| *it == task).expect("every task is in the list");
        let tasks: Vec<_> = order.iter().map(|task| simulator::Task {
            time: Positive::new(times[*task] as f64).expect("it takes at least one tick"),
            after: graph.predecessors(*task).map(|(before, _)| place(before)).collect(),
        }).collect();
        let k = Count::new(agents as u32).expect("there is at least one");
        let every = Count::new(every).expect("there is at least one");
        let pause = NonNegative::new(f64::from(pause)).expect("not negative");
        let syncs = Syncs { every, pause, rework: NonNegative::ZERO, running: Running::Held };
        let run = simulator::run(&tasks, k, syncs).expect("there is no cycle");
        let free = Syncs { pause: NonNegative::ZERO, ..syncs };
        let free = simulator::run(&tasks, k, free).expect("there is no cycle");
        let schedule = list(&graph, &Agent::alike(agents), Priority::BottomLevel).expect("the graph can be scheduled");
        for (task, it) in schedule.placements.iter().enumerate() {
            prop_assert_eq!(free.begun[place(task)], it.start as f64);
        }
        prop_assert_eq!(run.makespan - run.paused, schedule.makespan as f64);
        let load = Load::new(
            Positive::new(graph.work() as f64).expect("it takes at least one tick"),
            Positive::new(graph.span() as f64).expect("it takes at least one tick"),
        ).expect("the span is at most the work");
        let stops = times.len().div_ceil(every.get() as usize) as f64;
        let paid = |time: f64| time + stops * pause.get();
        prop_assert!(run.makespan >= paid(load.at_least(k.into())));
        prop_assert!(run.makespan <= paid(load.at_most(k.into())) + 1e-9);
    }

    /// Recalculates both bounds from their definitions.
    #[test]
    fn the_bounds_of_a_list_schedule(graph in graphs(8, 0), agents in agents(5)) {
        let tasks = || 0..graph.tasks().len();
        let all = |task| times(&graph, &agents[..], task);
        let least = |task| all(task).into_iter().min().expect("some agent can do it");
        let most = |task| all(task).into_iter().max().expect("some agent can do it");
        let shares = tasks().map(|task| graph.tasks()[task].needs).chain([Default::default()]).map(|needs| {
            let work: u64 = graph.tasks().iter().filter(|it| it.needs.covers(needs)).map(|it| it.time).sum();
            let able = agents.iter().filter(|agent| agent.capabilities.covers(needs));
            work.div_ceil(able.map(|agent| u64::from(agent.speed.get())).sum())
        });
        let share = tasks().map(least).sum::<u64>().div_ceil(agents.len() as u64);
        let lower = span(&graph, &least).max(share).max(shares.max().expect("there is at least one"));
        let fewest = tasks().map(|task| all(task).len()).min().expect("there is at least one") as u64;
        let longest = span(&graph, &most);
        let upper = (tasks().map(most).sum::<u64>() - longest) / fewest + longest;
        let schedule = list(&graph, &agents, Priority::BottomLevel).expect("the graph can be scheduled");
        prop_assert_eq!(schedule.bounds, Bounds { lower, upper });
    }

    #[test]
    fn the_bounds_of_heft((graph, table) in (graphs(8, 9), tables(8, 4))) {
        let tasks = || 0..graph.tasks().len();
        let least = |task| times(&graph, &table, task).into_iter().min().expect("some agent can do it");
        let work = tasks().map(least).sum::<u64>();
        let lower = span(&graph, &least).max(work.div_ceil(table.agents as u64));
        let delay = |task| graph.predecessors(task).map(|(_, delay)| delay).max().unwrap_or(0);
        let upper = work + tasks().map(delay).sum::<u64>();
        let schedule = heft(&graph, &table).expect("the graph can be scheduled");
        prop_assert_eq!(schedule.bounds, Bounds { lower, upper });
        prop_assert_eq!(verify(&schedule, &graph, &table), Ok(()));
    }

    /// HEFT puts each task where it ends first, including gaps between earlier tasks.
    #[test]
    fn heft_leaves_no_gap_that_is_long_enough((graph, table) in (graphs(10, 9), tables(10, 4))) {
        let schedule = heft(&graph, &table).expect("the graph can be scheduled");
        let ranks = heft::upward_ranks(&graph, &table).expect("some agent can do every task");
        let mut order: Vec<_> = graph.in_order().collect();
        order.sort_by(|one, other| ranks[*other].total_cmp(&ranks[*one]));
        for (done, &task) in order.iter().enumerate() {
            let placed: Vec<_> = order[..done].iter().map(|it| schedule.placements[*it]).collect();
            let options = (0..table.agents).filter_map(|agent| {
                let time = table.times[task][agent]?;
                let arrival = graph.predecessors(task).map(|(before, delay)| {
                    let it = schedule.placements[before];
                    it.finish + if it.agent == agent { 0 } else { delay }
                });
                let ready = arrival.max().unwrap_or(0);
                // The first time from which the agent is free for long enough.
                let free = |start: &u64| placed.iter().all(|it| {
                    it.agent != agent || it.finish <= *start || *start + time <= it.start
                });
                Some(((ready..).find(free).expect("the agent is free at some point") + time, agent))
            });
            let (finish, agent) = options.min().expect("some agent can do it");
            let it = schedule.placements[task];
            prop_assert_eq!((it.finish, it.agent), (finish, agent));
        }
    }
}
