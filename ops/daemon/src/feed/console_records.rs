//! Records for the console, in memory: a day of replies, free addresses and events.

use super::event_reader::EventReader;
use super::recent_events::RecentEvents;
use crate::running_member::RunningMember;
use crate::runtime::now;
use ops_api::console::ClusterEvent;
use ops_api::events::EventEntry;
use ops_console::day::{Day, Interval};
use ops_console::pools::{PoolDays, Trend};
use ops_console::replies::ReplyCounters;
use replication_ledger::{EventId, LedgerView, MemberId, VpnRange};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use storage::EventPage;

/// The interval at which the counters are read. It is shorter than an interval of the charts.
const COUNT_INTERVAL: Duration = Duration::from_secs(10);
/// Events before the start are read if they are not older than this.
const PAST_MILLIS: i64 = 24 * 3600 * 1000;
/// The time in which the leases of a member that was lost are merged, and more.
const MERGE_SECONDS: u64 = 3600;
/// The pause after each batch of events, because a member that has just started has more urgent
/// work.
const READ_PAUSE: Duration = Duration::from_millis(2);

/// The records of one member.
#[derive(Debug)]
pub(crate) struct ConsoleRecords {
    replies: Arc<ReplyCounters>,
    day: Mutex<Day>,
    pools: Mutex<PoolDays<VpnRange>>,
    events: Mutex<RecentEvents>,
}

impl ConsoleRecords {
    /// Starts with the present time.
    pub(crate) fn new(replies: Arc<ReplyCounters>) -> ConsoleRecords {
        let day = Mutex::new(Day::new(now().seconds(), replies.totals()));
        ConsoleRecords { replies, day, pools: Mutex::default(), events: Mutex::default() }
    }

    /// Returns the replies of the last day.
    pub(crate) fn intervals(&self) -> Vec<Interval> {
        lock(&self.day).intervals(now().seconds(), self.replies.totals())
    }

    /// Returns the trend of a pool with so many free addresses.
    pub(crate) fn trend(&self, pool: &VpnRange, free: u64) -> Trend {
        lock(&self.pools).trend(pool, free, now().seconds())
    }

    /// Returns the events of the cluster, the newest first.
    pub(crate) fn events(&self) -> Vec<ClusterEvent> {
        lock(&self.events).newest_first()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Counts the addresses of each pool that new clients can get.
pub(crate) fn free_addresses(backend: &RunningMember) -> Vec<(VpnRange, u64)> {
    backend.read(|view| {
        let globals = view.globals();
        let servers = globals.servers().filter(|(_, member)| !member.removed);
        let servers: Vec<MemberId> = servers.map(|(id, _)| id).collect();
        let free = |pool| servers.iter().map(|id| view.free_count(*id, pool)).sum();
        globals.settings.pools().map(|pool| (pool, free(pool))).collect()
    })
}

/// Records replies and free addresses, for as long as the member runs.
pub(crate) async fn count(running: RunningMember, records: Arc<ConsoleRecords>) {
    let mut ticks = tokio::time::interval(COUNT_INTERVAL);
    loop {
        ticks.tick().await;
        let now = now().seconds();
        lock(&records.day).record(now, records.replies.totals());
        if !lock(&records.pools).is_due(now) {
            continue;
        }
        let backend = running.clone();
        let counted = tokio::task::spawn_blocking(move || free_addresses(&backend)).await;
        match counted {
            Ok(free) => lock(&records.pools).record(now, free),
            Err(panic) => std::panic::resume_unwind(panic.into_panic()),
        }
    }
}

fn take_page(recent: &mut RecentEvents, running: &RunningMember, page: &EventPage) {
    if let Some(last) = page.missing {
        recent.add(EventEntry::gap(last));
    }
    for (id, event) in &page.events {
        let show = || running.read(|view| EventEntry::new(*id, event, view.globals()));
        recent.take(event, show);
    }
}

/// Follows the events of the cluster, for as long as the member runs.
pub(crate) async fn follow(running: RunningMember, records: Arc<ConsoleRecords>) {
    let yesterday = running.read(|view| view.globals().log_time.at.plus_millis(-PAST_MILLIS));
    let after = Some(EventId::after(yesterday, 0));
    let mut reader = EventReader::new(running.clone(), Vec::new(), after);
    // Events of single leases count only for losses: while a member is lost, and while its leases
    // are merged. Before the start there may have been a loss, so the first pages are read with
    // them.
    let mut leases = true;
    loop {
        let before = reader.last();
        // The member stops after a failure of its disk.
        let Ok(page) = reader.read_page(leases).await else { return };
        let is_last = page.last == before;
        take_page(&mut lock(&records.events), &running, &page);
        let merging_since = now().seconds().saturating_sub(MERGE_SECONDS);
        leases = lock(&records.events).has_loss_since(merging_since) || leases && !is_last;
        match is_last {
            true => reader.pause().await,
            false => tokio::time::sleep(READ_PAUSE).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use ops_console::replies::UNSERVED;

    #[test]
    fn reasons_for_no_address_are_those_of_the_server() {
        for reason in UNSERVED {
            assert_ne!(server_rules::advice(reason), "", "{reason}");
        }
    }
}
