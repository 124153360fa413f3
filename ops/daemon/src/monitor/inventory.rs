//! Measures capacity, lease counts and their trend.
//!
//! They are read from the ledger in short batches, so they add no work to the packet path.

use super::Monitor;
use super::cached::Cached;
use crate::runtime::{self, lock};
use crate::scan::{SCAN_LEN, scan};
use ops_status::capacity::{Capacity, Catalog, Entry, Owners, Snapshot};
use ops_status::lease_counts::LeaseCounts;
use ops_status::links::LinkedRelay;
use ops_status::trend::Trends;
use replication_ledger::{LeaseKey, LedgerView};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

/// The maximum age of the lease counts while leases change.
const COUNTS_AGE_MAX: Duration = Duration::from_secs(55);
/// The maximum age of the other aggregates.
pub(crate) const AGE_MAX: Duration = Duration::from_secs(5);

/// The aggregates of one member.
#[derive(Default)]
pub(crate) struct Inventory {
    catalog: Mutex<Arc<Catalog>>,
    pub(super) counts: Cached<LeaseCounts>,
    /// True if the counts were read since the background task last ran.
    pub(super) is_in_use: AtomicBool,
    utilization: Cached<Snapshot>,
    pub(crate) relays: Cached<Vec<LinkedRelay>>,
    trends: Mutex<Trends>,
}

/// True if there are too many leases to count for each request.
pub(crate) fn is_large(counts: &LeaseCounts) -> bool {
    counts.total() > SCAN_LEN as u64
}

impl Monitor {
    /// Measures all pools. It reads no lease, so it is always current.
    pub(crate) fn capacity(&self) -> Capacity {
        self.capacity_of(&self.owners())
    }

    pub(super) fn capacity_of(&self, owners: &Owners) -> Capacity {
        let mut capacity = Capacity::new(self.catalog(), runtime::now().seconds());
        while self.sources.running.read(|view| capacity.count_next(view, owners)) {}
        capacity.forecast(&self.trends());
        capacity
    }

    fn catalog(&self) -> Arc<Catalog> {
        let mut catalog = lock(&self.inventory.catalog);
        self.sources.running.read(|view| {
            if catalog.revision != view.globals().settings.revision {
                *catalog = Arc::new(Catalog::of(view.globals()));
            }
        });
        Arc::clone(&catalog)
    }

    pub(crate) fn trends(&self) -> MutexGuard<'_, Trends> {
        lock(&self.inventory.trends)
    }

    /// Returns the lease counts. On a large site, only the background task updates them.
    pub(crate) fn lease_counts(&self) -> Arc<LeaseCounts> {
        self.inventory.is_in_use.store(true, Ordering::Relaxed);
        let latest = self.inventory.counts.latest();
        latest.filter(|counts| is_large(counts)).unwrap_or_else(|| self.recount())
    }

    /// Returns counts that are at most [`COUNTS_AGE_MAX`] old, even after a long pause.
    pub(crate) fn recount(&self) -> Arc<LeaseCounts> {
        let running = &self.sources.running;
        let is_valid = |counts: &LeaseCounts| {
            is_large(counts) || !running.read(|view| counts.is_outdated(view))
        };
        self.inventory.counts.get(COUNTS_AGE_MAX, is_valid, || {
            let mut counts = running.read(|view| LeaseCounts::new(view));
            let all = LeaseKey::FIRST..=LeaseKey::LAST;
            scan(running, all, |binding, view| counts.add(binding, &view.globals().settings));
            counts
        })
    }

    /// Returns the utilization of all subnets and prefix pools in the current configuration.
    pub(crate) fn utilization(&self) -> Arc<Snapshot> {
        let revision = self.sources.running.read(|view| view.globals().settings.revision);
        let measure = || {
            let leases = self.lease_counts();
            self.capacity().snapshot(&leases)
        };
        self.inventory.utilization.get(AGE_MAX, |cached| cached.revision == revision, measure)
    }

    /// Updates the counts of one subnet or prefix pool, all at one moment.
    pub(crate) fn refresh(&self, entry: &mut Entry) {
        let (catalog, leases, owners) = (self.catalog(), self.lease_counts(), self.owners());
        self.sources.running.read(|view| entry.recount(&catalog, &leases, view, &owners));
    }
}
