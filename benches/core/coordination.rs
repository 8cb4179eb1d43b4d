//! Measures how long schedules, fits and advice take.
//!
//! The graphs are built around a known best schedule in which every agent is busy all the time. Up to
//! five edges lead to each task, and the tasks are numbered at random.
//!
//! - **list**: a list schedule by bottom levels, including its priorities and bounds.
//! - **naive**: the same schedule without bounds, by a naive implementation that looks at all agents for
//!   each task.
//! - **fit**: a fit of the universal scalability law to 1,000 measurements, with all its statistics.
//! - **plan**: the planner's complete search among 10,000 agents, with its table and verification.
//! - **advice**: the advisor, compared with a scan of the complete surface.
//!
//! Only `TEST_SIZE=large` adds the graphs of more than 10,000 tasks.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::hint::black_box;
use std::num::NonZeroU64;
use std::time::Duration;

use althing::coordination::advisor::{Workload, advise};
use althing::coordination::dag::TaskGraph;
use althing::coordination::dag::planted::{Planted, Shape, planted};
use althing::coordination::laws::Load;
use althing::coordination::planner::Planner;
use althing::coordination::regimes::Job;
use althing::coordination::schedule::{Agent, Placement, Priority, heft, list};
use althing::coordination::sync_cost::{self, SyncCost};
use althing::coordination::usl::fit;
use althing::coordination::{Count, NonNegative, OutOfDomain, Positive};
use althing_test_support::sized;
use criterion::{BatchSize, BenchmarkId, Criterion, Throughput, criterion_group, criterion_main};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

fn random() -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(0)
}

fn graph(tasks: usize, agents: usize) -> TaskGraph {
    let shape = Shape { agents, tasks, edges: 5, length: 100 * tasks.div_ceil(agents) as u64 };
    let Planted { graph, .. } = planted(shape, &mut random()).expect("a valid graph");
    graph
}

/// The naive list schedule: it searches all agents whenever a task starts or ends.
fn naive(graph: &TaskGraph, agents: usize) -> Vec<Placement> {
    let (tasks, levels) = (graph.tasks(), graph.bottom_levels());
    let mut waiting: Vec<_> = (0..tasks.len()).map(|task| graph.predecessors(task).len()).collect();
    let mut ready: BinaryHeap<_> = (0..tasks.len())
        .filter(|task| waiting[*task] == 0)
        .map(|task| (levels[task], Reverse(task)))
        .collect();
    let mut does: Vec<Option<(usize, u64)>> = vec![None; agents];
    let (mut placements, mut now, mut left) = (vec![Placement::default(); tasks.len()], 0, tasks.len());
    while left > 0 {
        while let Some(agent) = does.iter().position(Option::is_none) {
            let Some((_, Reverse(task))) = ready.pop() else { break };
            let finish = now + tasks[task].time;
            placements[task] = Placement { agent, start: now, finish };
            does[agent] = Some((task, finish));
        }
        now = does.iter().flatten().map(|(_, finish)| *finish).min().expect("an agent is busy");
        for it in &mut does {
            let Some((task, _)) = it.take_if(|(_, finish)| *finish == now) else { continue };
            left -= 1;
            for (next, _) in graph.successors(task) {
                waiting[next] -= 1;
                if waiting[next] == 0 {
                    ready.push((levels[next], Reverse(next)));
                }
            }
        }
    }
    placements
}

