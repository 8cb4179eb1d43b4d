//! Accepts clients, and refuses those for which there is no room.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use althing::replicated::Rules;
use althing_host::clients::ClientStream;
use althing_host::network::Listener;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use crate::command::Reply;
use crate::connection::{self, Server};
use crate::security::Welcome;
use crate::socket::Socket;

/// How many clients are served at once, if the system allows enough open files.
const MAX_CLIENTS: u64 = 900;
/// How many files the server needs besides those clients: for its journal, its peers, and the clients that it refuses.
const OTHER_FILES: u64 = 124;
/// How many more may be connected while they are told so. The host closes a connection without a word if it needs one of the
/// last 64 files, so these and the server's own files must fit into the rest of [`OTHER_FILES`].
const MAX_REFUSALS: usize = 16;
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(1);
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
const WRITE_TIMEOUT: Duration = Duration::from_secs(60);

/// Raises the limit on open files, which is 256 on macOS. Returns how many clients can be served at once.
pub(crate) fn make_room() -> io::Result<usize> {
    let needed = MAX_CLIENTS + OTHER_FILES;
    // The rest is for monitoring, and for large clusters.
    let files = rlimit::increase_nofile_limit(2 * needed)?;
    let clients = files.saturating_sub(OTHER_FILES).clamp(1, MAX_CLIENTS);

    if files < needed {
        tracing::warn!(
            "this process may open only {files} files, so it serves at most {clients} clients. For {MAX_CLIENTS}, raise the hard \
             limit to {needed}"
        );
    }
    Ok(clients as usize)
}

/// Waits for a connection. The host's `accept` closes those that would use the journal's reserve of file descriptors.
pub(crate) async fn next_connection(listener: &mut TcpListener) -> (TcpStream, SocketAddr) {
    loop {
        match Listener::accept(listener).await {
            Ok(accepted) => return accepted,
            Err(_) => sleep(Duration::from_millis(10)).await,
        }
    }
}

/// Serves clients for ever.
pub(crate) async fn accept<R: Rules>(
    mut listener: TcpListener,
    max_clients: usize,
    server: &Server<R>,
    welcome: &Welcome,
) {
    let places = Arc::new(Semaphore::new(max_clients));
    let refusals = Arc::new(Semaphore::new(MAX_REFUSALS));
    loop {
        let refusal = refusals.clone().acquire_owned().await;
        let (stream, _) = next_connection(&mut listener).await;
        let (server, welcome) = (server.clone(), welcome.clone());
        // An error only means that the client has gone.
        match places.clone().try_acquire_owned() {
            Ok(place) => tokio::spawn(async move {
                let _ = serve(stream, Some(server), welcome).await;
                drop(place);
            }),
            Err(_) => tokio::spawn(async move {
                let _ = timeout(REFUSAL_TIMEOUT, serve::<R>(stream, None, welcome)).await;
                drop(refusal);
            }),
        };
    }
}

/// Serves a client. Without a server, refuses it.
async fn serve<R: Rules>(stream: TcpStream, server: Option<Server<R>>, welcome: Welcome) -> io::Result<()> {
    let stream = ClientStream::new(stream, WRITE_TIMEOUT)?;
    let Some(acceptor) = &welcome.acceptor else { return answer(stream, server, &welcome).await };
    let stream = timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await??;
    answer(stream, server, &welcome).await
}

async fn answer<R: Rules>(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    server: Option<Server<R>>,
    welcome: &Welcome,
) -> io::Result<()> {
    match server {
        Some(server) => connection::serve(stream, server, welcome.session()).await,
        None => Socket::new(stream).close(Some(Reply::error("max number of clients reached"))).await,
    }
}
