//! What an operator learns about a service, and who may ask.

use std::time::Duration;

use althing::NodeSet;
use althing::hosted::Change;
use althing::raft::{self, Membership};
use althing::replicated::{self, Limits, Replicated, Timer};
use althing_host::journal::simulated::Disk;
use althing_host::monitoring::Measured;
use althing_host::network;
use althing_host::network::simulated::Wires;
use althing_host::node::{Config, Node};
use althing_host::operator::{Operator, Program, http};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::{Counter, Sum, fix_seeds, node};
use crate::support::ignore_stalls;

type Replica = Node<Replicated<Counter>>;

impl Program for Counter {
    const NAME: &str = "counter";
    const VERSION: &str = "1";
    const DATA: &str = "counter-data";
}

/// Starts one of `servers` replicas, with a short log. It refuses snapshots of another `version`.
pub(super) async fn start(
    wires: &Wires,
    (id, servers): (u8, u8),
    version: u32,
) -> (Replica, Operator<Replicated<Counter>>) {
    let address = |id: u8| std::net::SocketAddr::from(([127, 0, 0, 1 + id], 7400));
    let peers = (0..servers).map(|id| (node(id), address(id).to_string())).collect();
    let network = network::Config { peers, ..network::Config::new("counters", node(id), address(id)) };
    let config = Config::new("", network, |timer| match timer {
        Timer::Raft(timer) => raft::Timer::duration(timer, Duration::from_millis(100)),
        Timer::Machine(_, never) => match never {},
    });
    let members = Membership::new(NodeSet::first(servers), NodeSet::EMPTY).expect("there are voters");
    let machine = replicated::Config::new(raft::Config::new(node(id), members), ());
    let machine = machine.with_limits(Limits { log: 10, ..Limits::default() }).with_version(version);
    let started = Node::simulate(Disk::default(), wires.machine(address(id).ip()), config, machine).await;
    let (replica, run) = started.expect("it starts");
    tokio::spawn(run);
    (replica.clone(), Operator::new::<Counter>(replica, 0))
}

#[tokio::test(start_paused = true)]
async fn a_server_that_cannot_catch_up_answers_clients_but_is_not_healthy() {
    fix_seeds();
    let wires = Wires::new(1);
    let ((first, healthy), _second) = (start(&wires, (0, 3), 1).await, start(&wires, (1, 3), 1).await);
    let (behind, unhealthy) = start(&wires, (2, 3), 2).await;
    behind.ask(0).await.expect("all founders have met");

    let to_third = [1, 2].map(|from| ([127, 0, 0, from].into(), [127, 0, 0, 3].into()));
    let links = to_third.into_iter().flat_map(|(from, to)| [(from, to), (to, from)]);
    links.clone().for_each(|(from, to)| wires.cut(from, to));
    tokio::time::sleep(Duration::from_secs(10)).await;
    for _ in 0..50 {
        first.ask(1).await.expect("two servers are enough");
    }
    links.for_each(|(from, to)| wires.mend(from, to));
    tokio::time::sleep(Duration::from_secs(10)).await;

    assert_eq!(behind.ask(1).await, Ok(51));
    let problem = unhealthy.health().await.expect_err("it has no data").to_string();
    assert!(problem.starts_with("this server is behind: it has "), "{problem}");
    assert!(unhealthy.copy(false).await.is_err(), "its backup would lack writes");
    healthy.health().await.expect("it has everything");
    assert_eq!(healthy.copy(false).await.expect("it has everything"), Sum(51));
}

#[tokio::test(start_paused = true)]
async fn removing_the_leader_names_a_stuck_voter() {
    fix_seeds();
    let wires = Wires::new(1);
    let mut servers = Vec::new();
    for id in 0..3 {
        servers.push(start(&wires, (id, 3), 1).await);
    }

    let (first, _) = &servers[0];
    first.ask(1).await.expect("all are up");
    let leader = first.inspect(|replica| replica.raft().leader()).await.expect("it is up");
    let leader = (0..3).find(|id| Some(node(*id)) == leader).expect("a leader has answered");

    // The voter keeps its connections, but misses this write and all that follows.
    let stuck = (leader + 1) % 3;
    for id in 0..3 {
        wires.cut([127, 0, 0, 1 + id].into(), [127, 0, 0, 1 + stuck].into());
    }
    let (replica, operator) = &servers[usize::from(leader)];
    replica.ask(1).await.expect("two are enough");

    let removal = Change { add: None, remove: Some(node(leader)) };
    let refusal = operator.change(removal).await.expect_err("one of two voters is no majority").to_string();
    assert!(refusal.contains(&format!("server {stuck}. It is connected but does not answer")), "{refusal}");
}

#[tokio::test(start_paused = true)]
async fn a_server_holds_one_copy_for_backups_at_a_time() {
    fix_seeds();
    let (_, operator) = start(&Wires::new(1), (0, 1), 1).await;
    let first = operator.backup(false).await.expect("it leads");
    assert!(operator.backup(true).await.is_err_and(|error| error.to_string().contains("another backup")));
    drop(first);
    assert!(operator.backup(true).await.is_ok());
}

#[tokio::test]
async fn web_pages_cannot_operate_a_server() {
    ignore_stalls();
    fix_seeds();
    let (_, operator) = start(&Wires::new(1), (0, 1), 1).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
    let address = listener.local_addr().expect("it is bound");
    tokio::spawn(http::serve(listener, operator, Measured::begin().expect("no other test measures")));
    for (path, headers, status) in [
        ("/v1/members", "Host: localhost:1", "200"),
        ("/v1/members", "Host: [::1]:1", "200"),
        ("/v1/backup", "Host: pages.example", "403"),
        ("/v1/backup", "Host: localhost\r\nOrigin: http://pages.example", "403"),
        ("/v1/backup?rescue=perhaps", "Host: localhost", "400"),
        ("/metrics", "Host: pages.example", "200"),
    ] {
        let (mut stream, mut answer) =
            (TcpStream::connect(address).await.expect("it listens"), String::new());
        let request = format!("GET {path} HTTP/1.1\r\nConnection: close\r\n{headers}\r\n\r\n");
        stream.write_all(request.as_bytes()).await.expect("it reads");
        stream.read_to_string(&mut answer).await.expect("it answers");
        assert_eq!(answer.split(' ').nth(1), Some(status), "{path} {headers}: {answer}");
    }
}
