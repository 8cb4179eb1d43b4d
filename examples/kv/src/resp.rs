//! The protocol of Redis, RESP2: requests are arrays of strings, or lines of words. With `HELLO 3`, a client asks for
//! RESP3, which differs only in a few replies.

use bytes::Bytes;

use crate::command::Reply;

/// The longest string, and the longest request, in bytes.
pub const MAX_STRING: usize = 1 << 20;
pub const MAX_REQUEST: usize = 4 << 20;
const MAX_ARGUMENTS: usize = 1_024;
pub(crate) const TOO_LARGE: &str =
    "the request is too large: the limits are 1 MiB for a string, 4 MiB in all, and 1024 arguments";
const MAX_LINE: usize = 64 << 10;
/// The longest line that contains a length.
const MAX_LENGTH: usize = 24;

/// What the client sends is not a request. The connection cannot go on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Malformed(pub &'static str);

/// Reads the first request in the input, and says how many bytes it has. `None` if it is not complete yet. A request
/// without arguments means nothing.
pub fn parse(input: &[u8]) -> Result<Option<(Vec<Bytes>, usize)>, Malformed> {
    if input.first() != Some(&b'*') {
        return parse_inline(input);
    }
    let Some((count, mut at)) = length(input, "invalid multibulk length")? else { return Ok(None) };
    let count = usize::try_from(count).unwrap_or(0);
    if count > MAX_ARGUMENTS {
        return Err(Malformed("invalid multibulk length"));
    }
    let mut arguments = Vec::new();
    for _ in 0..count {
        let rest = &input[at..];
        if rest.first().is_some_and(|kind| *kind != b'$') {
            return Err(Malformed("expected '$'"));
        }
        let Some((size, head)) = length(rest, "invalid bulk length")? else { return Ok(None) };
        let size = usize::try_from(size).ok().filter(|size| *size <= MAX_STRING);
        let size = size.ok_or(Malformed("invalid bulk length"))?;
        if at + head + size > MAX_REQUEST {
            return Err(Malformed("too big request"));
        }
        let Some(text) = rest.get(head..head + size + 2) else { return Ok(None) };
        let text = text.strip_suffix(b"\r\n").ok_or(Malformed("expected the end of a string"))?;
        // A copy, because a part of the input would keep all of it in memory.
        arguments.push(Bytes::copy_from_slice(text));
        at += head + size + 2;
    }
    Ok(Some((arguments, at)))
}

/// Reads a line such as `$5`, and says how many bytes it has.
pub(crate) fn length(input: &[u8], problem: &'static str) -> Result<Option<(i64, usize)>, Malformed> {
    let line = &input[..input.len().min(MAX_LENGTH)];
    let Some(end) = line.iter().position(|byte| *byte == b'\n') else {
        return if line.len() < MAX_LENGTH { Ok(None) } else { Err(Malformed(problem)) };
    };
    let number = line[..end].strip_suffix(b"\r").and_then(|line| integer(line.get(1..)?));
    number.map(|number| Some((number, end + 1))).ok_or(Malformed(problem))
}

fn parse_inline(input: &[u8]) -> Result<Option<(Vec<Bytes>, usize)>, Malformed> {
    let Some(end) = input.iter().take(MAX_LINE).position(|byte| *byte == b'\n') else {
        return if input.len() < MAX_LINE { Ok(None) } else { Err(Malformed("too big inline request")) };
    };
    let line = &input[..end];
    if line.iter().any(|byte| matches!(byte, b'"' | b'\'')) {
        return Err(Malformed("an inline request cannot have quotes"));
    }
    let words = line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
    let words: Vec<_> = words.take(MAX_ARGUMENTS + 1).map(Bytes::copy_from_slice).collect();
    if words.len() > MAX_ARGUMENTS {
        return Err(Malformed("too many words"));
    }
    Ok(Some((words, end + 1)))
}

/// A number as Redis writes it, without leading zeros, spaces or a plus.
pub fn integer(text: &[u8]) -> Option<i64> {
    let number: i64 = std::str::from_utf8(text).ok()?.parse().ok()?;
    (number.to_string().as_bytes() == text).then_some(number)
}

