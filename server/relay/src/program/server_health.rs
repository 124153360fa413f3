//! Detects which DHCP servers answer.

use crate::boot_time::BootTime;
use std::net::SocketAddrV4;
use std::time::Duration;

/// If a server got a message and sent nothing for this time, it counts as silent.
const SILENT_AFTER: Duration = Duration::from_secs(10);

/// A leasequery without an answer ends within this time.
const QUERY_TIME: Duration = Duration::from_secs(17);

/// The time for which the outcome of a leasequery over UDP describes its server.
const RECENT: Duration = Duration::from_secs(60);

/// The state of one DHCP server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ServerHealth<A = SocketAddrV4> {
    pub(crate) server: A,
    /// The time of the first message since the last answer.
    asked_at: Option<BootTime>,
    pub(crate) is_silent: bool,
    /// The time of its last answer of any kind.
    pub(crate) answered_at: Option<BootTime>,
    /// True if it has ended its last bulk reply early.
    pub(crate) may_lack_leases: bool,
    /// The time of its last answer to a leasequery over UDP.
    query_answered_at: Option<BootTime>,
    /// The last time at which it left a leasequery over UDP unanswered while it ran.
    query_ignored_at: Option<BootTime>,
    /// True if nothing explains that: it has neither answered other queries nor lacked leases.
    has_ignored_query: bool,
    /// True if the operator was told that it ignores leasequeries.
    is_reported: bool,
}

impl<A> ServerHealth<A> {
    /// Starts with a server that got no message yet.
    pub(crate) fn new(server: A) -> Self {
        ServerHealth {
            server,
            asked_at: None,
            is_silent: false,
            answered_at: None,
            may_lack_leases: false,
            query_answered_at: None,
            query_ignored_at: None,
            has_ignored_query: false,
            is_reported: false,
        }
    }

    /// Records that the server got a message.
    pub(crate) fn asked(&mut self, now: BootTime) {
        self.asked_at.get_or_insert(now);
    }

    /// True if the server has sent nothing since it got a message.
    pub(crate) fn owes_answer(&self) -> bool {
        self.asked_at.is_some()
    }

    /// Records that the server has answered. Returns true if it was silent.
    pub(crate) fn answered(&mut self, now: BootTime) -> bool {
        (self.asked_at, self.answered_at) = (None, Some(now));
        std::mem::take(&mut self.is_silent)
    }

    /// Records the end of a leasequery over UDP. The silence of a server that is down says nothing
    /// about leasequeries.
    pub(crate) fn query_ended(&mut self, now: BootTime, has_answer: bool) {
        let has_run = self.answered_at.is_some_and(|at| now.since(at) <= QUERY_TIME);
        if has_answer {
            self.query_answered_at = Some(now);
        } else if has_run {
            self.query_ignored_at = Some(now);
        }
        let is_explained = self.may_lack_leases || is_recent(self.query_answered_at, now);
        self.has_ignored_query = !is_explained && (has_run || self.has_ignored_query);
    }

    /// True if the server supports leasequery, but does not reply about every address.
    pub(crate) fn is_selective(&self, now: BootTime) -> bool {
        self.may_lack_leases
            || self.query_answered_at.is_some() && is_recent(self.query_ignored_at, now)
    }

    /// True if the server answers DHCP, but no leasequery.
    pub(crate) fn ignores_queries(&self) -> bool {
        self.has_ignored_query && !self.is_silent
    }

    /// Returns true once when the server begins to ignore leasequeries.
    pub(crate) fn begins_to_ignore_queries(&mut self) -> bool {
        let ignores = self.ignores_queries();
        !std::mem::replace(&mut self.is_reported, ignores) && ignores
    }

    /// Returns true once when the server begins to count as silent.
    pub(crate) fn becomes_silent(&mut self, now: BootTime) -> bool {
        let is_late = self.asked_at.is_some_and(|asked_at| now.since(asked_at) >= SILENT_AFTER);
        is_late && !std::mem::replace(&mut self.is_silent, true)
    }
}

fn is_recent(time: Option<BootTime>, now: BootTime) -> bool {
    time.is_some_and(|time| now.since(time) <= RECENT)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::SERVER;

    #[test]
    fn a_server_is_silent_ten_seconds_after_the_first_message_without_answer() {
        let mut health = ServerHealth::new(SERVER);
        let at = |seconds: i64| BootTime(seconds * 1000);
        assert!(!health.becomes_silent(at(100)), "it was not asked");
        health.asked(at(100));
        health.asked(at(109));
        assert!(!health.becomes_silent(at(109)));
        assert!(health.becomes_silent(at(110)) && !health.becomes_silent(at(111)));
        assert!(
            health.answered_at.is_none() && health.answered(at(112)) && !health.answered(at(113))
        );
        assert!(!health.becomes_silent(at(200)));
    }

    #[test]
    fn only_a_server_that_answers_dhcp_ignores_queries() {
        let mut health = ServerHealth::new(SERVER);
        let at = |seconds: i64| BootTime(seconds * 1000);
        health.answered(at(0));
        health.query_ended(at(100), false);
        health.answered(at(101));
        assert!(!health.ignores_queries(), "it was down");
        health.query_ended(at(117), false);
        assert!(health.begins_to_ignore_queries() && !health.begins_to_ignore_queries());
        health.query_ended(at(118), true);
        assert!(!health.ignores_queries());
    }

    #[test]
    fn a_server_that_ignores_only_some_queries_is_selective_and_not_misconfigured() {
        let at = |seconds: i64| BootTime(seconds * 1000);
        let mut health = ServerHealth::new(SERVER);
        health.answered(at(0));
        health.query_ended(at(1), false);
        assert!(!health.is_selective(at(1)), "it may not support leasequery");
        health.query_ended(at(2), true);
        health.query_ended(at(14), false);
        assert!(health.is_selective(at(14)) && !health.ignores_queries());
        health.query_ended(at(100), false);
        assert!(!health.is_selective(at(100)), "it is down");

        let mut restored = ServerHealth { may_lack_leases: true, ..ServerHealth::new(SERVER) };
        restored.answered(at(0));
        restored.query_ended(at(1), false);
        assert!(restored.is_selective(at(80_000)) && !restored.ignores_queries());
    }
}
