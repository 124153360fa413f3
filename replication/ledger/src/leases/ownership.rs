//! The ownership of free addresses: which server may give out which of them [AV-Q3, AV-Q5].
//!
//! Every server must be able to offer addresses without contact to the others, but no two servers
//! may offer the same address. So every address that is reserved or in a pool has an [`Ownership`].
//! An address that is taken out keeps its ownership until the servers have settled that.
//!
//! Free space moves in two steps: `Owned` → `Disowned` → (settled) → `Owned` by another server.
//! `replication/member` plans the share of each server. That plan may change without any effect on
//! safety.
//!
//! Ownership counts only while the address is free: a binding that is not `Free` takes precedence.
//! It is stored in ranges, so a pool of a million addresses takes only a few entries, but single
//! addresses can have different owners.

use crate::{KeyRange, LeaseKey, MemberId, VpnNumber};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// The owner of a free address, or the reason why it has none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ownership {
    /// Only this server may give out the address.
    Owned(MemberId),
    /// No server may give out the address until `last` has settled `index`. If `last` is none,
    /// every server must settle it.
    Disowned {
        /// The last owner. None if any server might have promised the address, as after the end of
        /// a reservation.
        last: Option<MemberId>,
        /// The log index of the entry that disowned the address.
        index: u64,
    },
    /// The address is reserved. Any server may give it to the client of the reservation, and to no
    /// other client.
    Reserved,
}

/// The ownership of all addresses that have one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnershipMap {
    /// The ranges by their first address, with their last address in the same VPN and their
    /// ownership. They are disjoint, and neighbours with equal ownership are joined.
    ranges: BTreeMap<LeaseKey, (Ipv4Addr, Ownership)>,
}

impl OwnershipMap {
    /// The ownership of an address. None if it is neither reserved nor in a pool.
    pub fn of(&self, address: LeaseKey) -> Option<Ownership> {
        let (range, ownership) = self.ranges.range(..=address).next_back().map(range_of)?;
        range.contains(address).then_some(ownership)
    }

    /// The parts of `range` that have an ownership, in order.
    pub fn within(&self, range: KeyRange) -> impl Iterator<Item = (KeyRange, Ownership)> + '_ {
        let first = range.first_address();
        let spanning = self.ranges.range(..=first).next_back().map(range_of);
        let spanning = spanning.filter(|(before, _)| before.contains(first));
        let start = spanning.map_or(first, |(before, _)| before.first_address());
        let near = self.ranges.range(start..=range.last_address()).map(range_of);
        near.map(move |(part, ownership)| {
            (range.part(part.first.max(range.first), part.last.min(range.last)), ownership)
        })
    }

    /// All ranges with their ownership, in order.
    pub fn iter(&self) -> impl Iterator<Item = (KeyRange, Ownership)> + '_ {
        self.ranges.iter().map(range_of)
    }

    /// Sets or removes the ownership of a range. Only `apply` does this in a ledger. An isolated
    /// member also removes ranges from its own copy.
    pub fn set(&mut self, range: KeyRange, ownership: Option<Ownership>) {
        let KeyRange { vpn, mut first, mut last } = range;
        self.cut_before(vpn, first);
        if let Some(after) = next(last) {
            self.cut_before(vpn, after);
        }
        let inside = self.ranges.range(range.first_address()..=range.last_address());
        let inside: Vec<LeaseKey> = inside.map(|(start, _)| *start).collect();
        for start in inside {
            self.ranges.remove(&start);
        }
        let Some(ownership) = ownership else { return };
        if let Some(before) = first.to_bits().checked_sub(1).map(Ipv4Addr::from)
            && let Some((left, same)) =
                self.ranges.range(..=range.at(before)).next_back().map(range_of)
            && left.last_address() == range.at(before)
            && same == ownership
        {
            first = left.first;
        }
        if let Some(after) = next(last).map(|after| range.at(after))
            && let Some((end, same)) = self.ranges.get(&after).copied()
            && same == ownership
        {
            self.ranges.remove(&after);
            last = end;
        }
        self.ranges.insert(range.at(first), (last, ownership));
    }

    /// Splits the range of this VPN that contains `ip`, so that one begins at `ip`.
    fn cut_before(&mut self, vpn: VpnNumber, ip: Ipv4Addr) {
        let at = LeaseKey { vpn, ip };
        let before = self.ranges.range(..at).next_back().map(range_of);
        if let Some((range, ownership)) = before.filter(|(range, _)| range.contains(at)) {
            // The range begins before `ip`, so `ip` is not 0.0.0.0.
            let end = Ipv4Addr::from(ip.to_bits() - 1);
            self.ranges.insert(range.first_address(), (end, ownership));
            self.ranges.insert(at, (range.last, ownership));
        }
    }
}

fn range_of(
    (first, (last, ownership)): (&LeaseKey, &(Ipv4Addr, Ownership)),
) -> (KeyRange, Ownership) {
    (KeyRange { vpn: first.vpn, first: first.ip, last: *last }, *ownership)
}

