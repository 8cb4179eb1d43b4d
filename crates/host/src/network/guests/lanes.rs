//! Carries messages both ways over one connection. Urgent ones overtake the others, even in the middle of a large one.
//!
//! Each lane is a stream of the usual frames, which is cut into segments: 1 byte for the kind, 2 for the length, and the bytes.
//! After each chunk of the ordered lane comes a ping, and the answers drive the [window](super::window).

use std::collections::VecDeque;
use std::io;
use std::mem::take;
use std::sync::Mutex;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::{Notify, mpsc};
use tokio::time::timeout;

use super::window::{CHUNK, Window};
use crate::lock;
use crate::network::receive::{Broken, READ, read_within, take_messages};
use crate::network::{BEAT_EVERY, HEAD, MAX_HANDSHAKE, SILENCE};
use crate::round_trip::Portable;

const URGENT: u8 = 0;
const ORDERED: u8 = 1;
const PING: u8 = 2;
const PONG: u8 = 3;
/// The sender is alive. A receiver skips this kind, and any later one.
const BEAT: u8 = 4;
/// A peer for which more messages wait does not read them, and is disconnected.
const MAX_WAITING: usize = 1 << 20;

/// The sending end of a connection.
pub(crate) struct Lanes<T> {
    state: Mutex<State<T>>,
    changed: Notify,
    closed: Notify,
    is_urgent: fn(&T) -> bool,
}

struct State<T> {
    urgent: VecDeque<T>,
    /// These are encoded only when their turn comes, so they share their payloads with the machine.
    ordered: VecDeque<T>,
    pongs_due: usize,
    window: Window,
}

/// The bytes of the ordered lane that wait for the window.
#[derive(Default)]
struct Unsent {
    bytes: Vec<u8>,
    start: usize,
    /// The bytes that were sent since the latest ping; less than a chunk.
    since_ping: usize,
}

impl<T> Lanes<T> {
    pub(super) fn new(is_urgent: fn(&T) -> bool) -> Self {
        let state =
            State { urgent: VecDeque::new(), ordered: VecDeque::new(), pongs_due: 0, window: Window::new() };
        Self { state: Mutex::new(state), changed: Notify::new(), closed: Notify::new(), is_urgent }
    }

    /// Never waits. The message is lost only if the connection ends.
    pub(crate) fn send(&self, message: T) {
        let mut state = lock(&self.state);
        let lane = if (self.is_urgent)(&message) { &mut state.urgent } else { &mut state.ordered };
        if lane.len() >= MAX_WAITING {
            return self.close();
        }
        lane.push_back(message);
        self.changed.notify_one();
    }

    pub(super) fn close(&self) {
        self.closed.notify_one();
    }
}

impl<T: Portable> Lanes<T> {
    /// Sends and receives until the connection ends, and returns the cause.
    pub(super) async fn carry<B>(
        &self,
        stream: impl AsyncRead + AsyncWrite,
        inbox: &mpsc::Sender<B>,
        wrap: impl Fn(Vec<T>) -> B,
    ) -> Broken {
        let (from_peer, to_peer) = tokio::io::split(stream);
        tokio::select! {
            biased;
            () = self.closed.notified() => io::Error::other("it was replaced, or does not read its messages").into(),
            Err(cause) = self.read(from_peer, inbox, wrap) => cause,
            Err(error) = self.write(to_peer) => error.into(),
        }
    }

    async fn write(&self, mut to_peer: impl AsyncWrite + Unpin) -> io::Result<!> {
        let mut unsent = Unsent::default();
        let mut segments = Vec::new();
        loop {
            segments.clear();
            self.collect(&mut unsent, &mut segments)?;
            if segments.is_empty() {
                if timeout(BEAT_EVERY, self.changed.notified()).await.is_ok() {
                    continue;
                }
                push_segment(&mut segments, BEAT, &[]);
            }
            to_peer.write_all(&segments).await?;
            to_peer.flush().await?;
        }
    }

