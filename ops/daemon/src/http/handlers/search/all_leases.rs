//! `GET /v1/search/all-leases`: IPv4 leases, IPv6 leases and delegated prefixes in one list.

use super::lease_filter::LeaseFilter;
use super::lease_scan::{LeaseScan, LeaseSort};
use super::leases::{found, host_name};
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::running_member::View;
use crate::runtime::{self, blocking};
use axum::Json;
use axum::extract::State;
use ops_api::lease_summary::{ALL_LEASES_PATH, LeaseKind, LeaseSummary, LeaseSummaryPage};
use ops_api::leases6::{Lease6, subnet_of_lease};
use ops_api::search::FoundLease;
use ops_api::tokens::Permission::Read;
use ops_console::makers::Makers;
use replication_ledger::{Binding, Layout, LedgerView, Reserved, Timestamp};
use serde::Deserialize;
use utoipa::IntoParams;

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct AllLeasesSearch {
    /// Search terms, each of which must occur in the lease's address, MAC address, vendor,
    /// hostname, vendor class, client identifier, DUID, circuit ID, remote ID or subscriber ID. An
    /// IP address or prefix also matches the leases that it overlaps.
    text: String,
    /// Return only leases of this type.
    #[param(inline)]
    kind: Option<LeaseKind>,
    /// Return only addresses in this IPv4 or IPv6 prefix, and prefixes delegated to clients in it.
    subnet: Option<String>,
    /// Return only prefixes from the prefix pool with this name.
    prefix_pool: Option<String>,
    /// Return only leases in this VPN. An empty value selects the global address space. By
    /// default, all VPNs are included.
    vpn: Option<String>,
    /// Return only active leases.
    active: bool,
    /// The field to sort by. `address` groups leases by type, VPN and delegated length. The default
    /// order is the fastest: it is the same, except that addresses within an IPv6 /64 are unsorted.
    #[param(inline)]
    sort: Option<LeaseSort>,
    /// Sort in descending order.
    descending: bool,
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<String>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

pub(super) fn route() -> Route {
    Operation::get(ALL_LEASES_PATH, "Searches and sorts the leases of both address families")
        .query::<AllLeasesSearch>()
        .returns::<LeaseSummaryPage>()
        .refuses(&[404])
        .route(Read, async |State(api): State<Api>, Query(query): Query<AllLeasesSearch>| {
            blocking(move || search(&api, &query)).await.map(Json)
        })
}

fn search(api: &Api, query: &AllLeasesSearch) -> Result<LeaseSummaryPage, ApiError> {
    let (makers, now) = (crate::makers::installed(), runtime::now());
    let filter = LeaseFilter {
        makers: &makers,
        terms: super::words(&query.text, &makers)?,
        kind: query.kind,
        subnet: super::cidr("subnet", query.subnet.as_deref())?,
        vpn: super::vpn(api, query.vpn.as_deref())?,
        prefix_pool: query
            .prefix_pool
            .as_ref()
            .map(|it| super::prefix_pool(api, it))
            .transpose()?,
        only_active: query.active,
    };
    let scan = LeaseScan {
        filter,
        sort: query.sort,
        is_descending: query.descending,
        needs_exact_total: false,
    };
    let page = scan.page(api, query.after.as_deref(), query.limit, |binding, view| {
        row6(binding, view, &makers, now).unwrap_or_else(|| row4(binding, view, &makers, now))
    })?;
    Ok(LeaseSummaryPage { items: page.rows, next: super::cursor(page.next), total: page.total })
}

fn row4(binding: &Binding, view: &View<'_>, makers: &Makers, now: Timestamp) -> LeaseSummary {
    let FoundLease { lease, maker, vendor_class, reserved, host } =
        found(binding, view, makers, now);
    let subnet = view.globals().settings.subnet_of(binding.address);
    LeaseSummary {
        address: lease.ip.to_string(),
        kind: LeaseKind::Ipv4,
        vpn: lease.vpn,
        state: lease.state,
        hostname: lease.hostname_text,
        mac: (!binding.hardware.octets().is_empty()).then_some(lease.mac),
        vendor: maker,
        vendor_class,
        client_id: lease.client_id,
        duid: None,
        circuit_id: lease.circuit_id,
        remote_id: lease.remote_id,
        relay: lease.giaddr.map(|it| it.to_string()),
        iaid: None,
        subnet: lease.subnet,
        subnet_name: subnet.and_then(|it| it.description.name.clone()),
        prefix_pool: None,
        expires: lease.expires,
        last_transaction: lease.cltt,
        reserved,
        host,
    }
}

/// Returns `None` for an IPv4 lease.
fn row6(
    binding: &Binding,
    view: &View<'_>,
    makers: &Makers,
    now: Timestamp,
) -> Option<LeaseSummary> {
    let (details, lease) = (binding.ipv6()?, Lease6::from_binding(binding, view, now)?);
    let (client, subnet) = (lease.assignment, subnet_of_lease(details, view.globals()));
    // Another address of the /64 may be reserved under the same key.
    let reserved = Layout::of(view).reserved_prefix(binding.address) == Some(details.prefix);
    Some(LeaseSummary {
        address: client.prefix,
        kind: LeaseKind::of(binding),
        vpn: client.vpn,
        state: lease.state,
        hostname: client.hostname_text,
        mac: client.mac,
        vendor: makers.of(binding.hardware.octets()).map(str::to_owned),
        vendor_class: None,
        client_id: None,
        duid: Some(client.duid),
        circuit_id: client.circuit_id,
        remote_id: client.remote_id,
        relay: client.link_address.map(|it| it.to_string()),
        iaid: Some(client.iaid),
        subnet: lease.subnet,
        subnet_name: subnet.and_then(|it| it.description.name.clone()),
        prefix_pool: lease.prefix_pool,
        expires: Some(lease.expires),
        last_transaction: lease.cltt,
        reserved,
        host: Reserved::of(view, binding.address).filter(|_| reserved).and_then(host_name),
    })
}
