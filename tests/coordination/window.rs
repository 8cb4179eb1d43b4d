//! No agent gets more tasks than its context window holds.

use std::num::NonZeroU64;

use althing::Capabilities;
use althing::coordination::advisor::{Context, Infeasible};
use althing::coordination::dag::{Task, TaskGraph};
use althing::coordination::planner::{Bottleneck, NoSchedule, Plan, Planner};
use althing::coordination::schedule::{Agent, Durations, verify};
use proptest::prelude::*;

use crate::schedules::world::{agent, agents, graph, graphs};
use crate::support::{config, count};

fn plan(graph: &TaskGraph, agents: &[Agent], window: usize) -> Plan {
    let mut planner = Planner::new(graph.clone(), agents.to_vec(), NonZeroU64::MIN).expect("there is work");
    planner.workload_mut().context = Some(Context { window: count(window as u32), each: count(1) });
    planner.plan()
}

/// The time of the complete team, and whether the planner calls it optimal.
fn time_of_all(plan: &Plan, agents: &[Agent]) -> Option<(f64, bool)> {
    let row = plan.rows.iter().find(|row| row.point.agents == count(agents.len() as u32)).expect("a row");
    row.times.ok().map(|times| (times.scheduled, times.is_optimal))
}

/// The naive twin tries each task on each agent, in every order. `placed` has the agent and the end of each task.
fn shortest(
    graph: &TaskGraph,
    agents: &[Agent],
    window: usize,
    placed: &[Option<(usize, u64)>],
) -> Option<u64> {
    if placed.iter().all(Option::is_some) {
        return placed.iter().flatten().map(|(_, finish)| *finish).max();
    }

    let extend = |task: usize, agent: usize| {
        let mut start =
            placed.iter().flatten().filter(|own| own.0 == agent).map(|own| own.1).max().unwrap_or(0);
        for (from, delay) in graph.predecessors(task) {
            let (other, finish) = placed[from]?;
            start = start.max(finish + if other == agent { 0 } else { delay });
        }

        let mut placed = placed.to_vec();
        placed[task] = Some((agent, start + agents.duration(graph, task, agent)?));
        let is_held =
            |task: &usize| graph.tasks()[*task].time > 0 && placed[*task].is_some_and(|own| own.0 == agent);
        if (0..placed.len()).filter(is_held).count() > window {
            return None;
        }
        shortest(graph, agents, window, &placed)
    };
    let open = (0..placed.len()).filter(|task| placed[*task].is_none());
    open.flat_map(|task| (0..agents.len()).filter_map(move |agent| extend(task, agent))).min()
}

/// Hall's theorem: the tasks fit exactly if each set of needs has enough room among the agents that meet one of them.
fn fits(graph: &TaskGraph, agents: &[Agent], window: usize) -> bool {
    (1..16_u64).all(|set| {
        let needs = || (0..4).filter(|bits| set >> bits & 1 == 1).map(Capabilities::from_bits);
        let tasks =
            graph.tasks().iter().filter(|task| task.time > 0 && needs().any(|need| need == task.needs));
        let able = agents.iter().filter(|agent| needs().any(|need| agent.capabilities.covers(need)));
        tasks.count() <= able.count() * window
    })
}

proptest! {
    #![proptest_config(config(300))]

    #[test]
    fn the_advised_schedule_keeps_the_window_and_exists_if_the_tasks_fit(
        graph in prop_oneof![graphs(40, 0), graphs(40, 6)],
        agents in prop_oneof![agents(16), (13..30_usize).prop_map(Agent::alike)],
        spare in 0..3_usize,
    ) {
        prop_assume!(graph.work() > 0);
        let window = graph.tasks().len().div_ceil(agents.len()) + spare;
        let plan = plan(&graph, &agents, window);
        prop_assert!(plan.rows.iter().all(|row| row.violation.is_none()));
        prop_assert_eq!(time_of_all(&plan, &agents).is_some(), fits(&graph, &agents, window));

        if let Ok(advised) = plan.recommendation {
            let schedule = advised.schedule;
            prop_assert_eq!(verify(&schedule, &graph, &agents[..schedule.agents]), Ok(()));
            for agent in 0..schedule.agents {
                let held = schedule.placements.iter().filter(|task| task.agent == agent && task.start < task.finish);
                prop_assert!(held.count() <= window);
            }
        }
    }

    #[test]
    fn a_small_plan_has_the_shortest_schedule_that_keeps_the_window(
        graph in prop_oneof![graphs(5, 0), graphs(5, 6)],
        agents in prop_oneof![agents(3), (2..4_usize).prop_map(Agent::alike)],
        window in 1..4_usize,
    ) {
        prop_assume!(graph.work() > 0);
        let expected = shortest(&graph, &agents, window, &vec![None; graph.tasks().len()]);
        let found = time_of_all(&plan(&graph, &agents, window), &agents);
        prop_assert_eq!(found, expected.map(|ticks| (ticks as f64, true)));
    }
}

#[test]
fn seven_short_tasks_beside_a_long_one_need_a_third_agent() {
    let tasks = graph(&[14, 2, 2, 2, 2, 2, 2, 2], &[]);
    let outcome = |agents| {
        let advised = plan(&tasks, &Agent::alike(agents), 4).recommendation.expect("the tasks fit");
        (advised.advice.point.agents.get(), advised.advice.predicted, advised.bottleneck)
    };

    assert_eq!(outcome(8), (3, 14.0, Bottleneck::CriticalPath));
    assert_eq!(outcome(2), (2, 20.0, Bottleneck::Agents));
}

#[test]
fn a_specialist_cannot_hold_more_than_its_window() {
    let special = Task { time: 1, needs: Capabilities::from_bits(1) };
    let tasks = TaskGraph::new(vec![special; 3], &[]).expect("a graph");
    let plan = plan(&tasks, &[agent(1, 1), agent(0, 1), agent(0, 1)], 2);

    assert_eq!(plan.recommendation, Err(Infeasible::Agents { needed: count(4), at_most: count(3) }));
    assert_eq!(plan.rows.last().expect("a row").times, Err(NoSchedule::NoRoom));
}
