//! The next version of a program has more fields in its requests and answers. It replaces the old one node by node.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use althing::raft::Membership;
use althing::replicated::Replicated;
use althing::{Event, Machine, NodeSet, Outbox, Persistent};
use althing_host::node::{AskError, Node};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::cluster::Cluster;
use super::{Add, Counter, Sum};
use crate::support::LONG;

/// What the first version writes as a plain number.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Request {
    by: u64,
    #[serde(default)]
    reason: String,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Answer {
    sum: u64,
    #[serde(default)]
    reason: String,
}

/// The next version of the counter: it repeats the reason.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Next(Persistent<Sum>);

impl Machine for Next {
    type Config = ();
    type Durable = Sum;
    type Input = (u64, Request);
    type Message = ();
    type Timer = !;
    type Output = (u64, Answer);

    fn restart((): (), disk: Sum, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(disk))
    }

    fn durable(&self) -> Sum {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input((number, Request { by, reason })) = event {
            self.0.record(Add(by), out);
            out.output((number, Answer { sum: self.0.0, reason }));
        }
    }
}

enum Server {
    Old(Node<Replicated<Counter>>),
    New(Node<Replicated<Next>>),
}

impl Server {
    async fn add(&self) -> Result<u64, AskError> {
        match self {
            Self::Old(node) => node.ask(1).await,
            Self::New(node) => {
                let reason = "the next version may give one".to_string();
                let answer = node.ask(Request { by: 1, reason: reason.clone() }).await?;
                // If the leader is still of the old version, it gives none.
                assert!(answer.reason == reason || answer.reason.is_empty());
                Ok(answer.sum)
            }
        }
    }

    async fn stop(&self) {
        let stopped = match self {
            Self::Old(node) => node.shutdown().await,
            Self::New(node) => node.shutdown().await,
        };
        stopped.expect("the disk is fine");
    }
}

/// Adds one again and again. Returns how often.
async fn add_until(is_over: &AtomicBool, server: &Server) -> u64 {
    let mut count = 0;
    while !is_over.load(Ordering::Relaxed) {
        server.add().await.expect("clients notice nothing");
        count += 1;
    }
    count
}

#[tokio::test(start_paused = true)]
async fn clients_of_other_servers_notice_nothing_of_an_upgrade() {
    let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("there are voters");
    let (cluster, mut servers, mut sum) = (Cluster::new(), Vec::new(), 0);
    for id in 0..3 {
        servers.push(Server::Old(cluster.start_version(1, id, LONG, members).await));
    }
    for id in 0..3_u8 {
        let at = usize::from(id);
        let is_over = AtomicBool::new(false);
        let upgrade = async {
            sleep(Duration::from_millis(50)).await;
            servers[at].stop().await;
            let upgraded = Server::New(cluster.start_version(2, id, LONG, members).await);
            upgraded.add().await.expect("it works with the others");
            is_over.store(true, Ordering::Relaxed);
            upgraded
        };
        let [one, other] = [1, 2].map(|more| &servers[(at + more) % 3]);
        let (upgraded, first, second) =
            tokio::join!(upgrade, add_until(&is_over, one), add_until(&is_over, other));
        assert!(first > 0 && second > 0);
        sum += first + second + 1;
        servers[at] = upgraded;
    }
    assert_eq!(servers[0].add().await, Ok(sum + 1));
}
