//! Accepts connections, and serves each one until it ends or the server stops.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use althing_host::clients::ClientStream;
use axum::http::{Request, Response};
use axum::response::IntoResponse;
use futures_util::FutureExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use serde_json::json;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;

use crate::http::Site;
use crate::http::access::Visitor;
use crate::limits::answers::CountedBody;
use crate::limits::head::MeteredStream;
use crate::limits::{Connection, Exchange, Overload};
use crate::stopping::stopped;

/// How long a client may take to agree on an encryption, and then to send the head of a request.
const PATIENCE: Duration = Duration::from_secs(60);
/// How many bytes the head of a request may have.
const HEAD: usize = 64 << 10;
/// How long the last answers may take when the server stops.
const FAREWELL: Duration = Duration::from_secs(2);
/// How long a client may read nothing while an answer waits.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// One connection slot in this many is reserved. It serves one request, and refuses those that neither renew nor end a task.
const RESERVE_SHARE: usize = 32;
/// The short timeout for connections in the reserve, so that their slots are soon free again.
const RESERVE_TIMEOUT: Duration = Duration::from_secs(2);
/// How many encrypted bytes may wait for the socket.
const TLS_BUFFER_BYTES: usize = 16 << 10;

/// Serves clients until `stopping` is true, and the last ones have their answers.
pub(crate) async fn serve(
    listener: TcpListener,
    acceptor: Option<TlsAcceptor>,
    site: Arc<Site>,
    most: usize,
    threads: impl Iterator<Item = Handle>,
    stopping: watch::Receiver<bool>,
) {
    let [places, ordinary, streams] =
        [most, most - most / RESERVE_SHARE, most.div_ceil(2)].map(|count| Arc::new(Semaphore::new(count)));
    let accept = async {
        for thread in threads {
            let place = places.clone().acquire_owned().await;
            match listener.accept().await.and_then(|(stream, _)| stream.into_std()) {
                Ok(stream) => {
                    let ordinary = ordinary.clone().try_acquire_owned();
                    let connection = Arc::new(Connection::new(ordinary.is_err(), streams.clone()));
                    let serve = welcome(stream, connection, acceptor.clone(), site.clone(), stopping.clone());
                    thread.spawn(async move {
                        if let Err(error) = serve.await {
                            tracing::debug!("a connection has ended: {error}");
                        }
                        drop((ordinary, place));
                    });
                }
                // There may be too many open files.
                Err(_) => sleep(Duration::from_millis(10)).await,
            }
        }
    };
    tokio::select! {
        () = accept => {}
        () = stopped(stopping.clone()) => {}
    }
    drop(listener);
    // Whoever hasn't got its answer by then has stopped listening.
    let _ = timeout(FAREWELL, places.acquire_many(most as u32)).await;
}

async fn welcome(
    stream: std::net::TcpStream,
    connection: Arc<Connection>,
    acceptor: Option<TlsAcceptor>,
    site: Arc<Site>,
    stopping: watch::Receiver<bool>,
) -> io::Result<()> {
    let stream = TcpStream::from_std(stream)?;
    let visitor = site.access.visitor(&stream);
    let stream = ClientStream::new(stream, limit(&connection, WRITE_TIMEOUT))?;
    match acceptor {
        None => answer(stream, connection, site, visitor, stopping).await,
        Some(acceptor) => {
            let handshake = acceptor.accept_with(stream, |tls| tls.set_buffer_limit(Some(TLS_BUFFER_BYTES)));
            let stream = timeout(limit(&connection, PATIENCE), handshake).await??;
            answer(stream, connection, site, visitor, stopping).await
        }
    }
}

fn limit(connection: &Connection, ordinary: Duration) -> Duration {
    if connection.is_reserve { RESERVE_TIMEOUT } else { ordinary }
}

async fn answer(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    connection: Arc<Connection>,
    site: Arc<Site>,
    visitor: Visitor,
    stopping: watch::Receiver<bool>,
) -> io::Result<()> {
    let mut stream = MeteredStream::new(stream, connection.clone());
    let result = {
        let mut server = http1::Builder::new();
        server.timer(TokioTimer::new()).header_read_timeout(limit(&connection, PATIENCE));
        server.max_buf_size(HEAD).keep_alive(!connection.is_reserve);
        let service = service_fn(|request| {
            connection.head_bytes.store(0, Relaxed);
            respond(request, &site, visitor, Exchange::new(connection.clone()).into()).map(Ok::<_, !>)
        });
        let mut serving = std::pin::pin!(server.serve_connection(TokioIo::new(&mut stream), service));
        tokio::select! {
            result = serving.as_mut() => result,
            () = connection.evicted.notified() => return Err(io::Error::other(Overload::Answers.report())),
            () = stopped(stopping) => {
                serving.as_mut().graceful_shutdown();
                serving.await
            }
        }
    };
    if stream.is_refused {
        return timeout(RESERVE_TIMEOUT, Box::pin(refuse_head(stream.into_inner()))).await?;
    }
    result.map_err(io::Error::other)
}

async fn respond(
    mut request: Request<Incoming>,
    site: &Arc<Site>,
    visitor: Visitor,
    exchange: Arc<Exchange>,
) -> Response<CountedBody> {
    let changes_nothing = request.method().is_safe();
    request.extensions_mut().insert(exchange.clone());
    let mut response =
        site.answer(request, visitor).await.map(|body| CountedBody::new(body, exchange.clone()));
    if changes_nothing && let Err(overload) = response.body_mut().claim_now() {
        return overload.into_response().map(|body| CountedBody::new(body, exchange));
    }
    response
}

/// Answers a request that hyper has not seen completely.
async fn refuse_head(mut stream: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
    let body = json!({ "error": Overload::Heads.report() }).to_string();
    let answer = format!(
        "HTTP/1.1 503 Service Unavailable\r\ncontent-type: application/json\r\nretry-after: 1\r\nconnection: close\r\n\
         content-length: {}\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(answer.as_bytes()).await?;
    stream.shutdown().await?;
    // Closing a socket with unread input resets the connection, and the client would lose the answer.
    tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.map(drop)
}
