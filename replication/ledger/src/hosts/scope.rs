//! The clients among which a host is recognised.

use crate::{Prefix, Prefix6, stable_hash_64};

/// A place where a host counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HostScope {
    /// Its whole VPN.
    Vpn,
    /// The link of this subnet, for both families.
    Subnet(Prefix),
    /// The link of this subnet, for DHCPv6.
    Subnet6(Prefix6),
}

impl HostScope {
    /// Stands for the scope in an index of millions of keys. IPv6 subnets may have the same number.
    pub fn number(self) -> u64 {
        match self {
            HostScope::Vpn => 0,
            HostScope::Subnet(it) => {
                1 << 40 | u64::from(it.address.to_bits()) << 8 | u64::from(it.len)
            }
            HostScope::Subnet6(it) => {
                1 << 63 | stable_hash_64(it.address.octets().into_iter().chain([it.len]))
            }
        }
    }
}

impl From<Prefix> for HostScope {
    fn from(prefix: Prefix) -> HostScope {
        HostScope::Subnet(prefix)
    }
}

impl From<Prefix6> for HostScope {
    fn from(prefix: Prefix6) -> HostScope {
        HostScope::Subnet6(prefix)
    }
}

impl std::fmt::Display for HostScope {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            HostScope::Vpn => f.write_str("all subnets"),
            HostScope::Subnet(prefix) => prefix.fmt(f),
            HostScope::Subnet6(prefix) => prefix.fmt(f),
        }
    }
}
