//! Reads the events of the cluster in their order, for each listener.

use crate::running_member::RunningMember;
use ops_api::events::EventEntry;
use replication_ledger::{EventId, EventKind, LedgerView};
use replication_raft::ReplicationError;
use std::time::{Duration, Instant};
use storage::EventPage;

/// The most events in one batch.
pub(crate) const BATCH_LEN: usize = 100;
/// The interval at which the reader checks for new events.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// A listener waits so long for events that this member copies from another one. Then it is told that
/// they are missing.
const COPY_PATIENCE: Duration = Duration::from_secs(5);

/// A listener. It reads the disk at its own speed, so it never delays clients or other listeners.
pub(crate) struct EventReader {
    backend: RunningMember,
    /// The selected kinds. Empty for the default ones.
    kinds: Vec<EventKind>,
    last: EventId,
    /// Since when the reader has been waiting for missing events.
    waits_since: Option<Instant>,
}

impl EventReader {
    /// Reads the events after `after`. Without it, only new ones.
    pub(crate) fn new(
        backend: RunningMember,
        kinds: Vec<EventKind>,
        after: Option<EventId>,
    ) -> EventReader {
        let last = after.unwrap_or_else(|| {
            backend.read(|view| {
                let globals = view.globals();
                EventId::after(globals.log_time.at, globals.applied_index)
            })
        });
        EventReader { backend, kinds, last, waits_since: None }
    }

    /// Returns the newest event that was read, even if its kind is not selected.
    pub(crate) fn last(&self) -> EventId {
        self.last
    }

    /// Returns the next events of all kinds, as they are stored. Most events about single leases
    /// are left out if `leases` is false.
    ///
    /// # Errors
    /// If the disk fails.
    pub(crate) async fn read_page(&mut self, leases: bool) -> Result<EventPage, ReplicationError> {
        let (backend, after) = (self.backend.clone(), self.last);
        let read = move || backend.events_after(after, BATCH_LEN, leases);
        let read = tokio::task::spawn_blocking(read);
        let page = match read.await {
            Ok(page) => page?,
            Err(panic) => std::panic::resume_unwind(panic.into_panic()),
        };
        if page.may_come
            && self.waits_since.get_or_insert_with(Instant::now).elapsed() < COPY_PATIENCE
        {
            return Ok(EventPage { last: after, ..EventPage::default() });
        }
        (self.last, self.waits_since) = (page.last, None);
        Ok(page)
    }

    /// Returns the next selected events. Empty if there are no new ones. If events are missing on
    /// this member, the first entry reports that.
    ///
    /// # Errors
    /// If the disk fails.
    pub(crate) async fn read(&mut self) -> Result<Vec<EventEntry>, ReplicationError> {
        loop {
            let before = self.last;
            let leases = self.kinds.is_empty() || self.kinds.iter().any(|kind| kind.is_of_lease());
            let page = self.read_page(leases).await?;
            let kinds = &self.kinds;
            let is_wanted =
                |kind: EventKind| kinds.is_empty() && kind.is_default() || kinds.contains(&kind);
            let entries = self.backend.read(|view| {
                let gap = page.missing.map(EventEntry::gap);
                let wanted = page.events.iter().filter(|(_, event)| is_wanted(event.kind()));
                let wanted = wanted.map(|(id, event)| EventEntry::new(*id, event, view.globals()));
                gap.into_iter().chain(wanted).collect::<Vec<EventEntry>>()
            });
            if !entries.is_empty() || page.last == before {
                return Ok(entries);
            }
        }
    }

    /// Does the same as [`EventReader::read`], but waits until there is an event.
    ///
    /// # Errors
    /// If the disk fails.
    pub(crate) async fn next(&mut self) -> Result<Vec<EventEntry>, ReplicationError> {
        loop {
            let entries = self.read().await?;
            if !entries.is_empty() {
                return Ok(entries);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
