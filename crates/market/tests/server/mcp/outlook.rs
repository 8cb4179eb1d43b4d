//! An agent that can never get a task is told to stop, and one that may get one is not.

use std::collections::BTreeSet;

use althing_test_support::sized;
use fastrand::Rng;
use serde_json::{Value, json};

use super::{assert_next, call};
use crate::common::Server;

const STOP: &str = "and stop. Only if";
const STOP_UNLESS_OTHERS_COME: &str = "ten times in a row";
const ASK_AGAIN: &str = "There may be one soon";

/// Why Ada does not get a task now.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Hindrance {
    Capability,
    Price,
    PriceOfKind,
    Declined,
    /// She could do it after a delay.
    Delayed,
    /// It has a delay, and she lacks a capability.
    DelayedForOthers,
    /// Bob works on it.
    InProgress,
    /// She could do it after the task before it.
    Dependency,
    /// It waits for the task before it, and she lacks a capability.
    DependencyForOthers,
}

use Hindrance::*;

/// The first task of a list has one of these.
const WITHOUT_DEPENDENCY: [Hindrance; 7] =
    [Capability, Price, PriceOfKind, Declined, Delayed, DelayedForOthers, InProgress];

fn ask_as_ada(server: &Server) -> Value {
    let bids = json!([{ "kind": "dear", "cost": 20 }, { "kind": "cheap", "cost": 1 }]);
    call(
        server,
        "ask_for_work",
        json!({ "agent": "ada", "can": ["rust"], "cost": 10, "bids": bids, "wait": 0 }),
    )
}

/// Posts a task with this hindrance, and returns its number. Its priority lets it overtake the earlier ones.
fn arrange(server: &Server, hindrance: Hindrance, previous: u64) -> u64 {
    let mut task = match hindrance {
        Capability | DelayedForOthers | InProgress => json!({ "needs": ["rust", "wings"] }),
        Price => json!({ "price_limit": 9 }),
        PriceOfKind => json!({ "price_limit": 19, "kind": "dear" }),
        Declined => json!({ "needs": ["rust"] }),
        Delayed => json!({ "price_limit": 1, "kind": "cheap" }),
        Dependency => json!({ "after": [previous], "price_limit": 10 }),
        DependencyForOthers => json!({ "after": [previous], "needs": ["wings"] }),
    };
    task["title"] = json!("a");
    task["priority"] = json!(previous);
    let number = server.must("/v1/tasks", &task)["tasks"][0].as_u64().expect("it has a number");

    if matches!(hindrance, Declined | Delayed | DelayedForOthers | InProgress) {
        let agent = if hindrance == Declined { "ada".into() } else { format!("bob {number}") };
        let work = server.must("/v1/work", &json!({ "agent": agent, "can": ["rust", "wings"] }));
        assert_eq!(work["task"], number);

        if hindrance != InProgress {
            let reasons = json!({ "agent": agent, "token": work["token"], "later": hindrance != Declined });
            server.must(&format!("/v1/tasks/{number}/give-back"), &reasons);
        }
    }
    number
}

fn expected_advice(list: &[Hindrance]) -> &'static str {
    let has = |hindrance| list.contains(&hindrance);
    if has(InProgress) || has(Delayed) || has(Dependency) && has(DelayedForOthers) {
        ASK_AGAIN
    } else if has(Dependency) || !has(Declined) {
        STOP_UNLESS_OTHERS_COME
    } else {
        STOP
    }
}

#[test]
fn an_agent_is_told_to_stop_exactly_if_no_task_can_come() {
    let server = Server::start(&["--retry-delay", "1h"]);
    let mut random = Rng::with_seed(1);
    let mut last = 0;
    let mut seen = BTreeSet::new();
    for first in WITHOUT_DEPENDENCY.into_iter().cycle().take(sized(35, 350)) {
        let mut list = vec![first];
        for _ in 0..random.usize(..3) {
            let choices =
                if random.bool() { &WITHOUT_DEPENDENCY[..] } else { &[Dependency, DependencyForOthers] };
            list.push(choices[random.usize(..choices.len())]);
        }
        let start = last + 1;
        for hindrance in &list {
            last = arrange(&server, *hindrance, last);
        }

        let answer = ask_as_ada(&server);
        let next = answer["next"].as_str().expect("a text");
        let expected = expected_advice(&list);
        assert!(next.contains(expected), "{list:?}: {next}");
        assert_eq!(next.contains("stop"), expected != ASK_AGAIN, "{list:?}: {next}");
        let cause = list.iter().position(|hindrance| expected != STOP || *hindrance == Declined);
        let named = start + cause.expect("a task is the cause") as u64;
        assert_eq!(next.contains(&format!("task #{named}")), expected != ASK_AGAIN, "{list:?}: {next}");
        seen.insert(expected);

        for task in (start..=last).rev() {
            assert_eq!(server.send(&["DELETE", &format!("/v1/tasks/{task}")], "").0, 204);
        }
    }
    assert_eq!(seen.len(), 3, "each advice occurs");
}

#[test]
fn a_task_far_down_a_long_list_is_not_overlooked() {
    let server = Server::start(&["--retry-delay", "1h"]);
    arrange(&server, Declined, 0);
    for count in [499, 500] {
        server.must("/v1/tasks", &vec![json!({ "title": "a", "needs": ["wings"] }); count].into());
    }
    assert_next(&ask_as_ada(&server), "you have declined task #1");
    assert_next(&ask_as_ada(&server), STOP);

    arrange(&server, Dependency, 1);
    assert_next(&ask_as_ada(&server), STOP_UNLESS_OTHERS_COME);
}

#[test]
fn a_coder_waits_for_a_planner_that_starts_late() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!({ "title": "plan", "needs": ["planning"] }));
    assert_next(&ask_as_ada(&server), "task #1 needs `planning`");
    assert_next(&ask_as_ada(&server), STOP_UNLESS_OTHERS_COME);

    server.must("/v1/tasks", &json!({ "title": "code", "needs": ["rust"] }));
    assert_eq!(ask_as_ada(&server)["task"], 2);
}
