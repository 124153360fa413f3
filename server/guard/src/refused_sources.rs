//! Receives the sources of packets that the guard refused.

use crate::error::GuardError;
use crate::netlink_socket::NetlinkSocket;
use crate::refused_packet::{RECEIVE_SEQUENCE, RefusedPacket, read_destination, request_packets};
use crate::rules::REPORT_LEN;
use crate::source::{InterfaceName, PacketSource};
use nix::errno::Errno;
use nix::libc::NETLINK_NETFILTER;
use nix::net::if_::if_indextoname;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

/// A packet that the kernel reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PacketReport {
    /// It came from this source, and was refused.
    Refused(PacketSource),
    /// The same for IPv6.
    Refused6(PacketSource<Ipv6Addr>),
    /// It is for this address of an attached network, which no permitted source has.
    UnknownDestination(Ipv4Addr),
}

/// The sources of refused packets. The kernel reports each one at most once in 2 s, and at most 100
/// sources a second of one interface after the first 200.
pub struct RefusedSources {
    socket: NetlinkSocket,
}

impl RefusedSources {
    /// Receives the reports of this group from now on.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn open(log_group: u16) -> Result<RefusedSources, GuardError> {
        let mut socket = NetlinkSocket::open(NETLINK_NETFILTER)?;
        let answers = socket.request(&request_packets(log_group, REPORT_LEN))?;
        let Some(answer) = answers.into_iter().find(|answer| answer.error != 0) else {
            return Ok(RefusedSources { socket });
        };
        let is_own = answer.sequence == RECEIVE_SEQUENCE;
        Err(match Errno::from_raw(answer.error) {
            Errno::EPERM | Errno::EBUSY if is_own => GuardError::GroupInUse(log_group),
            Errno::EPERM => GuardError::NotPermitted,
            Errno::EOPNOTSUPP | Errno::EINVAL => GuardError::Unsupported {
                part: "a log of blocked packets".to_owned(),
                modules: "nfnetlink_log",
            },
            _ => GuardError::refused(format!("log group {log_group}"), answer),
        })
    }

    /// Waits for reports, and returns those that came together. Empty after the timeout, or if the
    /// interface is gone.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn receive(&mut self, timeout: Duration) -> Result<Vec<PacketReport>, GuardError> {
        if !self.socket.wait(timeout)? {
            return Ok(Vec::new());
        }
        let messages = match self.socket.receive_now() {
            Ok(messages) => messages,
            // Some reports were lost. The hosts will send again.
            Err(error) if error.raw_os_error() == Some(Errno::ENOBUFS as i32) => None,
            Err(error) => return Err(error.into()),
        };
        let reports = messages.into_iter().flatten().filter_map(|message| {
            let refused = RefusedPacket::read(&message).and_then(|packet| report(&packet));
            let destination = || read_destination(&message).map(PacketReport::UnknownDestination);
            refused.or_else(destination)
        });
        Ok(reports.collect())
    }
}

fn report(packet: &RefusedPacket) -> Option<PacketReport> {
    let name = if_indextoname(packet.interface_index).ok()?;
    let (interface, hardware) = (InterfaceName::from_kernel(name.as_bytes())?, packet.hardware);
    Some(match packet.address {
        IpAddr::V4(address) => PacketReport::Refused(PacketSource { address, interface, hardware }),
        IpAddr::V6(address) => {
            PacketReport::Refused6(PacketSource { address, interface, hardware })
        }
    })
}
