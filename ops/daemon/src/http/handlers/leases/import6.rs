//! `POST /v1/leases6`: imports addresses and delegated prefixes of other DHCPv6 servers.

use super::import::{LimitCounter, audit, check_len};
use super::import_steps;
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, Operation};
use crate::http::request::Records;
use crate::http::routes::{CHANGES_BODY_LEN_MAX, Route};
use crate::http::state::Api;
use crate::runtime;
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::lease_file6::{LeaseImport6, LeaseRecord6, LeftOut6};
use ops_api::lease_import::NO_POOL;
use ops_api::leases6::LEASES6_PATH;
use ops_api::tokens::Permission::Operate;
use replication_ledger::{Bind, BindingState, KeyRange, Layout, LedgerView, is_clear};
use std::collections::BTreeSet;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::post(LEASES6_PATH, "Imports leases from another DHCPv6 server")
            .body_records::<LeaseRecord6>()
            .returns::<LeaseImport6>()
            .refuses(CHANGE)
            .route(Operate, post)
            .with_body_len_max(CHANGES_BODY_LEN_MAX),
    ]
}

async fn post(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Records { records, .. }: Records<LeaseRecord6>,
) -> Result<Json<LeaseImport6>, ApiError> {
    check_len(records.len())?;
    let (now, mut leases) = (runtime::now(), Vec::new());
    for (number, record) in (1..).zip(&records) {
        let read = api.backend.read(|view| record.to_lease(view.globals(), now));
        leases.push(read.map_err(|reason| ApiError::BadRequest {
            reason: format!("lease {number} `{}`: {reason}", record.prefix),
        })?);
    }
    let mut limits = LimitCounter::default();
    let mut uncounted = BTreeSet::new();
    for lease in leases.iter_mut().flatten() {
        if !limits.count(&api, lease, None) {
            uncounted.insert(lease.bind.address);
        }
    }
    let imported = import_steps::import(&api, leases.iter().flatten().cloned().collect()).await?;
    audit(&caller, imported);
    let len = records.len();
    let left_out = records.into_iter().zip(leases).filter_map(|(record, lease)| {
        let reason = lease.map_or_else(Some, |lease| {
            let reason = api.backend.read(|view| why_left_out(view, &lease.bind))?;
            uncounted.remove(&lease.bind.address);
            Some(reason)
        })?;
        Some(LeftOut6 { prefix: record.prefix, vpn: record.vpn, reason: reason.to_owned() })
    });
    let left_out: Vec<LeftOut6> = left_out.collect();
    // The ledger does not count a lease that it had already and could not extend.
    let imported = (len - left_out.len()) as u64;
    Ok(Json(LeaseImport6 { imported, left_out, uncounted: uncounted.len() as u64 }))
}

/// Returns the reason why a lease is not in the ledger. `None` if it is there.
fn why_left_out(view: &impl LedgerView, bind: &Bind) -> Option<&'static str> {
    let (key, lease) = (bind.address, bind.details.v6()?);
    let binding = view.binding(key).filter(|binding| binding.state != BindingState::Free);
    if binding.is_some_and(|binding| binding.is_held() && bind.claim().continues(binding)) {
        return None;
    }
    let reserved = Layout::of(view).reserved_prefix(key);
    Some(match reserved.or(binding.and_then(|binding| Some(binding.ipv6()?.prefix))) {
        _ if !is_clear(view, KeyRange::one(key)) => {
            "the prefix overlaps a lease or a pool with a different prefix length; repeat the \
             import when the overlap is resolved"
        }
        _ if reserved == Some(lease.prefix) => {
            "the address or prefix is reserved for another client"
        }
        _ if !view.globals().settings.ipv6.in_pool(lease.vpn(), lease.prefix) => NO_POOL,
        Some(other) if other != lease.prefix => {
            "the address cannot be stored, because its database key collides with that of another \
             address in the same /64; the client will get a new address"
        }
        _ => "the address or prefix is leased to another client, or was until recently",
    })
}
