//! Follows the access interfaces: their addresses, and whether they exist.

use crate::program::access_socket::AccessSocket;
use crate::program::access_sockets::OpenSocket;
use crate::program::clock::boot_time;
use crate::program::device::Device;
use crate::program::tasks::{Relay, receive};
use crate::program::v6;
use crate::settings::{AttachedNetwork, ConcentratorSettings, InterfaceIndex};
use crate::tracking::{Event, Sender};
use crate::v4::agent::LinkAddresses;
use crate::v4::concentrator::Request;
use nix::errno::Errno;
use server_guard::{GuardError, Vlan};
use server_link::{Interface, Wanted, frame, interfaces};
use server_wire::{BOOTP_PORT_CLIENT, Message, MessageType};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;
use std::rc::Rc;
use std::sync::Arc;

/// Compares the interfaces of the system with those that are open, and opens, closes or changes
/// them.
pub(crate) fn update(device: &Rc<RefCell<Device>>) -> io::Result<()> {
    let found = interfaces()?;
    let settings = Arc::clone(&device.borrow().settings);
    let vlans = vlans_of(&settings).map_err(io::Error::other)?;
    if let Some(device) = &device.borrow().ipv6 {
        v6::links::update(device, &found, &vlans);
    }
    if !settings.has_ipv4() {
        return Ok(());
    }
    let access = settings.interfaces.iter().filter_map(|configured| found.get(&configured.name));
    device.borrow_mut().access_interfaces = access.clone().map(|found| found.index).collect();
    let addresses = access.flat_map(|interface| &interface.addresses).map(|own| own.address);
    let addresses: BTreeSet<Ipv4Addr> = addresses.collect();
    let has_other_addresses = device.borrow().own != addresses;
    device.borrow_mut().own = addresses;
    let own = found.values().flat_map(|interface| &interface.addresses);
    let own: BTreeSet<Ipv4Addr> = own.map(|own| own.address).collect();
    let (mut links, mut is_new) = (Vec::new(), false);
    for (interface, configured) in settings.all_interfaces() {
        let state = found.get(&configured.name);
        let mut link = state.map(link_of).unwrap_or_default();
        let gateway = configured.gateway.or(link.gateway).or(settings.address);
        link.is_standby = configured.gateway.is_some_and(|gateway| !own.contains(&gateway));
        if device.borrow_mut().has_new_link(interface, &link) {
            links.push((interface, link));
        }
        let name = &configured.name;
        match open_or_close(device, (interface, name), state.zip(gateway), Wanted::DhcpTraffic) {
            SocketChange::Opened(gateway) => {
                is_new = true;
                tracing::info!(event = "interface_up", interface = name, giaddr = %gateway);
                if settings.guard.host_routes {
                    answer_arp_for_others(name);
                }
            }
            SocketChange::Closed => {
                tracing::warn!(
                    event = "interface_down",
                    interface = name,
                    "clients on this interface are not being served"
                );
            }
            SocketChange::None => {}
        }
    }
    let has_other_vlans = device.borrow().vlans != vlans;
    device.borrow_mut().vlans = vlans;
    if !links.is_empty() {
        device.borrow_mut().set_links(links);
    } else if has_other_vlans || has_other_addresses || is_new {
        // The system has deleted the routes and neighbours of an interface that was down.
        device.borrow_mut().load_kernel();
    }
    Ok(())
}

/// Returns the VLANs among the interfaces of relay.toml.
fn vlans_of(settings: &ConcentratorSettings) -> Result<Vec<Vlan>, GuardError> {
    let all = server_guard::vlans()?;
    let names = settings.interfaces.iter().filter_map(|interface| interface.name.parse().ok());
    Ok(names.filter_map(|name| all.get(&name).copied()).collect())
}

fn link_of(interface: &Interface) -> LinkAddresses {
    let networks = interface.addresses.iter().map(|address| {
        // The mask has a run of ones.
        let len = u32::from(address.mask).count_ones() as u8;
        let first = u32::from(address.address) & u32::from(address.mask);
        AttachedNetwork { address: Ipv4Addr::from(first), len }
    });
    let gateway = interface.addresses.first().map(|address| address.address);
    LinkAddresses { gateway, networks: networks.collect(), is_standby: false }
}

