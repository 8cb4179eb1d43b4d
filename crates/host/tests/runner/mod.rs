//! The runner, and the election and the contract net on top of it.

#[cfg(feature = "election")]
mod application;
#[cfg(feature = "election")]
mod computers;
mod conformance;
#[cfg(feature = "jobs")]
mod contractor_folders;
#[cfg(all(feature = "election", feature = "jobs"))]
mod elected_managers;
#[cfg(all(feature = "jobs", feature = "operator"))]
mod elected_operations;
#[cfg(feature = "election")]
mod election;
mod encoding;
#[cfg(feature = "election")]
mod failover;
#[cfg(feature = "election")]
mod failover_times;
#[cfg(all(feature = "election", feature = "jobs"))]
mod fencing;
#[cfg(all(feature = "election", feature = "jobs"))]
mod fixtures;
#[cfg(feature = "jobs")]
mod jobs;
#[cfg(all(feature = "election", feature = "jobs"))]
mod manual;
#[cfg(feature = "election")]
mod new_groups;
#[cfg(all(target_os = "linux", feature = "election", feature = "jobs", feature = "operator"))]
mod other_users;
#[cfg(all(feature = "election", feature = "jobs"))]
mod panics;
#[cfg(all(unix, feature = "jobs"))]
mod process;
#[cfg(feature = "election")]
mod replacement;
#[cfg(all(feature = "election", feature = "jobs"))]
mod sessions;
#[cfg(all(feature = "election", feature = "jobs"))]
mod slow_polls;
#[cfg(all(feature = "election", feature = "jobs"))]
mod stalls;
#[cfg(feature = "election")]
mod tokens;

use std::net::SocketAddr;

use althing::{NodeId, NodeSet};
use althing_host::network;

fn address(node: NodeId) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1 + node.get() as u8], 7400))
}

/// For simulated wires.
fn network(node: NodeId, nodes: u8) -> network::Config {
    let peers = NodeSet::first(nodes).iter().map(|peer| (peer, address(peer).to_string())).collect();
    network::Config { peers, ..network::Config::new("test", node, address(node)) }
}
