//! A certificate proves an optimal assignment, and a changed certificate or assignment is refused.

use althing::auction::{Assignment, AssignmentProblem, Unproven, solve};
use proptest::prelude::*;

use crate::assignment::instances::plain;

fn solved() -> (AssignmentProblem, Assignment) {
    let problem = AssignmentProblem::dense(3, 3, vec![1, 9, 9, 9, 2, 9, 9, 9, 5]).expect("valid costs");
    let problem = problem.with_reserves(vec![None, Some(8), Some(4)]).expect("one reserve per task");
    let found = solve::solve(&problem).expect("an assignment exists");
    assert_eq!((found.cost, &found.agent_of[..]), (7, &[Some(0), Some(1), None][..]));
    assert_eq!(found.verify(&problem), Ok(()));
    (problem, found)
}

#[test]
fn an_agent_that_undercuts_a_price_is_found_in_dense_and_sparse_problems() {
    let arcs = vec![(0, 1), (1, 2), (0, 2), (1, 9)];
    let sparse = AssignmentProblem::sparse(2, vec![0, 2, 4], arcs).expect("valid costs");
    let dense = AssignmentProblem::dense(2, 2, vec![1, 2, 2, 9]).expect("valid costs");
    for problem in [dense, sparse] {
        let right = solve::solve(&problem).expect("an assignment exists");
        assert_eq!((right.cost, right.verify(&problem)), (4, Ok(())));
        // The sums of this certificate match the cost, but one of its prices is too high.
        let certificate = althing::auction::Certificate { prices: vec![1, 9], rents: vec![0, 0] };
        let wrong = Assignment { agent_of: vec![Some(0), Some(1)], cost: 10, certificate, scanned: 0 };
        let undercut = Unproven::Undercut { task: 1, agent: 0, cost: 2, rent: 0, price: 9 };
        assert_eq!(wrong.verify(&problem), Err(undercut));
    }
}

/// All costs are 0 and the scale may be 0. The auction also ends if `begin` was never called.
#[test]
fn an_auction_without_costs_ends() {
    let problem = AssignmentProblem::dense(3, 3, vec![0; 9]).expect("valid costs");
    for scale in [0, 1, 4] {
        let mut auction = althing::auction::epsilon::Auction::new(&problem, scale).expect("prices fit");
        assert_eq!(auction.run(1_000), althing::auction::epsilon::Step::Done);
        assert_eq!(auction.finish().map(|found| found.cost), Ok(0));
    }
}

#[test]
fn each_inequality_is_checked_and_named() {
    let (problem, right) = solved();
    let after = |change: &dyn Fn(&mut Assignment)| {
        let mut wrong = right.clone();
        change(&mut wrong);
        wrong.verify(&problem).expect_err("it was changed")
    };
    let length = |what| Unproven::WrongLength { what, expected: 3, found: 2 };
    assert_eq!(after(&|wrong| wrong.agent_of.truncate(2)), length("entries in `agent_of`"));
    assert_eq!(after(&|wrong| wrong.certificate.prices.truncate(2)), length("prices"));
    assert_eq!(after(&|wrong| wrong.certificate.rents.truncate(2)), length("rents"));
    assert_eq!(after(&|wrong| wrong.agent_of[0] = None), Unproven::Unplaced { task: 0 });
    assert_eq!(after(&|wrong| wrong.agent_of[0] = Some(7)), Unproven::NoSuchArc { task: 0, agent: 7 });
    assert_eq!(after(&|wrong| wrong.agent_of[1] = Some(0)), Unproven::Twice { task: 1, agent: 0 });
    assert_eq!(after(&|wrong| wrong.cost = 6), Unproven::WrongCost { stated: 6, found: 7 });
    let rent = Unproven::NegativeRent { agent: 2, rent: -1 };
    assert_eq!(after(&|wrong| wrong.certificate.rents[2] = -1), rent);
    let above = Unproven::AboveReserve { task: 2, price: 5, reserve: 4 };
    assert_eq!(after(&|wrong| wrong.certificate.prices[2] = 5), above);
    assert!(matches!(after(&|wrong| wrong.certificate.prices[0] = 10), Unproven::Undercut { task: 0, .. }));
    let gap = Unproven::Gap { cost: 7, bound: 6 };
    assert_eq!(after(&|wrong| wrong.certificate.prices[2] -= 1), gap);
    let other = Assignment { agent_of: vec![Some(0), None, None], cost: 13, ..right.clone() };
    assert_eq!(other.verify(&problem), Err(Unproven::Gap { cost: 13, bound: 7 }));
}

