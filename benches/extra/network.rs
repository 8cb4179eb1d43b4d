//! Measures the host's network between two nodes of this process, on loopback:
//!
//! `cargo bench -p althing-benches --bench network`
//!
//! Beside it, two bare sockets play the same ping-pong. The best of the rounds counts, because others may use the
//! processors, too.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use althing::NodeId;
use althing_host::network::{Config, Inbox, Incoming, Network};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

const ROUNDS: usize = 7;
const PINGS: u32 = 10_000;
const MESSAGES: u32 = 1_000_000;
/// How many messages of a stream may be on their way, so that none is lost.
const AHEAD: u32 = 16_384;

/// Like a small command: a number, and 16 bytes.
type Message = (u32, String);

fn message(number: u32) -> Message {
    (number, "0123456789abcdef".to_string())
}

async fn start(id: u8, peers: &[(NodeId, SocketAddr)]) -> (Network<Message>, Inbox<Message>) {
    let id = NodeId::new(id).expect("there are 128 nodes");
    let peers: BTreeMap<_, _> = peers.iter().map(|(peer, address)| (*peer, address.to_string())).collect();
    let config = Config { peers, ..Config::new("bench", id, SocketAddr::from(([127, 0, 0, 1], 0))) };
    Network::start(config).await.expect("the port is free")
}

async fn receive(inbox: &mut Inbox<Message>) -> u32 {
    loop {
        if let Incoming::Message { message, .. } = inbox.next().await.expect("the network is up") {
            return message.0;
        }
    }
}

/// Sends everything back, or only every `AHEAD / 4`th message.
async fn answer(network: Network<Message>, mut inbox: Inbox<Message>, to: NodeId) {
    loop {
        let number = receive(&mut inbox).await;
        if number < PINGS || number.is_multiple_of(AHEAD / 4) {
            network.send(to, &message(number)).expect("it is a peer");
        }
    }
}

async fn ping_pong(network: &Network<Message>, inbox: &mut Inbox<Message>, to: NodeId) -> Duration {
    let start = Instant::now();
    for number in 0..PINGS {
        network.send(to, &message(number)).expect("it is a peer");
        assert_eq!(receive(inbox).await, number);
    }
    start.elapsed() / PINGS
}

async fn stream(network: &Network<Message>, inbox: &mut Inbox<Message>, to: NodeId) -> Duration {
    let (start, first) = (Instant::now(), AHEAD);
    let mut answered = first;
    for number in first..=first + MESSAGES / AHEAD * AHEAD {
        while number >= answered + AHEAD {
            answered = receive(inbox).await;
        }
        network.send(to, &message(number)).expect("it is a peer");
    }
    while answered < first + MESSAGES / AHEAD * AHEAD {
        answered = receive(inbox).await;
    }
    start.elapsed()
}

async fn bare_ping_pong() -> std::io::Result<Duration> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let mut near = TcpStream::connect(listener.local_addr()?).await?;
    let (mut far, _) = listener.accept().await?;
    near.set_nodelay(true)?;
    far.set_nodelay(true)?;
    let echo = tokio::spawn(async move {
        let mut bytes = [0; 22];
        while far.read_exact(&mut bytes).await.is_ok() && far.write_all(&bytes).await.is_ok() {}
    });
    let (start, mut bytes) = (Instant::now(), [0; 22]);
    for _ in 0..PINGS {
        near.write_all(&bytes).await?;
        near.read_exact(&mut bytes).await?;
    }
    echo.abort();
    Ok(start.elapsed() / PINGS)
}

#[tokio::main]
async fn main() {
    althing_test_support::exit_unless_benchmarking();

    let a = NodeId::new(0).expect("there are 128 nodes");
    let b = NodeId::new(1).expect("there are 128 nodes");
    let (network, mut inbox) = start(0, &[]).await;
    let (other, other_inbox) = start(1, &[(a, network.address())]).await;
    network.connect(b, &other.address().to_string());
    tokio::spawn(answer(other, other_inbox, a));

    // The work runs in a task, because the main thread is not one of the runtime's.
    let rounds = tokio::spawn(async move {
        let [mut bare, mut ping, mut streamed] = [Duration::MAX; 3];
        for _ in 0..ROUNDS {
            bare = bare.min(bare_ping_pong().await.expect("sockets work"));
            ping = ping.min(ping_pong(&network, &mut inbox, b).await);
            streamed = streamed.min(stream(&network, &mut inbox, b).await);
        }
        println!("round trip, bare sockets: {bare:?}");
        println!("round trip, network:      {ping:?}");
        println!("stream: {:.0} messages/s", f64::from(MESSAGES / AHEAD * AHEAD) / streamed.as_secs_f64());
    });
    rounds.await.expect("the rounds end");
}
