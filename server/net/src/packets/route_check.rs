//! Checks whether the system would accept a reply to a relay agent.

use crate::packets::family::Family;
use crate::packets::sockets::Sockets;
use crate::packets::threads::AllSockets;
use crate::v4::Dhcp4;
use crate::v6::Dhcp6;
use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, sendto};
use server_wire::{Header, MessageWriter, Op, OptionCode, v6};
use std::io;
use std::net::{IpAddr, SocketAddrV4, SocketAddrV6};
use std::os::fd::AsRawFd;
use std::sync::{Arc, Weak};

/// Linux looks up the route, but sends nothing. The C library calls this flag `MSG_PROXY`.
const MSG_PROBE: MsgFlags = MsgFlags::from_bits_retain(0x10);
/// The UDP ports of DHCPv4 and DHCPv6 relay agents.
const RELAY_PORT: u16 = 67;
const RELAY_PORT6: u16 = 547;
/// The transaction ID of a probe, which no query is likely to have.
const PROBE_ID: u32 = 0x4c_4850;
/// The message type DHCPLEASEUNKNOWN (RFC 4388).
const LEASE_UNKNOWN: u8 = 12;
const PROBE_LEN_MAX: usize = 548;

/// Returns a leasequery reply about no client, which a relay agent has not asked for. It is
/// well-formed, so that it is discarded without an error. In DHCPv4, its giaddr of 0 also requires
/// that (RFC 1542 section 4.1.2).
fn probe_message(is_ipv6: bool) -> Vec<u8> {
    if is_ipv6 {
        let [_, high, middle, low] = PROBE_ID.to_be_bytes();
        return vec![v6::MessageType::LEASEQUERY_REPLY.0, high, middle, low];
    }
    let (mut octets, mut header) = (Vec::new(), Header::new(Op::BootReply));
    header.xid = PROBE_ID;
    let mut writer = MessageWriter::new(&mut octets, PROBE_LEN_MAX);
    writer.header(&header);
    // The only option always fits.
    let _ = writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, LEASE_UNKNOWN);
    writer.finish();
    octets
}

/// Uses the DHCP sockets, so that their VRF and source addresses apply. It does not keep them open.
#[derive(Clone, Debug, Default)]
pub struct RouteCheck {
    v4: Weak<Sockets<Dhcp4>>,
    v6: Weak<Sockets<Dhcp6>>,
}

impl RouteCheck {
    pub(crate) fn of(sockets: &AllSockets) -> RouteCheck {
        RouteCheck { v4: Arc::downgrade(&sockets.v4), v6: Arc::downgrade(&sockets.v6) }
    }

    /// False once the sockets are closed. Every check then succeeds.
    pub fn is_open(&self) -> bool {
        self.v4.strong_count() > 0 && self.v6.strong_count() > 0
    }

    /// Looks up the route to a relay agent. Nothing is sent.
    ///
    /// # Errors
    /// No socket of that address family has a route.
    pub fn look_up(&self, relay: IpAddr) -> io::Result<()> {
        self.send(relay, &[], MSG_PROBE)
    }

    /// Sends a harmless message to a relay agent, which also tests the local firewall.
    ///
    /// # Errors
    /// The system refuses the datagram on every socket of that address family.
    pub fn send_probe(&self, relay: IpAddr) -> io::Result<()> {
        self.send(relay, &probe_message(relay.is_ipv6()), MsgFlags::empty())
    }

    fn send(&self, relay: IpAddr, message: &[u8], flags: MsgFlags) -> io::Result<()> {
        match relay {
            IpAddr::V4(ip) => {
                send_on_any(&self.v4, SocketAddrV4::new(ip, RELAY_PORT), message, flags)
            }
            IpAddr::V6(ip) => {
                send_on_any(&self.v6, SocketAddrV6::new(ip, RELAY_PORT6, 0, 0), message, flags)
            }
        }
    }
}

fn send_on_any<F: Family>(
    sockets: &Weak<Sockets<F>>,
    to: F::Address,
    message: &[u8],
    flags: MsgFlags,
) -> io::Result<()> {
    let Some(sockets) = sockets.upgrade() else { return Ok(()) };
    let (to, mut result) = (F::Sockaddr::from(to), Ok(()));
    for endpoint in &sockets.udp {
        match sendto(endpoint.socket.as_raw_fd(), message, &to, flags | MsgFlags::MSG_DONTWAIT) {
            // A full buffer says nothing about this destination.
            Ok(_) | Err(Errno::EAGAIN | Errno::ENOBUFS | Errno::EINTR) => return Ok(()),
            Err(error) => result = Err(error.into()),
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use server_wire::{Message, MessageType};

    #[test]
    fn probes_are_well_formed_and_name_no_client() {
        let octets = probe_message(false);
        let message = Message::decode(&octets).unwrap();
        assert_eq!(message.message_type(), Some(MessageType::LeaseUnknown));
        assert!(message.header.giaddr.is_unspecified() && message.header.chaddr().is_empty());
        assert_eq!(probe_message(true), [15, 0x4c, 0x48, 0x50]);
    }
}
