//! The timeouts of a leasequery connection.

use super::caller::CloseReason;
use super::requestor_rights::RequestorRights;
use replication_ledger::LeasequeryDialect;
use std::time::Duration;

/// The times from which the timeouts of a connection count, by uptime.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ConnectionTimeouts {
    /// True if a whole message has arrived.
    is_begun: bool,
    /// The time since which no query is being answered.
    quiet_since: Duration,
    /// The time since which a message has been incomplete.
    partial_since: Option<Duration>,
}

impl ConnectionTimeouts {
    /// Starts for a connection that was just accepted.
    pub(crate) fn new(uptime: Duration) -> ConnectionTimeouts {
        ConnectionTimeouts { is_begun: false, quiet_since: uptime, partial_since: None }
    }

    /// Records the arrival of octets that may be an incomplete message.
    // Further octets do not extend the timeout, because the whole message must arrive in time.
    pub(crate) fn received_octets(&mut self, uptime: Duration) {
        self.partial_since.get_or_insert(uptime);
    }

    /// Records the arrival of a whole message, and perhaps of a part of the next one.
    pub(crate) fn received_message(&mut self, uptime: Duration, is_partial: bool) {
        self.is_begun = true;
        self.quiet_since = uptime;
        self.partial_since = is_partial.then_some(uptime);
    }

    /// Starts the timeouts again, because this server kept the requestor waiting.
    // The rest of an incomplete message may have arrived without being read.
    pub(crate) fn pause(&mut self, uptime: Duration) {
        self.quiet_since = uptime;
        self.partial_since = self.partial_since.map(|_| uptime);
    }

    /// Returns when the connection will be closed, and why. `None` while an active leasequery runs
    /// and no message is incomplete.
    // [B-58] [D-63] [D-67] Idle connections are closed. [B-59] [D-62] All others stay open.
    pub(crate) fn end(
        &self,
        rights: &RequestorRights,
        dialect: Option<LeasequeryDialect>,
        is_followed: bool,
    ) -> Option<(Duration, CloseReason)> {
        if !self.is_begun {
            let end = self.quiet_since + rights.first_query_timeout;
            return Some((end, CloseReason::FirstQueryTimeout));
        }
        let since = self.partial_since.or((!is_followed).then_some(self.quiet_since))?;
        Some((since + rights.data_timeout(dialect), CloseReason::DataTimeout))
    }
}
