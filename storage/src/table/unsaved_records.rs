//! Lists the records that the next image on disk needs, and copies them while the ledger changes.
//!
//! An image has the state of one log index, but 100,000 changed records cannot be copied at once.
//! Entries would wait so long that other members could start an election. So changed slots are
//! listed by *round*. Each image begins a new round and takes the records of the round before in
//! small portions. Entries are applied between the portions. A record that is about to change
//! before it was taken is copied first. So the image has all records as they were when it began.
//!
//! Images are written one at a time. [`Table::keep`] must precede every change of a record that has
//! a slot. Records count as written as soon as their image begins. So if an image cannot be
//! finished, the table must not be used for another one.

use super::relay_indexes::{IndexKey, IndexedFields};
use super::{NONE, Table};
use replication_ledger::{
    Binding, BindingKey, ConfigRevision, Event, EventId, Globals, Holding, Host, HostRevision,
    LeaseKey, NameEntry, Settings, Version,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Only the present round and the one before have slots, so two names are enough.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Round {
    #[default]
    Even,
    Odd,
}

impl Round {
    fn other(self) -> Round {
        if self == Round::Even { Round::Odd } else { Round::Even }
    }
}

/// Records that the images on disk do not have yet.
#[derive(Default)]
pub(super) struct UnsavedRecords {
    round: Round,
    /// Slots that changed in this round.
    changed: Vec<u32>,
    /// Slots of the round before that the image has not taken yet.
    untaken: Vec<u32>,
    /// Copies of records that changed again before the image took them, by slot.
    kept: BTreeMap<u32, ImagedRecord>,
    /// Remote-IDs and Relay-IDs that records have lost.
    former_identifiers: BTreeSet<BindingKey>,
    globals_changed: bool,
    /// The checksum is in the globals, and changes with every entry.
    checksum_changed: bool,
    /// Addresses whose DNS names changed.
    names_changed: BTreeSet<LeaseKey>,
    /// Names of hosts that changed.
    hosts_changed: BTreeSet<Box<str>>,
    /// New events.
    events: Vec<(EventId, Event)>,
    /// New holdings that have no event.
    holdings: Vec<Holding>,
    /// New revisions of the configuration.
    revisions: Vec<ConfigRevision>,
    /// Changes of hosts, by log index and name.
    host_revisions: BTreeMap<(u64, Box<str>), HostRevision>,
    /// Revision and largest MCLT of the settings in the last image.
    saved_settings: (u64, u32),
}

/// State of one slot in [`UnsavedRecords`].
#[derive(Clone, Copy)]
pub(super) struct SaveState {
    /// Round in whose list the slot is.
    round: Option<Round>,
    /// True if an image has a record of this address, or will have it when it is finished.
    imaged: bool,
    /// True if the record may have another Relay-ID than the one in the image.
    relay_id_changed: bool,
}

/// Contents of an image except its records, as they were when the image began.
pub(crate) struct ImageBeginning {
    /// Version in which the image is written.
    pub(crate) version: Version,
    /// Remote-IDs and Relay-IDs that records lost since the image before. The disk may have them
    /// already.
    pub(crate) identifiers: BTreeSet<BindingKey>,
    /// Encoded globals without their settings, if they changed.
    pub(crate) globals: Option<Vec<u8>>,
    /// Encoded settings, if they changed.
    pub(crate) settings: Option<Vec<u8>>,
    /// Changed DNS names; `None` if an address has none any more. Entries are shared, not copied.
    pub(crate) names: Vec<(LeaseKey, Option<Arc<NameEntry>>)>,
    /// Changed hosts; `None` if there is no host with this name any more.
    pub(crate) hosts: Vec<(Box<str>, Option<Arc<Host>>)>,
    /// Events since the image before.
    pub(crate) events: Vec<(EventId, Event)>,
    /// Holdings since the image before that have no event.
    pub(crate) holdings: Vec<Holding>,
    /// New revisions of the configuration, ascending.
    pub(crate) revisions: Vec<ConfigRevision>,
    /// Changes of hosts, by log index and name.
    pub(crate) host_revisions: BTreeMap<(u64, Box<str>), HostRevision>,
}

/// A record for an image.
pub(crate) struct ImagedRecord {
    /// The record as it was when the image began.
    pub(crate) binding: Binding,
    /// Comparison with the record of this address in the image before.
    pub(crate) replaces: Replaces,
}

/// The record on disk that a new one replaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Replaces {
    /// The disk has no record of this address.
    Nothing,
    /// The old record has the same Relay-ID, so the index stays as it is.
    SameRelayId,
    /// The old record may have another Relay-ID.
    OtherRelayId,
}

