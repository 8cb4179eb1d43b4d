//! What waits to be sent to a peer.

use std::sync::{Mutex, MutexGuard};

use althing::machine::Value;
use postcard::ser_flavors::Flavor;
use postcard::{BufferFull, SerializerError};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::Notify;

use super::decode::decode;
use super::{HEAD, MAX_MESSAGE, MAX_WAITING, MAX_WAITING_BYTES, SendError};
use crate::EncodingError;

/// Buffers that have grown larger are not kept.
const KEPT: usize = 1 << 20;

/// The messages that wait for a peer, already in the form in which they go out.
#[derive(Default)]
pub(super) struct Queue {
    waiting: Mutex<Waiting>,
    /// Wakes the task that sends.
    changed: Notify,
}

#[derive(Default)]
struct Waiting {
    /// Frames, and perhaps the beginning of one whose encoding has failed.
    bytes: Vec<u8>,
    /// Where the complete frames end: `end <= bytes.len()`.
    end: usize,
    /// The number of complete frames.
    messages: usize,
    /// Nothing will be added.
    closed: bool,
}

impl Queue {
    /// Adds a message. Returns whether there was room for it.
    pub(super) fn push<T>(&self, message: &T, reads_back: bool) -> Result<bool, SendError>
    where
        T: Value + Serialize + DeserializeOwned,
    {
        self.push_within(MAX_MESSAGE, message, reads_back)
    }

    /// Like [`Queue::push`], with a lower limit on the message's length.
    pub(super) fn push_within<T>(
        &self,
        limit: usize,
        message: &T,
        reads_back: bool,
    ) -> Result<bool, SendError>
    where
        T: Value + Serialize + DeserializeOwned,
    {
        let mut waiting = self.lock();
        if waiting.closed || waiting.messages >= MAX_WAITING {
            return Ok(false);
        }
        let start = waiting.end;
        waiting.bytes.truncate(start);
        waiting.bytes.extend([0; HEAD]);
        let room = Room { end: start + HEAD + limit, bytes: &mut waiting.bytes };
        postcard::serialize_with_flavor(message, room).map_err(|error| match error {
            SerializerError::PushError(BufferFull) => SendError::TooLarge,
            error => SendError::Encode(EncodingError::of_encoder(error)),
        })?;
        let content = &waiting.bytes[start + HEAD..];
        if reads_back && decode::<T>(content).ok().as_ref() != Some(message) {
            return Err(SendError::NotReversible);
        }
        let length = u32::try_from(content.len()).map_err(|_| SendError::TooLarge)?;
        // An empty queue has room for any message.
        if start > 0 && waiting.bytes.len() > MAX_WAITING_BYTES {
            return Ok(false);
        }
        waiting.bytes[start..start + HEAD].copy_from_slice(&length.to_le_bytes());
        waiting.end = waiting.bytes.len();
        waiting.messages += 1;
        drop(waiting);
        self.changed.notify_one();
        Ok(true)
    }

    /// Moves all frames to an empty buffer. Returns whether more may follow.
    pub(super) fn take(&self, batch: &mut Vec<u8>) -> bool {
        batch.clear();
        if batch.capacity() > KEPT {
            *batch = Vec::new();
        }
        let mut waiting = self.lock();
        let end = waiting.end;
        waiting.bytes.truncate(end);
        std::mem::swap(&mut waiting.bytes, batch);
        (waiting.end, waiting.messages) = (0, 0);
        !waiting.closed
    }

    /// How many messages are waiting.
    pub(super) fn len(&self) -> u32 {
        self.lock().messages as u32 // There is a limit.
    }

    /// Forgets all messages. Returns whether there were any.
    pub(super) fn clear(&self) -> bool {
        let mut forgotten = Vec::new();
        self.take(&mut forgotten);
        !forgotten.is_empty()
    }

    /// Waits until there is something to send, or the queue is closed.
    pub(super) async fn changed(&self) {
        self.changed.notified().await;
    }

    /// Takes no more messages. Those that are waiting can still be sent.
    pub(super) fn close(&self) {
        self.lock().closed = true;
        self.changed.notify_one();
    }

    pub(super) fn is_closed(&self) -> bool {
        self.lock().closed
    }

    /// Whether nothing is left to send, and nothing will be added.
    pub(super) fn is_done(&self) -> bool {
        let waiting = self.lock();
        waiting.closed && waiting.end == 0
    }

    /// A panic while encoding a message leaves nothing but bytes after `end`.
    fn lock(&self) -> MutexGuard<'_, Waiting> {
        crate::lock(&self.waiting)
    }
}

/// `postcard` writes into it, up to an end.
struct Room<'a> {
    bytes: &'a mut Vec<u8>,
    end: usize,
}

impl Flavor for Room<'_> {
    type Output = ();
    type PushError = BufferFull;
    type FinalizeError = !;

    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), BufferFull> {
        if bytes.len() > self.end - self.bytes.len() {
            return Err(BufferFull);
        }
        self.bytes.extend_from_slice(bytes);
        Ok(())
    }

    fn try_push(&mut self, byte: u8) -> Result<(), BufferFull> {
        self.try_extend(&[byte])
    }

    fn finalize(self) -> Result<(), !> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(queue: &Queue) -> Vec<u8> {
        let mut batch = Vec::new();
        queue.take(&mut batch);
        batch
    }

    #[test]
    fn a_full_queue_refuses_new_messages_and_keeps_the_old_ones() {
        let queue = Queue::default();
        let kept = (0..).take_while(|_| queue.push(&7_u8, true).unwrap()).count();
        assert_eq!(kept, MAX_WAITING);
        assert_eq!(taken(&queue), [1, 0, 0, 0, 7].repeat(kept));
        assert_eq!(queue.push(&7_u8, true), Ok(true));
    }

    #[test]
    fn a_queue_is_full_when_it_has_many_bytes() {
        let queue = Queue::default();
        let message = "x".repeat(MAX_MESSAGE - 100);
        let kept = (0..).take_while(|_| queue.push(&message, true).unwrap()).count();
        assert_eq!(kept, MAX_WAITING_BYTES / MAX_MESSAGE);
        assert_eq!(queue.push(&1_u8, true), Ok(true));
    }

    #[test]
    fn a_message_that_cannot_be_sent_leaves_no_trace() {
        let queue = Queue::default();
        assert_eq!(queue.push(&1_u8, true), Ok(true));
        assert_eq!(queue.push(&"x".repeat(MAX_MESSAGE), true), Err(SendError::TooLarge));
        assert_eq!(queue.push(&2_u8, true), Ok(true));
        assert_eq!(taken(&queue), [1, 0, 0, 0, 1, 1, 0, 0, 0, 2]);
    }
}
