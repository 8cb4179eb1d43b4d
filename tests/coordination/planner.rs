//! The planner's advice comes true: a valid schedule reaches its time, and no other team is faster.

use std::num::NonZeroU64;

use althing::Capabilities;
use althing::coordination::Count;
use althing::coordination::advisor::{Context, Decision, Private, WorkAs, Workload};
use althing::coordination::dag::planted::{self, planted};
use althing::coordination::dag::{Task, TaskGraph};
use althing::coordination::planner::{
    Bottleneck, NoSchedule, PlanError, Planner, Recommendation, enough_agents,
};
use althing::coordination::schedule::{Agent, Priority, ScheduleError, list, verify};
use althing::coordination::sync_cost::{Shape, Table};
use althing_test_support::sized;
use proptest::prelude::*;
use rand::RngExt;

use crate::local_search::planned;
use crate::schedules::world::{agent, agents, edge, graph, graphs, graphs_of, needing_nothing};
use crate::support::{config, count, fraction, magnitude, random, shapes, sync};

fn planner(graph: &TaskGraph, agents: &[Agent]) -> Planner {
    Planner::new(graph.clone(), agents.to_vec(), NonZeroU64::MIN).expect("the graph can be planned")
}

fn advised(planner: &Planner) -> Recommendation {
    planner.plan().recommendation.expect("a team can do the work")
}

fn summary(planner: &Planner) -> (u32, f64, Bottleneck) {
    let it = advised(planner);
    (it.advice.point.agents.get(), it.advice.predicted, it.bottleneck)
}

/// One task, then `parts` in parallel, then one. Each takes 10.
fn fork_join(parts: usize) -> TaskGraph {
    let edges: Vec<_> = (1..=parts).flat_map(|part| [(0, part), (part, parts + 1)]).collect();
    graph(&vec![10; parts + 2], &edges)
}

/// Goes through the tasks, and pays for each one's rework, and for a sync at the start of each batch.
fn overhead_of_run(workload: &Workload, agents: Count, batch: u32) -> f64 {
    let surface = workload.surface();
    let cost = |task: u32| match task % batch {
        0 => surface.sync.at(agents),
        earlier => f64::from(earlier) * surface.staleness.at(agents),
    };
    (0..workload.job.tasks().get()).map(cost).sum()
}

fn prices() -> impl Strategy<Value = (f64, f64, Shape)> {
    let price = || prop_oneof![Just(0.0), 1e-3..0.5];
    (price(), price(), prop::sample::select(shapes()))
}

/// The naive twin of the search takes the `makespan` of every team of up to `most` agents.
fn compare_with_every_team(graph: &TaskGraph, most: usize, price: f64, makespan: impl Fn(&[Agent]) -> f64) {
    let mut planner = planner(graph, &Agent::alike(most));
    planner.workload_mut().sync = sync(price, Shape::Linear);
    let overhead = |k: usize| planner.workload().surface().best_batch(count(k as u32)).overhead;
    let times: Vec<_> = (1..=most).map(|k| makespan(&Agent::alike(k)) + overhead(k)).collect();
    let best = times.iter().copied().fold(f64::INFINITY, f64::min);
    let first = |limit: f64| times.iter().position(|time| *time <= limit).map(|at| count(at as u32 + 1));

    let it = advised(&planner);
    assert!(it.is_exhaustive);
    assert_eq!((Some(it.advice.point.agents), it.advice.predicted), (first(best), best));
    assert_eq!(Some(it.smallest_near.agents), first(1.05 * best * (1.0 + 1e-9)));
}

