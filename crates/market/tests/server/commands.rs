//! The commands for people and shell scripts.

use std::io::Write;
use std::process::{Output, Stdio};

use serde_json::{Value, json};

use crate::common::{Server, program};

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
    let mut post = program()
        .args(["post", "--wait", "--url", &format!("http://{}", server.address)])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("it runs");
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
    server.must("/v1/tasks/2/give-back", &json!({ "agent": "ada", "token": 1, "failed": true }));
    let output = post.wait_with_output().expect("it has run");
    let tasks: Vec<Value> =
        text(&output).1.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    assert_eq!((&tasks[0]["result"], &tasks[1]["state"]), (&json!([1]), &json!("failed")));
    assert_eq!(output.status.code(), Some(1), "one has failed");
}
