//! Reads events, sends their records and commits the progress, while this member leads.

use super::outbox::{Origin, Outbox, Ticket};
use super::record::{Record, Recorder, Status};
use super::scan::Scan;
use super::{Accounting, Backlog};
use crate::client::Client;
use crate::history::{self, EventBatch};
use crate::limits::{
    ACCOUNTING_IN_FLIGHT_MAX, EVENT_BATCH_LEN, EVENT_COPY_WAIT_SECONDS, NEXT_SERVER_AFTER,
    OUTBOX_LEN_MAX, SCAN_INTERVAL, SCAN_RECORDS_MAX, SUSPECT_TEST_INTERVAL,
};
use crate::metrics;
use crate::packet::attribute;
use replication_ledger::{AccountingProgress, Command, LedgerView, Timestamp};
use replication_raft::StateMachineStore;
use server_rules::NetworkIndex;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};

/// The shortest time between two commits. A new leader repeats the records of this period.
const COMMIT_INTERVAL: Duration = Duration::from_secs(1);
/// The pause before an unanswered record is sent anew.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Dropping it abandons the requests in flight. The next sender repeats them.
pub(super) struct Sender<'a, S: StateMachineStore> {
    accounting: &'a Accounting<S>,
    client: Arc<Client>,
    /// All records up to here were added to the outbox.
    added: AccountingProgress,
    outbox: Outbox,
    scan: Scan,
    /// Each task returns whether its record was acknowledged.
    in_flight: JoinSet<(Ticket, bool)>,
    index: Option<NetworkIndex>,
    /// False if the last read has reached the newest event.
    has_unread_events: bool,
    /// Since when events have been unreadable, or awaited from another member.
    blocked_since: Option<Timestamp>,
    /// The silent servers that get the next records first.
    servers_to_test: Vec<SocketAddr>,
}

