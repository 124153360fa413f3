//! The sizes and lease counts of subnets and pools, under Kea's names.

use crate::commands::Call;
use crate::pools::{self, Pool};
use crate::subnets::{AnySubnet, SubnetFinder};
use crate::{LeaseCount, Server};
use ops_config::KeaVersion;
use ops_config::edit::Family;
use replication_ledger::{Globals, LedgerView};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The numbers of addresses or of prefixes.
#[derive(Clone, Copy, Default)]
struct Counts {
    total: u128,
    active: u128,
    declined: u128,
}

impl Counts {
    fn add(&mut self, active: u64, declined: u64) {
        self.active += u128::from(active);
        self.declined += u128::from(declined);
    }

    /// Kea counts a declined address as assigned.
    fn assigned(self) -> u128 {
        self.active + self.declined
    }

    /// Kea 2.2 has only signed 64-bit integers.
    fn total(self, version: KeaVersion) -> u128 {
        match version {
            KeaVersion::V2_2 => self.total.min(i64::MAX as u128),
            KeaVersion::V3_2 => self.total,
        }
    }

    fn of_addresses(self, family: Family, version: KeaVersion) -> [(&'static str, u128); 3] {
        [
            (family.pick("total-addresses", "total-nas"), self.total(version)),
            (family.pick("assigned-addresses", "assigned-nas"), self.assigned()),
            ("declined-addresses", self.declined),
        ]
    }

    fn of_prefixes(self) -> [(&'static str, u128); 2] {
        [("total-pds", self.total), ("assigned-pds", self.active)]
    }
}

/// The addresses or the prefixes of one subnet.
struct Usage {
    pools: Vec<Pool>,
    /// These include reserved leases outside the pools.
    all: Counts,
    by_pool_id: BTreeMap<u32, Counts>,
}

impl Usage {
    fn unused(pools: Vec<Pool>) -> Usage {
        let mut all = Counts::default();
        let mut by_pool_id = BTreeMap::<u32, Counts>::new();
        for pool in &pools {
            all.total += pool.size;
            by_pool_id.entry(pool.id).or_default().total += pool.size;
        }
        Usage { pools, all, by_pool_id }
    }

    fn add_to_pool(&mut self, address: IpAddr, active: u64, declined: u64) {
        if let Some(id) = pools::id_at(&self.pools, address) {
            self.by_pool_id.entry(id).or_default().add(active, declined);
        }
    }
}

pub(crate) struct SubnetUsage {
    addresses: Usage,
    prefixes: Usage,
}

impl SubnetUsage {
    fn unused(subnet: AnySubnet<'_>, globals: &Globals) -> SubnetUsage {
        SubnetUsage {
            addresses: Usage::unused(pools::address_pools(subnet)),
            prefixes: Usage::unused(pools::prefix_pools(subnet, globals)),
        }
    }

    fn add(&mut self, count: &LeaseCount) {
        let usage = if count.is_prefix { &mut self.prefixes } else { &mut self.addresses };
        usage.all.add(count.active, count.declined);
        if let Some(pool) = count.prefix_pool {
            usage.add_to_pool(pool.address.into(), count.active, count.declined);
        }
        for pool in &count.address_pools {
            usage.add_to_pool(pool.first, pool.active, pool.declined);
        }
    }

    /// Returns the statistics whose names follow `subnet[ID].`.
    pub(crate) fn statistics(&self, family: Family, version: KeaVersion) -> Vec<(String, u128)> {
        let mut all = Vec::new();
        let mut add = |start: &str, values: &[(&str, u128)]| {
            all.extend(values.iter().map(|(name, value)| (format!("{start}{name}"), *value)));
        };
        add("", &self.addresses.all.of_addresses(family, version));
        if family == Family::Ipv6 {
            add("", &self.prefixes.all.of_prefixes());
        }
        if version == KeaVersion::V3_2 {
            for (id, counts) in &self.addresses.by_pool_id {
                add(&format!("pool[{id}]."), &counts.of_addresses(family, version));
            }
            for (id, counts) in &self.prefixes.by_pool_id {
                add(&format!("pd-pool[{id}]."), &counts.of_prefixes());
            }
        }
        all
    }

    /// Returns the row of `stat-leaseN-get`. Clients rely on the positions, so the cumulative
    /// counts, which we lack, are present as 0.
    pub(crate) fn row(
        &self,
        id: u32,
        family: Family,
        version: KeaVersion,
    ) -> Vec<(&'static str, u128)> {
        let addresses = self.addresses.all;
        let [total, mut assigned, mut declined] = addresses.of_addresses(family, version);
        if version == KeaVersion::V2_2 {
            assigned.1 = addresses.active;
            declined.0 = family.pick("declined-addresses", "declined-nas");
        }
        let cumulative = family.pick("cumulative-assigned-addresses", "cumulative-assigned-nas");
        let mut row = vec![("subnet-id", id.into()), total, (cumulative, 0), assigned, declined];
        if family == Family::Ipv6 {
            let [total, assigned] = self.prefixes.all.of_prefixes();
            row.extend([total, ("cumulative-assigned-pds", 0), assigned]);
        }
        row
    }
}

pub(crate) fn by_subnet(call: &Call<impl Server>) -> BTreeMap<u32, SubnetUsage> {
    let counts = call.server.lease_counts(call.family);
    call.server.read(|view| {
        let globals = view.globals();
        let subnets = AnySubnet::all(globals, call.family);
        let mut all = BTreeMap::from_iter(
            subnets.map(|subnet| (subnet.id(globals), SubnetUsage::unused(subnet, globals))),
        );
        let finder = SubnetFinder::new(globals);
        for count in &counts {
            let id = finder.id(globals, count.vpn, count.link, count.prefix_pool);
            if let Some(subnet) = all.get_mut(&id) {
                subnet.add(count);
            }
        }
        all
    })
}

/// Returns the sums over all subnets.
pub(crate) fn global_statistics(
    subnets: &BTreeMap<u32, SubnetUsage>,
    family: Family,
    version: KeaVersion,
) -> Vec<(String, u128)> {
    let sum = |name: &str, value: fn(&SubnetUsage) -> u128| {
        (name.to_owned(), subnets.values().map(value).sum())
    };
    let mut all = vec![sum("declined-addresses", |subnet| subnet.addresses.all.declined)];
    if version == KeaVersion::V3_2 {
        let assigned = family.pick("assigned-addresses", "assigned-nas");
        all.push(sum(assigned, |subnet| subnet.addresses.all.assigned()));
        if family == Family::Ipv6 {
            all.push(sum("assigned-pds", |subnet| subnet.prefixes.all.active));
        }
    }
    all
}
