//! Requests by bulk leasequery what an active leasequery does not deliver, on a second connection.
//!
//! The active query has already moved its resume point past a gap, so only this module remembers
//! it. A server that may lack leases ends every bulk reply early, possibly for a day. The query is
//! therefore repeated, with growing pauses, until it completes or is refused.

use super::bulk::{Task, bulk};
use super::error::RequestorError;
use super::event::ConnectionNotice;
use super::local_times::EARLIEST;
use super::protocol::Protocol;
use super::transactions::QueryOutcome;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::task::{AbortHandle, JoinSet};

/// The longest pause between two bulk queries for one gap.
const RETRY_MAX: Duration = Duration::from_secs(600);

/// The bulk queries for one server. Dropping it ends them.
pub(super) struct Gaps {
    /// True if the caller keeps a table of all bindings, and not only a list of changes.
    keeps_table: bool,
    has_requested_table: bool,
    tasks: JoinSet<()>,
    /// The task and the start time of the latest gap.
    latest: Option<(AbortHandle, u32)>,
    /// The number of queries that have failed in a row. A new gap does not shorten the pauses.
    failed: Arc<AtomicU32>,
}

impl Gaps {
    pub(super) fn new(keeps_table: bool) -> Gaps {
        Gaps {
            keeps_table,
            has_requested_table: false,
            tasks: JoinSet::new(),
            latest: None,
            failed: Arc::default(),
        }
    }

    /// Requests all bindings once, if the caller keeps a table.
    pub(super) async fn request_table<F: Protocol>(
        &mut self,
        task: &mut Task<F>,
        query: &F::Query,
    ) {
        if self.keeps_table && !std::mem::replace(&mut self.has_requested_table, true) {
            self.spawn(task, query, None, None).await;
        }
    }

    /// Requests the changes between two times of the server's clock, and those of an earlier gap
    /// that is still open.
    pub(super) async fn fill<F: Protocol>(
        &mut self,
        task: &mut Task<F>,
        query: &F::Query,
        mut start_time: u32,
        end_time: Option<u32>,
    ) {
        // [A-31] [Y-31] After a restore, the server's clock can be behind the start time. After a
        // partition, it can have learned of changes that are older than the start time. Unlike a
        // query without times, this one returns ended DHCPv6 leases.
        if self.keeps_table || end_time.is_some_and(|end_time| end_time < start_time) {
            start_time = EARLIEST;
        }
        if let Some((open, earlier)) = self.latest.take().filter(|(open, _)| !open.is_finished()) {
            open.abort();
            start_time = start_time.min(earlier);
        }
        let handle = self.spawn(task, query, Some(start_time), end_time).await;
        self.latest = Some((handle, start_time));
    }

    async fn spawn<F: Protocol>(
        &mut self,
        task: &mut Task<F>,
        query: &F::Query,
        start_time: Option<u32>,
        end_time: Option<u32>,
    ) -> AbortHandle {
        while self.tasks.try_join_next().is_some() {}
        task.notice(ConnectionNotice::Gap { start_time, end_time }).await;
        let task = Task { draw: task.draw.split(), fills_gap: true, ..task.clone() };
        let query = F::over_tcp(query, start_time, end_time);
        self.tasks.spawn(repeat_until_complete(task, query, Arc::clone(&self.failed)))
    }
}

async fn repeat_until_complete<F: Protocol>(
    mut task: Task<F>,
    query: F::Query,
    failed: Arc<AtomicU32>,
) {
    let attempts = std::mem::replace(&mut task.settings.attempts, 1).max(1);
    let mut is_reported = false;
    while let Some(error) = attempt(&mut task, &query).await {
        let failed = failed.fetch_add(1, Ordering::Relaxed) + 1;
        let may_pass = error.may_pass();
        if !may_pass || failed >= attempts && !std::mem::replace(&mut is_reported, true) {
            task.notice(ConnectionNotice::GapLeft { error }).await;
        }
        if !may_pass {
            return;
        }
        tokio::time::sleep(task.draw.backoff(failed, RETRY_MAX)).await;
    }
    failed.store(0, Ordering::Relaxed);
    task.notice(ConnectionNotice::GapFilled).await;
}

/// Sends the query once. Returns the reason if the reply is incomplete.
async fn attempt<F: Protocol>(task: &mut Task<F>, query: &F::Query) -> Option<RequestorError> {
    let once = Task { draw: task.draw.split(), ..task.clone() };
    let report = bulk(once, std::slice::from_ref(query)).await;
    let refused = report.outcomes.into_iter().flatten().find_map(|outcome| match outcome {
        QueryOutcome::Refused(status) => {
            Some(RequestorError::Refused { server: task.server, status })
        }
        _ => None,
    });
    report.error.or(refused)
}