/// The result of [`open_or_close`].
pub(crate) enum SocketChange<A> {
    /// The interface has a new socket, which sends from this address.
    Opened(A),
    Closed,
    None,
}

/// Opens or closes the socket of an interface. `found` has its state and the source of its replies.
pub(crate) fn open_or_close<A: Copy + Eq>(
    device: &Rc<RefCell<impl Relay<Address = A>>>,
    (interface, name): (InterfaceIndex, &str),
    found: Option<(&Interface, A)>,
    wanted: Wanted,
) -> SocketChange<A> {
    let sockets = device.borrow().sockets().clone();
    let before = sockets.get(interface);
    let Some((state, gateway)) = found.filter(|(state, _)| state.is_up && state.is_ethernet) else {
        sockets.set(interface, None);
        return if before.is_some() { SocketChange::Closed } else { SocketChange::None };
    };
    if let Some(open) = &before
        && open.socket.serves(state.index)
    {
        if open.gateway != gateway {
            sockets.set(interface, Some(OpenSocket { gateway, ..open.clone() }));
        }
        return SocketChange::None;
    }
    match AccessSocket::open(state.index, wanted) {
        Ok(socket) => {
            let socket = Arc::new(socket);
            let open = OpenSocket { socket: Arc::clone(&socket), gateway };
            sockets.set(interface, Some(open));
            tokio::task::spawn_local(receive(
                Rc::clone(device),
                (interface, name.to_owned()),
                socket,
            ));
            SocketChange::Opened(gateway)
        }
        Err(error) => {
            sockets.set(interface, None);
            let advice = match error.raw_os_error().map(Errno::from_raw) {
                Some(Errno::EPERM | Errno::EACCES) => {
                    "run this program as root or with CAP_NET_RAW"
                }
                Some(Errno::EMFILE) => "raise the open file limit (LimitNOFILE=)",
                _ => "retrying within 5 s",
            };
            tracing::error!(
                event = "interface_refused",
                interface = name,
                %error,
                "clients on this interface are not being served: {advice}"
            );
            SocketChange::None
        }
    }
}

/// Makes this machine answer ARP requests between subscribers immediately. Those on different
/// interfaces are in one network, but not on one link.
fn answer_arp_for_others(interface: &str) {
    let settings = [("conf", "proxy_arp", "1"), ("neigh", "proxy_delay", "0")];
    for (folder, name, value) in settings {
        let path = format!("/proc/sys/net/ipv4/{folder}/{interface}/{name}");
        if let Err(error) = std::fs::write(&path, value) {
            tracing::warn!(
                event = "arp_setting_refused",
                path,
                %error,
                "subscribers on {interface} cannot reach subscribers on other interfaces"
            );
        }
    }
}

/// Handles an IPv4 packet of an access interface.
pub(crate) fn take(device: &mut Device, interface: InterfaceIndex, sender: [u8; 6], packet: &[u8]) {
    let Some(datagram) = frame::read(packet) else { return };
    let (source, to, octets) = (*datagram.source.ip(), datagram.destination, datagram.octets);
    if to.port() == BOOTP_PORT_CLIENT {
        return device.concentrator.passing_reply(boot_time(), interface, source, octets);
    }
    let is_ours = device.concentrator.agent.link(interface).gateway == Some(*to.ip())
        || device.settings.address == Some(*to.ip());
    if to.ip().is_broadcast() || is_ours {
        let is_unicast = is_ours;
        return device.take(Event::ClientMessage(Request {
            sender: Sender { interface, hardware: sender },
            is_unicast,
            octets,
        }));
    }
    // The message goes directly to a server.
    if let Ok(message) = Message::decode(octets)
        && message.message_type() == Some(MessageType::Release)
        && message.header.chaddr() == sender
        && message.header.ciaddr == source
    {
        device.concentrator.release(boot_time(), Sender { interface, hardware: sender }, source);
    }
}
