use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use althing_host::network::simulated::Wires;
use althing_host::network::{Config, Error, Incoming, Listener, MAX_MESSAGE, Network, SendError, Sockets};
use althing_test_support::sized;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, timeout};

use super::Message::{self, Bytes, Number};
use super::hostile::{WELCOME, hello};
use super::{loopback, next, next_message, node, pair, pair_at, reach, start};
use crate::support::{LONG, Port, ignore_stalls};

#[tokio::test]
async fn messages_arrive_in_order_in_both_directions() {
    ignore_stalls();
    let ((a, mut inbox_a), (b, mut inbox_b)) = pair().await;
    for number in 0..10_000 {
        a.send(node(1), &Number(number)).unwrap();
    }
    for number in 0..10_000 {
        assert_eq!(next(&mut inbox_b).await, Incoming::Message { from: node(0), message: Number(number) });
    }
    b.send(node(0), &Number(7)).unwrap();
    assert_eq!(next_message(&mut inbox_a).await, Number(7));
}

#[tokio::test]
async fn a_message_can_have_many_bytes_but_not_too_many() {
    ignore_stalls();
    let ((a, _inbox), (_b, mut inbox_b)) = pair().await;
    let large = Bytes(vec![7; MAX_MESSAGE - 10]);
    a.send(node(1), &large).unwrap();
    assert!(next_message(&mut inbox_b).await == large);
    assert_eq!(a.send(node(1), &Bytes(vec![7; MAX_MESSAGE])), Err(SendError::TooLarge));
    assert_eq!(a.send(node(2), &Number(1)), Err(SendError::NotAPeer(node(2))));
}

#[tokio::test]
async fn a_restarted_peer_is_reached_again_at_once() {
    ignore_stalls();
    let port = Port::reserve();
    let ((a, mut inbox_a), (b, inbox_b)) = pair_at(loopback(), port.address).await;
    let (address_a, address_b) = (a.address(), b.address());
    b.shutdown().await;
    drop(inbox_b);
    // After a few attempts, the pauses between them are long.
    for _ in 0..6 {
        a.send(node(1), &Number(0)).unwrap();
        while next(&mut inbox_a).await != Incoming::Unreachable(node(1)) {}
    }
    let restarted = Instant::now();
    let (_b, mut inbox_b) = start(1, address_b, &[(0, address_a)]).await;
    reach(&a, 1, &mut inbox_b, 1).await;
    let elapsed = restarted.elapsed();
    assert!(elapsed < Duration::from_millis(500), "{elapsed:?}");
}

#[tokio::test]
async fn after_a_shutdown_the_last_messages_have_arrived_and_the_port_is_free() {
    ignore_stalls();
    let port = Port::reserve();
    let ((a, mut inbox_a), (_b, mut inbox_b)) = pair_at(port.address, loopback()).await;
    reach(&a, 1, &mut inbox_b, 0).await;
    for number in 100..200 {
        a.send(node(1), &Number(number)).unwrap();
    }
    let address = a.address();
    tokio::spawn(a.shutdown()).await.unwrap();
    while let Some(incoming) = inbox_a.next().await {
        assert!(matches!(incoming, Incoming::Unreachable(_)));
    }
    while next_message(&mut inbox_b).await != Number(199) {}
    let again = start(0, address, &[]).await;
    let in_use = Network::<Message>::start(Config::new("test", node(3), address)).await;
    assert!(matches!(in_use, Err(Error::InUse(port)) if port == address));
    drop(again);
}

#[tokio::test]
async fn a_node_listens_on_loopback_unless_it_may_do_more() {
    let config = Config::new("test", node(0), "0.0.0.0:0".parse().unwrap());
    let refused = Network::<Message>::start(config.clone()).await.expect_err("it must be refused");
    assert!(matches!(refused, Error::NotLoopback(_)));
    Network::<Message>::start(Config { allow_remote: true, ..config }).await.unwrap();
}

/// One peer answers nothing, and the host of another one never reads its inbox.
#[tokio::test]
async fn stuck_peers_lose_their_own_messages_and_delay_nobody() {
    ignore_stalls();
    let silent = TcpListener::bind(loopback()).await.unwrap();
    let (b, mut inbox_b) = start(1, loopback(), &[]).await;
    let (busy, _unread) = start(3, loopback(), &[]).await;
    let peers = [(1, b.address()), (2, silent.local_addr().unwrap()), (3, busy.address())];
    let (a, mut inbox_a) = start(0, loopback(), &peers).await;
    b.connect(node(0), &a.address().to_string());
    busy.connect(node(0), &a.address().to_string());
    reach(&a, 1, &mut inbox_b, 0).await;
    let (mut lost, mut number) = (BTreeSet::new(), 1_000_000);
    while lost.len() < 2 {
        number += 1;
        a.send(node(1), &Number(number)).unwrap();
        while next_message(&mut inbox_b).await != Number(number) {}
        for stuck in [2, 3] {
            a.send(node(stuck), &Bytes(vec![0; 1 << 20])).unwrap();
        }
        while let Some(incoming) = inbox_a.try_next() {
            let Incoming::Unreachable(peer) = incoming else { panic!("nobody sends") };
            assert_ne!(peer, node(1));
            lost.insert(peer);
        }
    }
}

