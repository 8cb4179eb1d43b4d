//! A broken agent cannot use up a task's attempts while a healthy one is present.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::contract_net::ledger::Phase;
use althing::contract_net::{BidId, Money, TaskId};
use althing::task_market::server::{Options, Until};
use althing::task_market::{Ask, Config, Posting, Request, TaskRef};
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::bench::{Bench, lowest_bid};
use crate::names;

const MINUTE: u64 = 60_000;
/// The task of [`with_last_attempt`].
const TASK: u64 = 2;

fn posting(attempts: u32) -> Posting {
    Posting { attempts: NonZeroU32::new(attempts).expect("it is positive"), ..Posting::new("", "") }
}

fn phases(bench: &Bench) -> Vec<Phase> {
    bench.machine.state().list().ledger().tasks().map(|(_, known)| known.phase).collect()
}

/// `healthy` works on task 1. `broken` has failed once at task 2, and asks again.
fn with_last_attempt(task: &Posting) -> Bench {
    let mut bench = Bench::new(lowest_bid());
    bench.post(&["default"]);
    bench.ask("healthy", 10, &[]);

    bench.post_as(task, &["default"]);
    let broken = Ask { can: names(["skill"]), seconds: 100_000, ..Ask::new("broken", 1) };
    bench.send("broken", Request::Ask(broken.clone()));
    bench.report("broken", false, None);
    bench.send("broken", Request::Ask(Ask { id: BidId::new(2), ..broken }));
    bench
}

#[test]
fn a_last_attempt_waits_for_a_busy_agent_and_its_dependent_survives() {
    let mut bench = with_last_attempt(&posting(2));
    bench.post_as(&Posting { after: vec![TaskRef::Number(TaskId::new(TASK))], ..posting(1) }, &["default"]);
    bench.pass(5 * MINUTE);
    assert_eq!(bench.task_of("broken"), None);

    // An agent takes a moment between two tasks.
    bench.report("healthy", true, None);
    bench.pass(MINUTE);
    bench.ask("healthy", 10, &[]);
    assert_eq!(bench.task_of("healthy"), Some(TASK));

    bench.report("healthy", true, None);
    assert_eq!(bench.task_of("broken"), Some(3));
}

#[test]
fn a_last_attempt_does_not_wait_for_an_agent_that_is_unable_or_too_expensive() {
    let tasks = [
        Posting { needs: names(["skill"]), ..posting(2) },
        Posting { limit: Some(Money::new(9)), ..posting(2) },
    ];
    for task in tasks {
        assert_eq!(with_last_attempt(&task).task_of("broken"), Some(TASK));
    }
}

#[test]
fn a_last_attempt_waits_ten_minutes_for_an_agent_that_does_not_return_even_across_a_restart() {
    let mut bench = with_last_attempt(&posting(2));
    bench.report("healthy", true, None);
    let mut bench = bench.restart();
    bench.ask("broken", 0, &[]);

    bench.pass(10 * MINUTE - 1);
    assert_eq!(bench.task_of("broken"), None);
    bench.pass(1);
    assert_eq!(bench.task_of("broken"), Some(TASK));
}

#[test]
fn a_last_attempt_does_not_wait_for_an_agent_that_has_hung_up_or_was_dismissed() {
    for until in [None, Some(Until::Idle)] {
        let mut bench = Bench::new(lowest_bid());
        bench.post_as(&posting(2), &["default"]);
        bench.ask("broken", 0, &[]);

        let ask = Ask { call: Some(7), seconds: 60, until, ..Ask::new("healthy", 1) };
        bench.send("healthy", Request::Ask(ask));
        if until.is_none() {
            bench.send("healthy", Request::HangUp(7));
        }

        bench.report("broken", false, None);
        bench.ask("broken", 0, &[]);
        assert_eq!(bench.task_of("broken"), Some(1), "{until:?}");
    }
}

#[test]
fn a_last_attempt_does_not_wait_for_an_agent_that_has_declined_it() {
    let mut bench = with_last_attempt(&posting(2));
    bench.report("healthy", true, None);
    bench.ask("healthy", 10, &[]);

    let holding = bench.held.remove("healthy").expect("it has the last attempt");
    bench.send("healthy", Request::decline(holding, ""));
    assert_eq!(bench.task_of("broken"), Some(TASK));
}

#[test]
fn a_retry_forgives_the_earlier_failures() {
    let mut bench = with_last_attempt(&posting(1));
    assert_eq!(bench.task_of("broken"), None);

    bench.send("", Request::Retry(TaskId::new(TASK)));
    assert_eq!(bench.task_of("broken"), Some(TASK));
}

