//! Active leasequery to one server (RFC 7724 sections 7.1 to 7.4.1): reports every change, also
//! those that happen while the connection is lost. The rules are.
//! DHCPv6 works in the same way (RFC 7653 section 8, Y-30 and Y-31).
//!
//! [`Resume`] remembers the latest base-time up to which all changes have arrived. A new connection
//! requests the changes since then. The server sends these (catch-up) mixed with new ones. The
//! caller must store the time if it wants to resume after a restart.
//!
//! Consider before a change:
//! - Messages of the catch-up are not in the order of time, so their base-time does not count. If
//!   the connection is lost then, the next one starts at the same time as this one.
//! - A server that cannot send all missed changes sends DataMissing. Then `gaps` requests them,
//!   while changes continue to arrive.
//! - A server's clock can stop while the connection is open. A late message looks the same, so only
//!   a new connection can measure the clock again.
//! - Bindings arrive more than once, so the caller must reconcile them.

use super::answer::{QueryStatus, Record, Reply, StatusReport};
use super::bulk::Task;
use super::connection::ServerConnection;
use super::error::RequestorError;
use super::event::{BATCH_LEN, ConnectionNotice};
use super::gaps::Gaps;
use super::local_times;
use super::protocol::Protocol;
use super::query::QueryMode;
use super::transactions::ProtocolError;
use server_wire::MessageType;
use std::time::Duration;
use tokio::time::Instant;

/// A message that arrives after this much silence has not waited behind others.
const IDLE: Duration = Duration::from_secs(1);
/// The largest error of a time that was converted to a server's clock, in seconds.
const CONVERSION_ERROR_SECONDS: i64 = 3;

/// The time from which changes are missing, by the clock of one server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Resume {
    latest: Option<u32>,
    /// The query-start-time of this connection, during the catch-up.
    catching_up_from: Option<u32>,
}

/// The meaning of a message in an active leasequery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ActiveStep<R = Record> {
    /// A binding as it is now.
    Record(R),
    /// The server has no news, but it is alive.
    Alive,
    /// Catch-up is complete.
    CaughtUp,
    /// The server cannot send the changes between these two times, which are by its clock.
    Gap {
        /// The query-start-time of this connection.
        start_time: u32,
        /// The base-time of the message that reported the gap.
        end_time: Option<u32>,
    },
    /// The server ends the query.
    Ended(StatusReport),
}

impl Resume {
    /// Resumes from this second of the server's clock. Without one, only new changes are requested.
    pub fn from(start_time: Option<u32>) -> Resume {
        Resume { latest: start_time, catching_up_from: None }
    }

    /// Returns the time up to which all changes have arrived.
    pub fn latest(&self) -> Option<u32> {
        self.latest
    }

    /// Starts a new query and returns its query-start-time.
    pub fn begin(&mut self) -> Option<u32> {
        self.catching_up_from = self.latest;
        self.latest
    }

    /// Handles a DHCPv4 message of the server.
    ///
    /// # Errors
    /// The message does not belong into an active leasequery.
    pub fn receive(&mut self, reply: Reply) -> Result<ActiveStep, ProtocolError> {
        let message_type = reply.message_type;
        match message_type {
            MessageType::LeaseActive | MessageType::LeaseUnassigned => {
                // There is at least one message for each changed binding, with its present
                // state.
                let record = reply.record.ok_or(ProtocolError::Unexpected(message_type))?;
                self.advance(reply.base_time);
                Ok(ActiveStep::Record(record))
            }
            MessageType::LeaseQueryStatus | MessageType::LeaseQueryDone => {
                let is_done = message_type == MessageType::LeaseQueryDone;
                Ok(self.receive_status(reply.status, is_done, reply.base_time))
            }
            _ => Err(ProtocolError::Unexpected(message_type)),
        }
    }

    /// Handles the status of a message. `is_done` if its type ends the query.
    pub(super) fn receive_status<R>(
        &mut self,
        status: StatusReport,
        is_done: bool,
        base_time: Option<u32>,
    ) -> ActiveStep<R> {
        let step = match status.status {
            _ if is_done => ActiveStep::Ended(status),
            QueryStatus::ConnectionActive | QueryStatus::Success => ActiveStep::Alive,
            QueryStatus::CatchUpComplete => {
                self.catching_up_from = None;
                // After a restore, the server's clock can be behind the previous resume point.
                self.latest = base_time.or(self.latest);
                ActiveStep::CaughtUp
            }
            QueryStatus::DataMissing => match self.catching_up_from.take() {
                // [A-31] [Y-31] The bulk query has the same start time, and the end time that the
                // server names.
                Some(start_time) => {
                    self.latest = base_time.or(self.latest);
                    ActiveStep::Gap { start_time, end_time: base_time }
                }
                None => ActiveStep::Alive,
            },
            _ => ActiveStep::Ended(status),
        };
        self.advance(base_time);
        step
    }

