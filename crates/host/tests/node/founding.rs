//! A server with an empty folder founds a cluster only when it has met all its peers.

use std::time::Duration;

use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::Wires;
use althing_host::node::AskError;
use tokio::time::sleep;

use super::Counter;
use super::simulated::{ELECTION_TIMEOUT, start_among};
use crate::support::Log;

#[tokio::test(start_paused = true)]
async fn no_majority_of_empty_folders_begins_without_the_last_founder() {
    for size in 2..=5 {
        let (log, _guard) = Log::start();
        let wires = Wires::new(1);
        let mut servers = Vec::new();
        for id in 0..size - 1 {
            servers.push(start_among::<Counter>(size, id, Disk::default(), &wires).await.0);
        }
        assert_eq!(servers[0].ask(1).await, Err(AskError::NoLeader));
        assert!(log.text().contains(&format!("It awaits: {} ", size - 1)), "{}", log.text());

        // From the first election on, a majority is enough.
        let (last, running) = start_among::<Counter>(size, size - 1, Disk::default(), &wires).await;
        assert_eq!(last.ask(1).await, Ok(1));
        running.abort();
        sleep(Duration::from_secs(1)).await;
        assert_eq!(servers[0].ask(1).await.is_ok(), size > 2);
    }
}

/// Server 2 has never run, so only server 0 can tell that server 1 had another folder.
#[tokio::test(start_paused = true)]
async fn a_lost_disk_elects_nobody_while_the_peer_that_knew_it_is_down() {
    let wires = Wires::new(1);
    let disk = Disk::default();
    let (first, _) = start_among::<Counter>(2, 0, disk.clone(), &wires).await;
    let (second, _) = start_among::<Counter>(2, 1, Disk::default(), &wires).await;
    assert_eq!(first.ask(7).await, Ok(7));
    for server in [first, second] {
        server.shutdown().await.expect("the disk works");
    }

    let (wiped, _) = start_among::<Counter>(3, 1, Disk::default(), &wires).await;
    let _never_run = start_among::<Counter>(3, 2, Disk::default(), &wires).await;
    assert_eq!(wiped.ask(1).await, Err(AskError::NoLeader));

    let _back = start_among::<Counter>(3, 0, disk, &wires).await;
    let error = wiped.ended().await.expect_err("server 0 refuses it");
    assert!(error.to_string().contains("with another disk"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn founders_that_have_met_need_not_meet_again_after_a_restart() {
    let wires = Wires::new(1);
    let disks = [(); 3].map(|()| Disk::default());
    let start = async |id: u8| start_among::<Counter>(3, id, disks[usize::from(id)].clone(), &wires).await.0;

    // No pair is up for long enough to hold an election.
    for pair in [[0, 1], [0, 2], [1, 2]] {
        let servers = [start(pair[0]).await, start(pair[1]).await];
        sleep(ELECTION_TIMEOUT / 2).await;
        for server in servers {
            assert_eq!(server.status().await.expect("it is up").machine.term, 0);
            server.shutdown().await.expect("the disk works");
        }
    }

    let servers = [start(0).await, start(1).await];
    assert_eq!(servers[0].ask(1).await, Ok(1));
}
