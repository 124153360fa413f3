//! `/v1/leases6`: lists, shows and ends the leases of IPv6 addresses and delegated prefixes.

use super::listing::{ClientFilter, FamilyFilter, Listing, parameter};
use super::release::{end_lease, ending, is_in_use, vacating};
use super::{VpnQuery, meant_vpn};
use crate::http::auth::callers::Caller;
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::{Body, Path, Query};
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::running_member::View;
use crate::runtime::{self, blocking};
use crate::scan::next_space;
use axum::extract::State;
use axum::response::Response;
use axum::{Extension, Json};
use ops_api::leases6::{
    LEASE6_PATH, LEASES6_PATH, Lease6, Lease6Page, VACATE6_PATH, Vacate6, lease_text, parse_lease,
    subnet_of_lease,
};
use ops_api::tokens::Permission::{Operate, Read};
use ops_config::value;
use replication_ledger::{
    Binding, BindingState, Command, Details6, Globals, LeaseKey, LedgerView, Octets, Prefix6,
    VpnNumber,
};
use serde::Deserialize;
use std::collections::BTreeSet;
use utoipa::IntoParams;

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct Lease6Query {
    /// Return only leases in this VPN. An empty value selects the global address space. By default,
    /// all VPNs are included.
    vpn: Option<String>,
    /// Return only the lease for this address or prefix, and any delegated prefix that contains it.
    #[serde(alias = "address")]
    ip: Option<String>,
    /// The DUID in hexadecimal.
    duid: Option<String>,
    /// The MAC address, in any common notation.
    mac: Option<String>,
    /// The interface ID, as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "circuit-id")]
    circuit_id: Option<String>,
    /// The remote ID without its enterprise number, as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "remote-id")]
    remote_id: Option<String>,
    /// The subscriber ID, as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "subscriber-id")]
    subscriber_id: Option<String>,
    /// The relay ID, as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "relay-id")]
    relay_id: Option<String>,
    /// Return only leases whose client host name starts with this text. The match is
    /// case-insensitive.
    hostname: Option<String>,
    /// Return only leases within this subnet, and prefixes delegated to clients in this subnet.
    subnet: Option<String>,
    /// The lease state: active, expired, released, declined, reset or free.
    state: Option<String>,
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<String>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

/// The conditions of a listing that only IPv6 has.
struct Filter6 {
    vpn: Option<VpnNumber>,
    ip: Option<Prefix6>,
    duid: Option<Octets>,
    subnet: Option<Prefix6>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(LEASES6_PATH, "Lists the IPv6 leases that match all given filters")
            .query::<Lease6Query>()
            .returns::<Lease6Page>()
            .refuses(&[404])
            .route(Read, list),
        Operation::get(
            LEASE6_PATH,
            "Shows the lease for an IPv6 address, or for the delegated prefix that contains the \
             address",
        )
        .query::<VpnQuery>()
        .returns::<Lease6>()
        .refuses(&[404])
        .route(Read, show),
        ending(Operation::delete(
            LEASE6_PATH,
            "Releases an IPv6 lease, or ends the quarantine of a declined address",
        ))
        .route(Operate, release)
        .checking_label(),
        ending(Operation::post(
            VACATE6_PATH,
            "Frees an IPv6 address or prefix, so that it can be reassigned immediately",
        ))
        .body::<Vacate6>()
        .route(Operate, vacate)
        .checking_label(),
    ]
}

async fn list(
    State(api): State<Api>,
    Query(query): Query<Lease6Query>,
) -> Result<Json<Lease6Page>, ApiError> {
    let line = [query.circuit_id, query.remote_id, query.subscriber_id, query.relay_id];
    let listing = Listing {
        family: Filter6 {
            vpn: query.vpn.as_deref().map(|text| meant_vpn(&api, text)).transpose()?,
            ip: parameter("ip", query.ip, parse_lease)?,
            duid: parameter("duid", query.duid, value::hex)?,
            subnet: parameter("subnet", query.subnet, parse_lease)?,
        },
        client: ClientFilter::parse(query.mac, line, query.state, query.hostname)?,
        after: parameter("after", query.after, parse_cursor)?,
        limit: query.limit,
    };
    let now = runtime::now();
    let page = move || listing.page(&api.backend, |it, view| Lease6::from_binding(it, view, now));
    let (items, last) = blocking(page).await?;
    Ok(Json(Lease6Page { items, next: last.map(cursor) }))
}

/// Returns the `next` of a page that ends with this key.
pub(crate) fn cursor(key: LeaseKey) -> String {
    format!("{:016x}", key.to_bits())
}

pub(crate) fn parse_cursor(text: &str) -> Result<LeaseKey, String> {
    let key = u64::from_str_radix(text, 16).map(LeaseKey::from_bits);
    key.map_err(|_| format!("`{text}` is not a `next` value from a previous page"))
}

