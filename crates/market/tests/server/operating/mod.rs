//! The recipes of `docs/task-server/operating.md`, with real processes, while agents work.

mod backups;
mod cluster;
mod team;

use std::fs;
use std::process::Command;

use cluster::{Cluster, Printed};
use serde_json::{Value, json};
use team::{Team, tasks};

use crate::common::until;

const FOUNDERS: &[u8] = &[0, 1, 2];

#[track_caller]
fn await_voters(cluster: &Cluster, expected: [u8; 3]) {
    let is_voter = |member: &Value| member["role"] == "leader" || member["role"] == "follower";
    until(&format!("the voters are {expected:?}"), || {
        let voters = cluster.members().into_iter().filter(is_voter);
        voters.map(|member| member["server"].clone()).eq(expected)
    });
}

/// The same command, but no file may grow beyond 100 blocks, which are 50 or 100 kB, depending on the shell.
fn with_small_disk(command: &Command) -> Command {
    let mut limited = Command::new("sh");
    limited.args(["-c", "trap '' XFSZ; ulimit -f 100; exec \"$@\"", "sh"]);
    limited.arg(command.get_program()).args(command.get_args());
    limited
}

/// Server 1 loses its disk, and comes back together with server 2, which has missed a task. They would be a majority.
#[test]
fn a_wiped_server_is_refused_and_replaced_and_nothing_is_lost() {
    let mut cluster = Cluster::deploy(&[]);
    let team = Team::start(&cluster);
    cluster.stop(2);
    team.progresses(&cluster);
    [0, 1].into_iter().for_each(|id| cluster.kill(id));
    cluster.wipe(1);
    [1, 2].into_iter().for_each(|id| cluster.start(id, FOUNDERS, FOUNDERS));
    let advice = cluster.ended(1).expect(2, "`althing-market members replace 1 NEW`");
    assert!(advice.contains("server 2 knew server 1 with another disk"), "{advice}");
    cluster.start(1, FOUNDERS, FOUNDERS);
    cluster.ended(1).expect(2, "members replace 1 NEW");
    cluster.eventually(&["status"], 1, "nothing is served: 1 of 3 voters answer, and 2 are needed");
    assert!(cluster.get(2, "/health").ends_with("503"));

    cluster.start(0, FOUNDERS, FOUNDERS);
    team.progresses(&cluster);
    cluster.eventually(&["status"], 0, "cannot lose another server");
    cluster.eventually(&["members", "replace", "1", "1"], 2, "A new server needs a new number");
    let advice = cluster.eventually(&["members", "replace", "1", "3"], 2, "althing-market serve --id 3");
    assert!(advice.contains("--cluster althing-market --founders 0,1,2 --peers 0=127."), "{advice}");
    cluster.certify(3);
    cluster.start(3, FOUNDERS, &[0, 2, 3]);
    cluster.change(&["replace", "1", "3"]);
    await_voters(&cluster, [0, 2, 3]);
    cluster.kill(0);
    team.progresses(&cluster);
    team.finish(&cluster, |_| true);
}

#[test]
fn servers_are_added_and_removed_and_monitoring_sees_it() {
    let mut cluster = Cluster::deploy(&[]);
    let team = Team::start(&cluster);
    cluster.eventually(&["status"], 0, "can lose 1 more");
    cluster.certify(3);
    cluster.start(3, FOUNDERS, &[0, 1, 2, 3]);
    until("it answers", || cluster.get(3, "/health").ends_with("503"));
    cluster.change(&["add", "3"]);
    cluster.wait_until_healthy(3);
    until("it counts four voters", || cluster.get(3, "/metrics").contains("\nalthing_voters 4\n"));

    let mut as_agent = cluster.command(&["members", "remove", "0"]);
    let token = cluster.token(&["eve"]);
    Printed::of(as_agent.env("ALTHING_MARKET_TOKEN", &token)).expect(2, "`eve` may not operate the cluster");
    Printed::of(cluster.command(&["backup", "b"]).env("ALTHING_MARKET_TOKEN", &token)).expect(2, "--manager");
    Printed::eventually(cluster.command(&["status"]).env("ALTHING_MARKET_TOKEN", &token), 0, "It serves");
    assert!(["/v1/members", "/v1/backup"].iter().all(|path| cluster.get(0, path).ends_with("401")));

    cluster.change(&["remove", "0"]);
    until("it is not healthy", || cluster.get(0, "/health").ends_with("503"));
    cluster.stop(0);
    await_voters(&cluster, [1, 2, 3]);
    team.progresses(&cluster);
    team.finish(&cluster, |_| true);
}

#[test]
fn a_full_disk_needs_a_restart_and_a_damaged_one_a_new_server() {
    let mut cluster = Cluster::deploy(&[]);
    let team = Team::start(&cluster);
    cluster.stop(2);
    let mut limited = with_small_disk(&cluster.serve(2, FOUNDERS, FOUNDERS));
    limited.current_dir(cluster.path(""));
    cluster.spawn(2, limited);
    fs::write(
        cluster.path("large.json"),
        json!({ "title": "large", "input": "x".repeat(150_000) }).to_string(),
    )
    .expect("there is room");
    until("it is posted", || cluster.run(&["post", "large.json"]).code == Some(0));
    cluster.ended(2).expect(2, ".journal: File too large");
    cluster.start(2, FOUNDERS, FOUNDERS);
    cluster.wait_until_healthy(2);

    cluster.stop(1);
    let file = cluster.path("data-1/disk-ids");
    let mut bytes = fs::read(&file).expect("it exists");
    *bytes.last_mut().expect("it is not empty") ^= 1;
    fs::write(&file, bytes).expect("there is room");
    cluster.start(1, FOUNDERS, FOUNDERS);
    cluster.ended(1).expect(2, "data-1/disk-ids is damaged at byte");
    cluster.certify(3);
    cluster.start(3, FOUNDERS, &[0, 2, 3]);
    cluster.change(&["replace", "1", "3"]);
    team.progresses(&cluster);
    team.finish(&cluster, |_| true);
}

/// The steps of an upgrade. Each server also gets a new certificate, and records what it does.
#[test]
fn servers_restart_one_at_a_time_and_pass_the_audit() {
    let mut cluster = Cluster::deploy(&["--record", "run"]);
    let team = Team::start(&cluster);
    for id in 0..3 {
        for extension in ["pem", "key"] {
            fs::remove_file(cluster.path(&format!("certificates/node-{id}.{extension}"))).expect("it exists");
        }
        cluster.certify(id);
        cluster.stop(id);
        team.progresses(&cluster);
        cluster.start(id, FOUNDERS, FOUNDERS);
        cluster.wait_until_healthy(id);
    }
    until("the tasks can be listed", || !tasks(&cluster).is_empty());
    team.finish(&cluster, |_| true);
    (0..3).for_each(|id| cluster.stop(id));

    let files = fs::read_dir(cluster.path("run")).expect("it was created");
    let files: Vec<_> = files.map(|file| file.expect("it can be read").path()).collect();
    let audit = || Printed::of(cluster.command(&["audit"]).args(&files));
    audit().expect(0, "servers 0,1,2, 6 starts");
    for file in &files {
        let text = fs::read_to_string(file).expect("it is text");
        fs::write(file, text.replace("{\"accepted\":{\"paid\":0}}", "{\"accepted\":{\"paid\":7}}"))
            .expect("there is room");
    }
    audit().expect(1, "violates");
}
