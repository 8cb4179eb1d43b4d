//! A table of measured sync costs says nothing about larger teams, so no optimiser may advise one.

use std::num::NonZeroU64;

use althing::coordination::advisor::advise;
use althing::coordination::planner::Planner;
use althing::coordination::regimes::Surface;
use althing::coordination::schedule::Agent;
use althing::coordination::sync_cost::{Shape, SyncCost, Table};
use althing::coordination::{Count, NonNegative};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::schedules::world::graph;
use crate::support::{config, count, job, positive, sync};

const TASKS: u32 = 64;

/// The cost for teams of up to `known` agents. Each further agent adds the price.
fn measured(price: f64, known: u32) -> SyncCost {
    let table = Table::of(|agents| f64::from(agents - 1), count(known)).expect("the values never fall");
    sync(price, Shape::Measured(table))
}

/// Independent tasks that take 1 each, without rework.
fn surface(sync: SyncCost) -> Surface {
    let staleness = SyncCost { price: NonNegative::ZERO, shape: Shape::Linear };
    Surface { job: job(TASKS.into(), 1.0, TASKS), sync, staleness, batch_limit: count(TASKS) }
}

#[test]
fn cheap_syncs_for_four_agents_make_four_the_best() {
    let best = surface(measured(0.1, 4)).optimum(count(64));
    assert_eq!(best.agents, count(4));
    assert_eq!(best.time, 16.0 + 0.1 * 3.0);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..config(300) })]

    #[test]
    fn no_optimiser_leaves_the_measured_range(price in 0.0001..3.0, known in 1..10_u32, available in 1..100_u32) {
        let cost = measured(price, known);
        let k_max = count(available);
        let by_sync = surface(cost.clone());
        let by_rework = Surface { staleness: cost.clone(), ..surface(sync(price, Shape::Constant)) };
        let load = by_sync.job.load();

        let mut advised: Vec<Count> = Vec::new();
        advised.push(cost.optimum(load, k_max).agents);
        advised.push(cost.optimum_of_equal_tasks(count(TASKS), positive(1.0), k_max).agents);
        advised.extend(cost.team_optimum(load, Count::ONE, k_max).map(|team| team.agents));
        advised.extend(cost.break_even(load, k_max).map(|range| range.most));
        for surface in [&by_sync, &by_rework] {
            let regimes = surface.regimes(k_max);
            advised.push(surface.optimum(k_max).agents);
            advised.extend([regimes.parallel, regimes.hybrid].into_iter().flatten().map(|point| point.agents));
            prop_assert_eq!(surface.serial_above(k_max), surface.serial_above(k_max.min(count(known))));
        }

        let tasks = graph(&[1; TASKS as usize], &[]);
        let mut planner = Planner::new(tasks, Agent::alike(available as usize), NonZeroU64::MIN)?;
        planner.workload_mut().sync = cost;
        let plan = planner.plan();
        advised.push(advise(planner.workload())?.point.agents);
        advised.push(plan.by_formula.1.agents);
        advised.push(plan.recommendation?.advice.point.agents);

        prop_assert!(advised.iter().all(|agents| agents.get() <= known), "{advised:?}");
    }
}
