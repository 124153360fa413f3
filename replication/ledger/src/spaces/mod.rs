//! Gives each IPv6 address and delegated prefix a [`LeaseKey`] (docs/develop/decisions/0025).
//!
//! A [`Space`] is a part of IPv6 with at most 2³² keys. Its number stands where an IPv4 key has the
//! number of its VPN. The lower 32 bits of a key are:
//!
//! - for a delegated prefix, the last 32 bits of the prefix;
//! - for an address, its last 32 bits plus a hash of its first 96 bits.
//!
//! One address always has one key. Two addresses of a /64 may have the same key, and then exclude
//! each other. All casts to `u32` in this file take the last 32 bits on purpose.

pub(crate) mod configured;
pub(crate) mod overlap;
pub(crate) mod salt;

use crate::{ClientKey, KeyRange, LeaseKey, Prefix6, Range6, Salt, VpnNumber};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv6Addr;

/// The length of a lease that is a single address.
const ADDRESS_LEN: u8 = 128;
/// The number of the first space. Later ones count down.
const FIRST_NUMBER: u32 = u32::MAX - 1;
/// The /96s of a pool that are tried for a key. Its first and its last one may lack the key, and
/// one between them may be reserved.
const BLOCKS_TRIED: u128 = 4;

/// The leases of one length within one prefix of a VPN.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "(VpnNumber, u8, Prefix6)")]
pub struct Space {
    /// The VPN.
    pub vpn: VpnNumber,
    /// The delegated length, or 128 for addresses.
    pub len: u8,
    /// The /64 of addresses, or the bits of delegated prefixes before their last 32.
    pub base: Prefix6,
}

/// Another member may have written the space.
impl TryFrom<(VpnNumber, u8, Prefix6)> for Space {
    type Error = &'static str;

    fn try_from((vpn, len, base): (VpnNumber, u8, Prefix6)) -> Result<Space, &'static str> {
        let space = Space::around(vpn, base.address, len);
        space
            .filter(|space| space.base == base)
            .ok_or("a stored IPv6 address range has inconsistent prefix lengths")
    }
}

impl Space {
    /// The space of the lease of this length at this address. None if no lease has such a length.
    pub(crate) fn around(vpn: VpnNumber, address: Ipv6Addr, len: u8) -> Option<Space> {
        let base_len = match len {
            ADDRESS_LEN => 64,
            16..=64 => len.saturating_sub(32),
            _ => return None,
        };
        Some(Space { vpn, len, base: Prefix6::new(address, base_len) })
    }

    /// True for a space of addresses, false for one of delegated prefixes.
    pub fn has_addresses(&self) -> bool {
        self.len == ADDRESS_LEN
    }

    /// The last 32 bits of the lease around this address.
    fn last_bits(&self, address: Ipv6Addr) -> u32 {
        (address.to_bits() >> (ADDRESS_LEN - self.len)) as u32
    }

    /// The delegated prefix with this number, or the /64 of addresses.
    fn extent(&self, number: u32) -> Prefix6 {
        if self.has_addresses() {
            return self.base;
        }
        let bits = self.base.address.to_bits() | u128::from(number) << (ADDRESS_LEN - self.len);
        Prefix6::new(bits.into(), self.len)
    }
}

/// All spaces of a cluster. A space never changes, and its number is never used again.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Spaces {
    salt: Salt,
    by_number: BTreeMap<VpnNumber, Space>,
    numbers: BTreeMap<Space, VpnNumber>,
    lengths: BTreeSet<u8>,
}

/// The indexes are not stored.
impl Serialize for Spaces {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.salt, &self.by_number).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Spaces {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Spaces, D::Error> {
        let (salt, by_number): (Salt, BTreeMap<_, _>) = Deserialize::deserialize(deserializer)?;
        let mut spaces = Spaces { salt, ..Spaces::default() };
        by_number.into_iter().for_each(|(number, space)| spaces.insert(number, space));
        Ok(spaces)
    }
}

impl Spaces {
    /// The space with this number.
    pub fn get(&self, number: VpnNumber) -> Option<Space> {
        self.by_number.get(&number).copied()
    }

