//! As much of gRPC as it takes to call etcd. The package `candidate` uses this file, too.
//!
//! A complete client uses so much processor time that there would be less for the servers. Here a request is one write
//! of bytes that are mostly prepared. Numbers in comments are sections of RFC 9113 (HTTP/2) and RFC 7541 (its headers).

use anyhow::{Context, Result, ensure};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

// Types of frames, 9113 §6.
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GO_AWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;

// Flags.
const ACK: u8 = 1;
const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;

/// The length of the head of a frame.
const HEAD: usize = 9;

/// A connection with one request at a time.
pub(crate) struct Grpc {
    stream: TcpStream,
    /// The number of the latest request. Those of clients are odd.
    latest: u32,
    output: Vec<u8>,
    input: Vec<u8>,
}

impl Grpc {
    pub(crate) async fn connect(server: &str) -> Result<Self> {
        let stream =
            TcpStream::connect(server).await.with_context(|| format!("cannot connect to {server}"))?;
        stream.set_nodelay(true)?;
        let mut output = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec();
        frame(SETTINGS, 0, 0, &[], &mut output);
        // Room for all answers, so that the server never waits for more.
        frame(WINDOW_UPDATE, 0, 0, &(i32::MAX - 65_535).to_be_bytes(), &mut output);
        Ok(Self { stream, latest: 0, output, input: Vec::new() })
    }

    /// Sends a request and returns the message of the answer.
    pub(crate) async fn ask(&mut self, headers: &[u8], message: &[u8]) -> Result<Vec<u8>> {
        self.latest = if self.latest == 0 { 1 } else { self.latest + 2 };
        frame(HEADERS, END_HEADERS, self.latest, headers, &mut self.output);
        // gRPC puts a byte for the compression and the length before each message.
        let message = [[0].as_slice(), &u32::try_from(message.len())?.to_be_bytes(), message].concat();
        frame(DATA, END_STREAM, self.latest, &message, &mut self.output);
        self.stream.write_all(&self.output).await?;
        self.output.clear();

        let mut answer = Vec::new();
        while !self.take_frames(&mut answer)? {
            let read = self.stream.read_buf(&mut self.input).await?;
            ensure!(read > 0, "the server has closed the connection");
        }
        // An error has no message.
        ensure!(answer.len() > 5, "the server refuses a request");
        Ok(answer.split_off(5))
    }

    /// Handles all complete frames. Returns whether the answer has ended.
    fn take_frames(&mut self, answer: &mut Vec<u8>) -> Result<bool> {
        let (mut has_ended, mut taken) = (false, 0);
        while let Some((head, rest)) = self.input[taken..].split_first_chunk::<HEAD>() {
            let [high, middle, low, kind, flags, ..] = *head;
            let length = u32::from_be_bytes([0, high, middle, low]) as usize;
            let Some(content) = rest.get(..length) else { break };
            match kind {
                DATA => answer.extend(content),
                // The answers to these travel with the next request.
                SETTINGS | PING if flags & ACK == 0 => {
                    let content = if kind == PING { content } else { &[] };
                    frame(kind, ACK, 0, content, &mut self.output);
                }
                _ => ensure!(kind != GO_AWAY, "the server ends the connection"),
            }
            has_ended |= (kind == DATA || kind == HEADERS) && flags & END_STREAM != 0;
            taken += HEAD + length;
        }
        self.input.drain(..taken);
        Ok(has_ended)
    }
}

/// Appends a frame, 9113 §4.1.
fn frame(kind: u8, flags: u8, stream: u32, content: &[u8], output: &mut Vec<u8>) {
    output.extend(&(content.len() as u32).to_be_bytes()[1..]);
    output.extend([kind, flags]);
    output.extend(stream.to_be_bytes());
    output.extend(content);
}

/// The headers of a request. All are sent in full, 7541 §6.2.2, or stand in the static table, 7541 appendix A.
pub(crate) fn headers(server: &str, path: &str) -> Vec<u8> {
    let mut headers = vec![0x83, 0x86]; // :method = POST, :scheme = http
    let mut add = |name: &[u8], value: &str| {
        headers.extend(name);
        headers.push(value.len() as u8);
        headers.extend(value.bytes());
    };
    add(&[4], path);
    add(&[1], server); // :authority
    add(&[0x0f, 31 - 15], "application/grpc"); // content-type
    add(b"\0\x02te", "trailers");
    headers
}

/// A field of a protobuf message, with at most 127 bytes.
pub(crate) fn field(number: u8, value: impl AsRef<[u8]>) -> Vec<u8> {
    let value = value.as_ref();
    [&[number << 3 | 2, value.len() as u8], value].concat()
}
