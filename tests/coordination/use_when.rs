//! Checks the article's four lists of recommendations and its table of cost factors: each point depends on
//! a number of the workload.

use althing::coordination::advisor::*;
use althing::coordination::criteria::*;
use althing::coordination::sync_cost::Shape;
use althing::coordination::{Count, NonNegative};

use crate::support::*;

/// Twelve tasks of one hour each, up to five agents, and every optional field set.
fn base() -> Workload {
    Workload {
        context: Some(Context { window: count(120), each: count(10) }),
        decision: Some(Decision { faults: 1 }),
        private: Some(Private { spread: fraction(0.3), bid: magnitude(0.001) }),
        rework: magnitude(0.02),
        mean_time_between_failures: Some(positive(20.0)),
        pace: Some(Pace { rate: positive(1.0), resources: count(20), delay: positive(0.5) }),
        ..Workload::new(job(12.0, 1.5, 12), count(5), sync(0.15, Shape::Linear))
    }
}

fn told(problem: &Workload, criterion: Criterion) -> Reason {
    let advice = advise(problem).expect("the workload is feasible");
    advice
        .reasons
        .into_iter()
        .find(|reason| reason.criterion == criterion)
        .expect("every criterion is listed")
}

type Change = fn(Workload) -> Workload;

/// For each point of the four lists: the article's heading, the wording in the documentation, the
/// criterion, the two numbers it compares for the base workload, and a change that reverses the answer.
fn points() -> [(&'static str, &'static str, Criterion, (f64, f64), Change); 16] {
    use Criterion::*;
    let single = "a single agent";
    let (hierarchy, market, consensus) = ("a hierarchy", "a market", "consensus");
    // The best team is k* = 4 with b* = 4. It takes 3 + 12 (0.15/4 + 0.02 x 1.5) 3 = 5.43.
    let (found, bids) = (0.3 * 3.0 * 0.6, 0.012);
    [
        (single, "the tasks fit in one context window", FitsContext, (12.0, 12.0), |it| Workload {
            context: Some(Context { window: count(119), each: count(10) }),
            ..it
        }),
        (single, "the output needs a coherent style", Coherent, (5.43, 12.0), |it| Workload {
            sync: sync(9.0, Shape::Linear),
            rework: magnitude(9.0),
            ..it
        }),
        (single, "latency matters more than throughput", LatencyBound, (8.0, 1.0), |it| Workload {
            margin: magnitude(7.5),
            ..it
        }),
        (single, "the domain is narrow", Narrow, (1.0, 1.0), |it| Workload { specialists: count(2), ..it }),
        (hierarchy, "the work decomposes into subtasks", Decomposes, (12.0, 1.0), |it| Workload {
            job: job(12.0, 12.0, 1),
            ..it
        }),
        (hierarchy, "you need explicit control flow", Ordered, (1.5, 1.0), |it| Workload {
            job: job(12.0, 1.0, 12),
            ..it
        }),
        (hierarchy, "reliability matters", Fails, (0.6, 0.0), |it| Workload {
            mean_time_between_failures: None,
            ..it
        }),
        (hierarchy, "agents have different capabilities", Specialised, (1.0, 1.0), |it| Workload {
            specialists: count(2),
            ..it
        }),
        (market, "similar agents have varying costs", CostsVary, (0.3, 0.0), |it| Workload {
            private: None,
            ..it
        }),
        (market, "tasks are interchangeable", Interchangeable, (8.0, 2.0), |it| Workload {
            job: job(12.0, 6.1, 12),
            ..it
        }),
        (market, "it must scale without a central agent", OutgrowsLeader, (4.0, 3.0), |it| Workload {
            k_max: count(3),
            ..it
        }),
        (market, "agents have private information", AuctionPays, (found, bids), |it| Workload {
            private: Some(Private { spread: fraction(0.3), bid: magnitude(0.1) }),
            ..it
        }),
        (consensus, "agents must agree on shared state", Shared, (1.0, 1.0), |it| Workload {
            decision: None,
            ..it
        }),
        // Without enough agents for a vote the workload is infeasible, so nothing can reverse this answer.
        (consensus, "there is no natural leader", Electable, (5.0, 3.0), |it| it),
        (consensus, "fault tolerance is critical", Faulty, (1.0, 1.0), |it| Workload {
            decision: Some(Decision { faults: 0 }),
            ..it
        }),
        (consensus, "you are building infrastructure", Agreement, (1.0, 0.0), |it| Workload {
            decision: None,
            ..it
        }),
    ]
}