/// Appends a request.
pub fn write_request(words: &[&[u8]], output: &mut Vec<u8>) {
    line(b'*', &words.len().to_string(), output);
    for word in words {
        line(b'$', &word.len().to_string(), output);
        output.extend_from_slice(word);
        output.extend_from_slice(b"\r\n");
    }
}

/// Appends a reply, in RESP3 or RESP2.
pub fn write(reply: &Reply, resp3: bool, output: &mut Vec<u8>) {
    match reply {
        Reply::Status(text) => line(b'+', text, output),
        Reply::Error(text) => line(b'-', &text.replace(['\r', '\n'], " "), output),
        Reply::Integer(number) => line(b':', &number.to_string(), output),
        Reply::Null => output.extend_from_slice(if resp3 { b"_\r\n" } else { b"$-1\r\n" }),
        Reply::Text(text) => {
            line(b'$', &text.len().to_string(), output);
            output.extend_from_slice(text);
            output.extend_from_slice(b"\r\n");
        }
        Reply::List(replies) => {
            line(b'*', &replies.len().to_string(), output);
            replies.iter().for_each(|reply| write(reply, resp3, output));
        }
        Reply::Pairs(pairs) => {
            let (kind, count) = if resp3 { (b'%', pairs.len()) } else { (b'*', pairs.len() * 2) };
            line(kind, &count.to_string(), output);
            for (name, value) in pairs {
                write(&Reply::Text(Bytes::copy_from_slice(name.as_bytes())), resp3, output);
                write(value, resp3, output);
            }
        }
    }
}

fn line(kind: u8, text: &str, output: &mut Vec<u8>) {
    output.push(kind);
    output.extend_from_slice(text.as_bytes());
    output.extend_from_slice(b"\r\n");
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(input: &[u8]) -> Result<Option<(Vec<String>, usize)>, Malformed> {
        let text = |word: Bytes| String::from_utf8_lossy(&word).into_owned();
        Ok(parse(input)?.map(|(words, bytes)| (words.into_iter().map(text).collect(), bytes)))
    }

    #[test]
    fn requests_are_arrays_or_lines() {
        let set = ["SET", "a", "1 2"].map(String::from).to_vec();
        assert_eq!(words(b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$3\r\n1 2\r\n*1"), Ok(Some((set, 29))));
        assert_eq!(words(b"PING  x\r\nPING"), Ok(Some((vec!["PING".into(), "x".into()], 9))));
        assert_eq!(words(b"\r\n"), Ok(Some((vec![], 2))));
        assert_eq!(words(b"*0\r\n"), Ok(Some((vec![], 4))));
    }

    #[test]
    fn a_request_that_is_cut_anywhere_is_incomplete() {
        let request = b"*2\r\n$3\r\nGET\r\n$10\r\n0123456789\r\n";
        for end in 0..request.len() {
            assert_eq!(parse(&request[..end]), Ok(None), "{end}");
        }
        assert!(parse(request).unwrap().is_some());
    }

    #[test]
    fn hostile_requests_are_refused() {
        let nested = b"*1\r\n".repeat(100_000);
        let endless = vec![b'x'; MAX_LINE];
        let large = format!("$1048576\r\n{}\r\n", "x".repeat(MAX_STRING)).repeat(4);
        for request in [
            &nested[..],
            &endless,
            format!("*5\r\n{large}").as_bytes(),
            b"*99999999999999999999999999",
            b"*1025\r\n",
            b"*x\r\n",
            b"*\r\n",
            b"*1\r\n$-1\r\n",
            b"*1\r\n$1048577\r\n",
            b"*1\r\n$9223372036854775807\r\n",
            b"*1\r\n$00000000000000000000000000000001\r\n",
            b"*1\r\n$1\r\nabc",
            b"*1\r\n:1\r\n",
            b"SET a \"b\"\r\n",
        ] {
            assert!(
                parse(request).is_err(),
                "{}",
                String::from_utf8_lossy(&request[..request.len().min(50)])
            );
        }
    }
}
