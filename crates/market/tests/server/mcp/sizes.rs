//! Long answers are shortened, and the rest can be read. [`call`] and [`assert_problem`] check the size of each answer.

use althing_test_support::sized;
use serde_json::{Value, json};

use super::{assert_next, assert_problem, call};
use crate::common::Server;

/// Reads a field in pieces.
fn read_part(server: &Server, task: u64, part: &str) -> Value {
    let (mut whole, mut offset) = (String::new(), json!(0));
    loop {
        let piece =
            &call(server, "read_task", json!({ "task": task, "part": part, "offset": offset }))["part"];
        whole += piece["text"].as_str().expect("a text");
        offset = piece["next_offset"].clone();
        if offset.is_null() {
            assert_eq!(piece["bytes"], whole.len());
            return if piece["is_json"] == true {
                serde_json::from_str(&whole).expect("JSON")
            } else {
                whole.into()
            };
        }
    }
}

fn omitted(answer: &Value) -> Vec<&str> {
    answer["omitted"].as_array().into_iter().flatten().filter_map(|it| it["field"].as_str()).collect()
}

#[test]
fn every_byte_of_a_long_task_can_be_read() {
    let server = Server::start(&[]);
    let (input, note) = ("漢\"\u{1}😀\n\u{2028}".repeat(sized(1_000, 3_000)), "é\\".repeat(6_000));
    let result = json!({ "hashes": vec!["9f3a\"07c1"; sized(1_500, 4_000)] });
    let touches: Vec<_> = (0..30).map(|number| format!("{number:0500}")).collect();
    let task =
        json!({ "title": "\"".repeat(1_000), "key": "\\".repeat(1_000), "input": input, "touches": touches });
    call(&server, "post_tasks", json!({ "tasks": [task] }));
    for number in 1..=4 {
        let agent = format!("agent {number}");
        let work = call(&server, "ask_for_work", json!({ "agent": agent }));
        assert!(work.get("input").is_none() && omitted(&work).contains(&"input"), "{work}");
        assert_next(&work, "call read_task with task 1 and its name as `part`");
        assert_problem(&server, "ask_for_work", json!({ "agent": agent }), "\"field\":\"input\"");
        call(
            &server,
            "give_task_back",
            json!({ "agent": agent, "task": 1, "token": work["token"], "why": note }),
        );
    }
    assert_eq!(read_part(&server, 1, "note"), server.get("/v1/tasks/1").1["note"]);
    assert!(omitted(&call(&server, "list_tasks", json!({}))["tasks"][0]).contains(&"note"));
    call(&server, "ask_for_work", json!({ "agent": "ada" }));
    call(
        &server,
        "deliver_result",
        json!({ "agent": "ada", "task": 1, "token": server.token(1), "result": result }),
    );

    let task = call(&server, "read_task", json!({ "task": 1 }));
    assert!(["input", "result", "history", "touches"].iter().all(|it| omitted(&task).contains(it)), "{task}");
    assert_eq!(task["history"].as_array().and_then(|it| it.last()).expect("one is left")["outcome"], "done");
    assert_eq!(read_part(&server, 1, "input"), input);
    assert_eq!(read_part(&server, 1, "result"), result);
    assert_eq!(read_part(&server, 1, "touches"), json!(touches));
    assert_eq!(read_part(&server, 1, "history"), server.get("/v1/tasks/1").1["history"]);
    for offset in [1, u64::MAX] {
        assert_problem(
            &server,
            "read_task",
            json!({ "task": 1, "part": "input", "offset": offset }),
            "`offset`",
        );
    }
}

#[test]
fn results_that_do_not_fit_are_named() {
    let server = Server::start(&[]);
    for (task, bytes) in [(1, 100_000), (2, 10), (3, 7_000)] {
        server.must("/v1/tasks", &json!({ "title": "a" }));
        server.work("ada");
        let result = json!({ "agent": "ada", "token": server.token(task), "result": "x".repeat(bytes) });
        server.must(&format!("/v1/tasks/{task}/result"), &result);
    }
    let input = "y".repeat(7_500);
    server.must("/v1/tasks", &json!({ "title": "sum", "input": input, "after": [1, 2, 3] }));
    let work = call(&server, "ask_for_work", json!({ "agent": "ada" }));
    assert_eq!((&work["results"], &work["omitted_results"]), (&json!({ "2": "xxxxxxxxxx" }), &json!([1, 3])));
    assert_eq!(work["input"], input);
    assert_next(&work, "`omitted_results`");
}

#[test]
fn a_long_list_comes_in_pages() {
    let server = Server::start(&[]);
    let tasks: Vec<_> =
        (0..300).map(|key| json!({ "title": "漢".repeat(50), "key": key.to_string() })).collect();
    call(&server, "post_tasks", json!({ "tasks": tasks }));
    let mut changed = tasks.clone();
    changed[299]["title"] = "other".into();
    let again = call(&server, "post_tasks", json!({ "tasks": changed }));
    assert_eq!((omitted(&again), &again["known"][0]["task"]), (vec!["known"], &json!(300)));
    assert_next(&again, "300 of these tasks were not added");
    let mut seen = Vec::new();
    while seen.len() < tasks.len() {
        let page = call(&server, "list_tasks", json!({ "after": seen.last(), "limit": 1_000 }));
        seen.extend(
            page["tasks"].as_array().expect("a list").iter().filter_map(|task| task["task"].as_u64()),
        );
        assert_next(
            &page,
            &if seen.len() < 300 { format!("`after`: {}.", seen.len()) } else { "last page".into() },
        );
    }
    assert_eq!(seen, (1..=300).collect::<Vec<_>>());
}

#[test]
fn errors_do_not_repeat_long_arguments() {
    let (server, long) = (Server::start(&[]), "漢".repeat(30_000));
    assert_problem(&server, "read_task", json!({ "task": long }), "bytes left out");
    assert_problem(&server, "read_task", json!({ &long: 1 }), "expected one of");
    assert_problem(&server, "list_tasks", json!({ "state": long }), "must be one of");
    assert_problem(
        &server,
        "post_tasks",
        json!({ "tasks": [{ "title": "a", "after": [long] }] }),
        "bytes left out",
    );
}
