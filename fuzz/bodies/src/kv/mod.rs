//! The requests that clients send to the key-value server in `examples/kv`.
//!
//! The parser's files are compiled into this crate. As a dependency, the server would bring TLS and HTTP with it, which take
//! minutes to build with the fuzzer's instrumentation.

#[expect(dead_code, unreachable_pub, reason = "the rest of the server is missing")]
pub(crate) mod server;

use bytes::Bytes;

use crate::command::{Reply, Request};
use crate::resp::{self, Malformed};
use server::input::{Incoming, Input};

/// Reads the bytes as requests in RESP. The first byte says how many arrive at once.
///
/// # Panics
/// If the result depends on how the bytes arrive, a request does not survive a round trip, or an answer is not one reply.
pub fn resp_read(bytes: &[u8]) {
    let Some((first, stream)) = bytes.split_first() else { return };
    let (requests, end) = split(stream, usize::from(*first) + 1);
    assert_eq!((requests.clone(), end), split(stream, stream.len().max(1)));

    if let Ok(Some((arguments, length))) = resp::parse(stream) {
        assert_eq!(resp::parse(&stream[..length - 1]), Ok(None), "a request is complete too early");
        assert_eq!(resp::parse(&stream[..length]), Ok(Some((arguments.clone(), length))));
        if stream.starts_with(b"*") && !arguments.is_empty() {
            assert_eq!(encode(&arguments), &stream[..length], "a damaged array is accepted");
        }
    }
    for request in requests {
        let reply = request.map(|arguments| {
            let encoded = encode(&arguments);
            assert_eq!(resp::parse(&encoded), Ok(Some((arguments.clone(), encoded.len()))));
            Request::read(arguments)
        });
        if let Err(reply) | Ok(Request::Known(reply)) = reply {
            assert_is_one_reply(&reply);
        }
    }
}

/// The requests if the bytes arrive in pieces of this size, and why the connection ends, if it does.
fn split(stream: &[u8], piece: usize) -> (Vec<Incoming>, Result<(), Malformed>) {
    let (mut input, mut requests) = (Input::default(), Vec::new());
    let end = stream.chunks(piece).try_for_each(|piece| {
        input.buffer().extend_from_slice(piece);
        while let Some(request) = input.next()? {
            requests.push(request);
        }
        Ok(())
    });
    (requests, end)
}

fn encode(arguments: &[Bytes]) -> Vec<u8> {
    let (words, mut encoded) = (arguments.iter().map(|word| &word[..]).collect::<Vec<_>>(), Vec::new());
    resp::write_request(&words, &mut encoded);
    encoded
}

/// An error may quote the client. A line break in it would be read as the next reply.
fn assert_is_one_reply(reply: &Reply) {
    if let Reply::Status(_) | Reply::Error(_) = reply {
        let mut written = Vec::new();
        resp::write(reply, false, &mut written);
        let line = written.strip_suffix(b"\r\n");
        assert!(line.is_some_and(|line| !line.contains(&b'\r') && !line.contains(&b'\n')), "{reply:?}");
    }
}
