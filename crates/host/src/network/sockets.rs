//! Where connections come from.

use std::future::Future;
use std::io;
use std::net::SocketAddr;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket, TcpStream};

/// How many connections may wait to be accepted, as when all contractors come back at once. The system may allow fewer.
const BACKLOG: u32 = 4_096;
/// Incoming connections leave this many open files to the journal and the application, or a quarter of a lower limit.
#[cfg(unix)]
const RESERVED_FILES: u64 = 64;

/// Opens connections. [`Tcp`] is the real one; a simulation has its own.
pub trait Sockets: Send + Sync + 'static {
    /// A connection.
    type Stream: AsyncRead + AsyncWrite + Unpin + Send + 'static;
    /// Accepts connections until it is dropped.
    type Listener: Listener<Stream = Self::Stream>;

    /// Begins to listen. Port 0 lets the system choose one.
    fn listen(&self, address: SocketAddr) -> impl Future<Output = io::Result<Self::Listener>> + Send;
    /// Connects to a peer.
    fn connect(&self, address: &str) -> impl Future<Output = io::Result<Self::Stream>> + Send;

    /// Looks up the addresses of a name, so that they can be tried side by side. By default, `connect` gets the name itself.
    fn resolve(&self, address: &str) -> impl Future<Output = io::Result<Vec<String>>> + Send {
        std::future::ready(Ok(vec![address.into()]))
    }
}

/// Accepts connections.
pub trait Listener: Send + 'static {
    /// A connection.
    type Stream;

    /// Where it listens.
    fn address(&self) -> io::Result<SocketAddr>;
    /// Waits for a connection. Returns it with the address of the peer. None is lost if you stop waiting.
    fn accept(&mut self) -> impl Future<Output = io::Result<(Self::Stream, SocketAddr)>> + Send;
}

/// A connection of any kind, encrypted or not.
pub(crate) trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send> Stream for S {}

/// The system's sockets.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tcp;

impl Sockets for Tcp {
    type Stream = TcpStream;
    type Listener = TcpListener;

    async fn listen(&self, address: SocketAddr) -> io::Result<TcpListener> {
        let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        // On Windows, this would let another program take the port.
        socket.set_reuseaddr(!cfg!(windows))?;
        socket.bind(address)?;
        socket.listen(BACKLOG)
    }

    async fn connect(&self, address: &str) -> io::Result<TcpStream> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(stream)
    }

    async fn resolve(&self, address: &str) -> io::Result<Vec<String>> {
        Ok(tokio::net::lookup_host(address).await?.map(|address| address.to_string()).collect())
    }
}

impl Listener for TcpListener {
    type Stream = TcpStream;

    fn address(&self) -> io::Result<SocketAddr> {
        self.local_addr()
    }

    async fn accept(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        let (stream, address) = Self::accept(self).await?;
        #[cfg(unix)]
        check_reserve(&stream)?;
        // A guest's connection carries messages both ways. If it has ended already, its first read says so.
        let _ = stream.set_nodelay(true);
        Ok((stream, address))
    }
}

/// The system gives out the lowest free descriptor, so a high one shows that few are left.
#[cfg(unix)]
fn check_reserve(connection: &impl std::os::fd::AsRawFd) -> io::Result<()> {
    let Some(limit) = rustix::process::getrlimit(rustix::process::Resource::Nofile).current else {
        return Ok(());
    };
    if u64::from(connection.as_raw_fd().unsigned_abs()) < limit - RESERVED_FILES.min(limit / 4) {
        return Ok(());
    }
    Err(io::Error::other(format!(
        "this process may open only {limit} files, and keeps the last ones for its journal. Raise the limit with `ulimit -n`, \
         or with `LimitNOFILE` under systemd"
    )))
}
