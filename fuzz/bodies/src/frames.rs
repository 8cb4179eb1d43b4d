//! The frames that nodes send each other.

use althing::raft;
use althing_host::network::MAX_MESSAGE;
use althing_host::network::fuzzing::{read, write};
use serde::{Deserialize, Serialize};

/// The length that stands for a beat.
const BEAT: u32 = u32::MAX;

/// Real messages, and ways to nest them without end.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Message {
    Raft(raft::Message<String>),
    Many(Vec<Message>),
    Named { name: String, below: Option<Box<Message>> },
}

/// Reads the bytes as frames from a peer. The first byte says how many arrive at once.
///
/// # Panics
/// If the result depends on how the bytes arrive, differs from that of a naive reader, or does not survive a round trip.
pub fn frames_read(bytes: &[u8]) {
    let Some((first, stream)) = bytes.split_first() else { return };
    let piece = usize::from(first / 2) + 1;
    let (mut buffer, mut messages) = (Vec::new(), Vec::<Message>::new());
    let ended = stream.chunks(piece).try_for_each(|piece| {
        buffer.extend(piece);
        read(&mut buffer).map(|more| messages.extend(more))
    });

    let mut whole = stream.to_vec();
    match (read::<Message>(&mut whole), ended.clone()) {
        (Ok(at_once), Ok(())) => assert_eq!((&at_once, &whole), (&messages, &buffer)),
        // A broken connection may lose the messages that arrived together with the bad frame.
        (at_once, in_pieces) => assert_eq!(at_once.err(), in_pieces.err()),
    }

    let (contents, rest) = split(stream);
    assert!(messages.len() <= contents.len(), "there are more messages than frames");
    match (&ended, rest) {
        (Ok(()), _) => assert_eq!((messages.len(), Some(&buffer[..])), (contents.len(), rest)),
        (Err(error), Some(_)) => assert!(messages.len() < contents.len(), "no frame is bad: {error}"),
        (Err(_), None) => {}
    }
    for (message, content) in messages.iter().zip(contents) {
        assert_eq!(postcard::from_bytes_exact(content).as_ref(), Ok(message));
        let mut frame = write(message).unwrap_or_else(|error| panic!("{message:?}: {error}"));
        assert_eq!(read(&mut frame), Ok(vec![message.clone()]));
        assert!(frame.is_empty(), "a part of the frame is left");
    }
}

/// The contents of the complete frames, and the bytes after them. `None` instead of those if the next frame is too long.
fn split(mut stream: &[u8]) -> (Vec<&[u8]>, Option<&[u8]>) {
    let mut contents = Vec::new();
    while let Some(head) = stream.first_chunk() {
        let length = u32::from_le_bytes(*head);
        let end = (length as usize).saturating_add(4);
        if length == BEAT {
            stream = &stream[4..];
        } else if length as usize > MAX_MESSAGE {
            return (contents, None);
        } else if end <= stream.len() {
            contents.push(&stream[4..end]);
            stream = &stream[end..];
        } else {
            break;
        }
    }
    (contents, Some(stream))
}
