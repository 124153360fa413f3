//! The pools of a subnet, and their IDs.
//!
//! As in Kea, each subnet has one series of IDs for its address pools and one for its prefix pools.
//! A pool without a configured ID gets the lowest unused one. Counting starts at 0, because that is
//! where Kea reports such pools, and some tools take the ID for a position.

use crate::subnets::AnySubnet;
use replication_ledger::Globals;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::ops::RangeInclusive;

pub(crate) struct Pool {
    pub(crate) id: u32,
    pub(crate) range: RangeInclusive<IpAddr>,
    /// The number of addresses or prefixes.
    pub(crate) size: u128,
}

/// Returns the address pools in the order of the subnet's settings.
pub(crate) fn address_pools(subnet: AnySubnet<'_>) -> Vec<Pool> {
    match subnet {
        AnySubnet::V4(subnet) => {
            let configured = subnet.pools.iter().map(|pool| subnet.pool_rules_of(pool.first)?.id);
            let pools = subnet.pools.iter().zip(ids(configured)).map(|(pool, id)| Pool {
                id,
                range: pool.first.into()..=pool.last.into(),
                size: pool.size().into(),
            });
            pools.collect()
        }
        AnySubnet::V6(subnet) => {
            let configured = subnet.pools.iter().map(|pool| pool.rules.id);
            let pools = subnet.pools.iter().zip(ids(configured)).map(|(pool, id)| Pool {
                id,
                range: pool.range.first.into()..=pool.range.last.into(),
                size: pool.range.size(),
            });
            pools.collect()
        }
    }
}

/// Returns the prefix pools in the order of the subnet's settings.
pub(crate) fn prefix_pools(subnet: AnySubnet<'_>, globals: &Globals) -> Vec<Pool> {
    let AnySubnet::V6(subnet) = subnet else { return Vec::new() };
    let configured = globals.settings.ipv6.prefix_pools_of(subnet);
    let ids = ids(configured.clone().map(|pool| pool.rules.id));
    let pools = configured.zip(ids).map(|(pool, id)| Pool {
        id,
        range: pool.prefix.address.into()..=pool.prefix.last().into(),
        size: pool.size().into(),
    });
    pools.collect()
}

/// Returns the ID of the pool that contains this address.
pub(crate) fn id_at(pools: &[Pool], address: IpAddr) -> Option<u32> {
    pools.iter().find(|pool| pool.range.contains(&address)).map(|pool| pool.id)
}

fn ids(configured: impl Iterator<Item = Option<u32>> + Clone) -> impl Iterator<Item = u32> {
    let taken = BTreeSet::from_iter(configured.clone().flatten());
    let mut unused = (0..=u32::MAX).filter(move |id| !taken.contains(id));
    configured.map_while(move |id| id.or_else(|| unused.next()))
}
