//! A leader and its likely successor leave at about the same time. Time, disks and wires are simulated.

use std::time::Duration;

use althing::replicated::Replicated;
use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::Wires;
use althing_host::node::Node;
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep};

use super::Counter;
use super::simulated::{ELECTION_TIMEOUT, address, start_among};

type Replica = Node<Replicated<Counter>>;

const SIZE: u8 = 5;

#[derive(Clone, Copy, Debug)]
enum Departure {
    /// Only the leader leaves, as after `kill -9`. The others are compared with this.
    LeaderKilled,
    /// Both are told to stop, a few round trips apart.
    BothStop,
    /// The leader is told to stop just as the follower falls silent. Its connections stay open.
    FollowerSilent,
}

/// Returns the longest time for which a client of a remaining server gets no answer.
async fn outage(seed: u64, departure: Departure) -> Duration {
    let wires = Wires::new(seed);
    let mut servers = Vec::new();
    for id in 0..SIZE {
        servers.push(start_among::<Counter>(SIZE, id, Disk::default(), &wires).await);
    }
    servers[0].0.ask(1).await.expect("a leader is elected");
    let status = servers[0].0.status().await.expect("the node is up");
    let (leader, task) = servers.remove(status.machine.leader.expect("it has answered").index());
    // The highest number wins all ties between successors.
    let (follower, _) = servers.pop().expect("there are followers");

    // A follower that waits for an answer stops later, so it may still stand for election.
    let mut clients = JoinSet::new();
    if seed % 2 == 1 {
        let follower = follower.clone();
        clients.spawn(async move { while follower.ask(1).await.is_ok() {} });
    }

    let departures = tokio::spawn(depart(seed, departure, (leader, task), follower.clone(), wires));
    let mut longest = Duration::ZERO;
    let mut answered = Instant::now();
    loop {
        let is_last = departures.is_finished();
        if servers[0].0.ask(1).await.is_ok() {
            longest = longest.max(answered.elapsed());
            answered = Instant::now();
            if is_last {
                departures.await.expect("nothing has failed");
                return longest;
            }
        }
        sleep(ELECTION_TIMEOUT / 10).await;
    }
}

async fn depart(
    seed: u64,
    departure: Departure,
    (leader, task): (Replica, JoinHandle<()>),
    follower: Replica,
    wires: Wires,
) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    sleep(random.random_range(ELECTION_TIMEOUT / 2..ELECTION_TIMEOUT)).await;
    let mut stop = |server: Replica| {
        let delay = random.random_range(Duration::ZERO..ELECTION_TIMEOUT / 10);
        async move {
            sleep(delay).await;
            server.shutdown().await.expect("nothing has failed");
        }
    };

    match departure {
        Departure::LeaderKilled => task.abort(),
        Departure::BothStop => {
            tokio::join!(biased; stop(leader), stop(follower));
        }
        Departure::FollowerSilent => {
            let silent = address(follower.id().get() as u8).ip();
            for other in (0..SIZE).map(|id| address(id).ip()) {
                wires.cut(silent, other);
                wires.cut(other, silent);
            }
            leader.shutdown().await.expect("nothing has failed");
        }
    }
}

/// The outages of many runs, the shortest first.
async fn outages(departure: Departure) -> Vec<Duration> {
    let mut outages = Vec::new();
    for seed in 0..sized(12, 300) {
        outages.push(outage(seed, departure).await);
    }
    outages.sort();
    outages
}

#[tokio::test(start_paused = true)]
async fn a_leader_whose_successor_leaves_too_costs_no_more_than_a_kill() {
    let killed = outages(Departure::LeaderKilled).await;
    for departure in [Departure::BothStop, Departure::FollowerSilent] {
        let stopped = outages(departure).await;
        let report = format!("{departure:?}: {stopped:?}\nafter a kill: {killed:?}");
        assert!(stopped.iter().sum::<Duration>() <= killed.iter().sum::<Duration>(), "{report}");

        // Election timeouts are random, so the longest outages of two samples can differ by their range.
        let limit = killed.last().map(|longest| *longest + ELECTION_TIMEOUT);
        assert!(stopped.last().copied() <= limit, "{report}");
    }
}