    // [A-30] [Y-30] The base-time counts only after the catch-up.
    fn advance(&mut self, base_time: Option<u32>) {
        if self.catching_up_from.is_none() {
            self.latest = self.latest.max(base_time);
        }
    }
}

/// Follows one server until the run ends. Returns only after an error that a retry cannot help.
pub(super) async fn follow<F: Protocol>(
    mut task: Task<F>,
    query: F::Query,
    everything_first: bool,
) -> RequestorError {
    let (local_start, server_start) = match std::mem::take(&mut task.has_local_times) {
        true => (F::start_time(&query), None),
        false => (None, F::start_time(&query)),
    };
    let (resume, gaps) = (Resume::from(server_start), Gaps::new(everything_first));
    let mut following = Following { query, resume, local_start, gaps };
    loop {
        let began = Instant::now();
        let error = following.attempt(&mut task).await;
        if !may_follow_again(&error) {
            return error;
        }
        // Attempts are at least the idle timeout apart.
        let wait = task.settings.active_retry_pause.saturating_sub(began.elapsed());
        task.notice(ConnectionNotice::Retrying { error, wait }).await;
        tokio::time::sleep(wait).await;
    }
}

/// After a timeout the requestor connects again, as after other lost connections.
fn may_follow_again(error: &RequestorError) -> bool {
    error.may_pass()
}

struct Following<F: Protocol> {
    query: F::Query,
    resume: Resume,
    /// The start time by the requestor's clock. It applies while there is no resume point: a DHCPv4
    /// server without changes may send its first base-time only after a minute.
    local_start: Option<u32>,
    gaps: Gaps,
}

impl<F: Protocol> Following<F> {
    /// Opens one connection and returns the reason why it ended.
    async fn attempt(&mut self, task: &mut Task<F>) -> RequestorError {
        let mut records = Vec::with_capacity(BATCH_LEN);
        let ended = self.receive_changes(task, &mut records).await;
        task.hand_on(&mut records).await;
        match ended {
            Err(error) => error,
            Ok(status) => RequestorError::Refused { server: task.server, status },
        }
    }

    async fn receive_changes(
        &mut self,
        task: &mut Task<F>,
        records: &mut Vec<F::Record>,
    ) -> Result<StatusReport, RequestorError> {
        if self.resume.latest().is_none() {
            let query = F::over_tcp(&self.query, self.local_start, None);
            let query = local_times::convert(task, QueryMode::Active, &query).await?;
            self.resume = Resume::from(F::start_time(&query));
        }
        let xid = task.draw.xid() & F::XID_MASK;
        let mut connection =
            ServerConnection::open(task.server, &task.format, &task.settings, xid).await?;
        task.notice(ConnectionNotice::Connected { secure: task.settings.tls.is_some() }).await;
        // One active query on the connection, and nothing beside it.
        let query = F::over_tcp(&self.query, self.resume.begin(), None);
        let frame = task.format.encode(&query, QueryMode::Active, xid)?;
        connection.send(&frame, task.settings.data_timeout(task.format.dialect())).await?;
        self.local_start.get_or_insert((task.clock)().plus(-CONVERSION_ERROR_SECONDS).unix());
        self.gaps.request_table(task, &self.query).await;
        let limit: Duration = task.settings.active_receive_timeout;
        let mut steps = Vec::new();
        let mut was_idle = false;
        loop {
            let waiting_since = Instant::now();
            connection.receive(limit).await?;
            was_idle |= waiting_since.elapsed() >= IDLE && self.resume.catching_up_from.is_none();
            let received = (task.clock)();
            while let Some(reply) = connection.next_reply(received, task.index)? {
                if F::xid(&reply) != xid {
                    return Err(task.protocol_error(ProtocolError::ForeignXid(F::xid(&reply))));
                }
                // [B-47] The next catch-up repeats this message, with times that can be converted.
                if std::mem::take(&mut was_idle)
                    && connection.clock().has_shifted()
                    && !F::status(&reply).is_terminated()
                {
                    return Err(RequestorError::ClockShifted { server: task.server });
                }
                F::receive_active(&mut self.resume, reply, &mut steps)
                    .map_err(|error| task.protocol_error(error))?;
                for step in steps.drain(..) {
                    match step {
                        ActiveStep::Record(record) => records.push(record),
                        ActiveStep::Alive => {}
                        ActiveStep::CaughtUp => task.notice(ConnectionNotice::CaughtUp).await,
                        ActiveStep::Gap { start_time, end_time } => {
                            self.gaps.fill(task, &self.query, start_time, end_time).await;
                        }
                        ActiveStep::Ended(status) => return Ok(status),
                    }
                }
                if records.len() >= BATCH_LEN {
                    task.hand_on(records).await;
                }
            }
            task.hand_on(records).await;
        }
    }
}

#[cfg(test)]
#[path = "active_tests.rs"]
mod tests;
