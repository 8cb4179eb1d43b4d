//! The commands for people and shell scripts.

use std::io::Write;
use std::process::{Output, Stdio};

use serde_json::{Value, json};

use crate::common::{Server, assert_refused, program, spawn_logged};

fn text(output: &Output) -> (Option<i32>, &str) {
    (output.status.code(), std::str::from_utf8(&output.stdout).expect("text"))
}

#[test]
fn people_can_post_look_and_cancel() {
    let server = Server::start(&[]);
    assert_eq!(
        text(&server.run(&["post", "--title", "write", "--needs", "python", "--key", "w"])),
        (Some(0), "1\n")
    );
    let single = ["post", "--title", "review", "--after", "w,1", "--touches", "a,b", "--input", "look"];
    assert_eq!(text(&server.run(&single)), (Some(0), "2\n"));
    let table = server.run(&["tasks"]);
    assert!(text(&table).1.contains("waits for task 1"), "{table:?}");
    let task = server.run(&["tasks", "2", "--json"]);
    let task: Value = serde_json::from_str(text(&task).1).expect("JSON");
    assert_eq!(
        (&task["after"], &task["touches"], &task["input"]),
        (&json!([1]), &json!(["a", "b"]), &json!("look"))
    );
    assert_eq!(text(&server.run(&["cancel", "1"])), (Some(0), ""));
    assert_eq!(text(&server.run(&["tasks", "--json"])), (Some(0), ""));
    assert_eq!(text(&server.run(&["tasks", "--json", "--all"])).1.lines().count(), 2);
    let wrong = server.run(&["cancel", "9"]);
    assert_eq!(wrong.status.code(), Some(2));
    assert_eq!(wrong.stderr, b"althing-market: task 9 does not exist; perhaps it ended long ago\n");
}

#[test]
fn a_pipe_waits_for_results_even_if_the_server_restarts() {
    let server = Server::start(&[]);
    let mut post = program();
    post.args(["post", "--wait", "--url", &format!("http://{}", server.address)]);
    let mut post = spawn_logged(post.stdin(Stdio::piped()).stdout(Stdio::piped()));
    let mut input = post.stdin.take().expect("it is piped");
    input.write_all(b"{\"title\": \"a\"}\n{\"title\": \"b\", \"attempts\": 1}\n").expect("it reads");
    drop(input);
    let work = server.work("ada");
    // The answer to the post may still be on its way, and `post` fails if that is lost.
    server.let_requests_arrive();
    server.restart();
    let result = json!({ "agent": "ada", "token": work["token"], "result": [1] });
    server.must("/v1/tasks/1/result", &result);
    server.work("ada");
    server
        .must("/v1/tasks/2/give-back", &json!({ "agent": "ada", "token": server.token(2), "failed": true }));
    let output = post.wait_with_output().expect("it has run");
    let tasks: Vec<Value> =
        text(&output).1.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    assert_eq!((&tasks[0]["result"], &tasks[1]["state"]), (&json!([1]), &json!("failed")));
    assert_eq!(output.status.code(), Some(1), "one has failed");
}

#[test]
fn tasks_can_be_named_by_their_keys() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!([{ "title": "a", "key": "first" }, { "title": "b", "key": "second" }]));
    let field = |name: &str| {
        let output = server.run(&["tasks", "second", "--json"]);
        serde_json::from_str::<Value>(text(&output).1).expect("JSON")[name].clone()
    };
    assert!(server.run(&["edit", "second", "--time-limit", "10min"]).status.success());
    assert_eq!((field("task"), field("time_limit")), (json!(2), json!(600)));
    let wrong = server.run(&["cancel", "second", "third"]);
    assert_eq!(wrong.stderr, b"althing-market: no task has the key `third`\n");
    assert_eq!(field("state"), "open");
    assert!(server.run(&["cancel", "second"]).status.success());
    assert_eq!((field("state"), &server.get("/v1/tasks/1").1["state"]), (json!("cancelled"), &json!("open")));
    assert_eq!(text(&server.run(&["retry", "second"])), (Some(0), "Task 2 runs again.\n"));
    for limit in ["0", "1500ms", "200years", "soon"] {
        assert_eq!(server.run(&["edit", "2", "--time-limit", limit]).status.code(), Some(2), "{limit}");
    }
}

#[test]
fn a_value_of_the_wrong_type_is_refused_with_its_field() {
    let server = Server::start(&[]);
    let task = json!({ "input": { "a": [1] }, "title": "a", "touches": ["b", 3] });
    assert_refused(server.post("/v1/tasks", &json!([{ "title": "b" }, task])), 400, "(in `[1].touches[1]`)");
    assert_refused(server.post("/v1/work", &json!({ "agent": "ada", "wait": "long" })), 400, "(in `wait`)");
    server.must("/v1/tasks", &json!({ "title": "a" }));
    let file = server.folder.path().join("task.json");
    std::fs::write(&file, task.to_string()).expect("the folder exists");
    let file = file.to_str().expect("it is UTF-8");
    for command in [&["post", file][..], &["edit", "1", file]] {
        let output = server.run(command);
        assert!(String::from_utf8_lossy(&output.stderr).contains("(in `touches[1]`)"), "{output:?}");
    }
}

#[test]
fn a_task_that_cannot_be_cancelled_does_not_stop_the_others() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!([{ "title": "a" }, { "title": "b", "after": [1] }, { "title": "c" }]));
    let output = server.run(&["cancel", "1", "2", "9", "3"]);
    let problems = String::from_utf8_lossy(&output.stderr);
    assert!(
        problems.contains("task 2 is already marked as failed") && problems.contains("task 9 does not"),
        "{problems}"
    );
    assert_eq!((output.status.code(), &server.get("/v1/tasks/3").1["state"]), (Some(2), &json!("cancelled")));
}
