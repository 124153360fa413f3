//! `/v1/leases`: lists and shows leases.

mod import;
mod import_steps;
mod import_wait;
mod release;

use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::{Path, Query};
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::running_member::{RelaySubOption, RunningMember};
use crate::usage::{SCAN_LEN, following};
use axum::Json;
use axum::extract::State;
use ops_api::leases::{LEASE_PATH, LEASES_PATH, Lease, LeasePage};
use ops_api::tokens::Permission::Read;
use ops_config::{number_of_vpn, value, vpn_address, vpn_of_number};
use replication_ledger::{
    AddressRange, Binding, BindingState, ClientKey, HardwareAddress, LedgerView, Octets, Timestamp,
    VpnAddress, VpnNumber,
};
use serde::Deserialize;
use std::net::Ipv4Addr;
use utoipa::IntoParams;

/// The default number of bindings on one page.
const PAGE_LEN: usize = 100;
/// The most bindings on one page.
const PAGE_LEN_MAX: usize = 10_000;

/// The query of the URL.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct LeaseQuery {
    /// Only addresses of this VPN; empty for the global one. The default is all VPNs.
    vpn: Option<String>,
    /// This address.
    #[serde(alias = "address")]
    ip: Option<String>,
    /// The hardware address, in any usual spelling.
    mac: Option<String>,
    /// The client identifier in hexadecimal.
    #[serde(alias = "client-id")]
    client_id: Option<String>,
    /// The remote-id, in the same form.
    #[serde(alias = "remote-id")]
    remote_id: Option<String>,
    /// The circuit-id: text, or hexadecimal after `0x`.
    #[serde(alias = "circuit-id")]
    circuit_id: Option<String>,
    /// The subscriber-id, in the same form.
    #[serde(alias = "subscriber-id")]
    subscriber_id: Option<String>,
    /// The relay-id, in the same form.
    #[serde(alias = "relay-id")]
    relay_id: Option<String>,
    /// The name that the client sent, or its start, in upper or lower case.
    hostname: Option<String>,
    /// Addresses in this prefix, such as `10.20.0.0/16`.
    subnet: Option<String>,
    /// active, expired, released, declined, reset or free.
    state: Option<String>,
    /// `next` of the page before.
    after: Option<String>,
    /// The most leases on the page: 100 if absent, at most 10 000.
    limit: Option<usize>,
}

/// The bindings to list. A binding must match all fields that are set.
#[derive(Clone, Debug, Default)]
struct Filter {
    vpn: Option<VpnNumber>,
    ip: Option<Ipv4Addr>,
    hardware: Option<HardwareAddress>,
    client: Option<ClientKey>,
    sub_options: Vec<(RelaySubOption, Octets)>,
    subnet: Option<AddressRange>,
    state: Option<BindingState>,
    /// The start of the name that the client sent.
    host_name: Option<String>,
}

/// The VPN of the address in the path.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct VpnQuery {
    /// The VPN of the address. The default is the global one.
    vpn: Option<String>,
}

pub(super) fn routes() -> Vec<Route> {
    let own = vec![
        Operation::get(LEASES_PATH, "Lists the leases that match all parameters, by address")
            .query::<LeaseQuery>()
            .returns::<LeasePage>()
            .refuses(&[404])
            .route(Read, list),
        Operation::get(LEASE_PATH, "Shows a lease")
            .query::<VpnQuery>()
            .returns::<Lease>()
            .refuses(&[404])
            .route(Read, show),
    ];
    [own, release::routes(), import::routes()].into_iter().flatten().collect()
}

async fn list(
    State(api): State<Api>,
    Query(query): Query<LeaseQuery>,
) -> Result<Json<LeasePage>, ApiError> {
    let limit = query.limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX);
    let vpn = query.vpn.as_deref().map(|text| meant_vpn(&api, text)).transpose()?;
    let (filter, after) = parse(query, vpn).map_err(|reason| ApiError::BadRequest { reason })?;
    let first = after.map_or(Some(VpnAddress::FIRST), following);
    let Some(first) = first else {
        return Ok(Json(LeasePage { items: Vec::new(), next: None }));
    };
    let now = api.now();
    let backend = api.backend.clone();
    // This may read all bindings, or indexes on disk.
    let page = tokio::task::spawn_blocking(move || page(&backend, &filter, first, limit, now));
    match page.await {
        Ok(page) => Ok(Json(page?)),
        Err(panic) => std::panic::resume_unwind(panic.into_panic()),
    }
}

