//! The metrics for IPv6. Those for IPv4 count only IPv4.

use super::device::Device6;
use crate::drop_reason::RelayDropReason;
use crate::program::kernel::Job;
use crate::settings::GuardMode;
use metrics::{counter, describe_counter, describe_gauge, gauge};
use server_guard::COUNTERS6;
use std::cell::RefCell;
use tokio::sync::oneshot;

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

/// Returns the kernel's counters, in the order of [`COUNTERS6`].
pub(super) async fn counters(device: &RefCell<Device6>) -> [u64; 5] {
    let (sender, counters) = oneshot::channel();
    device.borrow().kernel.send(Job::Count(sender));
    counters.await.unwrap_or_default()
}

/// Sets all metrics to their present values.
pub(crate) async fn update(device: &RefCell<Device6>) {
    for (reason, count) in COUNTERS6.into_iter().zip(counters(device).await) {
        counter!("leasehold_relay_refused_packets6_total", "reason" => reason).absolute(count);
    }
    let device = device.borrow();
    let concentrator = &device.concentrator;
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
    for health in &device.servers {
        let server = health.server.to_string();
        gauge!("leasehold_relay_server_silent", "server" => server).set(u8::from(health.is_silent));
    }
    let filters = device.settings.interfaces.iter().any(|it| it.ipv6.guard == GuardMode::Filter);
    let is_open = device.kernel_fault.is_some() || concentrator.recovery.is_open();
    gauge!("leasehold_relay_open6").set(u8::from(filters && is_open));
    gauge!("leasehold_relay_recovered6").set(u8::from(concentrator.recovery.is_complete()));
}
