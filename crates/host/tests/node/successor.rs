//! A leader leaves shortly after a follower was killed. Time, disks and wires are simulated.

use std::time::Duration;

use althing::hosted::Change;
use althing::replicated::Replicated;
use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::Wires;
use althing_host::node::Node;
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tokio::time::{Instant, sleep};

use super::Counter;
use super::simulated::{ELECTION_TIMEOUT, start_among};

type Replica = Node<Replicated<Counter>>;

const SIZE: u8 = 5;

/// In about one case of 40, the leader handles the dead follower's last answer after it has lost the connection.
#[tokio::test(start_paused = true)]
async fn a_leader_that_stops_hands_over_to_a_living_server() {
    for seed in 0..sized(100, 1_000) {
        let (leader, follower, _others) = with_dead_follower(seed).await;
        let stop = async { leader.shutdown().await.expect("nothing has failed") };
        tokio::join!(stop, assert_quick_takeover(&follower, &leader, seed));
    }
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_is_removed_hands_over_to_a_living_server() {
    for seed in 0..sized(30, 1_000) {
        let (leader, follower, _others) = with_dead_follower(seed).await;
        let change = Change { add: None, remove: Some(leader.id()) };
        let (removed, ()) =
            tokio::join!(follower.change_members(change), assert_quick_takeover(&follower, &leader, seed));
        assert_eq!(removed, Ok(()), "seed {seed}");
    }
}

/// Returns the leader, a follower and the other living servers, as soon as the leader has lost its connection to the
/// follower with the highest number. That one wins all ties between successors.
async fn with_dead_follower(seed: u64) -> (Replica, Replica, Vec<Replica>) {
    let wires = Wires::new(seed);
    let mut servers = Vec::new();
    for id in 0..SIZE {
        servers.push(start_among::<Counter>(SIZE, id, Disk::default(), &wires).await);
    }
    servers[0].0.ask(1).await.expect("a leader is elected");
    let status = servers[0].0.status().await.expect("the node is up");
    let (leader, _) = servers.remove(status.machine.leader.expect("it has answered").index());

    // The death falls anywhere between two heartbeats, and between two checks of the quorum.
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    sleep(random.random_range(ELECTION_TIMEOUT..2 * ELECTION_TIMEOUT)).await;
    let (dead, task) = servers.pop().expect("there are followers");
    task.abort();
    while leader.status().await.expect("the node is up").connected.contains(dead.id()) {
        sleep(Duration::from_millis(1)).await;
    }

    let (follower, _) = servers.remove(0);
    (leader, follower, servers.into_iter().map(|(server, _)| server).collect())
}

/// A transfer to a dead server would take a whole election timeout to fail.
async fn assert_quick_takeover(follower: &Replica, old: &Replica, seed: u64) {
    let began = Instant::now();
    let mut changes = follower.leadership();
    while changes.next().await.expect("the node is up").leader.is_none_or(|leader| leader == old.id()) {}
    assert!(began.elapsed() < ELECTION_TIMEOUT, "seed {seed}: it took {:?}", began.elapsed());
}
