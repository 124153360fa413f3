//! Updates the direct links when the interfaces of this machine change.

use crate::backend::LeaseBackend;
use crate::limits::INTERFACES_CHECK_EVERY;
use crate::targets;
use crate::v4::direct_link::DirectLink;
use crate::v4::service::Service;
use crate::v4::sockets::Sockets;
use replication_member::Observation;
use server_link::{InterfaceChanges, interfaces};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// Reads the interfaces and updates all links.
///
/// # Errors
/// The interfaces cannot be read.
pub(crate) fn update_links(links: &[DirectLink]) -> io::Result<()> {
    if links.is_empty() {
        return Ok(());
    }
    let all = interfaces()?;
    for link in links {
        link.update(all.get(link.name()));
    }
    Ok(())
}

/// Updates the links after each change that the kernel reports, and every
/// [`INTERFACES_CHECK_EVERY`], until the member stops. It tells the member when all links are lost.
pub(crate) fn watch(
    service: &Service<impl LeaseBackend>,
    sockets: &Sockets,
    interface_changes: &InterfaceChanges,
    stop: &AtomicBool,
) {
    let mut updated_at = Instant::now();
    let mut was_deaf = false;
    while !stop.load(Ordering::Acquire) {
        let unserved: Vec<_> = sockets.links.iter().filter_map(DirectLink::fault).collect();
        // [AV-Q7]
        let is_deaf = unserved.len() == sockets.links.len();
        service.health.set_unserved_links(unserved);
        if std::mem::replace(&mut was_deaf, is_deaf) != is_deaf {
            service.backend.observe(Observation::Deaf(is_deaf));
        }
        if !interface_changes.wait() && updated_at.elapsed() < INTERFACES_CHECK_EVERY {
            continue;
        }
        updated_at = Instant::now();
        if let Err(error) = update_links(&sockets.links) {
            tracing::warn!(target: targets::LINK_WATCH, event = "interfaces_unknown", %error);
        }
    }
}
