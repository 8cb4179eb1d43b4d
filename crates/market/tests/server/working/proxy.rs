//! A proxy in front of a test's server, which can count connections, and hold, lose or answer requests.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use crate::common::Server;

/// A status and a body.
pub(super) type Answer = (u16, String);

pub(super) struct Proxy {
    pub(super) url: String,
    connections: Arc<AtomicUsize>,
}

pub(super) struct Request {
    /// The method and the path.
    pub(super) line: String,
    /// In lower case.
    pub(super) headers: Vec<String>,
    pub(super) body: String,
    server: SocketAddr,
}

impl Proxy {
    /// `handle` answers each request. If it returns `None`, the connection is closed instead.
    pub(super) fn start(
        server: &Server,
        handle: impl Fn(Request) -> Option<Answer> + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
        let url = format!("http://{}", listener.local_addr().expect("it is bound"));
        let (connections, handle, server) = (Arc::new(AtomicUsize::new(0)), Arc::new(handle), server.address);
        let count = connections.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                count.fetch_add(1, Ordering::SeqCst);
                let handle = handle.clone();
                thread::spawn(move || serve(&stream, server, &*handle));
            }
        });
        Self { url, connections }
    }

    pub(super) fn connections(&self) -> usize {
        self.connections.load(Ordering::SeqCst)
    }
}

impl Request {
    /// Passes it on to the server.
    pub(super) fn forward(&self) -> Option<Answer> {
        let Self { line, body, server, .. } = self;
        let mut stream = TcpStream::connect(server).ok()?;
        let head = format!("{line} HTTP/1.1\r\nhost: {server}\r\nconnection: close\r\n");
        stream.write_all(format!("{head}content-length: {}\r\n\r\n{body}", body.len()).as_bytes()).ok()?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).ok()?;
        let (head, body) = answer.split_once("\r\n\r\n")?;
        Some((head.split(' ').nth(1)?.parse().ok()?, body.into()))
    }
}

fn serve(
    mut stream: &TcpStream,
    server: SocketAddr,
    handle: &impl Fn(Request) -> Option<Answer>,
) -> Option<()> {
    let mut reader = BufReader::new(stream);
    loop {
        let mut lines = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let line = lines.next()?.strip_suffix(" HTTP/1.1")?.to_owned();
        let headers: Vec<_> = lines.map(|header| header.to_lowercase()).collect();
        let length = headers.iter().find_map(|it| it.strip_prefix("content-length: ")?.parse().ok());
        let mut body = String::new();
        reader.by_ref().take(length.unwrap_or(0)).read_to_string(&mut body).ok()?;
        let (status, body) = handle(Request { line, headers, body, server })?;
        let answer = format!("HTTP/1.1 {status} Answer\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        stream.write_all(answer.as_bytes()).ok()?;
    }
}
