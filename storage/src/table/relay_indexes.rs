//! Indexes of records by sub-options of option 82 or their DHCPv6 counterparts, and the counts of
//! each line.
//!
//! Limits need the number of addresses on a line with every message, and thousands of records may
//! share one line. So lines are counted, under a 64-bit hash of their VPN and their identifiers.
//! But most Remote-IDs have at most three records. These are not counted: the index finds them, and
//! the counts of their lines follow from their states.
//!
//! Two values may have the same hash, so readers of records must compare the values. Every process
//! uses its own random hash keys.

use super::counts_by_line::CountsByLine;
use super::places::{FEW, FewSlots};
use super::random_key::hash_octets;
use super::slab::Slab;
use super::slots_by_key::{Age, SlotsByKey};
use replication_ledger::{
    Binding, BindingState, Line, LineCounts, PathView, VpnNumber, relay_sub_option,
};
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;

/// Sub-options of option 82 by which bindings are found, with their codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IndexKey {
    /// Agent Circuit ID (RFC 3046 §3.1).
    CircuitId = 1,
    /// Agent Remote ID (RFC 3046 §3.2).
    RemoteId = 2,
    /// Subscriber-ID (RFC 3993).
    SubscriberId = 6,
    /// Relay-ID (RFC 6925). Its index is on disk, in the order that a bulk leasequery needs.
    RelayId = 12,
}

impl IndexKey {
    /// Returns the value of this sub-option in a binding.
    pub(crate) fn value_of(self, binding: &Binding) -> Option<&[u8]> {
        binding.relay_sub_option(self as u8)
    }
}

/// The indexes and the counts.
#[derive(Default)]
pub(super) struct RelayIndexes {
    by_circuit_id: SlotsByKey,
    by_remote_id: SlotsByKey,
    by_subscriber_id: SlotsByKey,
    on_lines: CountsByLine,
    hasher: RandomState,
}

/// The fields of a record on which the indexes and the counts depend. Most renewals change none.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct IndexedFields<'a> {
    pub(super) age: Age,
    pub(super) state: BindingState,
    pub(super) vpn: VpnNumber,
    /// The giaddr, or the link-address.
    pub(super) relay: IpAddr,
    /// Option 82, or the options of the relay path.
    pub(super) information: &'a [u8],
}

impl<'a> IndexedFields<'a> {
    pub(super) fn of(binding: &'a Binding) -> IndexedFields<'a> {
        let Binding { state, giaddr, address, .. } = *binding;
        let (relay, information) = match binding.ipv6() {
            None => (giaddr.into(), binding.details.relay_agent_information()),
            Some(lease) => {
                (lease.path().link_address().unwrap_or(lease.link()).into(), lease.path().options())
            }
        };
        IndexedFields { age: Age::of(binding), state, vpn: address.vpn, relay, information }
    }

    /// Returns fields that outlive a change of the record. `buffer` gets `information`.
    pub(super) fn copy_into(self, buffer: &mut Vec<u8>) -> IndexedFields<'_> {
        let IndexedFields { age, state, vpn, relay, information } = self;
        information.clone_into(buffer);
        IndexedFields { age, state, vpn, relay, information: buffer }
    }

    pub(super) fn value(self, key: IndexKey) -> Option<&'a [u8]> {
        match self.relay {
            IpAddr::V4(_) => relay_sub_option(self.information, key as u8),
            IpAddr::V6(_) => PathView::sub_option_in(self.information, key as u8),
        }
    }
}

impl RelayIndexes {
    /// Adds a record as it is now.
    pub(super) fn insert(&mut self, slot: u32, slab: &Slab) {
        let fields = IndexedFields::of(&slab.get(slot).binding);
        self.change(fields, 1, slab, |index, hash| index.insert(hash, slot, slab));
    }

    /// Removes a record that was added with these fields.
    pub(super) fn remove(&mut self, slot: u32, fields: IndexedFields<'_>, slab: &Slab) {
        self.change(fields, -1, slab, |index, hash| index.remove(hash, fields.age, slot));
    }