proptest! {
    #![proptest_config(config(300))]

    #[test]
    fn a_valid_schedule_reaches_the_predicted_time_and_no_row_is_better(
        graph in prop_oneof![graphs(8, 0), graphs(8, 6), graphs(60, 0), graphs(60, 6)],
        agents in prop_oneof![agents(24), (1..40_usize).prop_map(Agent::alike)],
        (price, rework, shape) in prices(),
        window in prop::option::weighted(0.2, 10..40_u32),
        has_market in any::<bool>(),
    ) {
        prop_assume!(graph.work() > 0);
        let mut planner = planner(&graph, &agents);
        let workload = planner.workload_mut();
        (workload.sync, workload.rework) = (sync(price, shape), magnitude(rework));
        workload.context = window.map(|window| Context { window: count(window), each: count(1) });
        workload.private = has_market.then(|| Private { spread: fraction(0.5), bid: magnitude(0.0) });
        let plan = planner.plan();
        prop_assert!(plan.rows.iter().all(|row| row.violation.is_none()));
        prop_assume!(window.is_none() || plan.recommendation.is_ok());
        let it = plan.recommendation.expect("a team can do the work");
        let (point, predicted) = (it.advice.point, it.advice.predicted);
        prop_assert_eq!(verify(&it.schedule, &graph, &agents[..point.agents.get() as usize]), Ok(()));
        prop_assert_eq!(predicted, it.schedule.makespan as f64 + point.overhead);
        let overhead = |batch| overhead_of_run(planner.workload(), point.agents, batch);
        prop_assert!((point.overhead - overhead(point.batch.get())).abs() <= 1e-12 * point.overhead);
        let mut batches = 1..=planner.workload().surface().batch_limit.get();
        prop_assert!(batches.all(|batch| overhead(batch) >= point.overhead * (1.0 - 1e-12)));
        prop_assert!(it.lower_bound <= predicted);
        let times = || plan.rows.iter().filter_map(|row| Some((row.point.agents, row.times.ok()?.scheduled)));
        prop_assert!(times().any(|row| row == (point.agents, predicted)));
        prop_assert!(times().all(|(_, time)| time >= predicted * (1.0 - 1e-12)));
        let near = times().find(|(_, time)| *time <= 1.05 * predicted * (1.0 + 1e-9));
        prop_assert_eq!(near.map(|(agents, _)| agents), Some(it.smallest_near.agents));
    }

    /// These graphs are too large for the local search, so each team has its list schedule.
    #[test]
    fn the_search_finds_what_trying_every_team_finds(
        graph in (510..600_usize).prop_flat_map(|tasks| graphs_of(tasks, 0)),
        most in 1..200_usize,
        price in prop_oneof![Just(0.0), 1e-3..0.3],
    ) {
        let graph = needing_nothing(&graph);
        compare_with_every_team(&graph, most, price, |team| {
            list(&graph, team, Priority::BottomLevel).expect("a schedule").makespan as f64
        });
    }

    #[test]
    fn with_delays_the_agents_are_the_bottleneck_exactly_if_more_would_help(graph in graphs(7, 20), most in 1..4_usize) {
        prop_assume!(graph.work() > 0);
        let (_, time, bottleneck) = summary(&planner(&graph, &Agent::alike(most)));
        let (_, unlimited, _) = summary(&planner(&graph, &Agent::alike(7)));
        prop_assert_eq!(bottleneck == Bottleneck::Agents, unlimited < time);
    }

    /// The twin has an agent for each task, so it shows what more agents would do.
    #[test]
    fn with_syncs_the_agents_are_the_bottleneck_exactly_if_more_would_help(
        graph in prop_oneof![graphs(7, 20), graphs(30, 0), (11..30_usize).prop_map(fork_join)],
        most in 1..9_usize,
        price in prop_oneof![1e-3..3.0, 3.0..60.0],
        rework in prop_oneof![Just(0.0), 1e-3..0.5],
        shape in prop::sample::select(shapes()),
    ) {
        prop_assume!(graph.work() > 0);
        let outcome = |agents| {
            let mut planner = planner(&graph, &Agent::alike(agents));
            planner.workload_mut().sync = sync(price, shape.clone());
            planner.workload_mut().rework = magnitude(rework);
            summary(&planner)
        };

        let (_, time, bottleneck) = outcome(most);
        let (_, unlimited, cause) = outcome(most.max(graph.tasks().len()));
        prop_assert_eq!(bottleneck, if unlimited < time { Bottleneck::Agents } else { cause });
    }

    #[test]
    fn enough_agents_reach_the_critical_path(graph in graphs(60, 0)) {
        let schedule = list(&graph, &Agent::alike(enough_agents(&graph)), Priority::BottomLevel);
        prop_assert_eq!(schedule.expect("a schedule").makespan, graph.span());
    }
}

/// Teams of 17 to 20 are not in the table, so the search must find them.
#[test]
fn the_search_compares_teams_by_their_shortened_schedules() {
    let mut random = random(1);
    for _ in 0..sized(1, 10) {
        let times: Vec<_> = (0..48).map(|_| random.random_range(20..50)).collect();
        let graph = graph(&times, &[]);
        let price = random.random_range(4.0..6.0);
        compare_with_every_team(&graph, 21, price, |team| planned(&graph, team));
    }
}

