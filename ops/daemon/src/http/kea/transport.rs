//! The differences between Kea's use of HTTP and that of the admin API.

use crate::http::error::ApiError;
use crate::http::router::BODY_LEN_MAX;
use crate::runtime::blocking;
use axum::Json;
use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base64::prelude::{BASE64_STANDARD, Engine};
use futures_util::{StreamExt, stream};
use ops_api::problem::ProblemDocument;
use ops_kea::Pieces;
use serde_json::json;
use std::convert::Infallible;

/// A shorter response has a `Content-Length`. A longer one is sent in chunks of about this size.
const CHUNK_LEN: usize = 256 << 10;

/// Takes the password of Basic authentication as a token.
///
/// Browsers add cached passwords and the console's cookie to the requests of any page. They also
/// add `Origin` to every POST, and this port has no page of its own.
pub(super) async fn translate_credentials(mut request: Request) -> Result<Request, ApiError> {
    let headers = request.headers_mut();
    if headers.contains_key(header::ORIGIN) {
        return Err(ApiError::ForeignPage);
    }
    headers.remove(header::COOKIE);
    if let Some(bearer) = headers.get(header::AUTHORIZATION).and_then(as_bearer) {
        headers.insert(header::AUTHORIZATION, bearer);
    }
    Ok(request)
}

fn as_bearer(value: &HeaderValue) -> Option<HeaderValue> {
    let parts = value.to_str().ok()?.split_once(' ');
    let (_, encoded) = parts.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("Basic"))?;
    let decoded = BASE64_STANDARD.decode(encoded.trim()).ok()?;
    let password = decoded.splitn(2, |octet| *octet == b':').nth(1)?;
    HeaderValue::from_bytes(&[b"Bearer ", password.trim_ascii()].concat()).ok()
}

/// Gives an HTTP error the body and the challenge that Kea's clients expect.
pub(super) async fn translate_problem(response: Response) -> Response {
    if response.status().is_success() {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let body = to_bytes(body, BODY_LEN_MAX).await.unwrap_or_default();
    let text = serde_json::from_slice(&body).map(|it: ProblemDocument| it.detail);
    let body = json!({ "result": parts.status.as_u16(), "text": text.unwrap_or_default() });
    parts.headers.remove(header::CONTENT_LENGTH);
    parts.headers.remove(header::CONTENT_TYPE);
    if parts.status == StatusCode::UNAUTHORIZED {
        let challenge = HeaderValue::from_static("Basic realm=\"kea-control-agent\"");
        parts.headers.insert(header::WWW_AUTHENTICATE, challenge);
    }
    (parts, Json(body)).into_response()
}

/// A chunk is produced only when the connection has room for it, so a slow reader holds no thread.
pub(super) async fn respond(pieces: Pieces) -> Response {
    let body = match next_chunk(pieces).await {
        (all, None) => Body::from(all),
        (first, rest) => {
            let rest = stream::unfold(rest, async |rest| Some(next_chunk(rest?).await));
            Body::from_stream(stream::iter([first]).chain(rest).map(Ok::<_, Infallible>))
        }
    };
    ([(header::CONTENT_TYPE, "application/json")], body).into_response()
}

async fn next_chunk(mut pieces: Pieces) -> (String, Option<Pieces>) {
    blocking(move || {
        let mut chunk = String::new();
        while chunk.len() < CHUNK_LEN {
            let Some(piece) = pieces.next() else { return (chunk, None) };
            chunk += &piece;
        }
        (chunk, Some(pieces))
    })
    .await
}
