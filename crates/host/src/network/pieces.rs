//! Carries a message of any length in pieces, between which the other messages pass.
//!
//! A piece has [`PIECE`] in place of a frame's length, then its own length in 4 bytes, and its bytes. The length [`BEGIN`] begins a
//! message, and the length 0 ends it. A connection carries one such message at a time, so each side holds one encoded copy for it.

use std::sync::Mutex;
use std::time::Duration;

use althing::NodeId;
use althing::machine::Value;
use tokio::sync::oneshot::{self, error::TryRecvError};
use tokio::time::Instant;

use super::decode::decode_trusted;
use super::{HEAD, Network, SendError};
use crate::background::Background;
use crate::round_trip::Portable;
use crate::{EncodingError, log};

/// In place of a frame's length: a piece follows.
pub(super) const PIECE: u32 = u32::MAX - 2;
/// In place of a piece's length: a message begins, and replaces an unfinished one.
const BEGIN: u32 = u32::MAX;
const MAX_PIECE_BYTES: usize = 64 << 10;
/// The limit for a message in pieces. Its receiver stores it as one write, and a group of writes has less than 4 GiB.
pub(super) const MAX_PIECED_BYTES: usize = 2 << 30;
/// A longer snapshot travels in pieces, because encoding it would hold up the heartbeats.
const MAX_WHOLE_BYTES: usize = 4 << 20;
/// How fast even a slow receiver decodes and stores a message, in bytes per second.
const SLOWEST_RECEIVER: f64 = 5e6;

/// The result of an encoder. It is `None` if the message cannot be sent.
type Encoded = oneshot::Receiver<Option<Vec<u8>>>;

/// The message that travels to one peer in pieces.
#[derive(Default)]
pub(super) struct Outgoing(Mutex<Stage>);

#[derive(Default)]
enum Stage {
    #[default]
    Idle,
    Encoding {
        encoded: Encoded,
        /// Starts the encoder of a newer message. It waits, so that a peer never has more than one.
        next: Option<Box<dyn FnOnce() -> Encoded + Send>>,
    },
    Sending {
        bytes: Vec<u8>,
        /// `sent <= bytes.len()`.
        sent: usize,
    },
    /// The receiver has all pieces, but may be busy with them until this time.
    Arriving(Instant),
}

impl<T: Value + Portable> Network<T> {
    /// Like [`Network::send`], for a message that may exceed [`MAX_MESSAGE`](super::MAX_MESSAGE). Later messages can overtake
    /// it, and a later long message replaces it. It is lost if the peer is not connected, so the machine must repeat it.
    pub(crate) fn send_snapshot(
        &self,
        to: NodeId,
        message: T,
        background: Background,
    ) -> Result<(), SendError> {
        match self.enqueue_within(MAX_WHOLE_BYTES, to, &message, true) {
            Err(SendError::TooLarge) => {}
            result => return result,
        }

        let peer = self.shared.peer(to).ok_or(SendError::NotAPeer(to))?;
        if !peer.is_connected() {
            return Ok(());
        }

        let start = move || {
            background.run(move || {
                encode(&message).inspect_err(|error| log::error!(%to, "cannot send the state: {error}")).ok()
            })
        };
        match &mut *crate::lock(&peer.pieces.0) {
            Stage::Encoding { next, .. } => *next = Some(Box::new(start)),
            stage => *stage = Stage::Encoding { encoded: start(), next: None },
        }
        Ok(())
    }

    /// Whether a message in pieces is on its way to this peer, or may still keep it busy.
    pub(crate) fn is_in_transit(&self, to: NodeId) -> bool {
        let Some(peer) = self.shared.peer(to) else { return false };
        match *crate::lock(&peer.pieces.0) {
            Stage::Idle => false,
            Stage::Encoding { .. } | Stage::Sending { .. } => true,
            Stage::Arriving(until) => Instant::now() < until,
        }
    }

    /// From now on, only this peer may exceed the limits on a message's length and memory.
    pub(crate) fn accept_snapshots_from(&self, leader: NodeId, background: Background) {
        *crate::lock(&self.shared.snapshot_source) = Some((leader, background));
    }
}

