//! Addresses of several VPNs.
//!
//! The same address may be leased in several VPNs at once (RFC 6607 section 7), so an address alone
//! does not identify a promise. A [`LeaseKey`] does: it has the number of the VPN and the
//! address, and is ordered by both. A relay agent names the VPN of its clients.
//!
//! The global VPN has the number 0, and most sites have no other VPN. The number of another VPN is
//! a hash of its identifier. So it is the same on every member and in every revision of the
//! configuration, and no table of numbers is needed. But two identifiers may have the same number:
//!
//! - With 32 bits this is rare, and a configuration with two such VPNs is refused ([`Vpn::number`]
//!   is compared there).
//! - A new VPN may also have the number of an earlier one, and then gets its bindings. Their
//!   clients keep the addresses until the promises are over, as after every removal of a pool.

use crate::types::stable_hash::stable_hash;
use crate::{AddressRange, Octets};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::cmp::Ordering;
use std::fmt;
use std::net::Ipv4Addr;

/// The number of a VPN.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct VpnNumber(pub u32);

impl VpnNumber {
    /// The global VPN: addresses that are in no other VPN (RFC 6607 section 3.5, type 255).
    pub const GLOBAL: VpnNumber = VpnNumber(0);

    /// The number for this value of option 221.
    pub(crate) fn of(identifier: &[u8]) -> VpnNumber {
        // The number 0 is the global VPN's.
        VpnNumber(stable_hash(identifier).max(1))
    }
}

/// A VPN: its identifier, and the number that follows from it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Vpn {
    identifier: Option<Octets>,
    number: VpnNumber,
}

impl Vpn {
    /// The global VPN.
    pub const GLOBAL: Vpn = Vpn { identifier: None, number: VpnNumber::GLOBAL };

    /// The VPN that this value of option 221 names. The value has a type of 0 or 1 and the
    /// information (RFC 6607 section 3.5).
    pub fn named(identifier: Octets) -> Vpn {
        Vpn { number: VpnNumber::of(&identifier), identifier: Some(identifier) }
    }

    /// The value of option 221 that names this VPN. None for the global VPN.
    pub fn identifier(&self) -> Option<&[u8]> {
        self.identifier.as_deref()
    }

    /// The number of this VPN.
    pub fn number(&self) -> VpnNumber {
        self.number
    }
}

/// Only the identifier is stored, because the number follows from it.
impl Serialize for Vpn {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.identifier.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Vpn {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let identifier = Option::<Octets>::deserialize(deserializer)?;
        Ok(identifier.map_or_else(Vpn::default, Vpn::named))
    }
}

/// The 64 bits that identify a promise. For IPv4 they are an address and its VPN. For IPv6 they are
/// the number of a space and a number within it, and the binding has the real prefix.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename = "VpnAddress")]
pub struct LeaseKey {
    /// The number of its VPN, or of its IPv6 space.
    pub vpn: VpnNumber,
    /// The IPv4 address. For IPv6, use [`LeaseKey::number`].
    pub ip: Ipv4Addr,
}

/// A key in code that serves IPv4 only.
pub type VpnAddress = LeaseKey;
/// A range of keys in code that serves IPv4 only.
pub type VpnRange = KeyRange;

impl LeaseKey {
    /// The lowest address of all, in the order of the ledger.
    pub const FIRST: LeaseKey = LeaseKey { vpn: VpnNumber::GLOBAL, ip: Ipv4Addr::UNSPECIFIED };
    /// The highest address of all, in the order of the ledger.
    pub const LAST: LeaseKey = LeaseKey { vpn: VpnNumber(u32::MAX), ip: Ipv4Addr::BROADCAST };

    /// The key with this number in an IPv6 space.
    pub const fn new(space: VpnNumber, number: u32) -> LeaseKey {
        LeaseKey { vpn: space, ip: Ipv4Addr::from_bits(number) }
    }

    /// The lower 32 bits.
    pub const fn number(self) -> u32 {
        self.ip.to_bits()
    }

    /// An address of the global VPN.
    pub const fn global(ip: Ipv4Addr) -> LeaseKey {
        LeaseKey { vpn: VpnNumber::GLOBAL, ip }
    }

    /// The number of the VPN in the upper 32 bits and the address in the lower ones. The results
    /// have the same order as the addresses.
    pub fn to_bits(self) -> u64 {
        u64::from(self.vpn.0) << 32 | u64::from(self.ip.to_bits())
    }

    /// The inverse of [`LeaseKey::to_bits`].
    pub fn from_bits(bits: u64) -> LeaseKey {
        // The casts cut on purpose: each takes one half of the bits.
        LeaseKey { vpn: VpnNumber((bits >> 32) as u32), ip: Ipv4Addr::from_bits(bits as u32) }
    }
}

/// Orders by VPN and address, with one comparison of two numbers. Every ordered set of the ledger
/// needs this, and a derived order would compare octet by octet.
impl Ord for LeaseKey {
    fn cmp(&self, other: &LeaseKey) -> Ordering {
        self.to_bits().cmp(&other.to_bits())
    }
}

impl PartialOrd for LeaseKey {
    fn partial_cmp(&self, other: &LeaseKey) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Prints the address. Outside the global VPN, `%` and the VPN's number in hexadecimal follow.
impl fmt::Display for LeaseKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.ip, f)?;
        match self.vpn {
            VpnNumber::GLOBAL => Ok(()),
            VpnNumber(number) => write!(f, "%{number:08x}"),
        }
    }
}

