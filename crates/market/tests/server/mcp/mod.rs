//! `/mcp`, as LLM agents use it. `tests/clients` has real clients.

mod arguments;
mod cancellation;
mod next;
mod outlook;
mod plans;
mod schemas;
mod sizes;

use std::io::{Read, read_to_string};
use std::net::{Shutdown, TcpStream};
use std::sync::OnceLock;
use std::thread;
use std::time::{Duration, Instant};

use althing_test_support::is_large;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::common::{STOP_LIMIT, Server, assert_lease, assert_refused, program, until};
use crate::schema::validate;

const ACCEPT: &str = "Accept: application/json, text/event-stream";
const TYPE: &str = "Content-Type: application/json";
/// The last revision whose requests need nothing but this header.
const REVISION: &str = "MCP-Protocol-Version: 2025-11-25";
const HEAD: [&str; 5] = ["POST", "/mcp", ACCEPT, TYPE, REVISION];
/// Claude Code's limit. A token has at least one byte.
const MAX_TOKENS: usize = 25_000;

/// The headers and the body of a request.
fn request(method: &str, parameters: &Value) -> ([&'static str; 5], String) {
    let body = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": parameters });
    (HEAD, body.to_string())
}

/// Sends a request, with further headers. The answer is an event.
fn send(server: &Server, headers: &[&str], method: &str, parameters: &Value) -> Value {
    let (head, body) = request(method, parameters);
    let answer = serde_json::from_str(&event(server.open(&[&head, headers].concat(), &body))).expect("JSON");
    server.note_award(&answer);
    answer
}

/// The data of the event in an answer.
fn event(connection: TcpStream) -> String {
    let answer = read_to_string(connection).expect("there is an answer");
    answer.lines().find_map(|line| line.strip_prefix("data: ")).unwrap_or_else(|| panic!("{answer}")).into()
}

/// The descriptions of the tools, which are the same on all servers.
fn tools() -> &'static [Value] {
    static TOOLS: OnceLock<Value> = OnceLock::new();
    let answer = TOOLS.get_or_init(|| send(&Server::start(&[]), &[], "tools/list", &json!({})));
    answer["result"]["tools"].as_array().expect("a list")
}

/// Calls a tool that must work. Returns its output.
pub(crate) fn call(server: &Server, tool: &str, arguments: Value) -> Value {
    let answer = send(server, &[], "tools/call", &json!({ "name": tool, "arguments": arguments }));
    let result = &answer["result"];
    assert_eq!(result["isError"], false, "{tool} {arguments}: {answer}");
    // Clients show models the one or the other.
    let text = result["content"][0]["text"].as_str().expect("a text");
    assert_eq!(serde_json::from_str::<Value>(text).expect("JSON"), result["structuredContent"]);
    assert!(2 * text.len() <= MAX_TOKENS, "{tool} answers with {} bytes", text.len());
    let schema = &tools().iter().find(|it| it["name"] == tool).expect("it is listed")["outputSchema"];
    assert_eq!(validate(&result["structuredContent"], schema, schema), Ok(()), "{tool}");
    result["structuredContent"].clone()
}

/// What an answer tells the agent to do must contain these words.
fn assert_next(output: &Value, words: &str) {
    assert!(output["next"].as_str().is_some_and(|next| next.contains(words)), "{words}: {}", output["next"]);
}

/// Calls a tool that must refuse to work. The reason must contain these words.
fn assert_problem(server: &Server, tool: &str, arguments: Value, words: &str) {
    let answer = send(server, &[], "tools/call", &json!({ "name": tool, "arguments": arguments }));
    assert_eq!(answer["result"]["isError"], true, "{tool} {arguments}: {answer}");
    let text = answer["result"]["content"][0]["text"].as_str().expect("a text");
    assert!(text.contains(words) && !text.contains('\n'), "{text}");
    assert!(text.len() <= MAX_TOKENS, "{tool} answers with {} bytes", text.len());
}

