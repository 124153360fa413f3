//! `/v1/problems`: the verdict on the service.

use super::console;
use super::freshness::Freshness;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::monitor::overview::Currency;
use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use ops_api::tokens::Permission::Read;
use ops_api::verdict::{PROBLEMS_PATH, Verdict};

pub(super) fn routes() -> Vec<Route> {
    let summary = "Reports whether all clients are being served and lists current problems";
    vec![
        Operation::get(PROBLEMS_PATH, summary)
            .added_query::<Freshness>()
            .returns::<Verdict>()
            .route(Read, show),
    ]
}

async fn show(
    State(api): State<Api>,
    Query(freshness): Query<Freshness>,
    headers: HeaderMap,
) -> Json<Verdict> {
    // Only the console calls without a token, and each of its screens repeats this call.
    if !headers.contains_key(header::AUTHORIZATION) {
        tokio::spawn(console::read_ahead(api.clone()));
    }
    let overview = api.monitor.overview(freshness.cached().unwrap_or(Currency::Fresh)).await;
    Json(overview.assessment.verdict.clone())
}
