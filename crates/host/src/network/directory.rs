//! What nodes tell each other about third nodes: their addresses and their disks.

use std::collections::BTreeMap;
use std::sync::Arc;

use althing::{NodeId, NodeSet};
use serde::{Deserialize, Serialize};

use super::dial::Peer;
use super::disks::Disks;
use super::{Admission, Network};
use crate::journal::{self, Addresses};

/// A host name has at most 253 bytes.
const MAX_ADDRESS_BYTES: usize = 300;
const MAX_NAMED_MEMBERS: usize = 12;

/// What one node knows about the others.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Directory {
    addresses: BTreeMap<NodeId, String>,
    /// The nodes that answer at those addresses.
    connected: NodeSet,
    /// The disk of every number that the cluster has ever had.
    disks: BTreeMap<NodeId, u64>,
}

impl<T> Network<T> {
    /// What this node can tell its peers.
    pub(crate) fn directory(&self, members: NodeSet) -> Directory {
        let peers = self.current_peers(members);
        Directory {
            addresses: peers.iter().map(|peer| (peer.id, peer.address.clone())).collect(),
            connected: peers.iter().filter(|peer| peer.is_connected()).map(|peer| peer.id).collect(),
            disks: self.disks().map(Disks::ids).unwrap_or_default(),
        }
    }

    /// Where this node reaches the other members, as far as that fits into a handshake with a guest.
    pub(crate) fn addresses(&self, members: NodeSet) -> BTreeMap<NodeId, String> {
        let peers = members.iter().filter_map(|member| self.shared.peer(member));
        let fitting = peers.filter(|peer| peer.address.len() <= MAX_ADDRESS_BYTES).take(MAX_NAMED_MEMBERS);
        fitting.map(|peer| (peer.id, peer.address.clone())).collect()
    }

    /// The addresses that this node would not know after a restart.
    pub(crate) fn learnt_addresses(&self, members: NodeSet) -> Addresses {
        let learnt = self.current_peers(members).into_iter().filter(|peer| peer.is_learnt);
        learnt.map(|peer| (peer.id, peer.address.clone())).collect()
    }

    /// Connects to the addresses that an earlier start has learnt.
    pub(crate) fn recall_addresses(&self, addresses: &Addresses) {
        for (node, address) in addresses {
            self.shared.connect(*node, address, true);
        }
    }

    /// Connects to the nodes that a peer knows.
    pub(crate) fn learn_addresses(&self, directory: &Directory) {
        for (&node, address) in &directory.addresses {
            // Only an address that works replaces one that does not. Otherwise, two stale ones could take turns for ever.
            let is_better = match self.shared.peer(node) {
                None => true,
                Some(peer) => !peer.is_connected() && directory.connected.contains(node),
            };
            if is_better && node.server().is_ok() && address.len() <= MAX_ADDRESS_BYTES {
                self.shared.connect(node, address, true);
            }
        }
    }

    /// From now on, refuses any other disk for the numbers that a peer knows.
    pub(crate) fn learn_disks(&self, directory: Directory) {
        if let Some(disks) = self.disks() {
            disks.learn(directory.disks.into_iter().filter(|(node, _)| node.server().is_ok()));
        }
    }

    /// The numbers whose disks this node knows.
    pub(crate) fn used_numbers(&self) -> NodeSet {
        self.disks().into_iter().flat_map(|disks| disks.ids().into_keys()).collect()
    }

    /// Ends the node with an error of its journal.
    pub(crate) fn fail(&self, error: journal::Error) {
        if let Some(disks) = self.disks() {
            disks.fail(error);
        }
    }

    /// The members, and the running servers that may become members. So a removed server is forgotten once it has stopped.
    fn current_peers(&self, members: NodeSet) -> Vec<Arc<Peer>> {
        let peers = self.shared.peers();
        peers.values().filter(|peer| members.contains(peer.id) || peer.is_connected()).cloned().collect()
    }

    fn disks(&self) -> Option<&Disks> {
        match self.shared.disks.as_deref()? {
            Admission::Fixed(disks, _) => Some(disks),
            Admission::Closed | Admission::Replaceable(_) => None,
        }
    }
}
