//! Updates the direct links when the interfaces of this machine change.

use crate::backend::LeaseBackend;
use crate::limits::INTERFACES_CHECK_EVERY;
use crate::packets::direct_link::DirectLink;
use crate::packets::service::Service;
use crate::packets::threads::AllSockets;
use crate::targets;
use replication_member::Observation;
use server_link::{InterfaceChanges, interfaces};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// Reads the interfaces and updates all links.
///
/// # Errors
/// The interfaces cannot be read.
pub(crate) fn update_links(sockets: &AllSockets) -> io::Result<()> {
    let all = interfaces()?;
    for link in &sockets.v4.links {
        link.update(all.get(link.name()));
    }
    for link in &sockets.v6.links {
        link.update(all.get(link.name()));
    }
    Ok(())
}

/// Updates the links after each change that the kernel reports, and every
/// [`INTERFACES_CHECK_EVERY`], until the member stops. It tells the member when all links of a family
/// are lost.
pub(crate) fn watch(
    service: &Service<impl LeaseBackend>,
    sockets: &AllSockets,
    interface_changes: &InterfaceChanges,
    stop: &AtomicBool,
) {
    let mut updated_at = Instant::now();
    let mut was_deaf = false;
    while !stop.load(Ordering::Acquire) {
        let (links, links6) = (&sockets.v4.links, &sockets.v6.links);
        let unserved: Vec<_> = links.iter().filter_map(DirectLink::fault).collect();
        let unserved6: Vec<_> = links6.iter().filter_map(DirectLink::fault).collect();
        // [AV-Q7]
        let counts = [(unserved.len(), links.len()), (unserved6.len(), links6.len())];
        let is_deaf = counts.iter().any(|(lost, all)| *lost > 0 && lost == all);
        service.health.set_unserved_links(unserved, unserved6);
        if std::mem::replace(&mut was_deaf, is_deaf) != is_deaf {
            service.backend.observe(Observation::Deaf(is_deaf));
        }
        if !interface_changes.wait() && updated_at.elapsed() < INTERFACES_CHECK_EVERY {
            continue;
        }
        updated_at = Instant::now();
        if let Err(error) = update_links(sockets) {
            tracing::warn!(target: targets::LINK_WATCH, event = "interfaces_unknown", %error);
        }
    }
}
