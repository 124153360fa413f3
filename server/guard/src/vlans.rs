//! The VLAN interfaces of this machine.

use crate::error::GuardError;
use crate::link_message::{self, Link};
use crate::netlink_socket::NetlinkSocket;
use crate::ruleset::Vlan;
use crate::source::InterfaceName;
use nix::libc::NETLINK_ROUTE;
use std::collections::BTreeMap;

/// Returns all VLANs by the names of their interfaces.
///
/// # Errors
/// See [`GuardError`].
pub fn vlans() -> Result<BTreeMap<InterfaceName, Vlan>, GuardError> {
    let links = links()?;
    let vlan = |link: &Link| {
        let (parent, tag) = link.vlan?;
        Some((link.name, Vlan { parent: links.get(&parent)?.name, tag }))
    };
    Ok(links.values().filter_map(vlan).collect())
}

/// Returns all interfaces by their numbers.
pub(crate) fn links() -> Result<BTreeMap<u32, Link>, GuardError> {
    let mut links: BTreeMap<u32, Link> = BTreeMap::new();
    // If the list changes meanwhile, a notice follows, and the caller reads it again.
    let (result, _) =
        NetlinkSocket::open(NETLINK_ROUTE)?.dump(&link_message::request(), |message| {
            links.extend(link_message::read(message).map(|link| (link.index, link)));
        })?;
    if result.error != 0 {
        return Err(GuardError::refused("the request to list interfaces".to_owned(), result));
    }
    Ok(links)
}
