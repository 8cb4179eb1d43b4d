//! Bertsekas's auction, bid by bid.

use althing::auction::AssignmentProblem;
use althing::auction::epsilon::{self, Auction, Step};
use althing_test_support::sized;
use proptest::prelude::*;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::assignment::instances::{Class, Plain, plain, seeded};

/// Checks epsilon-complementary slackness: no task could save more than epsilon with another agent, and
/// no rent is negative.
fn slack(plain: &Plain, auction: &Auction<'_>, scale: i64, epsilon: i64) {
    for (task, row) in plain.rows.iter().enumerate() {
        let level = |agent: usize| row[agent].map(|cost| i64::from(cost) * scale + auction.rents()[agent]);
        let reserve = plain.reserves[task].map(|reserve| i64::from(reserve) * scale);
        let least = (0..plain.agents).filter_map(level).chain(reserve).min();
        let own = match auction.agent_of()[task] {
            Some(agent) => level(agent as usize),
            None => reserve.filter(|_| auction.is_unplaced(task)),
        };
        if let Some(own) = own {
            assert!(own <= least.expect("there is at least one option") + epsilon, "task {task}");
        }
    }
    assert!(auction.rents().iter().all(|rent| *rent >= 0));
}

/// The cost of the assignment, which must be complete.
fn cost(plain: &Plain, auction: &Auction<'_>) -> i128 {
    plain.cost(auction.agent_of()).expect("the assignment is complete")
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(200, 1_000)))]

    /// Bertsekas 1988, proposition 1, for every phase. Rents are kept between phases, and there may be
    /// more tasks than agents or fewer.
    #[test]
    fn slackness_holds_after_every_bid_and_bounds_the_cost(
        plain in plain(),
        scale in 1..9_u32,
        divisors in prop::collection::vec(1..50_i64, 1..4),
    ) {
        let problem = plain.sparse();
        let mut auction = Auction::new(&problem, scale).expect("prices fit");
        let scale = i64::from(scale);
        let dearest = plain.rows.iter().flatten().flatten().max().copied().unwrap_or(0);
        let mut epsilon = i64::from(dearest) * scale;
        for divisor in divisors {
            epsilon = (epsilon / divisor).max(1);
            auction.begin(epsilon);
            slack(&plain, &auction, scale, epsilon);
            // A small epsilon right after large costs takes long, which is why scaling exists. So the
            // test stops at some point.
            let mut steps = 0;
            let end = loop {
                let step = auction.step();
                slack(&plain, &auction, scale, epsilon);
                steps += 1;
                if step != Step::Bid || steps > 3_000 {
                    break step;
                }
            };
            match end {
                Step::Done => {
                    let least = plain.least().expect("an assignment exists");
                    let most = least * i128::from(scale) + i128::from(epsilon) * plain.rows.len() as i128;
                    prop_assert!(cost(&plain, &auction) * i128::from(scale) <= most);
                    let idle = (0..plain.agents).filter(|a| !auction.agent_of().contains(&Some(*a as u32)));
                    prop_assert!(idle.into_iter().all(|agent| auction.rents()[agent] == 0));
                }
                Step::Hopeless(_) => {
                    prop_assert_eq!(plain.least(), None);
                    return Ok(());
                }
                Step::Bid => return Ok(()),
            }
        }
    }
}

fn scaled(auction: &mut Auction<'_>, first: i64) -> Step {
    let mut epsilon = first;
    loop {
        auction.begin(epsilon);
        let step = auction.run(u64::MAX);
        if epsilon == 1 || step != Step::Done {
            return step;
        }
        epsilon = (epsilon / 4).max(1);
    }
}

/// With integer costs and an epsilon below one over the number of tasks, the auction alone is optimal.
/// This holds for any number of tasks and agents, and with rents kept between phases.
#[test]
fn an_epsilon_below_one_over_the_number_of_tasks_is_optimal() {
    for seed in 0..300 {
        let class = [Class::Uniform, Class::Product, Class::Ties][seed as usize % 3];
        let mut plain = seeded(class, 3 + seed as usize % 3, 3 + seed as usize % 4, 100, seed);
        if seed % 2 == 0 {
            let dearest = plain.rows.iter().flatten().flatten().max().copied();
            plain.reserves.iter_mut().step_by(2).for_each(|reserve| *reserve = dearest.map(|cost| cost / 3));
        }
        for problem in [plain.dense(), plain.sparse()] {
            let mut auction = Auction::new(&problem, plain.rows.len() as u32 + 1).expect("prices fit");
            match scaled(&mut auction, 1_000_000) {
                Step::Done => assert_eq!(Some(cost(&plain, &auction)), plain.least(), "seed {seed}"),
                step => assert_eq!(plain.least(), None, "{step:?}"),
            }
        }
    }
}

/// The auction as in textbooks: it only runs forward, and keeps rents between phases.
fn forward_alone(costs: &[Vec<i64>], agents: usize) -> i64 {
    let scale = costs.len() as i64 + 1;
    let (mut rents, mut task_of) = (vec![0; agents], vec![None; agents]);
    for epsilon in [2_000, 200, 20, 1] {
        task_of = vec![None; agents];
        let mut open: Vec<_> = (0..costs.len()).collect();
        while let Some(task) = open.pop() {
            let mut levels: Vec<_> = (0..agents).map(|a| (costs[task][a] * scale + rents[a], a)).collect();
            levels.sort_unstable();
            let (level, agent) = levels[0];
            rents[agent] += levels[1].0 - level + epsilon;
            open.extend(task_of[agent].replace(task));
        }
    }
    task_of.iter().zip(0..).filter_map(|(task, agent)| Some(costs[(*task)?][agent])).sum()
}

/// An agent whose rent rose in a coarse phase may be too expensive later, and stays idle with that rent.
#[test]
fn without_a_reverse_auction_unequal_sides_go_wrong() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let (mut wrong, mut wrong_if_equal) = (0, 0);
    for _ in 0..300 {
        for (agents, wrong) in [(9, &mut wrong), (6, &mut wrong_if_equal)] {
            let costs = (0..6).map(|_| (0..agents).map(|_| rng.random_range(0..1_000)).collect());
            let costs: Vec<Vec<i64>> = costs.collect();
            let flat = costs.iter().flatten().map(|cost| *cost as u32).collect();
            let problem = AssignmentProblem::dense(6, agents, flat).expect("valid costs");
            let right = epsilon::solve(&problem).expect("an assignment exists");
            assert_eq!(right.verify(&problem), Ok(()));
            *wrong += u32::from(i128::from(forward_alone(&costs, agents)) > right.cost);
        }
    }
    assert_eq!(wrong_if_equal, 0, "with as many agents as tasks, the result is right");
    assert!(wrong > 100, "only {wrong} of 300 are wrong");
}

#[test]
fn problems_whose_prices_might_overflow_are_refused() {
    let problem = AssignmentProblem::dense(1, 1, vec![AssignmentProblem::MAX_COST]).expect("valid costs");
    assert!(Auction::new(&problem, 1_000_000).is_ok() && Auction::new(&problem, u32::MAX).is_err());
    let rows = 3_000_000;
    let (starts, arcs) =
        ((0..=rows).collect(), (0..rows as u32).map(|a| (a, AssignmentProblem::MAX_COST)).collect());
    let problem = AssignmentProblem::sparse(rows, starts, arcs).expect("valid costs");
    let refused = epsilon::solve(&problem).expect_err("3e6 tasks times 3e6 times 1e9");
    let text = "with 3000000 tasks and costs of up to 1073741823, prices might not fit in 64 bits";
    assert_eq!(refused.to_string(), text);
}
