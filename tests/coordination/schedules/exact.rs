//! Compares the exact search with one that tries everything.

use althing::coordination::dag::{Task, TaskGraph};
use althing::coordination::schedule::{Agent, Durations, Priority, TimeTable, exact, heft, list, verify};
use althing_test_support::sized;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};

use crate::schedules::world::{
    agents, agents_of, edges, graph, graphs, graphs_of, needing_nothing, tables, tables_of, ten_tasks,
};

/// Tries every order of the tasks that respects the dependencies, with every choice of agents. It skips
/// only schedules that are already as long as the best one found.
fn brute_force(graph: &TaskGraph, durations: &(impl Durations + ?Sized)) -> u64 {
    let (mut best, tasks) = (u64::MAX, graph.tasks().len());
    go_on(graph, durations, &mut vec![None; tasks], &mut vec![0; durations.agents()], &mut best);
    best
}

fn go_on(
    graph: &TaskGraph,
    durations: &(impl Durations + ?Sized),
    placed: &mut Vec<Option<(usize, u64)>>,
    free: &mut Vec<u64>,
    best: &mut u64,
) {
    let lasts = free.iter().copied().max().unwrap_or(0);
    if lasts >= *best {
        return;
    }
    if placed.iter().all(Option::is_some) {
        *best = lasts;
        return;
    }
    for task in 0..placed.len() {
        if placed[task].is_some() || graph.predecessors(task).any(|(before, _)| placed[before].is_none()) {
            continue;
        }
        for agent in 0..durations.agents() {
            let Some(time) = durations.duration(graph, task, agent) else { continue };
            let mut start = free[agent];
            for (before, delay) in graph.predecessors(task) {
                let (at, finish) = placed[before].expect("the task is placed");
                start = start.max(if at == agent { finish } else { finish + delay });
            }
            let was = std::mem::replace(&mut free[agent], start + time);
            placed[task] = Some((agent, start + time));
            go_on(graph, durations, placed, free, best);
            placed[task] = None;
            free[agent] = was;
        }
    }
}

/// Checks the exact search. Returns whether HEFT misses the best schedule.
fn check(graph: &TaskGraph, durations: &(impl Durations + ?Sized)) -> Result<bool, TestCaseError> {
    let best = exact(graph, durations, 10_000_000).expect("the search finishes");
    prop_assert_eq!(verify(&best, graph, durations), Ok(()));
    prop_assert_eq!(best.makespan, brute_force(graph, durations));
    let heft = heft(graph, durations).expect("the graph can be scheduled");
    prop_assert!(heft.bounds.lower <= best.makespan && best.makespan <= heft.makespan);
    Ok(best.makespan < heft.makespan)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(50, 200)))]

    #[test]
    fn it_finds_the_best_schedule_with_delays(
        (graph, times) in (graphs(5, 12), tables(5, 3)),
    ) {
        check(&graph, &times)?;
    }

    #[test]
    fn it_finds_the_best_schedule_for_different_agents(graph in graphs(5, 12), agents in agents(3)) {
        check(&graph, &agents[..])?;
    }

    #[test]
    fn it_finds_the_best_schedule_for_identical_agents(graph in graphs(6, 6), k in 1..4_usize) {
        check(&graph, &Agent::alike(k)[..])?;
    }
}