    /// Takes everything that may be sent now.
    fn collect(&self, unsent: &mut Unsent, segments: &mut Vec<u8>) -> io::Result<()> {
        let mut state = lock(&self.state);
        (0..take(&mut state.pongs_due)).for_each(|_| push_segment(segments, PONG, &[]));
        let mut urgent = Vec::new();
        state.urgent.drain(..).try_for_each(|message| push_frame(&mut urgent, &message))?;
        urgent.chunks(CHUNK).for_each(|bytes| push_segment(segments, URGENT, bytes));
        while state.window.has_room() {
            if unsent.start == unsent.bytes.len() {
                unsent.start = 0;
                unsent.bytes.clear();
                unsent.bytes.shrink_to(READ);
                while unsent.bytes.len() < CHUNK
                    && let Some(message) = state.ordered.pop_front()
                {
                    push_frame(&mut unsent.bytes, &message)?;
                }
            }
            let length = (unsent.bytes.len() - unsent.start).min(CHUNK - unsent.since_ping);
            if length == 0 {
                break;
            }
            push_segment(segments, ORDERED, &unsent.bytes[unsent.start..][..length]);
            unsent.start += length;
            unsent.since_ping = (unsent.since_ping + length) % CHUNK;
            if unsent.since_ping == 0 {
                push_segment(segments, PING, &[]);
                state.window.send();
            }
        }
        Ok(())
    }

    async fn read<B>(
        &self,
        mut from_peer: impl AsyncRead + Unpin,
        inbox: &mpsc::Sender<B>,
        wrap: impl Fn(Vec<T>) -> B,
    ) -> Result<!, Broken> {
        let closed = || io::Error::new(io::ErrorKind::ConnectionAborted, "the connection was closed");
        let mut segments = Vec::new();
        let mut urgent = Vec::new();
        let mut ordered = Vec::new();
        // A guest's first bytes come a round trip after the host's last word of the handshake.
        let mut patience = MAX_HANDSHAKE;
        loop {
            // The buffer grows only for a peer that fills it, so thousands of idle ones stay small.
            segments.reserve(CHUNK);
            match read_within(patience, from_peer.read_buf(&mut segments))
                .await
                .map_err(|_| Broken::Silent)?
            {
                Ok(1..) => patience = SILENCE,
                Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => return Err(error.into()),
                Ok(0) | Err(_) => return Err(closed().into()),
            }
            let is_full = segments.len() == segments.capacity();
            self.sort(&mut segments, &mut urgent, &mut ordered);
            if is_full {
                segments.reserve(READ);
            }
            let mut messages = take_messages(&mut urgent)?;
            messages.append(&mut take_messages(&mut ordered)?);
            if ordered.is_empty() {
                ordered.shrink_to(READ);
            }
            if !messages.is_empty() {
                inbox.send(wrap(messages)).await.map_err(|_| closed())?;
            }
        }
    }

    /// Handles and removes the complete segments.
    fn sort(&self, segments: &mut Vec<u8>, urgent: &mut Vec<u8>, ordered: &mut Vec<u8>) {
        let mut rest = &segments[..];
        while let Some((&[kind, low, high], after)) = rest.split_first_chunk()
            && let Some((bytes, after)) = after.split_at_checked(u16::from_le_bytes([low, high]).into())
        {
            match kind {
                URGENT => urgent.extend_from_slice(bytes),
                ORDERED => ordered.extend_from_slice(bytes),
                PING => {
                    let mut state = lock(&self.state);
                    state.pongs_due = MAX_WAITING.min(state.pongs_due + 1);
                    self.changed.notify_one();
                }
                PONG => {
                    lock(&self.state).window.acknowledge();
                    self.changed.notify_one();
                }
                _ => {}
            }
            rest = after;
        }
        let taken = segments.len() - rest.len();
        segments.drain(..taken);
    }
}

/// `bytes` is at most a chunk.
fn push_segment(segments: &mut Vec<u8>, kind: u8, bytes: &[u8]) {
    segments.push(kind);
    segments.extend((bytes.len() as u16).to_le_bytes());
    segments.extend_from_slice(bytes);
}

fn push_frame(lane: &mut Vec<u8>, message: &impl Portable) -> io::Result<()> {
    let start = lane.len();
    lane.extend([0; HEAD]);
    postcard::serialize_with_flavor(message, &mut *lane).map_err(io::Error::other)?;
    let length = u32::try_from(lane.len() - start - HEAD).map_err(io::Error::other)?;
    lane[start..start + HEAD].copy_from_slice(&length.to_le_bytes());
    Ok(())
}
