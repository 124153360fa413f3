//! The values that the guard compares: interfaces, addresses and hardware addresses.

use std::fmt;
use std::net::Ipv4Addr;
use std::str::FromStr;
use thiserror::Error;

/// The length of an interface name with its final zero, in octets (IFNAMSIZ).
pub(crate) const INTERFACE_NAME_LEN: usize = 16;

/// The name of a network interface: 1 to 15 octets.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct InterfaceName([u8; INTERFACE_NAME_LEN]);

/// The kernel has no interface with such a name.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("`{0}` is not a valid interface name: use 1 to 15 characters without `/`, `:` or spaces")]
pub struct InvalidInterfaceName(String);

impl InterfaceName {
    /// A name that no interface has, and that sorts before all others.
    pub(crate) const FIRST: InterfaceName = InterfaceName([0; INTERFACE_NAME_LEN]);
    /// A name that is not empty, but that no interface can have.
    pub(crate) const IMPOSSIBLE: InterfaceName = InterfaceName(*b"leasehold/probe\0");

    /// Returns the name, which may have octets that are not UTF-8, without its end.
    pub fn as_bytes(&self) -> &[u8] {
        let len = self.0.iter().position(|octet| *octet == 0).unwrap_or(self.0.len());
        &self.0[..len]
    }

    /// Returns the name with zeros up to 16 octets, as nftables compares it.
    pub(crate) fn padded(&self) -> [u8; INTERFACE_NAME_LEN] {
        self.0
    }

    /// Reads a name that ends with a zero or with the octets.
    pub(crate) fn from_kernel(octets: &[u8]) -> Option<InterfaceName> {
        let octets = octets.split(|octet| *octet == 0).next()?;
        let is_refused = |octet: &u8| b"/:".contains(octet) || octet.is_ascii_whitespace();
        if octets.is_empty() || octets.len() >= INTERFACE_NAME_LEN || octets.iter().any(is_refused)
        {
            return None;
        }
        let mut name = [0; INTERFACE_NAME_LEN];
        name[..octets.len()].copy_from_slice(octets);
        Some(InterfaceName(name))
    }
}

impl FromStr for InterfaceName {
    type Err = InvalidInterfaceName;

    fn from_str(text: &str) -> Result<InterfaceName, InvalidInterfaceName> {
        let name = InterfaceName::from_kernel(text.as_bytes());
        let name = name.filter(|name| name.as_bytes().len() == text.len());
        name.ok_or_else(|| InvalidInterfaceName(text.to_owned()))
    }
}

impl fmt::Display for InterfaceName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        String::from_utf8_lossy(self.as_bytes()).fmt(formatter)
    }
}

impl fmt::Debug for InterfaceName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&String::from_utf8_lossy(self.as_bytes()), formatter)
    }
}

/// An address of a host behind an interface, with the host's hardware address.
// The order of the fields makes entries of one address neighbours when they are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PacketSource<A = Ipv4Addr> {
    /// The IPv4 address, or the IPv6 prefix.
    pub address: A,
    /// The interface of this machine at which the packets arrive.
    pub interface: InterfaceName,
    /// The Ethernet address.
    pub hardware: [u8; 6],
}

/// A change of the permitted sources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceChange<A = Ipv4Addr> {
    /// The source is permitted from now on.
    Add(PacketSource<A>),
    /// The source is no longer permitted.
    Remove(PacketSource<A>),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_that_the_kernel_has_are_accepted_and_no_others() {
        let check = |text: &str, expected: bool| {
            let name = text.parse::<InterfaceName>();
            assert_eq!(name.is_ok(), expected, "{text}");
            assert!(name.is_err() || name.is_ok_and(|name| name.to_string() == text));
        };
        check("a", true);
        check("eth0.100", true);
        check("fifteen_octets_", true);
        check("sixteen_octets__", false);
        check("", false);
        check("two words", false);
        check("a/b", false);
        check("eth0:1", false);
        check("a\0", false);
    }
}
