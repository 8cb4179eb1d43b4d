//! Values on a connection between two servers: each is encoded with postcard, after its length.

use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};

/// How many bytes are read at once.
const READ: usize = 64 << 10;
/// The length of a length.
const HEAD: usize = 4;

pub(crate) fn split(stream: TcpStream) -> io::Result<(Reader, Writer)> {
    stream.set_nodelay(true)?;
    let (reader, writer) = stream.into_split();
    Ok((Reader { stream: reader, bytes: Vec::new(), taken: 0 }, Writer { stream: writer, bytes: Vec::new() }))
}

pub(crate) struct Reader {
    stream: OwnedReadHalf,
    bytes: Vec<u8>,
    /// How many of the bytes belong to values that were returned.
    taken: usize,
}

impl Reader {
    /// Waits for the next value. Nothing is lost if you stop waiting.
    pub(crate) async fn next<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        loop {
            let rest = &self.bytes[self.taken..];
            if let Some((head, rest)) = rest.split_first_chunk::<HEAD>() {
                let length = u32::from_le_bytes(*head) as usize;
                if let Some(value) = rest.get(..length) {
                    self.taken += HEAD + length;
                    return postcard::from_bytes(value).map_err(io::Error::other);
                }
            }
            self.bytes.drain(..self.taken);
            self.taken = 0;
            self.bytes.reserve(READ);
            if self.stream.read_buf(&mut self.bytes).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }
}

pub(crate) struct Writer {
    stream: OwnedWriteHalf,
    /// What was added since the last time.
    bytes: Vec<u8>,
}

impl Writer {
    /// Adds a value to those that travel next.
    pub(crate) fn add<T: Serialize>(&mut self, value: &T) -> io::Result<()> {
        let start = self.bytes.len();
        self.bytes.extend([0; HEAD]);
        postcard::serialize_with_flavor(value, &mut self.bytes).map_err(io::Error::other)?;
        let length = u32::try_from(self.bytes.len() - start - HEAD).map_err(io::Error::other)?;
        self.bytes[start..start + HEAD].copy_from_slice(&length.to_le_bytes());
        Ok(())
    }

    /// Sends what was added.
    pub(crate) async fn flush(&mut self) -> io::Result<()> {
        self.stream.write_all(&self.bytes).await?;
        self.bytes.clear();
        Ok(())
    }

    pub(crate) async fn send<T: Serialize>(&mut self, value: &T) -> io::Result<()> {
        self.add(value)?;
        self.flush().await
    }
}
