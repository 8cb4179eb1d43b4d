//! Replicated machines, each on a node of its own, under simulated time.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use althing::hosted::{Change, Obstacle};
use althing::raft::{self, Membership};
use althing::replicated::{self, Replicable, Replicated, Timer};
use althing::{Machine, NodeId, NodeSet};
use althing_host::journal::simulated::Disk;
use althing_host::network;
use althing_host::network::simulated::Wires;
use althing_host::node::{AskError, Config, Node, Runnable};
use tokio::time::{sleep, timeout};

use super::{Counter, fix_seeds, node};
use crate::support::LONG;

type Replica = Node<Replicated<Counter>>;

/// Three nodes, with the disks and addresses that they keep when they restart.
#[derive(Clone)]
pub(super) struct Cluster {
    pub(super) wires: Wires,
    disks: [Disk; 3],
    pub(super) addresses: [SocketAddr; 3],
}

impl Cluster {
    pub(super) fn new() -> Self {
        fix_seeds();
        let addresses = [1, 2, 3].map(|machine| SocketAddr::from(([127, 0, 0, machine], 7400)));
        Self { wires: Wires::new(1), disks: Default::default(), addresses }
    }

    async fn start(&self, id: u8, patience: Duration) -> Replica {
        let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("there are voters");
        self.start_among(id, patience, members).await
    }

    async fn start_among(&self, id: u8, patience: Duration, members: Membership) -> Replica {
        self.start_machine(id, patience, members).await
    }

    /// Starts a node of any program.
    pub(super) async fn start_machine<M>(
        &self,
        id: u8,
        patience: Duration,
        members: Membership,
    ) -> Node<Replicated<M>>
    where
        M: Replicable + Machine<Config = (), Timer = !>,
        Replicated<M>: Runnable + Machine<Config = replicated::Config<M>, Timer = Timer<!>>,
    {
        let peers: BTreeMap<_, _> =
            (0..3).map(|peer| (node(peer), self.addresses[usize::from(peer)].to_string())).collect();
        let (disk, listen) = (self.disks[usize::from(id)].clone(), self.addresses[usize::from(id)]);
        let network = network::Config { peers, ..network::Config::new("test", node(id), listen) };
        let timers = |timer| match timer {
            Timer::Raft(timer) => raft::Timer::duration(timer, Duration::from_millis(300)),
            Timer::Machine(_, never) => match never {},
        };
        let config = Config { patience, ..Config::new("", network, timers) };
        let machine = replicated::Config::new(raft::Config::new(node(id), members), ());
        let started = Node::simulate(disk, self.wires.machine(listen.ip()), config, machine).await;
        let (replica, run) = started.expect("disk and port are free");
        tokio::spawn(run);
        replica
    }
}

/// The leader, as far as this node knows.
async fn leader(replica: &Replica) -> Option<NodeId> {
    replica.inspect(|replica| replica.raft().leader()).await.expect("the node is up")
}

#[tokio::test(start_paused = true)]
async fn every_node_answers_and_a_new_leader_goes_on() {
    let cluster = Cluster::new();
    let mut nodes = Vec::new();
    for id in 0..3 {
        nodes.push(cluster.start(id, LONG).await);
    }
    for (expected, asked) in (1..=30).zip([0, 1, 2].into_iter().cycle()) {
        assert_eq!(nodes[asked].ask(1).await, Ok(expected));
    }
    let first = leader(&nodes[0]).await.expect("it has answered");
    nodes.remove(first.index()).shutdown().await.expect("the disk is fine");
    for node in &nodes {
        let follows = async {
            while leader(node).await.is_none_or(|leader| leader == first) {
                sleep(Duration::from_millis(1)).await;
            }
        };
        timeout(LONG, follows).await.expect("another node takes over");
    }
    assert_eq!(nodes[0].ask(1).await, Ok(31));
    assert_eq!(nodes[1].ask(1).await, Ok(32));
}

