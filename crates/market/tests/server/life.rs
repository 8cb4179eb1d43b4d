//! What agents and those who post tasks can rely on.

use std::io::{BufRead, BufReader};
use std::net::Shutdown;
use std::thread;
use std::time::{Duration, Instant};

use althing_test_support::sized;
use serde_json::{Value, json};

use crate::common::{Server, assert_lease, assert_refused, until};

#[test]
fn two_agents_work_through_tasks_that_depend_on_each_other() {
    let server = Server::start(&[]);
    let posted = server.must(
        "/v1/tasks",
        &json!([
            { "title": "write", "input": { "file": "a.py" }, "needs": ["python"], "key": "w" },
            { "title": "review", "after": ["w"], "price_limit": 9 },
            { "title": "release", "after": [1, 2], "touches": ["tag"] },
        ]),
    );
    assert_eq!(posted, json!({ "tasks": [1, 2, 3] }));
    // Somebody repeats the first because the answer was lost.
    let again = server.must("/v1/tasks", &json!({ "title": "write", "key": "w" }));
    let known = json!({ "task": 1, "key": "w", "state": "open", "differs": true });
    assert_eq!(again, json!({ "tasks": [1], "known": [known] }));

    let (status, _) = server.post("/v1/work", &json!({ "agent": "bob" }));
    assert_eq!(status, 204, "bob can't write Python");
    assert_eq!(server.get("/v1/tasks/1").1["why"], "needs `python`; no connected agent offers it");
    let asked = Instant::now();
    let ada = server.must("/v1/work", &json!({ "agent": "ada", "can": ["python"], "cost": 5 }));
    assert_eq!((&ada["task"], &ada["price"]), (&json!(1), &json!(5)));
    assert_eq!(ada["input"], json!({ "file": "a.py" }));
    assert_lease(&ada, 600, asked);
    // An agent that has lost its memory can go on.
    let busy = server.post("/v1/work", &json!({ "agent": "ada" }));
    assert_eq!((&busy.1["tasks"][0]["token"], &busy.1["tasks"][0]["input"]), (&ada["token"], &ada["input"]));
    assert_refused(busy, 409, &format!("already works on task 1 (token {})", ada["token"]));

    let renewed = server.must("/v1/tasks/1/renew", &json!({ "agent": "ada", "token": server.token(1) }));
    assert_eq!(renewed["seconds"], 600);
    let result = json!({ "agent": "ada", "token": server.token(1), "result": { "lines": 12 } });
    assert_eq!(server.must("/v1/tasks/1/result", &result), json!({ "paid": 5 }));
    assert_eq!(server.must("/v1/tasks/1/result", &result), json!({ "paid": 5 }), "repeating it does no harm");

    let bob = server.work("bob");
    assert_eq!((&bob["task"], &bob["results"]), (&json!(2), &json!({ "1": { "lines": 12 } })));
    server.must(
        "/v1/tasks/2/give-back",
        &json!({ "agent": "bob", "token": server.token(2), "failed": true, "why": "too hard" }),
    );
    let ada = server.work("ada");
    assert_eq!((&ada["task"], &ada["note"]), (&json!(2), &json!("too hard")));
    assert!(ada["token"].as_u64() > bob["token"].as_u64());
    server.must("/v1/tasks/2/result", &json!({ "agent": "ada", "token": server.token(2), "result": "fine" }));

    assert_eq!(server.send(&["DELETE", "/v1/tasks/3"], "").0, 204);
    assert_refused(server.send(&["DELETE", "/v1/tasks/2"], ""), 409, "task 2 is already done");
    let (_, list) = server.get("/v1/tasks?after=1&limit=5");
    let states: Vec<_> =
        list["tasks"].as_array().expect("a list").iter().map(|task| &task["state"]).collect();
    assert_eq!(states, ["done", "cancelled"]);
    assert_eq!(server.get("/v1/tasks/2").1["result"], "fine");
}

#[test]
fn a_late_result_is_refused_with_the_reason() {
    let server = Server::start(&["--lease", "1s", "--retry-delay", "0s"]);
    server.must("/v1/tasks", &json!({ "title": "slow", "attempts": 100 }));
    let old = server.work("ada")["token"].as_u64().expect("a number");
    server.restart_with(&["--retry-delay", "0s"]); // Only ada's lease is short.
    let bob = server.work("bob"); // He waits until it is over.
    let new = server.token(1);
    assert!(bob["task"] == 1 && new > old, "{bob}");
    let deliver = |agent: &str, token: u64, result: &str| {
        server.post("/v1/tasks/1/result", &json!({ "agent": agent, "token": token, "result": result }))
    };
    assert_refused(
        deliver("ada", old, "late"),
        409,
        &format!("task 1 no longer belongs to `ada` under token {old}"),
    );
    // Not even with the right token.
    assert_refused(deliver("ada", new, "late"), 409, "no longer belongs to `ada`");
    assert_eq!(deliver("bob", new, "in time").0, 200);
    assert_eq!(server.get("/v1/tasks/1").1["result"], "in time");
}

