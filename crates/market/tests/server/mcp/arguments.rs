//! What models send, and what must pass through unchanged.

use serde_json::{Value, json};

use super::{HEAD, assert_problem, call, event};
use crate::common::Server;

/// Calls a tool with arguments as JSON text. Returns the message as it was sent.
fn call_raw(server: &Server, tool: &str, arguments: &str) -> String {
    let parameters = format!(r#"{{"name":"{tool}","arguments":{arguments}}}"#);
    let answer =
        event(server.open(
            &HEAD,
            &format!(r#"{{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{parameters}}}"#),
        ));
    server.note_award(&serde_json::from_str(&answer).expect("JSON"));
    answer
}

#[test]
fn json_passes_through_as_written() {
    let server = Server::start(&[]);
    let json = r#"{"z":123456789012345678901234567890,"a":[1.10,1234e56,-0],"structuredContent":{}}"#;
    let assert_has = |message: String, field: &str| {
        let expected = format!(r#""{field}":{json}"#);
        let (_, structured) = message.split_once(r#""structuredContent":{"next""#).expect("it has worked");
        assert!(structured.contains(&expected), "{message}");
        let message: Value = serde_json::from_str(&message).expect("JSON");
        assert!(
            message["result"]["content"][0]["text"].as_str().expect("a text").contains(&expected),
            "{message}"
        );
    };
    let tasks = format!(r#"[{{"title":"a","input":{json}}},{{"title":"b","after":[1]}}]"#);
    // Even within a list that is sent as a string.
    call(&server, "post_tasks", json!({ "tasks": tasks }));
    assert_has(call_raw(&server, "ask_for_work", r#"{"agent":"ada"}"#), "input");
    let spaced = json.replace(',', ",\n ");
    call_raw(
        &server,
        "deliver_result",
        &format!(r#"{{"agent":"ada","task":1,"token":{},"result":{spaced}}}"#, server.token(1)),
    );
    assert_has(call_raw(&server, "read_task", r#"{"task":1}"#), "result");
    call_raw(&server, "edit_task", &format!(r#"{{"task":2,"changes":{{"input":{json}}}}}"#));
    assert_has(call_raw(&server, "read_task", r#"{"task":2}"#), "input");
    assert_has(call_raw(&server, "ask_for_work", r#"{"agent":"ada"}"#), "1");
}

#[test]
fn json_that_a_client_could_not_read_back_is_refused() {
    let server = Server::start(&[]);
    for input in [
        "1e999",
        r#""\ud800""#,
        &("[".repeat(101) + &"]".repeat(101)),
        &("[".repeat(50_000) + &"]".repeat(50_000)),
    ] {
        let message =
            call_raw(&server, "post_tasks", &format!(r#"{{"tasks":[{{"title":"a","input":{input}}}]}}"#));
        assert!(message.contains("`tasks[0].input`: ") && message.contains(r#""isError":true"#), "{message}");
    }
}

#[test]
fn inputs_that_look_like_other_types_stay_as_they_are() {
    let server = Server::start(&[]);
    for input in
        [json!("1"), json!("true"), json!("[1]"), json!(" {} "), json!(null), json!(["1"]), json!("")]
    {
        let posted = call(&server, "post_tasks", json!({ "tasks": { "title": "a", "input": input } }));
        assert_eq!(
            call(&server, "read_task", json!({ "task": posted["tasks"][0] })).get("input"),
            Some(&input)
        );
    }
}

#[test]
fn unambiguous_arguments_are_accepted() {
    let server = Server::start(&[]);
    let first = json!({
        "title": 42, "needs": "python", "touches": "[ab].rs", "attempts": "2", "priority": -1.0, "after": null,
        "price_limit": "9007199254740993.0", "time_limit": 1e3, "key": null,
    });
    let tasks = json!([first.to_string(), { "title": "b", "key": "1" }, { "title": "c", "after": "1" }, { "title": "d", "after": "[1.0]" }]);
    call(&server, "post_tasks", json!({ "tasks": tasks }));
    let task = call(&server, "read_task", json!({ "task": " 1", "wait": null, "part": null }));
    let fields = ["title", "needs", "touches", "attempts", "priority", "price_limit", "time_limit"];
    let expected = json!(["42", ["python"], ["[ab].rs"], 2, -1, 9_007_199_254_740_993_u64, 1_000]);
    assert_eq!(json!(fields.map(|field| &task[field])), expected);
    let waiting = call(&server, "list_tasks", json!({ "state": "Waiting, in progress", "limit": "5" }));
    // The string is a key, and the number is a number.
    assert_eq!((&waiting["tasks"][0]["after"], &waiting["tasks"][1]["after"]), (&json!([2]), &json!([1])));

    let work = call(&server, "ask_for_work", json!({ "agent": "ada", "can": "[\"go\"]", "wait": 600.0 }));
    assert_eq!(work["task"], 2);
    call(
        &server,
        "give_task_back",
        json!({ "agent": "ada", "task": "2", "token": server.token(2) as f64, "failed": "True", "why": "no" }),
    );
    assert_eq!(call(&server, "read_task", json!({ "task": 2 }))["history"][0]["outcome"], "failed");
}

#[test]
fn other_arguments_are_refused_by_name() {
    let server = Server::start(&[]);
    call(&server, "post_tasks", json!({ "tasks": [{ "title": "a" }] }));
    for (field, value, words) in [
        ("attempts", json!(0), "`tasks[1].attempts` must be a whole number from 1 to 4294967295, not 0"),
        ("priority", json!(1.5), "`tasks[1].priority` must be a whole number"),
        ("priority", json!("high"), "`tasks[1].priority` must be a whole number"),
        ("priority", json!(""), "`tasks[1].priority` must be a whole number"),
        ("price_limit", json!("1e4000000000"), "`tasks[1].price_limit` must be a whole number"),
        ("key", json!(1), "`tasks[1].key` must be a string"),
        ("touches", json!("a.rs, b.rs"), "`tasks[1].touches` must be a list"),
        ("touches", json!("['a.rs']"), "`tasks[1].touches` must be a list"),
        ("needs", json!([{}]), "`tasks[1].needs[0]` must be a string"),
        ("after", json!([true]), "`tasks[1].after[0]` must be"),
        ("after", json!(["1"]), "a string is a key"),
        ("title", json!(null), "`tasks[1]`: missing field `title`"),
        ("colour", json!(1), "`tasks[1]`: unknown field `colour`"),
    ] {
        let mut task = json!({ "title": "c" });
        task[field] = value;
        assert_problem(&server, "post_tasks", json!({ "tasks": [{ "title": "b" }, task] }), words);
    }
    assert_problem(&server, "post_tasks", json!({ "tasks": "[{" }), "`tasks` must be a list in valid JSON");
    assert_problem(
        &server,
        "edit_task",
        json!({ "task": 1, "retry": "maybe" }),
        "`retry` must be true or false",
    );
    assert_problem(
        &server,
        "edit_task",
        json!({ "task": 1, "remove": "title" }),
        "`remove[0]` must be one of",
    );
    assert_problem(&server, "list_tasks", json!({ "state": "lost" }), "`state[0]` must be one of");
    assert_problem(&server, "read_task", json!({ "task": 1, "offset": 5 }), "`offset` needs a `part`");
    assert_problem(&server, "read_task", json!([1]), "`arguments` must be an object");
    assert_eq!(call(&server, "list_tasks", Value::Null)["last"], 1);
}
