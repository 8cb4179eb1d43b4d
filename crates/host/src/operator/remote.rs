//! How a command reaches the [routes](super::http) of a server.

use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::header::HOST;
use axum::http::{Method, Request};
use clap::Args;
use http_body_util::BodyExt;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use serde::de::DeserializeOwned;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::error::Error;

/// How long a server may be silent. Copying a large state takes a while.
const READ_TIMEOUT: Duration = Duration::from_secs(60);
const MAX_JSON_BYTES: usize = 1 << 20;

/// An HTTP client. Implement it if your server needs TLS or credentials.
pub trait Remote {
    /// Your errors, which include those of the commands.
    type Error: From<Error>;

    /// Sends a request, and returns the body of the answer. A status other than 2xx is an error.
    fn send(
        &self,
        method: Method,
        path: &str,
        body: String,
    ) -> impl Future<Output = Result<Body, Self::Error>>;
}

/// The client for [`serve`](super::http::serve).
#[derive(Args)]
#[group(skip)]
#[command(about = None, long_about = None)]
pub struct Loopback {
    /// The address at which a server on this machine answers operators
    #[arg(long, value_name = "ADDRESS")]
    server: String,
}

impl Remote for Loopback {
    type Error = Error;

    async fn send(&self, method: Method, path: &str, body: String) -> Result<Body, Error> {
        let exchange = async {
            let request =
                Request::builder().method(method).uri(path).header(HOST, &self.server).body(body)?;
            let stream = TcpStream::connect(&self.server).await?;
            let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
            tokio::spawn(connection);
            Ok::<_, axum::BoxError>(sender.send_request(request).await?)
        };
        let answer = timeout(READ_TIMEOUT, exchange).await.unwrap_or_else(|late| Err(late.into()));
        let answer =
            answer.map_err(|error| Error::Unavailable(format!("no answer from {}: {error}", self.server)))?;
        let (status, body) = (answer.status(), Body::new(answer.into_body()));
        if status.is_success() {
            return Ok(body);
        }
        let problem: serde_json::Value = read_json(body).await.unwrap_or_default();
        Err(Error::Refused(
            problem["error"].as_str().map_or(format!("the server answers {status}"), Into::into),
        ))
    }
}

/// Makes a request whose answer is JSON.
pub(super) async fn call<A: Remote, T: DeserializeOwned>(
    remote: &A,
    method: Method,
    path: &str,
    body: String,
) -> Result<T, A::Error> {
    Ok(read_json(remote.send(method, path, body).await?).await?)
}

async fn read_json<T: DeserializeOwned>(mut body: Body) -> Result<T, Error> {
    let mut text = Vec::new();
    while text.len() <= MAX_JSON_BYTES
        && let Some(bytes) = next_bytes(&mut body).await?
    {
        text.extend_from_slice(&bytes);
    }
    serde_json::from_slice(&text)
        .map_err(|error| Error::Unavailable(format!("the answer makes no sense: {error}")))
}

/// The next piece of an answer, or `None` at its end.
pub(super) async fn next_bytes(body: &mut Body) -> Result<Option<Bytes>, Error> {
    let broken = |error: &dyn std::error::Error| Error::Unavailable(format!("the answer broke off: {error}"));
    let frame = timeout(READ_TIMEOUT, body.frame()).await.map_err(|error| broken(&error))?;
    let frame = frame.transpose().map_err(|error| broken(&error))?;
    Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
}
