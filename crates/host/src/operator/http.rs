//! An [`Operator`] as HTTP routes.
//!
//! | route | router | answer |
//! |---|---|---|
//! | `GET /health` | [`monitoring`] | 200, or 503 with the reason |
//! | `GET /metrics` | [`monitoring`] | the metrics for Prometheus |
//! | `GET /v1/members` | [`operations`] | `{"members": [...]}`, each a [`Member`] |
//! | `POST /v1/members` with `{"add": 3, "remove": 1}` or one of both | [`operations`] | a [`Progress`], or 409 |
//! | `GET /v1/backup`, perhaps with `?rescue=true` | [`operations`] | a backup file |

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use althing::hosted::Change;
use althing::replicated::{Replicable, Replicated, Rules};
use axum::body::{Body, Bytes};
use axum::extract::connect_info::Connected;
use axum::extract::rejection::QueryRejection;
use axum::extract::{ConnectInfo, Query, Request, State};
use axum::http::StatusCode;
use axum::http::header::{CONTENT_TYPE, HOST, ORIGIN};
use axum::http::uri::Authority;
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::serve::IncomingStream;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

use super::error::Error;
use super::member_flags::read_number;
use super::members::{Member, Progress};
use super::server::Operator;
use crate::monitoring::Measured;
use crate::network;
use crate::network::own_user::is_own_user;
use crate::node::{Portable, Runnable};

/// The path for the members.
pub const MEMBERS: &str = "/v1/members";
/// The path for backups.
pub const BACKUP: &str = "/v1/backup";

/// Serves all routes for ever. There are no credentials, so [`operations`] are served only on a loopback address, and never
/// to a web page. On Linux, they answer anybody but this process's user and root with 403.
///
/// # Errors
/// If the listener fails.
pub async fn serve<M, R>(
    listener: TcpListener,
    operator: Operator<Replicated<M, R>>,
    measured: Measured,
) -> io::Result<()>
where
    M: Replicable<Durable: Portable>,
    R: Rules,
    Replicated<M, R>: Runnable,
{
    let private = operations(operator.clone()).route_layer(from_fn(refuse_strangers));
    serve_routes(listener, monitoring(operator, measured), private).await
}

/// Like [`serve`], but every user of this computer may read all data and remove servers.
///
/// # Errors
/// If the listener fails.
pub async fn serve_to_all_users<M, R>(
    listener: TcpListener,
    operator: Operator<Replicated<M, R>>,
    measured: Measured,
) -> io::Result<()>
where
    M: Replicable<Durable: Portable>,
    R: Rules,
    Replicated<M, R>: Runnable,
{
    serve_routes(listener, monitoring(operator.clone(), measured), operations(operator)).await
}

async fn serve_routes(listener: TcpListener, monitoring: Router, operations: Router) -> io::Result<()> {
    if !listener.local_addr()?.ip().is_loopback() {
        return axum::serve(ReservingListener(listener), monitoring).await;
    }

    let router = monitoring.merge(operations.route_layer(from_fn(refuse_web_pages)));
    axum::serve(ReservingListener(listener), router.into_make_service_with_connect_info::<Caller>()).await
}

/// The user at the other end of a connection.
#[derive(Clone, Copy)]
enum Caller {
    OwnUser,
    OtherUser,
    Unknown,
}

impl Connected<IncomingStream<'_, ReservingListener>> for Caller {
    fn connect_info(stream: IncomingStream<'_, ReservingListener>) -> Self {
        match is_own_user(stream.io()) {
            Ok(true) => Self::OwnUser,
            Ok(false) => Self::OtherUser,
            Err(_) => Self::Unknown,
        }
    }
}

async fn refuse_strangers(
    ConnectInfo(caller): ConnectInfo<Caller>,
    request: Request,
    next: Next,
) -> Response {
    let advice = match caller {
        Caller::OwnUser => return next.run(request).await,
        Caller::OtherUser => "another user runs this server. Run the command as that user or as root",
        Caller::Unknown => {
            "this server cannot tell which user calls it, as behind NAT or without netlink and /proc/net. Connect to it \
             directly, or let its program call `serve_to_all_users`"
        }
    };
    failure(StatusCode::FORBIDDEN, advice)
}

