//! A cluster whose list is in version 1 migrates through its log, so its replicas agree whichever of them leads first.
//!
//! Release 0.10.0 wrote `tests/data/version-1-cluster`, with at most two servers up at a time. All three were killed.
//!
//! | server | its log ends with |
//! |---|---|
//! | 0 | the awards of tasks 2 and 3. Then it was down |
//! | 1 | everything that was confirmed. `tasks.jsonl` has the cluster's answer for each task at that time |
//! | 2 | an uncommitted tail after that: the result of task 3, the award of task 7, and the post of task 9 |

use std::fs;
use std::path::Path;

use serde_json::json;
use tempfile::TempDir;

use crate::audit::{audit, recordings};
use crate::common::{Founders, Server, until};

const RELEASED: &str = "tests/data/version-1-cluster";
/// The flags differ, so replicas that converted their folders alone would record different promises.
const FLAGS: [[&str; 4]; 3] = [
    ["--lease", "1h", "--keep", "1day"],
    ["--lease", "2h", "--keep", "2days"],
    ["--lease", "3h", "--keep", "3days"],
];
/// The tasks in progress that the tail doesn't change: number, agent, token and price.
const HELD: [(u64, &str, u64, u64); 2] = [(2, "ada", 1, 20), (6, "dan", 2, 6)];
/// The tasks that the tail changes.
const IN_TAIL: [u64; 3] = [3, 7, 9];

#[test]
fn a_leader_with_the_tail_commits_it_for_a_follower_that_is_behind() {
    migrate(2, 0);
}

#[test]
fn a_leader_with_the_tail_commits_it_for_a_follower_that_has_the_rest() {
    migrate(2, 1);
}

#[test]
fn a_leader_without_the_tail_replaces_it() {
    migrate(1, 0);
}

/// Starts two servers, of which only `leader` has the log to win. The third one joins after the migration.
fn migrate(leader: usize, follower: usize) {
    let run = TempDir::new().expect("there is room");
    let record = ["--record", run.path().to_str().expect("it is UTF-8")];
    let mut founders = Founders::new();
    let mut start = |id: usize| founders.start(id, copy(id), &[&FLAGS[id][..], &record].concat());
    let has_tail = leader == 2;

    let mut servers = vec![start(leader), start(follower)];
    servers.iter().for_each(Server::wait_until_healthy);
    assert_list(&servers[1], has_tail);
    servers.push(start(3 - leader - follower));
    servers[2].wait_until_healthy();
    assert_replicas_agree(&servers);

    // The migration has recorded a lease for the holders, so every later leader promises the same. On a busy machine, the
    // follower may have taken over before the migration.
    let renewal = servers[2].must("/v1/tasks/2/renew", &json!({ "agent": "ada", "token": 1 }));
    let lease = renewal["seconds"].as_u64().expect("it is a number");
    assert!([leader, follower].iter().any(|id| lease == (*id as u64 + 1) * 3_600), "{lease}");
    drop(servers.remove(0));
    servers.iter().for_each(Server::wait_until_healthy);
    assert_list(&servers[1], has_tail);
    assert_holders_keep_their_tasks(&servers[1], has_tail, lease);
    assert_report_names_old_tasks(&servers[0]);
    assert_replicas_agree(&servers);

    drop(servers);
    let (code, text) = audit(&recordings(run.path()));
    assert_eq!(code, Some(0), "{text}");
    assert!(text.contains("servers 0,1,2, 3 starts"), "{text}");
}

/// Every confirmed task reads as before, and the tail counts completely or not at all.
fn assert_list(server: &Server, has_tail: bool) {
    let read = |task: u64| server.get(&format!("/v1/tasks/{task}"));
    let confirmed = fs::read_to_string(Path::new(RELEASED).join("tasks.jsonl")).expect("it is there");
    for (number, line) in (1..).zip(confirmed.lines()) {
        if !(has_tail && IN_TAIL.contains(&number)) {
            assert_eq!(read(number), (200, serde_json::from_str(line).expect("it is JSON")));
        }
    }

    if has_tail {
        assert_eq!(read(3).1["result"], "by bob");
        assert_eq!(read(7).1["agent"], "eve");
        assert_eq!(read(9).1["title"], "unconfirmed");
    } else {
        assert_eq!(read(9).0, 404);
    }
}

fn assert_holders_keep_their_tasks(server: &Server, has_tail: bool, lease: u64) {
    let rival = json!({ "agent": "gil", "can": ["held", "blocked"] });
    assert_eq!(server.post("/v1/work", &rival).0, 204, "these tasks are held, or touch the file of task 2");

    let third = if has_tail { (7, "eve", 1, 7) } else { (3, "bob", 1, 5) };
    for (task, agent, token, price) in HELD.into_iter().chain([third]) {
        let mut body = json!({ "agent": agent, "token": token });
        assert_eq!(server.must(&format!("/v1/tasks/{task}/renew"), &body)["seconds"], lease, "task {task}");
        body["result"] = "done".into();
        assert_eq!(server.must(&format!("/v1/tasks/{task}/result"), &body)["paid"], price, "task {task}");
    }
    assert_eq!(server.must("/v1/work", &rival)["task"], 4);
}

/// Version 1 has no times, so a report can measure only the tasks that were posted later.
fn assert_report_names_old_tasks(server: &Server) {
    let task =
        &server.must("/v1/tasks", &json!({ "title": "new", "needs": ["new"], "after": [1] }))["tasks"][0];
    let work = server.must("/v1/work", &json!({ "agent": "hal", "can": ["new"] }));
    server.must(
        &format!("/v1/tasks/{task}/result"),
        &json!({ "agent": "hal", "token": work["token"], "result": "" }),
    );

    let (status, report) = server.get("/v1/report?from=1");
    assert_eq!((status, &report["run"]["tasks"]), (200, &json!(1)), "{report}");
    assert!(report["notes"].to_string().contains("no times before version 2"), "{report}");
    assert!(report["forecast"][0].is_object(), "{report}");
}

fn assert_replicas_agree(servers: &[Server]) {
    until("the replicas have the same state", || {
        let states: Vec<_> = servers.iter().map(own_state).collect();
        states.iter().all(|state| *state == states[0])
    });
}

/// The encoded state of this replica, which a rescue backup takes without asking the leader.
fn own_state(server: &Server) -> Vec<u8> {
    let folder = TempDir::new().expect("there is room");
    let file = folder.path().join("backup");
    let output = server.run(&["backup", "--rescue", file.to_str().expect("it is UTF-8")]);
    assert!(output.status.success(), "{output:?}");

    // The header has the time, and so the checksums differ too. This state has one part: its checksum and the end follow it.
    let bytes = fs::read(file).expect("it exists");
    let header = bytes.iter().position(|byte| *byte == b'\n').expect("it has a header");
    bytes[header..bytes.len() - 24].to_vec()
}

/// A new folder for a server, with the data that the release has left.
fn copy(id: usize) -> TempDir {
    let folder = TempDir::new().expect("there is room");
    let data = folder.path().join("data");
    fs::create_dir(&data).expect("there is room");
    for file in fs::read_dir(Path::new(RELEASED).join(id.to_string())).expect("it is there") {
        let file = file.expect("it can be read");
        fs::copy(file.path(), data.join(file.file_name())).expect("there is room");
    }
    folder
}
