//! Agents that keep putting a task off cannot keep it from one that would do it.

use std::time::Duration;

use althing::task_market::server::{self, Limits, Options};
use althing::task_market::{Config, Request};
use althing_test_support::sized;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::bench::{Bench, learnt, lowest_bid};

const WILLING: &str = "willing";

/// All agents ask, and a task is posted. Returns its holders before the willing agent, or the first 200.
fn refusals(
    bench: &mut Bench,
    agents: &[(String, u64)],
    mut says_later: impl FnMut() -> bool,
) -> Vec<String> {
    agents.iter().for_each(|(agent, cost)| _ = bench.ask(agent, *cost, &[]));
    bench.post(&["default"]);
    let mut holders = Vec::new();
    while holders.len() < 200 {
        bench.pass(1_200);
        let (agent, holding) = bench.held.pop_first().expect("the task is awarded when its delay is over");
        if agent == WILLING {
            break;
        }
        let mut report = server::Report::default();
        report.later = says_later();
        report.retry_after = Some(Duration::from_secs(1));
        let request =
            Request::GiveBack { holding, failed: false, why: "".into(), report: Some(report.into()) };
        bench.send(&agent, request);
        let (_, cost) = agents.iter().find(|(name, _)| *name == agent).expect("it has asked");
        bench.ask(&agent, *cost, &[]);
        holders.push(agent);
    }
    holders
}

#[test]
fn a_cheap_agent_that_says_later_does_not_get_the_task_again_while_another_is_idle() {
    let mut bench = Bench::new(learnt(600_000));
    bench.introduce(WILLING, 100, 100);
    bench.introduce("cheap", 1, 1);
    assert_eq!(refusals(&mut bench, &[(WILLING.into(), 100), ("cheap".into(), 1)], || true), ["cheap"]);
}

#[test]
fn a_postponed_task_goes_to_the_cheapest_agent_that_has_not_had_it() {
    let agents =
        [("c", 3), (WILLING, 4), ("a", 1), ("d", 5), ("b", 2)].map(|(name, cost)| (name.into(), cost));
    assert_eq!(refusals(&mut Bench::new(lowest_bid()), &agents, || true), ["a", "b", "c"]);
}

#[test]
fn a_task_reaches_the_willing_agent_under_every_award_rule() {
    let windows = Config { windows: true, ..Config::default() };
    let windows = Options::new(windows, Duration::from_secs(600));
    for seed in 0..sized(60, 2_000) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        // A task's history has room for 32 attempts, and for fewer in a full list.
        let refusers = if random.random_bool(0.2) { 40 } else { random.random_range(1..=6) };
        let is_full = random.random_bool(0.3);
        let mut limits = Limits::default();
        if is_full {
            limits.bytes = 2_100 + 1_560 * (refusers as u64 + 1);
        }
        let options = [lowest_bid(), learnt(600_000), windows][seed as usize % 3];
        let options =
            options.with_limits(limits).with_retry_delay(Duration::from_millis(random.random_range(0..2)));
        let mut agents: Vec<_> =
            (0..refusers).map(|it| (it.to_string(), random.random_range(1..5))).collect();
        agents.push((WILLING.into(), 100));
        agents.shuffle(&mut random);
        let holders = refusals(&mut Bench::new(options), &agents, || random.random_bool(0.7));
        let rounds = if is_full || refusers > 32 { 2 } else { 1 };
        assert!(holders.len() <= rounds * refusers, "seed {seed}: {holders:?}");
    }
}
