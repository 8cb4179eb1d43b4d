//! Large square problems with rows that are alike. `solve` estimates their rents from samples.

use althing::auction::warm::LiveAssignment;
use althing::auction::{AssignmentProblem, epsilon, solve};
use althing_test_support::sized;
use pathfinding::kuhn_munkres::kuhn_munkres_min;
use pathfinding::matrix::Matrix;

use crate::assignment::instances::{Class, Plain, seeded};
use crate::assignment::optimal::agree;

/// Just large enough for an estimate, and not a multiple of its blocks.
const SIDE: u32 = 403;

fn square(cost: impl Fn(u32, u32) -> Option<u32>) -> Plain {
    let rows = (0..SIDE).map(|task| (0..SIDE).map(|agent| cost(task, agent)).collect()).collect();
    Plain { agents: SIDE as usize, rows, reserves: vec![None; SIDE as usize] }
}

/// The greatest sizes go to the lowest rates (the rearrangement inequality). With the largest factor, the
/// rents of the estimate come close to its limit of 30 bits.
#[test]
fn products_cost_what_sorting_says() {
    for factor in [1, 1_000, AssignmentProblem::MAX_COST / (SIDE - 1).pow(2)] {
        let problem = square(|task, agent| Some(task * agent * factor)).dense();
        let found = solve::solve(&problem).expect("all arcs exist");
        assert_eq!(found.verify(&problem), Ok(()));
        assert_eq!(found.cost, (0..SIDE).map(|task| i128::from(task * (SIDE - 1 - task) * factor)).sum());
    }
}

#[test]
fn distances_cost_the_same_as_with_another_crate() {
    let point = |number: u32| [number * number % 1_009, number.pow(3) % 1_013];
    let distance = |[x, y]: [u32; 2], [u, v]: [u32; 2]| x.abs_diff(u) + y.abs_diff(v);
    let plain = square(|task, agent| Some(distance(point(task), point(SIDE + agent))));
    let rows = plain.rows.iter().map(|row| row.iter().flatten().copied().map(i64::from));
    let oracle = Matrix::from_rows(rows).expect("all rows are equally long");
    agree(&plain, Some(i128::from(kuhn_munkres_min(&oracle).0)));
}

#[test]
fn forbidden_arcs_and_extreme_costs_do_not_mislead() {
    let most = AssignmentProblem::MAX_COST;
    for plain in [
        square(|task, agent| (agent <= task).then_some(task * agent)),
        square(|task, agent| (task.abs_diff(agent) < 60).then_some(most - task * agent / 999)),
        square(|task, agent| Some(if agent + 9 < task { task * agent } else { most })),
        seeded(Class::Product, 403, 403, 15, 1),
    ] {
        let problem = plain.dense();
        assert_eq!(solve::solve(&problem).map(|found| found.verify(&problem)), Ok(Ok(())));
    }
}

#[test]
fn an_estimate_gives_up_if_there_is_no_assignment() {
    let few = sized(12, 40);
    let problem = square(|task, agent| (task > few || agent < few).then_some(task * agent)).dense();
    assert_eq!(solve::solve(&problem).map_err(|error| error.tasks), Err((0..=few as usize).collect()));
}

#[test]
fn an_estimate_saves_most_of_the_work_and_can_be_changed_later() {
    let problem = seeded(Class::Product, 800, 800, 100, 1).dense();
    let without = epsilon::solve(&problem).expect("all arcs exist").scanned;
    let mut live = LiveAssignment::new(problem).expect("all arcs exist");
    assert!(3 * live.scanned() < without, "{} arcs with an estimate, {without} without", live.scanned());
    assert_eq!(live.set_task(7, &[5; 800], Some(3)), Ok(()));
    assert_eq!(live.assignment().verify(live.problem()), Ok(()));
}
