//! The ledger in memory.
//!
//! A million bindings must be found by address, client or hardware address within a microsecond.
//! They are renewed tens of thousands of times a second and must fit in a few hundred megabytes.
//!
//! Records lie in a slab and never move. Pages of 1,024 addresses map each address to its slot. A
//! bitmap in each page marks taken addresses, so the search for a free one checks 64 at once.
//! Hash tables find slots by client, DUID and hardware address (see `slots_by_key`), and by option
//! 82 (see `relay_indexes`). `change_order` lists records by their newest change.
//! Promises that end are found by a timer wheel (see `wheel`). The table does not use the disk: it
//! only lists the records that the next image needs (see `unsaved_records`).
//!
//! Only `apply` writes, through [`LedgerTable`]. Every change of a record goes through
//! [`Table::change`].

use self::change_order::{ChangeOrder, change_key};
use self::pages::Pages;
use self::random_key::hash_octets;
pub use self::relay_indexes::IndexKey;
use self::relay_indexes::{IndexedFields, RelayIndexes};
use self::sharing::Attachments;
use self::slab::{Slab, Slot, TimerSet};
pub(crate) use self::slots_by_key::Place;
use self::slots_by_key::{Age, SlotsByKey};
pub(crate) use self::unsaved_records::Replaces;
use self::unsaved_records::UnsavedRecords;
use crate::ledger::key_search::SearchKey;
use replication_ledger::{
    Binding, BindingState, Checksum, ClassNumber, ClientKey, ConfigRevision, Event, Globals,
    HardwareAddress, Holding, Host, HostRevision, HostTable, KeyRange, LeaseKey, LedgerTable,
    LedgerView, Line, LineCounts, LogTime, MemberId, NameEntry, NameTable, Ownership, VpnNumber,
};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;

mod change_order;
mod counts_by_line;
mod loading;
mod number_map;
mod pages;
mod places;
mod random_key;
mod relay_indexes;
mod sharing;
mod slab;
mod slots_by_key;
#[cfg(test)]
mod tests6;
mod unsaved_records;
mod wheel;

/// Stands for "no slot" in pages, and for "not in the wheel" in slots.
const NONE: u32 = u32::MAX;

/// The ledger in memory, as members use it in production.
#[derive(Default)]
pub struct Table {
    globals: Globals,
    slab: Slab,
    pages: Pages,
    by_client: SlotsByKey,
    by_hardware: SlotsByKey,
    by_duid: SlotsByKey,
    attachments: Attachments,
    hasher: RandomState,
    wheel: BTreeMap<u32, Vec<u32>>,
    /// Active promises and quarantines that end within the present second or have ended.
    near_due: BTreeSet<LeaseKey>,
    /// Ended promises whose lease time runs out within the present second.
    near_over: BTreeSet<LeaseKey>,
    /// Ended promises whose lease time has run out, by the log index of their end.
    /// The first set has IPv4, which may be freed while IPv6 waits (AV-S8).
    ended: [BTreeSet<(u64, LeaseKey)>; 2],
    relay_indexes: RelayIndexes,
    by_change: ChangeOrder,
    /// Holds the option 82 of a record while the record changes.
    information_buffer: Vec<u8>,
    /// Number of active promises in each class.
    in_classes: BTreeMap<ClassNumber, u64>,
    active: ActiveCounts,
    names: NameTable,
    hosts: HostTable,
    unsaved: UnsavedRecords,
}

/// The number of active leases of each kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ActiveCounts {
    /// IPv4 addresses.
    pub ipv4: u64,
    /// IPv6 addresses.
    pub ipv6: u64,
    /// Delegated prefixes.
    pub prefixes: u64,
}

impl Table {
    /// Returns the number of active leases, without reading any record.
    pub fn active_counts(&self) -> ActiveCounts {
        self.active
    }

    /// Returns the number of records.
    pub fn bindings_len(&self) -> usize {
        self.slab.len()
    }

    fn slot(&self, slot: u32) -> &Slot {
        self.slab.get(slot)
    }

    fn slot_mut(&mut self, slot: u32) -> &mut Slot {
        self.slab.get_mut(slot)
    }

