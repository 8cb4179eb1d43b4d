//! A model that remembers nothing, and takes its name, task and token from the last `next`.

use serde_json::{Deserializer, Value, json};

use super::{assert_next, assert_problem, call};
use crate::common::Server;

/// Each tool for the holder of a task, with the content that only the model can supply.
fn holders_tools() -> [(&'static str, Value); 4] {
    [
        ("still_working", json!({})),
        ("deliver_result", json!({ "result": "done" })),
        ("split_task", json!({ "tasks": [{ "title": "part" }] })),
        ("give_task_back", json!({ "why": "too hard" })),
    ]
}

/// Calls a tool that `next` names, and adds the arguments that it spells out.
fn follow(server: &Server, answer: &Value, tool: &str, mut arguments: Value) -> Value {
    assert_next(answer, &format!("call {tool}"));
    let next = answer["next"].as_str().expect("a text").replace(". ", " ");
    for name in ["agent", "task", "token"] {
        let parse = |rest: &str| Deserializer::from_str(rest).into_iter::<Value>().next()?.ok();
        if let Some(value) = next.split(&format!(" {name} ")).skip(1).find_map(parse) {
            arguments[name] = value;
        }
    }
    call(server, tool, arguments)
}

#[test]
fn following_each_next_literally_works() {
    // The last name is the longest that an answer can have.
    for name in ["ada", "Zo\u{eb} \\ \"the 2nd\"", &"\"".repeat(1_000)] {
        let server = Server::start(&[]);
        let mut answer = call(&server, "ask_for_work", json!({ "agent": name, "wait": 0 }));
        assert_next(&answer, "you can stop");
        server.must("/v1/tasks", &json!({ "title": "for others", "needs": ["wings"] }));
        answer = call(&server, "ask_for_work", json!({ "agent": name, "wait": 0 }));
        let [(renew, nothing), endings @ ..] = holders_tools();
        for (tool, content) in endings {
            server.must("/v1/tasks", &json!({ "title": "a", "input": "long ".repeat(2_000) }));
            let work = follow(&server, &answer, "ask_for_work", json!({}));
            assert_next(&work, "These three need the same agent, task and token");
            follow(&server, &work, renew, nothing.clone());
            answer = follow(&server, &work, tool, content);
        }
        assert_eq!(call(&server, "read_task", json!({ "task": 2 }))["result"], "done");
    }
}

#[test]
fn a_holder_without_a_name_is_asked_for_its_old_one() {
    let server = Server::start(&[]);
    for (tool, mut arguments) in holders_tools() {
        arguments["task"] = json!(1);
        arguments["token"] = json!(1);
        assert_problem(&server, tool, arguments, "use the name under which you got the task");
    }
}
