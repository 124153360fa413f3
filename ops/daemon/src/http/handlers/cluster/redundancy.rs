//! `/v1/cluster/redundancy`.

use super::shown;
use crate::http::error::ApiError;
use crate::http::handlers::overview::Freshness;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::redundancy::{self, check};
use crate::runtime::blocking;
use axum::Json;
use axum::extract::State;
use ops_api::redundancy::{ObstacleKind, REDUNDANCY_PATH, Redundancy};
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
    Json(match freshness.cached(&api).await {
        Some(overview) => overview.redundancy.clone(),
        None => check_now(api).await,
    })
}

async fn check_now(api: Api) -> Redundancy {
    api.coverage.refresh(&api.backend).await;
    let judged = blocking(move || {
        let cluster = shown(&api);
        check::judge(&cluster, &redundancy::evidence(&cluster, &api.backend, &api.coverage))
    });
    judged.await
}

/// Refuses a drain after which some clients would have no server. A drain itself removes the other
/// obstacles, or is refused by the leader.
pub(super) async fn check_drain(api: &Api, member: MemberId) -> Result<(), ApiError> {
    if api.backend.read(|view| view.globals().draining.contains(&member)) {
        return Ok(());
    }
    let Redundancy { members, .. } = check_now(api.clone()).await;
    let Some(check) = members.into_iter().find(|it| it.member == member.0) else { return Ok(()) };
    let certain = [ObstacleKind::Family, ObstacleKind::Relay];
    match check.obstacles.iter().find(|it| certain.contains(&it.kind)) {
        None => Ok(()),
        Some(obstacle) => Err(ApiError::NotNow {
            reason: format!(
                "clients would lose service if {} were drained. {}. {} To drain the server \
                 anyway, add --force",
                check.name, obstacle.title, obstacle.advice
            ),
        }),
    }
}
