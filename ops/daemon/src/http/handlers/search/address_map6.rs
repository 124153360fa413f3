//! `GET /v1/address-map6`: the addresses or prefixes of bounded IPv6 pools, by state.

use super::address_map::{named, use_of};
use super::utilization::EntryQuery;
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::running_member::RunningMember;
use crate::runtime::blocking;
use crate::scan::{SCAN_LEN, scan};
use axum::Json;
use axum::extract::State;
use ops_api::search::{ADDRESS_MAP6_PATH, AddressCell6, PoolMap, PoolMapPage};
use ops_api::tokens::Permission::Read;
use ops_api::utilization::UtilizationKind;
use ops_console::address_map::{AddressMap, AddressUse};
use ops_status::capacity::{EntryId, Owners};
use ops_status::cidr::Cidr;
use replication_ledger::{KeyRange, Layout, LedgerView, Prefix6, Range6, Settings6, VpnNumber};
use std::collections::BTreeSet;
use std::net::Ipv6Addr;

/// A range of leases of one length, numbered from zero.
struct Pool {
    vpn: VpnNumber,
    range: Range6,
    length: u8,
}

pub(super) fn route() -> Route {
    Operation::get(ADDRESS_MAP6_PATH, "Maps the usage of an IPv6 subnet's pools or a prefix pool")
        .query::<EntryQuery>()
        .returns::<PoolMapPage>()
        .refuses(&[404])
        .route(Read, async |State(api): State<Api>, Query(query): Query<EntryQuery>| {
            blocking(move || maps(&api, query.id(&api)?)).await.map(Json)
        })
}

fn maps(api: &Api, id: EntryId) -> Result<PoolMapPage, ApiError> {
    let (backend, owners) = (&api.backend, api.monitor.owners());
    let pools = backend.read(|view| pools_of(id, &view.globals().settings.ipv6));
    let pools =
        pools.ok_or_else(|| ApiError::NotFound { what: format!("IPv6 subnet {}", id.prefix) })?;
    Ok(PoolMapPage {
        items: pools.iter().filter_map(|it| it.map(backend, &owners)).collect(),
        next: None,
    })
}

fn pools_of(EntryId { kind, vpn, prefix }: EntryId, settings: &Settings6) -> Option<Vec<Pool>> {
    let Cidr::V6(prefix) = prefix else { return None };
    Some(if kind == UtilizationKind::PrefixPool {
        let pool = settings.prefix_pool_around(vpn, prefix.address)?;
        pool.ranges.iter().map(|range| Pool { vpn, range: *range, length: pool.length }).collect()
    } else {
        let subnet = settings.subnet_of(vpn, prefix.address).filter(|it| it.prefix == prefix)?;
        subnet.pools.iter().map(|pool| Pool { vpn, range: pool.range, length: 128 }).collect()
    })
}

impl Pool {
    fn number_of(&self, lease: Prefix6) -> Option<u32> {
        let is_inside = lease.len == self.length && self.range.contains(lease.address);
        let offset = is_inside.then(|| lease.address.to_bits() - self.range.first.to_bits())?;
        u32::try_from(offset >> (128 - self.length)).ok()
    }

    fn address_of(&self, number: u32) -> Ipv6Addr {
        (self.range.first.to_bits() + (u128::from(number) << (128 - self.length))).into()
    }

    /// Returns `None` if the pool is practically unlimited.
    fn map(&self, backend: &RunningMember, owners: &Owners) -> Option<PoolMap> {
        let last = self.number_of(Prefix6::new(self.range.last, self.length));
        let numbers = 0..=last.filter(|last| *last < u32::MAX)?;
        let mut map = AddressMap::new(numbers.clone(), &[numbers]);
        self.mark(&mut map, backend);
        let cells = map.cells().map(|(number, counts)| {
            let first = self.address_of(number);
            let span = (u128::from(map.cell_size()) << (128 - self.length)) - 1;
            let last = self.range.last.min(first.to_bits().saturating_add(span).into());
            let keys = backend.read(|view| {
                view.globals().spaces.keys_of_pool(self.vpn, Range6 { first, last }, self.length)
            });
            AddressCell6 { first, counts: named(counts, keys, backend, owners) }
        });
        let (range, length) = (self.range.to_string(), self.length);
        Some(PoolMap { range, length, cell_size: map.cell_size(), cells: cells.collect() })
    }

    fn mark(&self, map: &mut AddressMap, backend: &RunningMember) {
        let parts = backend
            .read(|view| view.globals().spaces.keys_of_pool(self.vpn, self.range, self.length));
        let mut reserved = self.reserved_in_configuration(backend);
        for keys in parts {
            reserved.extend(self.reserved_for_hosts(backend, keys));
            scan(backend, keys.first_address()..=keys.last_address(), |binding, _| {
                if let Some(number) = binding.ipv6().and_then(|lease| self.number_of(lease.prefix))
                    && let Some(used) = use_of(binding.state, reserved.remove(&number))
                {
                    map.mark(number, true, used);
                }
            });
        }
        reserved.into_iter().for_each(|number| map.mark(number, true, AddressUse::Reserved));
    }

    fn reserved_in_configuration(&self, backend: &RunningMember) -> BTreeSet<u32> {
        backend.read(|view| {
            let all = view.globals().settings.ipv6.reservations();
            let own = all.filter(|(subnet, _)| subnet.vpn.number() == self.vpn);
            own.flat_map(|(_, it)| it.leases()).filter_map(|it| self.number_of(it)).collect()
        })
    }

    fn reserved_for_hosts(&self, backend: &RunningMember, keys: KeyRange) -> Vec<u32> {
        let (mut numbers, mut next) = (Vec::new(), Some(keys.first));
        while let Some(first) = next {
            next = backend.read(|view| {
                let mut rest = view.hosts().lease_keys_in(keys.part(first, keys.last));
                let number = |key| self.number_of(Layout::of(view).reserved_prefix(key)?);
                numbers.extend(rest.by_ref().take(SCAN_LEN).filter_map(number));
                rest.next().map(|key| key.ip)
            });
        }
        numbers
    }
}
