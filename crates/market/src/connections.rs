//! Accepts connections, and serves each one until it ends or the server stops.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;

use crate::http::Site;
use crate::stopping::stopped;

/// How long a client may take to agree on an encryption, and then to send the head of a request.
const PATIENCE: Duration = Duration::from_secs(60);
/// How many bytes the head of a request may have.
const HEAD: usize = 64 << 10;
/// How long the last answers may take when the server stops.
const FAREWELL: Duration = Duration::from_secs(2);

/// Serves clients until `stopping` is true, and the last ones have their answers.
pub(crate) async fn serve(
    listener: TcpListener,
    acceptor: Option<TlsAcceptor>,
    site: Arc<Site>,
    most: usize,
    threads: impl Iterator<Item = Handle>,
    stopping: watch::Receiver<bool>,
) {
    let places = Arc::new(Semaphore::new(most));
    let accept = async {
        for thread in threads {
            let place = places.clone().acquire_owned().await;
            match listener.accept().await.and_then(|(stream, _)| stream.into_std()) {
                Ok(stream) => {
                    let serve = welcome(stream, acceptor.clone(), site.clone(), stopping.clone());
                    thread.spawn(async move {
                        if let Err(error) = serve.await {
                            tracing::debug!("a connection has ended: {error}");
                        }
                        drop(place);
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
    acceptor: Option<TlsAcceptor>,
    site: Arc<Site>,
    stopping: watch::Receiver<bool>,
) -> io::Result<()> {
    let stream = TcpStream::from_std(stream)?;
    stream.set_nodelay(true)?;
    match acceptor {
        None => answer(stream, site, stopping).await,
        Some(acceptor) => {
            let stream = timeout(PATIENCE, acceptor.accept(stream)).await??;
            answer(stream, site, stopping).await
        }
    }
}

async fn answer(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    site: Arc<Site>,
    stopping: watch::Receiver<bool>,
) -> io::Result<()> {
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(PATIENCE).max_buf_size(HEAD);
    let service = service_fn(|request| site.answer(request).map(Ok::<_, Infallible>));
    let connection = server.serve_connection(TokioIo::new(stream), service);
    let mut connection = std::pin::pin!(connection);
    let result = tokio::select! {
        result = connection.as_mut() => result,
        () = stopped(stopping) => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    result.map_err(io::Error::other)
}