    fn slot_of(&self, address: LeaseKey) -> Option<u32> {
        self.pages.slot_of(address)
    }

    /// Returns a number that other tables do not have. A snapshot replaces the whole table.
    pub(crate) fn id(&self) -> u64 {
        self.hasher.hash_one(())
    }

    fn hash_client(&self, client: &ClientKey) -> u64 {
        hash_octets(&self.hasher, client.octets())
    }

    fn hash_hardware(&self, hardware: &HardwareAddress) -> u64 {
        self.hasher.hash_one((hardware.htype(), hardware.octets()))
    }

    /// Returns the hash and the age under which `by_duid` has a record.
    fn duid_entry(&self, binding: &Binding) -> Option<(u64, Age)> {
        Some((hash_octets(&self.hasher, binding.ipv6()?.duid()), Age::of(binding)))
    }

    /// Moves a record in `by_duid` from its former entry to its present one, and shares its client.
    fn index_duid(&mut self, slot: u32, former: Option<(u64, Age)>) {
        let present = self.duid_entry(&self.slot(slot).binding);
        if let Some((hash, age)) = former.filter(|_| present != former) {
            self.by_duid.remove(hash, age, slot);
        }
        let Some((hash, _)) = present else { return };
        if present != former {
            self.by_duid.insert(hash, slot, &self.slab);
        }
        self.share_device(slot, hash);
    }

    /// Returns the records with this key, beginning after this place in the index. A few others may
    /// be among them. Returns none for a Relay-ID, because only the disk has an index by it.
    pub(crate) fn bindings_of_key<'a>(
        &'a self,
        key: SearchKey<'_>,
        after: Option<Place>,
    ) -> impl Iterator<Item = (Place, &'a Binding)> + use<'a> {
        let found = match key {
            SearchKey::Hardware(hardware) => {
                Some((&self.by_hardware, self.hash_hardware(hardware)))
            }
            SearchKey::ClientIdentifier(identifier) => {
                let client = ClientKey::from_identifier(identifier);
                Some((&self.by_client, self.hash_client(&client)))
            }
            SearchKey::SubOption(key, value) => self.relay_indexes.index(key, value),
        };
        let places = found
            .into_iter()
            .flat_map(move |(index, hash)| index.find_after(hash, after, &self.slab));
        places.map(|place| (place, &self.slot(place.slot()).binding))
    }

    /// Loads a client's index entries into the processor's cache. The cache misses overlap here,
    /// while separate lookups or insertions would wait for one after the other.
    fn prefetch_indexes<const N: usize>(
        &self,
        client: &ClientKey,
        hardware: &HardwareAddress,
        sub_options: [(IndexKey, Option<&[u8]>); N],
    ) {
        // All hashes come first, so that the reads are close enough to each other to overlap.
        let by_sub_option = sub_options.map(|(key, value)| self.relay_indexes.index(key, value?));
        let (client, hardware) = (self.hash_client(client), self.hash_hardware(hardware));
        self.by_client.prefetch(client);
        self.by_hardware.prefetch(hardware);
        for (index, hash) in by_sub_option.into_iter().flatten() {
            index.prefetch(hash);
        }
    }

    /// Adds a slot to the sets of its client and its hardware address.
    fn index_client(&mut self, slot: u32) {
        let binding = &self.slot(slot).binding;
        let client = self.hash_client(&binding.client);
        let hardware = has_hardware(binding).then(|| self.hash_hardware(&binding.hardware));
        self.by_client.insert(client, slot, &self.slab);
        if let Some(hardware) = hardware {
            self.by_hardware.insert(hardware, slot, &self.slab);
        }
    }

    /// Removes a slot from the same sets. Its client must still be the one that was added.
    fn unindex_client(&mut self, slot: u32, age: Age) {
        let binding = &self.slot(slot).binding;
        let client = self.hash_client(&binding.client);
        let hardware = has_hardware(binding).then(|| self.hash_hardware(&binding.hardware));
        self.by_client.remove(client, age, slot);
        if let Some(hardware) = hardware {
            self.by_hardware.remove(hardware, age, slot);
        }
    }

    /// Changes a record, and updates all indexes except those by client and hardware address.
    fn change<R>(&mut self, slot: u32, change: impl FnOnce(&mut Binding) -> R) -> R {
        self.keep(slot);
        self.count_active(slot, -1);
        self.move_to_set(slot, TimerSet::None);
        let duid = self.duid_entry(&self.slot(slot).binding);
        let mut buffer = std::mem::take(&mut self.information_buffer);
        let binding = &mut self.slab.get_mut(slot).binding;
        let (key, fields) =
            (change_key(binding), IndexedFields::of(binding).copy_into(&mut buffer));
        let answer = change(binding);
        let binding = &self.slab.get(slot).binding;
        if key != change_key(binding) {
            self.by_change.remove(slot, key, &self.slab);
            self.by_change.insert(slot, &self.slab);
        }
        if fields != IndexedFields::of(binding) {
            self.relay_indexes.remove(slot, fields, &self.slab);
            self.relay_indexes.insert(slot, &self.slab);
            self.list_former_identifiers(slot, fields);
        }
        self.information_buffer = buffer;
        self.index_duid(slot, duid);
        self.register(slot);
        answer
    }

    /// Enters a new or changed record into its classes, the next image, its page and the timers.
    fn register(&mut self, slot: u32) {
        let now = self.globals.log_time.at;
        let binding = &self.slot(slot).binding;
        let (address, is_taken) = (binding.address, binding.state != BindingState::Free);
        self.count_active(slot, 1);
        self.list_changed(slot);
        self.pages.set_taken(address, is_taken);
        self.reschedule(slot, now);
    }

    /// Adds `change` to the counts of a record's kind and classes if it is an active lease. It is
    /// -1 before a change of the record and 1 after it.
    fn count_active(&mut self, slot: u32, change: i64) {
        let Table { slab, in_classes, active, .. } = self;
        let binding = &slab.get(slot).binding;
        if binding.state != BindingState::Active {
            return;
        }
        let of_kind = match binding.ipv6() {
            None => &mut active.ipv4,
            Some(lease) if lease.prefix.is_address() => &mut active.ipv6,
            Some(_) => &mut active.prefixes,
        };
        *of_kind = of_kind.saturating_add_signed(change);
        for class in binding.classes.numbers() {
            let count = in_classes.entry(*class).or_default();
            *count = count.saturating_add_signed(change);
            if *count == 0 {
                in_classes.remove(class);
            }
        }
    }

    fn owned<'a>(
        &'a self,
        owner: MemberId,
        range: KeyRange,
    ) -> impl Iterator<Item = KeyRange> + 'a {
        self.globals
            .ownership
            .within(range)
            .filter(move |(_, ownership)| *ownership == Ownership::Owned(owner))
            .map(|(part, _)| part)
    }
}