    /// Calls `change_index` for each sub-option of a record, and adds `change` to its counts.
    fn change(
        &mut self,
        fields: IndexedFields<'_>,
        change: i32,
        slab: &Slab,
        change_index: impl Fn(&mut SlotsByKey, u64) -> Option<FewSlots>,
    ) {
        let others_in =
            |index, key| Some(change_index(index, hash_octets(&self.hasher, fields.value(key)?)));
        others_in(&mut self.by_circuit_id, IndexKey::CircuitId);
        others_in(&mut self.by_subscriber_id, IndexKey::SubscriberId);
        match others_in(&mut self.by_remote_id, IndexKey::RemoteId).flatten() {
            Some(others) if others.slots().count() < FEW => {}
            // The others begin or cease to be counted.
            Some(others) => {
                self.count(fields, change);
                for other in others.slots() {
                    self.count(IndexedFields::of(&slab.get(other).binding), change);
                }
            }
            None => self.count(fields, change),
        }
    }

    /// Adds `change` to the lines of a record. See [`Binding::counted_lines`].
    fn count(&mut self, fields: IndexedFields<'_>, change: i32) {
        if !matches!(fields.state, BindingState::Active | BindingState::Declined) {
            return;
        }
        let [remote, circuit] = [IndexKey::RemoteId, IndexKey::CircuitId].map(|k| fields.value(k));
        let smallest = match fields.relay {
            IpAddr::V4(giaddr) => Line::new(giaddr, remote, circuit),
            IpAddr::V6(link) => Line::new6(link, remote, circuit),
        };
        for line in std::iter::once(smallest).chain(circuit.and(remote).map(Line::Remote)) {
            let line = self.hasher.hash_one((fields.vpn, line));
            self.on_lines.change(line, |counts| add(counts, fields.state, change));
        }
    }

    /// Adds all records to indexes that are empty.
    pub(super) fn load(&mut self, slab: &Slab) {
        let keys = [IndexKey::CircuitId, IndexKey::RemoteId, IndexKey::SubscriberId];
        let mut hashes = keys.map(|_| Vec::new());
        for (slot, record) in slab.all() {
            let fields = IndexedFields::of(&record.binding);
            for (key, hashes) in keys.into_iter().zip(&mut hashes) {
                hashes.extend(
                    fields.value(key).map(|value| (hash_octets(&self.hasher, value), slot)),
                );
            }
            if fields.value(IndexKey::RemoteId).is_none() {
                self.count(fields, 1);
            }
        }
        let [circuit_ids, remote_ids, subscriber_ids] = hashes;
        self.by_circuit_id.insert_all(circuit_ids, slab);
        self.by_remote_id.insert_all(remote_ids, slab);
        self.by_subscriber_id.insert_all(subscriber_ids, slab);
        for slot in self.by_remote_id.crowded_slots() {
            self.count(IndexedFields::of(&slab.get(slot).binding), 1);
        }
    }

    pub(super) fn counts_of_line(&self, vpn: VpnNumber, line: Line<'_>, slab: &Slab) -> LineCounts {
        let counted = || self.on_lines.get(self.hasher.hash_one((vpn, line)));
        let (Line::Remote(remote_id) | Line::CircuitOfRemote(remote_id, _)) = line else {
            return counted();
        };
        let Some(few) = self.by_remote_id.few(hash_octets(&self.hasher, remote_id)) else {
            return counted();
        };
        let mut counts = LineCounts::default();
        for binding in few.slots().map(|slot| &slab.get(slot).binding) {
            if binding.address.vpn == vpn && binding.counted_lines().any(|own| own == line) {
                add(&mut counts, binding.state, 1);
            }
        }
        counts
    }

    /// Returns the index by a sub-option, and the hash under which it has this value. Returns
    /// `None` for a Relay-ID.
    pub(super) fn index(&self, key: IndexKey, value: &[u8]) -> Option<(&SlotsByKey, u64)> {
        let index = match key {
            IndexKey::CircuitId => &self.by_circuit_id,
            IndexKey::RemoteId => &self.by_remote_id,
            IndexKey::SubscriberId => &self.by_subscriber_id,
            IndexKey::RelayId => return None,
        };
        Some((index, hash_octets(&self.hasher, value)))
    }
}

/// Adds `change` to the count of promises or to that of quarantines.
fn add(counts: &mut LineCounts, state: BindingState, change: i32) {
    let count = match state {
        BindingState::Active => &mut counts.active,
        _ => &mut counts.declined,
    };
    *count = count.saturating_add_signed(change);
}
