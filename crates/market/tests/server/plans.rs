//! Plans as people write them, and what agents get of them.

use std::fs;
use std::io::Read;

use serde_json::{Value, json};

use crate::common::{Server, assert_refused};
use crate::setbacks::output;

fn post_file(server: &Server, bytes: &[u8]) -> (Option<i32>, String) {
    post_with(server, bytes, &[])
}

fn post_with(server: &Server, bytes: &[u8], flags: &[&str]) -> (Option<i32>, String) {
    let file = server.folder.path().join("plan.json");
    fs::write(&file, bytes).expect("there is room");
    let output = server.run(&[&["post", file.to_str().expect("it is text")], flags].concat());
    (output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into())
}

fn deliver(server: &Server, work: &Value, mut body: Value) -> (u16, Value) {
    (body["agent"], body["token"]) = (json!("ada"), work["token"].clone());
    server.post(&format!("/v1/tasks/{}/result", work["task"]), &body)
}

#[test]
fn a_plan_may_be_in_any_order_but_has_no_cycle() {
    let server = Server::start(&[]);
    let task = |key: &str, after: &[&str]| json!({ "title": key, "key": key, "after": after });
    assert_refused(
        server.post("/v1/tasks", &json!([task("a", &["b"]), task("b", &["a"])])),
        409,
        "`a` would wait for itself",
    );
    assert_refused(
        server.post("/v1/tasks", &json!([task("a", &["b"]), task("b", &["c"])])),
        409,
        "`c`, which does not exist",
    );
    assert_eq!(server.must("/v1/tasks", &json!([task("a", &["b"]), task("b", &[])]))["tasks"], json!([1, 2]));
    assert_refused(
        server.send(&["PATCH", "/v1/tasks/2"], r#"{"after": ["a"]}"#),
        409,
        "would wait for itself",
    );
    assert_eq!(server.work("ada")["title"], "b");
}

#[test]
fn a_plan_that_needs_several_requests_may_be_in_any_order_too() {
    let server = Server::start(&[]);
    let task = |key: u32| {
        let after = Vec::from_iter((key < 9).then(|| (key + 1).to_string()));
        json!({ "title": key.to_string(), "key": key.to_string(), "after": after, "input": "x".repeat(250_000) })
    };
    let plan = Value::from_iter((1..=9).map(task)).to_string();
    assert_eq!(post_file(&server, plan.as_bytes()), (Some(0), "9\n8\n7\n6\n5\n4\n3\n2\n1\n".into()));
    assert_eq!(server.work("ada")["title"], "9");
}

#[test]
fn files_may_be_saved_on_windows_and_mistakes_have_a_line() {
    let (server, plan) = (Server::start(&[]), "\u{feff}{\"title\": \"é\"}\r\n");
    let wide: Vec<_> = plan.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!([post_file(&server, plan.as_bytes()).1, post_file(&server, &wide).1], ["1\n", "2\n"]);
    assert_eq!(server.get("/v1/tasks/2").1["title"], "é");
    let (code, text) = post_file(&server, b"[{\"title\": \"a\"},\n\n {\"titel\": \"b\"}]");
    assert!(code == Some(2) && text.contains("line 3: unknown field `titel`"), "{text}");
    assert_eq!(server.get("/v1/tasks").1["last"], 2);
}

#[test]
fn a_markdown_list_is_posted_and_the_rest_is_reported() {
    let server = Server::start(&[]);
    let plan = b"# Plan\n\n1. [x] Design\n2. **Build**\n   - in Rust\n3. Test\n";
    let (code, text) = post_with(&server, plan, &["--order", "sequential"]);
    assert!(code == Some(0) && text.starts_with("1\n2\n"), "{text}");
    for words in ["line 1 (not part of a task): `# Plan`", "line 3 (checked off)", "waits for the one before"]
    {
        assert!(text.contains(words), "{text}");
    }
    let work = server.work("ada");
    assert_eq!([&work["title"], &work["input"]], ["Build", "- in Rust"]);

    // A second copy is a plan of its own.
    assert!(post_with(&server, plan, &["--order", "sequential"]).1.starts_with("3\n4\n"));
    let after = [1, 2, 3, 4].map(|task| server.get(&format!("/v1/tasks/{task}")).1["after"].take());
    assert_eq!(json!(after), json!([[], [1], [], [3]]));
    assert_eq!(server.get("/v1/tasks/2").1["state"], "waiting");

    let (code, text) = post_file(&server, b"Only prose.");
    assert!(code == Some(2) && text.contains("there is no task"), "{text}");
}

#[test]
fn a_plan_with_sections_is_posted_only_with_an_order() {
    let server = Server::start(&[]);
    let plan = b"## Shop\n- [ ] Buy flour\n- [ ] Buy eggs\n## Kitchen\n- [ ] Bake\n";
    let (code, text) = post_file(&server, plan);
    assert_eq!(code, Some(2));
    assert!(text.contains("line 4: `## Kitchen` begins another section"), "{text}");
    assert_eq!(server.get("/v1/tasks").1["last"], 0);

    for order in ["sections", "none"] {
        assert_eq!(post_with(&server, plan, &["--order", order]).0, Some(0));
    }
    let after: Vec<_> =
        (1..=6).map(|task| server.get(&format!("/v1/tasks/{task}")).1["after"].take()).collect();
    assert_eq!(json!(after), json!([[], [], [1, 2], [], [], []]));
}

#[test]
fn a_task_that_is_too_large_is_named() {
    let server = Server::start(&[]);
    let plan = json!([{ "title": "a" }, { "title": "b", "input": "x".repeat(300_000) }, { "title": "c" }]);
    let (code, text) = post_file(&server, plan.to_string().as_bytes());
    assert!(code == Some(2) && text.contains("task 2 of the plan (`b`)"), "{text}");
}

#[test]
fn a_known_key_is_reported_with_its_state() {
    let server = Server::start(&[]);
    let (same, other) = (br#"{"title": "a", "key": "k"}"#, br#"{"title": "a", "key": "k", "priority": 1}"#);
    assert_eq!(post_file(&server, same).1, "1\n");
    server.work("ada");
    assert!(
        post_file(&server, same)
            .1
            .ends_with("task 1 (in progress) has the key `k` already, so nothing was added\n")
    );
    assert!(post_file(&server, other).1.contains("its content differs"));
    let twice = br#"[{"title": "b", "key": "t"}, {"title": "c", "key": "t"}]"#;
    assert!(post_file(&server, twice).1.contains("several tasks of this plan have the key `t`"));
    let twice = server.must("/v1/tasks", &json!(vec![json!({ "title": "d", "key": "u" }); 2]));
    assert_eq!(twice["known"], json!([{ "task": 3, "key": "u", "state": "open", "differs": false }]));
    let split =
        json!({ "agent": "ada", "token": server.token(1), "tasks": [{ "title": "other work", "key": "u" }] });
    assert_refused(server.post("/v1/tasks/1/split", &split), 409, "another task has the key `u`");
}

#[test]
fn priorities_and_paths_decide_what_comes_next() {
    let server = Server::start(&[]);
    output(&server, &["post", "--title", "low", "--priority", "-1"]);
    output(&server, &["post", "--title", "file", "--touches", "./tests/p.rs"]);
    output(&server, &["post", "--title", "folder", "--touches", "tests/, src/{a,b}.rs", "--priority", "5"]);
    assert_eq!(server.work("ada")["touches"], json!(["src/{a,b}.rs", "tests/"]));
    assert_eq!(server.work("bob")["title"], "low");
    assert_eq!(server.get("/v1/tasks/2").1["why"], "waits for task 3, which touches `./tests/p.rs`, too");
}

#[test]
fn json_passes_through_as_written() {
    let (server, value) =
        (Server::start(&[]), r#"{"z":1234e56,"a":[123456789012345678901234567890,1.10,-0,"\u00e9 \""]}"#);
    post_file(&server, format!(r#"{{"title": "a", "input": {}}}"#, value.replace(',', ",\n ")).as_bytes());
    let mut work = String::new();
    server.open(&["POST", "/v1/work"], r#"{"agent": "ada"}"#).read_to_string(&mut work).expect("it answers");
    assert!(work.contains(value), "{work}");
    let token =
        work.split_once(r#""token":"#).and_then(|(_, rest)| rest.split(',').next()).expect("it has one");
    server.send(
        &["POST", "/v1/tasks/1/result"],
        &format!(r#"{{"agent": "ada", "token": {token}, "result": {value}}}"#),
    );
    assert_eq!(output(&server, &["tasks", "1", "--json"]).matches(value).count(), 2);
    assert_eq!(output(&server, &["tasks", "1"]).matches(value).count(), 2);
}

#[test]
fn what_some_client_could_not_read_back_is_refused() {
    let server = Server::start(&[]);
    let post =
        |input: &str| server.send(&["POST", "/v1/tasks"], &format!(r#"{{"title": "a", "input": {input}}}"#));
    let nested = |depth| "[".repeat(depth) + &"]".repeat(depth);
    assert_refused(post(&nested(101)), 400, "100 levels");
    assert_refused(post("1e999"), 400, "out of range");
    assert_refused(post(r#"["\ud800"]"#), 400, "escape");
    assert_eq!(post(&nested(100)).0, 200);
    assert!(server.work("ada")["input"].is_array());
}

#[test]
fn an_answer_names_the_results_that_it_leaves_out() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!(vec![json!({ "title": "part" }); 20]));
    server.must("/v1/tasks", &json!({ "title": "sum", "after": Vec::from_iter(1..=20) }));
    (0..20).for_each(|_| _ = deliver(&server, &server.work("ada"), json!({ "result": "x".repeat(250_000) })));
    let work = server.work("ada");
    assert_eq!(work["results"].as_object().map(serde_json::Map::len), Some(16));
    assert_eq!(work["omitted_results"], json!([17, 18, 19, 20]));
}

#[test]
fn a_merge_counts_only_on_the_recorded_head() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!(vec![json!({ "title": "a" }); 2]));
    let merge = |base: &str, commit: &str| json!({ "result": "", "merge": { "branch": "b", "base": base, "commit": commit } });
    assert_eq!(server.get("/v1/head?branch=b").1, json!({ "head": null }));
    assert_eq!(deliver(&server, &server.work("ada"), merge("0", "1")).0, 200);
    let work = server.work("ada");
    server.restart();
    let (status, refusal) = deliver(&server, &work, merge("0", "2"));
    assert_eq!((status, &refusal["head"]), (409, &json!("1")));
    assert_eq!(
        [deliver(&server, &work, merge("1", "2")).0, deliver(&server, &work, merge("1", "2")).0],
        [200, 200]
    );
    assert_eq!(deliver(&server, &work, merge("2", "3")).0, 409);
    assert_eq!(server.get("/v1/head?branch=b").1["head"], "2");
    assert_eq!(server.get("/v1/tasks/2").1["attempt"], 1);
}

#[test]
fn a_parent_lets_go_of_its_file_and_continues_with_results_and_failures() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!({ "title": "goal", "touches": ["a"] }));
    let work = server.work("ada");
    let split = |tasks: Value| {
        server.post("/v1/tasks/1/split", &json!({ "agent": "ada", "token": work["token"], "tasks": tasks }))
    };
    assert_refused(split(json!([{ "title": "x", "after": [1] }])), 409, "`goal` would wait for itself");
    let tasks = json!([{ "title": "x", "touches": ["a"] }, { "title": "y", "attempts": 1 }]);
    assert_eq!(
        [split(tasks.clone()).1, split(tasks).1],
        [json!({ "tasks": [2, 3] }), json!({ "tasks": [2, 3] })]
    );
    assert_refused(split(json!([{ "title": "z" }])), 409, "no longer belongs");
    assert_eq!(server.get("/v1/tasks/1").1["state"], "waiting");
    deliver(&server, &server.work("ada"), json!({ "result": 7 }));
    server.work("ada");
    server.must(
        "/v1/tasks/3/give-back",
        &json!({ "agent": "ada", "token": server.token(3), "failed": true, "why": "no" }),
    );
    let work = server.work("bob");
    assert_eq!((&work["task"], &work["results"]), (&json!(1), &json!({ "2": 7 })));
    assert_eq!(work["subtasks"][1], json!({ "task": 3, "title": "y", "state": "failed", "note": "no" }));
}
