//! Checks whether the system would accept a reply to a relay agent.

use crate::packets::family::Family;
use crate::packets::sockets::Sockets;
use crate::packets::threads::AllSockets;
use crate::v4::Dhcp4;
use crate::v6::Dhcp6;
use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, sendto};
use std::io;
use std::net::{IpAddr, SocketAddrV4, SocketAddrV6};
use std::os::fd::AsRawFd;
use std::sync::{Arc, Weak};

/// Linux looks up the route, but sends nothing. The C library calls this flag `MSG_PROXY`.
const MSG_PROBE: MsgFlags = MsgFlags::from_bits_retain(0x10);
/// The UDP ports of DHCPv4 and DHCPv6 relay agents.
const RELAY_PORT: u16 = 67;
const RELAY_PORT6: u16 = 547;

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
        self.send(relay, MSG_PROBE)
    }

    /// Sends an empty datagram to a relay agent, which also tests the local firewall.
    ///
    /// # Errors
    /// The system refuses the datagram on every socket of that address family.
    pub fn send_empty(&self, relay: IpAddr) -> io::Result<()> {
        self.send(relay, MsgFlags::empty())
    }

    fn send(&self, relay: IpAddr, flags: MsgFlags) -> io::Result<()> {
        match relay {
            IpAddr::V4(ip) => send_on_any(&self.v4, SocketAddrV4::new(ip, RELAY_PORT), flags),
            IpAddr::V6(ip) => {
                send_on_any(&self.v6, SocketAddrV6::new(ip, RELAY_PORT6, 0, 0), flags)
            }
        }
    }
}

fn send_on_any<F: Family>(
    sockets: &Weak<Sockets<F>>,
    to: F::Address,
    flags: MsgFlags,
) -> io::Result<()> {
    let Some(sockets) = sockets.upgrade() else { return Ok(()) };
    let (to, mut result) = (F::Sockaddr::from(to), Ok(()));
    for endpoint in &sockets.udp {
        match sendto(endpoint.socket.as_raw_fd(), &[], &to, flags | MsgFlags::MSG_DONTWAIT) {
            // A full buffer says nothing about this destination.
            Ok(_) | Err(Errno::EAGAIN | Errno::ENOBUFS | Errno::EINTR) => return Ok(()),
            Err(error) => result = Err(error.into()),
        }
    }
    result
}
