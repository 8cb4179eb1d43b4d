//! A state without `part_after` reaches every follower, and no request can stop the followers from reading the log.

use std::num::NonZeroU64;
use std::time::Duration;

use althing::Durable;
use althing::raft::Command;
use althing::replicated::Limits;
use althing_host::node::{AskError, Node};
use althing_host::operator::ClusterFlags;
use althing_test_support::sized;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::data_versions::{Bank, Release, parse};
use super::servers::{FOUNDERS, Servers, add, ip, leader, own_copy, problem, settle, stop};
use super::store::Readable;
use crate::support::{LONG, Port};

const MEGABYTE: usize = 1_000_000;

/// Texts, which a client sees as their number.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Texts(Vec<String>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Add {
    /// This many texts of a megabyte each.
    Long(usize),
    Short,
    Nested(Box<Add>),
}

impl Command for Add {
    fn bytes(&self) -> u64 {
        8
    }
}

impl Durable for Texts {
    type Write = Add;

    fn apply(&mut self, add: &Add) {
        match add {
            Add::Long(count) => {
                self.0.extend((0..*count).map(|number| (number % 10).to_string().repeat(MEGABYTE)))
            }
            Add::Short => self.0.push(String::new()),
            Add::Nested(add) => self.apply(add),
        }
    }
}

impl Readable for Texts {
    fn read(&self) -> u64 {
        self.0.len() as u64
    }
}

type Server = Node<Bank<Texts>>;

/// Adds the long texts, and enough short ones for the log to drop that write. Returns the number of texts.
async fn grow(server: &Server, megabytes: usize) -> u64 {
    let mut texts = server.ask(Some(Add::Long(megabytes))).await.expect("a majority runs");
    for _ in 0..30 {
        texts = server.ask(Some(Add::Short)).await.expect("a majority runs");
    }
    texts
}

async fn term(server: &Server) -> u64 {
    server.status().await.expect("it runs").machine.term
}

/// The transfer takes several times the leader's patience, and the log fills several times meanwhile.
#[tokio::test(start_paused = true)]
async fn a_follower_catches_up_over_a_slow_link_while_it_hears_heartbeats_and_writes_go_on() {
    let megabytes = sized(20, 200);
    let servers = Servers::new(1);
    let old: Vec<Server> = servers.found().await;
    stop(&old[2]).await;
    settle().await;
    let mut texts = grow(&old[0], megabytes).await;
    let first_term = term(&old[0]).await;

    let bytes_per_second =
        NonZeroU64::new((megabytes * MEGABYTE / 8) as u64).expect("the state is not empty");
    for from in [0, 1] {
        servers.wires.shape(ip(from), ip(2), Duration::from_millis(1), bytes_per_second);
    }
    let follower: Server = servers.start(2, &FOUNDERS).await;
    settle().await;
    assert!(problem(&old[0], 2).await.is_some_and(|problem| problem.contains("does not keep up")));

    let mut changes = follower.leadership();
    changes.next().await.expect("it runs");
    let deadline = Instant::now() + Duration::from_secs(10);
    while follower.status().await.expect("it runs").machine.commit < 30 {
        assert!(Instant::now() < deadline, "one transfer is enough");
        texts = old[0].ask(Some(Add::Short)).await.expect("writes go on");
        sleep(Duration::from_millis(20)).await;
    }

    settle().await;
    assert_eq!(own_copy(&follower).await, texts);
    assert_eq!(problem(&old[0], 2).await, None);
    assert_eq!(term(&follower).await, first_term);
    assert!(futures::poll!(Box::pin(changes.next())).is_pending(), "it has never missed its leader");
}

#[tokio::test]
async fn a_new_server_with_threads_and_sockets_gets_a_state_of_200_megabytes() {
    let ports = [Port::reserve(), Port::reserve()];
    let folder = tempfile::tempdir().expect("there is room");
    let start = async |id: usize| -> Server {
        let peers: Vec<_> = (0..=id).map(|peer| format!("{peer}={}", ports[peer].address)).collect();
        let flags =
            format!("--id {id} --founders 0 --peer-listen {} --peers {}", ports[id].address, peers.join(","));
        let data = folder.path().join(id.to_string()).display().to_string();
        let cluster: ClusterFlags<Release<1>> = parse(flags.split_whitespace().chain(["--data", &data]));

        let mut config = cluster.config(|()| Duration::ZERO).expect("the flags agree");
        config.patience = LONG;
        let replica = cluster.replica(()).expect("it knows a peer");
        cluster
            .start(config, replica.with_limits(Limits { log: 20, ..Limits::default() }))
            .await
            .expect("it starts")
    };

    let first = start(0).await;
    grow(&first, 200).await;
    let second = start(1).await;

    let deadline = Instant::now() + 2 * LONG;
    while let Err(obstacle) = first.change_members(add(1)).await {
        assert!(Instant::now() < deadline, "{obstacle}");
    }

    let state = async |server: &Server| server.inspect(|replica| replica.latest()).await.expect("it runs");
    assert!(state(&first).await == state(&second).await);
    for server in [first, second] {
        stop(&server).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_request_is_refused_if_it_is_too_deep_and_otherwise_reaches_every_follower() {
    let servers = Servers::new(1);
    let all: Vec<Server> = servers.found().await;
    let first_term = term(&all[0]).await;
    let leader = usize::from(leader(&all[0]).await);

    let mut texts = 0;
    for asked in [leader, (leader + 1) % 3] {
        for depth in (90..135).chain([200]) {
            let write = (0..depth).fold(Add::Short, |inner, _| Add::Nested(Box::new(inner)));
            let answer = all[asked].ask(Some(write)).await;

            // The option and the innermost variant are levels too.
            if depth + 2 <= 100 {
                texts += 1;
                assert_eq!(answer, Ok(texts), "depth {depth}");
            } else {
                assert_eq!(answer, Err(AskError::NotSent("it is nested more than 100 levels deep".into())));
            }
        }
    }

    settle().await;
    for server in &all {
        assert_eq!(own_copy(server).await, texts);
        assert_eq!(term(server).await, first_term);
    }
}
