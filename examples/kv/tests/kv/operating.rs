//! Monitoring, backups and restarts.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;

use althing_test_support::{is_large, sized};

use crate::counting::count_without_errors;
use crate::process::{ask_until, eventually};
use crate::servers::{Client, Cluster};
use crate::simulated;

/// More than `kv restore` sends at once.
const KEYS: usize = 500;

fn get(cluster: &Cluster, id: usize, path: &str) -> String {
    let mut stream = TcpStream::connect(cluster.ports[id].http.address).expect("the server is up");
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).expect("it listens");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("it answers");
    answer
}

fn value(metrics: &str, name: &str) -> f64 {
    let line = metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    line.unwrap_or_else(|| panic!("{name} is missing: {metrics}")).parse().expect("it is a number")
}

/// Waits until a server has every write that was acknowledged.
fn wait_until_healthy(cluster: &Cluster, id: usize) {
    ask_until(|| get(cluster, id, "/health"), |answer| answer.starts_with("HTTP/1.1 200"));
}

#[test]
fn monitoring_sees_whether_a_server_can_serve() {
    let mut cluster = Cluster::new(3);
    cluster.insist(0, "SET a 1");
    let (leader, metrics) = eventually(|| {
        let leader = cluster.leader();
        wait_until_healthy(&cluster, leader);
        let metrics = get(&cluster, leader, "/metrics");
        if value(&metrics, "althing_is_leader") == 1.0 { Ok((leader, metrics)) } else { Err(metrics) }
    });
    assert_eq!(["althing_voters", "althing_has_leader"].map(|name| value(&metrics, name)), [3.0, 1.0]);
    assert!(value(&metrics, "althing_sync_seconds_count") > 0.0);

    (0..3).filter(|id| *id != leader).for_each(|id| cluster.kill(id));
    assert!(get(&cluster, leader, "/health").starts_with("HTTP/1.1 503"));
}

/// Two of three servers are gone for good. The third one still has everything that it knows to be committed.
#[test]
fn what_is_left_of_a_cluster_moves_to_a_new_one() {
    let (mut old, new) = (Cluster::new(3), Cluster::new(3));
    let last = old.leader();
    let value = |number: usize| "x".repeat(sized(1 + number % 10, number * 10));
    let writes: String = (1..=KEYS).map(|number| format!("SET key{number} {}\n", value(number))).collect();
    eventually(|| {
        let replies = Client::connect_when_up(old.address(last)).ask_all(&writes).expect("it answers");
        replies.into_iter().find(|reply| reply != "+OK").map_or(Ok(()), Err)
    });
    wait_until_healthy(&old, last);
    (0..3).filter(|id| *id != last).for_each(|id| old.kill(id));

    let file = old.folder.path("backup");
    // After a restart, a server doesn't know what is committed.
    old.kill(last);
    old.start(last);
    // The server looks for a leader for five seconds.
    if is_large() {
        let (is_saved, text) = old.operate(last, &["backup", &file]);
        assert!(!is_saved && text.contains("no leader"), "{text}");
    }
    let (is_saved, text) = old.operate(last, &["backup", "--rescue", &file]);
    assert!(is_saved, "{text}");
    assert!(!old.operate(last, &["backup", "--rescue", &file]).0, "it never overwrites a file");
    new.insist(0, "SET key7 new");
    assert_eq!(restore(&new, &file), "Restored 499 keys. 1 existed, and were left as they are.\n");
    assert_eq!(new.insist(1, "GET key499"), value(499));
    assert_eq!(new.insist(1, "GET key7"), "new");

    // A file that was cut anywhere changes nothing.
    let bytes = fs::read(&file).expect("it was written");
    new.insist(0, "DEL key1");
    for end in [bytes.len() - 1, bytes.len() - 40, bytes.len() / 2, 10] {
        fs::write(&file, &bytes[..end]).expect("there is room");
        let (is_restored, text) = new.operate(0, &["restore", &file]);
        assert!(!is_restored && text.contains("damaged") | text.contains("incomplete"), "{text}");
    }
    fs::write(&file, [&bytes[..], &bytes].concat()).expect("there is room");
    assert!(new.operate(0, &["restore", &file]).1.contains("is not a backup"));
    assert_eq!(new.insist(0, "GET key1"), "$-1");
}

/// Returns what `kv restore` prints. If an election interrupts it, removes the restored keys and begins again.
fn restore(cluster: &Cluster, file: &str) -> String {
    eventually(|| {
        let (is_restored, text) = cluster.operate(0, &["restore", file]);
        if is_restored {
            return Ok(text);
        }
        assert!(text.contains("UNAVAILABLE"), "{text}");
        let keys: String = (1..=KEYS).filter(|key| *key != 7).map(|key| format!(" key{key}")).collect();
        cluster.insist(0, &format!("DEL{keys}"));
        Err(text)
    })
}

#[tokio::test(start_paused = true)]
async fn a_server_without_a_majority_refuses_reads_and_ordinary_backups() {
    let mut cluster = simulated::Cluster::founded().await;
    assert_eq!(cluster.ask(0, "SET a 1").await, "+OK");
    for id in 0..3 {
        cluster.kill(id).await;
    }
    cluster.start(0).await;
    let (read, backup) = tokio::join!(cluster.ask(0, "GET a"), cluster.ask(0, "BACKUP"));
    assert!(read.starts_with("-UNAVAILABLE"), "{read}");
    assert!(backup.starts_with("-UNAVAILABLE") && backup.contains("no leader"), "{backup}");
    assert!(cluster.ask(0, "BACKUP RESCUE").await.ends_with("SET\r\n$1\r\na\r\n$1\r\n1"));
}

/// Each server is told to stop, and started again, while clients of the others ask.
#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn a_cluster_is_restarted_one_server_at_a_time() {
    let mut cluster = Cluster::new(3);
    let restart = |cluster: &mut Cluster, id| {
        cluster.terminate(id);
        cluster.start(id);
        cluster.operate_until_done(id, &["status"]);
    };
    for id in 0..3 {
        count_without_errors(&mut cluster, |_| id, restart, |_, _| {});
    }
}
