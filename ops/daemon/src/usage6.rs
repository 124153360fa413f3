//! Counts the used and free addresses and prefixes of every IPv6 pool.

use crate::running_member::RunningMember;
use crate::usage::{StateCounts, count_states};
use ops_config::vpn_text;
use replication_ledger::{
    Binding, KeyRange, LedgerView, MemberId, Prefix6, PrefixPool, Range6, Vpn, waiting_keys,
};
use std::collections::BTreeMap;

/// An IPv6 pool.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Pool6 {
    /// A range of addresses in a subnet.
    Addresses { subnet: Prefix6, range: Range6 },
    /// The prefix pool with this name.
    Prefixes(String),
}

/// The use of one IPv6 pool.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PoolUsage6 {
    /// The name in network.toml of its VPN. `None` for the global one.
    pub(crate) vpn: Option<String>,
    pub(crate) pool: Pool6,
    /// The name of its subnet, or that of the prefix pool.
    pub(crate) name: Option<String>,
    /// The most leases that it can have at once. That is 2^32 for a /64 of addresses.
    pub(crate) size: u64,
    /// Bindings in each state.
    pub(crate) states: StateCounts,
    /// Addresses or prefixes that each server can give to new clients.
    pub(crate) free: BTreeMap<MemberId, u64>,
    /// Those that no client gets while an overlapping prefix of another length is in use [AV-S3].
    pub(crate) waiting: u64,
}

/// Counts the address pools of all subnets in their order, and then the prefix pools. With many
/// bindings this takes long, so tasks that serve callers must not run it themselves.
pub(crate) fn usage6(backend: &RunningMember) -> Vec<PoolUsage6> {
    count_all(backend, true)
}

/// Returns all pools, the fullest first, without their states. It reads no binding.
pub(crate) fn fullest(backend: &RunningMember) -> Vec<PoolUsage6> {
    let share = |it: &PoolUsage6| it.free.values().sum::<u64>() as f64 / it.size.max(1) as f64;
    let mut pools = count_all(backend, false);
    pools.sort_by(|one, other| share(one).total_cmp(&share(other)));
    pools
}

fn count_all(backend: &RunningMember, has_states: bool) -> Vec<PoolUsage6> {
    let settings = backend.read(|view| view.globals().settings.ipv6.clone());
    let mut pools = Vec::new();
    for subnet in &settings.subnets {
        for range in subnet.pools.iter().map(|pool| pool.range) {
            let pool = Pool6::Addresses { subnet: subnet.prefix, range };
            let usage = count(backend, pool, &subnet.vpn, &[range], 128, has_states);
            pools.push(PoolUsage6 { name: subnet.description.name.clone(), ..usage });
        }
    }
    pools.extend(settings.prefix_pools.iter().map(|it| count_prefixes(backend, it, has_states)));
    pools
}

/// Counts the prefix pool with this name, or all prefix pools. This may block, like [`usage6`].
pub(crate) fn prefix_usage(backend: &RunningMember, name: Option<&str>) -> Vec<PoolUsage6> {
    let pools = backend.read(|view| view.globals().settings.ipv6.prefix_pools.clone());
    let selected = pools.iter().filter(|pool| name.is_none_or(|name| name == pool.name));
    selected.map(|pool| count_prefixes(backend, pool, true)).collect()
}

fn count_prefixes(backend: &RunningMember, pool: &PrefixPool, has_states: bool) -> PoolUsage6 {
    let id = Pool6::Prefixes(pool.name.clone());
    let usage = count(backend, id, &pool.vpn, &pool.ranges, pool.length, has_states);
    PoolUsage6 { name: Some(pool.name.clone()), ..usage }
}

fn count(
    backend: &RunningMember,
    pool: Pool6,
    vpn: &Vpn,
    ranges: &[Range6],
    len: u8,
    has_states: bool,
) -> PoolUsage6 {
    let (name, states, free) = Default::default();
    let mut usage =
        PoolUsage6 { vpn: vpn_text(vpn), pool, name, size: 0, states, free, waiting: 0 };
    for range in ranges {
        let parts: Vec<KeyRange> =
            backend.read(|view| view.globals().spaces.keys_of_pool(vpn.number(), *range, len));
        for keys in parts {
            usage.size += keys.size();
            backend.read(|view| {
                usage.waiting += waiting_keys(view, keys);
                for (id, _) in view.globals().servers().filter(|(_, member)| !member.removed) {
                    *usage.free.entry(id).or_default() += view.free_count(id, keys);
                }
            });
            // The pools and reservations of one /64 share keys.
            let is_inside =
                |it: &Binding| it.ipv6().is_some_and(|it| range.contains(it.prefix.address));
            if has_states {
                count_states(backend, keys, is_inside, &mut usage.states);
            }
        }
    }
    usage
}
