//! A server that has lost its disk.

use std::fs;

use althing_test_support::is_large;

use crate::process::ask_until;
use crate::servers::Cluster;

/// Server 1 loses its disk, and comes back together with server 2, which has missed a write. They would be a majority.
#[test]
fn a_wiped_server_is_refused_and_nothing_is_lost() {
    let mut cluster = Cluster::with_election_timeout(4, "200ms");
    ask_until(|| cluster.ask(2, "MEMBERS"), |members| members.contains("\"connected\":[0,1]"));
    // The cluster is founded only when each server has met the others. A server that knows a leader has done so.
    for id in 0..3 {
        ask_until(|| cluster.ask(id, "INFO"), |info| !info.contains("leader:none"));
    }
    cluster.kill(2);
    assert_eq!(cluster.insist(0, "SET a 1"), "+OK");
    [0, 1].into_iter().for_each(|id| cluster.kill(id));
    fs::remove_dir_all(cluster.folder.path("1")).expect("it exists");
    cluster.start(2);
    let refusal = cluster.fail_to_start(1);
    assert!(refusal.contains("server 2 knew server 1 with another disk"), "{refusal}");
    assert!(refusal.contains("`kv members replace 1 NEW`"), "{refusal}");
    assert!(cluster.ask(2, "INFO").contains("leader:none"));
    // The server looks for a leader for five seconds.
    if is_large() {
        assert!(cluster.ask(2, "GET a").starts_with("-UNAVAILABLE"));
    }

    cluster.start(0);
    cluster.start(3);
    cluster.leader();
    cluster.operate_until_done(0, &["members", "replace", "1", "3"]);
    cluster.kill(0);
    assert_eq!(cluster.insist(3, "GET a"), "1");
}
