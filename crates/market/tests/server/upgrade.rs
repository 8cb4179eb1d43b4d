//! A single server takes over the data of commit 39e2e1b, and keeps what that server has promised.
//!
//! The released server wrote `tests/data/version-1-all-states`, and the released `Journal` added the checkpoint. Tasks
//! 1 to 13 are in the checkpoint's compacted state, task 14 is in its log, and the rest is in the journal. `tasks.jsonl`
//! has the released server's answer for each task.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use althing_test_support::sized;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::common::{LIMIT, Server, assert_refused, program, spawn_logged, until};

const RELEASED: &str = "tests/data/version-1-all-states";
const RELEASED_FILES: [&str; 2] = ["00000002.checkpoint", "00000002.journal"];
/// Flags that contradict what the released server has promised.
const OTHER_FLAGS: [&str; 4] = ["--lease", "1s", "--pricing", "second-price"];
/// The tasks in progress: number, agent, token and price.
const HELD: [(u64, &str, u64, u64); 4] =
    [(9, "ada", 1, 20), (10, "bob", 1, 5), (14, "cyd", 1, 6), (15, "dan", 2, 2)];
/// The open tasks that have no price limit and need `free`.
const WITHOUT_LIMIT: [u64; 2] = [13, 16];

#[test]
fn every_task_reads_as_before() {
    let server = Server::start_in(copy(Path::new(RELEASED)), &OTHER_FLAGS);
    assert_tasks_are_unchanged(&server);
    let (_, metrics) = server.get("/metrics");
    assert!(metrics.as_str().is_some_and(|text| text.contains("\nalthing_data_version 2\n")), "{metrics}");
    until("the old files are removed", || is_migrated(&data(&server.folder)));
    server.restart();
    assert_tasks_are_unchanged(&server);
}

#[test]
fn holders_keep_their_tasks_under_a_shorter_lease() {
    let server = Server::start_in(copy(Path::new(RELEASED)), &OTHER_FLAGS);
    outlast_a_new_lease(&server);
    assert_holders_renew(&server, 600);
    outlast_a_new_lease(&server);
    assert_holders_deliver(&server);
}

#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn holders_keep_a_longer_lease_from_the_first_start() {
    let mut first = Server::start_in(copy(Path::new(RELEASED)), &["--lease", "1h"]);
    assert_holders_renew(&first, 3_600);
    first.stop();
    assert_holders_renew(&Server::start_in(copy(&data(&first.folder)), &OTHER_FLAGS), 3_600);
}

#[test]
fn tasks_without_a_limit_are_paid_as_bid() {
    let server = Server::start_in(copy(Path::new(RELEASED)), &["--pricing", "second-price"]);
    for task in WITHOUT_LIMIT {
        assert_eq!(take(&server, "gil", "free")["task"], task);
        let result = json!({ "agent": "gil", "token": server.token(task), "result": "done" });
        assert_eq!(server.must(&format!("/v1/tasks/{task}/result"), &result)["paid"], 7);
    }
}

#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn tasks_with_a_limit_keep_the_pricing_of_the_first_start() {
    // The only bidder gets the price limit as its second price.
    for (pricing, later, price) in [("second-price", "lowest-cost", 12), ("lowest-cost", "second-price", 7)] {
        let mut first = Server::start_in(copy(Path::new(RELEASED)), &["--pricing", pricing]);
        assert_tasks_are_unchanged(&first);
        first.stop();
        let server = Server::start_in(copy(&data(&first.folder)), &["--pricing", later]);
        let work = take(&server, "gil", "limited");
        assert_eq!((&work["task"], &work["price"]), (&json!(17), &json!(price)), "{pricing}");
    }
}

#[test]
fn a_repeated_post_finds_its_task_under_another_pricing() {
    let server = Server::start_in(copy(Path::new(RELEASED)), &OTHER_FLAGS);
    let task = |key| json!({ "title": "open without a price limit", "needs": ["free"], "key": key });
    assert_eq!(server.must("/v1/tasks", &task("no-limit-a"))["tasks"], json!([13]));
    assert_refused(server.post("/v1/tasks", &task("new")), 409, "limit");
}

#[test]
fn old_tasks_keep_their_order_and_their_attempts() {
    let server = Server::start_in(copy(Path::new(RELEASED)), &[]);
    let ask = json!({ "agent": "gil", "can": ["next", "blocked"] });
    assert_eq!(server.post("/v1/work", &ask).0, 204, "both wait for task 10");
    assert_holders_deliver(&server);
    assert_eq!(take(&server, "gil", "next")["results"], json!({ "1": { "words": 6 }, "10": "by bob" }));
    assert_eq!(take(&server, "hal", "blocked")["task"], 12);
    let again = take(&server, "ida", "again");
    assert_eq!(again["note"], "no time");
    assert!(again["token"].as_u64() > Some(1), "{again}");

    // The released server has freed what its cancelled tasks touched.
    let task = json!({ "title": "new", "needs": ["new"], "touches": ["freed-a", "freed-b"] });
    assert_eq!(server.must("/v1/tasks", &task)["tasks"], json!([23]));
    assert_eq!(server.must("/v1/work", &json!({ "agent": "jon", "can": ["new"] }))["task"], 23);
}

