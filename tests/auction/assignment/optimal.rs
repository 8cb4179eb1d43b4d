//! Every solver finds an optimal assignment and proves it, or says that there is none.

use althing::auction::shortest_path::Infeasible;
use althing::auction::{Assignment, AssignmentProblem, epsilon, shortest_path, solve};
use althing_test_support::sized;
use pathfinding::kuhn_munkres::kuhn_munkres_min;
use pathfinding::matrix::Matrix;
use proptest::prelude::*;

use crate::assignment::instances::{CLASSES, Class, Plain, plain, seeded};

type Solver = fn(&AssignmentProblem) -> Result<Assignment, Infeasible>;

pub(crate) const SOLVERS: [(&str, Solver); 3] =
    [("shortest_path", shortest_path::solve), ("epsilon", by_epsilon), ("solve", solve::solve)];

fn by_epsilon(problem: &AssignmentProblem) -> Result<Assignment, Infeasible> {
    epsilon::solve(problem).map_err(|unsolved| match unsolved {
        epsilon::Unsolved::Infeasible(infeasible) => infeasible,
        other => panic!("{other}"),
    })
}

/// Whether all these tasks must be placed, but there is one agent too few for them.
fn is_violator(plain: &Plain, tasks: &[usize]) -> bool {
    let can = |agent: &usize| tasks.iter().any(|task| plain.rows[*task][*agent].is_some());
    let distinct = tasks.windows(2).all(|pair| pair[0] < pair[1]);
    let bound = tasks.iter().all(|task| plain.reserves[*task].is_none());
    distinct && bound && (0..plain.agents).filter(can).count() + 1 == tasks.len()
}

pub(crate) fn agree(plain: &Plain, least: Option<i128>) {
    for (shape, problem) in [("dense", plain.dense()), ("sparse", plain.sparse())] {
        for (name, solver) in SOLVERS {
            match (solver(&problem), least) {
                (Ok(found), Some(least)) => {
                    assert_eq!(found.cost, least, "{name}, {shape}");
                    assert_eq!(found.verify(&problem), Ok(()), "{name}, {shape}");
                }
                (Err(Infeasible { tasks }), None) => {
                    assert!(is_violator(plain, &tasks), "{name}, {shape}: {tasks:?}");
                }
                (found, least) => {
                    panic!("{name}, {shape}: found {found:?}, but the lowest cost is {least:?}")
                }
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(400, 2_000)))]

    #[test]
    fn no_assignment_costs_less(plain in plain()) {
        agree(&plain, plain.least());
    }
}

/// All rows are alike and longer than a shortlist, so the unlisted arcs are as cheap as many listed ones.
#[test]
fn equal_rows_longer_than_a_shortlist_are_solved() {
    let row: Vec<_> = [(5, 25), (1, 50), (5, 50)].iter().flat_map(|&(cost, n)| vec![Some(cost); n]).collect();
    let plain = Plain { rows: vec![row; 100], agents: 125, reserves: vec![None; 100] };
    agree(&plain, Some(50 + 50 * 5));
}

/// Rows are longer than a shortlist, so lists are cut off and become outdated.
#[test]
fn long_rows_cost_the_same_as_with_another_crate() {
    for (class, seed) in CLASSES.into_iter().zip(0..) {
        for (tasks, agents) in sized([(10, 600), (20, 200), (50, 50)], [(40, 600), (150, 700), (90, 90)]) {
            let plain = seeded(class, tasks, agents, 100, seed);
            let costs = plain.rows.iter().flatten().map(|cost| i64::from(cost.expect("all arcs exist")));
            let oracle = Matrix::from_vec(tasks, agents, costs.collect()).expect("the size is right");
            agree(&plain, Some(i128::from(kuhn_munkres_min(&oracle).0)));
        }
    }
}

/// These problems are too large for brute force, so the certificates show whether the answers are right.
#[test]
fn square_and_sparse_problems_of_every_class_are_proved_optimal() {
    for (class, seed) in CLASSES.into_iter().zip(0..) {
        for (side, percent) in sized([(70, 100), (70, 97), (100, 15)], [(600, 100), (600, 97), (400, 5)]) {
            let plain = seeded(class, side, side, percent, seed);
            let costs = [plain.dense(), plain.sparse()].map(|problem| {
                SOLVERS.map(|(name, solver)| {
                    let found = solver(&problem).expect("random graphs of that degree have an assignment");
                    assert_eq!(found.verify(&problem), Ok(()), "{name}, {class:?}");
                    found.cost
                })
            });
            assert!(costs.iter().flatten().all(|cost| *cost == costs[0][0]));
        }
    }
}