impl UnsavedRecords {
    /// Returns the list for a table that was loaded from an image with these settings.
    pub(super) fn after_image(settings: &Settings) -> UnsavedRecords {
        let saved_settings = (settings.revision, settings.mclt_max_seconds);
        UnsavedRecords { saved_settings, ..UnsavedRecords::default() }
    }

    pub(super) fn globals_changed(&mut self) {
        self.globals_changed = true;
    }

    pub(super) fn checksum_changed(&mut self) {
        self.checksum_changed = true;
    }

    pub(super) fn holding_added(&mut self, holding: Holding) {
        self.holdings.push(holding);
    }

    pub(super) fn revision_added(&mut self, revision: ConfigRevision) {
        self.revisions.push(revision);
    }

    pub(super) fn host_revision_added(&mut self, revision: HostRevision) {
        let key = (revision.index, revision.name.clone());
        HostRevision::join(self.host_revisions.entry(key), revision);
    }

    pub(super) fn names_changed(&mut self, address: LeaseKey) {
        self.names_changed.insert(address);
    }

    pub(super) fn event_happened(&mut self, globals: &Globals, event: Event) {
        // All events of one entry are in the same image.
        let before = self.events.last().map(|(id, _)| *id);
        self.events.push((EventId::next(before, globals), event));
    }

    pub(super) fn host_changed(&mut self, name: &str) {
        self.hosts_changed.insert(name.into());
    }
}

impl SaveState {
    /// State of a slot that no image has.
    pub(super) const NEW: SaveState =
        SaveState { round: None, imaged: false, relay_id_changed: false };
    /// State of a slot that was loaded from an image.
    pub(super) const LOADED: SaveState = SaveState { imaged: true, ..SaveState::NEW };

    /// Marks the record as written, and returns what it replaces on disk.
    fn enter_image(&mut self) -> Replaces {
        let before = std::mem::replace(self, SaveState::LOADED);
        match (before.imaged, before.relay_id_changed) {
            (false, _) => Replaces::Nothing,
            (true, false) => Replaces::SameRelayId,
            (true, true) => Replaces::OtherRelayId,
        }
    }
}

impl Table {
    /// Drops the history that the next image would write. Only for a table that is never saved.
    pub fn discard_history(&mut self) {
        let unsaved = &mut self.unsaved;
        unsaved.events.clear();
        unsaved.holdings.clear();
        unsaved.host_revisions.clear();
        unsaved.former_identifiers.clear();
    }

    /// Returns how many records, DNS names and hosts changed since the last image began.
    pub(crate) fn changed_len(&self) -> usize {
        let UnsavedRecords { changed, names_changed, hosts_changed, .. } = &self.unsaved;
        changed.len() + names_changed.len() + hosts_changed.len()
    }

    /// True if more than the log's time and the checksum has changed since the last image began.
    pub(crate) fn has_news(&self) -> bool {
        let UnsavedRecords { globals_changed, events, holdings, .. } = &self.unsaved;
        self.changed_len() > 0 || *globals_changed || !events.is_empty() || !holdings.is_empty()
    }

