//! Connections over slow links, and to names with several addresses.

use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::time::Duration;

use althing_host::network::simulated::Wires;
use althing_host::network::{Config, Listener, Network, Sockets};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep};

use super::node;

const SECOND: Duration = Duration::from_secs(1);

fn socket(machine: u8) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, machine], 7100))
}

/// Node 1 knows node 2 by the name `peer:7100`.
async fn pair(wires: &Wires) -> [Network<u8>; 2] {
    let start = async |id, peer, address: &str| {
        let config = Config {
            peers: [(node(peer), address.into())].into(),
            ..Config::new("test", node(id), socket(id))
        };
        Network::start_with(wires.machine(socket(id).ip()), config).await.expect("the port is free").0
    };
    [start(1, 2, "peer:7100").await, start(2, 1, &socket(1).to_string()).await]
}

#[tokio::test(start_paused = true)]
async fn the_one_good_address_of_a_name_is_found_in_any_order() {
    for seed in 0..40 {
        let wires = Wires::new(seed);
        // Machine 3 refuses, 4 is silent, and 5 accepts connections but never reads.
        wires.cut(socket(1).ip(), socket(4).ip());
        let _deaf = wires.machine(socket(5).ip()).listen(socket(5)).await.unwrap();
        let mut addresses = [2, 3, 4, 5].map(socket);
        fastrand::Rng::with_seed(seed).shuffle(&mut addresses);
        wires.name("peer:7100", &addresses, Duration::ZERO);
        let networks = pair(&wires).await;
        sleep(3 * SECOND).await;
        assert!(networks[0].is_connected(node(2)), "{addresses:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_name_that_leaves_a_silent_address_is_followed_within_two_seconds() {
    let wires = Wires::new(1);
    wires.cut(socket(1).ip(), socket(4).ip());
    wires.name("peer:7100", &[socket(4)], Duration::ZERO);
    let networks = pair(&wires).await;
    sleep(100 * SECOND).await;
    assert!(!networks[0].is_connected(node(2)));
    wires.name("peer:7100", &[socket(2)], Duration::ZERO);
    sleep(2 * SECOND).await;
    assert!(networks[0].is_connected(node(2)));
}

#[tokio::test(start_paused = true)]
async fn a_shaped_wire_takes_its_delay_once_and_its_time_for_each_byte() -> std::io::Result<()> {
    let wires = Wires::new(1);
    wires.shape(socket(1).ip(), socket(2).ip(), SECOND, NonZeroU64::new(100_000).unwrap());
    let mut listener = wires.machine(socket(2).ip()).listen(socket(2)).await?;
    let mut near = wires.machine(socket(1).ip()).connect(&socket(2).to_string()).await?;
    let (mut far, _) = listener.accept().await?;
    let sent: Vec<u8> = (0..=250).cycle().take(300_000).collect();
    let mut received = vec![0; sent.len()];
    let start = Instant::now();
    tokio::try_join!(near.write_all(&sent), far.read_exact(&mut received))?;
    assert!(
        sent == received && (4_000..4_020).contains(&start.elapsed().as_millis()),
        "{:?}",
        start.elapsed()
    );
    Ok(())
}
