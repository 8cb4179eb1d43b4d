//! The planner shortens its schedules by moving and swapping tasks.

use std::num::NonZeroU64;

use althing::coordination::dag::planted::{Shape, planted};
use althing::coordination::dag::{Task, TaskGraph};
use althing::coordination::planner::{Plan, Planner};
use althing::coordination::schedule::{Agent, Priority, exact, heft, list, verify};
use althing_test_support::sized;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use rand::RngExt;

use crate::schedules::world::{agents, agents_of, edges, graph, graphs, graphs_of};
use crate::support::{config, random};

fn plan(graph: &TaskGraph, agents: &[Agent]) -> Plan {
    Planner::new(graph.clone(), agents.to_vec(), NonZeroU64::MIN).expect("there is work").plan()
}

/// The makespan that the planner finds for the complete team.
pub(crate) fn planned(graph: &TaskGraph, agents: &[Agent]) -> f64 {
    let row = plan(graph, agents).rows.pop().expect("a row");
    assert_eq!(row.violation, None);
    row.times.expect("a schedule").scheduled
}

/// The makespan from which the local search starts.
fn greedy(graph: &TaskGraph, agents: &[Agent]) -> f64 {
    let schedule = match graph.delays() {
        0 => list(graph, agents, Priority::BottomLevel),
        _ => heft(graph, agents),
    };
    schedule.expect("a schedule").makespan as f64
}

/// Adds tasks that take no time, until the graph is too large for the planner's exact search.
fn padded(graph: &TaskGraph) -> TaskGraph {
    let mut tasks = graph.tasks().to_vec();
    tasks.resize(exact::MOST_TASKS + 1, Task::default());
    TaskGraph::new(tasks, &edges(graph)).expect("the graph was valid")
}

/// Takes problems with their optimal makespans, and checks that the greedy schedules miss what the planner reaches.
fn assert_near_optimal(problems: impl Iterator<Item = (TaskGraph, Vec<Agent>, u64)>) {
    let mut ratios = Vec::new();
    let mut greedy_misses = 0;
    for (graph, agents, optimum) in problems {
        let ratio = planned(&graph, &agents) / optimum as f64;
        assert!((1.0..=1.03).contains(&ratio), "{ratio} times the optimum for {agents:?} and {graph:?}");

        ratios.push(ratio);
        greedy_misses += usize::from(greedy(&graph, &agents) > 1.03 * optimum as f64);
    }

    let mean = ratios.iter().sum::<f64>() / ratios.len() as f64;
    assert!(mean <= 1.01, "{mean} times the optimum on average");
    assert!(greedy_misses >= 3, "only {greedy_misses} problems need the search");
}

proptest! {
    #![proptest_config(config(300))]

    #[test]
    fn schedules_are_valid_repeatable_and_never_longer_than_the_greedy_ones(
        graph in prop_oneof![graphs(40, 0), graphs(40, 6)],
        agents in prop_oneof![agents(6), (2..7_usize).prop_map(Agent::alike)],
    ) {
        prop_assume!(graph.work() > 0);
        let first = plan(&graph, &agents);
        prop_assert_eq!(&first, &plan(&graph, &agents));

        for row in &first.rows {
            let team = &agents[..row.point.agents.get() as usize];
            prop_assert_eq!(&row.violation, &None);
            prop_assert!(row.times.expect("a schedule").scheduled <= greedy(&graph, team));
        }

        let schedule = first.recommendation.expect("a team can do the work").schedule;
        prop_assert_eq!(verify(&schedule, &graph, &agents[..schedule.agents]), Ok(()));
    }
}

#[test]
fn schedules_are_near_the_optimum_of_an_exact_search() {
    let mut runner = TestRunner::deterministic();
    let graphs = prop_oneof![graphs_of(8, 0), graphs_of(8, 6)];
    let teams = prop_oneof![agents_of(3), (2..4_usize).prop_map(Agent::alike)];
    let problems = (graphs, teams);

    assert_near_optimal((0..sized(40, 400)).map(|_| {
        let (graph, agents) = problems.new_tree(&mut runner).expect("a problem").current();
        let optimum = exact(&graph, &agents[..], u64::MAX).expect("the search finishes").makespan;
        (padded(&graph), agents, optimum)
    }));
}

#[test]
fn schedules_are_near_a_planted_optimum() {
    let mut random = random(1000);

    assert_near_optimal((0..sized(20, 200)).map(|_| {
        let shape = Shape {
            agents: random.random_range(2..=8),
            tasks: random.random_range(13..=30),
            edges: random.random_range(0..=2),
            length: 1_000,
        };
        let graph = planted(shape, &mut random).expect("a graph").graph;
        (graph, Agent::alike(shape.agents), shape.length)
    }));
}

/// The example in the documentation of the search, also with times that only just fit in a graph.
#[test]
fn one_swap_balances_two_agents() {
    for tick in [1, u64::MAX / 12] {
        let tasks = padded(&graph(&[3, 3, 2, 2, 2].map(|time| time * tick), &[]));
        let agents = Agent::alike(2);

        assert_eq!(greedy(&tasks, &agents), (7 * tick) as f64);
        assert_eq!(planned(&tasks, &agents), (6 * tick) as f64);
    }
}

/// The budget does not allow one round for a graph of this size, so the search costs it no time.
#[test]
fn a_large_graph_keeps_its_list_schedules() {
    let mut random = random(1);
    let times: Vec<_> = (0..1_000).map(|_| random.random_range(2_000..5_000)).collect();
    let tasks = graph(&times, &[]);

    for row in plan(&tasks, &Agent::alike(400)).rows {
        let team = Agent::alike(row.point.agents.get() as usize);
        assert_eq!(row.times.expect("a schedule").scheduled, greedy(&tasks, &team));
    }
}
