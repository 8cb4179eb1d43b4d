//! Splits the bytes from a client into requests.

use bytes::Bytes;

use crate::command::Reply;
use crate::memory::{self, Usage};
use crate::resp::{self, Malformed};

/// The least room for a read.
const READ_BYTES: usize = 64 << 10;
/// The limit on buffered requests from a client that pipelines without reading its replies.
const MAX_BACKLOG_BYTES: usize = 64 << 20;
/// Redis takes a longer string for a protocol error, too.
const MAX_SKIPPED_STRING: usize = 512 << 20;

#[derive(Default)]
pub(crate) struct Input {
    bytes: Vec<u8>,
    /// How many of the bytes were consumed: `start <= bytes.len()`.
    start: usize,
    skip: Option<Skip>,
    usage: Usage,
}

/// A request that is too large to keep. It is read to its end and refused, so the connection can go on. If we hung up
/// instead, clients would send their complete pipeline again, including the commands that were carried out.
struct Skip {
    /// How many strings have not begun yet.
    strings: usize,
    /// What is left of the current string, with its line ending.
    bytes: usize,
    refusal: Reply,
}

/// The arguments of a request, or the reply that refuses it.
pub(crate) type Incoming = Result<Vec<Bytes>, Reply>;

impl Input {
    /// The next complete request. It has at least one argument.
    pub(crate) fn next(&mut self) -> Result<Option<Incoming>, Malformed> {
        while self.skip.is_none() {
            match resp::parse(&self.bytes[self.start..]) {
                Ok(Some((arguments, bytes))) => {
                    self.start += bytes;
                    if !arguments.is_empty() {
                        return Ok(Some(Ok(arguments)));
                    }
                }
                Ok(None) if self.has_room() || self.len() <= READ_BYTES => return Ok(None),
                Ok(None) => self.begin_skip(memory::refusal(), Malformed("too big request"))?,
                Err(problem) => self.begin_skip(Reply::error(resp::TOO_LARGE), problem)?,
            }
        }
        self.continue_skip()
    }

    /// Only an array can be skipped. Anything else is this `problem`.
    fn begin_skip(&mut self, refusal: Reply, problem: Malformed) -> Result<(), Malformed> {
        let rest = &self.bytes[self.start..];
        let head = if rest.starts_with(b"*") { resp::length(rest, problem.0)? } else { None };
        let (count, bytes) = head.ok_or(problem)?;
        let strings = i32::try_from(count).ok().and_then(|count| count.try_into().ok()).ok_or(problem)?;
        self.start += bytes;
        self.skip = Some(Skip { strings, bytes: 0, refusal });
        Ok(())
    }

    fn continue_skip(&mut self) -> Result<Option<Incoming>, Malformed> {
        const INVALID: &str = "invalid bulk length";
        while let Some(skip) = &mut self.skip {
            let rest = &self.bytes[self.start..];
            if skip.bytes > 0 {
                let Some(text) = rest.get(..skip.bytes) else {
                    let dropped = rest.len().min(skip.bytes - 2);
                    (self.start, skip.bytes) = (self.start + dropped, skip.bytes - dropped);
                    break;
                };
                if !text.ends_with(b"\r\n") {
                    return Err(Malformed("expected the end of a string"));
                }
                self.start += std::mem::take(&mut skip.bytes);
            } else if skip.strings == 0 {
                return Ok(self.skip.take().map(|skip| Err(skip.refusal)));
            } else if rest.first().is_some_and(|kind| *kind != b'$') {
                return Err(Malformed("expected '$'"));
            } else {
                let Some((size, head)) = resp::length(rest, INVALID)? else { break };
                let size = usize::try_from(size).ok().filter(|size| *size <= MAX_SKIPPED_STRING);
                (skip.strings, skip.bytes) = (skip.strings - 1, size.ok_or(Malformed(INVALID))? + 2);
                self.start += head;
            }
        }
        Ok(None)
    }

    /// How many bytes wait.
    pub(crate) fn len(&self) -> usize {
        self.bytes.len() - self.start
    }

    pub(crate) fn is_skipping(&self) -> bool {
        self.skip.is_some()
    }

    /// Whether the limits allow another read.
    pub(crate) fn has_room(&self) -> bool {
        let needed = self.len() + READ_BYTES;
        needed <= MAX_BACKLOG_BYTES && (needed <= self.bytes.capacity() || memory::allows(needed))
    }

    /// The buffer to append to.
    pub(crate) fn buffer(&mut self) -> &mut Vec<u8> {
        // Moving a long backlog after each batch would take quadratic time.
        if self.start >= self.bytes.len() / 8 {
            self.bytes.drain(..std::mem::take(&mut self.start));
            self.usage.trim(&mut self.bytes);
        }
        if self.bytes.capacity() - self.bytes.len() < READ_BYTES {
            self.bytes.reserve_exact(READ_BYTES.max(self.bytes.len() / 4));
            self.usage.set(self.bytes.capacity());
        }
        &mut self.bytes
    }
}

/// Whether this is a line of an HTTP request. Any web page can make a browser send one to a local port, with commands in
/// its body.
pub(crate) fn is_http(arguments: &[Bytes]) -> bool {
    arguments
        .first()
        .is_some_and(|name| name.eq_ignore_ascii_case(b"POST") || name.eq_ignore_ascii_case(b"Host:"))
}

#[cfg(test)]
mod tests {
    use althing_test_support::sized;

    use super::*;

    /// The first argument of each request, or `refused`, when the bytes arrive in pieces of this size.
    fn split(bytes: &[u8], piece: usize) -> Result<Vec<Bytes>, Malformed> {
        let (mut input, mut names) = (Input::default(), Vec::new());
        for piece in bytes.chunks(piece) {
            input.buffer().extend_from_slice(piece);
            while let Some(request) = input.next()? {
                names.push(request.map_or("refused".into(), |arguments| arguments[0].clone()));
            }
        }
        Ok(names)
    }

    #[test]
    fn a_request_that_is_too_large_is_skipped_to_its_end() {
        let value = b"DEL a\r\n".repeat(resp::MAX_STRING / 7 + 1);
        let mut bytes = b"PING\r\n".to_vec();
        resp::write_request(&[b"SET", b"a", &value, b"", b"NX"], &mut bytes);
        resp::write_request(&[&b"DEL"[..]; 2_000], &mut bytes);
        bytes.extend(b"QUIT\r\n");
        for piece in (1..=sized(1, 3)).chain([1_000, bytes.len()]) {
            assert_eq!(split(&bytes, piece).unwrap(), ["PING", "refused", "refused", "QUIT"], "{piece}");
        }
    }

    #[test]
    fn a_malformed_request_is_not_skipped() {
        for bytes in
            ["*x\r\n", "*1\r\n:1\r\n", "*1\r\n$1\r\nabc", "*1\r\n$-1\r\n", "*1\r\n$536870913\r\n", "\"\r\n"]
        {
            assert!(split(bytes.as_bytes(), 1).is_err(), "{bytes}");
        }
    }
}