#[test]
fn every_point_of_the_four_lists_can_be_reversed() {
    for (_, point, criterion, (left, right), change) in points() {
        let reason = told(&base(), criterion);
        assert_near(reason.left, left, 1e-14);
        assert_near(reason.right, right, 1e-14);
        if criterion != Criterion::Electable {
            assert_ne!(reason.holds(), told(&change(base()), criterion).holds(), "{point}");
        }
    }
    let electable = told(&Workload { k_max: count(3), ..base() }, Criterion::Electable);
    assert!(electable.holds());
    let two = advise(&Workload { k_max: count(2), ..base() });
    assert_eq!(two, Err(Infeasible::Replicas { needed: count(3).get().into(), at_most: count(2) }));
}

/// The table in the documentation has exactly the rows tested here, in the same order.
#[test]
fn the_documentation_lists_the_tested_criteria() {
    let source = include_str!("../../src/coordination/criteria.rs");
    let rows: Vec<_> = source
        .lines()
        .filter(|line| line.starts_with("//! | a ") || line.starts_with("//! | consensus"))
        .collect();
    assert_eq!(rows.len(), 16);
    for (row, (pattern, point, criterion, ..)) in rows.into_iter().zip(points()) {
        assert!(row.starts_with(&format!("//! | {pattern} | {point} |")), "{row}");
        assert!(row.ends_with(&format!("| [`Criterion::{criterion:?}`] |")), "{row}");
    }
    assert_eq!(Criterion::ALL[..16], points().map(|(_, _, criterion, ..)| criterion));
    assert_eq!(Criterion::ALL[16], Criterion::Gain);
}

/// If the numbers are equal, only "at most" and "at least" hold.
#[test]
fn relations_handle_equal_numbers() {
    let holds = |left, relation| Reason { criterion: Criterion::Gain, left, relation, right: 2.0 }.holds();
    let all = [Relation::AtMost, Relation::Below, Relation::AtLeast, Relation::Above];
    assert_eq!(all.map(|it| holds(1.0, it)), [true, true, false, false]);
    assert_eq!(all.map(|it| holds(2.0, it)), [true, false, true, false]);
    assert_eq!(all.map(|it| holds(3.0, it)), [false, false, true, true]);
}

#[test]
fn a_team_must_reach_the_margin_and_beat_one_agent() {
    let relation = |margin| told(&Workload { margin: magnitude(margin), ..base() }, Criterion::Gain).relation;

    assert_eq!(relation(0.1), Relation::AtLeast);
    assert_eq!(relation(0.0), Relation::Above);
}

/// The sum of the tasks' times is rounded, so their average may differ from each in its last digit.
#[test]
fn equal_independent_tasks_need_no_control_flow_in_any_unit_of_time() {
    for tasks in 1..=30 {
        for time in [0.1, 0.7, 1.0 / 3.0, 1e-7, 3_600.1] {
            let work = (0..tasks).map(|_| time).sum();
            let workload = Workload { job: job(work, time, tasks), ..base() };
            assert!(!Criterion::Ordered.of(&workload, None).holds(), "{tasks} tasks of {time}");
        }
    }
}

#[test]
fn a_very_small_or_large_number_is_displayed_with_an_exponent() {
    for (left, text) in [(0.000_012_34, "1.234e-5"), (0.001, "0.001"), (250.0, "250"), (5e12, "5.000e12")] {
        let reason = Reason { criterion: Criterion::Fails, left, relation: Relation::Above, right: 0.0 };
        assert_eq!(reason.to_string(), format!("expected number of failures: {text}"));
    }
}

#[test]
fn a_reason_is_displayed_with_its_numbers() {
    let said = Criterion::ALL.map(|criterion| told(&base(), criterion).to_string());
    assert_eq!(said[0], "number of tasks vs. tasks per context window: exactly 12");
    assert_eq!(said[1], "time of the best team vs. one agent: 5.43, which is less than 12");
    assert_eq!(said[2], "parallelism vs. the speed-up required: 8, which is at least 1");
    assert_eq!(said[10], "best number of agents vs. how many one can lead: 4, which is more than 3");
    assert_eq!(said[16], "speed-up of the best team vs. the speed-up required: 2.2099, which is more than 1");
    assert_eq!(said[14], "faults to tolerate: exactly 1");
    let none = Reason { criterion: Criterion::Faulty, left: 0.0, relation: Relation::Above, right: 0.0 };
    assert_eq!(none.to_string(), "faults to tolerate: none");
    // Two criteria have the same description.
    let mut different: Vec<_> = said.iter().map(|it| it.split(':').next()).collect();
    different.sort_unstable();
    different.dedup();
    assert_eq!(different.len(), 16);
}

