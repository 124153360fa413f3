//! Converts a query's start and end times from the requestor's clock to a server's clock (B-10).
//!
//! The clocks can be far apart: a Leasehold cluster that is restored from a backup continues from
//! the time of that backup. The protocols have no request for the server's time, so the requestor
//! sends a probe on a separate connection and reads the base-time of the first reply.
//!
//! The probe is the original query with the widest possible time range. It therefore needs no
//! additional permission, and it returns a record whenever the original query would. That matters
//! in DHCPv4, where an empty bulk response has no base-time.

use super::answer::{QueryStatus, ServerClock};
use super::bulk::Task;
use super::connection::ServerConnection;
use super::error::RequestorError;
use super::protocol::Protocol;
use super::query::QueryMode;
use super::transactions::ProtocolError;
use std::time::Duration;

/// The start time that selects every change, in seconds since 1970.
pub(super) const EARLIEST: u32 = 1;

/// How long to wait for the server to close the probe's connection. Until it does, the connection
/// counts against the server's limit for this requestor.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(250);

/// Returns the query with its times converted to the server's clock.
// [B-10] If the server sends no base-time, the clocks are assumed to be synchronized.
pub(super) async fn convert<F: Protocol>(
    task: &mut Task<F>,
    mode: QueryMode,
    query: &F::Query,
) -> Result<F::Query, RequestorError> {
    let times = [F::start_time(query), F::end_time(query)];
    if times == [None, None] {
        return Ok(query.clone());
    }
    let clock = read_clock(task, mode, &F::over_tcp(query, Some(EARLIEST), None)).await?;
    let [start_time, end_time] = times.map(|time| Some(clock.server_time(time?)));
    Ok(F::over_tcp(query, start_time, end_time))
}

async fn read_clock<F: Protocol>(
    task: &mut Task<F>,
    mode: QueryMode,
    probe: &F::Query,
) -> Result<ServerClock, RequestorError> {
    let limit = task.settings.data_timeout(task.format.dialect());
    let xid = task.draw.xid() & F::XID_MASK;
    let mut connection =
        ServerConnection::open(task.server, &task.format, &task.settings, xid).await?;
    connection.send(&task.format.encode(probe, mode, xid)?, limit).await?;
    let reply = loop {
        connection.receive(limit).await?;
        if let Some(reply) = connection.next_reply((task.clock)(), task.index)? {
            break reply;
        }
    };
    if F::xid(&reply) != xid {
        return Err(task.protocol_error(ProtocolError::ForeignXid(F::xid(&reply))));
    }
    let clock = connection.clock();
    connection.abandon(CLOSE_TIMEOUT).await;
    let status = F::status(&reply).clone();
    match status.status {
        QueryStatus::Success
        | QueryStatus::DataMissing
        | QueryStatus::ConnectionActive
        | QueryStatus::CatchUpComplete => Ok(clock),
        // The original query must not be sent: it might succeed with unconverted times.
        _ => Err(RequestorError::Refused { server: task.server, status }),
    }
}

#[cfg(test)]
#[path = "local_times_tests.rs"]
mod tests;