#[test]
fn values_come_back_as_they_were() {
    let server = Server::start(&[]);
    let values = [
        json!("text"),
        json!(""),
        json!("null"),
        json!("\0null"),
        json!(null),
        json!(0.1),
        json!(u64::MAX),
        json!([{ "a": "ä\n" }, false]),
    ];
    for value in values {
        let posted = server.must("/v1/tasks", &json!({ "title": "echo", "input": value }));
        let work = server.work("ada");
        assert_eq!((&posted["tasks"][0], &work["input"]), (&work["task"], &value));
        let path = format!("/v1/tasks/{}", work["task"]);
        let result = json!({ "agent": "ada", "token": work["token"], "result": value });
        server.must(&format!("{path}/result"), &result);
        let (_, task) = server.get(&path);
        assert_eq!((&task["input"], task.get("result")), (&value, Some(&value)));
    }
}

#[test]
fn an_agent_that_stops_waiting_gets_nothing() {
    let server = Server::start(&[]);
    for round in 1..=10 {
        let waiting = json!({ "agent": "gone", "wait": 60, "id": round }).to_string();
        let connection = server.open(&["POST", "/v1/work"], &waiting);
        // With luck, the server gets the task before it notices. A drop might not close the connection, because a child of
        // another test has a copy of it between its fork and its exec.
        connection.shutdown(Shutdown::Both).expect("it is connected");
        let posted = server.must("/v1/tasks", &json!({ "title": "a", "attempts": 100 }));
        let work = server.work("here");
        assert_eq!(work["task"], posted["tasks"][0]);
        let result = json!({ "agent": "here", "token": work["token"], "result": round });
        server.must(&format!("/v1/tasks/{}/result", work["task"]), &result);
    }
}

#[test]
fn whoever_repeats_a_request_gets_the_same_task() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!([{ "title": "a" }, { "title": "b" }]));
    let ask = json!({ "agent": "ada", "id": 7, "capacity": 2 });
    assert_eq!(server.must("/v1/work", &ask)["task"], 1);
    assert_eq!(server.must("/v1/work", &ask)["task"], 1);
    assert_eq!(server.must("/v1/work", &json!({ "agent": "ada", "id": 8, "capacity": 2 }))["task"], 2);
}

#[test]
fn clients_can_wait_for_results_and_follow_changes() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!([{ "title": "a" }, { "title": "b" }]));
    thread::scope(|scope| {
        let waiting = scope.spawn(|| server.get("/v1/tasks/1?wait=60").1);
        let work = server.work("ada");
        server.must("/v1/tasks/1/result", &json!({ "agent": "ada", "token": work["token"], "result": 1 }));
        assert_eq!(waiting.join().expect("it waits")["state"], "done");
    });
    let (last, events) = follow(&server, "/v1/events?since=0", 2);
    assert_eq!(events.iter().map(|task| &task["task"]).collect::<Vec<_>>(), [2, 1]);
    server.must("/v1/tasks", &json!({ "title": "c" }));
    let path = ["/v1/events", &format!("Last-Event-ID: {last}")];
    let mut lines = BufReader::new(server.open(&["GET", path[0], path[1]], "")).lines();
    let next = lines.find_map(|line| line.expect("it comes").strip_prefix("data: ").map(String::from));
    assert_eq!(serde_json::from_str::<Value>(&next.expect("an event")).expect("JSON")["title"], "c");
}

/// Reads some events, until one has an `id`.
fn follow(server: &Server, path: &str, least: usize) -> (String, Vec<Value>) {
    let mut tasks = Vec::new();
    for line in BufReader::new(server.open(&["GET", path], "")).lines() {
        let line = line.expect("it comes");
        if let Some(task) = line.strip_prefix("data: ") {
            tasks.push(serde_json::from_str(task).expect("JSON"));
        } else if let Some(id) = line.strip_prefix("id: ").filter(|_| tasks.len() >= least) {
            return (id.to_string(), tasks);
        }
    }
    panic!("the stream has ended: {tasks:?}")
}

/// Without this, an agent that was paused in between would still work while another one begins.
#[test]
fn the_time_of_an_attempt_counts_from_the_first_renewal() {
    let server = Server::start(&["--retry-delay", "0s"]);
    let limit = Duration::from_secs(sized(2, 4));
    server.must("/v1/tasks", &json!({ "title": "a", "time_limit": limit.as_secs(), "attempts": 100 }));
    let (mut token, mut renewed) = (Value::Null, Instant::now());
    until("a late renewal is still in time", || {
        token = server.work("ada")["token"].take();
        thread::sleep(limit * 3 / 4); // More than the server's margin, which would hide the difference.
        renewed = Instant::now();
        server.post("/v1/tasks/1/renew", &json!({ "agent": "ada", "token": token })).0 == 200
    });
    assert!(server.work("bob")["token"].as_u64() > token.as_u64());
    assert!(renewed.elapsed() >= limit, "ada had only {:?}", renewed.elapsed());
}
