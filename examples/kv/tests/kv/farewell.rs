//! A leader that is told to stop hands over first.

use std::time::Duration;

use althing_test_support::sized;

use crate::counting::{count_without_errors, let_clients_count};
use crate::servers::Cluster;
use crate::simulated;

/// Also compares the longest waits of clients while nothing happens, and while the leader of their servers stops. A heartbeat
/// of the leader takes 30 ms. Only a large run has enough rounds and requests for that.
#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn clients_of_other_servers_get_no_error_when_the_leader_stops() {
    let mut cluster = Cluster::new(3);
    let mut longest = [Vec::new(), Vec::new()];
    for round in 0..sized(2, 14) {
        let stops = round % 2 == 1;
        let happen = |cluster: &mut Cluster, leader| {
            let_clients_count();
            if stops {
                cluster.terminate(leader);
            }
        };
        let restore = |cluster: &mut Cluster, leader| {
            if stops {
                cluster.start(leader);
                cluster.insist(leader, "GET a"); // It follows the new leader.
            }
        };
        let counts = count_without_errors(&mut cluster, Cluster::leader, happen, restore);
        let waits = counts.iter().map(|count| count.longest);
        longest[usize::from(stops)].push(waits.max().expect("there are clients"));
    }
    longest.iter_mut().for_each(|waits| waits.sort());
    let [calm, stopping] = longest.each_ref().map(|waits| waits[waits.len() / 2]);
    println!("the longest wait is {calm:?}, and {stopping:?} when the leader stops (medians)");
}

/// Nothing stalls here, so nothing excuses an error. Without a handover, clients would wait for an election timeout.
#[tokio::test(start_paused = true)]
async fn clients_wait_for_no_election_when_the_leader_stops() {
    let mut cluster = simulated::Cluster::founded().await;
    for _ in 0..2 {
        let leader = cluster.leader().await;
        let clients = [1, 2].map(|more| cluster.count((leader + more) % 3, Duration::ZERO));
        tokio::time::sleep(Duration::from_millis(50)).await;
        cluster.shutdown(leader).await;
        for client in clients {
            let longest = client.stop().await.longest;
            assert!(longest < simulated::ELECTION_TIMEOUT / 2, "{longest:?}");
        }
        cluster.start(leader).await;
        assert_eq!(cluster.ask(leader, "GET a").await, "$-1");
    }
}
