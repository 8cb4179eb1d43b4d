//! Failures, retries, edits and subtasks.

use serde_json::{Value, json};

use super::{assert_next, assert_problem, call};
use crate::common::Server;

fn ask(server: &Server) -> Value {
    call(server, "ask_for_work", json!({ "agent": "ada", "wait": 0 }))
}

/// Reports on a task of ada's.
fn report(server: &Server, tool: &str, work: &Value, mut arguments: Value) -> Value {
    arguments["agent"] = "ada".into();
    (arguments["task"], arguments["token"]) = (work["task"].clone(), work["token"].clone());
    call(server, tool, arguments)
}

#[test]
fn failures_show_everywhere_and_can_be_retried() {
    let server = Server::start(&[]);
    let mut tasks = vec![json!({ "title": "root", "key": "root", "attempts": 1, "input": "old" })];
    tasks.extend((0..9).map(|_| json!({ "title": "leaf", "after": ["root"] })));
    call(&server, "post_tasks", json!({ "tasks": tasks }));
    report(
        &server,
        "give_task_back",
        &ask(&server),
        json!({ "failed": true, "retry_after": 0, "why": "quota" }),
    );

    let nothing = ask(&server);
    assert_eq!((&nothing["unfinished"], &nothing["counts"]["failed"]), (&json!(0), &json!(10)));
    assert_next(&nothing, "the work is not complete");
    assert_next(&nothing, "10 of 10 tasks have failed");
    assert_next(&call(&server, "list_tasks", json!({})), "10 of 10 tasks have failed");
    let root = call(&server, "read_task", json!({ "task": 1 }));
    assert_eq!(
        (&root["history"][0]["outcome"], &root["history"][0]["note"]),
        (&json!("failed"), &json!("quota"))
    );
    let again = call(&server, "post_tasks", json!({ "tasks": [{ "title": "other", "key": "root" }] }));
    assert_eq!(again["known"], json!([{ "task": 1, "key": "root", "state": "failed", "differs": true }]));
    assert_next(&again, "1 of them have failed or were cancelled");

    let edit = json!({ "task": 2, "changes": { "priority": 1 }, "retry": true });
    assert_problem(&server, "edit_task", edit, "changed, but not retried");
    let edited =
        call(&server, "edit_task", json!({ "task": 1, "changes": { "input": "new" }, "retry": true }));
    assert_eq!(edited["revived"].as_array().map(Vec::len), Some(10));
    let open = call(&server, "list_tasks", json!({ "state": ["open", "failed"] }));
    assert_eq!((open["tasks"].as_array().map(Vec::len), &open["counts"]["waiting"]), (Some(1), &json!(9)));
    assert_next(&open, "the last page");
    let work = ask(&server);
    assert_eq!((&work["input"], &work["previous"]["note"]), (&json!("new"), &json!("quota")));
    assert_next(&work, "Read `previous`");
}

#[test]
fn later_delays_a_task_and_uses_up_no_attempt() {
    let server = Server::start(&[]);
    let urgent = json!({ "title": "b", "priority": 5, "attempts": 1, "touches": ["src/"] });
    call(&server, "post_tasks", json!({ "tasks": [{ "title": "a" }, urgent] }));
    let work = ask(&server);
    assert_eq!((&work["task"], &work["touches"]), (&json!(2), &json!(["src/"])));
    assert_next(&work, "only the files that match `touches`");
    report(&server, "give_task_back", &work, json!({ "retry_after": 3_600, "why": "usage limit" }));
    let task = call(&server, "read_task", json!({ "task": 2 }));
    assert!(task["state"] == "open" && task["retry_at"].is_string(), "{task}");
    assert_eq!(call(&server, "edit_task", json!({ "task": 2, "retry": true }))["revived"], json!([]));
    report(&server, "give_task_back", &ask(&server), json!({ "later": true, "why": "again" }));
    assert_eq!(call(&server, "read_task", json!({ "task": 2 }))["history"][1]["outcome"], "postponed");
}

#[test]
fn null_in_an_edit_changes_nothing() {
    let server = Server::start(&[]);
    let task = json!({ "title": "a", "input": "kept", "price_limit": 5, "time_limit": 9 });
    call(&server, "post_tasks", json!({ "tasks": [task] }));
    let nulls = json!({ "title": "b", "input": null, "price_limit": null, "time_limit": null });
    call(&server, "edit_task", json!({ "task": 1, "changes": nulls, "remove": ["time_limit"] }));
    let task = call(&server, "read_task", json!({ "task": 1 }));
    let fields = ["title", "input", "price_limit", "time_limit"].map(|field| &task[field]);
    assert_eq!(json!(fields), json!(["b", "kept", 5, null]));
    assert_problem(&server, "edit_task", json!({ "task": 1 }), "nothing to do");
}

#[test]
fn a_split_task_continues_with_the_outcomes_of_its_subtasks() {
    let server = Server::start(&[]);
    call(&server, "post_tasks", json!({ "tasks": [{ "title": "whole" }] }));
    let parts = json!({ "tasks": [{ "title": "a" }, { "title": "b", "attempts": 1 }], "note": "add them" });
    assert_eq!(report(&server, "split_task", &ask(&server), parts)["tasks"], json!([2, 3]));
    report(&server, "deliver_result", &ask(&server), json!({ "result": 7 }));
    report(&server, "give_task_back", &ask(&server), json!({ "failed": true, "why": "too hard" }));
    let work = ask(&server);
    assert_eq!((&work["task"], &work["results"]), (&json!(1), &json!({ "2": 7 })));
    assert_eq!(work["subtasks"][1]["state"], "failed");
    assert_next(&work, "Some subtasks have no result");
}

#[test]
fn agents_bid_for_kinds_and_report_their_costs() {
    let server = Server::start(&[]);
    call(&server, "post_tasks", json!({ "tasks": [{ "title": "a", "kind": "fix" }] }));
    let work = call(
        &server,
        "ask_for_work",
        json!({ "agent": "ada", "bids": [{ "kind": "fix", "cost": 7, "match": 90 }] }),
    );
    assert_eq!((&work["kind"], &work["price"]), (&json!("fix"), &json!(7)));
    report(&server, "deliver_result", &work, json!({ "result": "done", "cost": 30 }));
    assert_eq!(call(&server, "read_task", json!({ "task": 1 }))["history"][0]["cost"], 30);
}
