//! The history of hosts: who changed a host, when, and how it was before.
//!
//! The ledger has only the present hosts. Its database also has the changes of a year, so that an
//! operator can read them and go back.

use crate::{ConfigChange, Host};
use std::collections::btree_map::Entry;
use std::sync::Arc;

/// A change of a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostRevision {
    /// The name of the host.
    pub name: Box<str>,
    /// The log index of the change. Until the next change it is [`Host::changed_index`].
    pub index: u64,
    /// The origin of the change. All changes of one command share it.
    pub change: Arc<ConfigChange>,
    /// The host before the change. None if there was none.
    pub before: Option<Arc<Host>>,
}

impl HostRevision {
    /// Adds a revision to a map. If the same log entry has changed the host before, the older
    /// revision stays with the newer origin, because nobody ever saw the host in between.
    pub fn join<K: Ord>(entry: Entry<'_, K, HostRevision>, revision: HostRevision) {
        let change = Arc::clone(&revision.change);
        entry.and_modify(|known| known.change = change).or_insert(revision);
    }
}