impl FamilyFilter for Filter6 {
    fn admits(&self, binding: &Binding) -> bool {
        let Some(lease @ Details6 { prefix, .. }) = binding.ipv6() else { return false };
        let has =
            |it: Prefix6| it.covers(prefix) || !prefix.is_address() && it.contains(lease.link());
        self.vpn.is_none_or(|own| own == lease.vpn())
            && self.ip.is_none_or(|ip| prefix.covers(&ip))
            && self.duid.as_ref().is_none_or(|own| **own == *lease.duid())
            && self.subnet.is_none_or(has)
    }

    fn place_from(&self, binding: &Binding) -> Option<LeaseKey> {
        // All bindings of a space are in one VPN, and its addresses are in one /64.
        let may_match = binding.ipv6().is_some_and(|lease @ Details6 { prefix, .. }| {
            let is_near = |subnet: Prefix6| subnet.overlaps(&Prefix6::new(prefix.address, 64));
            self.vpn.is_none_or(|own| own == lease.vpn())
                && (!prefix.is_address() || self.subnet.is_none_or(is_near))
        });
        if may_match { Some(binding.address) } else { next_space(binding.address) }
    }

    fn candidates(&self, view: &View<'_>) -> Option<Vec<LeaseKey>> {
        let Some(ip) = self.ip else {
            return Some(view.bindings_of_duid(self.duid.as_ref()?).map(|it| it.address).collect());
        };
        let vpns: BTreeSet<VpnNumber> =
            view.globals().spaces.iter().map(|(_, it)| it.vpn).collect();
        let around = vpns.into_iter().flat_map(|vpn| view.bindings_around(vpn, ip.address));
        Some(around.map(|binding| binding.address).collect())
    }
}

/// Returns the record that has all of `ip`. Records of several lengths may have it, but at most one
/// of them is in use [AV-S3]. Otherwise the newest one counts.
fn lease_around(view: &impl LedgerView, vpn: VpnNumber, ip: Prefix6) -> Option<&Binding> {
    view.bindings_around(vpn, ip.address)
        .filter(|binding| binding.ipv6().is_some_and(|it| it.prefix.covers(&ip)))
        .max_by_key(|binding| (binding.state != BindingState::Free, binding.changed_index))
}

/// Returns the lease that the path of a call names. A caller that is limited to a label gets only
/// those that it may end.
pub(super) fn meant(
    api: &Api,
    ip: &str,
    query: VpnQuery,
    label: Option<String>,
) -> Result<(Binding, Lease6), ApiError> {
    let prefix = parse_lease(ip).map_err(|reason| ApiError::BadRequest { reason })?;
    let name = query.vpn.unwrap_or_default();
    let vpn = meant_vpn(api, &name)?;
    api.backend.read(|view| {
        let found = lease_around(view, vpn, prefix)
            .and_then(|it| Some((it, it.ipv6()?, Lease6::from_binding(it, view, runtime::now())?)));
        let Some((binding, details, lease)) = found else {
            let place = if name.is_empty() { name } else { format!(" in VPN {name}") };
            return Err(ApiError::NotFound { what: format!("active lease for {ip}{place}") });
        };
        check_label(details, label, view.globals())?;
        Ok((binding.clone(), lease))
    })
}

/// Refuses a lease outside the subnets to which the caller is limited. Subnets with different
/// labels may share a prefix pool, so only the client's subnet counts.
pub(super) fn check_label(
    lease: &Details6,
    label: Option<String>,
    globals: &Globals,
) -> Result<(), ApiError> {
    let Some(label) = label else { return Ok(()) };
    if subnet_of_lease(lease, globals).is_some_and(|subnet| subnet.description.has_label(&label)) {
        return Ok(());
    }
    let prefix = lease_text(lease.prefix);
    let reason = format!("the client that holds {prefix} is not in a subnet with that label");
    Err(ApiError::OutsideLabel { label, reason })
}

async fn show(
    State(api): State<Api>,
    Path(ip): Path<String>,
    Query(query): Query<VpnQuery>,
) -> Result<Json<Lease6>, ApiError> {
    meant(&api, &ip, query, None).map(|(_, lease)| Json(lease))
}

async fn release(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Extension(Caller { label, .. }): Extension<Caller>,
    Path(ip): Path<String>,
    Query(query): Query<VpnQuery>,
) -> Result<Response, ApiError> {
    let (binding, _) = meant(&api, &ip, query, label)?;
    let end = match binding.state {
        BindingState::Declined => vacating(&binding),
        _ => Command::Reset { address: binding.address },
    };
    end_lease(&api, end, binding.address, caller, "lease release").await
}

async fn vacate(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Extension(Caller { label, .. }): Extension<Caller>,
    Path(ip): Path<String>,
    Query(query): Query<VpnQuery>,
    Body(shown): Body<Vacate6>,
) -> Result<Response, ApiError> {
    let (binding, lease) = meant(&api, &ip, query, label)?;
    // The same moment of the log's time may be shown a second apart.
    if lease.assignment.duid != shown.duid || lease.cltt.abs_diff(shown.cltt) > 1 {
        return Err(is_in_use(&lease.assignment.duid));
    }
    end_lease(&api, vacating(&binding), binding.address, caller, "lease release --now").await
}