impl<'a, S: StateMachineStore> Sender<'a, S> {
    pub(super) fn new(
        accounting: &'a Accounting<S>,
        client: Arc<Client>,
        progress: AccountingProgress,
    ) -> Sender<'a, S> {
        Sender {
            accounting,
            client,
            added: progress,
            outbox: Outbox::default(),
            scan: Scan::after(progress.scanned_until),
            in_flight: JoinSet::new(),
            index: None,
            has_unread_events: true,
            blocked_since: None,
            servers_to_test: Vec::new(),
        }
    }

    pub(super) async fn run(mut self) {
        let start = Instant::now();
        let mut steps = interval(SCAN_INTERVAL);
        let mut commits = tokio::time::interval_at(start + COMMIT_INTERVAL, COMMIT_INTERVAL);
        let mut tests = interval(SUSPECT_TEST_INTERVAL);
        for timer in [&mut steps, &mut commits, &mut tests] {
            timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        }
        loop {
            tokio::select! {
                Some(ended) = self.in_flight.join_next() => match ended {
                    Ok((ticket, true)) => self.acknowledge(ticket),
                    Ok((ticket, false)) => self.fail(ticket),
                    // The next sender starts from the committed progress.
                    Err(_) => return,
                },
                _ = steps.tick() => {
                    self.read_events().await;
                    self.scan_leases();
                    self.publish_backlog();
                }
                _ = commits.tick() => self.commit(),
                _ = tests.tick() => self.servers_to_test = self.client.suspects(),
            }
            if self.has_unread_events && self.blocked_since.is_none() {
                self.read_events().await;
            }
            self.send();
        }
    }

    fn acknowledge(&mut self, ticket: Ticket) {
        if let Some(record) = self.outbox.acknowledge(ticket) {
            metrics::count_record(record.status);
        }
    }

    fn fail(&mut self, ticket: Ticket) {
        for record in self.outbox.fail(ticket) {
            log_abandoned(&record);
            metrics::abandoned_records().increment(1);
            self.added.abandoned += 1;
        }
    }

    async fn read_events(&mut self) {
        if self.outbox.len() + EVENT_BATCH_LEN > OUTBOX_LEN_MAX {
            self.has_unread_events = true;
            return;
        }
        let after = self.added.acknowledged;
        let batch = history::read(&self.accounting.events, after, EVENT_BATCH_LEN).await;
        let now = self.accounting.member.lease_time();
        let blocked_since = self.blocked_since.take().unwrap_or(now);
        let is_patient = now < blocked_since.plus_seconds(EVENT_COPY_WAIT_SECONDS);
        match batch.filter(|batch| !(batch.may_come && is_patient)) {
            Some(batch) => self.add_events(&batch),
            None => self.blocked_since = Some(blocked_since),
        }
    }

    fn add_events(&mut self, batch: &EventBatch) {
        if let Some(missing) = batch.missing.filter(|missing| *missing > self.added.lost_until) {
            let after = self.added.acknowledged;
            tracing::error!(event = "radius_accounting_lost", %after, until = %missing);
            metrics::gaps().increment(1);
            self.added.lost_until = missing;
        }
        self.has_unread_events = batch.events.len() >= EVENT_BATCH_LEN;
        if batch.last <= self.added.acknowledged {
            return;
        }
        let view = self.accounting.member.view();
        let recorder = recorder(&*view, &mut self.index);
        let mut previous = self.added.acknowledged;
        for (id, event) in &batch.events {
            if let Some(record) = recorder.of_event(*id, event) {
                self.outbox.add(record, Origin::EventAfter(previous), id.at);
            }
            previous = *id;
        }
        self.added.acknowledged = batch.last;
    }

    /// Adds the records of running leases. Starts and Stops of events go first.
    fn scan_leases(&mut self) {
        let is_behind = self.has_unread_events || self.blocked_since.is_some();
        if is_behind || self.outbox.ready_len() > SCAN_RECORDS_MAX {
            return;
        }
        let now = self.accounting.member.lease_time();
        let origin = Origin::ScanAfter(self.scan.done_until);
        let view = self.accounting.member.view();
        for (status, lease) in self.scan.step(&*view, now) {
            // A session that the server ignores must not fill the outbox with its updates.
            if status == Status::InterimUpdate && self.outbox.has(lease.address) {
                continue;
            }
            if let Some(record) = recorder(&*view, &mut self.index).of_lease(status, lease, now) {
                self.outbox.add(record, origin, now);
            }
        }
        self.added.scanned_until = self.scan.done_until;
    }

    fn send(&mut self) {
        while self.in_flight.len() < ACCOUNTING_IN_FLIGHT_MAX {
            let Some((ticket, record)) = self.outbox.take() else { return };
            let request = record.request(self.accounting.member.wall_time());
            let client = Arc::clone(&self.client);
            // An invented or repeated record would be stored, so a real one is the test.
            let suspect = self.servers_to_test.pop();
            self.in_flight.spawn(async move {
                if let Some(server) = suspect
                    && client.send_to(server, &request, NEXT_SERVER_AFTER).await.is_some()
                {
                    return (ticket, true);
                }
                let is_acknowledged = client.send(&request).await.is_some();
                if !is_acknowledged {
                    sleep(RETRY_PAUSE).await;
                }
                (ticket, is_acknowledged)
            });
        }
    }

    fn publish_backlog(&self) {
        let has_more = self.has_unread_events || self.blocked_since.is_some();
        let oldest = self.outbox.oldest().into_iter().chain(self.blocked_since).min();
        let unread = has_more.then_some(self.added.acknowledged.at);
        let now = self.accounting.member.lease_time();
        let sent_until = oldest.into_iter().chain(unread).min().unwrap_or(now);
        let len = self.outbox.len();
        metrics::set_backlog(len, oldest.map_or(0, |oldest| now.seconds_since(oldest)));
        *self.accounting.backlog.lock() = Some(Backlog { len, has_more, oldest, sent_until });
    }

    fn commit(&self) {
        let progress = self.outbox.completed(self.added);
        let member = &self.accounting.member;
        let committed = member.view().globals().accounting.as_ref().map(|state| state.progress);
        let advances = committed.is_some_and(|committed| {
            progress.acknowledged > committed.acknowledged
                || progress.scanned_until > committed.scanned_until
                || progress.lost_until > committed.lost_until
                || progress.abandoned > committed.abandoned
        });
        // If this fails, the next commit includes it.
        if advances {
            member.propose_many(vec![Command::AdvanceAccounting(progress)], Box::new(drop));
        }
    }
}

fn log_abandoned(record: &Record) {
    let (address, len) = record.lease;
    tracing::error!(
        event = "radius_accounting_abandoned",
        kind = record.status.as_str(),
        session = record.text(attribute::ACCT_SESSION_ID),
        user = record.text(attribute::USER_NAME),
        lease = %format_args!("{address}/{len}"),
        event_timestamp = record.at.seconds(),
    );
}

fn recorder<'a>(view: &'a impl LedgerView, index: &'a mut Option<NetworkIndex>) -> Recorder<'a> {
    let globals = view.globals();
    index.take_if(|index| index.revision() != globals.settings.revision);
    let index = index.get_or_insert_with(|| NetworkIndex::new(&globals.settings));
    Recorder { globals, hosts: view.hosts(), index }
}
