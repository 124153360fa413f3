//! `GET /v1/search/leases`: leases with some words, in any order.

use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::{Api, blocking};
use crate::running_member::RunningMember;
use crate::usage::{SCAN_LEN, following, next_space};
use axum::Json;
use axum::extract::State;
use ops_api::leases::Lease;
use ops_api::search::{FoundLease, FoundLeasePage, SEARCH_LEASES_PATH};
use ops_api::tokens::Permission::Read;
use ops_config::value::readable_text;
use ops_console::makers::Makers;
use ops_console::ranking::push_text;
use ops_console::terms::Term;
use replication_ledger::{
    Binding, BindingState, LedgerView, Prefix, Reserved, Timestamp, VpnAddress, VpnNumber,
};
use serde::Deserialize;
use std::net::Ipv4Addr;
use utoipa::{IntoParams, ToSchema};

/// The codes of Circuit ID, Remote ID and Subscriber-ID in option 82.
const SUB_OPTIONS: [u8; 3] = [1, 2, 6];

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
    let terms = super::words(&query.text, &makers)?;
    let subnet = super::prefix("subnet", query.subnet.as_deref())?;
    let vpn = super::vpn(api, query.vpn.as_deref())?;
    let mut ranking = super::ranking(query.after.as_deref(), query.descending, query.limit)?;
    let mut key = Vec::new();
    scan(&api.backend, vpn, subnet, |binding| {
        if (!query.active || binding.state == BindingState::Active)
            && terms.iter().all(|term| has(binding, term, &makers))
        {
            write_key(&mut key, query.sort.unwrap_or(LeaseOrder::Ip), binding, &makers);
            ranking.offer(&key, || binding.address);
        }
    });
    let (page, now) = (ranking.finish(), api.now());
    let mut items = Vec::new();
    for addresses in page.rows.chunks(SCAN_LEN) {
        api.backend.read(|view| {
            let bindings = addresses.iter().filter_map(|address| view.binding(*address));
            items.extend(bindings.map(|binding| found(binding, view, &makers, now)));
        });
    }
    Ok(FoundLeasePage { items, next: super::cursor(page.next), total: page.total })
}

/// Visits the bindings of a prefix, in one VPN or in all.
fn scan(
    backend: &RunningMember,
    vpn: Option<VpnNumber>,
    subnet: Option<Prefix>,
    mut visit: impl FnMut(&Binding),
) {
    let range = subnet.unwrap_or(Prefix { address: Ipv4Addr::UNSPECIFIED, len: 0 }).range();
    let start = |vpn| VpnAddress { vpn, ip: range.first };
    let mut next = Some(start(vpn.unwrap_or(VpnNumber::GLOBAL)));
    while let Some(from) = next {
        next = backend.read(|view| {
            let mut last = None;
            for binding in view.bindings_from(from).take(SCAN_LEN) {
                let address = binding.address;
                if vpn.is_some_and(|vpn| vpn != address.vpn) {
                    return None;
                } else if !binding.is_ipv4() {
                    return next_space(address);
                } else if address.ip < range.first {
                    return Some(start(address.vpn));
                } else if address.ip > range.last {
                    return address.vpn.0.checked_add(1).map(|next| start(VpnNumber(next)));
                }
                visit(binding);
                last = Some(address);
            }
            last.and_then(following)
        });
    }
}

fn has(binding: &Binding, term: &Term, makers: &Makers) -> bool {
    let sub_options = SUB_OPTIONS.into_iter().filter_map(|code| binding.relay_sub_option(code));
    term.is_in_text(binding.details.host_name())
        || term.is_in_text(binding.details.vendor_class_identifier())
        || term.is_in_hardware(binding.hardware.octets(), makers)
        || term.is_in_address(binding.address.ip)
        || sub_options.chain(binding.client.identifier()).any(|id| term.is_in_identifier(id))
}

fn write_key(key: &mut Vec<u8>, order: LeaseOrder, binding: &Binding, makers: &Makers) {
    key.clear();
    let hardware = binding.hardware.octets();
    match order {
        LeaseOrder::Ip => {}
        LeaseOrder::Hostname => push_text(key, binding.details.host_name()),
        LeaseOrder::Mac => key.extend(hardware),
        LeaseOrder::Maker => push_text(key, makers.of(hardware).unwrap_or_default().as_bytes()),
        LeaseOrder::VendorClass => push_text(key, binding.details.vendor_class_identifier()),
        LeaseOrder::State => push_text(key, binding.state.as_str().as_bytes()),
        LeaseOrder::Expires => key.extend(binding.until.0.to_be_bytes()),
    }
    key.extend(binding.address.to_bits().to_be_bytes());
}

fn found(binding: &Binding, view: &impl LedgerView, makers: &Makers, now: Timestamp) -> FoundLease {
    let reserved = Reserved::of(view, binding.address);
    FoundLease {
        lease: Lease::from_binding(binding, view, now),
        maker: makers.of(binding.hardware.octets()).map(str::to_owned),
        vendor_class: readable_text(binding.details.vendor_class_identifier()),
        reserved: reserved.is_some(),
        host: match reserved {
            Some(Reserved::Host(host)) => Some(host.name.to_string()),
            _ => None,
        },
    }
}
