//! What is on the disks in the end.

use std::path::Path;
use std::time::Duration;

use althing::raft::{self, Membership};
use althing::replicated::{self, Disk, Replicated};
use althing::task_market::server::{Options, State, VERSION};
use althing::task_market::{Config, TaskList, TaskServer};
use althing::{Machine, NodeId, NodeSet, Outbox};
use althing_host::journal::storage::Folder;
use althing_host::journal::{Journal, Migrations};
use althing_torture::cluster::Cluster;
use anyhow::{Context, Result};

/// Reads the lists of all servers from their disks. They must not run. `None` if some of them still lack something.
pub(crate) fn lists(cluster: &Cluster) -> Result<Option<Vec<TaskList>>> {
    let read = |server| read(&cluster.data(server), server, cluster.servers().len());
    let read: Vec<_> = cluster.servers().map(read).collect::<Result<_>>()?;
    let entries = read[0].0;
    let is_complete = read.iter().all(|(other, _)| *other == entries);
    Ok(is_complete.then(|| read.into_iter().map(|(_, list)| list).collect()))
}

/// The number of entries in the log of a server, and the list that they lead to.
fn read(folder: &Path, server: usize, servers: usize) -> Result<(u64, TaskList)> {
    let id = NodeId::new(server as u8)?;
    let founders = NodeSet::first(servers as u8);
    let numbers: Vec<_> = founders.iter().map(|id| id.get().to_string()).collect();
    let owner = format!("althing-market on servers {}, {id}", numbers.join(","));
    let migrations = Migrations::<Disk<State>>::new().extend(1, |_| false); // Nothing is written.
    let disk = Journal::open_migrating(Folder::open(folder)?, &owner, VERSION, migrations)?.state;
    let members = Membership::new(founders, NodeSet::EMPTY)?;
    let options = Options::new(Config::default(), Duration::ZERO);
    let config = replicated::Config::new(raft::Config::new(id, members), options);
    let replica = Replicated::<TaskServer>::restart(config, disk, &mut Outbox::new());
    let state = replica.latest().context("the log begins after the state ends")?;
    Ok((replica.raft().log().last().index.get(), state.list().clone()))
}
