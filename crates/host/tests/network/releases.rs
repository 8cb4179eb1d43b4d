//! Nodes of different releases refuse each other, and say what to do. `.ci/compatible` tries that with the real programs.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use super::{loopback, node, start};
use crate::support::{LONG, Log, ignore_stalls};

const ADVICE: &str = "Stop all processes, upgrade them to the same release, and start them again";
/// The handshake that release 0.11.0 sends from node 0 to node 1 of the cluster "test". It supports only version 1.
const RELEASED_GREETING: &[u8] = b"althing?\x0a\x00\x01\x01\x04test\x00\x01\x00";
/// A greeting with the protocol 13,000, and with fields that this release does not know.
const FUTURE_GREETING: &[u8] = b"althing?\x05\x00\xc8\x65\xff\xff\xff";

/// How release 0.11.0 decodes a greeting: the lowest and the highest version, the cluster, both nodes, and an address.
type ReleasedGreeting = (u16, u16, String, u32, u32, Option<String>);

/// A refusal as release 0.11.0 encodes and decodes it.
fn released_refusal(reason: &str) -> Vec<u8> {
    let content = postcard::to_vec(&(1_u8, reason)).expect("it can be encoded");
    let length = u16::try_from(content.len()).expect("the reason is short");
    [&b"althing!"[..], &length.to_le_bytes(), &content].concat()
}

#[tokio::test]
async fn a_listener_tells_another_release_to_upgrade() {
    ignore_stalls();
    for greeting in [RELEASED_GREETING, FUTURE_GREETING] {
        let (log, _guard) = Log::start();
        let (network, _inbox) = start(1, loopback(), &[]).await;

        let mut stream = TcpStream::connect(network.address()).await.unwrap();
        stream.write_all(greeting).await.unwrap();
        let mut answer = Vec::new();
        timeout(LONG, stream.read_to_end(&mut answer)).await.expect("the listener hangs up").unwrap();

        let reason = format!("the two processes use releases of althing that cannot work together. {ADVICE}");
        assert_eq!(answer, released_refusal(&reason));
        log.expect(1, ADVICE).await;
    }
}

#[tokio::test]
async fn a_dialler_that_the_release_refuses_says_to_upgrade() {
    ignore_stalls();
    let (log, _guard) = Log::start();
    let released = TcpListener::bind(loopback()).await.unwrap();
    let (network, _inbox) = start(0, loopback(), &[(1, released.local_addr().unwrap())]).await;

    let (mut stream, _) = timeout(LONG, released.accept()).await.expect("the node dials").unwrap();
    let mut magic = [0; 8];
    stream.read_exact(&mut magic).await.unwrap();
    let mut greeting = vec![0; stream.read_u16_le().await.unwrap().into()];
    stream.read_exact(&mut greeting).await.unwrap();

    // The release answers only a greeting that it can decode, and refuses an empty range of versions.
    assert_eq!(&magic, b"althing?");
    let (lowest, highest, ..): ReleasedGreeting = postcard::from_bytes_exact(&greeting).unwrap();
    assert!(lowest > highest, "the release would accept the versions {lowest} to {highest}");
    stream.write_all(&released_refusal("n0 speaks other versions of the protocol")).await.unwrap();

    log.expect(0, ADVICE).await;
    assert!(!network.is_connected(node(1)));
}
