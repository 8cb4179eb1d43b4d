pub mod protocol;

use althing::{Event, NodeSet};
pub use althing_check::testing::fuzz;
use althing_check::{Cluster, Register};
use protocol::{Client, Config, Replica};

#[althing::roles]
#[derive(serde::Serialize, serde::Deserialize)]
pub enum Node {
    Replica(Replica),
    Client(Client),
}

/// Three replicas, a client that writes once, and one that reads twice. Without the write-back, ABD has a bug.
pub fn cluster(writes_back: bool) -> Cluster<Node> {
    let client = |is_writer| Node::Client(Config { replicas: NodeSet::first(3), is_writer, writes_back });
    let calls = [Node::Client(Some(7)), Node::Client(None)];
    Cluster::<Node>::new([Node::Replica(()); 3].into_iter().chain([true, false].map(client)))
        .inputs(calls)
        .budgets([1, 2], move |event| calls.iter().position(|call| *event == Event::Input(*call)))
        .crashes(1)
        .can_crash(|node| node.as_replica().is_some())
        .linearizable(Register(0), Node::into_client, Node::into_client)
        .eventually("calls end", |all| !all.iter().filter_map(|it| it.as_client()).any(Client::is_busy))
        .may_stay_down(1, NodeSet::first(3))
        .traceable()
}