proptest! {
    /// Weak duality: no assignment costs less than feasible prices say. So a wrong price never proves a
    /// wrong cost.
    #[test]
    fn one_changed_price_proves_nothing(plain in plain(), shift in -3_i64..4, at in 0..12_usize) {
        let problem = plain.dense();
        if let Ok(mut found) = solve::solve(&problem) {
            let Assignment { certificate, .. } = &mut found;
            if let Some(price) = certificate.prices.iter_mut().chain(&mut certificate.rents).nth(at) {
                *price += shift;
                if shift != 0 {
                    prop_assert!(found.verify(&problem).is_err());
                }
            }
        }
    }

    /// The same for prices and rents that change by equal amounts, so that the sums still match. Even
    /// then, only an optimal assignment passes.
    #[test]
    fn changed_prices_never_prove_a_wrong_cost(
        plain in plain(),
        shifts in prop::collection::vec((-3_i64..4, 0..12_usize, 0..12_usize), 1..4),
        a in 0..6_usize,
        b in 0..6_usize,
    ) {
        let least = plain.least();
        for problem in [plain.dense(), plain.sparse()] {
            let Ok(mut found) = solve::solve(&problem) else { continue };
            let (prices, rents) = (&mut found.certificate.prices, &mut found.certificate.rents);
            for (shift, price, rent) in &shifts {
                if let (Some(price), Some(rent)) = (prices.get_mut(*price), rents.get_mut(*rent)) {
                    *price += shift;
                    *rent += shift;
                }
            }
            if a < found.agent_of.len() && b < found.agent_of.len() {
                found.agent_of.swap(a, b);
                found.cost = plain.cost(&found.agent_of).unwrap_or(found.cost);
            }
            if found.verify(&problem).is_ok() {
                prop_assert_eq!(Some(found.cost), least);
            }
        }
    }

    /// With any prices, the verifier names an arc exactly if one is cheaper than its task's price, however many are.
    #[test]
    fn an_undercut_price_is_always_found(
        mut plain in plain(),
        prices in prop::collection::vec(0..8_i64, 6),
        rents in prop::collection::vec(0..3_i64, 6),
    ) {
        plain.reserves.fill(Some(8));
        let undercuts = |task: usize, agent: usize| {
            plain.rows[task][agent].is_some_and(|cost| i64::from(cost) + rents[agent] < prices[task])
        };
        let tasks = plain.rows.len();
        let first_undercut = (0..tasks).find(|&task| (0..plain.agents).any(|agent| undercuts(task, agent)));

        for problem in [plain.dense(), plain.sparse()] {
            let mut assignment = solve::solve(&problem).expect("every task may stay unplaced");
            assignment.certificate.prices = prices[..tasks].to_vec();
            assignment.certificate.rents = rents[..plain.agents].to_vec();

            if let Err(Unproven::Undercut { task, agent, .. }) = assignment.verify(&problem) {
                prop_assert_eq!(Some(task), first_undercut);
                prop_assert!(undercuts(task, agent));
            } else {
                prop_assert_eq!(first_undercut, None);
            }
        }
    }

    #[test]
    fn prices_do_not_prove_a_dearer_assignment(plain in plain(), a in 0..6_usize, b in 0..6_usize) {
        let problem = plain.dense();
        if let Ok(mut found) = solve::solve(&problem) {
            let least = found.cost;
            if a < found.agent_of.len() && b < found.agent_of.len() {
                found.agent_of.swap(a, b);
                if let Some(cost) = plain.cost(&found.agent_of) {
                    found.cost = cost;
                    prop_assert_eq!(found.verify(&problem).is_ok(), found.cost == least);
                }
            }
        }
    }

    /// No input makes the verification panic.
    #[test]
    fn verification_is_total(
        plain in plain(),
        agent_of in prop::collection::vec(prop::option::of(any::<u32>()), 0..6),
        prices in prop::collection::vec(any::<i64>(), 0..6),
        rents in prop::collection::vec(any::<i64>(), 0..6),
    ) {
        let certificate = althing::auction::Certificate { prices, rents };
        let made_up = Assignment { agent_of, cost: 0, certificate, scanned: 0 };
        if made_up.verify(&plain.sparse()).is_ok() {
            prop_assert_eq!(plain.least(), Some(0));
        }
    }
}