impl fmt::Debug for LeaseKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// An inclusive range of keys of one VPN or one IPv6 space; `first <= last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "(VpnNumber, AddressRange)")]
pub struct KeyRange {
    /// The number of its VPN.
    pub vpn: VpnNumber,
    /// First address.
    pub first: Ipv4Addr,
    /// Last address.
    pub last: Ipv4Addr,
}

/// Another member may have written the range. [`AddressRange`] checks its ends.
impl From<(VpnNumber, AddressRange)> for KeyRange {
    fn from((vpn, range): (VpnNumber, AddressRange)) -> KeyRange {
        range.within(vpn)
    }
}

impl KeyRange {
    /// The keys with these numbers in an IPv6 space.
    pub fn new(space: VpnNumber, first: u32, last: u32) -> KeyRange {
        KeyRange { vpn: space, first: first.into(), last: last.into() }
    }

    /// The range of a single address.
    pub fn one(address: LeaseKey) -> KeyRange {
        KeyRange { vpn: address.vpn, first: address.ip, last: address.ip }
    }

    /// A range of the global VPN.
    pub fn global(range: AddressRange) -> KeyRange {
        range.within(VpnNumber::GLOBAL)
    }

    /// The same range without its VPN.
    pub fn addresses(&self) -> AddressRange {
        AddressRange { first: self.first, last: self.last }
    }

    /// This address in the range's VPN.
    pub fn at(&self, ip: Ipv4Addr) -> LeaseKey {
        LeaseKey { vpn: self.vpn, ip }
    }

    /// The range of other addresses in the same VPN, both ends included; `first <= last`.
    pub fn part(&self, first: Ipv4Addr, last: Ipv4Addr) -> KeyRange {
        KeyRange { vpn: self.vpn, first, last }
    }

    /// The lowest of its addresses.
    pub fn first_address(&self) -> LeaseKey {
        self.at(self.first)
    }

    /// The highest of its addresses.
    pub fn last_address(&self) -> LeaseKey {
        self.at(self.last)
    }

    /// True if the range contains the address.
    pub fn contains(&self, address: LeaseKey) -> bool {
        self.vpn == address.vpn && self.addresses().contains(address.ip)
    }

    /// The number of addresses.
    pub fn size(&self) -> u64 {
        self.addresses().size()
    }

    /// The keys of all these ranges, as ranges that ascend and do not touch.
    pub fn union(mut ranges: Vec<KeyRange>) -> Vec<KeyRange> {
        // Unlike `sort_unstable`, this is fast for ranges that are nearly in order.
        ranges.sort();
        ranges.dedup_by(|next, kept| {
            let touches = next.vpn == kept.vpn
                && next.first.to_bits().saturating_sub(1) <= kept.last.to_bits();
            if touches {
                kept.last = kept.last.max(next.last);
            }
            touches
        });
        ranges
    }

    /// The parts that are left without `holes`, which must ascend and lie inside the range.
    pub fn without(self, holes: impl IntoIterator<Item = KeyRange>) -> Vec<KeyRange> {
        let (mut parts, mut next) = (Vec::new(), Some(self.first.to_bits()));
        for hole in holes {
            let first = next.filter(|first| *first < hole.first.to_bits());
            parts.extend(
                first.map(|first| KeyRange::new(self.vpn, first, hole.first.to_bits() - 1)),
            );
            next = hole.last.to_bits().checked_add(1);
        }
        let first = next.map(Ipv4Addr::from_bits).filter(|first| *first <= self.last);
        parts.extend(first.map(|first| self.part(first, self.last)));
        parts
    }

    /// The part that both have, if any.
    pub fn intersection(&self, other: &KeyRange) -> Option<KeyRange> {
        let same = (self.vpn == other.vpn).then(|| other.addresses())?;
        self.addresses().intersection(&same).map(|common| common.within(self.vpn))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_follow_from_identifiers_and_none_is_the_global_one() {
        let check = |identifier: &[u8], number: u32| {
            assert_eq!(Vpn::named(identifier.into()).number(), VpnNumber(number));
        };
        check(b"a", 0xe40c_292c);
        check(b"foobar", 0xbf9c_f968);
        check(b"\0red", 0x94c1_7bd6);
        assert_eq!(Vpn::default().number(), VpnNumber::GLOBAL);
        // The hash of this identifier is 0.
        check(&[0xcc, 0x24, 0x31, 0xc4], 1);
    }

    #[test]
    fn addresses_are_ordered_by_vpn_and_tell_theirs() {
        let red = Vpn::named(b"\0red"[..].into()).number();
        let low = LeaseKey { vpn: red, ip: Ipv4Addr::new(10, 0, 0, 1) };
        let global = LeaseKey::global(Ipv4Addr::new(192, 0, 2, 1));
        assert!(LeaseKey::FIRST < global && global < low && low < LeaseKey::LAST);
        assert_eq!((global.to_string(), low.ip), ("192.0.2.1".to_owned(), [10, 0, 0, 1].into()));
        assert_eq!(low.to_string(), format!("10.0.0.1%{:08x}", red.0));
        assert_eq!(low.to_bits(), 0x94c1_7bd6_0a00_0001);
        for address in [LeaseKey::FIRST, global, low, LeaseKey::LAST] {
            assert_eq!(LeaseKey::from_bits(address.to_bits()), address);
        }
        let range = KeyRange { vpn: red, first: low.ip, last: low.ip };
        assert!(range.contains(low) && !range.contains(LeaseKey::global(low.ip)));
        assert_eq!(range.intersection(&KeyRange::global(range.addresses())), None);
        assert_eq!(range.intersection(&range), Some(range));
    }
}
