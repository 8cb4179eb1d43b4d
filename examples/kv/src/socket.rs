//! A client's socket with its buffers. Many clients write a complete pipeline before they read a reply, so the server
//! must keep reading while its own write is blocked.

use std::future::poll_fn;
use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::task::coop::consume_budget;
use tokio::time::{Instant, timeout, timeout_at};

use crate::command::Reply;
use crate::input::Input;
use crate::memory::Usage;
use crate::resp;

/// If the input is full and the client reads nothing for this long, both sides wait for each other.
const DEADLOCK_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a closing connection waits for the client to stop writing.
const LINGER: Duration = Duration::from_secs(1);
const OVERFLOW: &str = "too many unread replies: reconnect and send shorter pipelines; nothing was done";

pub(crate) struct Socket<S> {
    stream: S,
    pub(crate) input: Input,
    /// The client will send nothing more that we could use.
    has_ended: bool,
    output: Vec<u8>,
    /// How many bytes of the output were sent: `written <= output.len()`.
    written: usize,
    usage: Usage,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Socket<S> {
    pub(crate) fn new(stream: S) -> Self {
        let (input, usage) = (Input::default(), Usage::default());
        Self { stream, input, has_ended: false, output: Vec::new(), written: 0, usage }
    }

    /// Waits for more input. Returns false at its end.
    pub(crate) async fn receive(&mut self) -> io::Result<bool> {
        Ok(!self.has_ended && self.stream.read_buf(self.input.buffer()).await? > 0)
    }

    pub(crate) fn push(&mut self, reply: &Reply, resp3: bool) {
        resp::write(reply, resp3, &mut self.output);
    }

    /// Sends all replies, and meanwhile reads ahead if the client is trusted. Returns false if the client writes more than
    /// we can keep, and reads nothing.
    pub(crate) async fn send(&mut self, is_trusted: bool) -> io::Result<bool> {
        while !self.output.is_empty() {
            if is_trusted && self.input.has_room() || self.has_ended {
                self.exchange(true).await?;
            } else if let Ok(result) = timeout(DEADLOCK_TIMEOUT, self.exchange(false)).await {
                result?;
            } else {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Writes some of the output. If that blocks, reads instead.
    async fn exchange(&mut self, may_read: bool) -> io::Result<()> {
        self.usage.set(self.output.capacity());
        poll_fn(|cx| {
            if let Poll::Ready(result) = self.poll_write(cx) {
                return Poll::Ready(result);
            }
            if self.usage.must_be_freed() {
                return Poll::Ready(Err(io::ErrorKind::OutOfMemory.into()));
            }
            if !may_read || self.has_ended {
                return Poll::Pending;
            }
            self.has_ended = ready!(pin!(self.stream.read_buf(self.input.buffer())).poll(cx))? == 0;
            Poll::Ready(Ok(()))
        })
        .await
    }

    fn poll_write(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let (stream, rest) = (Pin::new(&mut self.stream), &self.output[self.written..]);
        if rest.is_empty() {
            ready!(stream.poll_flush(cx))?;
            self.written = 0;
            self.output.clear();
            self.usage.trim(&mut self.output);
            return Poll::Ready(Ok(()));
        }
        let written = ready!(stream.poll_write(cx, rest))?;
        self.written += written;
        Poll::Ready(if written > 0 { Ok(()) } else { Err(io::ErrorKind::WriteZero.into()) })
    }

    /// Ends a deadlock: answers the `unanswered` requests and all later ones with an error, which only takes a counter.
    /// The connection cannot go on afterwards, because a refused request may have been a `MULTI`.
    pub(crate) async fn refuse_the_rest(mut self, mut unanswered: usize) -> io::Result<()> {
        let (refusal, mut deadline) = (Reply::error(OVERFLOW), None);
        loop {
            while let Some(request) = self.input.next().transpose() {
                if request.is_err() {
                    (self.input, self.has_ended) = (Input::default(), true);
                    break;
                }
                unanswered += 1;
                consume_budget().await;
            }
            if self.output.is_empty() {
                let count = unanswered.min(1_024);
                (0..count).for_each(|_| self.push(&refusal, false));
                unanswered -= count;
            }
            if !self.output.is_empty() {
                self.exchange(true).await?;
                continue;
            }
            // The client reads again, so the end of its pipeline is near.
            let deadline = *deadline.get_or_insert_with(|| Instant::now() + LINGER);
            if !timeout_at(deadline, self.receive()).await.unwrap_or(Ok(false))? {
                return self.close(None).await;
            }
        }
    }

    /// Sends what is left, and closes the connection. It discards input meanwhile: closing a socket with unread input
    /// resets the connection, and the client would lose its last replies.
    pub(crate) async fn close(mut self, last: Option<Reply>) -> io::Result<()> {
        last.inspect(|reply| self.push(reply, false));
        while !self.output.is_empty() {
            self.input = Input::default();
            self.exchange(true).await?;
        }
        self.stream.shutdown().await?;
        let mut stream = self.stream;
        drop((self.input, self.output, self.usage));
        timeout(LINGER, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await?.map(drop)
    }
}
