//! A prefix of either address family.

use ops_api::leases6::parse_lease;
use ops_config::value;
use replication_ledger::{Binding, Prefix, Prefix6, Settings, VpnAddress, VpnNumber};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::IpAddr;

/// An IPv4 or IPv6 prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Cidr {
    /// IPv4.
    V4(Prefix),
    /// IPv6.
    V6(Prefix6),
}

impl Cidr {
    /// Reads a prefix in CIDR notation.
    ///
    /// # Errors
    /// The reason why the text is no prefix.
    pub fn parse(text: &str) -> Result<Cidr, String> {
        match text.contains(':') {
            true => parse_lease(text).map(Cidr::V6),
            false => value::prefix(text).map(Cidr::V4),
        }
    }

    /// Returns the leased address or delegated prefix.
    pub fn of_lease(binding: &Binding) -> Cidr {
        match binding.ipv6() {
            Some(lease) => Cidr::V6(lease.prefix),
            None => Cidr::V4(Prefix { address: binding.address.ip, len: 32 }),
        }
    }

    /// Returns the configured subnet that contains an address.
    pub fn of_subnet(settings: &Settings, vpn: VpnNumber, address: IpAddr) -> Option<Cidr> {
        Some(match address {
            IpAddr::V4(ip) => Cidr::V4(settings.subnet_of(VpnAddress { vpn, ip })?.prefix),
            IpAddr::V6(ip) => Cidr::V6(settings.ipv6.subnet_of(vpn, ip)?.prefix),
        })
    }

    /// Returns the first address.
    pub fn address(self) -> IpAddr {
        match self {
            Cidr::V4(prefix) => prefix.address.into(),
            Cidr::V6(prefix) => prefix.address.into(),
        }
    }

    /// Returns the prefix length.
    pub fn length(self) -> u8 {
        match self {
            Cidr::V4(prefix) => prefix.len,
            Cidr::V6(prefix) => prefix.len,
        }
    }

    /// True if the address lies in this prefix.
    pub fn contains(self, address: IpAddr) -> bool {
        match (self, address) {
            (Cidr::V4(prefix), IpAddr::V4(address)) => prefix.contains(address),
            (Cidr::V6(prefix), IpAddr::V6(address)) => prefix.contains(address),
            _ => false,
        }
    }
}

impl fmt::Display for Cidr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Cidr::V4(prefix) => prefix.fmt(f),
            Cidr::V6(prefix) => prefix.fmt(f),
        }
    }
}
