//! Tells clients about changes, with server-sent events.

use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse;
use futures_util::{StreamExt, stream};
use schemars::JsonSchema;
use serde::Deserialize;
use tokio::time::timeout;

use super::answer::{Failure, Parameters};
use crate::limits::Exchange;
use crate::service::{Problem, Service};

/// How often the client hears something if nothing happens.
const BEAT: Duration = Duration::from_secs(15);

/// Where to begin.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Since {
    /// The version of the list from which to go on. 0 means from the beginning; without it, only what happens from now on.
    since: Option<u64>,
}

pub(super) async fn follow(
    State(service): State<Arc<Service>>,
    Parameters(Since { since }): Parameters<Since>,
    Extension(exchange): Extension<Arc<Exchange>>,
    headers: HeaderMap,
) -> Result<impl IntoResponse, Failure> {
    let last = headers.get("last-event-id").map(|id| id.to_str().ok().and_then(|id| id.parse().ok()));
    if last == Some(None) {
        let text = "the header Last-Event-ID must have the `id` of an event";
        return Err(Failure::new(StatusCode::BAD_REQUEST, text));
    }
    exchange.admit_stream()?;
    let mut follower = service.follow(last.flatten().or(since)).await?;
    // With this `id`, a client that is cut off before the first event misses nothing. Past changes follow in the same chunk.
    let mut first = format!("id: {}\n\n", follower.version()).into_bytes();
    if let Some(news) = follower.catch_up().await.map_err(Problem::from)? {
        first.extend_from_slice(&news.events);
    }
    let events = stream::unfold((service, follower), async |(service, mut follower)| {
        let news = tokio::select! {
            news = timeout(BEAT, follower.next()) => news,
            () = service.stopping() => return None,
        };
        let events = match news {
            Ok(news) => news.ok()?.events.clone(),
            Err(_) => Bytes::from_static(b":\n\n"), // Clients ignore this.
        };
        Some((Ok::<_, !>(events), (service, follower)))
    });
    let events = stream::iter([Ok(first.into())]).chain(events);
    Ok(([(CONTENT_TYPE, "text/event-stream"), (CACHE_CONTROL, "no-cache")], Body::from_stream(events)))
}
