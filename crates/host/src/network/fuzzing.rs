//! Frames without a connection, for this repository's fuzz target. This is not part of the interface.

use althing::machine::Value;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::SendError;
use super::queue::Queue;
use super::receive::take_messages;

/// The frame that a sender writes for a message.
///
/// # Errors
/// Why it cannot be sent.
pub fn write<T: Value + Serialize + DeserializeOwned>(message: &T) -> Result<Vec<u8>, SendError> {
    let (queue, mut frame) = (Queue::default(), Vec::new());
    queue.push(message, true)?;
    queue.take(&mut frame);
    Ok(frame)
}

/// Decodes and removes the complete frames at the beginning of a receiver's buffer.
///
/// # Errors
/// Why the receiver closes the connection.
pub fn read<T: DeserializeOwned>(buffer: &mut Vec<u8>) -> Result<Vec<T>, String> {
    take_messages(buffer).map_err(|broken| broken.to_string())
}
