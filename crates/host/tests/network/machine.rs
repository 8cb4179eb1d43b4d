//! A real machine runs over the network.

use std::time::Duration;

use althing::raft::{Config, Disk, Index, Input, Membership, Message, Raft, Timer};
use althing::{Event, Machine, NodeSet, Op, Outbox};
use althing_host::network::{self, Inbox, Incoming, Network};
use tokio::time::timeout;

use super::{loopback, node};
use crate::support::{LONG, ignore_stalls};

type Server = Raft<String>;
type Wire = Message<String>;

const COMMANDS: usize = 500;

/// Steps a server, and performs what it asks for. Nobody restarts, so its writes need no disk.
fn step(server: &mut Server, event: Event<Server>, network: &Network<Wire>) {
    let mut out = Outbox::new();
    server.step(event, &mut out);
    for op in out.drain() {
        if let Op::Send { to, message } = op {
            network.send(to, &message).expect("every message can be sent");
        }
    }
}

/// Runs a server until it has committed all commands, and returns them. Server 0 stands for election and never ends.
async fn serve(id: u8, (network, mut inbox): (Network<Wire>, Inbox<Wire>)) -> Vec<String> {
    let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("three servers can vote");
    let mut server = Server::restart(Config::new(node(id), members), Disk::default(), &mut Outbox::new());
    step(&mut server, Event::Timer(Timer::Lease), &network);
    let mut proposed = 0;
    loop {
        let committed = server.log().commands(Index::default(), server.commit()).map(|(_, command)| command);
        let committed: Vec<_> = committed.cloned().collect();
        if id > 0 && committed.len() == COMMANDS {
            return committed;
        }
        let event = if server.is_leader() && proposed < COMMANDS.min(committed.len() + 50) {
            proposed += 1;
            Event::Input(Input::Propose([format!("command {proposed}")].into_iter().collect()))
        } else {
            match timeout(Duration::from_millis(20), inbox.next()).await {
                Ok(Some(Incoming::Message { from, message })) => Event::Message { from, message },
                Ok(Some(Incoming::Unreachable(peer))) => Event::Input(Input::Unreachable(peer)),
                Ok(None) => panic!("the network is up"),
                Err(_) if server.is_leader() => Event::Timer(Timer::Heartbeat),
                Err(_) if id == 0 => Event::Timer(Timer::Election),
                Err(_) => continue,
            }
        };
        step(&mut server, event, &network);
    }
}

#[tokio::test]
async fn raft_replicates_over_the_network() {
    ignore_stalls();
    let mut nodes = Vec::new();
    for id in 0..3 {
        nodes.push(Network::start(network::Config::new("raft", node(id), loopback())).await.unwrap());
    }
    for (network, _) in &nodes {
        for (id, (peer, _)) in (0..).zip(&nodes) {
            network.connect(node(id), &peer.address().to_string());
        }
    }
    let [a, b, c] = <[_; 3]>::try_from(nodes).unwrap();
    let followers = async { tokio::join!(serve(1, b), serve(2, c)) };
    let (committed, same) = tokio::select! {
        _ = serve(0, a) => panic!("server 0 never ends"),
        committed = timeout(LONG, followers) => committed.expect("they commit"),
    };
    assert_eq!(committed, same);
    assert_eq!(committed[COMMANDS - 1], format!("command {COMMANDS}"));
}
