//! Bad bytes close their own connection, and nothing else.

use std::time::Duration;

use althing_host::network::{Config, Incoming, MAX_MESSAGE, Network};
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};

use super::{loopback, node, reach, start};
use crate::support::ignore_stalls;

/// The greeting of a node of the cluster "test". The bytes before the version are the protocol, 12,000.
pub(super) fn hello(version: u8, from: u8, to: u8) -> Vec<u8> {
    [&b"althing?"[..], &[11, 0, 0xe0, 0x5d, version, 4], b"test", &[from, to, 0]].concat()
}

/// The answer to a good greeting.
pub(super) const WELCOME: &[u8; 11] = b"althing!\x01\x00\x02";

/// In place of a frame's length: a piece of a long message follows.
const PIECE: u32 = u32::MAX - 2;

/// Sends bytes and waits until the other side closes the connection.
async fn send_until_closed(stream: &mut TcpStream, bytes: &[u8]) {
    // The other side may stop reading before the end.
    let _ = stream.write_all(bytes).await;
    let mut answer = Vec::new();
    let closed = timeout(Duration::from_secs(2), stream.read_to_end(&mut answer)).await;
    assert!(closed.is_ok(), "it would have been closed for its silence only");
}

fn frame(length: u32, content: &[u8]) -> Vec<u8> {
    [&length.to_le_bytes(), content].concat()
}

#[tokio::test]
async fn bad_frames_close_their_connection_and_everything_else_goes_on() {
    ignore_stalls();
    let (b, mut inbox_b) = start(1, loopback(), &[(2, loopback())]).await;
    let (a, _inbox_a) = start(0, loopback(), &[(1, b.address())]).await;
    b.connect(node(0), &a.address().to_string());
    let first = reach(&a, 1, &mut inbox_b, 0).await;

    let nested = vec![2; 10_000_000];
    // A trillion bytes, or a trillion units. Those are refused only after millions of them were decoded.
    let trillion = [sized(1, 3), 0x80, 0x80, 0x80, 0x80, 0x80, 0x20];
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut frames = vec![
        frame(10_000_000, &nested),
        frame(7, &trillion),
        frame(u32::MAX - 1, &[0; 100]),
        // A piece that is too long, and more pieces than anybody but a leader may send.
        frame(PIECE, &frame(1 << 20, &[])),
        frame(PIECE, &frame(1 << 16, &[0; 1 << 16])).repeat((MAX_MESSAGE >> 16) + 1),
        frame(3, &[0, 1, 1]),
        frame(0, &[]),
        frame(1, &[9]),
    ];
    for _ in 0..50 {
        let mut noise = vec![0; 100];
        rng.fill(&mut noise[..]);
        frames.push(frame(100, &noise));
    }
    for bytes in frames {
        let mut stream = TcpStream::connect(b.address()).await.unwrap();
        stream.write_all(&hello(1, 2, 1)).await.unwrap();
        let mut welcome = [0; WELCOME.len()];
        stream.read_exact(&mut welcome).await.unwrap();
        assert_eq!(welcome, *WELCOME);
        send_until_closed(&mut stream, &bytes).await;
    }
    // Nothing was lost meanwhile, because the connection is still the same.
    a.send(node(1), &super::Number(1_000_000)).unwrap();
    let mut expected = first;
    while expected != 1_000_000 {
        let super::Number(number) = super::next_message(&mut inbox_b).await else {
            panic!("a bad frame arrived")
        };
        assert!(number == expected + 1 || number == 1_000_000);
        expected = number;
    }
}

#[tokio::test]
async fn bad_greetings_are_refused() {
    ignore_stalls();
    let (b, _inbox_b) = start(1, loopback(), &[(0, loopback())]).await;
    for bytes in [
        b"GET / HTTP/1.1\r\n\r\n".to_vec(),
        b"althing?\xff\xff".to_vec(),
        b"althing?\x04\x00\xff\xff\xff\xff".to_vec(),
        hello(9, 0, 1),
        hello(1, 0, 2),
        hello(1, 1, 1),
        hello(1, 200, 1),
        // Node 200, with an address. No server has such a number.
        b"althing?\x18\x00\xe0\x5d\x01\x04test\xc8\x01\x01\x01\x0b127.0.0.1:1".to_vec(),
    ] {
        let mut stream = TcpStream::connect(b.address()).await.unwrap();
        send_until_closed(&mut stream, &bytes).await;
    }
}

/// Whoever only connects makes room for others.
#[tokio::test]
async fn silent_connections_lock_nobody_out() {
    // macOS allows 256 open files by default, and both ends of each connection are in this process.
    rlimit::increase_nofile_limit(1_024).expect("the limit can be raised");
    ignore_stalls();
    let started = Instant::now();
    let (b, mut inbox_b) = start(1, loopback(), &[]).await;
    let mut silent = Vec::new();
    for _ in 0..200 {
        silent.push(TcpStream::connect(b.address()).await.unwrap());
    }
    let (a, _inbox_a) = start(0, loopback(), &[(1, b.address())]).await;
    b.connect(node(0), &a.address().to_string());
    reach(&a, 1, &mut inbox_b, 0).await;
    let closed = silent[0].read(&mut [0; 1]).await;
    assert!(matches!(closed, Ok(0) | Err(_)));
    assert!(started.elapsed() < Duration::from_secs(2), "it was only too slow");
}

/// Each closes the other's connections, and neither may keep the processor busy with it.
#[tokio::test]
async fn nodes_that_cannot_read_each_other_try_less_and_less_often() {
    ignore_stalls();
    let (a, mut inbox_a) = start(0, loopback(), &[]).await;
    let config = Config::new("test", node(1), loopback());
    let (b, mut inbox_b) = Network::<String>::start(config).await.unwrap();
    a.connect(node(1), &b.address().to_string());
    b.connect(node(0), &a.address().to_string());
    let started = Instant::now();
    let (mut lost_by_a, mut lost_by_b) = (0, 0);
    while lost_by_a < 6 || lost_by_b < 6 {
        a.send(node(1), &super::Number(7)).unwrap();
        b.send(node(0), &"seven".to_string()).unwrap();
        tokio::select! {
            incoming = inbox_a.next() => lost_by_a += u32::from(incoming == Some(Incoming::Unreachable(node(1)))),
            incoming = inbox_b.next() => lost_by_b += u32::from(incoming == Some(Incoming::Unreachable(node(0)))),
        }
    }
    assert!(started.elapsed() > Duration::from_millis(100), "{:?}", started.elapsed());
}
