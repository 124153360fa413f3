//! Merges IPv6 promises of members that had other spaces or other delegated lengths.
//!
//! Within one epoch AV-S3 rules that out. It happens when a lost member hands its promises over.

use super::{Arrived, Meeting, overtakes};
use crate::apply::Applying;
use crate::leases::binding::BindingEvent;
use crate::leases::held_since::Ending;
use crate::spaces::overlap::overlapping_bindings;
use crate::{Binding, JournalRecord, KeyRange, LeaseKey, LedgerTable, Refusal, Version, is_clear};

impl<T: LedgerTable> Applying<'_, T> {
    /// Returns the key of the record in this ledger. A missing space is added, so that the promise
    /// can be protected.
    // [AV-S1]
    pub(super) fn key_here(&mut self, record: &JournalRecord) -> Result<LeaseKey, Refusal> {
        let globals = self.table.globals_mut();
        let is_vpn = |number| globals.vpns.contains_key(&number);
        let key = match record.details.v6() {
            None => Some(record.address).filter(|key| !globals.spaces.is_ipv6(key.vpn)),
            // That version cannot store a space.
            Some(_) if globals.version == Version::FIRST && globals.spaces.is_empty() => None,
            Some(lease) => globals.spaces.add(lease.vpn(), lease.prefix, is_vpn),
        };
        key.ok_or(Refusal::WrongKey)
    }

    /// Returns the result for a record that cannot be merged because of keys of another length.
    // [AV-S4]
    pub(super) fn meeting_around(&self, arrived: &Arrived) -> Option<Meeting> {
        const DOUBTS_WALL_CLOCK_SINCE: Version = Version(8);
        let key = arrived.record.address;
        let one = KeyRange::one(key);
        let trusts_wall_clock = self.table.globals().version < DOUBTS_WALL_CLOCK_SINCE;
        if arrived.until <= self.now || arrived.is_over && trusts_wall_clock {
            return (!is_clear(self.table, one)).then_some(Meeting::Over);
        }
        // [AV-T2] Only the wall clock says that it is over. That counts only against another client.
        if arrived.is_over {
            return overlapping_bindings(&*self.table, one).next().map(|_| Meeting::Over);
        }
        self.standing_around(key).map(|_| Meeting::Foreign)
    }

    /// The binding that a conflict at this key is shown with.
    pub(super) fn rival(&self, key: LeaseKey) -> Option<&Binding> {
        self.standing_around(key).or_else(|| self.table.binding(key))
    }

    fn standing_around(&self, key: LeaseKey) -> Option<&Binding> {
        let mut others = overlapping_bindings(&*self.table, KeyRange::one(key));
        others.find(|other| !overtakes(self.table.globals(), other))
    }

    /// Takes all that overlaps a merged promise out of use: the outdated bindings that it replaces,
    /// and free keys, which their owners would give out without a search.
    // [AV-S4]
    pub(super) fn clear_around(&mut self, key: LeaseKey) {
        let (one, index, now) = (KeyRange::one(key), self.index, self.now);
        let outdated = overlapping_bindings(&*self.table, one).map(|binding| binding.address);
        for other in outdated.collect::<Vec<_>>() {
            // A refusal means that the promise has already ended.
            let _ = self.reset(other);
            if self.has_open_holding(other) {
                self.lease_ended(other);
                self.set_ending(other, Ending::Published);
            }
            self.table.amend(other, |binding| {
                binding.advance(BindingEvent::EndQuarantine, now);
                binding.advance(BindingEvent::Free, now);
                (binding.until, binding.changed_index) = (binding.until.min(now), index);
            });
        }
        let others: Vec<KeyRange> = self.table.globals().spaces.overlapping(one).collect();
        others.into_iter().for_each(|range| self.set_aside(range));
    }
}
