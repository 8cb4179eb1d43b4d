//! Keeps the read buffers of connections small. hyper enlarges one for a long head or a fast body, and never shrinks it
//! while the connection is idle.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::{Semaphore, SemaphorePermit};

use super::{Connection, raised};

/// Just below 16 KiB: hyper doubles its buffer when a read fills it.
const MAX_READ_BYTES: usize = 16_000;
/// A longer head needs a permit, which its connection keeps.
const SHORT_HEAD_BYTES: usize = 8 << 10;

static LONG_HEADS: LazyLock<Semaphore> = LazyLock::new(|| Semaphore::new(raised(256)));

/// A stream whose reads fail if the head of a request is long, and too many others are.
pub(crate) struct MeteredStream<S> {
    stream: S,
    connection: Arc<Connection>,
    permit: Option<SemaphorePermit<'static>>,
    pub(crate) is_refused: bool,
}

impl<S> MeteredStream<S> {
    pub(crate) fn new(stream: S, connection: Arc<Connection>) -> Self {
        Self { stream, connection, permit: None, is_refused: false }
    }

    pub(crate) fn into_inner(self) -> S {
        self.stream
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for MeteredStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let is_head = !self.connection.is_reading_body.load(Relaxed);
        if is_head && self.permit.is_none() && self.connection.head_bytes.load(Relaxed) >= SHORT_HEAD_BYTES {
            self.permit = LONG_HEADS.try_acquire().ok();
            self.is_refused = self.permit.is_none();
            if self.is_refused {
                return Poll::Ready(Err(io::ErrorKind::OutOfMemory.into()));
            }
        }
        let before = buffer.filled().len();
        if buffer.remaining() > MAX_READ_BYTES {
            let mut part = ReadBuf::new(buffer.initialize_unfilled_to(MAX_READ_BYTES));
            ready!(Pin::new(&mut self.stream).poll_read(cx, &mut part))?;
            let bytes = part.filled().len();
            buffer.advance(bytes);
        } else {
            ready!(Pin::new(&mut self.stream).poll_read(cx, buffer))?;
        }
        if is_head {
            self.connection.head_bytes.fetch_add(buffer.filled().len() - before, Relaxed);
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for MeteredStream<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, slices)
    }

    /// Without this, hyper would copy answers, and release their claims too early.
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
