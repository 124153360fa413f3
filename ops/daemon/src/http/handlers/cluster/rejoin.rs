//! `/v1/cluster/rejoin`: takes this member into a cluster under a new id.

use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{MEMBERSHIP, Operation};
use crate::http::request::Body;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::process::{events, targets};
use crate::rejoin::{RejoinError, Step};
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::cluster::HandedOver;
use ops_api::rejoin::{REJOIN_PATH, Rejoin, RejoinStep};
use ops_api::tokens::Permission::Admin;
use replication_ledger::MemberId;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::post(
            REJOIN_PATH,
            "Rejoins a cluster under a new member ID, or continues a rejoin that is in progress",
        )
        .body::<Rejoin>()
        .returns::<RejoinStep>()
        .refuses(MEMBERSHIP)
        .route(Admin, rejoin),
    ]
}

async fn rejoin(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(Rejoin { peer, token, id }): Body<Rejoin>,
) -> Result<Json<RejoinStep>, ApiError> {
    let (rejoin, running) = (api.rejoin.clone(), api.backend.clone());
    let wanted = id.map(|id| MemberId(id.get().into()));
    // The step and its audit line do not depend on the caller's connection.
    let step = api.backend.call(|_| async move {
        let step = rejoin.step(&running, peer.clone(), token, wanted).await?;
        tracing::info!(
            target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0,
            what = "cluster rejoin", peer
        );
        Ok(step)
    });
    let step = step.await.map_err(|error| match error {
        RejoinError::Replication(error) => ApiError::Replication(error),
        error => ApiError::Rejoin(error),
    })?;
    Ok(Json(match step {
        Step::Joined => {
            let member = api.backend.member.member_id().0;
            RejoinStep { joined: true, member, old_data: None, handed_over: None }
        }
        Step::Restarts { id, old_data, handed_over } => RejoinStep {
            joined: false,
            member: id.0,
            old_data: Some(old_data.display().to_string()),
            handed_over: handed_over
                .map(|handed| HandedOver { records: handed.records, conflicts: handed.conflicts }),
        },
    }))
}
