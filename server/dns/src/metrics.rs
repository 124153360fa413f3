//! Every metric of this crate.

use metrics::{counter, describe_counter, describe_gauge, gauge};
use replication_ledger::{DnsResult, NameEntry};

/// The result if no server of the zone answers. The update is not concluded then.
pub(crate) const AWAY: &str = "away";

/// Describes each metric for the exporter. Must be called once, after the exporter is installed.
pub fn describe() {
    describe_counter!(
        "leasehold_dns_updates_total",
        "DNS update attempts by this member, by result"
    );
    describe_gauge!("leasehold_dns_pending_addresses", "IPv4 addresses with pending DNS updates");
    describe_counter!(
        "leasehold_dns6_updates_total",
        "DNS update attempts by this member for IPv6 addresses, by result"
    );
    describe_gauge!("leasehold_dns6_pending_addresses", "IPv6 addresses with pending DNS updates");
    // Prometheus does not see the first increment of a counter that it has not read before.
    for result in DnsResult::ALL.map(DnsResult::as_str).into_iter().chain([AWAY]) {
        counter!("leasehold_dns_updates_total", "result" => result).absolute(0);
        counter!("leasehold_dns6_updates_total", "result" => result).absolute(0);
    }
}

pub(crate) fn count_update(entry: &NameEntry, result: &'static str) {
    match entry.ipv6() {
        None => counter!("leasehold_dns_updates_total", "result" => result).increment(1),
        Some(_) => counter!("leasehold_dns6_updates_total", "result" => result).increment(1),
    }
}

pub(crate) fn set_pending([ipv4, ipv6]: [usize; 2]) {
    gauge!("leasehold_dns_pending_addresses").set(ipv4 as f64);
    gauge!("leasehold_dns6_pending_addresses").set(ipv6 as f64);
}