    /// Begins an image of the present state. [`Table::take_imaged`] must take all its records
    /// before the next image begins.
    pub(crate) fn begin_image(&mut self) -> ImageBeginning {
        let Table { unsaved, globals, names, hosts, .. } = self;
        std::mem::swap(&mut unsaved.changed, &mut unsaved.untaken);
        unsaved.round = unsaved.round.other();
        let identifiers = std::mem::take(&mut unsaved.former_identifiers);
        let changed = std::mem::take(&mut unsaved.names_changed);
        let names = changed.into_iter().map(|address| (address, names.get(address).cloned()));
        let names = names.collect();
        let changed = std::mem::take(&mut unsaved.hosts_changed).into_iter();
        let hosts = changed.map(|name| {
            let host = hosts.get(&name).cloned();
            (name, host)
        });
        let hosts = hosts.collect();
        let events = std::mem::take(&mut unsaved.events);
        let version = globals.version;
        let revisions = std::mem::take(&mut unsaved.revisions);
        let host_revisions = std::mem::take(&mut unsaved.host_revisions);
        let mut beginning = ImageBeginning {
            version,
            identifiers,
            globals: None,
            settings: None,
            names,
            hosts,
            events,
            holdings: std::mem::take(&mut unsaved.holdings),
            revisions,
            host_revisions,
        };
        if std::mem::take(&mut unsaved.globals_changed)
            | std::mem::take(&mut unsaved.checksum_changed)
        {
            // Settings are large and rarely change. The other globals are small and often change.
            let settings = std::mem::take(&mut globals.settings);
            beginning.globals = Some(crate::format::encoding::encode_globals(globals));
            globals.settings = settings;
            let present = (globals.settings.revision, globals.settings.mclt_max_seconds);
            if std::mem::replace(&mut unsaved.saved_settings, present) != present {
                let settings =
                    crate::format::encoding::encode_settings(globals.version, &globals.settings);
                beginning.settings = Some(settings);
            }
        }
        beginning
    }

    /// Returns the next records of the image, at most `limit`. It returns none if the image has
    /// all.
    pub(crate) fn take_imaged(&mut self, limit: usize) -> Vec<ImagedRecord> {
        let start = self.unsaved.untaken.len().saturating_sub(limit);
        let slots = self.unsaved.untaken.split_off(start);
        let records = slots.into_iter().map(|number| match self.unsaved.kept.remove(&number) {
            Some(record) => record,
            None => {
                let slot = self.slot_mut(number);
                let replaces = slot.save_state.enter_image();
                ImagedRecord { binding: slot.binding.clone(), replaces }
            }
        });
        records.collect()
    }

    /// Copies a slot's record if the image has not taken it yet. This must precede every change of
    /// the record.
    pub(super) fn keep(&mut self, number: u32) {
        let of_image = Some(self.unsaved.round.other());
        let slot = self.slot_mut(number);
        if slot.save_state.round != of_image {
            return;
        }
        let replaces = slot.save_state.enter_image();
        let record = ImagedRecord { binding: slot.binding.clone(), replaces };
        self.unsaved.kept.insert(number, record);
    }

    /// Lists the Remote-ID and the Relay-ID that a record had `before` its change, if it has lost
    /// them. Those of IPv4 must be remembered even if no image had them (draft-dtv §7.3).
    pub(super) fn list_former_identifiers(&mut self, number: u32, before: IndexedFields<'_>) {
        let (slot, former) = (self.slab.get_mut(number), &mut self.unsaved.former_identifiers);
        let remote_id = before.value(IndexKey::RemoteId);
        if slot.binding.is_ipv4() && remote_id != IndexKey::RemoteId.value_of(&slot.binding) {
            former.extend(remote_id.map(|value| BindingKey::RemoteId(value.into())));
        }
        let relay_id = before.value(IndexKey::RelayId);
        if relay_id != IndexKey::RelayId.value_of(&slot.binding) {
            let remembered = relay_id.filter(|_| slot.binding.is_ipv4());
            former.extend(remembered.map(|value| BindingKey::RelayId(value.into())));
            slot.save_state.relay_id_changed = true;
        }
    }

