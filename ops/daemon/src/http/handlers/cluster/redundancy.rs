//! `/v1/cluster/redundancy`.

use crate::http::error::ApiError;
use crate::http::handlers::freshness::Freshness;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::monitor::overview::Currency;
use axum::Json;
use axum::extract::State;
use ops_api::redundancy::{REDUNDANCY_PATH, Redundancy};
use ops_api::tokens::Permission::Read;
use replication_ledger::{LedgerView, MemberId};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(REDUNDANCY_PATH, "Checks whether each member can be stopped safely")
            .added_query::<Freshness>()
            .returns::<Redundancy>()
            .route(Read, show),
    ]
}

async fn show(State(api): State<Api>, Query(freshness): Query<Freshness>) -> Json<Redundancy> {
    let overview = api.monitor.overview(freshness.cached().unwrap_or(Currency::Certain)).await;
    Json(overview.assessment.redundancy.clone())
}

/// Refuses a drain after which some clients may have no server. A drain itself removes the other
/// obstacles, or is refused by the leader.
pub(super) async fn check_drain(api: &Api, member: MemberId) -> Result<(), ApiError> {
    if api.backend.read(|view| view.globals().draining.contains(&member)) {
        return Ok(());
    }
    let overview = api.monitor.overview(Currency::Certain).await;
    let mut checks = overview.assessment.redundancy.members.iter();
    let Some(check) = checks.find(|check| check.member == member.0) else { return Ok(()) };
    check.drain_refusal().map_or(Ok(()), |reason| Err(ApiError::NotNow { reason }))
}
