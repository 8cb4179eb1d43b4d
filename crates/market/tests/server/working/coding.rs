//! Scripts that print what coding clients print. `.ci/clients` runs the real ones.

use std::fs::{self, File};
use std::os::unix::fs::symlink;

use serde_json::{Value, json};

use super::repository::Repository;
use super::{Bench, assert_contains, assert_fails, finish, spawn};
use crate::beats::Work;
use crate::common::{program, until};

fn stdout(text: impl ToString) -> String {
    format!("cat <<'END'\n{}\nEND\n", text.to_string())
}

fn stderr(text: &str) -> String {
    format!(">&2 {}", stdout(text))
}

fn gemini_error(message: &str, code: u16) -> String {
    stderr(&format!(
        "Error when talking to Gemini API\n{:#}",
        json!({ "error": { "message": message, "code": code } })
    ))
}

/// Posts a task with one attempt, and returns it when it has ended. The script runs the first time; later runs succeed.
fn run(bench: &Bench, client: &str, script: &str) -> Value {
    let posted = bench.server.must("/v1/tasks", &json!({ "title": "a", "attempts": 1 }));
    bench.drain(&["--client", client], &format!("[ $run = 1 ] || exit 0\n{script}"));
    bench.task(posted["tasks"][0].as_u64().expect("it has a number"))
}

#[test]
fn a_usage_limit_uses_no_attempt() {
    let bench = Bench::start(&[]);
    let codex = "You’ve hit your usage limit. Try again later.";
    for (client, script) in [
        ("claude", stdout("API Error: Request rejected (429) · No.")),
        (
            "claude",
            stdout(json!({ "is_error": true, "api_error_status": 429, "result": "No.", "modelUsage": {} })),
        ),
        ("codex", stderr(&format!("{{\"task\":1}}\nERROR: {codex}"))),
        (
            "codex",
            stdout(format!("{{}}\n{}", json!({ "type": "turn.failed", "error": { "message": codex } }))),
        ),
        ("gemini", stderr("}\nAn unexpected critical error occurred: No.\nNot now. (Status: 429)")),
        ("gemini", gemini_error("No.", 429)),
    ] {
        let task = run(&bench, client, &format!("{script}exit 1"));
        let first = &task["history"][0];
        assert_eq!(
            json!([task["state"], first["outcome"], first["cost"]]),
            json!(["done", "postponed", null]),
            "{script}"
        );
    }
}

#[test]
fn another_error_uses_an_attempt_even_if_the_output_quotes_a_limit() {
    let bench = Bench::start(&[]);
    for (client, script) in [
        ("claude", stdout("I handle (429) now.\nBroken.")),
        (
            "claude",
            stdout(json!({ "is_error": false, "result": "I handle (429) now." })) + &stderr("Broken."),
        ),
        ("codex", stderr("ERROR: You’ve hit your usage limit.\nERROR: Broken.\ntokens used\n7")),
        ("codex", stderr("{\"note\":\"ERROR: You’ve hit your usage limit.\"}\nBroken.")),
        ("gemini", stderr("Attempt 1 failed (Status: 429)") + &gemini_error("Broken.", 400)),
    ] {
        let task = run(&bench, client, &format!("{script}exit 1"));
        assert_eq!(task["state"], "failed", "{script}");
        assert_contains(&task["note"], "exit code 1: Broken.");
    }
}

#[test]
fn only_the_limited_worker_waits_for_the_reset() {
    let tomorrow = jiff::Timestamp::now() + jiff::SignedDuration::from_mins(25 * 60 + 58);
    for (client, script) in [
        ("claude", stdout(tomorrow.strftime("You've hit your limit · resets %b %-d at %-I:%M%P (UTC)"))),
        (
            "codex",
            stderr(
                &tomorrow
                    .strftime("ERROR: You’ve hit your usage limit. Try again at %b %-dth, %Y %-I:%M %p.")
                    .to_string(),
            ),
        ),
        ("gemini", gemini_error("Your quota will reset after 25h58m0s.", 429)),
    ] {
        let bench = Bench::start(&[]);
        bench.post(&json!({ "title": "a", "attempts": 1 }));
        let mut command = bench.command(&["--until-idle", "--client", client], &format!("{script}exit 1"));
        command.env("TZ", "UTC").stderr(File::create(bench.path("log")).expect("there is room"));
        let limited = Work(command.spawn().expect("it starts"));
        until("it pauses", || bench.read("log").contains("pauses for 1day 1h"));
        bench.drain(&[], ":");
        assert_eq!(finish(limited), Some(0));
        assert_eq!(bench.task(1)["history"][1]["outcome"], "done");
    }
}

