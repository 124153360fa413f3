//! The link of the clients on one Ethernet interface. Each client has its own hardware address.

use anyhow::{Context, Result};
use nix::ifaddrs::getifaddrs;
use nix::sys::socket::{
    AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, bind, send, socket,
};
use server_link::frame;
use server_wire::{BOOTP_PORT_CLIENT, BOOTP_PORT_SERVER};
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::os::fd::{AsRawFd, OwnedFd};

const ETHERNET_BROADCAST: [u8; 6] = [0xff; 6];
const ETHERTYPE_IPV4: [u8; 2] = [8, 0];

/// Sends the clients' broadcasts and receives broadcast replies.
pub(super) struct BroadcastLink {
    frames: OwnedFd,
    /// The socket for broadcast replies.
    pub(super) replies: UdpSocket,
}

impl BroadcastLink {
    /// Opens both sockets on an interface of the network namespace of this thread.
    pub(super) fn open(interface: &str) -> Result<BroadcastLink> {
        let frames = frame_socket(interface, SockProtocol::EthIp)?;
        let replies = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, BOOTP_PORT_CLIENT))?;
        Ok(BroadcastLink { frames, replies })
    }

    /// Sends a client's message as a broadcast on the link.
    pub(super) fn send(&self, hardware: [u8; 6], message: &[u8]) -> Result<()> {
        let mut octets = [&ETHERNET_BROADCAST[..], &hardware, &ETHERTYPE_IPV4].concat();
        let from = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, BOOTP_PORT_CLIENT);
        let to = SocketAddrV4::new(Ipv4Addr::BROADCAST, BOOTP_PORT_SERVER);
        // A client's DHCP message fits into one frame.
        frame::write(&mut octets, from, to, message);
        send(self.frames.as_raw_fd(), &octets, MsgFlags::empty())
            .context("the simulated routers lost their network connection")?;
        Ok(())
    }
}

/// Returns a socket for whole frames on an interface.
pub(super) fn frame_socket(interface: &str, protocol: SockProtocol) -> Result<OwnedFd> {
    let frames = socket(AddressFamily::Packet, SockType::Raw, SockFlag::SOCK_CLOEXEC, protocol)
        .context("cannot open a packet socket")?;
    let address = getifaddrs()?
        .filter(|each| each.interface_name == interface)
        .find_map(|each| each.address?.as_link_addr().copied())
        .with_context(|| format!("there is no interface {interface}"))?;
    bind(frames.as_raw_fd(), &address)
        .with_context(|| format!("cannot bind a socket to {interface}"))?;
    Ok(frames)
}
