//! A network in memory, for simulations. Parts of it can fail.
//!
//! ```
//! use std::net::SocketAddr;
//!
//! use althing_host::network::simulated::Wires;
//! use althing_host::network::{Listener, Sockets};
//! use tokio::io::{AsyncReadExt, AsyncWriteExt};
//!
//! # #[tokio::main(flavor = "current_thread", start_paused = true)]
//! # async fn main() -> std::io::Result<()> {
//! let wires = Wires::new(1);
//! let [a, b] = [1, 2].map(|machine| SocketAddr::from(([127, 0, 0, machine], 7100)));
//! let mut listener = wires.machine(b.ip()).listen(b).await?;
//! let mut near = wires.machine(a.ip()).connect(&b.to_string()).await?;
//! let (mut far, _) = listener.accept().await?;
//!
//! wires.cut(a.ip(), b.ip()); // Nothing that `a` sends arrives...
//! near.write_all(b"hello").await?;
//! wires.mend(a.ip(), b.ip()); // ...until now.
//! assert_eq!(far.read_u8().await?, b'h');
//! # Ok(())
//! # }
//! ```
//!
//! A connection behaves as one of TCP does. What was sent while a wire was cut arrives later, and nothing is lost or
//! changed on the way. That is why we don't use the crate `turmoil`: it sends nothing again, so each cut would end all
//! connections. Nor can it pause a process.

mod link;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU64;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, ReadHalf, WriteHalf, duplex, split};
use tokio::sync::{Notify, mpsc};
use tokio::time::sleep;

use super::sockets;
use link::Link;

/// How many bytes a connection holds on each side.
const ROOM: usize = 64 << 10;

/// How many milliseconds bytes travel. One journey in 50 takes up to ten times as long.
const JOURNEY: RangeInclusive<u64> = 1..=3;

/// The network between simulated machines. Its clones are the same one.
#[derive(Clone)]
pub struct Wires(Arc<Shared>);

struct Shared {
    state: Mutex<State>,
    /// A wire was mended.
    mended: Notify,
}

struct State {
    random: fastrand::Rng,
    listeners: BTreeMap<SocketAddr, mpsc::UnboundedSender<Accepted>>,
    cut: BTreeSet<Route>,
    links: BTreeMap<Route, Arc<Link>>,
    /// The addresses of each name, and how long a lookup takes.
    names: BTreeMap<String, (Vec<SocketAddr>, Duration)>,
    /// The port of the latest connection.
    port: u16,
}

/// From one machine to another.
type Route = (IpAddr, IpAddr);

/// A connection, and where it comes from.
type Accepted = (DuplexStream, SocketAddr);

impl Wires {
    /// A network whose delays depend only on this seed, and on what the machines do.
    pub fn new(seed: u64) -> Self {
        let random = fastrand::Rng::with_seed(seed);
        let (listeners, cut, port) = (BTreeMap::new(), BTreeSet::new(), 0);
        let state = Mutex::new(State {
            random,
            listeners,
            cut,
            links: BTreeMap::new(),
            names: BTreeMap::new(),
            port,
        });
        Self(Arc::new(Shared { state, mended: Notify::new() }))
    }

    /// The sockets of the machine with this address.
    pub fn machine(&self, address: IpAddr) -> Sockets {
        Sockets { wires: self.clone(), address }
    }

    /// From now on, nothing from one machine arrives at the other.
    pub fn cut(&self, from: IpAddr, to: IpAddr) {
        crate::lock(&self.0.state).cut.insert((from, to));
    }

    /// Lets everything arrive that was held up.
    pub fn mend(&self, from: IpAddr, to: IpAddr) {
        crate::lock(&self.0.state).cut.remove(&(from, to));
        self.0.mended.notify_waiters();
    }

    /// Gives new connections from one machine to the other this delay, in that direction. They share the bandwidth.
    pub fn shape(&self, from: IpAddr, to: IpAddr, delay: Duration, bytes_per_second: NonZeroU64) {
        crate::lock(&self.0.state).links.insert((from, to), Arc::new(Link::new(delay, bytes_per_second)));
    }

    /// Lets a name with a port, such as `db:7100`, resolve to these addresses. Each lookup takes `delay`.
    pub fn name(&self, name: &str, addresses: &[SocketAddr], delay: Duration) {
        crate::lock(&self.0.state).names.insert(name.into(), (addresses.into(), delay));
    }

