//! The metrics for IPv4. They are zero if only IPv6 is relayed.

use crate::drop_reason::RelayDropReason;
use crate::program::device::Device;
use crate::tracking::counters::Counters;
use crate::v4::concentrator::V4;
use metrics::{counter, describe_counter, describe_gauge, gauge};

const REFUSED: [&str; 5] =
    ["other_client", "no_lease", "foreign_address", "forged_dhcp", "other_frame"];

pub(crate) fn describe() {
    describe_gauge!(
        "leasehold_relay_subscribers",
        "Subscribers known to the relay agent, by state."
    );
    describe_counter!("leasehold_relay_messages_total", "DHCP messages that were relayed.");
    describe_counter!("leasehold_relay_dropped_total", "DHCP messages that were dropped.");
    describe_counter!(
        "leasehold_relay_asked_total",
        "IPv4 addresses for which the relay agent sent a leasequery."
    );
    describe_counter!(
        "leasehold_relay_address_conflicts_total",
        "Leasequery replies that showed a subscriber's address as leased to a different client."
    );
    describe_counter!(
        "leasehold_relay_refused_packets_total",
        "Packets that the source guard dropped. Also counts packets that were permitted only \
         because the guard is in `learn` (monitor-only) mode."
    );
    describe_gauge!(
        "leasehold_relay_open",
        "1 while the source guard is permitting all packets, because no server has responded or \
         the kernel rejected the subscriber table."
    );
    describe_gauge!(
        "leasehold_relay_recovered",
        "1 if the relay agent has received the complete lease table from a server since startup."
    );
}

/// Sets all metrics to their present values.
pub(crate) fn update(refused: [u64; 5], device: Option<&Device<V4>>) {
    for state in ["leased", "doubtful", "static"] {
        let leases = device.iter().flat_map(|device| device.tracker.leases.iter());
        let count = leases.filter(|(_, lease)| lease.state.as_str() == state).count();
        gauge!("leasehold_relay_subscribers", "state" => state).set(count as f64);
    }
    let zeros = Counters::default();
    let found = device.map_or(&zeros, |device| &device.tracker.counters);
    counter!("leasehold_relay_messages_total").absolute(found.relayed);
    for reason in RelayDropReason::ALL {
        let count = found.dropped.get(&reason).copied().unwrap_or_default();
        counter!("leasehold_relay_dropped_total", "reason" => reason.as_str()).absolute(count);
    }
    counter!("leasehold_relay_asked_total").absolute(found.asked);
    counter!("leasehold_relay_address_conflicts_total").absolute(found.conflicts);
    for (reason, count) in REFUSED.into_iter().zip(refused) {
        counter!("leasehold_relay_refused_packets_total", "reason" => reason).absolute(count);
    }
    gauge!("leasehold_relay_open").set(u8::from(device.is_some_and(Device::is_open)));
    let is_complete = device.is_some_and(|device| device.tracker.recovery.is_complete());
    gauge!("leasehold_relay_recovered").set(u8::from(is_complete));
}
