//! Keeps connections to one server open between requests.

use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use axum::body::{Body, Bytes};
use axum::http::{Method, Request, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::task::yield_now;
use tokio::time::timeout;

use super::{PATIENCE, Reading};
use crate::retry::LONGEST_WAIT;

/// How long a connection may be idle and still be used. The server closes it after a minute.
const MAX_IDLE_TIME: Duration = Duration::from_secs(20);
/// Each idle connection takes one of the server's slots.
const MAX_IDLE_CONNECTIONS: usize = 8;

pub(super) type Connection = SendRequest<Full<Bytes>>;

/// Idle connections with the time of their last use, the latest one last.
#[derive(Default)]
pub(super) struct Pool(Mutex<Vec<(Connection, Instant)>>);

/// Why a request has no answer.
pub(super) enum Broken {
    /// The connection had closed before the request was written.
    Unsent(hyper::Error),
    /// The server may have received the request.
    Sent(hyper::Error),
    TimedOut,
}

/// Starts HTTP on a stream.
pub(super) async fn open(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
) -> io::Result<Connection> {
    let (connection, driver) = http1::handshake(TokioIo::new(stream)).await.map_err(io::Error::other)?;
    tokio::spawn(driver);
    Ok(connection)
}

impl Pool {
    /// An idle connection that is still open, as far as this side knows.
    pub(super) async fn take(&self) -> Option<Connection> {
        loop {
            let (mut connection, since) = self.idle().pop()?;
            yield_now().await; // Lets its driver notice that the server has closed it.
            if since.elapsed() < MAX_IDLE_TIME
                && matches!(timeout(PATIENCE, connection.ready()).await, Ok(Ok(())))
            {
                return Some(connection);
            }
        }
    }

    /// Sends a request, and keeps the connection once the answer is complete. Dropping the future closes the connection,
    /// which is how the server learns that a caller has gone.
    pub(super) async fn exchange(
        &self,
        mut connection: Connection,
        request: Request<Full<Bytes>>,
        reading: Reading,
    ) -> Result<(StatusCode, Body), Broken> {
        let exchange = async {
            let response = connection.try_send_request(request).await.map_err(|mut error| {
                let broken = if error.take_message().is_some() { Broken::Unsent } else { Broken::Sent };
                broken(error.into_error())
            })?;
            let status = response.status();
            if status.is_success() && reading == Reading::Streamed {
                return Ok((status, Body::new(response.into_body())));
            }
            let body = response.into_body().collect().await.map_err(Broken::Sent)?.to_bytes();
            let mut idle = self.idle();
            if idle.len() == MAX_IDLE_CONNECTIONS {
                idle.remove(0);
            }
            idle.push((connection, Instant::now()));
            Ok((status, body.into()))
        };
        timeout(LONGEST_WAIT + PATIENCE, exchange).await.unwrap_or(Err(Broken::TimedOut))
    }

    /// Closes all idle connections. If one connection has failed, the others are suspect.
    pub(super) fn clear(&self) {
        self.idle().clear();
    }

    fn idle(&self) -> MutexGuard<'_, Vec<(Connection, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Broken {
    /// Whether the request can be sent again on a new connection without asking the caller.
    pub(super) fn is_safe_to_repeat(&self, method: &Method) -> bool {
        match self {
            Self::Unsent(_) => true,
            Self::Sent(_) => method.is_safe(),
            Self::TimedOut => false,
        }
    }
}

impl From<Broken> for io::Error {
    fn from(broken: Broken) -> Self {
        match broken {
            Broken::Unsent(error) | Broken::Sent(error) => Self::other(error),
            Broken::TimedOut => io::ErrorKind::TimedOut.into(),
        }
    }
}
