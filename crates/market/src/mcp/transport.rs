//! Wraps the HTTP transport of `rmcp`, for two things that it cannot do.
//!
//! It parses all JSON into a [`Value`], which rounds numbers and sorts fields. So arguments and structured content bypass it
//! as text, in a [`Call`]. And without sessions, it ignores cancellations.

use std::sync::{Arc, OnceLock};

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Request};
use axum::response::Response;
use axum::routing::any;
use axum::{Extension, Router};
use http_body_util::BodyExt;
use rmcp::transport::streamable_http_server::session::never::NeverSessionManager;
use rmcp::transport::{StreamableHttpServerConfig, StreamableHttpService};
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::cancellation::{Calls, Ticket};
use super::{Agents, PATH};
use crate::json::given;
use crate::service::{Caller, Service};

const SESSION_ID: &str = "mcp-session-id";
/// What `rmcp` writes where the structured content belongs. Within a string, its quotes would be escaped.
const PLACEHOLDER: &str = r#""structuredContent":{}"#;

/// The call of a tool. The handler finds it among the extensions of the request.
pub(super) struct Call {
    pub(super) service: Service,
    pub(super) caller: Caller,
    /// As the client has written them.
    pub(super) arguments: String,
    /// Only `ask_for_work` has one.
    pub(super) ticket: Option<Ticket>,
    /// The JSON that replaces the empty structured content of the result.
    pub(super) output: Arc<OnceLock<String>>,
}

struct Transport {
    service: Service,
    calls: Arc<Calls>,
    rmcp: StreamableHttpService<Agents, NeverSessionManager>,
}

/// The parts of a JSON-RPC message that matter here.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Message<'a> {
    id: Value,
    method: String,
    #[serde(borrow)]
    params: Parameters<'a>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Parameters<'a> {
    name: String,
    #[serde(borrow, deserialize_with = "given")]
    arguments: Option<&'a RawValue>,
    request_id: Value,
}

/// Whether a message renews or ends a task in progress, or cancels a call that could win one.
pub(crate) fn is_finishing(message: &[u8]) -> bool {
    // This runs before the request has its memory, so it must not build a `Value`.
    #[derive(Deserialize)]
    struct Message {
        method: String,
        params: Parameters,
    }
    #[derive(Deserialize)]
    struct Parameters {
        name: Option<String>,
    }
    serde_json::from_slice(message).is_ok_and(|Message { method, params }| match &*method {
        "tools/call" => matches!(
            params.name.as_deref(),
            Some("still_working" | "deliver_result" | "give_task_back" | "split_task")
        ),
        method => method == "notifications/cancelled",
    })
}

/// Answers agents. The server keeps no sessions, so an agent notices nothing if it restarts.
pub(crate) fn router(service: Service) -> Router {
    // `http::access` has checked `Host` and `Origin` already, because it knows the names of this server.
    let config =
        StreamableHttpServerConfig::default().with_legacy_session_mode(false).disable_allowed_hosts();
    let rmcp = StreamableHttpService::new(|| Ok(Agents), Arc::new(NeverSessionManager::default()), config);
    let transport = Transport { service, calls: Arc::default(), rmcp };
    Router::new().route(PATH, any(answer)).with_state(Arc::new(transport))
}

async fn answer(
    State(transport): State<Arc<Transport>>,
    Extension(caller): Extension<Caller>,
    mut head: Parts,
    body: Bytes,
) -> Response {
    let Transport { service, calls, rmcp } = &*transport;
    // If the message is invalid, `rmcp` says why.
    let Message { id, method, params } = serde_json::from_slice(&body).unwrap_or_default();
    let session = head.headers.get(SESSION_ID).map(HeaderValue::as_bytes);
    let (output, mut forwarded) = (Arc::new(OnceLock::new()), body.clone());
    if method == "tools/call" {
        let ticket = (params.name == "ask_for_work").then(|| calls.begin(calls.key(&caller, session, &id)));
        let arguments = params.arguments.map_or("{}", RawValue::get).into();
        let call = Call { service: service.clone(), caller, arguments, ticket, output: output.clone() };
        head.extensions.insert(Arc::new(call));
        if let Some(rest) = params.arguments.and_then(|arguments| without(&body, arguments)) {
            head.headers.remove(CONTENT_LENGTH);
            forwarded = rest;
        }
    } else if method == "notifications/cancelled"
        && let Some(call) = calls.cancel(calls.key(&caller, session, &params.request_id))
    {
        service.hang_up(call).await;
    }
    let mut response = rmcp.handle(Request::from_parts(head, Body::from(forwarded))).await;
    if method == "initialize"
        && let Ok(session) = HeaderValue::try_from(format!("{:032x}", fastrand::u128(..)))
    {
        response.headers_mut().insert(SESSION_ID, session);
    }
    if response.headers().get(CONTENT_TYPE).is_none_or(|kind| kind != "text/event-stream") {
        return response.map(Body::new);
    }
    let complete = move |event| complete(event, output.get());
    response.map(|events| Body::new(events.map_frame(move |frame| frame.map_data(&complete))))
}

/// A message with an empty object instead of its arguments, which are a slice of it.
fn without(message: &[u8], arguments: &RawValue) -> Option<Bytes> {
    let start = arguments.get().as_ptr().addr().checked_sub(message.as_ptr().addr())?;
    Some([message.get(..start)?, b"{}", message.get(start + arguments.get().len()..)?].concat().into())
}

/// Puts the structured content into an event. `rmcp` sends each event as one frame.
fn complete(event: Bytes, output: Option<&String>) -> Bytes {
    let Ok(text) = std::str::from_utf8(&event) else { return event };
    let text = match output {
        Some(json) => text.replacen(PLACEHOLDER, &format!(r#""structuredContent":{json}"#), 1),
        None => text.into(),
    };
    // Some clients split lines at these characters, too. They occur only within strings.
    text.replace('\u{85}', r"\u0085").replace('\u{2028}', r"\u2028").replace('\u{2029}', r"\u2029").into()
}
