//! Accepts clients, and refuses those for which there is no room.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use althing::replicated::Rules;
use althing_host::clients::ClientStream;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use crate::command::Reply;
use crate::connection::{self, Server};
use crate::security::Welcome;
use crate::socket::Socket;

/// How many clients are served at once. Most systems allow a process 1,024 files, and the server needs some.
const MAX_CLIENTS: usize = 900;
/// How many more may be connected while they are told so.
const MAX_REFUSALS: usize = 50;
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(1);
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
const WRITE_TIMEOUT: Duration = Duration::from_secs(60);

/// Serves clients for ever.
pub(crate) async fn accept<R: Rules>(listener: TcpListener, server: &Server<R>, welcome: &Welcome) {
    let (places, refusals) = (Arc::new(Semaphore::new(MAX_CLIENTS)), Arc::new(Semaphore::new(MAX_REFUSALS)));
    loop {
        let refusal = refusals.clone().acquire_owned().await;
        let Ok((stream, _)) = listener.accept().await else {
            sleep(Duration::from_millis(10)).await; // There may be too many open files.
            continue;
        };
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
