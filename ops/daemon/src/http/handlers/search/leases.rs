//! `GET /v1/search/leases`: leases with some words, in any order.

use super::lease_filter::LeaseFilter;
use super::lease_scan::{LeaseScan, LeaseSort};
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime::{self, blocking};
use axum::Json;
use axum::extract::State;
use ops_api::lease_summary::LeaseKind;
use ops_api::leases::Lease;
use ops_api::search::{FoundLease, FoundLeasePage, SEARCH_LEASES_PATH};
use ops_api::tokens::Permission::Read;
use ops_config::value::readable_text;
use ops_console::makers::Makers;
use ops_status::cidr::Cidr;
use replication_ledger::{Binding, LedgerView, Reserved, Timestamp};
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct LeaseSearch {
    /// Search terms, each of which must occur in the lease's address, MAC address, vendor, host
    /// name, vendor class, client identifier, circuit ID, remote ID or subscriber ID.
    text: String,
    /// Return only addresses in this prefix.
    subnet: Option<String>,
    /// Return only leases in this VPN. An empty value selects the global address space. By default,
    /// all VPNs are included.
    vpn: Option<String>,
    /// Return only active leases.
    active: bool,
    /// The field to sort by. By default, leases are sorted by address.
    #[param(inline)]
    sort: Option<LeaseOrder>,
    /// Sort in descending order.
    descending: bool,
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<String>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

/// The field by which leases are sorted.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum LeaseOrder {
    Ip,
    Hostname,
    Mac,
    Maker,
    VendorClass,
    State,
    Expires,
}

impl From<LeaseOrder> for LeaseSort {
    fn from(order: LeaseOrder) -> LeaseSort {
        match order {
            LeaseOrder::Ip => LeaseSort::Address,
            LeaseOrder::Hostname => LeaseSort::Hostname,
            LeaseOrder::Mac => LeaseSort::Mac,
            LeaseOrder::Maker => LeaseSort::Vendor,
            LeaseOrder::VendorClass => LeaseSort::VendorClass,
            LeaseOrder::State => LeaseSort::State,
            LeaseOrder::Expires => LeaseSort::Expires,
        }
    }
}

pub(super) fn route() -> Route {
    Operation::get(SEARCH_LEASES_PATH, "Searches and sorts the leases")
        .query::<LeaseSearch>()
        .returns::<FoundLeasePage>()
        .refuses(&[404])
        .route(Read, async |State(api): State<Api>, Query(query): Query<LeaseSearch>| {
            blocking(move || search(&api, &query)).await.map(Json)
        })
}

fn search(api: &Api, query: &LeaseSearch) -> Result<FoundLeasePage, ApiError> {
    let makers = crate::makers::installed();
    let filter = LeaseFilter {
        makers: &makers,
        terms: super::words(&query.text, &makers)?,
        kind: Some(LeaseKind::Ipv4),
        subnet: super::prefix("subnet", query.subnet.as_deref())?.map(Cidr::V4),
        vpn: super::vpn(api, query.vpn.as_deref())?,
        prefix_pool: None,
        only_active: query.active,
    };
    let (sort, now) = (query.sort.map(LeaseSort::from), runtime::now());
    let scan = LeaseScan { filter, sort, is_descending: query.descending, needs_exact_total: true };
    let page = scan.page(api, query.after.as_deref(), query.limit, |binding, view| {
        found(binding, view, &makers, now)
    })?;
    Ok(FoundLeasePage { items: page.rows, next: super::cursor(page.next), total: page.total })
}

pub(super) fn found(
    binding: &Binding,
    view: &impl LedgerView,
    makers: &Makers,
    now: Timestamp,
) -> FoundLease {
    let reserved = Reserved::of(view, binding.address);
    FoundLease {
        lease: Lease::from_binding(binding, view, now),
        maker: makers.of(binding.hardware.octets()).map(str::to_owned),
        vendor_class: readable_text(binding.details.vendor_class_identifier()),
        reserved: reserved.is_some(),
        host: reserved.and_then(host_name),
    }
}

pub(super) fn host_name(reserved: Reserved<'_>) -> Option<String> {
    match reserved {
        Reserved::Host(host) => Some(host.name.to_string()),
        _ => None,
    }
}