/// False for a DHCPv6 client whose hardware address is unknown. A million may share the empty one.
fn has_hardware(binding: &Binding) -> bool {
    binding.is_ipv4() || !binding.hardware.octets().is_empty()
}

impl LedgerView for Table {
    fn globals(&self) -> &Globals {
        &self.globals
    }

    fn binding(&self, address: LeaseKey) -> Option<&Binding> {
        Some(&self.slot(self.slot_of(address)?).binding)
    }

    fn bindings_of_client<'a>(
        &'a self,
        client: &'a ClientKey,
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        let slots = self.by_client.find(self.hash_client(client));
        slots.map(|slot| &self.slot(slot).binding).filter(move |b| b.client == *client)
    }

    fn bindings_of_hardware<'a>(
        &'a self,
        hardware: &'a HardwareAddress,
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        let slots = self.by_hardware.find(self.hash_hardware(hardware));
        slots.map(|slot| &self.slot(slot).binding).filter(move |b| b.hardware == *hardware)
    }

    fn bindings_of_remote_id<'a>(
        &'a self,
        remote_id: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        self.committed_with_sub_option(IndexKey::RemoteId as u8, remote_id)
    }

    fn committed_with_sub_option<'a>(
        &'a self,
        code: u8,
        value: &'a [u8],
    ) -> impl Iterator<Item = &'a Binding> + 'a {
        let keys = [IndexKey::CircuitId, IndexKey::RemoteId, IndexKey::SubscriberId];
        let key = keys.into_iter().find(|key| *key as u8 == code);
        let index = key.and_then(|key| self.relay_indexes.index(key, value));
        let slots = index.into_iter().flat_map(|(index, hash)| index.find(hash));
        slots
            .map(|slot| &self.slot(slot).binding)
            .filter(move |binding| binding.relay_sub_option(code) == Some(value))
    }

    fn bindings_of_duid<'a>(&'a self, duid: &'a [u8]) -> impl Iterator<Item = &'a Binding> + 'a {
        self.by_duid
            .find(hash_octets(&self.hasher, duid))
            .map(|slot| &self.slot(slot).binding)
            .filter(move |b| b.ipv6().is_some_and(|lease| *lease.duid() == *duid))
    }

    fn counts_of_line(&self, vpn: VpnNumber, line: Line<'_>) -> LineCounts {
        self.relay_indexes.counts_of_line(vpn, line, &self.slab)
    }

    fn prefetch(&self, client: &ClientKey, hardware: &HardwareAddress, remote: Option<&[u8]>) {
        self.prefetch_indexes(client, hardware, [(IndexKey::RemoteId, remote)]);
    }

    fn bindings_changed_after(
        &self,
        after: (u64, LeaseKey),
    ) -> impl Iterator<Item = &Binding> + '_ {
        self.by_change.after(after, &self.slab).map(|slot| &self.slot(slot).binding)
    }

    fn bindings_from(&self, first: LeaseKey) -> impl Iterator<Item = &Binding> + '_ {
        self.pages.slots_from(first).map(|slot| &self.slot(slot).binding)
    }

    fn held_in_class(&self, class: ClassNumber) -> u64 {
        self.in_classes.get(&class).copied().unwrap_or(0)
    }

    fn next_free(&self, owner: MemberId, range: KeyRange) -> Option<LeaseKey> {
        self.owned(owner, range).find_map(|part| self.pages.first_untaken(part))
    }

    fn free_count(&self, owner: MemberId, range: KeyRange) -> u64 {
        self.owned(owner, range).map(|part| self.unassigned_count(part)).sum()
    }

    fn unassigned_count(&self, range: KeyRange) -> u64 {
        range.size() - self.pages.taken_count(range)
    }

    fn due(&self, limit: usize) -> Vec<LeaseKey> {
        let now = self.globals.log_time.at;
        let is_due = |address: &LeaseKey| {
            self.binding(*address).is_some_and(|b| {
                matches!(b.state, BindingState::Active | BindingState::Declined) && b.until <= now
            })
        };
        self.near_due.iter().copied().filter(is_due).take(limit).collect()
    }

    fn ended(&self, limit: usize) -> Vec<LeaseKey> {
        let mut oldest: Vec<_> = self.ended.iter().flat_map(|set| set.iter().take(limit)).collect();
        oldest.sort();
        oldest.into_iter().take(limit).map(|(_, address)| *address).collect()
    }

    fn ended_ipv4(&self, limit: usize) -> Vec<LeaseKey> {
        self.ended[0].iter().take(limit).map(|(_, address)| *address).collect()
    }

    fn names(&self) -> &NameTable {
        &self.names
    }

    fn hosts(&self) -> &HostTable {
        &self.hosts
    }
}

