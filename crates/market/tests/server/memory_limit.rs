//! The default of `--max-bytes` fits the memory that the server may use.

use std::process::Command;

use althing_test_support::sized;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::common::{Server, assert_refused, program, speed_up_start, until};

const MIB: u64 = 1 << 20;

/// Starts a server whose heap cannot exceed this many MiB.
fn start_limited(limit: u64, folder: TempDir, arguments: &[&str]) -> Server {
    let mut shell = Command::new("sh");
    shell
        .args(["-c", &format!("ulimit -d {} && exec \"$0\" \"$@\"", limit << 10)])
        .arg(program().get_program());
    speed_up_start(&mut shell);
    Server::launch(shell, folder, arguments)
}

/// Kills the server, and starts one with the default flags on its data.
fn restart_limited(limit: u64, mut server: Server) -> Server {
    let folder = std::mem::replace(&mut server.folder, TempDir::new().expect("there is room"));
    drop(server);
    start_limited(limit, folder, &[])
}

fn max_bytes(server: &Server) -> u64 {
    server.wait_until_healthy();
    let mut gauge = None;
    until("the gauge is set", || {
        gauge = server.gauge("althing_list_max_bytes");
        gauge.is_some()
    });
    gauge.unwrap_or_default() as u64
}

fn large() -> Value {
    json!({ "title": "large", "input": "x".repeat(250_000) })
}

/// Posts until that is refused, and returns the number of tasks.
fn fill(server: &Server) -> u64 {
    let task = large();
    let posted = (0..).take_while(|_| server.post("/v1/tasks", &task).0 < 300).count();
    assert_refused(server.post("/v1/tasks", &task), 409, "--max-bytes");
    posted as u64
}

#[test]
fn the_default_follows_the_limit_and_the_flag_overrides_it() {
    for (arguments, expected) in [(&[][..], 64), (&["--max-bytes", "1GiB"], 1_024)] {
        let server = start_limited(512, TempDir::new().expect("there is room"), arguments);
        assert_eq!(max_bytes(&server), expected * MIB);
    }
}

#[test]
fn a_list_that_is_full_of_tasks_and_results_restarts_under_its_limit() {
    let limit = sized(128, 512);
    let server = start_limited(limit, TempDir::new().expect("there is room"), &[]);
    let posted = fill(&server);
    assert!(posted * 250_000 > max_bytes(&server) * 9 / 10, "{posted}");

    for task in 1..=posted {
        let result =
            json!({ "agent": "ada", "token": server.work("ada")["token"], "result": "x".repeat(250_000) });
        server.must(&format!("/v1/tasks/{task}/result"), &result);
    }

    let server = restart_limited(limit, server);
    assert_eq!(server.get(&format!("/v1/tasks/{posted}")).1["result"].as_str().map(str::len), Some(250_000));
}

#[test]
fn a_stored_list_above_the_default_stays_complete() {
    let server = Server::start(&["--max-bytes", "12MiB"]);
    let posted = fill(&server);

    let server = restart_limited(128, server);
    assert!(max_bytes(&server) < posted * 250_000);
    assert_eq!(server.get("/v1/tasks").1["unfinished"], posted);
    assert_refused(server.post("/v1/tasks", &json!({ "title": "small" })), 409, "--max-bytes");
    assert_eq!(server.work("ada")["input"], large()["input"]);
}
