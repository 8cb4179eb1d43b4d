//! Limits on the bodies of requests.

use std::time::Duration;

use axum::http::StatusCode;
use http_body_util::BodyExt;
use hyper::body::{Bytes, Incoming};
use tokio::time::timeout;

use super::answer::Failure;

/// How many bytes a body may have.
pub const BODY: usize = 1 << 20;
/// How many bytes of a body that is too long are read all the same. Most clients only look at the answer after they have sent
/// everything.
const PATIENT: usize = 64 << 20;
/// How long a body may take.
const PATIENCE: Duration = Duration::from_secs(20);

/// Reads the body before anything else happens.
pub(super) async fn read_body(body: Incoming) -> Result<Bytes, Failure> {
    timeout(PATIENCE, read(body)).await.unwrap_or_else(|_| {
        let text = format!("the body took more than {} seconds", PATIENCE.as_secs());
        Err(Failure::new(StatusCode::REQUEST_TIMEOUT, text))
    })
}

async fn read(mut body: Incoming) -> Result<Bytes, Failure> {
    let (mut bytes, mut length) = (Vec::new(), 0);
    while let Some(frame) = body.frame().await {
        let frame =
            frame.map_err(|error| Failure::new(StatusCode::BAD_REQUEST, format!("the body: {error}")))?;
        let data = frame.into_data().unwrap_or_default();
        length += data.len();
        if length <= BODY {
            bytes.extend_from_slice(&data);
        } else if length > PATIENT {
            break;
        }
    }
    if length > BODY {
        return Err(Failure::new(StatusCode::PAYLOAD_TOO_LARGE, format!("the body may have {BODY} bytes")));
    }
    Ok(bytes.into())
}