#[test]
fn a_fork_needs_an_agent_for_each_branch() {
    let graph = fork_join(12);
    assert_eq!(enough_agents(&graph), 12);
    assert_eq!(summary(&planner(&graph, &Agent::alike(20))), (12, 30.0, Bottleneck::CriticalPath));
    // Six agents need two rounds for the branches, and so do eleven.
    assert_eq!(summary(&planner(&graph, &Agent::alike(11))), (6, 40.0, Bottleneck::Agents));
    let five = advised(&planner(&graph, &Agent::alike(5)));
    assert_eq!((five.advice.point.agents, five.advice.predicted, five.lower_bound), (count(4), 50.0, 35.0));
}

/// 4,321 is not among the sizes of the table, and there are too many sizes to try them all.
#[test]
fn bisection_finds_the_team_for_a_large_graph() {
    let it = advised(&planner(&fork_join(4_321), &Agent::alike(10_000)));
    assert_eq!((it.advice.point.agents, it.advice.predicted, it.is_exhaustive), (count(4_321), 30.0, false));
    assert_eq!(it.smallest_near.agents, count(4_321));
}

#[test]
fn the_advice_is_close_to_a_planted_optimum() {
    let shape = planted::Shape { agents: 40, tasks: 2_000, edges: 3, length: 5_000 };
    let graph = planted(shape, &mut random(1)).expect("a graph").graph;
    let it = advised(&planner(&graph, &Agent::alike(40)));
    assert!((5_000.0..5_250.0).contains(&it.advice.predicted), "{}", it.advice.predicted);
}

#[test]
fn syncs_margins_and_delays_can_be_the_bottleneck() {
    let mut costly = planner(&fork_join(12), &Agent::alike(20));
    costly.workload_mut().sync = sync(2.0, Shape::Linear);
    assert_eq!(summary(&costly), (6, 50.0, Bottleneck::Coordination));
    let mut demanding = planner(&fork_join(12), &Agent::alike(5));
    // By the formula, five agents are 4.7 times as fast as one. Their schedule is 2.8 times as fast.
    demanding.workload_mut().margin = magnitude(2.0);
    assert_eq!(summary(&demanding), (1, 140.0, Bottleneck::Margin));
    demanding.workload_mut().margin = magnitude(1.0);
    assert_eq!(summary(&demanding), (4, 50.0, Bottleneck::Agents));
    let tasks = vec![Task { time: 10, ..Task::default() }; 3];
    let slow = TaskGraph::new(tasks, &[edge(0, 1, 4), edge(0, 2, 4)]).expect("a graph");
    assert_eq!(summary(&planner(&slow, &Agent::alike(3))), (2, 24.0, Bottleneck::Delays));
}

/// Twelve independent tasks that each take 10. A thirteenth takes no time, and spares the tests the exact search.
fn twelve_tasks() -> TaskGraph {
    graph(&[[10; 12].as_slice(), &[0]].concat(), &[])
}

#[test]
fn the_teams_that_are_not_available_decide_between_agents_and_syncs() {
    let outcome = |agents, cost| {
        let mut planner = planner(&twelve_tasks(), &Agent::alike(agents));
        planner.workload_mut().sync = cost;
        summary(&planner)
    };

    // No team of 7 to 11 has a shorter schedule than six agents, and twelve take 10 + 33.
    for agents in 6..=13 {
        assert_eq!(outcome(agents, sync(3.0, Shape::Linear)), (6, 35.0, Bottleneck::Coordination));
    }
    assert_eq!(outcome(5, sync(3.0, Shape::Linear)), (4, 39.0, Bottleneck::Agents));

    // Twelve agents only tie with six, but win if a sync is a little cheaper.
    assert_eq!(outcome(11, sync(10.0 / 6.0, Shape::Linear)).2, Bottleneck::Coordination);
    assert_eq!(outcome(11, sync(1.5, Shape::Linear)), (6, 27.5, Bottleneck::Agents));

    // Two agents lose more to this sync than they gain, but three would take only 40 + 65.
    assert_eq!(outcome(2, sync(65.0, Shape::Constant)), (1, 120.0, Bottleneck::Agents));
}

