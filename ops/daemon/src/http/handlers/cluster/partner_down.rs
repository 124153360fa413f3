//! `/v1/cluster/partner-down`: shows the consequences of a partner-down, and carries it out.

use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, MEMBERSHIP, Operation};
use crate::http::request::Body;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::process::{events, targets};
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::partner_down::{PARTNER_DOWN_PATH, PartnerDown, PartnerDownCase};
use ops_api::tokens::Permission::{Admin, Read};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(PARTNER_DOWN_PATH, "Shows what would happen if partner-down were declared")
            .returns::<PartnerDownCase>()
            .refuses(CHANGE)
            .route(Read, show),
        Operation::post(
            PARTNER_DOWN_PATH,
            "Declares partner-down, so that this server continues without the other members",
        )
        .body::<PartnerDown>()
        .returns::<PartnerDownCase>()
        .refuses(MEMBERSHIP)
        .route(Admin, assert),
    ]
}

async fn show(State(api): State<Api>) -> Result<Json<PartnerDownCase>, ApiError> {
    Ok(Json(PartnerDownCase::from_member(&api.backend.partner_down_case()?)))
}

/// Carries out a partner-down. The body repeats the case that the operator has confirmed. If the
/// case has changed since, the call is refused.
async fn assert(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(confirmed): Body<PartnerDown>,
) -> Result<Json<PartnerDownCase>, ApiError> {
    let case = api.backend.partner_down_case()?;
    let PartnerDown { epoch, lossy, entries_behind, renew_known_leases } = confirmed;
    api.backend.assert_partner_down(epoch, lossy, entries_behind, renew_known_leases).await?;
    let what = "cluster partner-down";
    tracing::warn!(
        target: targets::API_PARTNER_DOWN, event = events::ADMIN_CHANGE, caller = caller.0, what,
        epoch, lossy
    );
    Ok(Json(PartnerDownCase::from_member(&case)))
}
