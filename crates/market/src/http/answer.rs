//! Reads the bodies of requests, and writes answers. Both are JSON.

use althing::task_market::Refusal;
use axum::Json;
use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Path, Query, Request};
use axum::http::StatusCode;
use axum::http::header::{HeaderValue, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::json::Work;
use crate::limits::Overload;
use crate::service::Problem;

/// An answer that says what was wrong, in a line.
pub(crate) struct Failure {
    status: StatusCode,
    error: String,
    /// What the agent works on already, if that is the problem.
    tasks: Option<Vec<Work>>,
}

impl Failure {
    pub(crate) fn new(status: StatusCode, text: impl Into<String>) -> Self {
        Self { status, error: text.into(), tasks: None }
    }

    fn invalid(text: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, text)
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let mut body = json!({ "error": self.error });
        if let Some(tasks) = self.tasks {
            body["tasks"] = json!(tasks);
        }
        let mut response = (self.status, Json(body)).into_response();
        if self.status == StatusCode::UNAUTHORIZED {
            response.headers_mut().insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        } else if self.status == StatusCode::SERVICE_UNAVAILABLE {
            response.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("1"));
        }
        response
    }
}

impl From<Overload> for Failure {
    fn from(overload: Overload) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, overload.report())
    }
}

impl IntoResponse for Overload {
    fn into_response(self) -> Response {
        Failure::from(self).into_response()
    }
}

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Self {
        let status = match &problem {
            Problem::Invalid(_) if problem.is_full() => StatusCode::CONFLICT,
            Problem::Invalid(_) => StatusCode::BAD_REQUEST,
            Problem::Forbidden(_) => StatusCode::FORBIDDEN,
            Problem::Busy { .. } => StatusCode::CONFLICT,
            Problem::NoAnswer(_) => StatusCode::SERVICE_UNAVAILABLE,
            Problem::Confused => StatusCode::INTERNAL_SERVER_ERROR,
            Problem::Refused(refusal) => match refusal {
                Refusal::UnknownTask(_) => StatusCode::NOT_FOUND,
                Refusal::TooLong { .. } => StatusCode::PAYLOAD_TOO_LARGE,
                Refusal::Over { .. }
                | Refusal::Ended { .. }
                | Refusal::UnknownDependency { .. }
                | Refusal::FailedDependency { .. }
                | Refusal::Full(_)
                | Refusal::TooManyCapabilities(_)
                | Refusal::NeedsLimit(_) => StatusCode::CONFLICT,
            },
        };
        let error = problem.to_string();
        let tasks = if let Problem::Busy { tasks, .. } = problem { Some(tasks) } else { None };
        Self { status, error, tasks }
    }
}

/// The body of a request.
pub(super) struct Body<T>(pub(super) T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequest<S> for Body<T> {
    type Rejection = Failure;

    async fn from_request(request: Request, state: &S) -> Result<Self, Failure> {
        let bytes = Bytes::from_request(request, state).await;
        let bytes = bytes.map_err(|error| Failure::new(error.status(), error.body_text()))?;
        serde_json::from_slice(&bytes)
            .map(Self)
            .map_err(|error| Failure::invalid(format!("the body: {error}")))
    }
}

/// What follows the question mark in the address.
pub(super) struct Parameters<T>(pub(super) T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for Parameters<T> {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Failure> {
        let Query(parameters) =
            Query::try_from_uri(&parts.uri).map_err(|error| Failure::invalid(error.body_text()))?;
        Ok(Self(parameters))
    }
}

/// The number of the task in the address.
pub(super) struct Number(pub(super) u64);

impl<S: Send + Sync> FromRequestParts<S> for Number {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Failure> {
        let Path(text) = Path::<String>::from_request_parts(parts, state)
            .await
            .map_err(|error| Failure::invalid(error.body_text()))?;
        text.parse().map(Self).map_err(|_| Failure::invalid(format!("`{text}` is not the number of a task")))
    }
}
