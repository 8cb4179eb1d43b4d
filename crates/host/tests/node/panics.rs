//! A node ends with an error if a task that it needs panics, and survives a panic of its log or of a task that serves one
//! connection.

use std::io;
use std::net::SocketAddr;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::time::Duration;

use althing_host::journal::simulated::{Disk, Fault};
use althing_host::network::simulated::{self, Wires};
use althing_host::network::{self, Incoming, Listener, Network, Sockets};
use althing_host::node::{Config, Error, Node};
use serde::{Deserialize, Deserializer, Serialize};
use tokio::time::{sleep, timeout};

use super::simulated::{address, start_among};
use super::{Counter, node};
use crate::support::broken_log::{break_at_each_line, breaks_after, call_as_stranger};
use crate::support::{LONG, Log};

fn assert_panicked(ended: Result<(), Arc<Error>>) {
    let error = ended.expect_err("nobody has stopped the node");
    assert!(matches!(*error, Error::Panicked), "{error}");
}

fn config() -> Config<Counter> {
    Config::new("", network::Config::new("test", node(0), address(0)), |never| match never {})
}

/// Node 0 answers, loses both peers, and must answer again when one of them is back.
async fn replica() {
    let wires = Wires::new(1);
    let disks = [(); 3].map(|()| Disk::default());
    let start = |id: u8| start_among::<Counter>(3, id, disks[usize::from(id)].clone(), &wires);
    let (replica, _) = start(0).await;
    let answer = || async {
        while replica.ask(1).await.is_err() {
            sleep(Duration::from_millis(10)).await;
        }
    };

    let scenario = async {
        let peers = [start(1).await, start(2).await];
        answer().await;

        call_as_stranger(&wires, address(0)).await;
        for (peer, _) in peers {
            peer.shutdown().await.expect("it is healthy");
        }
        sleep(Duration::from_secs(1)).await;

        let _peer = start(1).await;
        answer().await;
    };
    tokio::select! {
        biased;
        ended = replica.ended() => panic!("the node has ended: {ended:?}"),
        () = scenario => {}
    }
}

#[test]
fn a_node_works_wherever_its_log_breaks() {
    let lines = break_at_each_line(|line| line.contains("node=n0"), replica);
    assert!(lines >= 5, "{lines}");
}

/// The log and the journal are often on the same disk.
#[test]
fn a_broken_log_does_not_hide_why_a_node_has_stopped() {
    let scenario = async || {
        let disk = Disk::default();
        let sockets = Wires::new(1).machine(address(0).ip());
        let (counter, run) = Node::simulate(disk.clone(), sockets, config(), ()).await.expect("it starts");
        tokio::spawn(run);

        disk.plan(disk.operations(), Fault::Failure(io::ErrorKind::StorageFull));
        counter.ask(1).await.expect_err("the disk is full");
        let error = counter.ended().await.expect_err("the disk is full");
        assert!(matches!(*error, Error::Journal(_)), "{error}");
    };
    assert!(breaks_after(0, |_| true, scenario));
}

/// Sockets whose listener panics.
struct Deaf;

impl Sockets for Deaf {
    type Stream = <simulated::Sockets as Sockets>::Stream;
    type Listener = Self;

    async fn listen(&self, _: SocketAddr) -> io::Result<Self> {
        Ok(Self)
    }

    async fn connect(&self, _: &str) -> io::Result<Self::Stream> {
        Err(io::ErrorKind::ConnectionRefused.into())
    }
}

impl Listener for Deaf {
    type Stream = <Self as Sockets>::Stream;

    fn address(&self) -> io::Result<SocketAddr> {
        Ok(address(0))
    }

    async fn accept(&mut self) -> io::Result<(Self::Stream, SocketAddr)> {
        sleep(Duration::from_secs(1)).await;
        resume_unwind(Box::new("the listener has a bug"))
    }
}

#[tokio::test(start_paused = true)]
async fn a_panic_while_accepting_ends_the_node() {
    let (counter, run) = Node::simulate(Disk::default(), Deaf, config(), ()).await.expect("it starts");
    tokio::spawn(run);
    assert_eq!(counter.ask(1).await, Ok(1));
    assert_panicked(timeout(LONG, counter.ended()).await.expect("the node ends"));
}

/// Sockets that listen as usual, and panic when the task that dials a peer looks up its name.
struct Mute(simulated::Sockets);

impl Sockets for Mute {
    type Stream = <simulated::Sockets as Sockets>::Stream;
    type Listener = <simulated::Sockets as Sockets>::Listener;

    async fn listen(&self, address: SocketAddr) -> io::Result<Self::Listener> {
        self.0.listen(address).await
    }

    async fn resolve(&self, _: &str) -> io::Result<Vec<String>> {
        sleep(Duration::from_millis(100)).await;
        resume_unwind(Box::new("the resolver has a bug"))
    }

    async fn connect(&self, _: &str) -> io::Result<Self::Stream> {
        Err(io::ErrorKind::ConnectionRefused.into())
    }
}

#[tokio::test(start_paused = true)]
async fn a_panic_while_dialling_ends_the_node() {
    let mut config = config();
    config.network.peers.insert(node(1), address(1).to_string());
    let sockets = Mute(Wires::new(1).machine(address(0).ip()));
    let (counter, run) = Node::simulate(Disk::default(), sockets, config, ()).await.expect("it starts");
    tokio::spawn(run);

    assert_eq!(counter.ask(1).await, Ok(1));
    assert_panicked(timeout(LONG, counter.ended()).await.expect("the node ends"));
}

/// Decoding 13 panics. A sender reads each message back, so it must send a plain `u8`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Unlucky(u8);

impl<'de> Deserialize<'de> for Unlucky {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match u8::deserialize(deserializer)? {
            13 => resume_unwind(Box::new("the decoder has a bug")),
            number => Ok(Self(number)),
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_panic_while_receiving_costs_only_its_connection_and_is_logged() {
    let (log, _guard) = Log::start();
    let wires = Wires::new(1);
    let sockets = |id| wires.machine(address(id).ip());
    let config = |id| network::Config {
        peers: [0, 1].map(|peer| (node(peer), address(peer).to_string())).into(),
        ..network::Config::new("test", node(id), address(id))
    };
    let (_receiver, mut inbox) = Network::start_with(sockets(0), config(0)).await.expect("it starts");
    let (sender, _) = Network::<u8>::start_with(sockets(1), config(1)).await.expect("it starts");

    sender.send(node(0), &13).expect("it is a peer");
    log.expect(0, "closed a connection, because its task has panicked").await;
    sleep(Duration::from_secs(1)).await;

    sender.send(node(0), &7).expect("it is a peer");
    let received = timeout(LONG, inbox.next()).await.expect("it arrives");
    assert_eq!(received, Some(Incoming::Message { from: node(1), message: Unlucky(7) }));
}

/// The task that hands out the answers belongs to the runtime that has started the node.
#[test]
fn a_node_answers_after_the_runtime_that_started_it_has_ended() {
    let runtime = || tokio::runtime::Builder::new_current_thread().build().expect("it needs nothing");
    let mut config = Config { patience: LONG, ..config() };
    config.network.listen.set_port(0);

    let counter = runtime().block_on(Node::start_in(|| Ok(Disk::default()), config, ())).expect("it starts");
    assert_eq!(runtime().block_on(counter.ask(1)), Ok(1));
}
