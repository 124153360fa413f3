//! Bulk leasequery to one server. The rules are D-41 to D-53 and B-43 to B-51.
//!
//! An answer may have a million records, and the connection may be lost before its end. No document
//! defines how to resume an answer in the middle. So each attempt opens one connection, and sends
//! all queries again that have no complete answer. `transactions` decides when an answer is
//! complete.
//!
//! Records go to the collector as they arrive, also those of an attempt that fails. A retry
//! receives them a second time, and the collector replaces them. Servers read few queries at a
//! time, so at most `queries_at_once` are outstanding.

use super::answer::{ServerIndex, StatusReport};
use super::connection::{ServerConnection, TcpSettings};
use super::draw::Draw;
use super::error::RequestorError;
use super::event::{BATCH_LEN, ConnectionNotice, QueryEvent, ServerReport, Sink};
use super::local_times;
use super::protocol::Protocol;
use super::query::QueryMode;
use super::transactions::{AnswerPart, ProtocolError, QueryOutcome, Transactions};
use super::unix_seconds::UnixSeconds;
use std::collections::VecDeque;
use std::net::SocketAddr;

/// The settings and the state for one server.
#[derive(Clone)]
pub(super) struct Task<F: Protocol> {
    pub(super) server: SocketAddr,
    pub(super) index: ServerIndex,
    pub(super) format: F,
    pub(super) settings: TcpSettings,
    /// True until the times of the queries have been converted to the server's clock.
    pub(super) has_local_times: bool,
    pub(super) clock: fn() -> UnixSeconds,
    pub(super) draw: Draw,
    pub(super) sink: Sink<F::Record>,
    /// If true, a server that refuses a connection gets the queries over UDP, and no second
    /// attempt.
    pub(super) can_use_udp: bool,
    /// If true, connections are not reported, because they would be taken for the active query's.
    pub(super) fills_gap: bool,
}

impl<F: Protocol> Task<F> {
    pub(super) async fn notice(&self, notice: ConnectionNotice) {
        // If nobody receives events any more, the run is over.
        let _ = self.sink.send(QueryEvent::Notice(self.index, notice)).await;
    }

    pub(super) async fn hand_on(&self, records: &mut Vec<F::Record>) {
        if !records.is_empty() {
            let batch = std::mem::replace(records, Vec::with_capacity(BATCH_LEN));
            let _ = self.sink.send(QueryEvent::Records(batch)).await;
        }
    }

    pub(super) fn protocol_error(&self, error: ProtocolError) -> RequestorError {
        let server = self.server;
        match error {
            ProtocolError::ForeignXid(xid) => RequestorError::ForeignXid { server, xid },
            ProtocolError::Unexpected(message_type) => {
                RequestorError::Unexpected { server, message_type }
            }
        }
    }
}

/// Sends the queries to one server, with the permitted number of attempts.
pub(super) async fn bulk<F: Protocol>(mut task: Task<F>, queries: &[F::Query]) -> ServerReport {
    let report = ServerReport::new(task.server, QueryMode::Bulk, queries.len());
    let mut answers =
        Answers { report, waiting: (0..queries.len()).collect(), terminated: Vec::new() };
    let mut queries = queries.to_vec();
    let mut failed = 0;
    answers.report.error = loop {
        let Err(error) = attempt(&mut task, &mut queries, &mut answers).await else { break None };
        failed += 1;
        let may_pass = error.may_pass() && !(task.can_use_udp && error.refuses_connections());
        if !may_pass || failed >= task.settings.attempts {
            break Some(error);
        }
        // [D-40] The requestor waits after QueryTerminated, too, because the server may be
        // overloaded.
        let wait = task.draw.backoff(failed, task.settings.retry_wait_max);
        task.notice(ConnectionNotice::Retrying { error, wait }).await;
        tokio::time::sleep(wait).await;
    };
    answers.report
}

/// The outcomes of completed queries, and the queries that are still to be sent.
struct Answers {
    report: ServerReport,
    waiting: VecDeque<usize>,
    /// The queries that the server has ended early on this connection.
    terminated: Vec<(usize, StatusReport)>,
}

impl Answers {
    /// Handles the end of an answer. A server that may lack leases ends every answer early, so the
    /// other queries continue on the same connection.
    fn finish(&mut self, query: usize, outcome: QueryOutcome) {
        match outcome {
            QueryOutcome::Refused(status) if status.is_terminated() => {
                self.terminated.push((query, status));
            }
            outcome => self.report.outcomes[query] = Some(outcome),
        }
    }
}

