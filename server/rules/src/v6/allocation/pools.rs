//! The address pools and prefix pools of a link, in one form.

use crate::policy::classes::ClassSet;
use crate::v6::link::Link;
use crate::why::drop_reason::DropReason;
use replication_ledger::{
    AddressPool6, Condition, KeyRange, PoolRules6, Prefix6, PrefixPool, Range6, Settings6, Spaces,
    Subnet6,
};
use server_wire::v6::IaType;

/// A pool of either kind.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pool<'a> {
    /// The subnet of the client's link that has the pool.
    pub(crate) subnet: &'a Subnet6,
    pub(crate) ranges: &'a [Range6],
    /// The length of its leases: 128 for addresses.
    pub(super) length: u8,
    pub(crate) rules: &'a PoolRules6,
    pub(crate) prefix_pool: Option<&'a PrefixPool>,
}

impl<'a> Pool<'a> {
    fn of_addresses(subnet: &'a Subnet6, pool: &'a AddressPool6) -> Pool<'a> {
        let ranges = std::slice::from_ref(&pool.range);
        Pool { subnet, ranges, length: 128, rules: &pool.rules, prefix_pool: None }
    }

    fn of_prefixes(subnet: &'a Subnet6, pool: &'a PrefixPool) -> Pool<'a> {
        let PrefixPool { ranges, length, rules, .. } = pool;
        Pool { subnet, ranges, length: *length, rules, prefix_pool: Some(pool) }
    }

    /// Checks that a client with these classes may use the pool. `is_known` tells whether the client
    /// has a reservation, and `satisfies` whether an expression is true for it.
    pub(crate) fn admits(
        self,
        is_known: impl FnOnce() -> bool,
        classes: &ClassSet,
        satisfies: impl FnOnce(&Condition) -> bool,
    ) -> Result<(), DropReason> {
        if self.subnet.clients.known_only && !is_known() {
            return Err(DropReason::NotKnown);
        }
        let is_admitted = classes.is_among(&self.rules.classes)
            && self.rules.condition.as_deref().is_none_or(satisfies);
        if is_admitted { Ok(()) } else { Err(DropReason::NotForClass) }
    }

    /// Returns the ranges of its keys, each with the addresses that they stand for.
    pub(super) fn keys(self, spaces: &'a Spaces) -> impl Iterator<Item = (KeyRange, Range6)> {
        self.ranges.iter().flat_map(move |range| {
            let keys = spaces.keys_of_pool(self.subnet.vpn.number(), *range, self.length);
            keys.into_iter().map(|keys| (keys, *range))
        })
    }

    /// Returns the part of a delegated prefix that is for the client's link (RFC 6603).
    pub(in crate::v6) fn excluded_from(self, delegated: Prefix6) -> Option<Prefix6> {
        self.prefix_pool?.link_prefix(delegated)
    }
}

/// Returns the pools for this type of IA, in the order of the configuration.
pub(super) fn pools(link: Link<'_>, ia_type: IaType) -> impl Iterator<Item = Pool<'_>> + Clone {
    pools_of(link.settings, link.subnets(), ia_type)
}

/// Returns the same for the subnets of a link.
pub(crate) fn pools_of<'a>(
    settings: &'a Settings6,
    subnets: impl Iterator<Item = &'a Subnet6> + Clone,
    ia_type: IaType,
) -> impl Iterator<Item = Pool<'a>> + Clone {
    let subnets_if = |wanted| subnets.clone().take_while(move |_| ia_type == wanted);
    let addresses = subnets_if(IaType::Address)
        .flat_map(|subnet| subnet.pools.iter().map(move |pool| Pool::of_addresses(subnet, pool)));
    addresses.chain(subnets_if(IaType::Prefix).flat_map(move |subnet| {
        settings.prefix_pools_of(subnet).map(move |pool| Pool::of_prefixes(subnet, pool))
    }))
}

/// Returns the number of leases in these pools, or the most that the type holds.
pub(in crate::v6) fn pools_len(link: Link<'_>, ia_type: IaType) -> u64 {
    let lens = pools(link, ia_type).flat_map(|pool| {
        pool.ranges
            .iter()
            .map(move |range| range.size().unbounded_shr(128 - u32::from(pool.length)))
    });
    lens.fold(0, u128::saturating_add).try_into().unwrap_or(u64::MAX)
}

/// Returns the subnet whose settings count for a lease, and its pool. `None` if it belongs to another
/// link. A prefix outside all pools can be reserved on any link.
pub(in crate::v6) fn place_of(
    link: Link<'_>,
    lease: Prefix6,
) -> Option<(&Subnet6, Option<Pool<'_>>)> {
    if lease.is_address() {
        let subnet = link.subnet_of(lease.address)?;
        let pool = subnet.pool_of(lease.address);
        return Some((subnet, pool.map(|pool| Pool::of_addresses(subnet, pool))));
    }
    let delegates = |pool: &Pool<'_>| pool.prefix_pool.is_some_and(|it| it.delegates(lease));
    match pools(link, IaType::Prefix).find(delegates) {
        Some(pool) => Some((pool.subnet, Some(pool))),
        None if link.settings.in_pool(link.vpn, lease) => None,
        None => Some((link.named, None)),
    }
}
