//! Reads the IPv6 neighbour table, which only `rtnetlink(7)` shows.

use nix::libc;
use nix::sys::socket::{
    AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, recv, send, socket,
};
use std::collections::BTreeSet;
use std::io;
use std::net::Ipv6Addr;
use std::os::fd::AsRawFd;

/// The octets of `nlmsghdr` and `ndmsg`, with which the request and each entry begin.
const HEADERS_LEN: usize = 28;
/// The position of `ndm_state` in them.
const STATE_AT: usize = 24;
/// The kernel sends a table in parts of at most this length.
const PART_LEN_MAX: usize = 32 << 10;

/// Returns the neighbours whose hardware address is known.
pub(crate) fn resolved() -> io::Result<BTreeSet<Ipv6Addr>> {
    let (family, flags) = (AddressFamily::Netlink, SockFlag::SOCK_CLOEXEC);
    let socket = socket(family, SockType::Raw, flags, SockProtocol::NetlinkRoute)?;
    let mut request = [0; HEADERS_LEN];
    request[..4].copy_from_slice(&(HEADERS_LEN as u32).to_ne_bytes());
    request[4..6].copy_from_slice(&libc::RTM_GETNEIGH.to_ne_bytes());
    request[6..8].copy_from_slice(&((libc::NLM_F_REQUEST | libc::NLM_F_DUMP) as u16).to_ne_bytes());
    request[16] = libc::AF_INET6 as u8;
    send(socket.as_raw_fd(), &request, MsgFlags::empty())?;
    let (mut found, mut part) = (BTreeSet::new(), vec![0; PART_LEN_MAX]);
    loop {
        // The kernel writes each part while the one before it is read.
        let len = recv(socket.as_raw_fd(), &mut part, MsgFlags::MSG_DONTWAIT)?;
        let mut rest = &part[..len];
        while let Some(len) = rest.first_chunk().map(|len| u32::from_ne_bytes(*len) as usize) {
            let message = rest.split_off(..len.next_multiple_of(4)).unwrap_or_default();
            match number(message, 4) {
                Some(libc::RTM_NEWNEIGH) => found.extend(resolved_in(message)),
                Some(kind) if i32::from(kind) == libc::NLMSG_DONE => return Ok(found),
                _ => return Err(io::ErrorKind::InvalidData.into()),
            }
        }
    }
}

fn resolved_in(entry: &[u8]) -> Option<Ipv6Addr> {
    if number(entry, STATE_AT)? & !(libc::NUD_INCOMPLETE | libc::NUD_FAILED) == 0 {
        return None;
    }
    let mut attributes = entry.get(HEADERS_LEN..)?;
    while number(attributes, 2)? != libc::NDA_DST {
        attributes =
            attributes.get(usize::from(number(attributes, 0)?).max(1).next_multiple_of(4)..)?;
    }
    Some(Ipv6Addr::from(*attributes[4..].first_chunk::<16>()?))
}

fn number(octets: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_ne_bytes(*octets.get(at..)?.first_chunk()?))
}
