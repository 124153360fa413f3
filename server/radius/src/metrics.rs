//! The counters of this crate.

use metrics::{counter, describe_counter};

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

/// Describes each metric for the exporter. Must be called once, after the exporter is installed.
pub fn describe() {
    describe_counter!(
        "leasehold_radius_access_total",
        "RADIUS authorizations of new and known subscribers by this member, by result"
    );
    // Prometheus does not see the first increment of a counter that it has not read before.
    for result in AccessResult::ALL {
        result.counter(false).absolute(0);
        result.counter(true).absolute(0);
    }
}
