//! Simulated servers that are started with an operator's flags, and keep their disks across restarts.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use althing::hosted::Change;
use althing::raft::Command;
use althing::replicated::{self, Limits};
use althing_host::journal::Migrations;
use althing_host::journal::simulated::Disk;
use althing_host::network::Tls;
use althing_host::network::simulated::Wires;
use althing_host::node::{Config, Node, Portable};
use althing_host::operator::{ClusterFlags, Operator};
use tokio::time::sleep;

use super::data_versions::{Bank, Release, parse};
use super::store::Readable;
use super::{fix_seeds, node};

/// Simulated time for an election, and for all servers to meet.
const SETTLING_TIME: Duration = Duration::from_secs(3);
pub(super) const FOUNDERS: [u8; 3] = [0, 1, 2];

pub(super) trait State: Readable<Write: Command + Portable> + Portable {}

impl<D: Readable<Write: Command + Portable> + Portable> State for D {}

pub(super) struct Servers {
    pub(super) wires: Wires,
    pub(super) disks: [Disk; 8],
    /// The folder of the certificates, if the servers use TLS.
    pub(super) certificates: Option<PathBuf>,
}

pub(super) fn ip(id: u8) -> IpAddr {
    [127, 0, 0, 1 + id].into()
}

/// The flags of a server that is told its own address, and those of `known`.
pub(super) fn flags(id: u8, known: &[u8]) -> String {
    let peers: Vec<_> = known.iter().chain([&id]).map(|peer| format!("{peer}={}:7400", ip(*peer))).collect();
    format!("--id {id} --founders 0,1,2 --peer-listen {}:7400 --peers {}", ip(id), peers.join(","))
}

impl Servers {
    pub(super) fn new(seed: u64) -> Self {
        fix_seeds();
        Self { wires: Wires::new(seed), disks: Default::default(), certificates: None }
    }

    pub(super) async fn found<D: State>(&self) -> Vec<Node<Bank<D>>> {
        let mut founders = Vec::new();
        for id in FOUNDERS {
            founders.push(self.start(id, &FOUNDERS).await);
        }
        settle().await;
        founders
    }

    pub(super) async fn start<D: State>(&self, id: u8, known: &[u8]) -> Node<Bank<D>> {
        self.start_with(&flags(id, known), 1, Migrations::new()).await
    }

    pub(super) async fn start_with<D: State>(
        &self,
        flags: &str,
        version: u32,
        migrations: Migrations<replicated::Disk<D>>,
    ) -> Node<Bank<D>> {
        let cluster: ClusterFlags<Release<1>> = parse(flags.split_whitespace());
        let mut config = Config { version, ..cluster.config(|()| Duration::ZERO).expect("the flags agree") };
        config.network.tls = self.certificates.as_ref().map(|folder| Tls::in_folder(folder, cluster.id()));

        // With a short log, a lagging server soon needs a snapshot.
        let replica = cluster.replica(()).expect("it knows a peer");
        let replica = replica.with_limits(Limits { log: 20, ..Limits::default() });

        let disk = self.disks[cluster.id().index()].clone();
        let sockets = self.wires.machine(config.network.listen.ip());
        let started = Node::simulate_migrating(disk, sockets, migrations, config, replica).await;
        let (server, run) = started.expect("it starts");
        tokio::spawn(run);
        server
    }
}

pub(super) async fn settle() {
    sleep(SETTLING_TIME).await;
}

pub(super) async fn stop<D: State>(server: &Node<Bank<D>>) {
    server.shutdown().await.expect("the disk works");
}

pub(super) fn operator<D: State>(server: &Node<Bank<D>>) -> Operator<Bank<D>> {
    Operator::new::<Release<1>>(server.clone(), None)
}

/// What `status` shows as the problem of server `id`.
pub(super) async fn problem<D: State>(asked: &Node<Bank<D>>, id: u8) -> Option<String> {
    let members = operator(asked).members().await.expect("it runs");
    members.into_iter().find(|member| member.server == u32::from(id)).expect("it is listed").problem
}

pub(super) async fn leader<D: State>(server: &Node<Bank<D>>) -> u8 {
    let status = server.status().await.expect("it runs");
    status.machine.leader.expect("it knows a leader").get() as u8
}

/// What this server's own copy of the state says. `ask` would go to the leader.
pub(super) async fn own_copy<D: State>(server: &Node<Bank<D>>) -> u64 {
    let state = server.inspect(|replica| replica.committed()).await.expect("it runs");
    state.expect("the disk is consistent").read()
}

pub(super) fn add(new: u8) -> Change {
    Change { add: Some(node(new)), remove: None }
}

pub(super) fn replace(old: u8, new: u8) -> Change {
    Change { add: Some(node(new)), remove: Some(node(old)) }
}
