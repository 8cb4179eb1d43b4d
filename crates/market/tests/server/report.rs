//! The report on a real server, and the demo. The arithmetic has unit tests with exact times.

use std::fs;
#[cfg(target_os = "linux")]
use std::io::{BufRead, BufReader};
use std::path::Path;
#[cfg(target_os = "linux")]
use std::process::Stdio;
use std::thread::sleep;
use std::time::Duration;

use althing::coordination::dag::project::WrittenProject;
#[cfg(target_os = "linux")]
use althing_test_support::process::kill_command;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::common::{Server, assert_refused, program};

/// Ends the attempt of the next task.
fn end_next(server: &Server, action: &str, mut body: Value) {
    let work = server.work("ada");
    (body["agent"], body["token"]) = ("ada".into(), work["token"].clone());
    server.must(&format!("/v1/tasks/{}/{action}", work["task"]), &body);
}

fn sum(parts: &Value) -> u64 {
    parts.as_object().into_iter().flatten().filter_map(|(_, part)| part.as_u64()).sum()
}

#[test]
fn every_wait_for_a_retry_is_a_delay() {
    let server = Server::start(&["--retry-delay", "0s"]);
    server.must("/v1/tasks", &json!({ "title": "flaky", "attempts": 2 }));

    // In the end, the list has dropped the first attempts.
    for failures in 1..=36 {
        end_next(&server, "give-back", json!({ "failed": true }));
        let history = server.get("/v1/tasks/1").1["history"].take();
        let history = history.as_array().expect("it has attempts");
        let time = |value: &Value| {
            humantime::parse_rfc3339(value.as_str().expect("it is text")).expect("it is a time")
        };
        let pauses =
            history.windows(2).zip(failures + 1 - history.len()..).filter(|(_, number)| number % 2 == 0);
        let pauses = pauses
            .filter_map(|(pair, _)| time(&pair[1]["started"]).duration_since(time(&pair[0]["ended"])).ok());
        let expected = pauses.sum::<Duration>().as_millis() as u64;
        assert_eq!(
            server.get("/v1/report?from=1").1["task_time"]["delays_ms"],
            expected,
            "{failures} failures"
        );

        if failures % 2 == 0 {
            sleep(Duration::from_millis(2));
            server.must("/v1/tasks/1/retry", &json!({}));
        }
    }
}

#[test]
fn a_run_with_a_split_and_a_failure_is_measured_and_exported() {
    let server = Server::start(&["--retry-delay", "50ms"]);
    server.must("/v1/tasks", &json!({ "title": "goal \u{202e}" }));
    let subtasks = json!([{ "title": "a", "key": "a" }, { "title": "b", "after": ["a"] }]);
    end_next(&server, "split", json!({ "tasks": subtasks }));
    end_next(&server, "give-back", json!({ "failed": true }));
    (0..2).for_each(|_| end_next(&server, "result", json!({ "result": "" })));
    let unfinished = server.get("/v1/report?from=1").1;
    assert_eq!(unfinished["run"]["unfinished"], 1);
    assert!(unfinished["notes"].to_string().contains("up to now: task 1."), "{unfinished}");
    end_next(&server, "result", json!({ "result": "" }));

    let report = server.get("/v1/report").1;
    assert_eq!((&report["run"]["tasks"], &report["run"]["agents"]), (&json!(3), &json!(1)));
    assert_eq!(report["run"]["elapsed_ms"], sum(&report["elapsed"]));
    assert_eq!(report["task_time_ms"], sum(&report["task_time"]));
    assert_eq!(report["task_time"]["delays_ms"], 50);
    assert_eq!(report["forecast"].as_array().map(Vec::len), Some(8));

    let file = server.folder.path().join("run.json");
    let output = server.run(&["report", "--plan", file.to_str().expect("it is UTF-8")]);
    let table = String::from_utf8_lossy(&output.stdout);
    assert!(table.starts_with("3 tasks (1 to 3) took ") && !table.contains('\u{202e}'), "{table}");
    let (own, tasks) =
        (server.folder.path().join("plan.json"), r#"{"tasks": [{"name": "1: design", "time": 1}]}"#);
    fs::write(&own, tasks).expect("the folder exists");
    let export =
        |file: &Path| server.run(&["report", "--plan", file.to_str().expect("it is UTF-8")]).status.code();
    assert_eq!((export(&file), export(&own)), (Some(0), Some(2)));
    assert_eq!(fs::read_to_string(own).expect("it exists"), tasks);
    let plan: WrittenProject =
        serde_json::from_slice(&fs::read(file).expect("it exists")).expect("it is a plan");
    let plan = plan.check().expect("it is valid");
    assert_eq!(plan.task_names[1..], ["1 (part 2): goal \u{202e}", "2: a", "3: b"]);
    assert_eq!(plan.graph.in_order().collect::<Vec<_>>(), [0, 2, 3, 1]);
    assert_eq!(report["critical_path"]["length_ms"], plan.graph.span());

    let part = server.run(&["report", "--json", "--from", "2", "--to", "2"]).stdout;
    assert_eq!(serde_json::from_slice::<Value>(&part).expect("it is JSON")["run"]["tasks"], 1);
}

#[test]
fn a_forecast_that_misses_its_own_run_says_so() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!({ "title": "a" }));
    // The replay's agent is there from the start. On a slow machine, this one has to come even later.
    let is_late = (0..8).any(|doublings| {
        std::thread::sleep(std::time::Duration::from_millis(50 << doublings));
        end_next(&server, "result", json!({ "result": "" }));
        let is_late = server.get("/v1/report?from=1").1["forecast_warning"].is_string();
        if !is_late {
            server.must("/v1/tasks", &json!({ "title": "b" }));
        }
        is_late
    });
    let text = String::from_utf8_lossy(&server.run(&["report", "--from", "1"]).stdout).into_owned();
    assert!(is_late && text.matches("cannot be trusted").count() == 1, "{text}");
    assert!(text.find("cannot be trusted") < text.find("FORECAST"), "{text}");
}

