//! Decides who may come in.
//!
//! A web page can make the browser of its visitor send requests to any server that the visitor can reach. So the server
//! wants to be called by one of its own names, which a page of somebody else cannot have ("DNS rebinding"), and refuses the
//! requests of such pages.

use std::future::ready;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use axum::body::{Body, HttpBody};
use axum::extract::{Request, State};
use axum::http::header::{AUTHORIZATION, HOST, HeaderMap, ORIGIN};
use axum::http::uri::Authority;
use axum::http::{HeaderName, StatusCode};
use axum::middleware::Next;
use axum::response::Response;
use futures_util::StreamExt;

use super::answer::Failure;
use super::limit::read_body;
use crate::service::Caller;
use crate::tokens::Tokens;

/// Who may come in.
pub struct Access {
    /// Where the server listens.
    pub listen: SocketAddr,
    /// Other names of the server.
    pub names: Vec<String>,
    /// Who needs a token. Without this, nobody does.
    pub tokens: Option<Tokens>,
}

/// Refuses what comes from the pages of others.
pub(super) async fn check(
    State(access): State<Arc<Access>>,
    request: Request,
    next: Next,
) -> Result<Response, Failure> {
    let host = text(request.headers(), HOST)?.unwrap_or_default();
    if !access.is_ours(host) {
        let text =
            format!("`{host}` is not a name of this server. If it should be, start the server with --name");
        return Err(Failure::new(StatusCode::FORBIDDEN, text));
    }
    if let Some(origin) = text(request.headers(), ORIGIN)? {
        let place = origin.split_once("://").map(|(_, place)| place);
        if !place.is_some_and(|place| place.eq_ignore_ascii_case(host)) {
            let text = format!("pages from `{origin}` may not use this server");
            return Err(Failure::new(StatusCode::FORBIDDEN, text));
        }
    }
    Ok(next.run(request).await)
}

/// A header that must not be there twice.
fn text(headers: &HeaderMap, name: HeaderName) -> Result<Option<&str>, Failure> {
    let mut values = headers.get_all(&name).iter();
    match (values.next().map(|value| value.to_str()), values.next()) {
        (None, _) => Ok(None),
        (Some(Ok(value)), None) => Ok(Some(value)),
        _ => Err(Failure::new(StatusCode::BAD_REQUEST, format!("the header `{name}` makes no sense"))),
    }
}

impl Access {
    /// Who has sent this header `Authorization`.
    fn caller(&self, header: &str) -> Result<Caller, Failure> {
        let Some(tokens) = &self.tokens else { return Ok(Caller::Anybody) };
        let refuse = |text: &str| Failure::new(StatusCode::UNAUTHORIZED, text);
        let token = header.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
        let (_, token) = token.ok_or_else(|| refuse("this needs a token: `Authorization: Bearer TOKEN`"))?;
        let owner = tokens.find(token.trim()).map_err(|error| {
            tracing::error!("{error:#}");
            Failure::new(StatusCode::INTERNAL_SERVER_ERROR, "the server cannot read its tokens")
        })?;
        owner.map(Caller::from).ok_or_else(|| refuse("this token is unknown, or was removed"))
    }

    /// Whether this is a name of the server. Pages of others can only be found by name, so addresses are harmless.
    fn is_ours(&self, host: &str) -> bool {
        let Ok(authority) = host.parse::<Authority>() else { return false };
        let name = authority.host().trim_matches(['[', ']']);
        match name.parse::<IpAddr>() {
            Ok(address) => {
                let listen = self.listen.ip();
                address.is_loopback() || address == listen || listen.is_unspecified()
            }
            Err(_) => {
                let names = self.names.iter().map(String::as_str).chain(["localhost"]);
                names.into_iter().any(|known| known.eq_ignore_ascii_case(name))
            }
        }
    }
}

/// Finds out who makes a request, and then reads its body. Handlers find the [`Caller`] among its extensions.
///
/// A token may be removed while its owner waits. So it is checked again before the answer, and before each part of a stream.
pub(super) async fn identify(
    State(access): State<Arc<Access>>,
    mut request: Request,
    next: Next,
) -> Result<Response, Failure> {
    let header = text(request.headers(), AUTHORIZATION)?.unwrap_or_default().to_string();
    request.extensions_mut().insert(access.caller(&header)?);
    let response = next.run(read_body(request).await?).await;
    access.caller(&header)?;
    if response.body().size_hint().exact().is_some() {
        return Ok(response);
    }
    let may_hear = move |_: &_| ready(access.caller(&header).is_ok());
    Ok(response.map(|body| Body::from_stream(body.into_data_stream().take_while(may_hear))))
}
