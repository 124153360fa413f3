//! `/v1/cluster/redundancy` and `/v1/cluster/relays`.

use super::shown;
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::routes::Route;
use crate::http::state::{Api, blocking};
use crate::redundancy::{self, check};
use axum::Json;
use axum::extract::State;
use ops_api::redundancy::{ObstacleKind, REDUNDANCY_PATH, RELAYS_PATH, Redundancy, RelayAgents};
use ops_api::tokens::Permission::Read;
use replication_ledger::{LedgerView, MemberId};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(REDUNDANCY_PATH, "Checks whether each member can be stopped safely")
            .returns::<Redundancy>()
            .route(Read, show),
        Operation::get(
            RELAYS_PATH,
            "Lists the relay agents and the servers that each one forwards to",
        )
        .returns::<RelayAgents>()
        .route(Read, relays),
    ]
}

async fn show(State(api): State<Api>) -> Json<Redundancy> {
    api.coverage.refresh(&api.backend).await;
    let judged = blocking(move || {
        let cluster = shown(&api);
        check::judge(&cluster, &redundancy::evidence(&cluster, &api.backend, &api.coverage))
    });
    Json(judged.await)
}

async fn relays(State(api): State<Api>) -> Json<RelayAgents> {
    api.coverage.refresh(&api.backend).await;
    let items = blocking(move || {
        let cluster = shown(&api);
        let relays = api.coverage.relays(&cluster, &api.backend, true);
        relays.iter().map(|relay| relay.shown(&cluster)).collect()
    });
    Json(RelayAgents { items: items.await, next: None })
}

/// Refuses a drain after which some clients would have no server. A drain itself removes the other
/// obstacles, or is refused by the leader.
pub(super) async fn check_drain(api: &Api, member: MemberId) -> Result<(), ApiError> {
    if api.backend.read(|view| view.globals().draining.contains(&member)) {
        return Ok(());
    }
    let Json(Redundancy { members, .. }) = show(State(api.clone())).await;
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
