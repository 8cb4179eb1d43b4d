//! Tasks with too few agents are found early, and no feasible problem is mistaken for such a case.

use althing::auction::{AssignmentProblem, capacity, shortest_path, solve};
use althing_test_support::{sized, without_hanging};

use crate::assignment::instances::{CLASSES, Class, seeded};
use crate::assignment::optimal::agree;

/// Shortest paths use no auction, so they are an independent judge.
#[test]
fn solvers_agree_on_problems_that_are_barely_feasible_or_infeasible() {
    for seed in 0..sized(120, 6_000) {
        let tasks = 24;
        let agents = tasks + 1 - seed % 3;
        let percent = [10, 15, 25, 60, 100][seed % 5];
        let mut plain = seeded(CLASSES[seed % 4], tasks, agents, percent, seed as u64);
        if seed % 7 < 3 {
            plain.reserves[seed % tasks] = Some(AssignmentProblem::MAX_COST);
        }

        agree(&plain, shortest_path::solve(&plain.dense()).ok().map(|found| found.cost));
    }
}

/// Bidding until the prices reach their cap would take hours.
#[test]
fn one_task_too_many_is_refused_in_a_large_problem() {
    const AGENTS: u32 = 50_000;
    let tasks = AGENTS as usize + 1;
    let starts = (0..=tasks).map(|task| 4 * task).collect();
    let row = |task: u32| [0, 1, 37, 1_009].map(|offset| ((task + offset) % AGENTS, offset));
    let arcs = (0..=AGENTS).flat_map(row).collect();
    let problem = AssignmentProblem::sparse(AGENTS as usize, starts, arcs).expect("valid costs");

    let refusal = without_hanging(move || solve::solve(&problem)).expect_err("an agent is missing");
    assert_eq!(refusal.tasks.len(), tasks);
}

/// The solver starts with equal shares, which are infeasible if an agent cannot take its own.
#[test]
fn unequal_capacities_are_proved_optimal() {
    let small =
        CLASSES.into_iter().flat_map(|class| [(class, 60, [60, 1, 1, 0]), (class, 60, [30, 20, 9, 1])]);
    for (class, tasks, capacities) in small.chain([(Class::Uniform, 400, [400, 400, 400, 5])]) {
        let plain = seeded(class, tasks, capacities.len(), 100, 1);
        for problem in [plain.dense(), plain.sparse()] {
            let placement = capacity::solve(&problem, &capacities).expect("there is room for all tasks");
            assert_eq!(placement.verify(&problem, &capacities), Ok(()), "{class:?}, {capacities:?}");
        }
    }
}
