//! Monitoring, backups and restarts.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::servers::{Client, Cluster, LIMIT};

fn get(port: u16, path: &str) -> String {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).expect("the server is up");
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

#[test]
fn monitoring_sees_whether_a_server_can_serve() {
    let mut cluster = Cluster::new(3, "100ms");
    let leader = cluster.leader();
    cluster.ask(leader, "SET a 1");
    assert!(get(cluster.http[leader], "/health").starts_with("HTTP/1.1 200"));
    let metrics = get(cluster.http[leader], "/metrics");
    let values = ["althing_is_leader", "althing_voters", "althing_has_leader"];
    assert_eq!(values.map(|name| value(&metrics, name)), [1.0, 3.0, 1.0]);
    assert!(value(&metrics, "althing_sync_seconds_count") > 0.0);

    (0..3).filter(|id| *id != leader).for_each(|id| cluster.kill(id));
    assert!(get(cluster.http[leader], "/health").starts_with("HTTP/1.1 503"));
}

/// Two of three servers are gone for good. The third one still has everything that it knows to be committed.
#[test]
fn what_is_left_of_a_cluster_moves_to_a_new_one() {
    let (mut old, new) = (Cluster::new(3, "100ms"), Cluster::new(3, "100ms"));
    let last = old.leader();
    let mut client = Client::connect(old.ports[last].0).expect("it is up");
    for number in 1..=500 {
        client.ask(&format!("SET key{number} {}", "x".repeat(number * 10))).expect("it answers");
    }
    (0..3).filter(|id| *id != last).for_each(|id| old.kill(id));

    let file = old.file("backup");
    // After a restart, a server doesn't know what is committed.
    old.kill(last);
    old.start(last);
    old.ask(last, "PING");
    let (is_saved, text) = old.operate(last, &["backup", &file]);
    assert!(!is_saved && text.contains("no leader"), "{text}");
    let (is_saved, text) = old.operate(last, &["backup", "--rescue", &file]);
    assert!(is_saved, "{text}");
    assert!(!old.operate(last, &["backup", "--rescue", &file]).0, "it never overwrites a file");
    new.leader();
    new.ask(0, "SET key7 new");
    let restore = || new.operate(0, &["restore", &file]);
    assert_eq!(restore(), (true, "Restored 499 keys. 1 existed, and were left as they are.\n".to_string()));
    assert_eq!(new.ask(1, "GET key499"), "x".repeat(4990));
    assert_eq!(new.ask(1, "GET key7"), "new");

    // A file that was cut anywhere changes nothing.
    let bytes = fs::read(&file).expect("it was written");
    new.ask(0, "DEL key1");
    for end in [bytes.len() - 1, bytes.len() - 40, bytes.len() / 2, 10] {
        fs::write(&file, &bytes[..end]).expect("there is room");
        let (is_restored, text) = restore();
        assert!(!is_restored && text.contains("damaged") | text.contains("incomplete"), "{text}");
    }
    fs::write(&file, [&bytes[..], &bytes].concat()).expect("there is room");
    assert!(restore().1.contains("is not a backup"));
    assert_eq!(new.ask(0, "GET key1"), "$-1");
}

/// Each server is told to stop, and started again, while clients of the others ask.
#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn a_cluster_is_restarted_one_server_at_a_time() {
    let mut cluster = Cluster::new(3, "300ms");
    cluster.leader();
    for id in 0..3 {
        let others = [1, 2].map(|more| cluster.ports[(id + more) % 3].0);
        let counts = crate::count_while(&others, || {
            cluster.signal(id, "TERM");
            cluster.wait(id);
            cluster.start(id);
            let started = Instant::now();
            while !cluster.operate(id, &["status"]).0 {
                assert!(started.elapsed() < LIMIT, "server {id} does not come back");
                sleep(Duration::from_millis(20));
            }
        });
        for (_, count) in counts.values() {
            assert!(count.errors.is_empty() && count.latest > 0, "{count:?}");
        }
    }
}
