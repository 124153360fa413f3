//! The counters of this crate.

use crate::accounting::Status;
use metrics::{counter, describe_counter, describe_gauge, gauge};

/// The result of an Access-Request.
#[derive(Clone, Copy, Debug)]
pub(crate) enum AccessResult {
    Accepted,
    Rejected,
    /// A known subscriber was rejected, but was not blocked.
    RejectIgnored,
    Unanswered,
}

impl AccessResult {
    const ALL: [AccessResult; 4] =
        [Self::Accepted, Self::Rejected, Self::RejectIgnored, Self::Unanswered];

    fn as_str(self) -> &'static str {
        match self {
            AccessResult::Accepted => "accepted",
            AccessResult::Rejected => "rejected",
            AccessResult::RejectIgnored => "reject_ignored",
            AccessResult::Unanswered => "unanswered",
        }
    }

    /// Counts a request. `is_recheck` is true if the subscriber had a host.
    pub(crate) fn count(self, is_recheck: bool) {
        self.counter(is_recheck).increment(1);
    }

    fn counter(self, is_recheck: bool) -> metrics::Counter {
        let kind = if is_recheck { "recheck" } else { "new" };
        counter!("leasehold_radius_access_total", "kind" => kind, "result" => self.as_str())
    }
}

/// Counts an acknowledged Accounting-Request.
pub(crate) fn count_record(status: Status) {
    records(status).increment(1);
}

fn records(status: Status) -> metrics::Counter {
    counter!("leasehold_radius_accounting_total", "kind" => status.as_str())
}

pub(crate) fn abandoned_records() -> metrics::Counter {
    counter!("leasehold_radius_accounting_abandoned_total")
}

pub(crate) fn gaps() -> metrics::Counter {
    counter!("leasehold_radius_accounting_gaps_total")
}

pub(crate) fn set_backlog(records: usize, seconds: u32) {
    gauge!("leasehold_radius_accounting_backlog_records").set(records as f64);
    gauge!("leasehold_radius_accounting_backlog_seconds").set(f64::from(seconds));
}

pub(crate) fn removed_hosts() -> metrics::Counter {
    counter!("leasehold_radius_hosts_removed_total")
}

/// Describes each metric for the exporter. Must be called once, after the exporter is installed.
pub fn describe() {
    describe_counter!(
        "leasehold_radius_access_total",
        "RADIUS authorizations of new and known subscribers by this member, by result"
    );
    describe_counter!(
        "leasehold_radius_accounting_total",
        "RADIUS accounting records of this member that a server has acknowledged, by kind"
    );
    describe_counter!(
        "leasehold_radius_accounting_abandoned_total",
        "RADIUS accounting records that this member has given up because the servers ignored them"
    );
    describe_counter!(
        "leasehold_radius_accounting_gaps_total",
        "Times that this member found lease events deleted before RADIUS accounting had read them"
    );
    describe_gauge!(
        "leasehold_radius_accounting_backlog_records",
        "Unacknowledged RADIUS accounting records in the leader's memory; 0 on other members"
    );
    describe_gauge!(
        "leasehold_radius_accounting_backlog_seconds",
        "Age of the leader's oldest unacknowledged RADIUS accounting record; 0 on other members"
    );
    describe_counter!(
        "leasehold_radius_hosts_removed_total",
        "Unused RADIUS hosts that this member has removed as the leader"
    );
    // Prometheus does not see the first increment of a counter that it has not read before.
    removed_hosts().absolute(0);
    abandoned_records().absolute(0);
    gaps().absolute(0);
    set_backlog(0, 0);
    for status in Status::ALL {
        records(status).absolute(0);
    }
    for result in AccessResult::ALL {
        result.counter(false).absolute(0);
        result.counter(true).absolute(0);
    }
}
