//! A server that has lost its disk.

use std::fs;
use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::servers::{Cluster, LIMIT};

/// Server 1 loses its disk, and comes back together with server 2, which has missed a write. They would be a majority.
#[test]
fn a_wiped_server_is_refused_and_nothing_is_lost() {
    let mut cluster = Cluster::new(4, "100ms");
    let started = Instant::now();
    while !cluster.ask(2, "MEMBERS").contains("\"connected\":[0,1]") {
        assert!(started.elapsed() < LIMIT, "server 2 never meets the others");
        sleep(Duration::from_millis(10));
    }
    cluster.kill(2);
    cluster.leader();
    assert_eq!(cluster.ask(0, "SET a 1"), "+OK");
    [0, 1].into_iter().for_each(|id| cluster.kill(id));
    fs::remove_dir_all(cluster.file("1")).expect("it exists");
    cluster.start(2);
    let refusal = cluster.fail_to_start(1);
    assert!(refusal.contains("server 2 knew server 1 with another disk"), "{refusal}");
    assert!(refusal.contains("`kv members replace 1 NEW`"), "{refusal}");
    assert!(cluster.ask(2, "GET a").starts_with("-UNAVAILABLE"));

    cluster.start(0);
    cluster.start(3);
    cluster.leader();
    while !cluster.operate(0, &["members", "replace", "1", "3"]).0 {
        assert!(started.elapsed() < 2 * LIMIT, "server 1 is never replaced");
    }
    cluster.kill(0);
    cluster.leader();
    assert_eq!(cluster.ask(3, "GET a"), "1");
}
