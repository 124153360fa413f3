//! `POST /v1/leases`: imports leases of other DHCP servers.

use super::import_steps;
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, Operation};
use crate::http::request::Records;
use crate::http::routes::{CHANGES_BODY_LEN_MAX, Route};
use crate::http::state::Api;
use crate::process::{events, targets};
use crate::runtime;
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::hosts::CHANGES_LEN_MAX;
use ops_api::leases::{LEASES_PATH, LeaseImport, LeaseRecord, LeftOut};
use ops_api::tokens::Permission::Operate;
use ops_config::vpn_of_number;
use replication_ledger::{Billing, ClientKey, ImportedLease, LedgerView, Reserved, VpnAddress};
use server_rules::{NetworkIndex, count_toward_limits};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::post(LEASES_PATH, "Imports leases from another DHCP server")
            .body_records::<LeaseRecord>()
            .returns::<LeaseImport>()
            .refuses(CHANGE)
            .route(Operate, post)
            .with_body_len_max(CHANGES_BODY_LEN_MAX),
    ]
}

async fn post(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Records { records, .. }: Records<LeaseRecord>,
) -> Result<Json<LeaseImport>, ApiError> {
    let bad_request = |reason| ApiError::BadRequest { reason };
    check_len(records.len())?;
    let now = runtime::now();
    let mut left_out = Vec::new();
    let mut leases = Vec::new();
    let mut limits = LimitCounter::default();
    let mut uncounted = BTreeSet::new();
    for (position, record) in records.iter().enumerate() {
        let read = api.backend.read(|view| record.to_lease(view.globals(), now));
        let read = read.map_err(|reason| {
            bad_request(format!("lease {} `{}`: {reason}", position + 1, record.ip))
        })?;
        match read {
            Some(mut lease) => {
                if !limits.count(&api, &mut lease, record.billing().as_ref()) {
                    uncounted.insert(lease.bind.address);
                }
                leases.push(lease);
            }
            None => left_out.push(left(record.ip, record.vpn.clone(), "it is over")),
        }
    }
    let asked: Vec<(VpnAddress, ClientKey)> =
        leases.iter().map(|lease| (lease.bind.address, lease.bind.client.clone())).collect();
    let count = import_steps::import(&api, leases).await?;
    if count < asked.len() as u64 {
        let explained = api.backend.read(|view| {
            let missing = asked.iter().filter_map(|(address, client)| {
                let vpn = vpn_of_number(view.globals(), address.vpn);
                let reason = why_left_out(view, *address, client)?;
                uncounted.remove(address);
                Some(left(address.ip, vpn, reason))
            });
            missing.collect::<Vec<LeftOut>>()
        });
        left_out.extend(explained);
    }
    audit(&caller, count);
    Ok(Json(LeaseImport { imported: count, left_out, uncounted: uncounted.len() as u64 }))
}

/// Runs [`count_toward_limits`] with an index of the current configuration.
#[derive(Default)]
pub(super) struct LimitCounter(Option<NetworkIndex>);

impl LimitCounter {
    pub(super) fn count(
        &mut self,
        api: &Api,
        lease: &mut ImportedLease,
        billing: Option<&Billing>,
    ) -> bool {
        api.backend.read(|view| {
            let settings = &view.globals().settings;
            self.0.take_if(|index| index.revision() != settings.revision);
            settings.classes.is_empty() || {
                let index = self.0.get_or_insert_with(|| NetworkIndex::new(settings));
                count_toward_limits(lease, billing, view, index)
            }
        })
    }
}

pub(super) fn check_len(len: usize) -> Result<(), ApiError> {
    let reason = format!("the request contains {len} leases; the limit is {CHANGES_LEN_MAX}");
    if len > CHANGES_LEN_MAX { Err(ApiError::BadRequest { reason }) } else { Ok(()) }
}

pub(super) fn audit(caller: &CallerName, count: u64) {
    tracing::info!(
        target: targets::API_LEASE_IMPORT, event = events::ADMIN_CHANGE, caller = caller.0,
        what = "lease import", count
    );
}

fn left(ip: Ipv4Addr, vpn: Option<String>, reason: &str) -> LeftOut {
    LeftOut { ip, vpn, reason: reason.to_owned() }
}

/// Returns the reason why a lease is not in the ledger. `None` if it is there.
fn why_left_out(
    view: &impl LedgerView,
    address: VpnAddress,
    client: &ClientKey,
) -> Option<&'static str> {
    let binding = view.binding(address);
    if binding.is_some_and(|binding| binding.client == *client && binding.is_held()) {
        return None;
    }
    Some(match (Reserved::of(view, address), view.globals().settings.in_pool(address)) {
        (Some(_), _) => "the address is reserved for another client",
        (None, true) => "the address is leased to another client, or was until recently",
        (None, false) => "the address is not in any pool in network.toml",
    })
}
