//! Decides who may come in.
//!
//! A web page can make the browser of its visitor send requests to any server that the visitor can reach. So the server
//! wants to be called by one of its own names, which a page of somebody else cannot have ("DNS rebinding"), and refuses the
//! requests of such pages.

use std::net::{IpAddr, SocketAddr};

use althing_host::operator::is_own_user;
use axum::http::header::{AUTHORIZATION, HOST, HeaderMap, ORIGIN};
use axum::http::uri::Authority;
use axum::http::{HeaderName, StatusCode};
use tokio::net::TcpStream;

use super::answer::Failure;
use crate::service::Caller;
use crate::tokens::Tokens;

/// Who may come in.
pub(crate) struct Access {
    /// Where the server listens.
    pub listen: SocketAddr,
    /// Other names of the server.
    pub names: Vec<String>,
    /// Who needs a token. Without this, nobody does.
    pub tokens: Option<Tokens>,
    /// Whether only the server's own user and root may use the list. Other users of this computer can connect too, and their
    /// tasks would run with the rights of an agent.
    pub is_private: bool,
}

/// Who is at the other end of a connection.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Visitor {
    Welcome,
    /// Another user, on a private server.
    Stranger,
    /// Somebody whose user the kernel does not tell, on a private server.
    Unknown,
}

/// The header `Authorization`. It is empty if there is none.
pub(super) fn authorization(headers: &HeaderMap) -> Result<String, Failure> {
    Ok(text(headers, AUTHORIZATION)?.unwrap_or_default().to_string())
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

impl Visitor {
    pub(super) fn check(self) -> Result<(), Failure> {
        let advice = match self {
            Self::Welcome => return Ok(()),
            Self::Stranger => {
                "another user runs this server. Call it as that user, or ask them to start it with --tokens and to give you one"
            }
            Self::Unknown => {
                "this server cannot tell which user calls it, as behind NAT or without netlink and /proc/net. Start it with \
                 --tokens and use a token, or with --insecure to let everybody in"
            }
        };
        Err(Failure::new(StatusCode::FORBIDDEN, advice))
    }
}

impl Access {
    pub(crate) fn visitor(&self, stream: &TcpStream) -> Visitor {
        if !self.is_private {
            return Visitor::Welcome;
        }
        match is_own_user(stream) {
            Ok(true) => Visitor::Welcome,
            Ok(false) => Visitor::Stranger,
            Err(_) => Visitor::Unknown,
        }
    }

    /// Refuses what comes from the pages of others.
    pub(super) fn check_origin(&self, headers: &HeaderMap) -> Result<(), Failure> {
        let host = text(headers, HOST)?.unwrap_or_default();
        if !self.is_ours(host) {
            let text = format!(
                "`{host}` is not a name of this server. If it should be, start the server with --name"
            );
            return Err(Failure::new(StatusCode::FORBIDDEN, text));
        }
        if let Some(origin) = text(headers, ORIGIN)? {
            let place = origin.split_once("://").map(|(_, place)| place);
            if !place.is_some_and(|place| place.eq_ignore_ascii_case(host)) {
                let text = format!("pages from `{origin}` may not use this server");
                return Err(Failure::new(StatusCode::FORBIDDEN, text));
            }
        }
        Ok(())
    }

    /// Who has sent this header `Authorization`.
    pub(super) fn caller(&self, header: &str) -> Result<Caller, Failure> {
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