fn lists(c: &mut Criterion) {
    let mut group = c.benchmark_group("coordination/schedule");
    group
        .sample_size(10)
        .warm_up_time(Duration::from_millis(300))
        .measurement_time(Duration::from_secs(sized(1, 2)));
    for tasks in sized(vec![1_000, 10_000], vec![1_000, 10_000, 100_000, 1_000_000]) {
        for agents in [1, 10, 100, 1_000] {
            let (graph, team) = (graph(tasks, agents), Agent::alike(agents));
            let run = || list(&graph, &team, Priority::BottomLevel).expect("there is a schedule");
            group.throughput(Throughput::Elements(tasks as u64));
            let of = format!("{tasks} on {agents}");
            group.bench_function(BenchmarkId::new("list", &of), |b| {
                b.iter_batched(|| (), |()| run(), BatchSize::PerIteration);
            });
            // The naive schedule would take seconds for a million tasks, and show nothing new.
            if tasks <= 100_000 {
                assert_eq!(run().placements, naive(&graph, agents));
                group.bench_function(BenchmarkId::new("naive", &of), |b| {
                    b.iter_batched(|| (), |()| naive(&graph, agents), BatchSize::PerIteration);
                });
            }
        }
    }
    let (graph, team) = (graph(1_000, 10), Agent::alike(10));
    group.throughput(Throughput::Elements(1_000));
    group.bench_function(BenchmarkId::new("HEFT", "1000 on 10"), |b| {
        b.iter(|| heft(black_box(&graph), &team[..]).expect("there is a schedule"));
    });
    group.finish();
}

fn plans(c: &mut Criterion) {
    let mut group = c.benchmark_group("coordination/plan");
    group
        .sample_size(10)
        .warm_up_time(Duration::from_millis(300))
        .measurement_time(Duration::from_secs(sized(1, 5)));
    for tasks in sized(vec![1_000], vec![1_000, 100_000]) {
        for (name, price) in [("free syncs", 0.0), ("costly syncs", 1.0)] {
            let planner = Planner::new(graph(tasks, tasks / 100), Agent::alike(10_000), NonZeroU64::MIN);
            let mut planner = planner.expect("there is work");
            planner.workload_mut().sync.price = NonNegative::new(price).expect("a valid price");
            group.bench_function(BenchmarkId::new(name, tasks), |b| {
                b.iter(|| planner.plan().recommendation.expect("a team can do the work"));
            });
        }
    }
    group.finish();
}

fn fits(c: &mut Criterion) {
    let law = |k: f64| 50.0 * k / (1.0 + 0.03 * (k - 1.0) + 5e-4 * k * (k - 1.0));
    let mut random = random();
    let mut error = || random.random_range(0.95..1.05);
    let measured = (0..1_000_u32).map(|row| {
        let k = f64::from(1 + row % 100);
        (k, law(k) * error())
    });
    let points: Vec<_> = measured.collect();
    let fitted = fit(&points).expect("the points have a fit");
    assert!((fitted.sigma.value - 0.03).abs() < 0.003);
    let mut group = c.benchmark_group("coordination/USL");
    group.warm_up_time(Duration::from_millis(500)).measurement_time(Duration::from_secs(2));
    group.bench_function("fit of 1000", |b| {
        b.iter(|| fit(black_box(&points)).expect("the points have a fit"))
    });
    group.sample_size(10);
    group.bench_function("peak interval of 1000", |b| {
        b.iter(|| fitted.peak_interval().expect("the interval converges"))
    });
    group.finish();
}

/// 100,000 tasks of one hour for up to 1,000 agents, with the article's shape of synchronization costs.
fn problem() -> Result<Workload, OutOfDomain> {
    let load = Load::new(Positive::new(1e5)?, Positive::new(30.0)?)?;
    let sync = SyncCost { price: NonNegative::new(1e-4)?, shape: sync_cost::Shape::Article };
    let problem = Workload::new(Job::new(load, Count::new(100_000)?)?, Count::new(1_000)?, sync);
    Ok(Workload { rework: NonNegative::new(1e-5)?, ..problem })
}

fn advice(c: &mut Criterion) {
    let problem = problem().expect("all numbers are valid");
    let mut group = c.benchmark_group("coordination/advice");
    group.sample_size(10).warm_up_time(Duration::from_millis(300)).measurement_time(Duration::from_secs(1));

    group.bench_function("advise", |b| b.iter(|| advise(black_box(&problem))));
    let surface = problem.surface();
    group.bench_function("scan of the surface", |b| b.iter(|| surface.regimes(black_box(problem.k_max))));
    group.finish();
}

criterion_group!(benches, lists, plans, fits, advice);
criterion_main!(benches);
