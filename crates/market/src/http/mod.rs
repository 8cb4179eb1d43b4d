//! Everything that the server offers over HTTP.
//!
//! | path | file |
//! |---|---|
//! | `/v1` | `api`, described by `openapi`; `events` |
//! | `/v1/members` and `/v1/backup` | `operations` |
//! | `/health` and `/metrics` | `monitoring` |
//! | `/`, `/page` and `/demo` | `page` |
//!
//! `access` decides who may come in, `limit` reads bodies, and `answer` understands them and writes answers.

pub(crate) mod access;
mod answer;
mod api;
mod events;
mod limit;
pub(crate) mod monitoring;
mod openapi;
mod operations;
mod page;
mod route;

use std::future::ready;
use std::sync::Arc;

use althing_host::monitoring::Measured;
use axum::Router;
use axum::body::{Body, HttpBody};
use axum::http::{Method, Request, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;
use hyper::body::Incoming;
use tower_service::Service as _;

use crate::mcp;
use crate::replica::Replica;
use crate::service::Service;
use access::{Access, Visitor};
use answer::Failure;
pub(crate) use limit::BODY;

/// Answers all requests to a list. Access is checked here and not in middleware, which axum would copy for each request.
pub(crate) struct Site {
    pub(crate) access: Access,
    /// What anybody may see.
    public: Router,
    /// What needs a token, if the server has tokens. Handlers find the `Caller` among the extensions of the request.
    tasks: Router,
}

impl Site {
    pub(crate) fn new(service: Service, replica: &Replica, access: Access, measured: Measured) -> Arc<Self> {
        let monitoring = monitoring::router(replica.clone(), measured);
        let public = openapi::router().merge(page::router()).merge(monitoring);
        let tasks = api::router(service.clone()).merge(mcp::router(service));
        let tasks = tasks.merge(operations::router(replica.operator().clone()));
        let [public, tasks] = [public, tasks]
            .map(|router| router.fallback(nothing_here).method_not_allowed_fallback(wrong_method));
        Arc::new(Self { access, public, tasks })
    }

    pub(crate) async fn answer(self: &Arc<Self>, request: Request<Incoming>, visitor: Visitor) -> Response {
        if let Err(failure) = self.access.check_origin(request.headers()) {
            return failure.into_response();
        }
        let path = request.uri().path();
        if path == mcp::PATH || (path.starts_with("/v1/") && path != openapi::PATH) {
            self.answer_caller(request, visitor).await.into_response()
        } else {
            self.public.clone().call(request).await.into_response()
        }
    }

    /// Finds out who makes a request, and only then reads its body.
    ///
    /// A token may be removed while its owner waits. So it is checked again before the answer, and before each part of a stream.
    async fn answer_caller(
        self: &Arc<Self>,
        request: Request<Incoming>,
        visitor: Visitor,
    ) -> Result<Response, Failure> {
        visitor.check()?;
        let (mut head, body) = request.into_parts();
        let header = access::authorization(&head.headers)?;
        head.extensions.insert(self.access.caller(&header)?);
        let body = Body::from(limit::read_body(&head, body).await?);
        let Ok(response) = self.tasks.clone().call(Request::from_parts(head, body)).await;
        self.access.caller(&header)?;
        if response.body().size_hint().exact().is_some() {
            return Ok(response);
        }
        let site = self.clone();
        let may_hear = move |_: &_| ready(site.access.caller(&header).is_ok());
        Ok(response.map(|body| Body::from_stream(body.into_data_stream().take_while(may_hear))))
    }
}

async fn nothing_here(uri: Uri) -> Failure {
    let path = uri.path();
    Failure::new(StatusCode::NOT_FOUND, format!("there is no {path}: /v1/openapi.json lists what there is"))
}

async fn wrong_method(method: Method, uri: Uri) -> Failure {
    let path = uri.path();
    let text = format!("{path} does not support {method}: /v1/openapi.json says what it supports");
    Failure::new(StatusCode::METHOD_NOT_ALLOWED, text)
}