    /// Lists a slot for the next image. This must follow every change of its record.
    pub(super) fn list_changed(&mut self, number: u32) {
        debug_assert_ne!(number, NONE);
        let round = Some(self.unsaved.round);
        let slot = self.slot_mut(number);
        if slot.save_state.round != round {
            slot.save_state.round = round;
            self.unsaved.changed.push(number);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use replication_ledger::view::contract;
    use replication_ledger::{LedgerTable, LedgerView, Timestamp, VpnNumber};

    const ADDRESSES: u32 = 20;

    fn change(table: &mut Table, address: u32, value: u64) {
        // The addresses alternate between two VPNs.
        let vpn = VpnNumber(address % 2);
        let address = LeaseKey { vpn, ip: (address / 2).into() };
        let amended = table.amend(address, |binding| {
            binding.until = Timestamp(value);
            if value.is_multiple_of(3) {
                binding.details =
                    replication_ledger::Details::relayed(vec![12, 1, value as u8].into());
            }
        });
        if amended.is_none() || value.is_multiple_of(7) {
            let mut binding = contract::sample();
            (binding.address, binding.until) = (address, Timestamp(value));
            table.put(binding);
        }
    }

    fn records(table: &Table) -> Vec<Binding> {
        table.bindings_from(LeaseKey::FIRST).cloned().collect()
    }

    proptest! {
        /// Each step has an address to change, and the number of records that an image takes before
        /// that.
        #[test]
        fn an_image_is_of_the_moment_when_it_began(
            steps in proptest::collection::vec((0..ADDRESSES, 0..4usize), 1..200),
        ) {
            let mut table = Table::default();
            let mut disk: BTreeMap<LeaseKey, Binding> = BTreeMap::new();
            let mut expected = records(&table);
            table.begin_image();
            for (value, (address, limit)) in (1..).zip(steps) {
                let taken = table.take_imaged(limit);
                for record in &taken {
                    let older = disk.insert(record.binding.address, record.binding.clone());
                    let keys = |b: &Binding| IndexKey::RelayId.value_of(b).map(<[u8]>::to_vec);
                    let replaced = match &older {
                        None => Replaces::Nothing,
                        Some(old) if keys(old) == keys(&record.binding) => Replaces::SameRelayId,
                        Some(_) => Replaces::OtherRelayId,
                    };
                    // Keys that changed and changed back count as other keys.
                    prop_assert!([replaced, Replaces::OtherRelayId].contains(&record.replaces));
                }
                if limit > 0 && taken.is_empty() {
                    let on_disk: Vec<Binding> = disk.values().cloned().collect();
                    prop_assert_eq!(&on_disk, &expected);
                    expected = records(&table);
                    table.begin_image();
                }
                change(&mut table, address, value);
            }
        }
    }

    #[test]
    fn settings_are_written_when_they_change_and_the_rest_when_it_does() {
        let mut table = Table::default();
        let mut check = |change: fn(&mut Table), globals: bool, settings: bool| {
            change(&mut table);
            let beginning = table.begin_image();
            let found = (beginning.globals.is_some(), beginning.settings.is_some());
            assert_eq!(found, (globals, settings));
            // `begin_image` takes the settings out of the globals and must put them back.
            let Globals { epoch, settings, .. } = table.globals();
            assert_eq!(settings.mclt_seconds == 77, *epoch > 0);
        };
        check(|_| (), false, false);
        let configure = |table: &mut Table| {
            let globals = table.globals_mut();
            (globals.epoch, globals.settings.revision, globals.settings.mclt_seconds) = (1, 1, 77);
        };
        check(configure, true, true);
        check(|_| (), false, false);
        check(|table| table.globals_mut().epoch = 2, true, false);
    }
}
