//! `/v1/activity`: the DHCP traffic of the whole cluster.

use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime;
use axum::Json;
use axum::extract::State;
use ops_api::activity::{ACTIVITY_PATH, ActiveLeases, Activity};
use ops_api::tokens::Permission::Read;
use serde::Deserialize;
use storage::ActiveCounts;
use utoipa::{IntoParams, ToSchema};

#[derive(Debug, Default, Deserialize, ToSchema)]
enum Range {
    #[default]
    #[serde(rename = "15m")]
    QuarterHour,
    #[serde(rename = "1h")]
    Hour,
    #[serde(rename = "24h")]
    Day,
}

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct ActivityQuery {
    /// How far back the points go. The default is `15m`.
    #[param(inline)]
    range: Range,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(ACTIVITY_PATH, "Returns the cluster's reply counts and latency over time")
            .query::<ActivityQuery>()
            .returns::<Activity>()
            .route(Read, show),
    ]
}

async fn show(State(api): State<Api>, Query(query): Query<ActivityQuery>) -> Json<Activity> {
    let (seconds, step) = match query.range {
        Range::QuarterHour => (15 * 60, 5),
        Range::Hour => (3600, 15),
        Range::Day => (24 * 3600, 300),
    };
    let activity =
        api.shared.activity(&api.backend.status(), seconds, step, runtime::now().seconds());
    let ActiveCounts { ipv4, ipv6, prefixes } = api.backend.member.view().active_counts();
    let is_complete = api.backend.incomplete().is_none();
    let leases = is_complete.then_some(ActiveLeases { ipv4, ipv6, prefixes });
    Json(Activity { leases, ..activity })
}
