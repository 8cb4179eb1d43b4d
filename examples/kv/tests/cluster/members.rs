//! The members of a cluster change while it serves.

use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::servers::{Cluster, LIMIT};
use crate::{assert_nothing_is_lost, count_while};

/// Repeats a change for as long as it is under way.
fn change(cluster: &Cluster, server: usize, change: &str) -> String {
    let started = Instant::now();
    loop {
        let reply = cluster.ask(server, &format!("MEMBERS {change}"));
        assert!(started.elapsed() < LIMIT, "{reply}");
        if !reply.starts_with("-TRYAGAIN") {
            return reply;
        }
    }
}

/// Waits until a server has connected to another one.
fn wait_for(cluster: &Cluster, server: usize, peer: usize) {
    let started = Instant::now();
    while !cluster.ask(server, "MEMBERS").contains(&format!("\"server\":{peer},")) {
        assert!(started.elapsed() < LIMIT, "server {peer} does not come");
        sleep(Duration::from_millis(10));
    }
}

/// Server 3 is added, although it is killed halfway, server 4 replaces a server that is down, and the leader is removed.
#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn servers_come_and_go_under_load() {
    let mut cluster = Cluster::new(5, "1s");
    let leader = cluster.leader();
    let (gone, stays) = ((leader + 1) % 3, (leader + 2) % 3);
    let ports = [leader, gone, stays].map(|id| cluster.ports[id].0);
    let counts = count_while(&ports, || {
        let refused = change(&cluster, stays, "ADD 3");
        assert!(
            refused.contains("cannot reach server 3. Start it, and then repeat this: kv --id 3"),
            "{refused}"
        );

        cluster.start(3);
        wait_for(&cluster, leader, 3);
        cluster.signal(3, "STOP");
        let waits = cluster.ask(stays, "MEMBERS ADD 3");
        assert!(waits.starts_with("-TRYAGAIN server 3 has 0 of"), "{waits}");
        cluster.kill(3);
        let refused = change(&cluster, stays, "ADD 3");
        assert!(refused.contains("It has no vote yet, so the others go on without it."), "{refused}");
        cluster.start(3);
        wait_for(&cluster, leader, 3);
        assert_eq!(change(&cluster, stays, "ADD 3"), "+Server 3 is a member, and has a vote.");

        cluster.kill(gone);
        cluster.start(4);
        wait_for(&cluster, leader, 4);
        let replaced = change(&cluster, stays, &format!("REPLACE {gone} 4"));
        assert!(replaced.starts_with("+Server 4 is a member"), "{replaced}");

        assert_eq!(cluster.leader(), leader, "so far, clients have noticed nothing");
        let removed = change(&cluster, stays, &format!("REMOVE {leader}"));
        assert!(removed.starts_with(&format!("+Server {leader} is not a member: stop it")), "{removed}");
        cluster.kill(leader);
    });
    for (port, count) in counts.values().filter(|(port, _)| *port == cluster.ports[stays].0) {
        assert!(count.errors.is_empty(), "{port}: {:?}", count.errors);
    }
    // Three are left. One more can be lost, but not two.
    cluster.kill(stays);
    cluster.leader();
    assert_nothing_is_lost(&cluster, 3, &counts);
    let refused = change(&cluster, 3, "REMOVE 4");
    assert!(refused.contains("could stop the cluster: afterwards, only 1 of 2 voters"), "{refused}");
    let removed = change(&cluster, 3, &format!("REMOVE {stays}"));
    assert!(removed.starts_with('+'), "{removed}");
    assert!(change(&cluster, 4, "REMOVE 3").starts_with('+'));
    cluster.kill(3);
    assert_nothing_is_lost(&cluster, 4, &counts);
    assert!(change(&cluster, 4, "REMOVE 4").contains("server 4 is the only one that has a vote"));
}

/// With a fourth server, two would no longer be a majority if it died at once.
#[test]
fn a_new_server_must_not_be_needed_at_once() {
    let mut cluster = Cluster::new(4, "300ms");
    let leader = cluster.leader();
    let gone = (leader + 1) % 3;
    cluster.kill(gone);
    cluster.start(3);
    wait_for(&cluster, leader, 3);
    let refused = change(&cluster, leader, "ADD 3");
    assert!(refused.contains("only 2 of 4 voters would surely be up"), "{refused}");
    let replaced = change(&cluster, leader, &format!("REPLACE {gone} 3"));
    assert!(replaced.starts_with("+Server 3 is a member"), "{replaced}");
}

/// These types are re-exported from the host, which `cargo-semver-checks` cannot see.
#[test]
fn the_released_types_for_members_keep_their_paths_and_fields() {
    use kv::members::{Member, Role, State};
    use kv::operations::Members;

    let (program, address, connected) = ("kv".into(), None, vec![1]);
    let state = State {
        leader: None,
        term: 1,
        commit: 2,
        behind: 3,
        up_seconds: 4,
        led_seconds: 5,
        connected,
        program,
        address,
    };
    let line = serde_json::to_string(&Member { server: 0, role: Role::Stranger, state: Some(state) });
    assert!(
        line.expect("it is plain data")
            .starts_with(r#"{"server":0,"role":"stranger","leader":null,"term":1,"#)
    );
    let _: fn(Role) = |(Role::Leader | Role::Follower | Role::Learner | Role::Stranger)| {};
    let _: fn(Members) -> kv::operations::Access = |members| match members {
        Members::Add { new: _, access } | Members::Remove { old: _, access } => access,
        Members::Replace { old: _, new: _, access } => access,
    };
}