#[test]
fn a_kill_during_the_first_start_breaks_no_promise() {
    let survive = |changes| {
        let folder = copy(Path::new(RELEASED));
        kill_after(changes, &data(&folder));
        let server = Server::start_in(folder, &OTHER_FLAGS);
        assert_tasks_are_unchanged(&server);
        outlast_a_new_lease(&server);
        assert_holders_renew(&server, 600);
        assert_holders_deliver(&server);
        assert_bids_are_prices(&server);
        until("the old files are removed", || is_migrated(&data(&server.folder)));
    };
    scope(|scope| {
        for changes in (0..10).step_by(sized(3, 1)) {
            scope.spawn(move || survive(changes));
        }
    });
}

/// Starts a server, and kills it once its folder has changed this many times, or the migration is complete.
fn kill_after(changes: usize, data: &Path) {
    let (start, mut before, mut seen) = (Instant::now(), contents(data), 0);
    let mut command = program();
    command.args(["serve", "--listen", "127.0.0.1:0", "--data"]).arg(data).args(OTHER_FLAGS);
    let mut server = spawn_logged(command.stdout(Stdio::null()));
    while seen < changes && !is_migrated(data) && start.elapsed() < LIMIT {
        sleep(Duration::from_micros(200));
        let now = contents(data);
        seen += usize::from(now != before);
        before = now;
    }
    let ended = server.try_wait().expect("it is our child");
    server.kill().expect("it is our child");
    server.wait().expect("it has ended");
    assert_eq!(ended, None, "the server has stopped on its own");
    assert!(seen == changes || is_migrated(data), "the migration stops after {seen} changes");
}

fn assert_tasks_are_unchanged(server: &Server) {
    let tasks = fs::read_to_string(Path::new(RELEASED).join("tasks.jsonl")).expect("it is there");
    for line in tasks.lines() {
        let task: Value = serde_json::from_str(line).expect("it is JSON");
        assert_eq!(server.get(&format!("/v1/tasks/{}", task["task"])), (200, task));
    }
    let (_, list) = server.get("/v1/tasks");
    assert_eq!(list["tasks"].as_array().map(Vec::len), Some(tasks.lines().count()));
    // Clients of `/v1/events` resume from the version that they saw last.
    assert_eq!([&list["unfinished"], &list["last"], &list["version"]], [10, 22, 53]);
}

/// Lets a new lease of one second expire. Any older lease of that length has expired, too.
fn outlast_a_new_lease(server: &Server) {
    server.must("/v1/tasks", &json!({ "title": "new", "needs": ["new"], "price_limit": 9, "attempts": 1 }));
    // On a slow machine, the lease may expire before the answer is sent.
    let (status, _) = server.post("/v1/work", &json!({ "agent": "silent", "can": ["new"] }));
    assert!(status < 300, "{status}");
    let path = format!("/v1/tasks/{}", server.get("/v1/tasks").1["last"]);
    until("the new lease expires", || server.get(&path).1["state"] == "failed");
}

fn assert_holders_renew(server: &Server, seconds: u64) {
    for (task, agent, token, _) in HELD {
        let lease =
            server.must(&format!("/v1/tasks/{task}/renew"), &json!({ "agent": agent, "token": token }));
        assert_eq!(lease["seconds"], seconds, "task {task}");
    }
}

fn assert_holders_deliver(server: &Server) {
    for (task, agent, token, price) in HELD {
        let result = json!({ "agent": agent, "token": token, "result": format!("by {agent}") });
        assert_eq!(server.must(&format!("/v1/tasks/{task}/result"), &result)["paid"], price, "task {task}");
    }
}

/// Checks the promised price instead of delivering, because a lease of one second may expire on a slow machine.
fn assert_bids_are_prices(server: &Server) {
    for task in WITHOUT_LIMIT {
        let work = take(server, &format!("bidder {task}"), "free");
        assert_eq!((&work["task"], &work["price"]), (&json!(task), &json!(7)));
        // Otherwise, the next bidder could get this task after its lease.
        assert_eq!(server.send(&["DELETE", &format!("/v1/tasks/{task}")], "").0, 204);
    }
}

/// Bids 7 for a task that needs this capability.
fn take(server: &Server, agent: &str, can: &str) -> Value {
    server.must("/v1/work", &json!({ "agent": agent, "can": [can], "cost": 7, "wait": 60 }))
}

/// A new folder for a server, with the checkpoints and journals of this one.
fn copy(from: &Path) -> TempDir {
    let folder = TempDir::new().expect("there is room");
    fs::create_dir(data(&folder)).expect("there is room");
    for (name, bytes) in contents(from) {
        if Path::new(&name).extension().is_some_and(|kind| kind == "checkpoint" || kind == "journal") {
            fs::write(data(&folder).join(name), bytes).expect("there is room");
        }
    }
    folder
}

fn data(folder: &TempDir) -> PathBuf {
    folder.path().join("data")
}

fn is_migrated(data: &Path) -> bool {
    RELEASED_FILES.iter().all(|name| !data.join(name).exists())
}

/// The files of a folder, except those that are removed while we read.
fn contents(folder: &Path) -> BTreeMap<OsString, Vec<u8>> {
    let files = fs::read_dir(folder).expect("it is there").flatten();
    files.filter_map(|file| Some((file.file_name(), fs::read(file.path()).ok()?))).collect()
}