    /// True if keys with this number are those of IPv6 leases.
    #[inline]
    pub fn is_ipv6(&self, number: VpnNumber) -> bool {
        number != VpnNumber::GLOBAL && self.by_number.contains_key(&number)
    }

    /// All spaces, in the order of their keys.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (VpnNumber, Space)> + '_ {
        self.by_number.iter().map(|(number, space)| (*number, *space))
    }

    /// True if the cluster never had an IPv6 pool or reservation.
    pub fn is_empty(&self) -> bool {
        self.by_number.is_empty()
    }

    /// The lengths that leases can have, the longest first.
    pub fn lengths(&self) -> impl Iterator<Item = u8> + '_ {
        self.lengths.iter().rev().copied()
    }

    /// The key of an address or a delegated prefix. None if it has no space.
    pub fn key_of(&self, vpn: VpnNumber, prefix: Prefix6) -> Option<LeaseKey> {
        let space = Space::around(vpn, prefix.address, prefix.len)?;
        let number = *self.numbers.get(&space)?;
        let offset = if space.has_addresses() { self.offset(block_of(prefix.address)) } else { 0 };
        Some(LeaseKey::new(number, space.last_bits(prefix.address).wrapping_add(offset)))
    }

    /// The leases that could contain this address, the longest first.
    pub fn keys_around(
        &self,
        vpn: VpnNumber,
        address: Ipv6Addr,
    ) -> impl Iterator<Item = (Prefix6, LeaseKey)> + '_ {
        let prefixes = self.lengths().map(move |len| Prefix6::new(address, len));
        prefixes.filter_map(move |prefix| Some((prefix, self.key_of(vpn, prefix)?)))
    }

    /// The delegated prefix with this key. None for the key of an address.
    pub fn prefix_of(&self, key: LeaseKey) -> Option<Prefix6> {
        Some(self.get(key.vpn).filter(|space| !space.has_addresses())?.extent(key.number()))
    }

    /// A lease of this pool that has this key. If several addresses have it, `draw` chooses one.
    pub fn prefix_in(&self, key: LeaseKey, pool: Range6, draw: u64) -> Option<Prefix6> {
        if let Some(prefix) = self.prefix_of(key) {
            return pool.covers(&prefix.range()).then_some(prefix);
        }
        let pool = pool.intersection(&self.get(key.vpn)?.base.range())?;
        let first = block_of(pool.first);
        let count = block_of(pool.last) - first + 1;
        (0..count.min(BLOCKS_TRIED))
            .map(|step| first + (u128::from(draw) + step) % count)
            // Addresses such as 2001:db8::1 are set by hand, so a large pool leaves them out.
            .filter(|block| count <= BLOCKS_TRIED || *block as u32 != 0)
            .map(|block| block << 32 | u128::from(key.number().wrapping_sub(self.offset(block))))
            .map(Ipv6Addr::from_bits)
            .find(|address| pool.contains(*address) && !has_reserved_identifier(*address))
            .map(Prefix6::single)
    }

    /// A number for [`Spaces::prefix_in`] that all members agree on and that nobody else can compute.
    pub fn draw(&self, client: &ClientKey) -> u64 {
        self.salt.hash(client.octets())
    }

    /// The keys of a pool whose leases have this length; ascending and disjoint.
    pub fn keys_of_pool(&self, vpn: VpnNumber, pool: Range6, len: u8) -> Vec<KeyRange> {
        let mut keys = Vec::new();
        for (all, part) in self.touched(vpn, pool, len) {
            let (first, last) = (block_of(part.first), block_of(part.last));
            if len != ADDRESS_LEN || last - first > 1 {
                keys.push(all);
                continue;
            }
            for block in first..=last {
                let key = |bits: u128| (bits as u32).wrapping_add(self.offset(block));
                let from = key(part.first.to_bits().max(block << 32));
                let to = key(part.last.to_bits().min(block << 32 | u128::from(u32::MAX)));
                let range = |from, to| KeyRange::new(all.vpn, from, to);
                match from <= to {
                    true => keys.push(range(from, to)),
                    false => keys.extend([range(0, to), range(from, u32::MAX)]),
                }
            }
        }
        KeyRange::union(keys)
    }

    /// The keys of other spaces whose leases may overlap those of this range. None for IPv4.
    pub fn overlapping(&self, range: KeyRange) -> impl Iterator<Item = KeyRange> + '_ {
        self.extent(range).into_iter().flat_map(move |(space, extent)| {
            let others = self.lengths().filter(move |len| *len != space.len);
            others.flat_map(move |len| self.touched(space.vpn, extent, len)).map(|(keys, _)| keys)
        })
    }

    /// The space of these keys, and all addresses that their leases may have.
    pub fn extent(&self, range: KeyRange) -> Option<(Space, Range6)> {
        let space = self.get(range.vpn)?;
        let [first, last] = [range.first, range.last].map(|end| space.extent(end.to_bits()));
        Some((space, Range6::try_from((first.address, last.last())).ok()?))
    }

    /// For each space of this length: the keys that may overlap `range`, and its part of `range`.
    fn touched(
        &self,
        vpn: VpnNumber,
        range: Range6,
        len: u8,
    ) -> impl Iterator<Item = (KeyRange, Range6)> + '_ {
        let ends = Space::around(vpn, range.first, len).zip(Space::around(vpn, range.last, len));
        let spaces = ends.into_iter().flat_map(|(first, last)| self.numbers.range(first..=last));
        spaces.filter_map(move |(space, number)| {
            let part = range.intersection(&space.base.range())?;
            let (first, last) = match space.has_addresses() {
                true => (0, u32::MAX),
                false => (space.last_bits(part.first), space.last_bits(part.last)),
            };
            Some((KeyRange::new(*number, first, last), part))
        })
    }

    /// The key of the first address of a /96.
    fn offset(&self, block: u128) -> u32 {
        self.salt.hash(&block.to_be_bytes()) as u32
    }

    /// True until the salt is set, or keys depend on it.
    pub fn needs_salt(&self) -> bool {
        self.salt == Salt::default() && self.is_empty()
    }

    /// Returns false if it is too late for that.
    pub(crate) fn set_salt(&mut self, salt: Salt) -> bool {
        let is_needed = self.needs_salt();
        if is_needed {
            self.salt = salt;
        }
        is_needed
    }

    pub(crate) fn salt(&self) -> Salt {
        self.salt
    }

    /// Returns the key of this lease, after giving its space a number that `is_vpn` does not know.
    /// None if no lease can have this length.
    pub(crate) fn add(
        &mut self,
        vpn: VpnNumber,
        prefix: Prefix6,
        is_vpn: impl Fn(VpnNumber) -> bool,
    ) -> Option<LeaseKey> {
        let space = Space::around(vpn, prefix.address, prefix.len)?;
        if !self.numbers.contains_key(&space) {
            let lowest = self.by_number.keys().next().map_or(FIRST_NUMBER + 1, |number| number.0);
            let number = (1..lowest).rev().map(VpnNumber).find(|number| !is_vpn(*number))?;
            self.insert(number, space);
        }
        self.key_of(vpn, prefix)
    }

    /// Deletes these spaces, except for the newest one, below which new spaces are numbered.
    pub(crate) fn delete(&mut self, numbers: &[VpnNumber]) {
        let newest = self.by_number.keys().next().copied();
        for number in numbers.iter().filter(|number| Some(**number) != newest) {
            if let Some(space) = self.by_number.remove(number) {
                self.numbers.remove(&space);
            }
        }
        self.lengths = self.by_number.values().map(|space| space.len).collect();
    }

    fn insert(&mut self, number: VpnNumber, space: Space) {
        self.by_number.insert(number, space);
        self.numbers.insert(space, number);
        self.lengths.insert(space.len);
    }
}

/// The first 96 bits of an address.
fn block_of(address: Ipv6Addr) -> u128 {
    address.to_bits() >> 32
}

/// True if the interface identifier is in the registry of RFC 5453.
pub fn has_reserved_identifier(address: Ipv6Addr) -> bool {
    matches!(
        address.to_bits() as u64,
        0 | 0x0200_5eff_fe00_0000..=0x0200_5eff_feff_ffff | 0xfdff_ffff_ffff_ff80..=0xfdff_ffff_ffff_ffff
    )
}

#[cfg(test)]
mod tests;
