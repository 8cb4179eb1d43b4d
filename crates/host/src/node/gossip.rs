//! Tells the peers what this node knows about other nodes, and stores the addresses that it learns.

use std::collections::BTreeMap;
use std::time::Duration;

use althing::{NodeId, NodeSet};
use tokio::time::Instant;

use super::packet::{Packet, PacketOf};
use super::runnable::Runnable;
use crate::journal::storage::Storage;
use crate::journal::{self, Addresses, DiskIdFile};
use crate::network::{Directory, Network};

/// An unchanged directory is repeated this often. Its receiver may have had no use for it, because its connections were fine.
const REPEAT_INTERVAL: Duration = Duration::from_secs(5);

type Store = Box<dyn Fn(&Addresses) -> Result<(), journal::Error> + Send>;

pub(super) struct Gossip {
    /// The latest directory, and when each peer was sent it.
    directory: Directory,
    told: BTreeMap<NodeId, Instant>,
    /// The content of the file of addresses.
    stored: Addresses,
    store: Store,
}

impl Gossip {
    /// Connects to the addresses that earlier starts have stored.
    pub(super) fn start<T>(
        file: DiskIdFile<impl Storage>,
        network: &Network<T>,
    ) -> Result<Self, journal::Error> {
        let stored = file.read_addresses()?;
        network.recall_addresses(&stored);

        let store = Box::new(move |addresses: &Addresses| file.write_addresses(addresses));
        Ok(Self { directory: Directory::default(), told: BTreeMap::new(), stored, store })
    }

    /// Stores and sends whatever has changed.
    pub(super) fn update<M: Runnable>(&mut self, members: NodeSet, network: &Network<PacketOf<M>>) {
        let learnt = network.learnt_addresses(members);
        if learnt != self.stored {
            match (self.store)(&learnt) {
                Ok(()) => self.stored = learnt,
                Err(error) => return network.fail(error),
            }
        }

        let directory = network.directory(members);
        if directory != self.directory {
            self.directory = directory;
            self.told.clear();
        }

        self.told.retain(|_, time| time.elapsed() < REPEAT_INTERVAL);
        for peer in network.connected() {
            self.told.entry(peer).or_insert_with(|| {
                let _ = network.send(peer, &Packet::Directory(self.directory.clone())); // It is repeated anyway.
                Instant::now()
            });
        }
    }

    /// Messages to this peer were lost, perhaps the directory among them.
    pub(super) fn lose_peer(&mut self, peer: NodeId) {
        self.told.remove(&peer);
    }
}
