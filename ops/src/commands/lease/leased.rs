//! The argument that names a lease of either family.

use crate::client::{escape, fill};
use ops_api::leases::LEASE_PATH;
use ops_api::leases6::{LEASE6_PATH, lease_text, parse_lease};
use ops_config::value;
use replication_ledger::Prefix6;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::str::FromStr;

/// An IPv4 address, an IPv6 address or a delegated prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Leased {
    V4(Ipv4Addr),
    V6(Prefix6),
}

impl Leased {
    pub(crate) fn is_ipv4(self) -> bool {
        matches!(self, Leased::V4(_))
    }

    pub(crate) fn is_ipv6(self) -> bool {
        !self.is_ipv4()
    }

    /// True if the text looks like a name, and not like a mistyped address.
    pub(super) fn is_name(text: &str) -> bool {
        !text.contains(':') && text.contains(char::is_alphabetic)
    }

    /// Returns the path of its lease in the API.
    pub(super) fn path(self, vpn: &str) -> String {
        self.fill(if self.is_ipv4() { LEASE_PATH } else { LEASE6_PATH }, vpn)
    }

    /// Returns this path of the API for its lease.
    pub(super) fn fill(self, path: &str, vpn: &str) -> String {
        format!("{}?vpn={}", fill(path, &self.to_string()), escape(vpn))
    }
}

/// Parses an argument that asks by address. A delegated prefix stands for its first address.
pub(crate) fn first_address(text: &str) -> Result<IpAddr, String> {
    Ok(match text.parse()? {
        Leased::V4(address) => address.into(),
        Leased::V6(prefix) => prefix.address.into(),
    })
}

impl FromStr for Leased {
    type Err = String;

    fn from_str(text: &str) -> Result<Leased, String> {
        if Leased::is_name(text) {
            return Err(format!(
                "`{text}` is not an IP address; to find a client's addresses, run `leasehold lease \
                 show {text}`"
            ));
        }
        match text.contains(':') {
            true => parse_lease(text).map(Leased::V6),
            false => value::address(text).map(Leased::V4),
        }
    }
}

impl fmt::Display for Leased {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Leased::V4(ip) => ip.fmt(f),
            Leased::V6(prefix) => f.write_str(&lease_text(*prefix)),
        }
    }
}
