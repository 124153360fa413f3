//! IPv6 prefixes and ranges of IPv6 addresses.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::Ipv6Addr;
use std::str::FromStr;

/// An IPv6 prefix, or a single address as a /128; bits after `len` are zero. A prefix is ordered
/// directly before the longer prefixes inside it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "(Ipv6Addr, u8)")]
pub struct Prefix6 {
    /// First address.
    pub address: Ipv6Addr,
    /// Number of leading bits, 0 to 128.
    pub len: u8,
}

/// Another member may have written the prefix. With stray bits, one prefix would have two forms.
impl TryFrom<(Ipv6Addr, u8)> for Prefix6 {
    type Error = &'static str;

    fn try_from((address, len): (Ipv6Addr, u8)) -> Result<Prefix6, &'static str> {
        match Prefix6::new(address, len) {
            prefix if prefix.len != len => Err("the prefix length must not exceed 128"),
            prefix if prefix.address != address => Err("the prefix has host bits set"),
            prefix => Ok(prefix),
        }
    }
}

/// The bits of an address that follow a prefix of this length.
fn bits_after(len: u8) -> u128 {
    u128::MAX.checked_shr(len.into()).unwrap_or(0)
}

impl Prefix6 {
    /// The prefix of this length that contains the address. A length above 128 counts as 128.
    pub fn new(address: Ipv6Addr, len: u8) -> Prefix6 {
        Prefix6 { address: (u128::from(address) & !bits_after(len)).into(), len: len.min(128) }
    }

    /// A single address.
    pub const fn single(address: Ipv6Addr) -> Prefix6 {
        Prefix6 { address, len: 128 }
    }

    /// True if it is a single address.
    pub fn is_address(&self) -> bool {
        self.len == 128
    }

    /// True if no client may have this address, because of its interface identifier (RFC 5453).
    // [V-09] Subnet-Router anycast, the block of IANA, and subnet anycast.
    pub fn has_reserved_interface_id(&self) -> bool {
        matches!(
            self.address.segments()[4..],
            [0, 0, 0, 0]
                | [0x200, 0x5eff, 0xfe00..=0xfeff, _]
                | [0xfdff, 0xffff, 0xffff, 0xff80..=0xffff]
        )
    }

    /// Last address.
    pub fn last(&self) -> Ipv6Addr {
        (u128::from(self.address) | bits_after(self.len)).into()
    }

    /// All addresses of the prefix.
    pub fn range(&self) -> Range6 {
        Range6 { first: self.address, last: self.last() }
    }

    /// True if the prefix contains the address.
    pub fn contains(&self, address: Ipv6Addr) -> bool {
        self.range().contains(address)
    }

    /// True if the prefix contains all addresses of `other`.
    pub fn covers(&self, other: &Prefix6) -> bool {
        self.len <= other.len && self.contains(other.address)
    }

    /// True if both have an address in common.
    pub fn overlaps(&self, other: &Prefix6) -> bool {
        self.covers(other) || other.covers(self)
    }
}

impl fmt::Display for Prefix6 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address, self.len)
    }
}

/// Reads `2001:db8::/48`, or an address as a /128.
impl FromStr for Prefix6 {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Prefix6, &'static str> {
        let (address, len) = text.split_once('/').unwrap_or((text, "128"));
        match (address.parse(), len.parse()) {
            (Ok(address), Ok(len)) => Prefix6::try_from((address, len)),
            _ => Err("expected an IPv6 address, or a prefix such as 2001:db8::/48"),
        }
    }
}

/// An inclusive range of IPv6 addresses; `first <= last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "(Ipv6Addr, Ipv6Addr)")]
pub struct Range6 {
    /// First address.
    pub first: Ipv6Addr,
    /// Last address.
    pub last: Ipv6Addr,
}

impl TryFrom<(Ipv6Addr, Ipv6Addr)> for Range6 {
    type Error = &'static str;

