//! Limits on the bodies of requests.

use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use axum::http::StatusCode;
use axum::http::request::Parts;
use http_body_util::BodyExt;
use hyper::body::{Bytes, Incoming};
use tokio::sync::Notify;
use tokio::time::timeout;

use super::answer::Failure;
use crate::limits::pool::{Claim, Pool};
use crate::limits::{Exchange, Overload, SMALL_BYTES, raised};
use crate::mcp;

/// How many bytes a body may have.
pub(crate) const BODY: usize = 1 << 20;
/// How many bytes of a body that is too long are read all the same. Most clients only look at the answer after they have sent
/// everything.
const PATIENT: usize = 64 << 20;
/// How long a body may take.
const PATIENCE: Duration = Duration::from_secs(20);
/// The same on a connection in the reserve.
const RESERVE_TIMEOUT: Duration = Duration::from_secs(5);

/// The bodies that are arriving, or wait for their turn.
static UPLOADS: LazyLock<Pool> = LazyLock::new(|| Pool::new(raised(64 << 20)));

/// Reads the body before anything else happens, and reserves the memory for the request.
pub(super) async fn read_body(head: &Parts, body: Incoming) -> Result<Bytes, Failure> {
    let Some(exchange) = head.extensions.get::<Arc<Exchange>>() else {
        return Err(Failure::new(StatusCode::INTERNAL_SERVER_ERROR, "the request has no connection"));
    };
    let connection = &exchange.connection;
    let limit = if connection.is_reserve { RESERVE_TIMEOUT } else { PATIENCE };
    connection.is_reading_body.store(true, Relaxed);
    let upload = timeout(limit, read(body)).await;
    connection.is_reading_body.store(false, Relaxed);
    connection.head_bytes.store(0, Relaxed);
    let upload = upload.map_err(|_| {
        Failure::new(
            StatusCode::REQUEST_TIMEOUT,
            format!("the body took more than {} seconds", limit.as_secs()),
        )
    })??;
    tokio::select! {
        biased;
        admitted = exchange.admit(&upload.bytes, || is_finishing(head.uri.path(), &upload.bytes)) => admitted?,
        () = upload.evicted.notified() => return Err(Overload::Requests.into()),
    }
    Ok(upload.bytes.into())
}

/// Whether a request renews or ends a task in progress.
fn is_finishing(path: &str, body: &[u8]) -> bool {
    match path.strip_prefix("/v1/tasks/").and_then(|rest| rest.split_once('/')) {
        Some((_, action)) => matches!(action, "renew" | "result" | "give-back" | "split"),
        None => path == mcp::PATH && mcp::is_finishing(body),
    }
}

/// A body, and its claims on [`UPLOADS`].
#[derive(Default)]
struct Upload {
    bytes: Vec<u8>,
    claims: Vec<Claim>,
    evicted: Arc<Notify>,
}

impl Upload {
    /// Only bytes that have arrived count, so it costs a client something to use the pool.
    fn append(&mut self, data: &[u8]) {
        let (length, before) = (self.bytes.len() + data.len(), self.bytes.capacity());
        if length > before {
            let capacity = length.next_power_of_two();
            if capacity > SMALL_BYTES {
                self.claims.extend(UPLOADS.claim(capacity - before, Duration::ZERO, &self.evicted));
            }
            self.bytes.reserve_exact(capacity - self.bytes.len());
        }
        self.bytes.extend_from_slice(data);
    }
}

/// Reads a body to its end, even if it is refused.
async fn read(mut body: Incoming) -> Result<Upload, Failure> {
    let upload = Upload::default();
    let evicted = upload.evicted.clone();
    let (mut upload, mut length, mut eviction) = (Some(upload), 0, pin!(evicted.notified()));
    while length <= PATIENT {
        let frame = tokio::select! {
            biased;
            () = &mut eviction, if upload.is_some() => {
                upload = None;
                continue;
            }
            frame = body.frame() => frame,
        };
        let Some(frame) = frame else { break };
        let frame =
            frame.map_err(|error| Failure::new(StatusCode::BAD_REQUEST, format!("the body: {error}")))?;
        let data = frame.into_data().unwrap_or_default();
        length += data.len();
        upload = upload.filter(|_| length <= BODY);
        upload.iter_mut().for_each(|upload| upload.append(&data));
    }
    if length > BODY {
        return Err(Failure::new(StatusCode::PAYLOAD_TOO_LARGE, format!("the body may have {BODY} bytes")));
    }
    upload.ok_or_else(|| Overload::Uploads.into())
}
