//! The metrics for IPv6. Those for IPv4 count only IPv4.

use crate::drop_reason::RelayDropReason;
use crate::program::device::Device;
use crate::settings::GuardMode;
use crate::v6::concentrator::V6;
use metrics::{counter, describe_counter, describe_gauge, gauge};
use server_guard::COUNTERS6;

pub(crate) fn describe() {
    describe_gauge!(
        "leasehold_relay_leases6",
        "IPv6 addresses and prefixes known to the relay agent, by state."
    );
    describe_counter!("leasehold_relay_messages6_total", "DHCPv6 messages that were relayed.");
    describe_counter!("leasehold_relay_dropped6_total", "DHCPv6 messages that were dropped.");
    describe_counter!(
        "leasehold_relay_address_conflicts6_total",
        "Leasequery replies that showed an IPv6 address or prefix as leased to a different client."
    );
    describe_counter!(
        "leasehold_relay_asked6_total",
        "IPv6 addresses for which the relay agent sent a leasequery."
    );
    describe_counter!(
        "leasehold_relay_refused_packets6_total",
        "IPv6 packets that the source guard dropped. Also counts packets that were permitted only \
         because the guard is in `learn` (monitor-only) mode."
    );
    describe_gauge!(
        "leasehold_relay_open6",
        "1 while the source guard permits all IPv6 packets on an interface that is configured to \
         filter them."
    );
    describe_gauge!(
        "leasehold_relay_recovered6",
        "1 if the relay agent has received the complete IPv6 lease table from a server since \
         startup."
    );
}

/// Sets all metrics to their present values.
pub(crate) fn update(refused: [u64; 5], device: &Device<V6>) {
    for (reason, count) in COUNTERS6.into_iter().zip(refused) {
        counter!("leasehold_relay_refused_packets6_total", "reason" => reason).absolute(count);
    }
    let concentrator = &device.tracker;
    for state in ["leased", "doubtful", "static"] {
        let mut counts = [0_u32; 2];
        for (key, _) in concentrator.leases.iter().filter(|(_, it)| it.state.as_str() == state) {
            counts[usize::from(key.prefix.is_address())] += 1;
        }
        for (kind, count) in ["prefix", "address"].into_iter().zip(counts) {
            gauge!("leasehold_relay_leases6", "kind" => kind, "state" => state).set(count);
        }
    }
    let found = &concentrator.counters;
    counter!("leasehold_relay_messages6_total").absolute(found.relayed);
    counter!("leasehold_relay_asked6_total").absolute(found.asked);
    counter!("leasehold_relay_address_conflicts6_total").absolute(found.conflicts);
    for reason in RelayDropReason::ALL.into_iter().chain(RelayDropReason::IPV6_ONLY) {
        let count = found.dropped.get(&reason).copied().unwrap_or_default();
        counter!("leasehold_relay_dropped6_total", "reason" => reason.as_str()).absolute(count);
    }
    let filters =
        concentrator.settings.interfaces.iter().any(|it| it.ipv6.guard == GuardMode::Filter);
    gauge!("leasehold_relay_open6").set(u8::from(filters && device.is_open()));
    gauge!("leasehold_relay_recovered6").set(u8::from(concentrator.recovery.is_complete()));
}
