//! Networks on real sockets. Each test runs all its nodes on one thread, with a clock that ignores stalls.

mod certificates;
mod connections;
mod hostile;
mod machine;
mod releases;
mod slow;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use althing::NodeId;
use althing_host::network::{Config, Inbox, Incoming, Network};
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use crate::support::LONG;

/// A message that can be nested.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Message {
    Number(u64),
    Bytes(#[serde(with = "serde_bytes")] Vec<u8>),
    Nested(Box<Message>),
    Units(Vec<()>),
}

use Message::Number;

type Node = (Network<Message>, Inbox<Message>);

fn node(id: u8) -> NodeId {
    NodeId::new(id).expect("there are 128 nodes")
}

fn loopback() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], 0))
}

async fn start(id: u8, listen: SocketAddr, peers: &[(u8, SocketAddr)]) -> Node {
    let peers: BTreeMap<_, _> = peers.iter().map(|(id, address)| (node(*id), address.to_string())).collect();
    Network::start(Config { peers, ..Config::new("test", node(id), listen) }).await.expect("the port is free")
}

/// Nodes 0 and 1, which know each other.
async fn pair() -> (Node, Node) {
    pair_at(loopback(), loopback()).await
}

async fn pair_at(listen_a: SocketAddr, listen_b: SocketAddr) -> (Node, Node) {
    let a = start(0, listen_a, &[]).await;
    let b = start(1, listen_b, &[(0, a.0.address())]).await;
    a.0.connect(node(1), &b.0.address().to_string());
    (a, b)
}

/// The next thing that arrives. The limit only ends tests that would hang.
async fn next(inbox: &mut Inbox<Message>) -> Incoming<Message> {
    timeout(LONG, inbox.next()).await.expect("nothing arrives").expect("the network is up")
}

async fn next_message(inbox: &mut Inbox<Message>) -> Message {
    loop {
        if let Incoming::Message { message, .. } = next(inbox).await {
            return message;
        }
    }
}

/// Sends numbers from this one on until one arrives, and returns it.
async fn reach(from: &Network<Message>, to: u8, inbox: &mut Inbox<Message>, mut number: u64) -> u64 {
    loop {
        from.send(node(to), &Number(number)).expect("it is a peer");
        let arriving = timeout(Duration::from_millis(2), next_message(inbox)).await;
        if let Ok(Number(arrived)) = arriving {
            return arrived;
        }
        number += 1;
    }
}
