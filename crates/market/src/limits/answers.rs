//! Counts each answer until the socket has taken all of it.

use std::pin::Pin;
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use hyper::body::{Frame, SizeHint};

use super::pool::{Claim, Pool};
use super::{Exchange, Overload, SMALL_BYTES, raised};

/// How long a client may take to read its answer before a `GET` of another client may evict it.
const GRACE: Duration = Duration::from_secs(5);

static UNSENT: LazyLock<Pool> = LazyLock::new(|| Pool::new(raised(128 << 20)));

/// The body of an answer. It also keeps what its request has reserved.
pub(crate) struct CountedBody {
    body: Body,
    exchange: Arc<Exchange>,
    /// Claimed in advance for the next frame.
    claim: Option<Claim>,
}

impl CountedBody {
    /// An answer that must be sent, because its request may have changed something.
    pub(crate) fn new(body: Body, exchange: Arc<Exchange>) -> Self {
        Self { body, exchange, claim: None }
    }

    /// Claims the room for an answer that can still be refused.
    pub(crate) fn claim_now(&mut self) -> Result<(), Overload> {
        let bytes = self.body.size_hint().exact().map_or(0, |bytes| bytes as usize);
        if bytes > SMALL_BYTES {
            self.claim =
                Some(UNSENT.claim(bytes, GRACE, &self.exchange.connection.evicted).ok_or(Overload::Answers)?);
        }
        Ok(())
    }

    fn count(&mut self, bytes: Bytes) -> Bytes {
        if bytes.len() <= SMALL_BYTES {
            return bytes;
        }
        let evicted = &self.exchange.connection.evicted;
        let claim = self.claim.take().or_else(|| UNSENT.claim(bytes.len(), Duration::ZERO, evicted));
        Bytes::from_owner(Claimed { bytes, _claim: claim })
    }
}

impl HttpBody for CountedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(cx));
        Poll::Ready(frame.map(|frame| Ok(frame?.map_data(|bytes| self.count(bytes)))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// Bytes that keep their claim for as long as hyper keeps them.
struct Claimed {
    bytes: Bytes,
    _claim: Option<Claim>,
}

impl AsRef<[u8]> for Claimed {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}
