//! Keeps a server with an empty folder out of its cluster until it has met all its peers.
//!
//! Such a server cannot tell a new cluster from one whose data it has lost, or from one that was restored elsewhere. Any one
//! peer may be the only one that knows, and that peer refuses the connection.

use althing::hosted::Hosted;
use althing::{NodeId, NodeSet};

use crate::log;

pub(super) enum Founding {
    /// The machine has not started yet.
    Undecided {
        /// The configured peers.
        peers: NodeSet,
        /// Those that this folder has met in earlier starts.
        met: NodeSet,
    },
    /// The peers that this server has yet to meet. There are none if it has data, or joins a cluster.
    Awaits(NodeSet),
}

impl Founding {
    /// Whether the machine must get neither messages nor timeouts, so that it neither votes nor stands for election.
    pub(super) fn holds_back(&self) -> bool {
        !matches!(self, Self::Awaits(peers) if peers.is_empty())
    }

    /// Counts the peers that are connected now as met.
    pub(super) fn meet<M: Hosted>(&mut self, id: NodeId, machine: &M, connected: NodeSet) {
        let awaited = match *self {
            Self::Awaits(peers) => peers,
            Self::Undecided { peers, met } => {
                let status = machine.status();
                let is_empty = status.term == 0 && machine.durable() == M::Durable::default();
                let is_founder = is_empty && status.voters.contains(id);
                let others = peers.union(status.voters).without(id).iter();
                others.filter(|peer| is_founder && !met.contains(*peer)).collect()
            }
        };

        let unmet: NodeSet = awaited.iter().filter(|peer| !connected.contains(*peer)).collect();
        let is_news = !matches!(*self, Self::Awaits(peers) if peers == unmet);
        if is_news && !unmet.is_empty() {
            let numbers: Vec<_> = unmet.iter().map(|peer| peer.get().to_string()).collect();
            log::info!(
                node = %id,
                "this server's folder is empty, so it founds a cluster only when it has met all its peers. It awaits: {}",
                numbers.join(", ")
            );
        }
        *self = Self::Awaits(unmet);
    }
}
