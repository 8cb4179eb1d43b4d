//! A template: one declaration of a protocol, for tests, the command line and the fuzzer.

pub mod protocol;

use althing::NodeSet;
use althing_check::{Cluster, Register};
use protocol::{Client, Config, Replica};

/// The two types of node.
#[althing::roles]
#[derive(serde::Serialize, serde::Deserialize)]
#[allow(missing_docs)]
pub enum Node {
    Replica(Replica),
    Client(Client),
}

/// Three replicas, and two clients that share one write and two reads. With `false`, reads skip their write-back: a bug.
pub fn cluster(writes_back: bool) -> Cluster<Node> {
    let client = Node::Client(Config { replicas: NodeSet::first(3), writes_back });
    Cluster::<Node>::new([Node::Replica(()); 3].into_iter().chain([client; 2]))
        .inputs([Node::Client(Some(7)), Node::Client(None)])
        .budgets([1, 2], |event| match event {
            althing::Event::Input(call) => Some(usize::from(*call == Node::Client(None))),
            _ => None,
        })
        .crashes(1)
        .can_crash(|node| node.as_replica().is_some())
        .linearizable(Register(0), Node::into_client, Node::into_client)
        .eventually("calls end", |nodes| !nodes.iter().filter_map(|node| node.as_client()).any(Client::is_busy))
        .traceable()
}

/// The same with the bug.
pub fn without_write_back() -> Cluster<Node> {
    cluster(false)
}
