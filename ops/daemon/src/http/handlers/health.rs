//! `/livez`, `/readyz`, `/metrics`.

use crate::http::state::Api;
use crate::metrics;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;

/// Returns 200, because the process answers.
pub(crate) async fn livez() -> &'static str {
    "ok\n"
}

/// Returns 200 if the member serves clients. A witness is ready if it has contact with a quorum.
pub(crate) async fn readyz(State(api): State<Api>) -> (StatusCode, String) {
    let mode = api.backend.mode();
    let status = match mode.serves() {
        true => StatusCode::OK,
        false => StatusCode::SERVICE_UNAVAILABLE,
    };
    (status, format!("{mode}\n"))
}

pub(crate) async fn metrics(State(api): State<Api>) -> impl IntoResponse {
    let backend = api.backend.clone();
    let rendered = tokio::task::spawn_blocking(move || {
        metrics::refresh(&backend, &api.pools);
        api.metrics.render()
    });
    let text = match rendered.await {
        Ok(text) => text,
        Err(panic) => std::panic::resume_unwind(panic.into_panic()),
    };
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4")], text)
}
