//! Lists reservations by host ID.
//!
//! The ledger cannot list the hosts of a subnet, and tools ask for every subnet or page in turn. So
//! one pass over all hosts serves all requests, until a host or the configuration changes.

use super::Reservation;
use super::search::Search;
use crate::Server;
use crate::caches::lock;
use crate::limits::BATCH_LEN;
use crate::subnets::SubnetFinder;
use ops_config::edit::Family;
use replication_ledger::{Host, LedgerView, stable_hash_64};
use std::sync::{Arc, MutexGuard};

/// The reservations of one family.
#[derive(Default)]
pub(crate) struct Index {
    /// The epoch, the configuration's revision and the hosts' fingerprint when the pass began.
    version: Option<[u64; 3]>,
    /// Sorted by host ID.
    entries: Vec<Entry>,
}

impl Index {
    fn of(server: &impl Server, family: Family) -> MutexGuard<'_, Index> {
        lock(family.pick(&server.caches().reservations4, &server.caches().reservations6))
    }

    fn refresh(&mut self, server: &impl Server, family: Family) {
        let version = server.read(|view| {
            Some([
                view.globals().epoch,
                view.globals().settings.revision,
                view.hosts().fingerprint(),
            ])
        });
        if self.version != version {
            let all = Search { family, subnet_id: None }.all(server.clone());
            let mut entries = Vec::from_iter(all.map(Entry::of));
            entries.sort_unstable_by_key(|it| it.host_id);
            *self = Index { version, entries };
        }
    }

    fn batch(&self, search: Search, after: u64) -> Vec<Entry> {
        let rest = &self.entries[self.entries.partition_point(|it| it.host_id <= after)..];
        rest.iter().filter(|it| search.covers(it.subnet_id)).take(BATCH_LEN).cloned().collect()
    }
}

#[derive(Clone)]
struct Entry {
    host_id: u64,
    subnet_id: u32,
    host: Arc<Host>,
}

impl Entry {
    /// Kea pages by a numeric host ID. A hash is the same on all members, and does not change when
    /// other reservations are deleted. It has 52 bits, so that every JSON parser keeps it exact.
    fn of(Reservation { host, subnet_id, identifier, .. }: Reservation) -> Entry {
        let name = host
            .name
            .bytes()
            .chain(identifier.kind.bytes())
            .chain(identifier.octets.iter().copied());
        let host_id = 1 + stable_hash_64(name.chain(subnet_id.to_be_bytes())) % (1 << 52);
        Entry { host_id, subnet_id, host }
    }

    /// The host may have changed since it was indexed.
    fn current(
        &self,
        family: Family,
        view: &impl LedgerView,
        finder: &SubnetFinder,
    ) -> Option<Reservation> {
        if self.host.name.is_empty() {
            return Reservation::whole(&self.host, family, self.subnet_id, view.globals());
        }
        let all =
            Reservation::all_of(view.hosts().get(&self.host.name)?, family, view.globals(), finder);
        all.into_iter().find(|it| it.subnet_id == self.subnet_id)
    }
}

/// Returns the reservations after this host ID, each with its own. A slow reader holds only a batch.
pub(super) fn list<S: Server>(
    server: S,
    search: Search,
    mut after: u64,
) -> impl Iterator<Item = (u64, Reservation)> + Send {
    let family = search.family;
    Index::of(&server, family).refresh(&server, family);
    let finder = server.read(|view| SubnetFinder::new(view.globals()));
    let batches = std::iter::from_fn(move || {
        let batch = Index::of(&server, family).batch(search, after);
        after = batch.last()?.host_id;
        Some(server.read(|view| {
            let current = |it: &Entry| Some((it.host_id, it.current(family, view, &finder)?));
            Vec::from_iter(batch.iter().filter_map(current))
        }))
    });
    batches.flatten()
}
