//! A client that asks one thing after another.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpStream, ToSocketAddrs};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::command::Reply;
use crate::resp;

/// How long a server may take to agree on an encryption.
const PATIENCE: Duration = Duration::from_secs(5);
/// With this letter, TLS begins to complain.
const ALERT: char = '\u{15}';

/// A connection to a server.
pub struct Connection(BufReader<Box<dyn Stream>>);

trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send> Stream for S {}

impl Connection {
    pub async fn open(address: impl ToSocketAddrs) -> io::Result<Self> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(Box::new(stream))))
    }

    /// Opens an encrypted connection. The server must have a certificate for the host in the address.
    pub async fn open_encrypted(address: &str, connector: TlsConnector) -> io::Result<Self> {
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
        let host = ServerName::try_from(host.to_string()).map_err(io::Error::other)?;
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        // A server that knows no TLS waits for the end of the line.
        let Ok(connected) = timeout(PATIENCE, connector.connect(host, stream)).await else {
            return Err(io::Error::other("it does not understand TLS: try without --certificates"));
        };
        Ok(Self(BufReader::new(Box::new(connected?))))
    }

    /// Sends a command, written as words, and waits for a reply that is no list.
    pub async fn ask(&mut self, command: &str) -> io::Result<Reply> {
        self.ask_words(&command.split(' ').collect::<Vec<_>>()).await
    }

    /// The same, with words that may contain spaces.
    pub async fn ask_words(&mut self, words: &[&str]) -> io::Result<Reply> {
        let words: Vec<_> = words.iter().map(|word| word.as_bytes()).collect();
        self.send(&[words]).await?;
        self.receive().await
    }

    /// Sends several requests together.
    pub async fn ask_all(&mut self, requests: &[Vec<Bytes>]) -> io::Result<Vec<Reply>> {
        self.send(requests).await?;
        let mut replies = Vec::with_capacity(requests.len());
        for _ in requests {
            replies.push(self.receive().await?);
        }
        Ok(replies)
    }

    async fn send(&mut self, requests: &[Vec<impl AsRef<[u8]>>]) -> io::Result<()> {
        let mut text = Vec::new();
        for request in requests {
            let words: Vec<_> = request.iter().map(AsRef::as_ref).collect();
            resp::write_request(&words, &mut text);
        }
        self.0.write_all(&text).await?;
        self.0.flush().await
    }

    async fn receive(&mut self) -> io::Result<Reply> {
        let mut line = String::new();
        self.0.read_line(&mut line).await?;
        if line.starts_with(ALERT) {
            return Err(io::Error::other("it demands an encrypted connection: set --certificates"));
        }
        let Some(text) = line.strip_suffix("\r\n") else { return Err(io::ErrorKind::UnexpectedEof.into()) };
        let malformed = || io::Error::new(io::ErrorKind::InvalidData, format!("this is no reply: {text}"));
        let (kind, rest) = text.split_at_checked(1).ok_or_else(malformed)?;
        Ok(match kind {
            "+" => Reply::Status(rest.to_string()),
            "-" => Reply::Error(rest.to_string()),
            ":" => Reply::Integer(rest.parse().map_err(|_| malformed())?),
            "$" if rest == "-1" => Reply::Null,
            "$" => {
                // The buffer grows as the bytes arrive, because the length may be garbage.
                let length = rest.parse::<u64>().ok().and_then(|length| length.checked_add(2));
                let (length, mut text) = (length.ok_or_else(malformed)?, Vec::new());
                if ((&mut self.0).take(length).read_to_end(&mut text).await? as u64) < length {
                    return Err(io::ErrorKind::UnexpectedEof.into());
                }
                if !text.ends_with(b"\r\n") {
                    return Err(malformed());
                }
                text.truncate(text.len() - 2);
                Reply::Text(text.into())
            }
            _ => return Err(malformed()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn receive(bytes: &[u8]) -> Result<Reply, io::ErrorKind> {
        let (client, mut server) = tokio::io::duplex(100);
        server.write_all(bytes).await.unwrap();
        drop(server);
        Connection(BufReader::new(Box::new(client))).receive().await.map_err(|error| error.kind())
    }

    #[tokio::test]
    async fn a_string_with_a_wrong_length_is_an_error_and_no_panic() {
        assert_eq!(receive(b"$2\r\nab\r\n").await, Ok(Reply::Text("ab".into())));
        assert_eq!(receive(b"$1\r\nab\r\n").await, Err(io::ErrorKind::InvalidData));
        assert_eq!(receive(b"$18446744073709551615\r\n").await, Err(io::ErrorKind::InvalidData));
        assert_eq!(receive(b"$9223372036854775807\r\nab\r\n").await, Err(io::ErrorKind::UnexpectedEof));
    }
}
