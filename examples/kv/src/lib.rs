//! A replicated key-value server that speaks the protocol of Redis.

mod accept;
pub mod audit;
pub mod backup;
pub mod certificates;
pub mod client;
pub mod command;
pub mod connection;
mod flow;
mod header;
pub mod history;
pub mod http;
mod input;
pub mod members;
mod memory;
pub mod operations;
mod program;
pub mod resp;
pub mod security;
pub mod server;
mod socket;
pub mod store;
mod text;
mod transaction;
pub mod workload;

use althing::NodeSet;

/// The numbers of these servers, such as `0,1,2`.
pub fn numbers(servers: NodeSet) -> String {
    althing_host::operator::numbers(servers)
}
