//! Loads the table from an image.
//!
//! A server with a million records must serve again within seconds, so two threads share the work:
//! one decodes records while the other adds them to the slab, and then each fills some of the
//! indexes. A record that is added to an index by itself waits for memory. So all of them are added
//! together, sorted by the small hash tables of the index.

use super::change_order::ChangeOrder;
use super::slots_by_key::SlotsByKey;
use super::unsaved_records::{SaveState, UnsavedRecords};
use super::{Table, has_hardware};
use replication_ledger::{Binding, BindingState, Globals, Host, NameEntry};
use std::io;
use std::mem::take;
use std::sync::Arc;
use std::sync::mpsc::sync_channel;
use std::thread;

/// Records that go from one thread to the other together.
const DECODED_LEN: usize = 1024;

impl Table {
    /// Creates the table from the records of an image. Nothing in it counts as changed.
    ///
    /// # Errors
    /// The system cannot create a thread.
    pub(crate) fn from_image(
        globals: Globals,
        mut bindings: impl Iterator<Item = Binding>,
    ) -> io::Result<Table> {
        let unsaved = UnsavedRecords::after_image(&globals.settings);
        let mut table = Table { globals, unsaved, ..Table::default() };
        thread::scope(|scope| {
            let (to_slab, portions) = sync_channel::<Vec<Binding>>(16);
            let load = || portions.into_iter().flatten().for_each(|binding| table.load(binding));
            thread::Builder::new().name("ledger-load".to_owned()).spawn_scoped(scope, load)?;
            loop {
                let portion: Vec<Binding> = bindings.by_ref().take(DECODED_LEN).collect();
                // If the other thread has panicked, `scope` does too.
                if portion.is_empty() || to_slab.send(portion).is_err() {
                    return io::Result::Ok(());
                }
            }
        })?;
        table.index_loaded()?;
        Ok(table)
    }

    /// Adds a record to everything but the indexes. Only that by DUID comes at once, so that equal
    /// clients never take memory twice.
    fn load(&mut self, binding: Binding) {
        let (address, is_taken) = (binding.address, binding.state != BindingState::Free);
        let slot = self.new_slot(binding);
        self.slab.get_mut(slot).save_state = SaveState::LOADED;
        self.index_duid(slot, None);
        self.count_active(slot, 1);
        self.pages.set_taken(address, is_taken);
        self.reschedule(slot, self.globals.log_time.at);
    }

    fn index_loaded(&mut self) -> io::Result<()> {
        let [mut by_client, mut by_hardware] = <[SlotsByKey; 2]>::default();
        let mut relay_indexes = take(&mut self.relay_indexes);
        let (table, slab) = (&*self, &self.slab);
        let fill = |index: &mut SlotsByKey, hash: fn(&Table, &Binding) -> Option<u64>| {
            let keys = slab.all().filter_map(|(slot, it)| Some((hash(table, &it.binding)?, slot)));
            index.insert_all(keys.collect(), slab);
        };
        self.by_change = thread::scope(|scope| {
            let sort = || relay_indexes.load(slab);
            thread::Builder::new().name("ledger-indexes".to_owned()).spawn_scoped(scope, sort)?;
            fill(&mut by_client, |table, binding| Some(table.hash_client(&binding.client)));
            fill(&mut by_hardware, |table, binding| {
                has_hardware(binding).then(|| table.hash_hardware(&binding.hardware))
            });
            io::Result::Ok(ChangeOrder::load(slab))
        })?;
        (self.by_client, self.by_hardware) = (by_client, by_hardware);
        self.relay_indexes = relay_indexes;
        Ok(())
    }

    /// Adds DNS names that the image already has.
    pub(crate) fn load_names(&mut self, entry: NameEntry) {
        self.names.set(entry.address, Some(entry));
    }

    /// Adds a host that the image already has.
    pub(crate) fn load_host(&mut self, host: Host) {
        let name = host.name.clone();
        self.hosts.set(&name, Some(Arc::new(host)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use replication_ledger::view::contract;
    use replication_ledger::{LeaseKey, LedgerView};

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(6))]
        #[test]
        fn a_loaded_table_answers_as_before(seed in any::<u64>()) {
            contract::check_with_restarts(Table::default(), seed, |table| {
                let bindings = table.bindings_from(LeaseKey::FIRST).cloned();
                Table::from_image(table.globals().clone(), bindings).expect("a thread")
            });
        }
    }
}
