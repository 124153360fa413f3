//! Ends a lease after the reply that refuses it has been sent.
//!
//! Source guard drops the traffic of a client as soon as its lease is revoked. So the DHCPNAK must
//! leave first, and a DHCPNAK that the kernel refuses must leave the lease active [AV-Q5].

use crate::backend::LeaseBackend;
use server_rules::Revocation;

/// Proposes the revocations of sent replies. If that fails, the leases expire at their time.
///
/// This reads the ledger, so the thread that learns outcomes must not call it.
pub(crate) fn propose(backend: &impl LeaseBackend, revocations: Vec<Revocation>) {
    if revocations.is_empty() {
        return;
    }
    let (standing, mode) = backend.standing();
    if mode.commits() {
        let commands = revocations.into_iter().map(Revocation::command).collect();
        backend.propose_many(standing, commands, Box::new(drop));
    }
}