fn next(ip: Ipv4Addr) -> Option<Ipv4Addr> {
    ip.to_bits().checked_add(1).map(Ipv4Addr::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn range(vpn: VpnNumber, first: u32, last: u32) -> KeyRange {
        KeyRange { vpn, first: first.into(), last: last.into() }
    }

    fn at(vpn: VpnNumber, ip: u32) -> LeaseKey {
        LeaseKey { vpn, ip: ip.into() }
    }

    const A: Option<Ownership> = Some(Ownership::Owned(MemberId(1)));
    const B: Option<Ownership> = Some(Ownership::Owned(MemberId(2)));

    #[test]
    fn ranges_split_and_join() {
        for vpn in [VpnNumber::GLOBAL, VpnNumber(7)] {
            let mut map = OwnershipMap::default();
            map.set(range(vpn, 10, 19), A);
            map.set(range(vpn, 20, 29), A);
            assert_eq!(map.iter().count(), 1);
            map.set(range(vpn, 15, 15), B);
            assert_eq!(map.iter().count(), 3);
            assert_eq!(map.of(at(vpn, 14)), A);
            assert_eq!(map.of(at(vpn, 15)), B);
            assert_eq!(map.of(at(vpn, 30)), None);
            map.set(range(vpn, 15, 15), A);
            assert_eq!(map.iter().count(), 1);
            map.set(range(vpn, 0, u32::MAX), None);
            assert_eq!(map, OwnershipMap::default());
        }
    }

    #[test]
    fn ranges_of_neighbouring_vpns_are_never_joined_or_cut_together() {
        let [below, middle, above] = [VpnNumber(6), VpnNumber(7), VpnNumber(8)];
        let all = |vpn| range(vpn, 0, u32::MAX);
        let mut map = OwnershipMap::default();
        for vpn in [middle, above, below] {
            map.set(all(vpn), A);
        }
        let expected = [below, middle, above].map(|vpn| (all(vpn), Ownership::Owned(MemberId(1))));
        assert!(map.iter().eq(expected), "{map:?}");
        assert!(map.within(all(middle)).eq(expected[1..2].iter().copied()));
        map.set(range(middle, 5, 5), None);
        assert_eq!(map.of(at(middle, 5)), None);
        assert_eq!((map.of(at(below, 5)), map.of(at(above, 5))), (A, A));
        map.set(all(middle), None);
        assert_eq!(map.within(all(middle)).count(), 0);
        assert_eq!(map.iter().count(), 2);
    }

    /// The number of addresses at each end of the address space that the tables contain.
    const END_LEN: u32 = 32;
    /// VPNs with consecutive numbers, so that the last address of one borders on the first of the
    /// next.
    const VPNS: [VpnNumber; 3] = [VpnNumber(0), VpnNumber(1), VpnNumber(2)];

    /// The address at a position of a table. The table has the lowest and the highest addresses.
    fn end_address(position: u32) -> u32 {
        if position < END_LEN { position } else { u32::MAX - (2 * END_LEN - 1 - position) }
    }

    proptest! {
        /// Compares the map with a plain table of addresses for each VPN.
        #[test]
        fn ranges_agree_with_a_plain_table(
            steps in prop::collection::vec((0usize..3, 0u32..64, 0u32..64, 0usize..4), 0..60),
            probe in (0usize..3, 0u32..64, 0u32..64),
        ) {
            let choices = [None, A, B, Some(Ownership::Reserved)];
            let mut tables = [[None; 2 * END_LEN as usize]; 3];
            let mut map = OwnershipMap::default();
            let between = |vpn: usize, one: u32, other: u32| {
                let (first, last) = (one.min(other), one.max(other));
                let range = range(VPNS[vpn], end_address(first), end_address(last));
                (range, first as usize..=last as usize)
            };
            for (vpn, one, other, choice) in steps {
                let (range, positions) = between(vpn, one, other);
                tables[vpn][positions].fill(choices[choice]);
                map.set(range, choices[choice]);
            }
            for (vpn, table) in VPNS.into_iter().zip(&tables) {
                for (position, expected) in (0..).zip(table) {
                    prop_assert_eq!(map.of(at(vpn, end_address(position))), *expected);
                }
            }
            let parts: Vec<_> = map.iter().collect();
            for pair in parts.windows(2) {
                let (left, right) = (pair[0].0, pair[1].0);
                let touching = left.vpn == right.vpn && next(left.last) == Some(right.first);
                prop_assert!(left.last_address() < right.first_address());
                prop_assert!(!(touching && pair[0].1 == pair[1].1), "not joined: {:?}", pair);
            }
            let (probed, positions) = between(probe.0, probe.1, probe.2);
            let mut seen = [None; 2 * END_LEN as usize];
            for (part, ownership) in map.within(probed) {
                prop_assert_eq!(part.intersection(&probed), Some(part), "not cut");
                for (position, seen) in (0..).zip(&mut seen) {
                    if part.contains(at(probed.vpn, end_address(position))) {
                        *seen = Some(ownership);
                    }
                }
            }
            for (position, seen) in seen.into_iter().enumerate() {
                let expected = tables[probe.0][position].filter(|_| positions.contains(&position));
                prop_assert_eq!(seen, expected);
            }
        }
    }
}