#[test]
fn an_empty_list_and_bad_ranges_are_explained() {
    let server = Server::start(&[]);
    assert!(String::from_utf8_lossy(&server.run(&["report"]).stdout).starts_with("There are no such tasks"));
    assert_refused(server.get("/v1/report?from=3&to=2"), 400, "`from` is 3, which is after `to`, 2");
    assert_refused(server.get("/v1/report?from=x"), 400, "from");
    assert_eq!(server.get(&format!("/v1/report?from={}", u64::MAX)).1["run"]["tasks"], 0);
}

#[test]
fn a_run_beyond_the_limit_is_refused_but_its_parts_are_not() {
    let server = Server::start(&[]);
    (0..3).for_each(|_| drop(server.must("/v1/tasks", &json!(vec![json!({ "title": "t" }); 6_667]))));
    assert_refused(server.get("/v1/report"), 400, "up to 20000 tasks");
    assert_refused(server.get("/v1/report?from=1"), 400, "choose a part");
    assert_eq!(server.get("/v1/report?from=501&to=3000").1["run"]["tasks"], 2_500);
}

#[test]
fn the_demo_ends_with_its_report_and_cleans_up() {
    let folder = TempDir::new().expect("there is room");
    let mut demo = program();
    let output =
        demo.arg("demo").env("TMPDIR", folder.path()).env("ALTHING_TOKEN", "for another server").output();
    let output = output.expect("it runs");
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8_lossy(&output.stdout);
    let expected =
        ["are scripted", "ada splits", "is killed", "SPENT", "8 tasks (1 to 8)", "Critical path", "FORECAST"];
    expected.iter().for_each(|words| assert!(text.contains(words), "no `{words}` in {text}"));
    assert_eq!(fs::read_dir(folder.path()).expect("it exists").count(), 0);
}

#[cfg(target_os = "linux")]
#[test]
fn the_demo_keeps_its_server_until_it_is_stopped() {
    let folder = TempDir::new().expect("there is room");
    let mut demo = program();
    demo.args(["demo", "--keep"]).env("TMPDIR", folder.path()).stdout(Stdio::piped());
    let mut demo = crate::common::spawn_logged(&mut demo);
    let mut lines = BufReader::new(demo.stdout.take().expect("it is piped")).lines().map_while(Result::ok);
    let url =
        lines.find_map(|line| Some(line.strip_prefix("See the run at ")?.split(' ').next()?.to_string()));
    let url = url.expect("it names its server");
    let read = || program().args(["tasks", "1", "--json", "--url", &url]).output().expect("it runs");
    let goal = read();
    kill_command().args(["-INT", &demo.id().to_string()]).status().expect("there is such a program");
    assert!(demo.wait().expect("it ends").success());
    let goal: Value = serde_json::from_slice(&goal.stdout).expect("it is JSON");
    assert_eq!((&goal["state"], &goal["agent"]), (&json!("done"), &json!("eir")));
    assert_eq!(fs::read_dir(folder.path()).expect("it exists").count(), 0);
}
