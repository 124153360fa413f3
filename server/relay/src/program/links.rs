//! Follows the access interfaces: their addresses, and whether they exist.

use crate::agent::LinkAddresses;
use crate::event::ConcentratorEvent;
use crate::program::access_sockets::OpenSocket;
use crate::program::device::Device;
use crate::settings::{AttachedNetwork, ConcentratorSettings, InterfaceIndex};
use nix::errno::Errno;
use server_guard::{GuardError, Vlan};
use server_link::{Interface, PacketSocket, Wanted, frame, interfaces};
use server_wire::{BOOTP_PORT_CLIENT, Message, MessageType};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::Interest;
use tokio::net::UdpSocket;

/// The receive buffer in bytes. It is enough for the messages of many clients that start together.
const SOCKET_BUFFER_LEN: usize = 8 << 20;
/// The most packets in one batch.
const BATCH_LEN: usize = 64;
/// The longest packet in octets, which is that of a jumbo frame.
const PACKET_LEN_MAX: usize = 9216;

/// Compares the interfaces of the system with those that are open, and opens, closes or changes
/// them.
pub(crate) fn update(device: &Rc<RefCell<Device>>) -> io::Result<()> {
    let found = interfaces()?;
    let settings = Arc::clone(&device.borrow().settings);
    let vlans = vlans_of(&settings).map_err(io::Error::other)?;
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
        is_new |= open_or_close(device, interface, &configured.name, state, gateway);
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

/// Opens or closes the socket of an interface. Returns true if it has a new one.
fn open_or_close(
    device: &Rc<RefCell<Device>>,
    interface: InterfaceIndex,
    name: &str,
    state: Option<&Interface>,
    gateway: Option<Ipv4Addr>,
) -> bool {
    let sockets = device.borrow().sockets.clone();
    let usable = state.filter(|state| state.is_up && state.is_ethernet);
    let before = sockets.get(interface);
    let (Some(state), Some(gateway)) = (usable, gateway) else {
        if before.is_some() {
            tracing::warn!(event = "interface_down", interface = name, "no client there is served");
            sockets.set(interface, None);
        }
        return false;
    };
    if let Some(open) = &before
        && open.socket.serves(state.index)
    {
        if open.gateway != gateway {
            sockets.set(interface, Some(OpenSocket { gateway, ..open.clone() }));
        }
        return false;
    }
    let wait = Duration::ZERO;
    match PacketSocket::open(state.index, Wanted::DhcpTraffic, SOCKET_BUFFER_LEN, wait) {
        Ok(socket) => {
            let socket = Arc::new(socket);
            let open = OpenSocket { socket: Arc::clone(&socket), gateway };
            sockets.set(interface, Some(open));
            tracing::info!(event = "interface_up", interface = name, giaddr = %gateway);
            if device.borrow().settings.guard.host_routes {
                answer_arp_for_others(name);
            }
            tokio::task::spawn_local(receive(Rc::clone(device), interface, socket));
            true
        }
        Err(error) => {
            sockets.set(interface, None);
            tracing::error!(
                event = "interface_refused",
                interface = name,
                %error,
                "no client there is served: run this program as root or with CAP_NET_RAW"
            );
            false
        }
    }
}

/// Receives from one socket until it fails because the interface went down, or until another socket
/// replaces it.
async fn receive(
    device: Rc<RefCell<Device>>,
    interface: InterfaceIndex,
    socket: Arc<PacketSocket>,
) {
    // tokio can wait for this socket only as a UDP socket.
    let readable = socket.descriptor().and_then(|fd| UdpSocket::from_std(fd.into()));
    let Ok(readable) = readable else { return };
    let mut buffer = vec![0; PACKET_LEN_MAX];
    loop {
        if readable.readable().await.is_err() {
            return;
        }
        if !receive_batch(&mut device.borrow_mut(), interface, &socket, &readable, &mut buffer) {
            return;
        }
        tokio::task::yield_now().await;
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
                "subscribers of {interface} do not reach those of other interfaces"
            );
        }
    }
}

/// Handles one batch of received packets. Returns false if the socket is closed.
fn receive_batch(
    device: &mut Device,
    interface: InterfaceIndex,
    socket: &Arc<PacketSocket>,
    readable: &UdpSocket,
    buffer: &mut [u8],
) -> bool {
    let open = device.sockets.get(interface);
    if !open.is_some_and(|open| Arc::ptr_eq(&open.socket, socket)) {
        return false;
    }
    let mut is_open = true;
    for _ in 0..BATCH_LEN {
        match socket.receive_from(buffer) {
            Ok((len, sender)) => {
                if let Some(packet) = buffer.get(..len) {
                    take(device, interface, sender, packet);
                }
            }
            Err(Errno::EAGAIN) => {
                // This error makes tokio wait again.
                let empty = || Err::<(), _>(io::ErrorKind::WouldBlock.into());
                let _ = readable.try_io(Interest::READABLE, empty);
                break;
            }
            Err(Errno::EINTR) => {}
            // The interface is down. It gets a new socket when it is up again.
            Err(_) => {
                device.sockets.set(interface, None);
                is_open = false;
                break;
            }
        }
    }
    device.carry_out();
    is_open
}

fn take(device: &mut Device, interface: InterfaceIndex, sender: [u8; 6], packet: &[u8]) {
    let Some(datagram) = frame::read(packet) else { return };
    let (source, to, octets) = (*datagram.source.ip(), datagram.destination, datagram.octets);
    if to.port() == BOOTP_PORT_CLIENT {
        return device.take(ConcentratorEvent::PassingReply { interface, source, octets });
    }
    let is_ours = device.concentrator.link(interface).gateway == Some(*to.ip())
        || device.settings.address == Some(*to.ip());
    if to.ip().is_broadcast() || is_ours {
        let is_unicast = is_ours;
        return device.take(ConcentratorEvent::ClientMessage {
            interface,
            sender,
            is_unicast,
            octets,
        });
    }
    // The message goes directly to a server.
    if let Ok(message) = Message::decode(octets)
        && message.message_type() == Some(MessageType::Release)
        && message.header.chaddr() == sender
        && message.header.ciaddr == source
    {
        device.take(ConcentratorEvent::PassingRelease {
            interface,
            address: source,
            hardware: sender,
        });
    }
}
