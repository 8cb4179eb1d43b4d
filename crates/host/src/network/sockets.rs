//! Where connections come from.

use std::future::Future;
use std::io;
use std::net::SocketAddr;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};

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
pub(super) trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send> Stream for S {}

/// The system's sockets.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tcp;

impl Sockets for Tcp {
    type Stream = TcpStream;
    type Listener = TcpListener;

    async fn listen(&self, address: SocketAddr) -> io::Result<TcpListener> {
        TcpListener::bind(address).await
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
        // A guest's connection carries messages both ways. If it has ended already, its first read says so.
        let _ = stream.set_nodelay(true);
        Ok((stream, address))
    }
}