/// If there can be no team, the criteria use the numbers of a single agent.
#[test]
fn criteria_work_without_a_team() {
    let lone = Workload { k_max: Count::ONE, decision: None, ..base() };
    let numbers = |criterion| {
        let reason = told(&lone, criterion);
        (reason.left, reason.right, reason.holds())
    };
    assert_eq!(numbers(Criterion::Coherent), (12.0, 12.0, true));
    assert_eq!(numbers(Criterion::OutgrowsLeader), (1.0, 3.0, false));
    assert_eq!(numbers(Criterion::AuctionPays), (0.0, 0.0, false));
    assert_eq!(numbers(Criterion::Gain), (0.0, 1.0, false));
    assert_eq!(advise(&lone).map(|advice| advice.decide), Ok(Pattern::Single));
    let unlimited = Workload { context: None, ..lone };
    assert_eq!(told(&unlimited, Criterion::FitsContext).right, 12.0);
}

/// The article's cost factors, in its order, and what each of them changes.
#[test]
fn each_cost_factor_changes_the_advice() {
    let of = |change: Change| advise(&change(base())).expect("the workload is feasible");
    let before = of(|it| it);
    assert_eq!((before.point.agents, before.point.batch, before.fan_out), (count(4), count(4), Some(3)));
    // Context window: a smaller one means smaller batches, a smaller fan-out and more agents.
    let small = of(|it| Workload { context: Some(Context { window: count(35), each: count(10) }), ..it });
    assert_eq!((small.point.agents, small.point.batch, small.fan_out), (count(4), count(3), Some(3)));
    let tiny = of(|it| Workload {
        context: Some(Context { window: count(29), each: count(10) }),
        k_max: count(9),
        ..it
    });
    assert_eq!((tiny.point.agents, tiny.point.batch, tiny.fan_out), (count(6), count(2), Some(2)));
    // Task granularity: many small tasks need more syncs.
    let small = of(|it| Workload { job: job(12.0, 1.5, 60), context: None, ..it });
    assert!(small.point.agents < before.point.agents && small.point.overhead > before.point.overhead);
    // Output format: if it must be interpreted, syncs get expensive until a team no longer pays off.
    let unstructured = of(|it| Workload { sync: sync(1.0, Shape::Linear), ..it });
    assert!(unstructured.point.agents < before.point.agents && unstructured.work_as != WorkAs::One);
    let hopeless = of(|it| Workload { sync: sync(20.0, Shape::Linear), ..it });
    assert_eq!(hopeless.work_as, WorkAs::One);
    // Error handling: idempotent tasks allow large batches, and tasks that must be rolled back need small
    // ones. If failures are rare, checkpoints are too.
    let idempotent = of(|it| Workload { rework: NonNegative::ZERO, ..it });
    assert_eq!(idempotent.point.batch, count(12));
    let stateful = of(|it| Workload { rework: magnitude(0.5), ..it });
    assert_eq!(stateful.point.batch, Count::ONE);
    let safe = of(|it| Workload { mean_time_between_failures: Some(positive(80.0)), ..it });
    // Reference values from mpmath, for a checkpoint that takes 0.15 and a failure every 20 or every 80.
    assert_near(before.checkpoint_every.expect("agents can fail"), CHECKPOINTS.0, 1e-14);
    assert_near(safe.checkpoint_every.expect("agents can fail"), CHECKPOINTS.1, 1e-14);
    assert_eq!(of(|it| Workload { mean_time_between_failures: None, ..it }).checkpoint_every, None);
    assert_eq!(of(|it| Workload { sync: sync(0.0, Shape::Linear), ..it }).checkpoint_every, None);
    // Tight or loose loops: if agents act faster, they must sync more often.
    assert_near(before.sync_every.expect("there is a team"), TIGHT_AND_LOOSE.0, 1e-14);
    let tight = of(|it| Workload { pace: it.pace.map(|pace| Pace { rate: positive(4.0), ..pace }), ..it });
    assert_near(tight.sync_every.expect("there is a team"), TIGHT_AND_LOOSE.1, 1e-14);
    assert_eq!(of(|it| Workload { pace: None, ..it }).sync_every, None);
    assert_eq!(hopeless.sync_every, None);
}

const CHECKPOINTS: (f64, f64) = (2.350_527_153_569_243_2, 4.799_493_978_288_610_7);
const TIGHT_AND_LOOSE: (f64, f64) = (2.425_539_526_539_120_9, 1.143_744_759_950_389_8);