async fn show(
    State(api): State<Api>,
    Path(ip): Path<String>,
    Query(query): Query<VpnQuery>,
) -> Result<Json<Lease>, ApiError> {
    let address = meant(&api, &ip, query.vpn)?;
    let now = api.now();
    let lease = api
        .backend
        .read(|view| view.binding(address).map(|binding| Lease::from_binding(binding, view, now)));
    lease.map(Json).ok_or_else(|| no_lease(&api, address))
}

fn meant(api: &Api, ip: &str, vpn: Option<String>) -> Result<VpnAddress, ApiError> {
    let ip = value::address(ip).map_err(|reason| ApiError::BadRequest { reason })?;
    let vpn = meant_vpn(api, &vpn.unwrap_or_default())?;
    Ok(VpnAddress { vpn, ip })
}

fn meant_vpn(api: &Api, text: &str) -> Result<VpnNumber, ApiError> {
    let number = api.backend.read(|view| number_of_vpn(view.globals(), text));
    number.map_err(|unknown| ApiError::NotFound { what: unknown.to_string() })
}

fn no_lease(api: &Api, address: VpnAddress) -> ApiError {
    let vpn = api.backend.read(|view| vpn_of_number(view.globals(), address.vpn));
    let vpn = vpn.map(|vpn| format!(" in VPN {vpn}")).unwrap_or_default();
    ApiError::NotFound { what: format!("active lease of {}{vpn}", address.ip) }
}