#[test]
fn a_worker_goes_on_after_the_reset() {
    let task = run(&Bench::start(&[]), "gemini", &(gemini_error("Please retry in 1.5s.", 429) + "exit 173"));
    let time = |it: &Value| humantime::parse_rfc3339(it.as_str().expect("a text")).expect("a time");
    let pause = time(&task["history"][1]["ended"]).duration_since(time(&task["history"][0]["started"]));
    assert!(pause.is_ok_and(|pause| pause.as_secs() >= 1), "{task}");
}

#[test]
fn the_cost_is_the_tokens_without_cache_reads_unless_a_wrapper_reports_one() {
    let bench = Bench::start(&[]);
    let claude = json!({ "inputTokens": 400, "cacheCreationInputTokens": 150, "cacheReadInputTokens": 9, "outputTokens": 50 });
    let codex = json!({ "input_tokens": 1109, "cached_input_tokens": 9, "output_tokens": 100 });
    let gemini = json!({ "tokens": { "input": 1000, "cached": 9, "candidates": 150, "thoughts": 50 } });
    for (client, script) in [
        (
            "claude",
            stdout(json!({ "modelUsage": { "a": claude, "b": claude }, "result": "x".repeat(9_000) })),
        ),
        ("codex", stderr("tokens used\n1,200") + "exit 1"),
        ("codex", format!("seq 60000\n{}", stdout(json!({ "type": "turn.completed", "usage": codex })))),
        ("codex", stderr("tokens used\n7") + "echo 1200.0 >$ALTHING_COST"),
        ("gemini", stdout(format!("{:#}", json!({ "stats": { "models": { "a": gemini } } })))),
    ] {
        assert_eq!(run(&bench, client, &script)["history"][0]["cost"], 1200, "{script}");
    }
}

#[test]
fn a_client_is_known_by_its_name_and_gets_no_further_arguments() {
    let bench = Bench::start(&[]);
    for (number, name, cost) in [(1, "codex", json!(7)), (2, "other", Value::Null)] {
        bench.post(&json!({ "title": "a" }));
        symlink("/bin/sh", bench.path(name)).expect("there is room");
        let mut work = bench.server.command(&["work", "--until-idle", "--"]);
        work.arg(bench.path(name)).args(["-c", &(stderr("tokens used\n7") + "echo $#"), "zero"]);
        assert_eq!(finish(spawn(&mut work)), Some(0));
        let task = bench.task(number);
        assert_eq!(json!([task["result"], task["history"][0]["cost"]]), json!([0, cost]));
    }
    assert_fails(&mut bench.command(&["--client", "other"], ""), "claude, codex, gemini");
}

#[test]
fn next_explains_the_task_and_a_client_can_split_within_its_worktree() {
    let repository = Repository::start(&[]);
    let bench = &repository.bench;
    bench.post(&json!({ "title": "a", "touches": ["a"] }));
    let script = r#"[ $task-$run = 1-1 ] || exit 0
        file=${work##*to the file ?$PWD/}
        echo '[{"title": "b"}]' >"./${file%%?, and end*}""#;
    repository.drain(&["--client", "claude", "--check", "test -n \"x\""], script);
    for words in ["match `touches`", "`test -n \"x\"`", "Read `previous`", "was split", "ignore `deadline`"] {
        assert_contains(&bench.input(1, 2)["next"], words);
    }
    let plain = bench.input(2, 1)["next"].as_str().expect("a text").to_owned();
    assert!(!plain.contains("`previous`") && !plain.contains("`touches`"), "{plain}");
    assert_eq!(repository.git(&["log", "--all", "--", "althing-subtasks-*"]), "");
}

#[test]
fn the_help_has_the_tested_commands_of_the_manual() {
    let page = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/task-server/clients.md"))
        .expect("it exists");
    let help = program().args(["work", "--help"]).output().expect("it runs").stdout;
    let commands: Vec<_> = page.lines().filter(|line| line.starts_with("althing-market work")).collect();
    assert_eq!(commands.len(), 3);
    for command in commands {
        assert_contains(&String::from_utf8_lossy(&help).into(), command);
    }
}
