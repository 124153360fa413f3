//! Finds all bindings with one key in memory.
//!
//! One device or one line may have had a hundred thousand addresses, and no entry is applied while
//! the ledger is read. So the bindings are read in portions. A binding that changes between two
//! portions may be missed, because its place in the index changes too. So all bindings that changed
//! since the search began are listed at the end, and the caller looks at each of them. A snapshot
//! replaces the whole index, so the search begins again.

use crate::table::{Place, Table};
use crate::{IndexKey, LedgerStore, StorageError};
use replication_ledger::{Binding, BindingKey, HardwareAddress, LeaseKey, LedgerView};

/// Bindings that are read under one lock. This takes less than 0.1 ms.
const PORTION_LEN: usize = 256;

/// A key by which bindings are found.
#[derive(Clone, Copy)]
pub(crate) enum SearchKey<'a> {
    Hardware(&'a HardwareAddress),
    ClientIdentifier(&'a [u8]),
    SubOption(IndexKey, &'a [u8]),
}

impl<'a> From<&'a BindingKey> for SearchKey<'a> {
    fn from(key: &'a BindingKey) -> SearchKey<'a> {
        match key {
            BindingKey::Hardware(hardware) => SearchKey::Hardware(hardware),
            BindingKey::ClientIdentifier(value) => SearchKey::ClientIdentifier(value),
            BindingKey::RemoteId(value) => SearchKey::SubOption(IndexKey::RemoteId, value),
            BindingKey::RelayId(value) => SearchKey::SubOption(IndexKey::RelayId, value),
        }
    }
}

impl SearchKey<'_> {
    fn matches(self, binding: &Binding) -> bool {
        match self {
            SearchKey::Hardware(hardware) => binding.hardware == *hardware,
            SearchKey::ClientIdentifier(value) => binding.client.identifier() == Some(value),
            SearchKey::SubOption(key, value) => key.value_of(binding) == Some(value),
        }
    }
}

impl LedgerStore {
    /// Returns the addresses of all bindings that have this sub-option now, ascending.
    ///
    /// # Errors
    /// [`StorageError::Write`] or [`StorageError::Read`], because Relay-IDs are found on disk.
    pub fn addresses_by(&self, key: IndexKey, value: &[u8]) -> Result<Vec<LeaseKey>, StorageError> {
        if key == IndexKey::RelayId {
            return self.note_damage(self.past()?.read_relay(value, None, usize::MAX));
        }
        let index = self.view().globals().applied_index;
        let binding_now = |address| Ok(self.view().binding(address).cloned());
        self.addresses_at(SearchKey::SubOption(key, value), index, binding_now)
    }

    /// Returns the addresses of all bindings that had this key at this log index, ascending.
    /// `binding_at` returns a binding that changed later as it was at that index.
    pub(crate) fn addresses_at(
        &self,
        key: SearchKey<'_>,
        index: u64,
        binding_at: impl Fn(LeaseKey) -> Result<Option<Binding>, StorageError>,
    ) -> Result<Vec<LeaseKey>, StorageError> {
        let mut search = KeySearch { key, index, last: None, addresses: Vec::new() };
        while search.read_portion(&self.view()) {}
        let mut addresses = search.addresses;
        for address in self.changed_since(index) {
            if binding_at(address)?.is_some_and(|binding| key.matches(&binding)) {
                addresses.push(address);
            }
        }
        addresses.sort_unstable();
        addresses.dedup();
        Ok(addresses)
    }

    /// Returns the addresses of bindings that changed after this log index. An address may be
    /// repeated.
    fn changed_since(&self, index: u64) -> Vec<LeaseKey> {
        let (mut addresses, mut after) = (Vec::new(), (index, LeaseKey::LAST));
        loop {
            let view = self.view();
            let portion = view.bindings_changed_after(after).take(PORTION_LEN);
            let before = addresses.len();
            for binding in portion {
                after = (binding.changed_index, binding.address);
                addresses.push(binding.address);
            }
            if addresses.len() == before {
                return addresses;
            }
        }
    }
}

/// Lists the bindings that have a key, and that did not change after a log index.
struct KeySearch<'a> {
    key: SearchKey<'a>,
    index: u64,
    /// The table that was read last, and the last place in its index.
    last: Option<(u64, Place)>,
    /// May have an address twice.
    addresses: Vec<LeaseKey>,
}

impl KeySearch<'_> {
    /// Returns false at the end.
    fn read_portion(&mut self, table: &Table) -> bool {
        let last = self.last.filter(|(id, _)| *id == table.id());
        let portion = table.bindings_of_key(self.key, last.map(|(_, place)| place));
        let mut is_empty = true;
        for (place, binding) in portion.take(PORTION_LEN) {
            is_empty = false;
            self.last = Some((table.id(), place));
            if binding.changed_index <= self.index && self.key.matches(binding) {
                self.addresses.push(binding.address);
            }
        }
        !is_empty
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::LedgerTable;
    use replication_ledger::view::contract;

    #[test]
    fn a_search_begins_again_when_a_snapshot_replaces_the_table() {
        let mut binding = contract::sample();
        let key = BindingKey::Hardware(binding.hardware);
        let numbers = 0..1000;
        let [mut before, mut after] = [Table::default(), Table::default()];
        let mut fill = |table: &mut Table, number: u32| {
            binding.address = LeaseKey::global((0x0a00_0000 + number).into());
            table.put(binding.clone());
        };
        numbers.clone().for_each(|number| fill(&mut before, number));
        numbers.clone().rev().for_each(|number| fill(&mut after, number));
        let mut search =
            KeySearch { key: (&key).into(), index: u64::MAX, last: None, addresses: Vec::new() };
        assert!(search.read_portion(&before));
        while search.read_portion(&after) {}
        search.addresses.sort_unstable();
        search.addresses.dedup();
        assert_eq!(search.addresses.len(), numbers.len());
    }
}
