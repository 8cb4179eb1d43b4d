//! The random runs of the queue keep the manager's promises, and catch a mutant of each one.

use althing::contract_net::participant::{Input, Participant, Timer};
use althing::contract_net::{Message, Published, TaskId, manager};
use althing::{Event, Op};
use althing_stateright::check::{Failure, fuzz, sample};
use althing_stateright::clusters;
use althing_stateright::contract_net::queue::{
    ACKS_ARE_TRUE, ASKS_ONLY_WHO_CAN_START, BACKOFFS_HOLD, FEWEST_FAILURES_FIRST, FLOOR_IS_TRUE,
    FORGETS_IN_TIME, NO_IDLE_WAIT, NO_WASTED_BID, OLDEST_FIRST, ONLY_UNWANTED_ROUNDS_END, QueueMarket,
    RECALLS_WAIT,
};
use althing_stateright::system::System;
use proptest::prelude::*;
use proptest::sample::select;

use crate::broken_rules::Mutant;
use crate::bugs;
use crate::properties::seeds;
use crate::random_mutants::{assert_caught_with_seeds, assert_violates};
use crate::size::sized;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(500, 20_000)))]

    #[test]
    fn the_queue_keeps_its_promises(system in select(clusters::queue(Published)), seed in seeds()) {
        // A longer input gives a longer run.
        fuzz(&system, &seed.repeat(250))?;
    }
}

#[test]
fn random_runs_catch_each_broken_rule_of_the_queue() {
    for (mutant, invariant) in [
        (Mutant::NoRecall, NO_IDLE_WAIT),
        (Mutant::LastSlotStaysFree, NO_WASTED_BID),
        (Mutant::YoungerTakesRoom, OLDEST_FIRST),
        (Mutant::ExpiredGoesLast, OLDEST_FIRST),
        (Mutant::AbsenceUsesRounds, ONLY_UNWANTED_ROUNDS_END),
        (Mutant::SilenceFreezesReserve, ONLY_UNWANTED_ROUNDS_END),
        (Mutant::DependenciesIgnored, ASKS_ONLY_WHO_CAN_START),
        (Mutant::FailuresIgnored, FEWEST_FAILURES_FIRST),
        (Mutant::BackoffIsNotShared, BACKOFFS_HOLD),
        (Mutant::FloorPassesOpenTask, FLOOR_IS_TRUE),
        (Mutant::GapsAreNotTold, FLOOR_IS_TRUE),
        (Mutant::ForgetsWhileStopping, FORGETS_IN_TIME),
        (Mutant::NeverDetaches, FORGETS_IN_TIME),
        (Mutant::ForgetsNamedAccount, FORGETS_IN_TIME),
        (Mutant::ForgottenMeansUnpaid, ACKS_ARE_TRUE),
    ] {
        assert_caught_with_seeds(sized(1, 20), invariant, select(clusters::queue(mutant)));
    }
}

#[test]
fn random_runs_catch_a_wait_that_never_doubles() {
    fn never_doubles(node: &mut Participant, event: Event<Participant>) -> Vec<Op<Participant>> {
        let mut ops = bugs::real_step(node, event);
        for op in &mut ops {
            if let Op::Arm(Timer::Manager(manager::Timer::Recall(_, doublings))) = op {
                *doublings = 0;
            }
        }
        ops
    }

    assert_violates(RECALLS_WAIT, select(clusters::queue(Published)), never_doubles);
}

#[test]
fn random_runs_catch_a_gap_that_passes_an_open_task() {
    fn sends_wider_gap(node: &mut Participant, event: Event<Participant>) -> Vec<Op<Participant>> {
        let mut ops = bugs::real_step(node, event);

        // The true gap is sent too, so only the false one can violate the invariant.
        if let Some(&Op::Send { to, message: Message::Gap { start, end } }) = ops.last() {
            let start = TaskId::new(start.get() - 1);
            ops.insert(ops.len() - 1, Op::Send { to, message: Message::Gap { start, end } });
        }
        ops
    }

    assert_violates(FLOOR_IS_TRUE, select(clusters::queue(Published)), sends_wider_gap);
}

#[test]
fn random_runs_catch_a_sync_for_each_forgotten_task() {
    fn forgets_one_by_one(node: &mut Participant, event: Event<Participant>) -> Vec<Op<Participant>> {
        let Event::Input(Input::Manager(manager::Input::ForgetAll(tasks))) = event else {
            return bugs::real_step(node, event);
        };
        let forget = |task| bugs::real_step(node, Event::Input(manager::Input::Forget(task).into()));
        tasks.into_iter().flat_map(forget).collect()
    }

    assert_violates(FORGETS_IN_TIME, select(clusters::queue(Published)), forgets_one_by_one);
}

#[test]
fn a_sample_fails_if_no_run_reaches_a_witness() {
    let scenario = QueueMarket::new(2, 0, Published);
    let without_tasks = System { scenario, max_crashes: 0, max_timeouts: None, duplicates: false };

    let unreached = Failure::Unreached { property: "a task waits for a recall" };
    assert_eq!(sample(&[without_tasks], 0..3), Err(unreached));
}