    async fn lookup(&self, address: &str) -> io::Result<Vec<SocketAddr>> {
        let named = crate::lock(&self.0.state).names.get(address).cloned();
        let Some((addresses, delay)) = named else {
            return Ok(vec![address.parse().map_err(io::Error::other)?]);
        };
        sleep(delay).await;
        Ok(addresses)
    }

    fn link(&self, route: Route) -> Option<Arc<Link>> {
        crate::lock(&self.0.state).links.get(&route).cloned()
    }

    /// Takes as long as bytes need from one machine to the other.
    async fn travel(&self, route: Route) {
        let duration = self.link(route).map(|link| link.delay).unwrap_or_else(|| {
            let random = &mut crate::lock(&self.0.state).random;
            Duration::from_millis(
                random.u64(JOURNEY) * if random.u8(..50) == 0 { random.u64(1..=10) } else { 1 },
            )
        });
        sleep(duration).await;
        self.until_mended(route).await;
    }

    async fn until_mended(&self, route: Route) {
        loop {
            let mended = self.0.mended.notified();
            if !crate::lock(&self.0.state).cut.contains(&route) {
                return;
            }
            mended.await;
        }
    }

    /// Carries bytes in one direction until either side has closed the connection.
    async fn carry(self, mut from: ReadHalf<DuplexStream>, mut to: WriteHalf<DuplexStream>, route: Route) {
        if let Some(link) = self.link(route) {
            return link.carry(from, to, &self, route).await;
        }
        let mut bytes = vec![0; ROOM];
        loop {
            let read = from.read(&mut bytes).await.unwrap_or(0);
            self.travel(route).await;
            if read == 0 || to.write_all(&bytes[..read]).await.is_err() {
                let _ = to.shutdown().await; // The other side may be gone.
                return;
            }
        }
    }
}

/// The sockets of a simulated machine.
pub struct Sockets {
    wires: Wires,
    address: IpAddr,
}

impl sockets::Sockets for Sockets {
    type Stream = DuplexStream;
    type Listener = Listener;

    async fn listen(&self, address: SocketAddr) -> io::Result<Listener> {
        let listeners = &mut crate::lock(&self.wires.0.state).listeners;
        if listeners.get(&address).is_some_and(|listener| !listener.is_closed()) {
            return Err(io::ErrorKind::AddrInUse.into());
        }
        let (sender, accepted) = mpsc::unbounded_channel();
        listeners.insert(address, sender);
        Ok(Listener { address, accepted })
    }

    async fn resolve(&self, address: &str) -> io::Result<Vec<String>> {
        Ok(self.wires.lookup(address).await?.iter().map(SocketAddr::to_string).collect())
    }

    /// Tries the addresses of a name one after another, as the system's sockets do.
    async fn connect(&self, address: &str) -> io::Result<DuplexStream> {
        for address in self.wires.lookup(address).await? {
            if let Ok(stream) = self.connect_to(address).await {
                return Ok(stream);
            }
        }
        Err(io::ErrorKind::ConnectionRefused.into())
    }
}

impl Sockets {
    async fn connect_to(&self, address: SocketAddr) -> io::Result<DuplexStream> {
        let (there, back) = ((self.address, address.ip()), (address.ip(), self.address));
        self.wires.travel(there).await;
        let (near, wire) = duplex(ROOM);
        let (end_of_wire, far) = duplex(ROOM);
        let is_accepted = {
            let mut state = crate::lock(&self.wires.0.state);
            state.port = state.port.wrapping_add(1);
            let from = SocketAddr::new(self.address, state.port);
            state.listeners.get(&address).is_some_and(|listener| listener.send((far, from)).is_ok())
        };
        self.wires.travel(back).await;
        if !is_accepted {
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        let ((sent, received), (answered, delivered)) = (split(wire), split(end_of_wire));
        tokio::spawn(self.wires.clone().carry(sent, delivered, there));
        tokio::spawn(self.wires.clone().carry(answered, received, back));
        Ok(near)
    }
}

/// Accepts connections to a simulated machine.
pub struct Listener {
    address: SocketAddr,
    accepted: mpsc::UnboundedReceiver<Accepted>,
}

impl sockets::Listener for Listener {
    type Stream = DuplexStream;

    fn address(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }

    async fn accept(&mut self) -> io::Result<Accepted> {
        self.accepted.recv().await.ok_or_else(|| io::ErrorKind::NotConnected.into())
    }
}