/// Reserves file descriptors for the journal, however many clients connect.
struct ReservingListener(TcpListener);

impl axum::serve::Listener for ReservingListener {
    type Io = TcpStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        loop {
            match network::Listener::accept(&mut self.0).await {
                Ok(accepted) => return accepted,
                Err(_) => sleep(Duration::from_millis(10)).await,
            }
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}

/// A page's requests have an `Origin`, or after DNS rebinding the page's own name as `Host`.
async fn refuse_web_pages(request: Request, next: Next) -> Response {
    let host = request.headers().get(HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok());
    let is_local =
        |name: &str| name == "localhost" || name.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
    if request.headers().contains_key(ORIGIN) || !host.is_some_and(|host| is_local(host.host())) {
        return failure(StatusCode::FORBIDDEN, "web pages may not operate this server");
    }
    next.run(request).await
}

/// `/health` and `/metrics`. They reveal nothing about the machine's data.
pub fn monitoring<M: Runnable>(operator: Operator<M>, measured: Measured) -> Router {
    let text = |result: Result<String, Error>| {
        result.map_err(|error| (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n")))
    };
    let health = async move |State(operator): State<Operator<M>>| {
        text(operator.health().await.map(|()| "ok\n".into()))
    };
    let metrics = async move |State(operator): State<Operator<M>>| text(operator.metrics(&measured).await);
    Router::new().route("/health", get(health)).route("/metrics", get(metrics)).with_state(operator)
}

/// The routes for [`Command`](super::Command). Whoever reaches them can read all data and remove servers, so protect them.
pub fn operations<M, R>(operator: Operator<Replicated<M, R>>) -> Router
where
    M: Replicable<Durable: Portable>,
    R: Rules,
    Replicated<M, R>: Runnable,
{
    Router::new()
        .route(MEMBERS, get(members).post(change))
        .route(BACKUP, get(backup::<M, R>))
        .with_state(operator)
}

#[derive(Serialize, Deserialize)]
pub(super) struct MemberList {
    pub members: Vec<Member>,
}

async fn members<M: Runnable>(State(operator): State<Operator<M>>) -> Result<Json<MemberList>, Failure> {
    Ok(Json(MemberList { members: operator.members().await? }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Wanted {
    add: Option<u64>,
    remove: Option<u64>,
}

async fn change<M: Runnable>(
    State(operator): State<Operator<M>>,
    body: Bytes,
) -> Result<Json<Progress>, Failure> {
    let Wanted { add, remove } =
        serde_json::from_slice(&body).map_err(|error| Error::Usage(format!("the body: {error}")))?;
    let server = |number: Option<u64>| number.map(|number| read_number(&number.to_string())).transpose();
    Ok(Json(operator.change(Change { add: server(add)?, remove: server(remove)? }).await?))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BackupQuery {
    #[serde(default)]
    rescue: bool,
}

async fn backup<M, R>(
    State(operator): State<Operator<Replicated<M, R>>>,
    query: Result<Query<BackupQuery>, QueryRejection>,
) -> Result<Response, Failure>
where
    M: Replicable<Durable: Portable>,
    R: Rules,
    Replicated<M, R>: Runnable,
{
    let backup = operator.backup(query.map_err(|error| Error::Usage(error.body_text()))?.rescue).await?;
    Ok(([(CONTENT_TYPE, "application/octet-stream")], Body::from_stream(futures_util::stream::iter(backup)))
        .into_response())
}

struct Failure(Error);

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self(error)
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let status = match self.0 {
            Error::Usage(_) => StatusCode::BAD_REQUEST,
            Error::Refused(_) => StatusCode::CONFLICT,
            _ => StatusCode::SERVICE_UNAVAILABLE,
        };
        failure(status, &self.0.to_string())
    }
}

fn failure(status: StatusCode, error: &str) -> Response {
    (status, Json(serde_json::json!({ "error": error }))).into_response()
}
