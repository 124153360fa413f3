//! Writes one log line for each lease that begins, changes or ends, for archives of logs.

use super::event_reader::EventReader;
use crate::process::{events, targets};
use crate::running_member::RunningMember;
use ops_api::events::{EventEntry, PreviousHostnames};
use ops_api::leases6::{Assignment6, HeldLease6};
use replication_ledger::EventKind;

/// Writes the lines as long as the member runs, if member.toml enables them.
///
/// While a member is stopped, it writes nothing. All members write the same lines with the same
/// ids. So an archive with the lines of two members is complete.
pub(crate) async fn run(backend: RunningMember, ipv4: bool, ipv6: bool) {
    let kinds = [
        ipv4.then_some([EventKind::LeaseBegan, EventKind::LeaseChanged, EventKind::LeaseEnded]),
        ipv6.then_some([EventKind::Lease6Began, EventKind::Lease6Changed, EventKind::Lease6Ended]),
    ];
    let kinds: Vec<EventKind> = kinds.into_iter().flatten().flatten().collect();
    if kinds.is_empty() {
        return;
    }
    let mut reader = EventReader::new(backend, kinds, None);
    // The member stops after a failure of its disk.
    while let Ok(entries) = reader.next().await {
        for entry in entries {
            if let Some(previous) = &entry.previous {
                write_change(&entry, previous);
                continue;
            }
            if let Some(lease) = entry.lease6 {
                write6(&entry.id, lease, entry.reason.as_deref());
            }
            let Some(lease) = entry.lease else { continue };
            let (id, ip, mac, begin, end) = (entry.id, lease.ip, lease.mac, lease.begin, lease.end);
            let (vpn, client_id, hostname) = (lease.vpn, lease.client_id, lease.hostname);
            let (circuit_id, remote_id) = (lease.circuit_id, lease.remote_id);
            let giaddr = lease.giaddr.map(tracing::field::display);
            match entry.reason {
                None => tracing::info!(
                    target: targets::LEASE_LOG,
                    event = events::LEASE_BEGAN,
                    id, %ip, vpn, mac, client_id, hostname, circuit_id, remote_id, giaddr, begin, end
                ),
                Some(reason) => tracing::info!(
                    target: targets::LEASE_LOG,
                    event = events::LEASE_ENDED,
                    id, %ip, vpn, mac, client_id, hostname, circuit_id, remote_id, giaddr, begin, end,
                    reason
                ),
            }
        }
    }
}

fn write_change(entry: &EventEntry, previous: &PreviousHostnames) {
    let EventEntry { id, assigned_hostname, .. } = entry;
    let previous_hostname = &previous.hostname;
    let previous_assigned_hostname = &previous.assigned_hostname;
    if let Some(lease) = &entry.lease {
        tracing::info!(
            target: targets::LEASE_LOG, event = events::LEASE_CHANGED, id, ip = %lease.ip,
            vpn = lease.vpn, mac = lease.mac, client_id = lease.client_id, hostname = lease.hostname,
            assigned_hostname, previous_hostname, previous_assigned_hostname
        );
    }
    if let Some(HeldLease6 { assignment, .. }) = &entry.lease6 {
        let Assignment6 { prefix, vpn, duid, iaid, mac, hostname, .. } = assignment;
        tracing::info!(
            target: targets::LEASE_LOG, event = events::LEASE6_CHANGED, id, %prefix, vpn, duid, iaid,
            mac, hostname, assigned_hostname, previous_hostname, previous_assigned_hostname
        );
    }
}

fn write6(id: &str, HeldLease6 { assignment, begin, end, .. }: HeldLease6, reason: Option<&str>) {
    let link_address = assignment.link_address.map(tracing::field::display);
    let Assignment6 { prefix, vpn, duid, iaid, mac, hostname, circuit_id, remote_id, .. } =
        assignment;
    match reason {
        None => tracing::info!(
            target: targets::LEASE_LOG, event = events::LEASE6_BEGAN, id, %prefix, vpn, duid, iaid,
            mac, hostname, circuit_id, remote_id, link_address, begin, end
        ),
        Some(reason) => tracing::info!(
            target: targets::LEASE_LOG, event = events::LEASE6_ENDED, id, %prefix, vpn, duid, iaid,
            mac, hostname, circuit_id, remote_id, link_address, begin, end, reason
        ),
    }
}
