//! The connections between servers. Each passes through this program, so that it can be cut.

use std::collections::BTreeMap;
use std::io;
use std::net::Ipv4Addr;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// For each server and each of its peers, the way from one to the other.
#[derive(Debug)]
pub struct Links(BTreeMap<(usize, usize), Link>);

#[derive(Debug)]
struct Link {
    /// Where the first server reaches the second.
    port: u16,
    is_cut: watch::Sender<bool>,
    resets: watch::Sender<()>,
}

impl Links {
    /// Begins to pass on connections to these ports.
    ///
    /// # Errors
    /// If there are no free ports.
    pub async fn start(ports: &[u16]) -> io::Result<Self> {
        let (mut links, mut listeners) = (BTreeMap::new(), Vec::new());
        for (from, to) in pairs(ports.len()) {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
            let port = listener.local_addr()?.port();
            links.insert(
                (from, to),
                Link { port, is_cut: watch::Sender::new(false), resets: watch::Sender::new(()) },
            );
            listeners.push((from, to, listener));
        }
        for (from, to, listener) in listeners {
            let (forth, back) = (&links[&(from, to)], &links[&(to, from)]);
            let cuts = (forth.is_cut.subscribe(), back.is_cut.subscribe());
            tokio::spawn(accept(listener, ports[to], cuts, forth.resets.subscribe()));
        }
        Ok(Self(links))
    }

    /// Where a server reaches another.
    pub fn port(&self, from: usize, to: usize) -> u16 {
        self.0[&(from, to)].port
    }

    /// Stops everything that one server sends to another. The connection stays, and the data arrives later.
    pub fn cut(&self, from: usize, to: usize) {
        self.0[&(from, to)].is_cut.send_replace(true);
    }

    /// Cuts a server off from all others.
    pub fn isolate(&self, server: usize) {
        self.0
            .keys()
            .filter(|(from, to)| [*from, *to].contains(&server))
            .for_each(|(from, to)| self.cut(*from, *to));
    }

    /// Closes the connections in both directions.
    pub fn reset(&self, a: usize, b: usize) {
        for way in [(a, b), (b, a)] {
            self.0[&way].resets.send_replace(());
        }
    }

    /// Ends all cuts.
    pub fn mend(&self) {
        self.0.values().for_each(|link| {
            link.is_cut.send_replace(false);
        });
    }
}

/// All pairs of different servers, in both orders.
pub fn pairs(servers: usize) -> impl Iterator<Item = (usize, usize)> {
    (0..servers).flat_map(move |from| (0..servers).map(move |to| (from, to))).filter(|(from, to)| from != to)
}

type Cut = watch::Receiver<bool>;

async fn accept(listener: TcpListener, port: u16, (forth, back): (Cut, Cut), resets: watch::Receiver<()>) {
    loop {
        let Ok((near, _)) = listener.accept().await else { continue };
        let (forth, back, mut resets) = (forth.clone(), back.clone(), resets.clone());
        tokio::spawn(async move {
            resets.mark_unchanged();
            // If the server is down, its peer sees that the connection ends.
            let Ok(far) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await else { return };
            let _ = (near.set_nodelay(true), far.set_nodelay(true)); // They only matter for speed.
            let ((from_near, to_near), (from_far, to_far)) = (near.into_split(), far.into_split());
            tokio::select! {
                _ = pass_on(from_near, to_far, forth) => {}
                _ = pass_on(from_far, to_near, back) => {}
                _ = resets.changed() => {}
            }
        });
    }
}

async fn pass_on(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, mut is_cut: Cut) -> io::Result<()> {
    let mut buffer = vec![0; 16 << 10];
    loop {
        let count = from.read(&mut buffer).await?;
        if count == 0 {
            return Ok(());
        }
        if is_cut.wait_for(|is_cut| !is_cut).await.is_err() {
            return Ok(());
        }
        to.write_all(&buffer[..count]).await?;
    }
}
