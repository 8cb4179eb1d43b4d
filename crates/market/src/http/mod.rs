//! Everything that the server offers over HTTP.
//!
//! | path | file |
//! |---|---|
//! | `/v1` | `api`, described by `openapi`; `events` |
//! | `/health` and `/metrics` | `monitoring` |
//! | `/`, `/page` and `/demo` | `page` |
//!
//! `access` decides who may come in, `limit` reads bodies, and `answer` understands them and writes answers.

pub mod access;
mod answer;
mod api;
mod events;
mod limit;
pub mod monitoring;
mod openapi;
mod page;

use std::sync::Arc;

use althing_host::monitoring::Measured;
use axum::Router;
use axum::http::{Method, StatusCode, Uri};
use axum::middleware::from_fn_with_state;

use crate::mcp;
use crate::service::Service;
use access::Access;
use answer::Failure;
pub use limit::BODY;

/// Answers all requests to this list.
pub fn router(service: Service, access: Access, measured: Measured) -> Router {
    let access = Arc::new(access);
    // What needs a token, if the server has tokens. Handlers find the `Caller` among the extensions of the request.
    let tasks = api::router(service.clone())
        .merge(mcp::router(service.clone()))
        .route_layer(from_fn_with_state(access.clone(), access::identify));
    Router::new()
        .merge(tasks)
        .merge(openapi::router())
        .merge(page::router())
        .merge(monitoring::router(service.market().clone(), measured))
        .fallback(nothing_here)
        .method_not_allowed_fallback(wrong_method)
        .layer(from_fn_with_state(access, access::check))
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