#[test]
fn a_faster_team_is_found_among_many_larger_ones() {
    let bottleneck = |agents, price| {
        let mut planner = planner(&graph(&[10; 400], &[]), &Agent::alike(agents));
        planner.workload_mut().sync = sync(price, Shape::Linear);
        advised(&planner).bottleneck
    };

    // Only the largest team has a shorter schedule than 200 agents.
    assert_eq!(bottleneck(200, 0.04), Bottleneck::Agents);
    assert_eq!(bottleneck(200, 0.06), Bottleneck::Coordination);
    // 200 agents beat 134, but neither 135 nor 400 do.
    assert_eq!(bottleneck(134, 0.1), Bottleneck::Agents);
}

#[test]
fn teams_with_an_unknown_cost_or_other_agents_are_not_ruled_out() {
    let tasks = twelve_tasks();

    let mut measured = planner(&tasks, &Agent::alike(20));
    let costs = Table::new((0..8).map(f64::from).collect()).expect("a table");
    measured.workload_mut().sync = sync(3.0, Shape::Measured(costs));
    assert_eq!(summary(&measured), (6, 35.0, Bottleneck::Agents));

    let mut team = Agent::alike(8);
    team[7] = agent(1, 1);
    let mut unequal = planner(&tasks, &team);
    unequal.workload_mut().sync = sync(3.0, Shape::Linear);
    assert_eq!(summary(&unequal), (6, 35.0, Bottleneck::Agents));
}

#[test]
fn long_delays_are_the_bottleneck_even_with_few_agents() {
    let fork = |time| {
        let edges = [1, 2, 3].map(|task| edge(0, task, 5));
        TaskGraph::new(vec![Task { time, ..Task::default() }; 4], &edges).expect("a graph")
    };
    assert_eq!(summary(&planner(&fork(1), &Agent::alike(2))), (1, 4.0, Bottleneck::Delays));
    assert_eq!(summary(&planner(&fork(1), &Agent::alike(10))), (1, 4.0, Bottleneck::Delays));
    assert_eq!(summary(&planner(&fork(10), &Agent::alike(2))), (2, 30.0, Bottleneck::Agents));
}

#[test]
fn a_team_is_compared_with_the_first_agent() {
    let chain = graph(&[8, 8], &[(0, 1)]);
    assert_eq!(summary(&planner(&chain, &[agent(0, 4), agent(0, 1)])), (1, 4.0, Bottleneck::CriticalPath));
    assert_eq!(summary(&planner(&chain, &[agent(0, 1), agent(0, 4)])), (2, 4.0, Bottleneck::CriticalPath));
}

#[test]
fn a_vote_adds_its_time_and_a_market_promises_no_savings() {
    let mut planner = planner(&fork_join(12), &Agent::alike(20));
    let workload = planner.workload_mut();
    workload.sync = sync(0.5, Shape::Constant);
    workload.decision = Some(Decision { faults: 1 });
    workload.private = Some(Private { spread: fraction(0.5), bid: magnitude(0.0) });
    let advice = advised(&planner).advice;
    assert_eq!((advice.work_as, advice.point.time, advice.predicted), (WorkAs::Market, 30.5, 31.0));
}

#[test]
fn teams_that_cannot_hold_the_tasks_have_no_time() {
    let mut planner = planner(&fork_join(12), &Agent::alike(11));
    planner.workload_mut().context = Some(Context { window: count(2), each: count(1) });
    assert_eq!(summary(&planner), (7, 40.0, Bottleneck::Agents));
    let six = planner.plan().rows.into_iter().find(|row| row.point.agents == count(6)).expect("a row");
    assert_eq!(six.times, Err(NoSchedule::TooFewAgents { needed: count(7) }));
}

#[test]
fn graphs_that_cannot_be_planned_are_refused() {
    let refused = |graph, agents| Planner::new(graph, agents, NonZeroU64::MIN).expect_err("it is refused");
    assert_eq!(refused(graph(&[0], &[]), Agent::alike(1)), PlanError::NoWork);
    assert_eq!(refused(graph(&[1], &[]), Vec::new()), ScheduleError::NoAgent { task: 0, agents: 0 }.into());
    let special = TaskGraph::new(vec![Task { time: 1, needs: Capabilities::from_bits(2) }], &[]);
    let nobody = ScheduleError::NoAgent { task: 0, agents: 1 };
    assert_eq!(refused(special.expect("a graph"), vec![agent(1, 1)]), nobody.into());
}
