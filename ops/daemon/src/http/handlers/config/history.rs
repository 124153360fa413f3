//! `/v1/config/history` and `/v1/config/rollback`: earlier revisions of the configuration.

use super::{Brake, NewConfig, Tagged, change, earlier, if_match, readable_text};
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, Operation};
use crate::http::request::{Body, Query};
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime::blocking;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::{Extension, Json};
use ops_api::config::{
    CONFIG_HISTORY_PATH, CONFIG_ROLLBACK_PATH, ConfigHistory, ConfigOutcome, ConfigRevisionEntry,
    ConfigRollback,
};
use ops_api::tokens::Permission::{Admin, Read};
use serde::Deserialize;
use utoipa::IntoParams;

/// The default number of revisions on one page.
const PAGE_LEN: usize = 100;
/// The most revisions on one page.
const PAGE_LEN_MAX: usize = 10_000;

/// The parameters of a listing.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct HistoryQuery {
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<u64>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

/// The parameters of a rollback.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct RollbackQuery {
    /// Validate the change without applying it.
    dry_run: bool,
    /// The maximum number of leases that the rollback may revoke or prevent from renewing. A
    /// rollback that exceeds this limit is refused. By default, there is no limit.
    #[serde(alias = "max-leases-ended")]
    max_leases_ended: Option<u64>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(CONFIG_HISTORY_PATH, "Lists the configuration revisions, newest first")
            .query::<HistoryQuery>()
            .returns::<ConfigHistory>()
            .route(Read, list),
        Operation::post(
            CONFIG_ROLLBACK_PATH,
            "Rolls the configuration back to an earlier revision",
        )
        .query::<RollbackQuery>()
        .if_match()
        .body::<ConfigRollback>()
        .returns_tagged::<ConfigOutcome>()
        .refuses(&[404, 422])
        .refuses(CHANGE)
        .route(Admin, rollback),
    ]
}

async fn list(
    State(api): State<Api>,
    Query(query): Query<HistoryQuery>,
) -> Result<Json<ConfigHistory>, ApiError> {
    let limit = query.limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX);
    let before = query.after.unwrap_or(u64::MAX);
    let changes = blocking(move || api.backend.config_changes(before, limit + 1)).await?;
    let next = (changes.len() > limit).then(|| changes[limit - 1].0.to_string());
    let shown = changes.into_iter().take(limit);
    let items = shown.map(|(number, change)| ConfigRevisionEntry::new(number, change)).collect();
    Ok(Json(ConfigHistory { items, next }))
}

/// Puts the text of an earlier revision in force again, as a new revision. The text is parsed with
/// the present rules.
async fn rollback(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Query(query): Query<RollbackQuery>,
    headers: HeaderMap,
    Body(body): Body<ConfigRollback>,
) -> Result<Tagged<ConfigOutcome>, ApiError> {
    let revision = earlier(&api, body.revision).await?;
    let text = readable_text(&api, &revision.source)?;
    let message = match body.message.is_empty() {
        true => format!("as in revision {}", body.revision),
        false => body.message,
    };
    let (replaces, caller) = (if_match(&headers), caller.0);
    let (dry_run, what) = (query.dry_run, "config rollback");
    let (brake, side_effects) = (Brake(query.max_leases_ended), None);
    let new = NewConfig { text, replaces, dry_run, brake, message, caller, what, side_effects };
    Ok(change(&api, new).await?.response(&api).await)
}