/// A cut cable closes no connection, so both sides have to notice the silence.
#[tokio::test(start_paused = true)]
async fn dead_connections_are_noticed() {
    let wires = Wires::new(1);
    let [near, far] = [1, 2].map(|machine| SocketAddr::from(([127, 0, 0, machine], 7100)));
    let mut silent = wires.machine(far.ip()).listen(far).await.unwrap();
    let config = Config { peers: [(node(1), far.to_string())].into(), ..Config::new("test", node(0), near) };
    let (_a, mut inbox_a) = Network::start_with(wires.machine(near.ip()), config).await.unwrap();
    let (mut accepted, _) = silent.accept().await.unwrap();
    accepted.read_exact(&mut hello(1, 0, 1)).await.unwrap();
    accepted.write_all(WELCOME).await.unwrap();
    let mut connected = wires.machine(far.ip()).connect(&near.to_string()).await.unwrap();
    connected.write_all(&hello(1, 1, 0)).await.unwrap();
    connected.read_exact(&mut [0; WELCOME.len()]).await.unwrap();

    let before = Instant::now();
    assert_eq!(next(&mut inbox_a).await, Incoming::Unreachable(node(1)));
    connected.read_to_end(&mut Vec::new()).await.unwrap();
    assert!(before.elapsed() < Duration::from_secs(5));
}

/// Each direction has its own connection, so one can be cut without the other.
#[tokio::test]
async fn a_proxy_can_cut_one_direction() {
    ignore_stalls();
    let (b, mut inbox_b) = start(1, loopback(), &[]).await;
    let port = Port::reserve();
    let proxy = TcpListener::bind(port.address).await.unwrap();
    let (a, mut inbox_a) = start(0, loopback(), &[(1, proxy.local_addr().unwrap())]).await;
    b.connect(node(0), &a.address().to_string());
    let address_b = b.address();
    let forwarding = tokio::spawn(async move {
        let (mut near, _) = proxy.accept().await.unwrap();
        let mut far = TcpStream::connect(address_b).await.unwrap();
        copy_bidirectional(&mut near, &mut far).await
    });
    reach(&a, 1, &mut inbox_b, 0).await;
    forwarding.abort();
    while next(&mut inbox_a).await != Incoming::Unreachable(node(1)) {}
    b.send(node(0), &Number(1)).unwrap();
    assert_eq!(next_message(&mut inbox_a).await, Number(1));
}

#[tokio::test]
async fn a_removed_peer_is_refused() {
    ignore_stalls();
    let ((a, mut inbox_a), (b, _inbox_b)) = pair().await;
    reach(&b, 0, &mut inbox_a, 0).await;
    a.disconnect(node(1));
    assert_eq!(a.send(node(1), &Number(0)), Err(SendError::NotAPeer(node(1))));
    // A stranger hears why it is refused.
    let mut stranger = TcpStream::connect(a.address()).await.unwrap();
    stranger.write_all(&hello(1, 1, 0)).await.unwrap();
    let mut answer = Vec::new();
    stranger.read_to_end(&mut answer).await.unwrap();
    assert!(answer.ends_with(b"n1 is not a peer of n0"), "{}", String::from_utf8_lossy(&answer));
}

/// The shutdown comes before there is a connection.
#[tokio::test]
async fn what_was_sent_last_still_arrives() {
    ignore_stalls();
    let (b, mut inbox_b) = start(1, loopback(), &[(0, loopback())]).await;
    let (a, _inbox_a) = start(0, loopback(), &[(1, b.address())]).await;
    a.send(node(1), &Number(7)).unwrap();
    a.shutdown().await;
    assert_eq!(next_message(&mut inbox_b).await, Number(7));
}

/// Each pair of small numbers takes two bytes, and more in memory. A unit test of the decoder checks the same at a
/// smaller scale, with a smaller limit.
#[tokio::test]
async fn a_list_of_pairs_may_be_as_long_as_a_message() {
    ignore_stalls();
    let b = Config::new("pairs", node(1), loopback());
    let (b, mut inbox_b) = Network::<Vec<(u64, u64)>>::start(b).await.unwrap();
    let (a, _inbox_a) = Network::start(Config::new("pairs", node(0), loopback())).await.unwrap();
    a.connect(node(1), &b.address().to_string());
    b.connect(node(0), &a.address().to_string());
    let pairs = vec![(1, 2); sized(50_000, MAX_MESSAGE / 2 - 10)];
    a.send(node(1), &pairs).unwrap();
    let arrived = timeout(LONG, inbox_b.next()).await;
    assert!(arrived == Ok(Some(Incoming::Message { from: node(0), message: pairs })), "it was refused");
}

#[tokio::test]
async fn a_node_that_others_do_not_know_introduces_itself() {
    ignore_stalls();
    let (a, mut inbox_a) = start(0, loopback(), &[]).await;
    let port = Port::reserve();
    let (b, mut inbox_b) = start(1, port.address, &[(0, a.address()), (1, port.address)]).await;
    reach(&b, 0, &mut inbox_a, 0).await;
    reach(&a, 1, &mut inbox_b, 0).await;
    assert!(a.connected().contains(node(1)));
}

/// It may be the address of a proxy.
#[tokio::test]
async fn the_address_that_a_node_was_told_wins() {
    ignore_stalls();
    let (a, mut inbox_a) = start(0, loopback(), &[]).await;
    let proxy = TcpListener::bind(loopback()).await.unwrap();
    a.connect(node(1), &proxy.local_addr().unwrap().to_string());
    drop(proxy.accept().await.unwrap());
    let port = Port::reserve();
    let (b, _inbox) = start(1, port.address, &[(0, a.address()), (1, port.address)]).await;
    reach(&b, 0, &mut inbox_a, 0).await;
    drop(proxy.accept().await.unwrap()); // Still there, and not at the node itself.
    assert!(a.connected().is_empty());
}
