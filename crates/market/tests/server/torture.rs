//! Many agents, which are killed and paused at random, and so is their server.
//! At every moment, at most one living program works on a task.

use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use althing_test_support::{is_large, sized};
use fastrand::Rng;
use serde_json::json;

use crate::beats::{Attempts, HARMS, SHORT_OR_LONG, Work, harm, inflict, read, remove_guard, shared};
use crate::common::until;
use crate::watched::Watched;

#[test]
fn only_one_living_program_works_on_a_task() {
    let attempts = if is_large() { random_harms() } else { each_harm_once() };
    let repeated = attempts.keys().filter(|(_, attempt)| *attempt > 1).count();
    assert!(repeated > sized(3, 10), "only {repeated} programs had to begin again");
    assert_eq!(shared(&attempts), [].into(), "{attempts:?}");
}

/// The judge can fail. `.ci/torture` shows the same with random harms.
#[test]
fn programs_without_a_guard_are_noticed() {
    let watched = Watched::start(&["--lease", "1s"]);
    post(&watched, 1);
    let mut work = watched.work(&[], "beats & wait");
    let mut harmed = 0;
    until("two programs work on the task at once", || {
        let attempts = read(&watched.notes());
        if attempts.len() > harmed {
            harmed = attempts.len();
            remove_guard(&work, &mut Rng::with_seed(0));
            work = watched.work(&[], "beats & wait");
        }
        !shared(&attempts).is_empty()
    });
}

/// Each agent meets another harm. Then the server is restarted and paused, which ends the remaining first attempts.
fn each_harm_once() -> Attempts {
    let watched = Watched::start(&["--lease", "1s", "--retry-delay", "0s"]);
    post(&watched, HARMS.into());
    let start = || watched.work(&[], "[ $is_first = 1 ] && beats; beat; sleep 0.1; beat");
    let mut agents: Vec<_> = (0..HARMS).map(|_| start()).collect();
    until("all tasks have begun", || {
        let attempts = read(&watched.notes());
        (1..=HARMS.into()).all(|task| attempts.keys().any(|(noted, _)| *noted == task))
    });
    scope(|scope| {
        for (harm, work) in (0..).zip(&mut agents) {
            // The pause is longer than a lease with the server's margin.
            scope.spawn(move || inflict(harm, work, Duration::from_millis(2_500)).then(|| *work = start()));
        }
    });
    watched.server.restart();
    partition(&watched, Duration::from_millis(1_200));
    watched.server.restart_with(&["--retry-delay", "0s"]); // A slow machine needs a longer lease to finish.
    finish(&watched, agents)
}

fn random_harms() -> Attempts {
    let watched = Watched::start(&["--lease", "2s"]);
    scope(|scope| {
        let attempts = scope.spawn(|| torture(&watched, 20, 60, Duration::from_secs(14)));
        until("a program runs", || !read(&watched.notes()).is_empty());
        sleep(Duration::from_secs(4));
        watched.server.restart();
        sleep(Duration::from_secs(3));
        partition(&watched, Duration::from_secs(4));
        attempts.join().expect("all tasks are done")
    })
}

/// To the agents, a paused server looks like a partition. It should last longer than their leases.
fn partition(watched: &Watched, time: Duration) {
    watched.server.signal("-STOP");
    sleep(time);
    watched.server.signal("-CONT");
}

/// Posts tasks, and harms the agents that work on them for this time. Returns when which program has worked.
fn torture(watched: &Watched, agents: u64, tasks: usize, time: Duration) -> Attempts {
    post(watched, tasks);
    let seed = fastrand::u64(..);
    let agent = |number| {
        let mut random = Rng::with_seed(seed ^ number);
        let mut work = watched.work(&[], SHORT_OR_LONG);
        until("programs run", || read(&watched.notes()).len() as u64 >= agents);
        let end = Instant::now() + time;
        while Instant::now() < end {
            sleep(Duration::from_millis(random.u64(500..1_500)));
            if harm(&work, &mut random) {
                work = watched.work(&[], SHORT_OR_LONG);
            }
        }
        work
    };
    let agents: Vec<Work> = scope(|scope| {
        let agents: Vec<_> = (0..agents).map(|number| scope.spawn(move || agent(number))).collect();
        agents.into_iter().map(|agent| agent.join().expect("it works")).collect()
    });
    finish(watched, agents)
}

fn post(watched: &Watched, tasks: usize) {
    watched.server.must("/v1/tasks", &json!(vec![json!({ "title": "a task", "attempts": 1_000 }); tasks]));
}

/// Lets the agents do all tasks. Returns when which program has worked.
fn finish(watched: &Watched, agents: Vec<Work>) -> Attempts {
    until("all tasks are done", || {
        let (_, list) = watched.server.get("/v1/tasks?limit=1000");
        list["tasks"].as_array().is_some_and(|tasks| tasks.iter().all(|task| task["state"] == "done"))
    });
    drop(agents);
    read(&watched.notes())
}