#[tokio::test(start_paused = true)]
async fn without_a_majority_nothing_is_done() {
    let cluster = Cluster::new();
    let alone = cluster.start(0, Duration::from_millis(200)).await;
    assert_eq!(alone.ask(1).await, Err(AskError::NoLeader));
    alone.shutdown().await.expect("the disk is fine");

    let alone = cluster.start(0, LONG).await;
    let stopping = async {
        sleep(Duration::from_millis(50)).await;
        alone.shutdown().await
    };
    let (answer, stopped) = tokio::join!(alone.ask(1), stopping);
    assert_eq!(answer, Err(AskError::Stopped));
    assert!(stopped.is_ok());
}

/// Whoever gives up and asks again has asked once.
#[tokio::test(start_paused = true)]
async fn a_request_that_nobody_waits_for_is_not_carried_out_later() {
    let cluster = Cluster::new();
    let alone = cluster.start(0, LONG).await;
    assert!(timeout(Duration::from_millis(100), alone.ask(1)).await.is_err(), "there is no leader");
    let _others = (cluster.start(1, LONG).await, cluster.start(2, LONG).await);
    assert_eq!(alone.ask(1).await, Ok(1));
}

/// If the first node failed, they could not elect each other. Once a node has left, it doesn't matter whom it can reach.
#[tokio::test(start_paused = true)]
async fn a_new_node_must_reach_the_other_voters() {
    let cluster = Cluster::new();
    let nowhere = SocketAddr::from((Ipv4Addr::LOCALHOST, 1));
    let among = |other: usize| {
        let mut among = cluster.clone();
        among.addresses[other] = nowhere;
        among
    };
    let members = Membership::new(NodeSet::only(node(0)), NodeSet::EMPTY).expect("there is a voter");
    let first = cluster.start_among(0, LONG, members).await;
    let _second = among(2).start_among(1, LONG, Membership::UNKNOWN).await;
    let _third = among(1).start_among(2, LONG, Membership::UNKNOWN).await;
    let add = |id| Change { add: Some(node(id)), remove: None };
    assert_eq!(first.change_members(add(1)).await, Ok(()));
    assert_eq!(first.change_members(add(2)).await, Err(Obstacle::Apart(node(2), node(1))));
    assert_eq!(first.change_members(Change { add: None, remove: Some(node(1)) }).await, Ok(()));
    assert_eq!(first.change_members(add(2)).await, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn a_node_takes_the_place_of_the_only_one() {
    let cluster = Cluster::new();
    let alone = Membership::new(NodeSet::only(node(0)), NodeSet::EMPTY).expect("there is a voter");
    let old = cluster.start_among(0, LONG, alone).await;
    // With an empty folder, even the only founder first meets the peers that it was told of.
    for id in [1, 2] {
        let peer = cluster.start_among(id, LONG, Membership::UNKNOWN).await;
        assert!(timeout(Duration::from_secs(5), old.ask(0)).await.is_ok() == (id == 2));
        peer.shutdown().await.expect("the disk is fine");
    }
    assert_eq!(old.ask(1).await, Ok(1));
    let change =
        |add: Option<u8>, remove: Option<u8>| Change { add: add.map(node), remove: remove.map(node) };
    assert_eq!(old.change_members(change(Some(1), None)).await, Err(Obstacle::Unreachable(node(1))));
    assert_eq!(old.change_members(change(Some(1), Some(2))).await, Err(Obstacle::NotAMember(node(2))));
    assert_eq!(old.change_members(change(None, Some(0))).await, Err(Obstacle::LastVoter(node(0))));

    let new = cluster.start_among(1, LONG, Membership::UNKNOWN).await;
    assert_eq!(old.change_members(change(Some(1), None)).await, Ok(()));
    assert_eq!(new.ask(1).await, Ok(2));
    assert_eq!(new.change_members(change(None, Some(0))).await, Ok(()));
    old.shutdown().await.expect("the disk is fine");
    assert_eq!(new.ask(1).await, Ok(3));
    let status = new.cluster().await.expect("the node is up").remove(&node(1)).flatten();
    assert_eq!(status.map(|status| status.machine.voters), Some(NodeSet::only(node(1))));
}