/// `healthy` may have posted the task, and be waiting for it.
#[test]
fn a_last_attempt_waits_an_hour_for_an_agent_whose_attempt_is_older_than_the_task() {
    let mut bench = with_last_attempt(&posting(2));
    let ask = Ask { can: names(["skill"]), seconds: 60, ..Ask::new("broken", 2) };
    for minute in 1..=60 {
        assert_eq!(bench.task_of("broken"), None, "minute {minute}");
        bench.pass(MINUTE);
        bench.send("healthy", Request::Renew(bench.held["healthy"].clone()));
        bench.send("broken", Request::Ask(ask.clone()));
    }
    assert_eq!(bench.task_of("broken"), Some(TASK));
}

#[test]
fn a_broken_agent_fails_no_task_beside_a_healthy_one() {
    for seed in 0..sized(30, 1_500) {
        let phases = phases(&run(seed, 1 + seed as usize / 3 % 3, 1));
        assert!(phases.iter().all(|phase| *phase == Phase::Done), "seed {seed}: {phases:?}");
    }
}

#[test]
fn beside_a_healthy_agent_no_last_attempt_returns_to_one_of_several_broken_ones() {
    let mut failed_tasks = 0;
    for seed in 0..sized(30, 1_500) {
        let bench = run(seed, 1, 2 + seed as usize / 3 % 2);
        let state = bench.machine.state();
        for (task, known) in state.list().ledger().tasks() {
            assert!(known.phase.is_terminal(), "seed {seed}: task {task}");
            let attempts = state.details(task).map_or(&[][..], |details| &details.attempts);
            if let [earlier @ .., last] = attempts
                && known.phase != Phase::Done
            {
                failed_tasks += 1;
                assert!(
                    earlier.iter().all(|attempt| attempt.agent != last.agent),
                    "seed {seed}: task {task}"
                );
            }
        }
    }
    assert!(failed_tasks > 0, "a broken agent that is new to a task can still take its last attempt");
}

#[test]
fn a_team_in_which_all_fail_ends_each_task() {
    for seed in 0..sized(15, 600) {
        let phases = phases(&run(seed, 0, 1 + seed as usize / 3 % 3));
        assert!(phases.iter().all(|phase| matches!(phase, Phase::Unallocated(_))), "seed {seed}: {phases:?}");
    }
}

/// Runs a random plan under one of the three award rules, with restarts, until it has ended or for an hour. Broken agents
/// bid least, and fail at once.
fn run(seed: u64, healthy: usize, broken: usize) -> Bench {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    // No task is forgotten before it is judged.
    let list = Config { windows: seed % 3 == 2, keep: 100, ..Config::default() };
    let mut options = Options::new(list, Duration::from_secs(600));
    if seed % 3 == 1 {
        options = options.with_learnt_awards(Duration::from_secs(10));
    }
    let mut bench = Bench::new(options.with_retry_delay(Duration::from_millis(random.random_range(0..500))));

    let tasks = random.random_range(1..=12);
    let is_broken = |agent: usize| agent >= healthy;
    for task in 1..=tasks {
        let attempts = random.random_range(2..=5);
        let earlier = (1..task).filter(|_| random.random_bool(0.2));
        let after = earlier.map(|task| TaskRef::Number(TaskId::new(task))).collect();
        bench.post_as(&Posting { after, ..posting(attempts) }, &["default"]);
    }

    // When each agent that works or rests takes its next step. The others have asked.
    let mut due: BTreeMap<_, _> = (0..healthy + broken).map(|agent| (agent, bench.now)).collect();
    let deadline = bench.now + 60 * MINUTE;
    while bench.now < deadline && !phases(&bench).iter().all(|phase| phase.is_terminal()) {
        for agent in 0..healthy + broken {
            let name = agent.to_string();
            let has_task = bench.held.contains_key(&name);
            match due.get(&agent) {
                None if has_task => {
                    let millis = if is_broken(agent) { 0 } else { random.random_range(1_000..30_000) };
                    due.insert(agent, bench.now + millis);
                }
                Some(time) if *time <= bench.now && has_task => {
                    bench.report(&name, !is_broken(agent), None);
                    let rest = if is_broken(agent) { 0 } else { random.random_range(0..5_000) };
                    due.insert(agent, bench.now + rest);
                }
                Some(time) if *time <= bench.now => {
                    bench.ask(&name, if is_broken(agent) { 1 } else { 10 }, &[]);
                    due.remove(&agent);
                }
                Some(_) | None => {}
            }
        }

        bench.pass(200);
        if random.random_ratio(1, 200) {
            bench = bench.restart();
            // The waiting requests are lost, so their agents ask again.
            for agent in 0..healthy + broken {
                due.entry(agent).or_insert(bench.now + random.random_range(0..2_000));
            }
        }
    }
    bench
}
