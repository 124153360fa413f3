//! Pools of IPv6 addresses and of delegated prefixes.

use crate::{Condition, Conditional6, LifetimeOverrides, OptionValue6, Prefix6, Range6, Vpn};
use std::ops::RangeInclusive;

/// The settings of one pool of either kind.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PoolRules6 {
    /// The number by which the Kea API refers to the pool, if one is configured.
    pub id: Option<u32>,
    /// The classes whose clients get a lease of the pool, as positions in
    /// [`crate::Settings::classes`]. Empty for all clients.
    pub classes: Vec<u16>,
    /// An expression that these clients must satisfy too.
    pub condition: Option<Box<Condition>>,
    /// Options for clients with a lease of the pool, sorted by code. They take precedence over those
    /// of the subnet.
    pub options: Vec<OptionValue6>,
    /// The lifetimes of its leases.
    pub lifetimes: LifetimeOverrides,
    /// Settings for some of its clients. The first that matches and has a value counts.
    pub conditionals: Vec<Conditional6>,
}

impl PoolRules6 {
    /// True if only some clients may use the pool.
    pub fn is_restricted(&self) -> bool {
        !self.classes.is_empty() || self.condition.is_some()
    }
}

/// A range of dynamic addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddressPool6 {
    /// The addresses, which are all in one /64.
    pub range: Range6,
    /// Its settings.
    pub rules: PoolRules6,
}

impl AddressPool6 {
    /// A pool for all clients, without settings of its own.
    pub fn new(range: Range6) -> AddressPool6 {
        AddressPool6 { range, rules: PoolRules6::default() }
    }
}

/// A pool of prefixes to delegate: `[[prefix_pool]]` in `network.toml`. Subnets may share it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrefixPool {
    /// Its name, which no other prefix pool has.
    pub name: String,
    /// The VPN of the pool and of its subnets.
    pub vpn: Vpn,
    /// The whole pool, with its excluded parts.
    pub prefix: Prefix6,
    /// The delegated length: one of [`PrefixPool::LENGTHS`], and at most [`PrefixPool::BITS_MAX`]
    /// longer than `prefix`.
    pub length: u8,
    /// The pool without its excluded parts: sorted, disjoint, and made of whole delegated prefixes.
    pub ranges: Vec<Range6>,
    /// The number of the /64 in each delegated prefix that is for the client's link (RFC 6603).
    pub link_subnet: Option<u64>,
    /// Its settings.
    pub rules: PoolRules6,
    /// The groups that it belongs to, for limited tokens.
    pub labels: Vec<String>,
}

impl PrefixPool {
    /// The lengths that can be delegated.
    pub const LENGTHS: RangeInclusive<u8> = 16..=64;
    /// The most bits that number the prefixes of one pool.
    pub const BITS_MAX: u8 = 32;

    /// A pool of the global VPN for all clients, without excluded parts.
    pub fn new(name: &str, prefix: Prefix6, length: u8) -> PrefixPool {
        PrefixPool {
            name: name.to_owned(),
            vpn: Vpn::GLOBAL,
            prefix,
            length,
            ranges: vec![prefix.range()],
            link_subnet: None,
            rules: PoolRules6::default(),
            labels: Vec::new(),
        }
    }

    /// True if this is one of the prefixes that the pool delegates.
    pub fn delegates(&self, prefix: Prefix6) -> bool {
        prefix.len == self.length && self.overlaps(prefix.range())
    }

    /// True if the pool delegates an address of this range.
    pub fn overlaps(&self, range: Range6) -> bool {
        let position = self.ranges.partition_point(|own| own.last < range.first);
        self.ranges.get(position).is_some_and(|own| own.first <= range.last)
    }

    /// The number of prefixes that it delegates.
    pub fn size(&self) -> u64 {
        let each = Prefix6::new(self.prefix.address, self.length).range().size();
        let sizes = self.ranges.iter().map(|range| range.size() / each);
        u64::try_from(sizes.fold(0, u128::saturating_add)).unwrap_or(u64::MAX)
    }

    /// The /64 of a delegated prefix that is for the client's link, if the pool sets one aside.
    pub fn link_prefix(&self, delegated: Prefix6) -> Option<Prefix6> {
        let address = u128::from(delegated.address) | u128::from(self.link_subnet?) << 64;
        Some(Prefix6::new(address.into(), 64))
    }
}
