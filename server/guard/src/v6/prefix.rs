//! An IPv6 prefix, as the key of a route or of a permitted source.

use std::fmt;
use std::net::Ipv6Addr;
use std::str::FromStr;

/// A prefix, or an address as a prefix of 128 bits. It sorts before all prefixes inside it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ipv6Prefix {
    bits: u128,
    length: u8,
}

/// Returns the mask of a prefix of this length.
pub(super) fn mask(length: u8) -> u128 {
    !u128::MAX.checked_shr(length.into()).unwrap_or(0)
}

impl Ipv6Prefix {
    /// Returns the prefix around an address. A length above 128 counts as 128.
    pub fn new(address: Ipv6Addr, length: u8) -> Ipv6Prefix {
        Ipv6Prefix { bits: address.to_bits() & mask(length), length: length.min(128) }
    }

    /// Returns its first address.
    pub fn address(self) -> Ipv6Addr {
        self.bits.into()
    }

    /// Returns its length in bits.
    pub fn length(self) -> u8 {
        self.length
    }

    /// True if it is a single address.
    pub fn is_address(self) -> bool {
        self.length == 128
    }

    /// True if it has all addresses of the other one.
    pub fn covers(self, other: Ipv6Prefix) -> bool {
        self.length <= other.length && other.bits & mask(self.length) == self.bits
    }
}

impl From<Ipv6Addr> for Ipv6Prefix {
    fn from(address: Ipv6Addr) -> Ipv6Prefix {
        Ipv6Prefix::new(address, 128)
    }
}

impl FromStr for Ipv6Prefix {
    type Err = String;

    fn from_str(text: &str) -> Result<Ipv6Prefix, String> {
        let (address, length) = text.split_once('/').unwrap_or((text, "128"));
        let (Ok(address), Ok(length @ 0..=128)) = (address.parse(), length.parse()) else {
            return Err(format!(
                "`{text}` is not an IPv6 address or prefix; use a value such as \"2001:db8::/48\""
            ));
        };
        let prefix = Ipv6Prefix::new(address, length);
        match prefix.address() == address {
            true => Ok(prefix),
            false => Err(format!("`{text}` has host bits set; use \"{prefix}\"")),
        }
    }
}

impl fmt::Display for Ipv6Prefix {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.is_address() {
            true => self.address().fmt(formatter),
            false => formatter.pad(&format!("{}/{}", self.address(), self.length)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_covers_and_precedes_those_inside_it() {
        let texts = ["::/0", "2001:db8::/56", "2001:db8::/57", "2001:db8:0:7f::1"];
        let nested = texts.map(|text| text.parse::<Ipv6Prefix>().expect("a prefix"));
        assert_eq!(nested.map(|prefix| prefix.to_string()), texts);
        for pair in nested.windows(2) {
            assert!(pair[0] < pair[1] && pair[0].covers(pair[1]) && !pair[1].covers(pair[0]));
        }
        assert!(!nested[2].covers("2001:db8:0:80::".parse().expect("an address")));
        for wrong in ["::/129", "::1/64", "10.0.0.0/8", "::/"] {
            assert!(wrong.parse::<Ipv6Prefix>().is_err(), "{wrong}");
        }
    }
}
