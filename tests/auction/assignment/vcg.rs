//! Payments of Vickrey, Clarke and Groves.

use althing::auction::{AssignmentProblem, vcg};
use althing_test_support::sized;
use proptest::prelude::*;

use crate::assignment::instances::{CLASSES, Plain, plain, seeded};

/// The payments by definition: what the others cost more without the agent than with it.
fn naive(plain: &Plain, outcome: &vcg::Outcome) -> Vec<Option<i64>> {
    let cost_of = |agent: usize| {
        let task = outcome.assignment.agent_of.iter().position(|other| *other == Some(agent as u32))?;
        plain.rows[task][agent]
    };
    let payment = |agent: usize| match cost_of(agent) {
        None => Some(0),
        Some(cost) => {
            let without = plain.without(agent).least()?;
            Some(
                i64::try_from(without - (outcome.assignment.cost - i128::from(cost))).expect("small numbers"),
            )
        }
    };
    (0..plain.agents).map(payment).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(200, 1_000)))]

    #[test]
    fn payments_equal_those_of_solving_again_without_each_agent(plain in plain()) {
        for problem in [plain.dense(), plain.sparse()] {
            let Ok(outcome) = vcg::solve(&problem) else { continue };
            prop_assert_eq!(&outcome.payments, &naive(&plain, &outcome));
            for (task, agent) in outcome.assignment.agent_of.iter().enumerate() {
                let Some(agent) = agent.map(|agent| agent as usize) else { continue };
                let cost = plain.rows[task][agent].map(i64::from);
                if let Some(paid) = outcome.payments[agent] {
                    prop_assert!(cost <= Some(paid), "individually rational");
                    prop_assert!(plain.reserves[task].is_none_or(|reserve| paid <= i64::from(reserve)));
                } else {
                    prop_assert_eq!(plain.reserves[task], None, "a reserve limits every payment");
                }
            }
        }
    }

    /// True costs are the best bid, whatever the agent asks instead and whatever the others ask.
    #[test]
    fn no_deviation_pays(
        mut plain in plain(),
        agent in 0..6_usize,
        asked in prop::collection::vec(prop_oneof![4 => (0..40_u32).prop_map(Some), 1 => Just(None)], 6),
    ) {
        // If all tasks have reserves, no agent is indispensable.
        plain.reserves.iter_mut().for_each(|reserve| *reserve = reserve.or(Some(30)));
        if agent < plain.agents {
            let truth = plain.clone();
            for (row, asked) in plain.rows.iter_mut().zip(asked) {
                row[agent] = asked.filter(|_| row[agent].is_some());
            }
            prop_assert!(utility(&truth, &truth, agent) >= utility(&truth, &plain, agent));
        }
    }
}

/// The agent's gain: its payment minus its true cost.
fn utility(truth: &Plain, asked: &Plain, agent: usize) -> i64 {
    let outcome = vcg::solve(&asked.dense()).expect("all have reserves");
    let task = outcome.assignment.agent_of.iter().position(|other| *other == Some(agent as u32));
    let paid = outcome.payments[agent].expect("all have reserves");
    paid - task.map_or(0, |task| i64::from(truth.rows[task][agent].expect("the agent can do it")))
}

#[test]
fn no_deviation_pays_on_a_complete_grid() {
    let grid = || (0..4_u32).flat_map(|a| (0..4_u32).map(move |b| (a, b)));
    let plain = |own: (u32, u32), other: (u32, u32)| Plain {
        agents: 2,
        rows: vec![vec![Some(own.0), Some(other.0)], vec![Some(own.1), Some(other.1)]],
        reserves: vec![Some(3), Some(2)],
    };
    for (own, other) in grid().flat_map(|own| grid().map(move |other| (own, other))) {
        let truth = plain(own, other);
        let honest = utility(&truth, &truth, 0);
        assert!(grid().all(|asked| utility(&truth, &plain(asked, other), 0) <= honest));
    }
}

/// The solver's dual prices would be wrong payments: with them, true costs would not be the best bids. So
/// the search for paths is needed.
#[test]
fn the_prices_of_the_certificate_differ_from_the_payments() {
    let differ = (0..50).filter(|seed| {
        let plain = seeded(CLASSES[0], 5, 8, 100, *seed);
        let outcome = vcg::solve(&plain.dense()).expect("all arcs exist");
        let prices = &outcome.assignment.certificate.prices;
        let mut placed = outcome.assignment.agent_of.iter().zip(prices);
        placed.any(|(agent, price)| {
            outcome.payments[agent.expect("the task is placed") as usize] != Some(*price)
        })
    });
    assert!(differ.count() > 10);
}

/// Rows are longer than a shortlist, so payments need arcs that are not listed.
#[test]
fn payments_of_long_rows_equal_those_of_solving_again() {
    for (class, seed) in CLASSES.into_iter().zip(0..) {
        let plain = seeded(class, 60, 640, 100, seed);
        let mut plain = Plain { reserves: vec![Some(AssignmentProblem::MAX_COST); 60], ..plain };
        for (agents, reserves) in [(640, true), (640, false)] {
            plain.agents = agents;
            if !reserves {
                plain.reserves = vec![None; 60];
            }
            let outcome = vcg::solve(&plain.dense()).expect("an assignment exists");
            for agent in outcome.assignment.agent_of.iter().flatten().step_by(sized(29, 7)) {
                let agent = *agent as usize;
                let without = althing::auction::solve::solve(&plain.without(agent).dense())
                    .expect("there are other agents");
                let task = outcome.assignment.agent_of.iter().position(|other| *other == Some(agent as u32));
                let cost = plain.rows[task.expect("the task is placed")][agent].expect("the agent can do it");
                let paid = without.cost - (outcome.assignment.cost - i128::from(cost));
                assert_eq!(outcome.payments[agent].map(i128::from), Some(paid));
            }
        }
    }
}

#[test]
fn payments_are_right_if_only_one_agent_is_idle() {
    let agents = sized(130, 600);
    for (class, seed) in CLASSES.into_iter().zip(0..) {
        let plain = seeded(class, agents - 1, agents, 100, seed);
        let outcome = vcg::solve(&plain.dense()).expect("an assignment exists");
        for agent in outcome.assignment.agent_of.iter().flatten().step_by(sized(41, 97)) {
            let agent = *agent as usize;
            let without =
                althing::auction::solve::solve(&plain.without(agent).dense()).expect("one agent is left");
            let task = outcome.assignment.agent_of.iter().position(|other| *other == Some(agent as u32));
            let cost = plain.rows[task.expect("the task is placed")][agent].expect("the agent can do it");
            let paid = without.cost - (outcome.assignment.cost - i128::from(cost));
            assert_eq!(outcome.payments[agent].map(i128::from), Some(paid), "{class:?}");
        }
    }
}

#[test]
fn an_indispensable_agent_has_no_payment_unless_a_reserve_caps_it() {
    let problem = AssignmentProblem::dense(1, 1, vec![5]).expect("valid costs");
    assert_eq!(vcg::solve(&problem).map(|outcome| outcome.payments), Ok(vec![None]));
    let problem = problem.with_reserves(vec![Some(9)]).expect("one reserve per task");
    assert_eq!(vcg::solve(&problem).map(|outcome| outcome.payments), Ok(vec![Some(9)]));
}