/// The same with exactly seven and eight tasks, from a fixed seed. There are 12 graphs of each size, with
/// and without delays, for two and three agents. A quick run has 4 graphs each of six and seven tasks.
#[test]
fn it_finds_the_best_schedule_of_seven_and_eight_tasks() {
    let seed = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let mut runner = TestRunner::new_with_rng(ProptestConfig::default(), seed);
    let (mut delayed, mut short) = (0, 0);
    let graphs = sized(8, 24);
    let fewest = sized(6, 7);
    for (tasks, agents, delays) in
        (0..graphs).map(|case| (fewest + case % 2, 2 + case / 2 % 2, case / 4 % 2 * 9))
    {
        let all = (graphs_of(tasks, delays as u64), agents_of(agents), tables_of(tasks, agents));
        let (graph, unlike, times) = all.new_tree(&mut runner).expect("there is a case").current();
        assert_eq!((graph.tasks().len(), unlike.len(), times.agents), (tasks, agents, agents));
        delayed += usize::from(edges(&graph).iter().any(|edge| edge.delay > 0));
        let of_each =
            [check(&graph, &Agent::alike(agents)[..]), check(&graph, &unlike[..]), check(&graph, &times)];
        short += of_each.into_iter().filter(|it| it.clone().expect("the search succeeds")).count();
    }
    // Make sure that the test covers delays and cases in which HEFT is not optimal.
    let enough = sized(3, 10);
    assert!(
        delayed >= enough && short >= enough,
        "{delayed} graphs with delays, {short} of {} not found by HEFT",
        3 * graphs
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(25, 100)))]

    /// Compares both of Graham's theorems (1969) with the best schedule.
    #[test]
    fn list_schedules_keep_grahams_bounds(graph in graphs(9, 0), k in 1..5_usize) {
        let (graph, agents, wide) = (needing_nothing(&graph), Agent::alike(k), k as u64);
        let best = exact(&graph, &agents[..], 10_000_000).expect("the search finishes").makespan;
        for priority in [Priority::BottomLevel, Priority::LongestTask] {
            let schedule = list(&graph, &agents, priority).expect("the graph can be scheduled");
            prop_assert!(schedule.bounds.lower <= best);
            prop_assert!(wide * schedule.makespan <= (2 * wide - 1) * best);
            if graph.edges() == 0 && priority == Priority::LongestTask {
                prop_assert!(3 * wide * schedule.makespan <= (4 * wide - 1) * best);
            }
        }
    }

    #[test]
    fn lpt_keeps_its_bound(times in prop::collection::vec(1..30_u64, 1..=10), k in 1..5_usize) {
        let (graph, agents, wide) = (graph(&times, &[]), Agent::alike(k), k as u64);
        let best = exact(&graph, &agents[..], 10_000_000).expect("the search finishes").makespan;
        let schedule = list(&graph, &agents, Priority::LongestTask).expect("the graph can be scheduled");
        prop_assert!(3 * wide * schedule.makespan <= (4 * wide - 1) * best);
    }
}

/// Counts the partial schedules that the search needs. If it skipped fewer of them, the numbers would go
/// up.
#[test]
fn the_search_skips_what_it_can() {
    let needs = |graph: &TaskGraph, durations: &dyn Durations, nodes: u64| {
        assert!(exact(graph, durations, nodes).is_ok(), "it needs more than {nodes}");
        assert!(exact(graph, durations, nodes - 1).is_err(), "it needs fewer than {nodes}");
    };
    let (ten, times) = ten_tasks();
    let lpt = graph(&[5, 5, 4, 4, 3, 3, 3], &[]);
    let (delayed, alike) =
        (TaskGraph::new(ten_times(&times), &edges(&ten)).expect("the graph is valid"), Alike(3));
    let at_once: Vec<_> = edges(&ten).iter().map(|it| (it.from, it.to)).collect();
    let at_once = graph(&[14, 13, 11, 13, 12, 13, 7, 5, 18, 21], &at_once);
    needs(&ten, &times, 58_244);
    needs(&lpt, &alike, 745);
    needs(&delayed, &alike, 13_982);
    needs(&at_once, &Alike(2), 1_079);
}

fn ten_times(times: &TimeTable) -> Vec<Task> {
    let first =
        |row: &Vec<Option<u64>>| Task { time: row[0].expect("every agent can do it"), ..Task::default() };
    times.times.iter().map(first).collect()
}

/// The given number of agents of speed 1 that can do everything.
struct Alike(usize);

impl Durations for Alike {
    fn agents(&self) -> usize {
        self.0
    }

    fn duration(&self, graph: &TaskGraph, task: usize, agent: usize) -> Option<u64> {
        graph.tasks().get(task).filter(|_| agent < self.0).map(|task| task.time)
    }
}
