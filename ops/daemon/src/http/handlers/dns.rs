//! `/v1/dns`: the names of clients in DNS, and pending updates.

use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::running_member::RunningMember;
use crate::usage::{SCAN_LEN, following};
use axum::Json;
use axum::extract::State;
use ops_api::dns::{DNS_PATH, Name, NamePage};
use ops_api::tokens::Permission::Read;
use ops_config::vpn_address;
use replication_ledger::{LedgerView, NameEntry, VpnAddress};
use serde::Deserialize;
use utoipa::IntoParams;

/// The default number of names on one page.
const PAGE_LEN: usize = 100;
/// The most names on one page.
const PAGE_LEN_MAX: usize = 10_000;

/// The query of the URL.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct NameQuery {
    /// Lists only addresses with pending updates.
    #[serde(default)]
    waiting: bool,
    /// `next` of the page before.
    after: Option<String>,
    /// The most names on the page: 100 if absent, at most 10 000.
    limit: Option<usize>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(DNS_PATH, "Lists the names of clients in DNS, by address")
            .query::<NameQuery>()
            .returns::<NamePage>()
            .route(Read, list),
    ]
}

async fn list(
    State(api): State<Api>,
    Query(query): Query<NameQuery>,
) -> Result<Json<NamePage>, ApiError> {
    let limit = query.limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX);
    let after = query.after.map(|text| vpn_address(&text)).transpose();
    let after = after.map_err(|reason| ApiError::BadRequest { reason })?;
    let first = after.map_or(Some(VpnAddress::FIRST), following);
    let backend = api.backend.clone();
    // If few updates are pending, this reads the names of all addresses.
    let page = tokio::task::spawn_blocking(move || page(&backend, query.waiting, first, limit));
    match page.await {
        Ok(page) => Ok(Json(page)),
        Err(panic) => std::panic::resume_unwind(panic.into_panic()),
    }
}

fn page(
    backend: &RunningMember,
    only_waiting: bool,
    first: Option<VpnAddress>,
    limit: usize,
) -> NamePage {
    let (total, waiting) = backend.read(|view| {
        let names = view.names();
        (names.len() as u64, names.waiting_len() as u64)
    });
    let admits = |entry: &NameEntry| !only_waiting || entry.due.is_some();
    // Each name has its address, after which the next page continues.
    let (mut names, mut next) = (Vec::new(), first);
    while let Some(from) = next
        && names.len() <= limit
    {
        next = backend.read(|view| {
            let mut last = None;
            for (position, entry) in view.names().from(from).take(SCAN_LEN).enumerate() {
                if admits(entry) {
                    names.push((entry.address, Name::from_entry(entry, view.globals())));
                }
                last = (position + 1 == SCAN_LEN).then_some(entry.address);
            }
            last.and_then(following)
        });
    }
    // One more than requested shows that there is a next page.
    let more = names.len() > limit;
    names.truncate(limit);
    let next = names.last().filter(|_| more).map(|(address, _)| address.to_string());
    let items = names.into_iter().map(|(_, name)| name).collect();
    NamePage { items, next, total, waiting }
}
