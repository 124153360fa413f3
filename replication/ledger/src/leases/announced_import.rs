//! The first step of a lease import (AV-Q11).
//!
//! An import takes free addresses from their owners. An owner that is isolated does not learn of
//! that, and would give them to other clients. So the addresses are announced first, and imported
//! when every server has settled the announcement.
//!
//! Unlike `Disown`, an announcement leaves the owners as they are. With a quorum they go on giving
//! out these addresses, and the log decides who was first. Scattered leases would otherwise cut the
//! map of owners into a range for each.

use crate::{ImportedLease, KeyRange, LeaseKey, Timestamp, Version};

/// Addresses that no server gives to a new client without a quorum, because an import may take them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AnnouncedImport {
    /// The log index that every server must settle before the import.
    pub index: u64,
    /// The log time at which the announcement is dropped, if no import has followed.
    pub until: Timestamp,
    /// The addresses, as [`AnnouncedImport::ranges_of`] returns them.
    pub ranges: Vec<KeyRange>,
}

impl AnnouncedImport {
    /// The first version in which imports are announced.
    pub const SINCE: Version = Version(7);
    /// For how long an announcement stays. An importer must give up long before: the entry that
    /// drops the announcement may lie in the unconfirmed end of a survivor's log.
    pub const SECONDS: u32 = 60;
    /// The most announcements at one time. They are part of the globals, which must stay small.
    pub const COUNT_MAX: usize = 32;

    /// Returns the addresses of these leases as ranges that ascend and do not touch.
    pub fn ranges_of(leases: &[ImportedLease]) -> Vec<KeyRange> {
        let mut addresses: Vec<LeaseKey> = leases.iter().map(|it| it.bind.address).collect();
        addresses.sort_unstable();
        let touch = |one: &LeaseKey, next: &LeaseKey| {
            one.vpn == next.vpn && next.to_bits() - one.to_bits() <= 1
        };
        let range =
            |run: &[LeaseKey]| KeyRange { last: run[run.len() - 1].ip, ..KeyRange::one(run[0]) };
        addresses.chunk_by(touch).map(range).collect()
    }

    /// True if the address is announced.
    pub fn contains(&self, address: LeaseKey) -> bool {
        let position = self.ranges.partition_point(|range| range.last_address() < address);
        self.ranges.get(position).is_some_and(|range| range.contains(address))
    }
}
