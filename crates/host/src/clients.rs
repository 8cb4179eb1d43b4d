//! Connections of clients, which end when the client is gone or has stopped reading.
//!
//! A server has room for a limited number of connections. A client that loses power, or never reads its answers, would keep
//! its place and its buffers for ever. Wrap each accepted socket in a [`ClientStream`], below TLS if you use it.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep};

/// How long a connection is idle before the system sends the first keep-alive probe.
const KEEP_ALIVE_IDLE: Duration = Duration::from_secs(60);
/// The time between probes. Linux gives up after nine, so a dead client is noticed after two and a half minutes.
#[cfg(any(target_os = "linux", target_os = "macos", target_os = "freebsd", windows))]
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(10);

/// A client's TCP connection with keep-alive, a write timeout, and `TCP_NODELAY`.
///
/// An idle connection stays open for as long as the client's system answers keep-alive probes.
#[derive(Debug)]
pub struct ClientStream {
    stream: TcpStream,
    write_timeout: Duration,
    /// Runs from the first write that blocks until the next one that succeeds.
    blocked: Option<Pin<Box<Sleep>>>,
}

impl ClientStream {
    /// Wraps an accepted socket. A write fails with [`io::ErrorKind::TimedOut`] once the socket has accepted no bytes for
    /// `write_timeout`. A long answer may take longer than that, as long as the client keeps reading.
    ///
    /// # Errors
    /// If the socket's options cannot be set.
    pub fn new(stream: TcpStream, write_timeout: Duration) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        let keep_alive = TcpKeepalive::new().with_time(KEEP_ALIVE_IDLE);
        #[cfg(any(target_os = "linux", target_os = "macos", target_os = "freebsd", windows))]
        let keep_alive = keep_alive.with_interval(KEEP_ALIVE_INTERVAL);
        SockRef::from(&stream).set_tcp_keepalive(&keep_alive)?;
        Ok(Self { stream, write_timeout, blocked: None })
    }

    /// Applies the timeout to the result of a write.
    fn limit(&mut self, cx: &mut Context<'_>, written: Poll<io::Result<usize>>) -> Poll<io::Result<usize>> {
        if written.is_ready() {
            self.blocked = None;
            return written;
        }
        let blocked = self.blocked.get_or_insert_with(|| Box::pin(sleep(self.write_timeout)));
        blocked.as_mut().poll(cx).map(|()| {
            // With a reset, the system frees the unsent bytes at once.
            let _ = SockRef::from(&self.stream).set_linger(Some(Duration::ZERO));
            Err(io::Error::new(io::ErrorKind::TimedOut, "the client has stopped reading"))
        })
    }
}

impl AsyncRead for ClientStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl AsyncWrite for ClientStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.limit(cx, written)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write_vectored(cx, slices);
        self.limit(cx, written)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;
    use tokio::time::{advance, pause, resume, timeout};

    use super::*;

    const WRITE_TIMEOUT: Duration = Duration::from_secs(1_000);
    static CHUNK: [u8; 1 << 16] = [0; 1 << 16];

    async fn connect() -> (ClientStream, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        (ClientStream::new(listener.accept().await.unwrap().0, WRITE_TIMEOUT).unwrap(), client)
    }

    /// Writes until the socket blocks, and returns how many bytes it took.
    async fn fill(server: &mut ClientStream) -> io::Result<usize> {
        let mut bytes = 0;
        while let Ok(written) = timeout(Duration::from_millis(100), server.write(&CHUNK)).await {
            bytes += written?;
        }
        Ok(bytes)
    }

    async fn skip(time: Duration) {
        pause();
        advance(time).await;
        resume();
    }

    #[tokio::test]
    async fn keep_alive_is_on() {
        let (server, _client) = connect().await;
        assert!(SockRef::from(&server.stream).keepalive().unwrap());
    }

    #[tokio::test]
    async fn writes_fail_when_the_client_stops_reading() {
        let (mut server, _client) = connect().await;
        let mut result = Ok(0);
        // The system may enlarge its buffers a few times.
        for _ in 0..10 {
            result = result.and(fill(&mut server).await);
            skip(WRITE_TIMEOUT).await;
        }
        assert_eq!(result.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }

    #[tokio::test]
    async fn a_slow_or_idle_client_stays_connected() {
        let (mut server, mut client) = connect().await;
        skip(WRITE_TIMEOUT * 2).await;
        for _ in 0..4 {
            let bytes = fill(&mut server).await.unwrap();
            skip(WRITE_TIMEOUT / 2).await;
            client.read_exact(&mut vec![0; bytes]).await.unwrap();
        }
    }
}
