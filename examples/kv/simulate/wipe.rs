//! Servers lose their disks, come back under their old numbers, and are replaced in the end.

use std::time::Duration;

use althing_host::journal::storage::Storage;
use anyhow::{Context, Result, ensure};
use fastrand::Rng;
use tokio::time::sleep;

use crate::cluster::Cluster;

const DISK_IDS: &str = "disk-ids";
/// The operator asks servers at random, and each one that knows no leader takes two seconds.
const PERSISTENCE: Duration = Duration::from_secs(120);

/// Which of the other servers lose their disk ids, as if they had never met the wiped ones.
#[derive(Clone, Copy, PartialEq)]
#[cfg_attr(not(test), expect(dead_code, reason = "only tests let servers forget"))]
pub enum Forgetful {
    Nobody,
    /// Those that have missed writes.
    Laggards,
    /// Then nobody can notice a wiped disk.
    Everybody,
}

/// Wipes a minority of the founders, and returns them. Most of the time, they first try to form a majority with servers that
/// have missed writes.
pub async fn wipe_disks(cluster: &Cluster, forgetful: Forgetful, random: &mut Rng) -> Result<Vec<usize>> {
    until_all_have_met(cluster).await;
    let mut servers: Vec<_> = (0..cluster.len()).collect();
    random.shuffle(&mut servers);
    let minority = servers.len() / 2;
    let (behind, others) = servers.split_at(if random.u8(..4) > 0 { minority } else { 0 });
    let (wiped, intact) = others.split_at(random.usize(1..=minority));
    for server in behind {
        cluster.kill(*server).await;
    }
    sleep(Duration::from_millis(random.u64(100..1_000))).await;
    for server in if behind.is_empty() { wiped } else { others } {
        cluster.kill(*server).await;
    }
    for server in wiped {
        // An operator may remove only the journal's own files.
        let keeps_ids = random.bool();
        remove(cluster, *server, |name| name != DISK_IDS || !keeps_ids)?;
    }
    let without_ids = match forgetful {
        Forgetful::Nobody => Vec::new(),
        Forgetful::Laggards => behind.to_vec(),
        Forgetful::Everybody => [behind, intact].concat(),
    };
    for server in without_ids {
        remove(cluster, server, |name| name == DISK_IDS)?;
    }
    for group in [[wiped, behind].concat(), intact.to_vec()] {
        for server in group {
            cluster.start(server).await?;
        }
        sleep(Duration::from_millis(random.u64(1_000..2_000))).await;
    }
    for server in wiped.iter().filter(|_| forgetful == Forgetful::Nobody) {
        let node = cluster.node(*server).context("it was started")?;
        ensure!(node.status().await.is_err(), "server {server} has lost its disk, but goes on");
        cluster.change_members(true, Some(*server), PERSISTENCE, random).await?;
        ensure!(cluster.is_removed(*server), "server {server} has lost its disk, and cannot be replaced");
    }
    Ok(wiped.to_vec())
}

/// A lost disk is only noticed by peers that knew it.
async fn until_all_have_met(cluster: &Cluster) {
    for node in (0..cluster.len()).filter_map(|server| cluster.node(server)) {
        while node.status().await.is_ok_and(|status| usize::from(status.connected.len()) + 1 < cluster.len())
        {
            sleep(Duration::from_millis(10)).await;
        }
    }
}

fn remove(cluster: &Cluster, server: usize, is_meant: impl Fn(&str) -> bool) -> Result<()> {
    let disk = cluster.disk(server);
    disk.list()?.iter().filter(|name| is_meant(name)).try_for_each(|name| disk.remove(name))?;
    Ok(disk.sync()?)
}
