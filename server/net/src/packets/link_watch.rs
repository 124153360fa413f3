//! Updates the direct links when the interfaces of this machine change.

use crate::backend::LeaseBackend;
use crate::limits::INTERFACES_CHECK_EVERY;
use crate::packets::direct_link::DirectLink;
use crate::packets::family::Family;
use crate::packets::served_interfaces::Selection;
use crate::packets::service::Service;
use crate::packets::stop::Stop;
use crate::packets::threads::AllSockets;
use crate::targets;
use server_link::{ChangedInterfaces, Interface, InterfaceChanges, interfaces};
use std::collections::BTreeMap;
use std::io;
use std::time::Instant;

/// Reads the interfaces and updates all links.
///
/// # Errors
/// The interfaces cannot be read.
pub(crate) fn update_links(sockets: &AllSockets, changed: &ChangedInterfaces) -> io::Result<()> {
    let all = interfaces()?;
    update_family(&sockets.v4.links, &all, changed);
    update_family(&sockets.v6.links, &all, changed);
    Ok(())
}

fn update_family<F: Family>(
    links: &[DirectLink<F>],
    all: &BTreeMap<String, Interface>,
    changed: &ChangedInterfaces,
) {
    let entries: Vec<&str> = links.iter().map(DirectLink::name).collect();
    for link in links {
        link.update(Selection::of(link.name(), &entries, all), changed);
    }
}

/// Updates the links after each change that the kernel reports, and every
/// [`INTERFACES_CHECK_EVERY`], until the member stops.
pub(crate) fn watch(
    service: &Service<impl LeaseBackend>,
    sockets: &AllSockets,
    interface_changes: &InterfaceChanges,
    stop: &Stop,
) {
    let mut updated_at = Instant::now();
    let mut changed = ChangedInterfaces::default();
    while !stop.is_requested() {
        let (links, links6) = (&sockets.v4.links, &sockets.v6.links);
        let unserved: Vec<_> = links.iter().filter_map(DirectLink::fault).collect();
        let unserved6: Vec<_> = links6.iter().filter_map(DirectLink::fault).collect();
        service.health.set_unserved_links(unserved, unserved6);
        if !interface_changes.collect(&mut changed) && updated_at.elapsed() < INTERFACES_CHECK_EVERY
        {
            continue;
        }
        updated_at = Instant::now();
        match update_links(sockets, &changed) {
            Ok(()) => changed = ChangedInterfaces::default(),
            Err(error) => {
                tracing::warn!(target: targets::LINK_WATCH, event = "interfaces_unknown", %error);
            }
        }
    }
}