fn encode<T: Value + Portable>(message: &T) -> Result<Vec<u8>, String> {
    let bytes = postcard::to_vec(message);
    let bytes = bytes.map_err(|error| SendError::Encode(EncodingError::of_encoder(error)).to_string())?;
    if bytes.len() > MAX_PIECED_BYTES {
        let limit = MAX_PIECED_BYTES >> 30;
        return Err(format!(
            "one part has more than {limit} GiB. Split the state with `Durable::part_after`"
        ));
    }
    if decode_trusted::<T>(&bytes).ok().as_ref() != Some(message) {
        return Err(SendError::NotReversible.to_string());
    }
    Ok(bytes)
}

impl Outgoing {
    /// Appends the next piece to a batch of frames. Returns whether there was one.
    pub(super) fn append_piece(&self, batch: &mut Vec<u8>) -> bool {
        let mut stage = crate::lock(&self.0);
        stage.look_at_encoder();
        let Stage::Sending { bytes, sent } = &mut *stage else { return false };

        let rest = &bytes[*sent..];
        let piece = &rest[..rest.len().min(MAX_PIECE_BYTES)];
        if *sent == 0 {
            batch.extend([PIECE, BEGIN].map(u32::to_le_bytes).as_flattened());
        }
        batch.extend(PIECE.to_le_bytes());
        batch.extend((piece.len() as u32).to_le_bytes());
        batch.extend_from_slice(piece);
        *sent += piece.len();

        if piece.is_empty() {
            let storing = Duration::from_secs_f64(bytes.len() as f64 / SLOWEST_RECEIVER);
            *stage = Stage::Arriving(Instant::now() + storing);
        }
        true
    }

    /// The connection has broken, so the receiver has forgotten its pieces.
    pub(super) fn abandon(&self) {
        let mut stage = crate::lock(&self.0);
        // An encoder that still runs keeps its place, so that a connection that keeps breaking cannot start many.
        stage.look_at_encoder();
        if matches!(*stage, Stage::Sending { .. }) {
            *stage = Stage::Idle;
        }
    }
}

impl Stage {
    fn look_at_encoder(&mut self) {
        let Self::Encoding { encoded, next } = self else { return };
        let bytes = match encoded.try_recv() {
            Ok(bytes) => bytes,
            Err(TryRecvError::Closed) => None, // The encoder has panicked.
            Err(TryRecvError::Empty) => return,
        };
        *self = match (next.take(), bytes) {
            (Some(start), _) => Self::Encoding { encoded: start(), next: None },
            (None, Some(bytes)) => Self::Sending { bytes, sent: 0 },
            (None, None) => Self::Idle,
        };
    }
}

/// The pieces that one connection has delivered.
#[derive(Default)]
pub(super) struct Assembly {
    /// The beginning of the current message.
    partial: Vec<u8>,
    /// The messages whose last piece has arrived.
    complete: Vec<Vec<u8>>,
}

impl Assembly {
    /// Takes the piece that follows a [`PIECE`], and returns the bytes after it. `None` if the piece is not complete yet.
    ///
    /// # Errors
    /// The length of a piece that is too long.
    pub(super) fn take_piece<'a>(&mut self, bytes: &'a [u8]) -> Result<Option<&'a [u8]>, u32> {
        let Some((head, after)) = bytes.split_first_chunk::<HEAD>() else { return Ok(None) };
        let length = u32::from_le_bytes(*head);
        if length == BEGIN {
            self.partial = Vec::new();
            return Ok(Some(after));
        }
        if length as usize > MAX_PIECE_BYTES {
            return Err(length);
        }
        let Some((piece, after)) = after.split_at_checked(length as usize) else { return Ok(None) };

        if piece.is_empty() {
            self.complete.push(std::mem::take(&mut self.partial));
        } else {
            self.partial.extend_from_slice(piece);
        }
        Ok(Some(after))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.partial.is_empty() && self.complete.is_empty()
    }

    pub(super) fn take_complete(&mut self) -> Vec<Vec<u8>> {
        std::mem::take(&mut self.complete)
    }

    /// The length of the longest message so far.
    pub(super) fn longest(&self) -> usize {
        self.complete.iter().map(Vec::len).fold(self.partial.len(), usize::max)
    }
}
