//! Reads the body of a call, and refuses one that is too long with an answer that arrives.
//!
//! Many clients send the whole body before they read. If the connection were closed meanwhile, they
//! would see only a reset. So the rest of a refused body is read and discarded for a limited time.

use super::error::ApiError;
use axum::body::{Body, BodyDataStream};
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::header::{CONTENT_LENGTH, EXPECT};
use axum::middleware::Next;
use axum::response::Response;
use futures_util::StreamExt;
use std::time::Duration;

/// The longest time for which the rest of a refused body is discarded.
const DISCARD_TIME_MAX: Duration = Duration::from_secs(30);

/// Forwards a call once its body is complete, unless that has more than `len_max` bytes.
pub(super) async fn limit_body(
    State(len_max): State<usize>,
    request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let (parts, body) = request.into_parts();
    let too_long = || ApiError::BodyTooLong { len_max };
    let announced = parts.headers.get(CONTENT_LENGTH);
    let announced = announced.and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
    let mut chunks = body.into_data_stream();
    if announced > Some(len_max as u64) {
        // A caller with `Expect: 100-continue` sends its body only if we begin to read.
        if !parts.headers.contains_key(EXPECT) {
            discard(chunks);
        }
        return Err(too_long());
    }
    let mut bytes = Vec::new();
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|_| ApiError::BadRequest {
            reason: "the request body was truncated or arrived too slowly; send it again"
                .to_owned(),
        })?;
        if bytes.len() + chunk.len() > len_max {
            discard(chunks);
            return Err(too_long());
        }
        bytes.extend_from_slice(&chunk);
    }
    let mut request = Request::from_parts(parts, Body::from(bytes));
    DefaultBodyLimit::disable().apply(&mut request);
    Ok(next.run(request).await)
}

/// Reads on while the refusal is sent.
fn discard(mut chunks: BodyDataStream) {
    let all = async move { while let Some(Ok(_)) = chunks.next().await {} };
    tokio::spawn(tokio::time::timeout(DISCARD_TIME_MAX, all));
}

/// Returns a limit in its largest whole unit, such as `8 MiB`.
pub(super) fn size_text(bytes: usize) -> String {
    let units = [(1 << 20, "MiB"), (1 << 10, "KiB")];
    match units.into_iter().find(|(size, _)| bytes.is_multiple_of(*size)) {
        Some((size, unit)) => format!("{} {unit}", bytes / size),
        None => format!("{bytes} bytes"),
    }
}