    fn try_from((first, last): (Ipv6Addr, Ipv6Addr)) -> Result<Range6, &'static str> {
        if first <= last {
            Ok(Range6 { first, last })
        } else {
            Err("the range ends before it starts")
        }
    }
}

impl Range6 {
    /// True if the range contains the address.
    pub fn contains(&self, address: Ipv6Addr) -> bool {
        self.first <= address && address <= self.last
    }

    /// True if the range contains all addresses of `other`.
    pub fn covers(&self, other: &Range6) -> bool {
        self.first <= other.first && other.last <= self.last
    }

    /// The number of addresses; one too few for all of IPv6.
    pub fn size(&self) -> u128 {
        (u128::from(self.last) - u128::from(self.first)).saturating_add(1)
    }

    /// The part that both have, if any.
    pub fn intersection(&self, other: &Range6) -> Option<Range6> {
        Range6::try_from((self.first.max(other.first), self.last.min(other.last))).ok()
    }

    /// The parts that lie in none of `cuts`, which must ascend.
    pub fn without(&self, cuts: impl IntoIterator<Item = Range6>) -> Vec<Range6> {
        let (mut left, mut first) = (Vec::new(), self.first);
        for cut in cuts.into_iter().filter_map(|cut| cut.intersection(self)) {
            if first < cut.first {
                left.push(Range6 { first, last: (cut.first.to_bits() - 1).into() });
            }
            if cut.last == self.last {
                return left;
            }
            first = first.max((cut.last.to_bits() + 1).into());
        }
        left.push(Range6 { first, last: self.last });
        left
    }

    /// The longest prefix that contains the range.
    pub fn enclosing_prefix(&self) -> Prefix6 {
        let common_bits = (u128::from(self.first) ^ u128::from(self.last)).leading_zeros();
        Prefix6::new(self.first, u8::try_from(common_bits).unwrap_or(128))
    }
}

/// Prints a range that is a whole prefix as that prefix, and any other as `first-last`.
impl fmt::Display for Range6 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.enclosing_prefix() {
            prefix if prefix.range() == *self => prefix.fmt(f),
            _ => write!(f, "{}-{}", self.first, self.last),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn prefix(text: &str) -> Prefix6 {
        text.parse().unwrap()
    }

    #[test]
    fn a_prefix_has_one_form() {
        assert_eq!(prefix("2001:DB8:0::/48").to_string(), "2001:db8::/48");
        assert_eq!(prefix("2001:db8::7").to_string(), "2001:db8::7/128");
        assert_eq!(
            Prefix6::new(prefix("2001:db8:0:1ff::7").address, 56),
            prefix("2001:db8:0:100::/56")
        );
        for text in ["2001:db8::1/64", "::/129", "::/", "10.0.0.0/8", ""] {
            assert!(text.parse::<Prefix6>().is_err(), "{text}");
        }
    }

    #[test]
    fn prefixes_overlap_only_if_one_covers_the_other() {
        let (outer, inner) = (prefix("2001:db8::/56"), prefix("2001:db8:0:f0::/60"));
        assert!(outer.covers(&inner) && !inner.covers(&outer) && inner.overlaps(&outer));
        assert!(!outer.overlaps(&prefix("2001:db8:0:100::/60")));
        assert!(prefix("::/0").covers(&outer));
        assert_eq!(outer.range().intersection(&inner.range()), Some(inner.range()));
    }

    #[test]
    fn ranges_have_sizes_and_names() {
        let range =
            Range6 { first: prefix("2001:db8::1").address, last: prefix("2001:db8::ff").address };
        assert_eq!((range.size(), range.to_string().as_str()), (255, "2001:db8::1-2001:db8::ff"));
        assert_eq!(range.enclosing_prefix().range().to_string(), "2001:db8::/120");
        assert_eq!(prefix("::/0").range().size(), u128::MAX);
    }
}
