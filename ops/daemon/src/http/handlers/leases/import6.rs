//! `POST /v1/leases6`: imports addresses and delegated prefixes of other DHCPv6 servers.

use super::import::{audit, check_len};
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
use ops_api::lease_file6::{LeaseImport6, LeaseRecord6, LeaseValues6, LeftOut6};
use ops_api::leases6::LEASES6_PATH;
use ops_api::tokens::Permission::Operate;
use ops_config::number_of_vpn;
use replication_ledger::{
    Bind, BindingState, ClientKey, Globals, IaType, Identity6, ImportedLease, KeyRange, Layout,
    LedgerView, REPLY_SECONDS, Timestamp, is_clear,
};

/// The lifetime of a lease without an end. No IPv6 promise is infinite.
const LONGEST_SECONDS: u32 = u32::MAX - 1 - REPLY_SECONDS;
const NO_POOL: &str = "the lease is not in any pool in network.toml, or its prefix length does \
                       not match the pool's";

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
        let read = api.backend.read(|view| {
            values(record, view.globals()).map(|values| lease(record, values, view.globals(), now))
        });
        leases.push(read.map_err(|reason| ApiError::BadRequest {
            reason: format!("lease {number} `{}`: {reason}", record.prefix),
        })?);
    }
    let imported = import_steps::import(&api, leases.iter().flatten().cloned().collect()).await?;
    audit(&caller, imported);
    let len = records.len();
    let left_out = records.into_iter().zip(leases).filter_map(|(record, lease)| {
        let reason = lease
            .map_or_else(Some, |lease| api.backend.read(|view| why_left_out(view, &lease.bind)))?;
        Some(LeftOut6 { prefix: record.prefix, vpn: record.vpn, reason: reason.to_owned() })
    });
    let left_out: Vec<LeftOut6> = left_out.collect();
    // The ledger does not count a lease that it had already and could not extend.
    Ok(Json(LeaseImport6 { imported: (len - left_out.len()) as u64, left_out }))
}

fn values(record: &LeaseRecord6, globals: &Globals) -> Result<LeaseValues6, String> {
    let mut values = record.values().map_err(|mistakes| mistakes.join("; "))?;
    let vpn = number_of_vpn(globals, record.vpn.as_deref().unwrap_or_default());
    values.details.device.set_vpn(vpn.map_err(|error| format!("vpn: there is no {error}"))?);
    Ok(values)
}

/// Returns the lease for the ledger, or the reason why it is left out.
fn lease(
    record: &LeaseRecord6,
    LeaseValues6 { mut details, hardware, is_declined }: LeaseValues6,
    globals: &Globals,
    now: Timestamp,
) -> Result<ImportedLease, &'static str> {
    let seconds = |start: u64, end: Option<u64>| {
        let span = end.and_then(|end| u32::try_from(end.saturating_sub(start)).ok());
        span.unwrap_or(u32::MAX).min(LONGEST_SECONDS)
    };
    let (now, vpn, prefix) = (now.seconds(), details.vpn(), details.prefix);
    let (left, cltt) = (seconds(now, record.expires), record.cltt.unwrap_or(now).min(now));
    if left == 0 {
        return Err("it is over");
    }
    let key = globals.spaces.key_of(vpn, prefix).ok_or(NO_POOL)?;
    details.valid_seconds = seconds(cltt, record.expires);
    details.preferred_seconds = seconds(cltt, record.preferred_until).min(details.valid_seconds);
    let on_link = prefix.is_address().then_some(prefix.address).or(details.path().link_address());
    let subnet = on_link.and_then(|address| globals.settings.ipv6.subnet_of(vpn, address));
    details.device.set_link(subnet.map_or(details.link(), |subnet| subnet.prefix.address));
    // [AV-S2] With another `identify_by`, the first renewal continues the lease by DUID and IAID.
    let client = ClientKey::ipv6(IaType::of(prefix), Identity6::Duid(details.duid(), details.iaid));
    // [AV-S5] The client counts from the old server's Reply.
    let bind =
        Bind { lease_seconds: left + REPLY_SECONDS, ..Bind::ipv6(key, client, hardware, details) };
    Ok(ImportedLease { bind, seen_seconds_ago: seconds(cltt, Some(now)), is_declined })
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