fn parse(
    query: LeaseQuery,
    vpn: Option<VpnNumber>,
) -> Result<(Filter, Option<VpnAddress>), String> {
    fn read<T>(
        key: &str,
        text: Option<String>,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Result<Option<T>, String> {
        text.map(|text| parse(&text).map_err(|reason| format!("{key}: {reason}"))).transpose()
    }
    let mut sub_options = Vec::new();
    for (key, text, which) in [
        ("circuit_id", query.circuit_id, RelaySubOption::CircuitId),
        ("remote_id", query.remote_id, RelaySubOption::RemoteId),
        ("subscriber_id", query.subscriber_id, RelaySubOption::SubscriberId),
        ("relay_id", query.relay_id, RelaySubOption::RelayId),
    ] {
        sub_options.extend(read(key, text, value::identifier)?.map(|octets| (which, octets)));
    }
    let state = |text: &str| {
        let known = BindingState::ALL.iter().find(|state| state.as_str() == text).copied();
        known.ok_or_else(|| {
            let names: Vec<&str> = BindingState::ALL.iter().map(|state| state.as_str()).collect();
            format!("`{text}` is not a state; the states are {}", names.join(", "))
        })
    };
    let client = |text: &str| value::hex(text).map(|octets| ClientKey::from_identifier(&octets));
    let filter = Filter {
        vpn,
        ip: read("ip", query.ip, value::address)?,
        hardware: read("mac", query.mac, value::mac)?,
        client: read("client_id", query.client_id, client)?,
        sub_options,
        subnet: read("subnet", query.subnet, value::prefix)?.map(|prefix| prefix.range()),
        state: read("state", query.state, state)?,
        host_name: query.hostname.filter(|name| !name.is_empty()),
    };
    Ok((filter, read("after", query.after, vpn_address)?))
}

impl Filter {
    fn admits(&self, binding: &Binding) -> bool {
        self.vpn.is_none_or(|vpn| vpn == binding.address.vpn)
            && self.ip.is_none_or(|ip| ip == binding.address.ip)
            && self.hardware.is_none_or(|hardware| hardware == binding.hardware)
            && self.client.as_ref().is_none_or(|client| *client == binding.client)
            && self.subnet.is_none_or(|subnet| subnet.contains(binding.address.ip))
            && self.state.is_none_or(|state| state == binding.state)
            && self.host_name.as_ref().is_none_or(|start| {
                let name = binding.host_name.get(..start.len());
                name.is_some_and(|name| name.eq_ignore_ascii_case(start.as_bytes()))
            })
            && self
                .sub_options
                .iter()
                .all(|(which, octets)| binding.relay_sub_option(which.code()) == Some(&octets[..]))
    }

    /// Returns the first address from `at` on that can match the filter.
    fn place_from(&self, at: VpnAddress) -> Option<VpnAddress> {
        let all = AddressRange { first: Ipv4Addr::UNSPECIFIED, last: Ipv4Addr::BROADCAST };
        let one = self.ip.map(|ip| AddressRange { first: ip, last: ip });
        let range = one.or(self.subnet).unwrap_or(all);
        let place = if range.last < at.ip {
            // Each VPN may have the same addresses.
            VpnAddress { vpn: VpnNumber(at.vpn.0.checked_add(1)?), ip: range.first }
        } else {
            VpnAddress { vpn: at.vpn, ip: at.ip.max(range.first) }
        };
        match self.vpn {
            Some(vpn) if place.vpn < vpn => Some(VpnAddress { vpn, ip: range.first }),
            Some(vpn) if vpn < place.vpn => None,
            _ => Some(place),
        }
    }

    /// Returns the addresses that can match, ascending, if an index has a key of the filter.
    fn candidates(&self, backend: &RunningMember) -> Result<Option<Vec<VpnAddress>>, ApiError> {
        if self.ip.is_some() {
            // There is at most one binding of this address in each VPN.
            return Ok(None);
        }
        let mut found: Vec<VpnAddress> = if let Some(client) = &self.client {
            backend.read(|view| view.bindings_of_client(client).map(|b| b.address).collect())
        } else if let Some(hardware) = &self.hardware {
            backend.read(|view| view.bindings_of_hardware(hardware).map(|b| b.address).collect())
        } else if let Some((which, octets)) = self.sub_options.first() {
            backend.addresses_by(*which, octets)?
        } else {
            return Ok(None);
        };
        found.sort();
        Ok(Some(found))
    }
}

fn page(
    backend: &RunningMember,
    filter: &Filter,
    first: VpnAddress,
    limit: usize,
    now: Timestamp,
) -> Result<LeasePage, ApiError> {
    // Each lease has its address, after which the next page continues.
    let mut leases = Vec::new();
    match filter.candidates(backend)? {
        Some(candidates) => {
            for chunk in candidates.chunks(SCAN_LEN) {
                backend.read(|view| {
                    let bindings = chunk.iter().filter_map(|address| view.binding(*address));
                    let admitted = bindings.filter(|b| b.address >= first && filter.admits(b));
                    leases.extend(admitted.map(|b| (b.address, Lease::from_binding(b, view, now))));
                });
                if leases.len() > limit {
                    break;
                }
            }
        }
        None => scan(backend, filter, first, limit, now, &mut leases),
    }
    // One more than requested shows that there is a next page.
    let more = leases.len() > limit;
    leases.truncate(limit);
    let next = leases.last().filter(|_| more).map(|(address, _)| address.to_string());
    Ok(LeasePage { items: leases.into_iter().map(|(_, lease)| lease).collect(), next })
}

fn scan(
    backend: &RunningMember,
    filter: &Filter,
    first: VpnAddress,
    limit: usize,
    now: Timestamp,
    leases: &mut Vec<(VpnAddress, Lease)>,
) {
    let mut next = filter.place_from(first);
    while let Some(from) = next {
        next = backend.read(|view| {
            let mut last = None;
            for (position, binding) in view.bindings_from(from).take(SCAN_LEN).enumerate() {
                if leases.len() > limit {
                    return None;
                }
                match filter.place_from(binding.address) {
                    Some(place) if place == binding.address => {}
                    elsewhere => return elsewhere,
                }
                if filter.admits(binding) {
                    leases.push((binding.address, Lease::from_binding(binding, view, now)));
                }
                last = (position + 1 == SCAN_LEN).then_some(binding.address);
            }
            last.and_then(following)
        });
    }
}
