//! The socket on which a DHCPv4 message has arrived, and the one by which its reply leaves.

use crate::packets::direct_link::DirectLink;
use crate::packets::local_address::LocalAddress;
use crate::packets::outbox::Recipient;
use crate::packets::sockets::{ReplyRoute, SocketId, Sockets};
use crate::v4::Dhcp4;
use crate::v4::reply_address::{Ports, ReplyAddress, routed};
use server_link::LinkAddress;
use server_rules::DropReason;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;

/// The socket that has received a batch of datagrams.
pub(crate) struct ReceivedOn {
    pub(crate) socket_id: SocketId,
    /// The address of the socket. 0.0.0.0 for a direct link, and for a socket of all addresses.
    pub(crate) local: SocketAddrV4,
    pub(crate) ports: Ports,
    /// The addresses of the interface, for a direct link.
    pub(crate) link: Option<Arc<[LinkAddress]>>,
    /// True if a switch on this link adds option 82. Then the option counts without a giaddr, too.
    pub(crate) trusts_option_82: bool,
}

impl Sockets<Dhcp4> {
    /// Returns the address and the ports of a socket.
    pub(crate) fn received_on(&self, socket_id: SocketId) -> ReceivedOn {
        match socket_id {
            SocketId::Udp(number) => {
                let local = self.udp[number].local;
                let beside = Ports::beside(local.port());
                let ports = Ports {
                    relay: self.relay_port.unwrap_or(beside.relay),
                    client: self.client_port.unwrap_or(beside.client),
                };
                ReceivedOn { socket_id, local, ports, link: None, trusts_option_82: false }
            }
            SocketId::Link(number) => {
                // Without addresses the interface has no subnet, so the messages are dropped.
                let link = self.links[number].addresses().unwrap_or_else(|| [].into());
                let ports = Ports::DHCP;
                let local = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, ports.relay);
                let trusts_option_82 = self.links[number].trusts_option_82;
                ReceivedOn { socket_id, local, ports, link: Some(link), trusts_option_82 }
            }
        }
    }

    /// Returns the route of a reply to a datagram that this socket has received.
    ///
    /// # Errors
    /// No interface is on the link of the client.
    pub(crate) fn route(
        &self,
        socket_id: SocketId,
        to: ReplyAddress,
        from: Option<LocalAddress>,
    ) -> Result<ReplyRoute<Dhcp4>, DropReason> {
        let frame = |link, to, hardware| Ok(ReplyRoute::Frame(link, Recipient { to, hardware }));
        match (to, socket_id) {
            // Only a packet socket on the client's link can address a frame.
            (ReplyAddress::Hardware(to, hardware), SocketId::Link(link)) => {
                frame(link, to, Some(hardware))
            }
            (ReplyAddress::Hardware(..), SocketId::Udp(_)) => Err(DropReason::NoPath),
            (ReplyAddress::Unicast(to), _) => Ok(ReplyRoute::Ip(to, from)),
            (ReplyAddress::Broadcast { port, near }, _) => {
                let broadcast = SocketAddrV4::new(Ipv4Addr::BROADCAST, port);
                let link = match socket_id {
                    SocketId::Link(link) => Some(link),
                    // The kernel would choose a link by its routes, and not by the client's
                    // address.
                    SocketId::Udp(_) => self.links.iter().position(|link| link.has_beside(near)),
                };
                match (link, routed(to)) {
                    (Some(link), _) => frame(link, broadcast, None),
                    (None, ReplyAddress::Unicast(client)) => Ok(ReplyRoute::Ip(client, from)),
                    (None, _) => Ok(ReplyRoute::Ip(broadcast, None)),
                }
            }
        }
    }
}

impl DirectLink<Dhcp4> {
    /// True if the address belongs to a subnet of this link.
    pub(crate) fn has_beside(&self, address: Ipv4Addr) -> bool {
        self.addresses().is_some_and(|own| own.iter().any(|own| own.has_beside(address)))
    }
}