impl LedgerTable for Table {
    fn globals_mut(&mut self) -> &mut Globals {
        self.unsaved.globals_changed();
        &mut self.globals
    }

    fn put(&mut self, binding: Binding) {
        if let Some(slot) = self.slot_of(binding.address) {
            self.unindex_client(slot, self.slab.age(slot));
            self.change(slot, |record| *record = binding);
            self.index_client(slot);
        } else {
            let line = [IndexKey::CircuitId, IndexKey::RemoteId];
            let line = line.map(|key| (key, key.value_of(&binding)));
            self.prefetch_indexes(&binding.client, &binding.hardware, line);
            let slot = self.new_slot(binding);
            self.index_duid(slot, None);
            self.index_client(slot);
            self.relay_indexes.insert(slot, &self.slab);
            self.by_change.insert(slot, &self.slab);
            self.register(slot);
        }
    }

    fn amend<R>(&mut self, address: LeaseKey, change: impl FnOnce(&mut Binding) -> R) -> Option<R> {
        let slot = self.slot_of(address)?;
        let age = self.slab.age(slot);
        let answer = self.change(slot, change);
        if age != self.slab.age(slot) {
            self.unindex_client(slot, age);
            self.index_client(slot);
        }
        Some(answer)
    }

    fn set_names(&mut self, address: LeaseKey, entry: Option<NameEntry>) {
        self.unsaved.names_changed(address);
        self.names.set(address, entry);
    }

