//! Many agents, which are killed and paused at random, and so is their server.
//! At every moment, at most one living program works on a task.

use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use fastrand::Rng;
use serde_json::json;

use crate::beats::{Attempts, Harm, SHORT_OR_LONG, Work, harm, read, remove_guard, shared};
use crate::common::until;
use crate::watched::Watched;

/// Posts tasks, and harms the agents that work on them for this time. Returns when which program has worked.
fn torture(watched: &Watched, agents: u64, tasks: usize, time: Duration, harm: Harm) -> Attempts {
    let tasks = vec![json!({ "title": "a task", "attempts": 1_000 }); tasks];
    watched.server.must("/v1/tasks", &json!(tasks));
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
    until("all tasks are done", || {
        let (_, list) = watched.server.get("/v1/tasks?limit=1000");
        list["tasks"].as_array().is_some_and(|tasks| tasks.iter().all(|task| task["state"] == "done"))
    });
    drop(agents);
    read(&watched.notes())
}

#[test]
fn only_one_living_program_works_on_a_task() {
    let watched = Watched::start(&["--lease", "2s"]);
    let attempts = scope(|scope| {
        let attempts = scope.spawn(|| torture(&watched, 20, 60, Duration::from_secs(14), harm));
        until("a program runs", || !read(&watched.notes()).is_empty());
        sleep(Duration::from_secs(4));
        watched.server.restart();
        sleep(Duration::from_secs(3));
        // To the agents, this looks like a partition that lasts longer than their leases.
        watched.server.signal("-STOP");
        sleep(Duration::from_secs(4));
        watched.server.signal("-CONT");
        attempts.join().expect("all tasks are done")
    });
    let repeated = attempts.keys().filter(|(_, attempt)| *attempt > 1).count();
    assert!(repeated > 10, "only {repeated} programs had to begin again");
    assert_eq!(shared(&attempts), [].into(), "{attempts:?}");
}

/// The torture can fail.
#[test]
fn programs_without_a_guard_are_noticed() {
    let watched = Watched::start(&["--lease", "1s"]);
    let attempts = torture(&watched, 8, 8, Duration::from_secs(2), remove_guard);
    assert_ne!(shared(&attempts), [].into(), "{attempts:?}");
}