/// If rows are alike, all tasks want the same agents, and rents rise far above the differences between
/// costs. With scaling, spare agents do not make this much more work.
#[test]
fn spare_agents_add_little_work_if_rows_are_alike() {
    let [_, by_auction @ ..] = SOLVERS;
    let tasks = sized(100, 300);
    let work = |agents: usize| {
        let problem = seeded(Class::Product, tasks, agents, 100, 1).dense();
        let found = by_auction.map(|(_, solver)| solver(&problem).expect("all arcs exist"));
        found.iter().for_each(|found| assert_eq!(found.verify(&problem), Ok(()), "{agents} agents"));
        found.map(|found| found.scanned / agents as u64)
    };
    let equal = work(tasks);
    for agents in [tasks + 3, tasks * 5 / 3] {
        let work = work(agents);
        let few = work.iter().zip(equal).all(|(work, equal)| *work < 2 * equal);
        assert!(few, "rows examined with {agents} agents: {work:?}, with {tasks}: {equal:?}");
    }
}

#[test]
fn reserves_leave_tasks_unplaced_in_long_rows() {
    let tasks = sized(160, 560);
    for (class, seed) in CLASSES.into_iter().zip(0..) {
        let mut plain = seeded(class, tasks, tasks - 30, 100, seed);
        let dearest = plain.rows.iter().flatten().flatten().max().copied().expect("there are costs");
        plain.reserves =
            (0..tasks as u32).map(|task| (task % 3 > 0).then_some(dearest / (task % 5 + 1))).collect();
        let problem = plain.dense();
        let costs = SOLVERS.map(|(name, solver)| {
            let found = solver(&problem).expect("two of three tasks may stay unplaced");
            assert!(found.agent_of.iter().filter(|agent| agent.is_none()).count() >= 30);
            assert_eq!(found.verify(&problem), Ok(()), "{name}, {class:?}");
            found.cost
        });
        assert!(costs.iter().all(|cost| *cost == costs[0]));
    }
}

#[test]
fn tasks_that_cannot_all_be_placed_are_named() {
    let mut plain = seeded(Class::Uniform, 540, 600, 100, 1);
    for (task, row) in plain.rows.iter_mut().enumerate().filter(|(task, _)| task % 100 == 7) {
        row.iter_mut().enumerate().filter(|(agent, _)| agent % 200 != 3).for_each(|(_, cost)| *cost = None);
        assert_eq!(row.iter().flatten().count(), 3, "of task {task}");
    }
    let stuck: Vec<_> = (0..540).filter(|task| task % 100 == 7).collect();
    for (name, solver) in SOLVERS {
        for problem in [plain.dense(), plain.sparse()] {
            let Infeasible { tasks } = solver(&problem).expect_err("six tasks for three agents");
            assert!(is_violator(&plain, &tasks) && tasks.iter().all(|task| stuck.contains(task)), "{name}");
        }
    }
}

#[test]
fn the_message_names_the_tasks() {
    let problem = AssignmentProblem::dense(2, 1, vec![3, 4]).expect("valid costs");
    let infeasible = solve::solve(&problem).expect_err("one agent");
    let text = "tasks [0, 1] must all be placed, but there is one agent too few for them";
    assert_eq!(infeasible.to_string(), text);
}

/// Theorem: no task can get a cheaper agent unless another task gets a more expensive one, because the
/// total cost is already the lowest.
#[test]
fn no_other_assignment_is_better_for_all_tasks() {
    for seed in 0..60 {
        let class = CLASSES[seed as usize % 3];
        let side = 2 + seed as usize % 5;
        let plain = seeded(class, side, side, 100, seed);
        let found = solve::solve(&plain.dense()).expect("all arcs exist");
        let cost = |task: usize, agent: u32| plain.rows[task][agent as usize].expect("all arcs exist");
        let mut order: Vec<u32> = (0..side as u32).collect();
        permutations(&mut order, 0, &mut |other| {
            let own = found.agent_of.iter().map(|agent| agent.expect("all tasks are placed"));
            let changes =
                own.zip(other).enumerate().map(|(task, (own, other))| (cost(task, own), cost(task, *other)));
            let (mut worse, mut better) = (false, false);
            changes.for_each(|(own, other)| {
                worse |= other > own;
                better |= other < own;
            });
            assert!(worse || !better);
        });
    }
}

fn permutations(order: &mut Vec<u32>, from: usize, visit: &mut impl FnMut(&[u32])) {
    if from == order.len() {
        return visit(order);
    }
    for place in from..order.len() {
        order.swap(from, place);
        permutations(order, from + 1, visit);
        order.swap(from, place);
    }
}

/// Shows that awarding one task at a time is no substitute: its cost can be any multiple of the lowest
/// one.
#[test]
fn the_lowest_cost_is_found_where_a_greedy_rule_fails() {
    let problem =
        AssignmentProblem::dense(2, 2, vec![0, 1, 1, AssignmentProblem::MAX_COST]).expect("valid costs");
    for (name, solver) in SOLVERS {
        assert_eq!(solver(&problem).map(|found| found.cost), Ok(2), "{name}");
    }
}
