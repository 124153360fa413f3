//! The socket on which a DHCPv6 message has arrived, and the way of its reply.

use crate::packets::outbox::{Datagram, Recipient};
use crate::packets::served_interfaces::ServedInterfaces;
use crate::packets::sockets::{ReplyRoute, SocketId, Sockets};
use crate::v6::Dhcp6;
use replication_ledger::HardwareAddress;
use server_rules::v6::Arrival;
use server_wire::v6::{MessageType, PORT_CLIENT, PORT_SERVER, Packet};
use std::sync::Arc;

/// The hardware type of Ethernet (RFC 826).
const ETHERNET: u8 = 1;

/// The socket that has received a batch of datagrams.
pub(crate) enum ReceivedOn {
    /// A UDP socket with this port. Only tests and demonstrations use another one than 547, and
    /// their relay agents have the same.
    Udp(u16),
    /// The direct link with this position, and its interfaces.
    Link(usize, Arc<ServedInterfaces<Dhcp6>>),
}

impl Sockets<Dhcp6> {
    pub(crate) fn received_on(&self, socket_id: SocketId) -> ReceivedOn {
        match socket_id {
            SocketId::Udp(number) => ReceivedOn::Udp(self.udp[number].local.port()),
            SocketId::Link(link) => ReceivedOn::Link(link, self.links[link].interfaces()),
        }
    }
}

impl ReceivedOn {
    pub(crate) fn is_point_to_point(&self) -> bool {
        matches!(self, ReceivedOn::Link(_, interfaces) if interfaces.are_point_to_point)
    }

    /// Returns the origin of a datagram, for `server-rules`.
    pub(crate) fn arrival(&self, datagram: &Datagram<'_, Dhcp6>) -> Arrival<'_> {
        Arrival {
            source: *datagram.source.ip(),
            source_port: datagram.source.port(),
            link: match self {
                ReceivedOn::Udp(_) => None,
                ReceivedOn::Link(_, interfaces) => {
                    Some(interfaces.towards(datagram.source).map_or(&[][..], |(_, own)| own))
                }
            },
            frame_source: datagram.hardware.map(|octets| HardwareAddress::new(ETHERNET, &octets)),
        }
    }

    /// Returns the route of the reply. It goes to the sender of the datagram [V-35].
    pub(crate) fn route(
        &self,
        datagram: &Datagram<'_, Dhcp6>,
        packet: &Packet<'_>,
    ) -> ReplyRoute<Dhcp6> {
        let mut to = datagram.source;
        // [V-01] The source port counts only for a relay agent that says so.
        match (packet.layers.outermost(), self) {
            // A requestor may share its host with a client, which has port 546.
            (None, _) if packet.message.message_type == MessageType::LEASEQUERY => {}
            (None, _) => to.set_port(PORT_CLIENT),
            (Some(layer), _) if layer.downstream_port().is_some() => {}
            (Some(_), ReceivedOn::Udp(port)) => to.set_port(*port),
            (Some(_), ReceivedOn::Link(..)) => to.set_port(PORT_SERVER),
        }
        match self {
            ReceivedOn::Udp(_) => ReplyRoute::Ip(to, datagram.local),
            // [V-34]
            ReceivedOn::Link(link, _) => {
                ReplyRoute::Frame(*link, Recipient { to, hardware: datagram.hardware })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // proves [V-01] [V-34]
    #[test]
    fn a_reply_goes_to_the_sender_and_to_its_source_port_only_on_request() {
        let direct = [11, 0, 0, 1];
        let relayed = [&[12][..], &[0; 33], &[0, 9, 0, 4], &direct].concat();
        let with_port = [&relayed[..], &[0, 135, 0, 2, 0, 0]].concat();
        let route = |received_on: &ReceivedOn, octets: &[u8]| {
            let source = "[fe80::9%3]:4000".parse().expect("an address");
            let datagram = Datagram {
                octets,
                source,
                local: None,
                hardware: Some([2; 6]),
                passes: 0,
                is_overdue: false,
            };
            match received_on.route(&datagram, &Packet::decode(octets).expect("a message")) {
                ReplyRoute::Ip(to, _) => (to.to_string(), None),
                ReplyRoute::Frame(link, it) => (it.to.to_string(), Some(link).zip(it.hardware)),
            }
        };
        let (udp, link) = (ReceivedOn::Udp(547), ReceivedOn::Link(1, Arc::default()));
        let (to, frame) = (|port| format!("[fe80::9%3]:{port}"), Some((1, [2; 6])));
        assert_eq!(route(&link, &direct), (to(546), frame));
        assert_eq!(route(&link, &relayed), (to(547), frame));
        assert_eq!(route(&udp, &relayed), (to(547), None));
        assert_eq!(route(&udp, &with_port), (to(4000), None));
    }
}
