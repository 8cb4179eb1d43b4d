//! What monitoring asks: metrics, and whether the server is healthy.

use std::time::Duration;

use althing::task_market::{Answer, Request};
use althing_host::monitoring::Measured;
use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::get;
use tokio::time::timeout;

use crate::backend::Backend;

/// A healthy server answers within this time.
const PATIENCE: Duration = Duration::from_secs(1);

/// Serves `/health` and `/metrics`. They reveal nothing about the tasks, so they need no token.
pub(super) fn router(backend: Backend, measured: Measured) -> Router {
    Router::new()
        .route("/health", get(health))
        .route("/metrics", get(async move |State(backend): State<Backend>| report(&backend, &measured).await))
        .with_state(backend)
}

/// Healthy means: a client would get an answer now.
async fn health(State(backend): State<Backend>) -> (StatusCode, String) {
    let nothing = Request::List { after: None, most: 0 };
    match timeout(PATIENCE, backend.request(nothing)).await {
        Ok(Ok(Answer::Tasks { .. })) => (StatusCode::OK, "ok\n".into()),
        Ok(Ok(_)) => (StatusCode::INTERNAL_SERVER_ERROR, "a wrong answer\n".into()),
        Ok(Err(error)) => (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n")),
        Err(_) => (StatusCode::SERVICE_UNAVAILABLE, "no answer within a second\n".into()),
    }
}

async fn report(backend: &Backend, measured: &Measured) -> Result<String, (StatusCode, String)> {
    let status = backend.status().await;
    let (id, status) = status.map_err(|error| (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n")))?;
    metrics::gauge!("althing_data_version").set(backend.version());
    Ok(measured.report(id, &status))
}