    fn record_event(&mut self, event: Event) {
        self.unsaved.event_happened(&self.globals, event);
    }

    fn record_holding(&mut self, holding: Holding) {
        self.unsaved.holding_added(holding);
    }

    fn set_checksum(&mut self, checksum: Checksum) {
        self.unsaved.checksum_changed();
        self.globals.set_checksum(checksum);
    }

    fn set_host(&mut self, name: &str, host: Option<Arc<Host>>) {
        self.unsaved.host_changed(name);
        self.hosts.set(name, host);
    }

    fn keep_host_revision(&mut self, revision: HostRevision) {
        self.unsaved.host_revision_added(revision);
    }

    fn keep_revision(&mut self, revision: ConfigRevision) {
        self.unsaved.revision_added(revision);
    }

    fn advance(&mut self, index: u64, log_time: LogTime) {
        self.globals.applied_index = index;
        self.globals.log_time = log_time;
        self.turn_wheel();
    }
}

impl Table {
    fn new_slot(&mut self, binding: Binding) -> u32 {
        let (key, is_ipv6) = (binding.address, !binding.is_ipv4());
        let slot = self.slab.push(binding);
        self.pages.insert(key, slot, is_ipv6);
        slot
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use replication_ledger::VpnNumber;
    use replication_ledger::view::contract;
    use std::net::Ipv4Addr;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(8))]
        #[test]
        fn the_fast_table_answers_as_the_plain_one(seed in any::<u64>()) {
            contract::check(Table::default(), seed);
        }
    }

    #[test]
    fn a_pool_is_searched_by_pages_and_words() {
        let mut table = Table::default();
        let owner = MemberId(1);
        let first = u32::from(Ipv4Addr::new(10, 0, 0, 0)) + 100;
        let pool_of = |vpn: u32| KeyRange {
            vpn: VpnNumber(vpn),
            first: first.into(),
            last: (first + 5000).into(),
        };
        let (pool, twin) = (pool_of(7), pool_of(8));
        let at = |offset: u32| pool.at((first + offset).into());
        let mut held = contract::sample();
        held.state = BindingState::Active;
        // The test writes bindings without `apply`, and no address has an owner.
        for offset in 0..4000 {
            held.address = at(offset);
            table.put(held.clone());
        }
        assert_eq!(table.pages.taken_count(pool), 4000);
        assert_eq!(table.pages.first_untaken(pool), Some(at(4000)));
        table.amend(at(70), |binding| binding.state = BindingState::Free);
        assert_eq!(table.pages.first_untaken(pool), Some(at(70)));
        assert_eq!(table.next_free(owner, pool), None);
        assert_eq!(
            (table.pages.taken_count(twin), table.pages.first_untaken(twin)),
            (0, Some(twin.first_address()))
        );
        // The last address of all VPNs, and the last one of the pool's VPN.
        for address in [LeaseKey::LAST, pool.at(Ipv4Addr::BROADCAST)] {
            held.address = address;
            table.put(held.clone());
            let end =
                KeyRange { first: Ipv4Addr::new(255, 255, 255, 254), ..KeyRange::one(address) };
            assert_eq!(table.pages.first_untaken(KeyRange::one(address)), None);
            assert_eq!(table.pages.first_untaken(end), Some(end.first_address()));
            assert_eq!(table.pages.taken_count(end), 1);
        }
        let after: Vec<_> =
            table.bindings_from(pool.at(Ipv4Addr::BROADCAST)).map(|b| b.address).collect();
        assert_eq!(after, [pool.at(Ipv4Addr::BROADCAST), LeaseKey::LAST]);
    }
}
