//! Limits on what clients can make a server keep. They hold for all connections of the process together.
//!
//! | what | file | when there is no room |
//! |---|---|---|
//! | heads of requests | `head` | 503 |
//! | bodies that are arriving | `pool` | the oldest gets 503, so that slow clients cannot keep out fast ones |
//! | requests in progress | this one | 503; those that finish a task have a budget of their own |
//! | reads from the list | `reads` | they take turns |
//! | answers that are not sent yet | `answers` | clients that don't read are disconnected; a `GET` gets 503 |
//!
//! Small requests and answers don't count. A connection has only one at a time, so the number of connections limits them.

pub(crate) mod answers;
pub(crate) mod head;
pub(crate) mod pool;
pub(crate) mod reads;

use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::Duration;

use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, SemaphorePermit};
use tokio::time::timeout;

/// A request or an answer of up to this size needs no budget.
pub(crate) const SMALL_BYTES: usize = 8 << 10;
/// How long a request waits for room before it is refused.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(5);
/// The most that one request counts, so that any request fits if the server is idle.
const MAX_REQUEST_BYTES: usize = 32 << 20;

static REQUESTS: LazyLock<Semaphore> = LazyLock::new(|| Semaphore::new(raised(128 << 20)));
static FINISHING_REQUESTS: LazyLock<Semaphore> = LazyLock::new(|| Semaphore::new(raised(64 << 20)));

static FACTOR: OnceLock<usize> = OnceLock::new();

/// Multiplies all these limits. Call it before the first request.
pub(crate) fn raise(factor: u8) {
    let _ = FACTOR.set(factor.into()); // A process has one server.
}

/// A limit, multiplied by `--buffer-factor`.
pub(crate) fn raised(limit: usize) -> usize {
    limit.saturating_mul(FACTOR.get().copied().unwrap_or(1)).min(Semaphore::MAX_PERMITS)
}

/// Which limit a request has hit.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub(crate) enum Overload {
    #[error("the server has too many connections, and only takes requests that renew or end a task")]
    Connections,
    #[error("the server has too many event streams")]
    Streams,
    #[error("the server has too many connections with long request headers")]
    Heads,
    #[error("the server is receiving too many large bodies, and this was the slowest")]
    Uploads,
    #[error("the server has too many large requests in progress")]
    Requests,
    #[error("the server has too many reads waiting")]
    Reads,
    #[error("the server has too many large answers that clients have not read yet")]
    Answers,
}

impl Overload {
    /// Counts the refusal, and returns what to tell the client.
    pub(crate) fn report(self) -> String {
        self.count();
        format!("{self}. Nothing was done. Try again")
    }

    fn count(self) {
        let limit = format!("{self:?}").to_lowercase();
        metrics::counter!("althing_http_overloads_total", "limit" => limit).increment(1);
    }
}

/// What the limits know about a connection.
pub(crate) struct Connection {
    /// All ordinary slots are taken, so it may only renew or end a task.
    pub(crate) is_reserve: bool,
    /// The slots for event streams, which all connections share.
    pub(crate) streams: Arc<Semaphore>,
    /// Tells the connection to close, because its answer needs room that others want.
    pub(crate) evicted: Arc<Notify>,
    pub(crate) is_reading_body: AtomicBool,
    /// The bytes that were read since the latest request, apart from its body.
    pub(crate) head_bytes: AtomicUsize,
}

impl Connection {
    pub(crate) fn new(is_reserve: bool, streams: Arc<Semaphore>) -> Self {
        let (evicted, is_reading_body, head_bytes) = Default::default();
        Self { is_reserve, streams, evicted, is_reading_body, head_bytes }
    }
}

/// A request from its head to the end of its answer. Handlers find it among the extensions of the request.
pub(crate) struct Exchange {
    pub(crate) connection: Arc<Connection>,
    memory: OnceLock<SemaphorePermit<'static>>,
    stream: OnceLock<OwnedSemaphorePermit>,
}

impl Exchange {
    pub(crate) fn new(connection: Arc<Connection>) -> Self {
        Self { connection, memory: OnceLock::new(), stream: OnceLock::new() }
    }

    /// Reserves the memory for a request with this JSON body. `is_finishing` says whether it renews or ends a task.
    pub(crate) async fn admit(&self, body: &[u8], is_finishing: impl Fn() -> bool) -> Result<(), Overload> {
        if self.connection.is_reserve && !is_finishing() {
            return Err(Overload::Connections);
        }
        let bytes = parsed_bytes(body).min(MAX_REQUEST_BYTES);
        if bytes > SMALL_BYTES {
            let budget = if is_finishing() { &FINISHING_REQUESTS } else { &REQUESTS };
            let _ = self.memory.set(wait_for(budget, bytes).await.ok_or(Overload::Requests)?);
        }
        Ok(())
    }

    /// Takes one of the slots for event streams.
    pub(crate) fn admit_stream(&self) -> Result<(), Overload> {
        let place = self.connection.streams.clone().try_acquire_owned().map_err(|_| Overload::Streams)?;
        let _ = self.stream.set(place);
        Ok(())
    }
}

async fn wait_for(budget: &'static Semaphore, bytes: usize) -> Option<SemaphorePermit<'static>> {
    let bytes = u32::try_from(bytes).ok()?;
    match budget.try_acquire_many(bytes) {
        Ok(permit) => Some(permit),
        Err(_) => timeout(QUEUE_TIMEOUT, budget.acquire_many(bytes)).await.ok()?.ok(),
    }
}

/// Estimates the memory of a request: a few copies of its strings, and far more than their text for short values.
fn parsed_bytes(json: &[u8]) -> usize {
    const COPIES: usize = 3;
    const VALUE_BYTES: usize = 128;
    const OBJECT_BYTES: usize = 640;
    let (mut bytes, mut is_in_string, mut is_escaped) = (COPIES * json.len(), false, false);
    for byte in json {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => is_in_string = !is_in_string,
            b',' | b'[' if !is_in_string => bytes += VALUE_BYTES,
            b'{' if !is_in_string => bytes += OBJECT_BYTES,
            _ => {}
        }
    }
    bytes
}