#[test]
fn agents_can_do_everything_with_tools() {
    let server = Server::start(&[]);
    let tasks = json!([{ "title": "write", "input": ["a.py"] }, { "title": "review", "after": [1] }]);
    assert_eq!(call(&server, "post_tasks", json!({ "tasks": tasks }))["tasks"], json!([1, 2]));

    let asked = Instant::now();
    let work = call(&server, "ask_for_work", json!({ "agent": "ada", "cost": 5 }));
    assert_eq!((&work["task"], &work["price"]), (&json!(1), &json!(5)));
    assert_eq!(work["input"], json!(["a.py"]));
    assert_lease(&work, 600, asked);
    let next = work["next"].as_str().expect("a text");
    assert!(
        next.contains(&format!(r#"deliver_result with agent "ada", task 1 and token {}"#, work["token"])),
        "{next}"
    );
    let nothing = call(&server, "ask_for_work", json!({ "agent": "bob", "wait": 0 }));
    assert_eq!((&nothing["unfinished"], nothing.get("task")), (&json!(2), None));

    let holding = json!({ "agent": "ada", "task": 1, "token": server.token(1) });
    assert_eq!(call(&server, "still_working", holding.clone())["seconds"], 600);
    let with = |field: &str, value: Value| {
        let mut holding = holding.clone();
        holding[field] = value;
        holding
    };
    call(&server, "give_task_back", with("why", json!("too hard")));
    let work = call(&server, "ask_for_work", json!({ "agent": "bob" }));
    assert_eq!((&work["task"], &work["note"]), (&json!(1), &json!("too hard")));
    assert!(work["token"].as_u64() > holding["token"].as_u64());
    let result = json!({ "agent": "bob", "task": 1, "token": server.token(1), "result": { "lines": 12 } });
    assert_eq!(call(&server, "deliver_result", result)["paid"], 0);
    assert_problem(&server, "deliver_result", with("result", json!("late")), "no longer belongs to `ada`");

    let work = call(&server, "ask_for_work", json!({ "agent": "ada" }));
    assert_eq!(work["results"], json!({ "1": { "lines": 12 } }));
    let list = call(&server, "list_tasks", json!({ "after": 1 }));
    assert_eq!((&list["tasks"][0]["state"], &list["unfinished"]), (&json!("in_progress"), &json!(1)));
    thread::scope(|scope| {
        let waiting = scope.spawn(|| call(&server, "read_task", json!({ "task": 2, "wait": 60 })));
        call(
            &server,
            "deliver_result",
            json!({ "agent": "ada", "task": 2, "token": server.token(2), "result": "fine" }),
        );
        assert_eq!(waiting.join().expect("it waits")["result"], "fine");
    });
    let end = call(&server, "ask_for_work", json!({ "agent": "ada", "wait": 0 }));
    assert_eq!(end["unfinished"], 0);
    assert!(end["next"].as_str().expect("a text").contains("you can stop"));
}

#[test]
fn problems_are_results_that_a_model_can_read() {
    let server = Server::start(&[]);
    call(&server, "post_tasks", json!({ "tasks": [{ "title": "a", "input": "all of it" }] }));
    call(&server, "ask_for_work", json!({ "agent": "ada" }));
    // It may have forgotten everything.
    assert_problem(&server, "ask_for_work", json!({ "agent": "ada" }), "\"input\":\"all of it\"");
    for (tool, arguments, words) in [
        ("ask_for_work", json!({}), "`agent` is missing: choose a name"),
        (
            "ask_for_work",
            json!({ "agent": "ada" }),
            &*format!("already works on task 1 (token {}). If that is you, go on", server.token(1)),
        ),
        ("ask_for_work", json!({ "agent": "bob", "skills": [] }), "unknown field `skills`, expected one of"),
        ("post_tasks", json!({ "tasks": [{}] }), "missing field `title`"),
        ("post_tasks", json!({ "tasks": [{ "title": "b", "after": [9] }] }), "depends on task 9"),
        (
            "still_working",
            json!({ "agent": "bob", "task": 1, "token": server.token(1) }),
            "no longer belongs to `bob`",
        ),
        ("deliver_result", json!({ "agent": "ada", "task": 1, "token": 1 }), "missing field `result`"),
        ("read_task", json!({ "task": 2 }), "task 2 does not exist"),
    ] {
        assert_problem(&server, tool, arguments, words);
    }
    let answer = send(&server, &[], "tools/call", &json!({ "name": "steal" }));
    assert_eq!(answer["error"]["message"], "there is no tool called `steal`");
}

#[test]
fn clients_of_all_revisions_are_welcome() {
    let server = Server::start(&[]);
    for revision in ["2024-11-05", "2025-03-26", "2025-06-18", "2025-11-25"] {
        let hello = json!({
            "protocolVersion": revision, "capabilities": {}, "clientInfo": { "name": "test", "version": "1" },
        });
        let (head, body) = request("initialize", &hello);
        let (_, answer) = server.send(&head[..4], &body);
        let answer = answer.as_str().expect("an event");
        assert!(answer.contains(&format!("\"protocolVersion\":\"{revision}\"")), "{answer}");
        assert!(answer.contains("call ask_for_work"), "{answer}");
    }
}

#[test]
fn pages_of_others_and_thieves_are_refused() {
    let folder = TempDir::new().expect("there is room");
    let file = folder.path().join("tokens").display().to_string();
    let token = |name: &str| {
        let output = program().args(["token", "add", name, "--tokens", &file]).output().expect("it runs");
        format!("Authorization: Bearer {}", String::from_utf8(output.stdout).expect("text").trim())
    };
    let (ada, bob) = (token("ada"), token("bob"));
    let server = Server::start_in(folder, &["--tokens", &file]);
    let (head, body) = request("tools/list", &json!({}));
    let refused = |header: &str, status, words| {
        assert_refused(server.send(&[&head[..], &[header]].concat(), &body), status, words);
    };
    refused("Host: evil.example", 403, "not a name of this server");
    refused("Origin: http://evil.example", 403, "may not use this server");
    refused("Authorization: Bearer althing_0", 401, "unknown");

    let call = |token: &str, tool: &str, arguments: Value| {
        send(&server, &[token], "tools/call", &json!({ "name": tool, "arguments": arguments }))["result"]
            .clone()
    };
    call(&ada, "post_tasks", json!({ "tasks": [{ "title": "a" }] }));
    assert_eq!(call(&ada, "ask_for_work", json!({}))["structuredContent"]["task"], 1);
    let stolen = call(
        &bob,
        "deliver_result",
        json!({ "agent": "ada", "task": 1, "token": server.token(1), "result": 0 }),
    );
    assert_eq!(stolen["content"][0]["text"], "your token belongs to `bob`, so you cannot act as `ada`");
    assert_eq!(call(&bob, "read_task", json!({ "task": 1 }))["structuredContent"]["agent"], "ada");
}

#[test]
fn an_agent_that_has_gone_gets_nothing() {
    let server = Server::start(&["--lease", "1s", "--retry-delay", "0s"]);
    let ask = json!({ "name": "ask_for_work", "arguments": { "agent": "gone", "wait": 60 } });
    let (older, body) = request("tools/call", &ask);
    // The latest revision takes another way through `rmcp`.
    let mut latest_ask = ask;
    latest_ask["_meta"] = json!({
        "io.modelcontextprotocol/protocolVersion": "2026-07-28", "io.modelcontextprotocol/clientCapabilities": {},
    });
    let (_, latest_body) = request("tools/call", &latest_ask);
    let version = "MCP-Protocol-Version: 2026-07-28";
    let latest = [&older[..4], &[version, "Mcp-Method: tools/call", "Mcp-Name: ask_for_work"]].concat();
    let mut lost = 0;
    for round in 1..=8 {
        let (head, body) = if round % 2 == 0 { (&older[..], &body) } else { (&latest[..], &latest_body) };
        let waiting = server.open(head, body);
        thread::sleep(Duration::from_millis(round * 10)); // It may have arrived or not.
        // The large version lets the new task race with the end of the connection.
        if !is_large() {
            waiting.shutdown(Shutdown::Write).expect("it is connected");
            let _ = read_to_string(&waiting); // The server closes or resets it.
        }
        drop(waiting);
        call(&server, "post_tasks", json!({ "tasks": [{ "title": "a", "attempts": 100 }] }));
        until("the task is delivered within a lease", || {
            let work = call(&server, "ask_for_work", json!({ "agent": "here" }));
            let result = json!({ "agent": "here", "task": round, "token": work["token"], "result": 0 });
            let delivery = json!({ "name": "deliver_result", "arguments": result });
            send(&server, &[], "tools/call", &delivery)["result"]["isError"] == false
        });
        let first = &server.get(&format!("/v1/tasks/{round}")).1["history"][0];
        lost += u32::from(first["agent"] == "gone" && first["outcome"] == "expired");
    }
    // If the server only notices after its answer, the task is lost until the lease ends. That is rare.
    assert!(lost < 4, "{lost} of 8 tasks were lost for a while");
}

#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn a_server_that_is_told_to_stop_answers_waiting_agents() {
    let mut server = Server::start(&[]);
    call(&server, "post_tasks", json!({ "tasks": [{ "title": "a", "needs": ["python"] }] }));
    let (head, body) = request(
        "tools/call",
        &json!({ "name": "ask_for_work", "arguments": { "agent": "ada", "wait": 60 } }),
    );
    let mut waiting = server.open(&head, &body);
    until("ada's request arrives", || {
        call(&server, "read_task", json!({ "task": 1 }))["why"] != "no agent has asked for work yet"
    });
    let (is_well, time) = server.stop();
    assert!(is_well && time < STOP_LIMIT, "it took {time:?}");
    let mut answer = String::new();
    waiting.read_to_string(&mut answer).expect("the answer is complete");
    assert!(answer.contains("\"unfinished\":1"), "{answer}");
}
