//! Kinds, bids, reported costs, and awards by expected cost.

use serde_json::{Value, json};

use crate::common::{Server, assert_refused, program, until};

fn deliver(server: &Server, agent: &str, work: &Value, cost: u64) {
    let body = json!({ "agent": agent, "token": work["token"], "result": "", "cost": cost });
    server.must(&format!("/v1/tasks/{}/result", work["task"]), &body);
}

fn printed(server: &Server, arguments: &[&str]) -> String {
    let output = server.run(arguments);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("it is text")
}

#[test]
fn what_was_learnt_survives_a_restart_and_decides_awards() {
    let server = Server::start(&["--award", "expected-cost", "--award-wait", "1day"]);
    assert!(printed(&server, &["agents"]).starts_with("Nothing was learnt yet"));
    (0..4).for_each(|_| drop(printed(&server, &["post", "--title", "a", "--kind", "fix"])));
    let dear = json!({ "agent": "dear", "bids": { "fix": { "cost": 1, "match": 90, "seconds": 0.5 } } });
    let cheap = json!({ "agent": "cheap", "cost": 10 });
    let work = server.must("/v1/work", &dear);
    assert_eq!((&work["kind"], &work["price"]), (&json!("fix"), &json!(1)));
    deliver(&server, "dear", &work, 100);
    deliver(&server, "cheap", &server.must("/v1/work", &cheap), 10);
    assert_eq!(server.must("/v1/work", &cheap)["task"], 3);
    server.restart();

    assert_eq!(server.post("/v1/work", &dear).0, 204);
    let first = &server.get("/v1/tasks/1").1["history"][0];
    assert_eq!((&first["cost"], &first["award"]["reason"]), (&json!(100), &json!("newcomer")));
    assert_eq!(first["award"]["winner"]["bid"], dear["bids"]["fix"]);
    assert!(printed(&server, &["tasks", "3"]).contains("award: cheap won because it had the lowest score"));
    let lines = printed(&server, &["agents", "--json"]);
    let known: Vec<Value> =
        lines.lines().map(|line| serde_json::from_str(line).expect("it is JSON")).collect();
    let summary =
        |it: &Value| json!([it["agent"], it["kind"], it["done"], it["spent"], it["expected"]["cost"]]);
    let expected = [json!(["dear", "fix", 1, 100, 100.0]), json!(["cheap", "fix", 1, 10, 10.0])];
    assert_eq!(known.iter().map(summary).collect::<Vec<_>>(), expected);
    assert_eq!(printed(&server, &["agents"]).lines().count(), 3);

    let mut patient = dear;
    patient["wait"] = 60.into();
    let _waiting = server.open(&["POST", "/v1/work"], &patient.to_string());
    let why = || server.get("/v1/tasks/4").1["why"].to_string();
    until("the task says why it waits", || why().contains("waits for a much better agent"));
}

#[test]
fn what_was_learnt_survives_the_leader_and_decides_the_awards_of_the_next_one() {
    let mut servers =
        Server::cluster([&["--award", "expected-cost", "--award-wait", "1day", "--lease", "1day"]; 3]);
    servers[0].must("/v1/tasks", &json!(vec![json!({ "title": "a", "kind": "fix" }); 4]));
    let (dear, cheap) = (json!({ "agent": "dear", "cost": 1 }), json!({ "agent": "cheap", "cost": 10 }));
    deliver(&servers[0], "dear", &servers[0].must("/v1/work", &dear), 100);
    deliver(&servers[0], "cheap", &servers[0].must("/v1/work", &cheap), 20);
    // An agent that holds a task is waited for, however long the election takes.
    let held = servers[0].must("/v1/work", &cheap);
    let learnt = servers[0].get("/v1/agents");
    assert_eq!([0, 1].map(|agent| learnt.1["agents"][agent]["spent"].as_u64()), [Some(100), Some(20)]);

    let mut leader = None;
    until("a server leads", || {
        leader = servers.iter().position(|server| server.gauge("althing_is_leader") == Some(1.0));
        leader.is_some()
    });
    drop(servers.remove(leader.expect("it was found")));
    for server in &servers {
        until("the next leader answers with what was learnt", || server.get("/v1/agents") == learnt);
    }

    assert_eq!(servers[0].post("/v1/work", &dear).0, 204, "the lowest bid is passed over");
    deliver(&servers[1], "cheap", &held, 20);
    let work = servers[1].must("/v1/work", &cheap);
    deliver(&servers[1], "cheap", &work, 20);
    let award = &servers[0].get("/v1/tasks/4").1["history"][0]["award"];
    assert_eq!(award["reason"], "lowest_expected_cost");
    assert_eq!(award["winner"]["expected"]["cost"], 20.0);
    assert_eq!(servers[0].get("/v1/agents").1["agents"][1]["done"], 3);
}

#[test]
fn kinds_can_be_edited_and_given_to_subtasks() {
    let server = Server::start(&[]);
    let task = json!({ "title": "a", "key": "a", "kind": "fix" });
    server.must("/v1/tasks", &task);
    assert!(printed(&server, &["edit", "1", "--kind", "plan"]).contains("kind: plan"));
    assert_eq!(server.must("/v1/tasks", &task)["known"][0]["differs"], true);
    let token = server.work("ada")["token"].clone();
    let subtasks = json!([{ "title": "b" }, { "title": "c", "kind": "test" }]);
    server
        .must("/v1/tasks/1/split", &json!({ "agent": "ada", "token": token, "tasks": subtasks, "cost": 4 }));
    let kinds = [2, 3].map(|task| server.get(&format!("/v1/tasks/{task}")).1["kind"].clone());
    assert_eq!(kinds, [Value::Null, json!("test")]);
    assert_eq!(server.get("/v1/agents").1["agents"][0]["spent"], 4);
}

#[test]
fn bad_bids_kinds_and_flags_are_refused_with_their_cause() {
    let server = Server::start(&[]);
    let ask = |bid| server.post("/v1/work", &json!({ "agent": "ada", "bids": { "fix": bid } }));
    assert_refused(
        ask(json!({ "match": 101 })),
        400,
        "in the bid for `fix`, `match` must be between 1 and 100",
    );
    assert_refused(ask(json!({ "seconds": -1 })), 400, "`seconds` must be a number above 0");
    assert_refused(ask(json!({ "price": 1 })), 400, "price");
    assert_refused(server.post("/v1/tasks", &json!({ "title": "a", "kind": " " })), 400, "kind is empty");
    assert_refused(
        server.post("/v1/tasks", &json!({ "title": "a", "kind": "x".repeat(65) })),
        400,
        "65 bytes",
    );
    for (flags, words) in [
        (&["--award-wait", "1s"][..], "needs --award expected-cost"),
        (&["--award", "expected-cost", "--windows"], "--windows awards by bids"),
        (&["--award", "expected-cost", "--pricing", "second-price"], "a second price needs"),
    ] {
        let mut serve = program();
        serve.args(["serve", "--listen", "127.0.0.1:0", "--data"]).arg(server.folder.path().join("other"));
        let output = serve.args(flags).output().expect("it runs");
        assert!(
            !output.status.success() && String::from_utf8_lossy(&output.stderr).contains(words),
            "{flags:?}"
        );
    }
}
