//! Writes one log line for each lease that begins or ends, for archives of logs.

use super::event_reader::EventReader;
use crate::process::{events, targets};
use crate::running_member::RunningMember;
use replication_ledger::EventKind;

/// Writes the lines as long as the member runs, if member.toml enables them.
///
/// While a member is stopped, it writes nothing. All members write the same lines with the same
/// ids. So an archive with the lines of two members is complete.
pub(crate) async fn run(backend: RunningMember, is_wanted: bool) {
    if !is_wanted {
        return;
    }
    let kinds = vec![EventKind::LeaseBegan, EventKind::LeaseEnded];
    let mut reader = EventReader::new(backend, kinds, None);
    // The member stops after a failure of its disk.
    while let Ok(entries) = reader.next().await {
        for entry in entries {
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
