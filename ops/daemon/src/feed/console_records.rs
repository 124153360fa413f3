//! Records for the console, in memory: a day of replies and events.

use super::event_reader::EventReader;
use super::recent_events::RecentEvents;
use crate::running_member::RunningMember;
use crate::runtime::{lock, now};
use ops_api::console::ClusterEvent;
use ops_api::events::EventEntry;
use ops_console::day::{Day, Interval};
use ops_console::replies::ReplyCounters;
use replication_ledger::{EventId, LedgerView, MemberId};
use std::sync::{Arc, Mutex};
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
    events: Mutex<RecentEvents>,
}

impl ConsoleRecords {
    /// Starts with the present time.
    pub(crate) fn new(replies: Arc<ReplyCounters>) -> ConsoleRecords {
        let day = Mutex::new(Day::new(now().seconds(), replies.totals()));
        ConsoleRecords { replies, day, events: Mutex::default() }
    }

    /// Returns the replies of the last day.
    pub(crate) fn intervals(&self) -> Vec<Interval> {
        lock(&self.day).intervals(now().seconds(), self.replies.totals())
    }

    /// Returns when a member was shut down, unless it has started since.
    pub(crate) fn stopped_at(&self, member: MemberId) -> Option<u64> {
        lock(&self.events).stopped_at(member)
    }

    /// Returns the events of the cluster, the newest first.
    pub(crate) fn events(&self) -> Vec<ClusterEvent> {
        lock(&self.events).newest_first()
    }
}

/// Records replies, for as long as the member runs.
pub(crate) async fn count(records: Arc<ConsoleRecords>) {
    let mut ticks = tokio::time::interval(COUNT_INTERVAL);
    loop {
        ticks.tick().await;
        lock(&records.day).record(now().seconds(), records.replies.totals());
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
