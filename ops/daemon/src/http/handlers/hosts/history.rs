//! `/v1/hosts/{name}/history` and `/v1/hosts/{name}/rollback`: earlier revisions of a host.

use super::{change, origin};
use crate::http::auth::callers::Caller;
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, Operation};
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::process::{events, targets};
use crate::runtime::blocking;
use axum::extract::rejection::{JsonRejection, PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::{Extension, Json};
use ops_api::hosts::{
    HOST_HISTORY_PATH, HOST_ROLLBACK_PATH, HostHistory, HostOutcome, HostRevisionEntry,
    HostRollback,
};
use ops_api::tokens::Permission::{Operate, Read};
use ops_config::HostEntry;
use replication_ledger::{Host, HostRevision, LedgerView};
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;

/// The default number of changes on one page.
const PAGE_LEN: usize = 100;
/// The most changes on one page. Each has two hosts.
const PAGE_LEN_MAX: usize = 1000;

/// The parameters of a listing.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct HistoryQuery {
    /// To get the next page, pass the last revision number on the previous page.
    after: Option<u64>,
    limit: Option<usize>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(HOST_HISTORY_PATH, "Lists the changes to a host reservation, newest first")
            .query::<HistoryQuery>()
            .returns::<HostHistory>()
            .route(Read, list),
        Operation::post(HOST_ROLLBACK_PATH, "Rolls a host reservation back to an earlier revision")
            .body::<HostRollback>()
            .returns::<HostOutcome>()
            .refuses(&[404, 412])
            .refuses(CHANGE)
            .route(Operate, rollback),
    ]
}

async fn list(
    State(api): State<Api>,
    name: Result<Path<String>, PathRejection>,
    query: Result<Query<HistoryQuery>, QueryRejection>,
) -> Result<Json<HostHistory>, ApiError> {
    let Path(name) = name.map_err(|error| ApiError::BadRequest { reason: error.body_text() })?;
    let Query(query) = query.map_err(|error| ApiError::BadRequest { reason: error.body_text() })?;
    let limit = query.limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX);
    let through = query.after.map_or(u64::MAX, |after| after.saturating_sub(1));
    let (backend, host) = (api.backend.clone(), name.clone());
    let changes = blocking(move || backend.host_revisions(&host, through, limit + 1)).await?;
    let next = (changes.len() > limit).then(|| changes[limit - 1].index.to_string());
    let mut after = match changes.first() {
        Some(newest) => host_at(&api, &name, newest.index).await?,
        None => None,
    };
    let mut items = Vec::new();
    for change in changes.into_iter().take(limit) {
        let before = change.before.clone();
        items.push(entry(&api, change, after));
        after = before;
    }
    Ok(Json(HostHistory { items, next }))
}

fn entry(api: &Api, revision: HostRevision, after: Option<Arc<Host>>) -> HostRevisionEntry {
    let HostRevision { index, change, before, .. } = revision;
    HostRevisionEntry {
        revision: index,
        replaced: before.as_ref().map(|host| host.changed_index),
        changed: change.at_seconds,
        caller: change.caller.clone(),
        message: change.message.clone(),
        before: before.map(|host| old_entry(api, &host)),
        after: after.map(|host| old_entry(api, &host)),
    }
}

/// Returns a host without its version, because an old version can replace nothing.
fn old_entry(api: &Api, host: &Host) -> HostEntry {
    let entry = api.backend.read(|view| ops_config::host_entry(host, view.globals()));
    HostEntry { version: None, ..entry }
}

/// Returns the host with this name at a log index that is applied already. `None` if there was
/// none.
async fn host_at(api: &Api, name: &str, index: u64) -> Result<Option<Arc<Host>>, ApiError> {
    // This must come first. If there is no later change after it, this is the host at `index`.
    let present = api.backend.read(|view| view.hosts().get(name).cloned());
    let (backend, name) = (api.backend.clone(), name.to_owned());
    let next = blocking(move || backend.host_revision_after(&name, index)).await?;
    Ok(next.map_or(present, |next| next.before))
}

/// Returns a revision of a host.
pub(crate) async fn earlier(api: &Api, name: &str, revision: u64) -> Result<HostEntry, ApiError> {
    let host = host_at(api, name, revision).await?;
    let host = host.filter(|host| host.changed_index == revision);
    host.map(|host| old_entry(api, &host)).ok_or_else(|| {
        let what = format!(
            "host {name} in revision {revision}; `leasehold host history {name}` lists its revisions"
        );
        ApiError::NotFound { what }
    })
}

/// Restores an earlier revision of a host, as a new change. The old host is parsed with the present
/// rules.
async fn rollback(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Extension(Caller { label, .. }): Extension<Caller>,
    name: Result<Path<String>, PathRejection>,
    body: Result<Json<HostRollback>, JsonRejection>,
) -> Result<Json<HostOutcome>, ApiError> {
    let Path(name) = name.map_err(|error| ApiError::BadRequest { reason: error.body_text() })?;
    let Json(body) = body.map_err(|error| ApiError::BadRequest { reason: error.body_text() })?;
    let revision = body.revision;
    let mut entry = earlier(&api, &name, revision).await?;
    // An IPv6 part that came later goes, too.
    entry.ipv6.get_or_insert(None);
    let origin = origin(&caller, label, &format!("as in revision {revision}"));
    let outcome = change(&api, origin, vec![entry], true).await?;
    let (caller, what) = (caller.0, "host rollback");
    tracing::info!(
        target: targets::API_HOST_HISTORY, event = events::ADMIN_CHANGE, caller, what, name,
        revision
    );
    Ok(outcome)
}
