//! `GET /v1/address-map`: the addresses of a subnet by their use.

use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::running_member::RunningMember;
use crate::runtime::blocking;
use crate::scan::SCAN_LEN;
use axum::Json;
use axum::extract::State;
use ops_api::search::{ADDRESS_MAP_PATH, AddressCell, AddressCellPage, AddressCounts};
use ops_api::tokens::Permission::Read;
use ops_config::value;
use ops_console::address_map::{AddressMap, AddressUse, Counts};
use ops_status::capacity::{self, Owners};
use replication_ledger::{
    AddressRange, BindingState, KeyRange, LedgerView, VpnNumber, VpnRange, reserved_in,
};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::ops::RangeInclusive;
use utoipa::IntoParams;

/// The query parameters.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct MapQuery {
    /// The prefix to map: a whole subnet, or a more specific prefix within a subnet.
    prefix: String,
    /// The VPN that the subnet belongs to. The default is the global address space.
    vpn: Option<String>,
}

pub(super) fn route() -> Route {
    Operation::get(
        ADDRESS_MAP_PATH,
        "Divides a subnet into address ranges, and counts each range's addresses by state",
    )
    .query::<MapQuery>()
    .returns::<AddressCellPage>()
    .refuses(&[404])
    .route(Read, async |State(api): State<Api>, Query(query): Query<MapQuery>| {
        blocking(move || count(&api, &query)).await.map(Json)
    })
}

fn bits(range: AddressRange) -> RangeInclusive<u32> {
    range.first.to_bits()..=range.last.to_bits()
}

fn count(api: &Api, query: &MapQuery) -> Result<AddressCellPage, ApiError> {
    let prefix = value::prefix(&query.prefix);
    let prefix = prefix.map_err(|reason| super::bad_parameter("prefix", &reason))?;
    let vpn = super::vpn(api, query.vpn.as_deref())?.unwrap_or(VpnNumber::GLOBAL);
    let range = prefix.range().within(vpn);
    let pools: Option<Vec<_>> = api.backend.read(|view| {
        let subnet = view.globals().settings.subnet_of(range.first_address());
        let subnet = subnet.filter(|subnet| subnet.prefix.len <= prefix.len)?;
        Some(subnet.pools.iter().copied().map(bits).collect())
    });
    let pools = pools
        .ok_or_else(|| ApiError::NotFound { what: format!("subnet that contains {prefix}") })?;
    let mut map = AddressMap::new(bits(prefix.range()), &pools);
    for first in bits(prefix.range()).step_by(SCAN_LEN) {
        let last = Ipv4Addr::from(first.saturating_add(SCAN_LEN as u32 - 1)).min(range.last);
        api.backend.read(|view| mark(&mut map, view, range.part(first.into(), last), &pools));
    }
    let owners = api.monitor.owners();
    let items = map.cells().map(|(first, counts)| {
        let last = first.saturating_add(map.cell_size() as u32 - 1);
        let parts = pools.iter().filter(|pool| *pool.start() <= last && first <= *pool.end());
        let parts =
            parts.map(|pool| VpnRange::new(vpn, first.max(*pool.start()), last.min(*pool.end())));
        AddressCell { first: first.into(), counts: named(counts, parts, &api.backend, &owners) }
    });
    Ok(AddressCellPage { items: items.collect(), next: None, cell_size: map.cell_size() })
}

/// Marks the used addresses of a range. `pools` are ascending.
fn mark(
    map: &mut AddressMap,
    view: &impl LedgerView,
    range: VpnRange,
    pools: &[RangeInclusive<u32>],
) {
    let mut mark = |address: Ipv4Addr, used| {
        let address = address.to_bits();
        let pool = pools.get(pools.partition_point(|pool| *pool.end() < address));
        map.mark(address, pool.is_some_and(|pool| pool.contains(&address)), used);
    };
    let mut reserved: BTreeSet<_> =
        reserved_in(&view.globals().settings, view.hosts(), range).collect();
    let bindings = view.bindings_from(range.first_address());
    for binding in bindings.take_while(|binding| range.contains(binding.address)) {
        if let Some(used) = use_of(binding.state, reserved.remove(&binding.address)) {
            mark(binding.address.ip, used);
        }
    }
    for address in reserved {
        mark(address.ip, AddressUse::Reserved);
    }
}

/// Classifies an address that has a lease record. Returns `None` if it is unused.
pub(super) fn use_of(state: BindingState, is_reserved: bool) -> Option<AddressUse> {
    Some(match (state, is_reserved) {
        (BindingState::Active, true) => AddressUse::ReservedLeased,
        (BindingState::Active, false) => AddressUse::Leased,
        (BindingState::Declined, _) => AddressUse::Declined,
        (_, true) => AddressUse::Reserved,
        (BindingState::Free, false) => return None,
        (_, false) => AddressUse::Ended,
    })
}

/// Returns the counts of a cell. `pooled` are its keys that belong to a pool.
pub(super) fn named(
    counts: &Counts,
    pooled: impl IntoIterator<Item = KeyRange>,
    backend: &RunningMember,
    owners: &Owners,
) -> AddressCounts {
    let held = backend.read(|view| capacity::Counts::of(pooled, view, owners).held);
    let of = |used: AddressUse| counts[used as usize];
    AddressCounts {
        leased: of(AddressUse::Leased),
        reserved_leased: of(AddressUse::ReservedLeased),
        reserved: of(AddressUse::Reserved),
        declined: of(AddressUse::Declined),
        ended: of(AddressUse::Ended),
        unused: of(AddressUse::Unused),
        held: held.min(of(AddressUse::Unused)),
        outside: of(AddressUse::Outside),
    }
}