/// Sends the queries that have no complete answer, on one connection.
async fn attempt<F: Protocol>(
    task: &mut Task<F>,
    queries: &mut Vec<F::Query>,
    answers: &mut Answers,
) -> Result<(), RequestorError> {
    if task.has_local_times {
        *queries = convert_times(task, queries, answers).await?;
        task.has_local_times = false;
        if answers.waiting.is_empty() {
            return Ok(());
        }
    }
    let mut transactions = Transactions::new(task.format.dialect());
    let mut records = Vec::with_capacity(BATCH_LEN);
    let done = ask_and_receive(task, queries, answers, &mut transactions, &mut records).await;
    // Complete records count, even if the connection fails later.
    task.hand_on(&mut records).await;
    answers.waiting.extend(transactions.outstanding());
    let terminated = std::mem::take(&mut answers.terminated);
    answers.waiting.extend(terminated.iter().map(|(query, _)| query));
    // The status says more than the loss of the connection that may follow it.
    match terminated.into_iter().next() {
        Some((_, status)) => Err(RequestorError::Refused { server: task.server, status }),
        None => done,
    }
}

/// Returns the queries with their times on the server's clock. If the server refuses the probe for
/// a query, that refusal becomes the query's outcome.
async fn convert_times<F: Protocol>(
    task: &mut Task<F>,
    queries: &[F::Query],
    answers: &mut Answers,
) -> Result<Vec<F::Query>, RequestorError> {
    let mut converted = queries.to_vec();
    for index in answers.waiting.clone() {
        match local_times::convert(task, QueryMode::Bulk, &queries[index]).await {
            Err(RequestorError::Refused { status, .. }) if !status.is_terminated() => {
                answers.waiting.retain(|waiting| *waiting != index);
                answers.report.outcomes[index] = Some(QueryOutcome::Refused(status));
            }
            result => converted[index] = result?,
        }
    }
    Ok(converted)
}

async fn ask_and_receive<F: Protocol>(
    task: &mut Task<F>,
    queries: &[F::Query],
    answers: &mut Answers,
    transactions: &mut Transactions,
    records: &mut Vec<F::Record>,
) -> Result<(), RequestorError> {
    let limit = task.settings.data_timeout(task.format.dialect());
    // [D-50] [B-06] The identifiers are consecutive, so all of them are new to the connection.
    // Nobody can predict the first one.
    let mut xid = task.draw.xid() & F::XID_MASK;
    let mut parts = Vec::new();
    let mut connection =
        ServerConnection::open(task.server, &task.format, &task.settings, xid).await?;
    if !task.fills_gap {
        task.notice(ConnectionNotice::Connected { secure: task.settings.tls.is_some() }).await;
    }
    loop {
        while transactions.outstanding_len() < task.settings.queries_at_once.max(1)
            && let Some(query) = answers.waiting.pop_front()
        {
            xid = xid.wrapping_add(1) & F::XID_MASK;
            transactions.ask(query, xid);
            let frame = task.format.encode(&queries[query], QueryMode::Bulk, xid)?;
            connection.send(&frame, limit).await?;
            // Servers of RFC 6926 end an answer early when the requestor closes its side.
            if answers.waiting.is_empty() && task.may_half_close() {
                connection.close_our_end().await;
            }
        }
        // [D-52] All queries are answered.
        if transactions.outstanding_len() == 0 {
            connection.close_our_end().await;
            return Ok(());
        }
        connection.receive(limit).await?;
        let received = (task.clock)();
        while let Some(reply) = connection.next_reply(received, task.index)? {
            F::receive_bulk(transactions, reply, &mut parts)
                .map_err(|error| task.protocol_error(error))?;
            for part in parts.drain(..) {
                match part {
                    AnswerPart::Record { query, record }
                        if F::is_about(&record, &queries[query]) =>
                    {
                        records.push(record);
                    }
                    AnswerPart::Record { .. } => answers.report.ignored_count += 1,
                    AnswerPart::Complete { query, outcome } => answers.finish(query, outcome),
                }
            }
            if records.len() >= BATCH_LEN {
                task.hand_on(records).await;
            }
        }
        task.hand_on(records).await;
    }
}

impl<F: Protocol> Task<F> {
    fn may_half_close(&self) -> bool {
        self.settings.half_close && self.format.dialect() == super::query::Dialect::Draft
    }
}

#[cfg(test)]
#[path = "bulk_tests.rs"]
mod tests;
