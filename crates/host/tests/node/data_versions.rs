//! A bank changes its state from euros to cents, by the steps in `docs/library/hosting.md`. Its writes stay in euros.

use std::time::Duration;

use althing::Durable;
use althing::raft::Command;
use althing::replicated::{self, Limits, Replicated};
use althing_host::journal::Migrations;
use althing_host::journal::simulated::Disk;
use althing_host::journal::storage::Storage;
use althing_host::network::simulated::Wires;
use althing_host::node::{Config, Node, Portable};
use althing_host::operator::{ClusterFlags, Program};
use clap::Args;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::store::{Readable, Store};
use super::{Add, fix_seeds};

/// Simulated time for an election and a snapshot.
const SETTLING_TIME: Duration = Duration::from_secs(5);

pub(super) type Bank<D> = Replicated<Store<D, ()>>;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Euros(u64);

impl Durable for Euros {
    type Write = Add;

    fn apply(&mut self, Add(euros): &Add) {
        self.0 += euros;
    }
}

impl Readable for Euros {
    /// Both versions answer in cents.
    fn read(&self) -> u64 {
        self.0 * 100
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Cents(i64);

impl Durable for Cents {
    type Write = Add;

    fn apply(&mut self, Add(euros): &Add) {
        self.0 += euros.cast_signed() * 100;
    }
}

impl Readable for Cents {
    fn read(&self) -> u64 {
        self.0.unsigned_abs()
    }
}

pub(super) struct Release<const NUMBER: u32>;

impl<const NUMBER: u32> Program for Release<NUMBER> {
    const NAME: &str = "bank";
    const VERSION: &str = "test";
    const DATA: &str = "bank-data";
    const DATA_VERSION: u32 = NUMBER;
}

#[tokio::test(start_paused = true)]
async fn an_upgraded_server_that_lags_does_not_misread_an_old_snapshot() {
    let cluster = Cluster::new();
    let [first, second, lagging] = cluster.start_all().await;
    deposit(&first, 20).await;
    stop(lagging).await;
    deposit(&first, 50).await;

    let lagging = cluster.start_new(2).await;
    sleep(SETTLING_TIME).await;
    deposit(&lagging, 50).await;

    let first = cluster.upgrade(first).await;
    let second = cluster.upgrade(second).await;
    assert_balance([first, second, lagging], 1_200_000).await;
}

#[tokio::test(start_paused = true)]
async fn an_old_server_that_lags_does_not_misread_a_new_snapshot() {
    let cluster = Cluster::new();
    let [first, second, lagging] = cluster.start_all().await;
    deposit(&first, 20).await;

    let first = cluster.upgrade(first).await;
    let second = cluster.upgrade(second).await;
    stop(lagging).await;
    deposit(&first, 50).await;

    let lagging = cluster.start_old(2).await;
    sleep(SETTLING_TIME).await;
    deposit(&lagging, 50).await;

    let lagging = cluster.upgrade(lagging).await;
    assert_balance([first, second, lagging], 1_200_000).await;
}

#[tokio::test(start_paused = true)]
async fn a_cluster_serves_throughout_an_upgrade_that_changes_only_the_type_of_the_state() {
    let cluster = Cluster::new();
    let [first, second, third] = cluster.start_all().await;
    deposit(&first, 1).await;

    let first = cluster.upgrade(first).await;
    deposit(&first, 1).await;
    let second = cluster.upgrade(second).await;
    deposit(&third, 1).await;
    let third = cluster.upgrade(third).await;
    assert_balance([first, second, third], 30_000).await;
}

async fn assert_balance(servers: [Node<Bank<Cents>>; 3], cents: u64) {
    for server in &servers {
        assert_eq!(server.ask(None).await, Ok(cents));
        // `ask` goes to the leader, so also check this server's own copy.
        assert_eq!(server.inspect(Replicated::committed).await, Ok(Some(Cents(cents.cast_signed()))));
    }
}

struct Cluster {
    wires: Wires,
    disks: [Disk; 3],
}

impl Cluster {
    fn new() -> Self {
        fix_seeds();
        Self { wires: Wires::new(1), disks: Default::default() }
    }

    async fn start_all(&self) -> [Node<Bank<Euros>>; 3] {
        [self.start_old(0).await, self.start_old(1).await, self.start_old(2).await]
    }

    async fn start_old(&self, id: usize) -> Node<Bank<Euros>> {
        start_old(&self.wires, self.disks[id].clone(), &Self::flags(id)).await
    }

    async fn start_new(&self, id: usize) -> Node<Bank<Cents>> {
        start_new(&self.wires, self.disks[id].clone(), &Self::flags(id)).await
    }

    async fn upgrade(&self, old: Node<Bank<Euros>>) -> Node<Bank<Cents>> {
        let id = old.id().index();
        stop(old).await;

        let new = self.start_new(id).await;
        sleep(SETTLING_TIME).await;
        new
    }

    fn flags(id: usize) -> String {
        let peers = "0=127.0.0.1:7400,1=127.0.0.1:7401,2=127.0.0.1:7402";
        format!("--id {id} --peer-listen 127.0.0.1:740{id} --peers {peers}")
    }
}

pub(super) async fn start_old(wires: &Wires, storage: impl Storage, flags: &str) -> Node<Bank<Euros>> {
    let cluster: ClusterFlags<Release<1>> = parse(flags.split_whitespace());
    let config = cluster.config(|()| Duration::ZERO).expect("the flags agree");
    let replica = cluster.replica(()).expect("it is a founder");
    simulate(wires, storage, config, replica).await
}

pub(super) async fn start_new(wires: &Wires, storage: impl Storage, flags: &str) -> Node<Bank<Cents>> {
    let cluster: ClusterFlags<Release<2>> = parse(flags.split_whitespace());
    let config: Config<Bank<Cents>> = cluster.config(|()| Duration::ZERO).expect("the flags agree");
    let replica = cluster.replica(()).expect("it is a founder");

    let convert = |old: replicated::Disk<Euros>| {
        old.convert(|Euros(euros)| Cents(euros.cast_signed() * 100), |add| add)
    };
    let migrations = Migrations::new().convert(1..=1, convert).same_messages_since(1);
    simulate_migrating(wires, storage, migrations, config, replica).await
}

pub(super) async fn simulate<D: Readable<Write: Command + Portable> + Portable>(
    wires: &Wires,
    storage: impl Storage,
    config: Config<Bank<D>>,
    replica: replicated::Config<Store<D, ()>>,
) -> Node<Bank<D>> {
    simulate_migrating(wires, storage, Migrations::new(), config, replica).await
}

async fn simulate_migrating<D: Readable<Write: Command + Portable> + Portable>(
    wires: &Wires,
    storage: impl Storage,
    migrations: Migrations<replicated::Disk<D>>,
    config: Config<Bank<D>>,
    replica: replicated::Config<Store<D, ()>>,
) -> Node<Bank<D>> {
    // With a short log, a lagging server soon needs a snapshot.
    let replica = replica.with_limits(Limits { log: 10, ..Limits::default() });
    let sockets = wires.machine(config.network.listen.ip());

    let started = Node::simulate_migrating(storage, sockets, migrations, config, replica).await;
    let (server, run) = started.expect("it starts");
    tokio::spawn(run);
    server
}

async fn stop(server: Node<Bank<Euros>>) {
    server.shutdown().await.expect("the disk works");
    sleep(SETTLING_TIME).await;
}

/// Makes `count` deposits of 100 euros.
pub(super) async fn deposit<D: Readable<Write = Add> + Portable>(server: &Node<Bank<D>>, count: u32) {
    for _ in 0..count {
        server.ask(Some(Add(100))).await.expect("a majority is up to date");
    }
}

pub(super) fn parse<'a, A: Args>(arguments: impl IntoIterator<Item = &'a str>) -> A {
    let command = A::augment_args(clap::Command::new("bank").no_binary_name(true));
    let matches = command.try_get_matches_from(arguments).expect("the arguments are valid");
    A::from_arg_matches(&matches).expect("they are those of this command")
}
