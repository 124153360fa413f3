//! Follows the IPv6 addresses of the access interfaces.

use super::device::Device6;
use crate::program::clock::boot_time;
use crate::program::links::{SocketChange, open_or_close};
use crate::tracking::Event;
use crate::v6::agent::Link6;
use server_guard::Vlan;
use server_link::{EthernetAddress, Interface, Wanted};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// The access interfaces as the system has them.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct SystemLinks {
    /// Their hardware addresses by their numbers. A new address deletes all neighbour entries.
    pub(super) access: BTreeMap<u32, EthernetAddress>,
    pub(super) vlans: Vec<Vlan>,
    /// False before the first update, so that this loads the kernel's tables.
    is_known: bool,
}

/// Opens and closes sockets, and loads the kernel's tables if anything has changed.
// [Z-20] No lease ends with its link. The kernel keeps routes without a carrier, and deletes those
// of an interface that is set down. Such an interface gets a new socket, and so its routes again.
pub(crate) fn update(
    device: &Rc<RefCell<Device6>>,
    found: &BTreeMap<String, Interface>,
    vlans: &[Vlan],
) {
    let settings = Arc::clone(&device.borrow().settings);
    let mut system = SystemLinks { access: BTreeMap::new(), vlans: vlans.to_vec(), is_known: true };
    let (mut links, mut has_new_socket) = (Vec::new(), false);
    for (interface, configured) in settings.all_interfaces() {
        let (name, state) = (&configured.name, found.get(&configured.name));
        system.access.extend(state.map(|state| (state.index, state.hardware)));
        let addresses = state.iter().flat_map(|state| &state.addresses6);
        links.push(Link6 { addresses: addresses.map(|it| (it.address, it.prefix_len)).collect() });
        let usable = state.zip(state.and_then(Interface::link_local));
        match open_or_close(device, (interface, name), usable, Wanted::DhcpTraffic6) {
            SocketChange::Opened(address) => {
                has_new_socket = true;
                tracing::info!(event = "interface6_up", interface = name, %address);
            }
            SocketChange::Closed => tracing::warn!(
                event = "interface6_down",
                interface = name,
                "DHCPv6 clients on this interface are not being served"
            ),
            SocketChange::None => {}
        }
    }
    let mut device = device.borrow_mut();
    let has_other_addresses = device.concentrator.agent.links != links;
    if has_other_addresses && device.is_new {
        // The leases of a predecessor are found by these addresses.
        device.ask_again.notify_waiters();
    }
    if has_other_addresses || has_new_socket || device.system != system {
        let links = device.settings.all_interfaces().map(|(index, _)| index).zip(links).collect();
        device.concentrator.handle(boot_time(), Event::LinksChanged(links));
        device.system = system;
        device.load_kernel();
    }
}
