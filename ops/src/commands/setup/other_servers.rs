//! Finds other DHCP servers on a link.

use server_link::{Interface, PacketSocket, Wanted, frame};
use server_wire::{
    BOOTP_PORT_CLIENT, BOOTP_PORT_SERVER, Header, Message, MessageType, MessageWriter, Op,
    OptionCode, v6,
};
use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4, SocketAddrV6, UdpSocket};
use std::time::{Duration, Instant};

/// The time to wait for offers. Servers may first probe the address.
const TIMEOUT: Duration = Duration::from_secs(3);
/// The interval at which the message is repeated.
const REPEAT: Duration = Duration::from_secs(1);
const RECEIVE_TIMEOUT: Duration = Duration::from_millis(100);
const BUFFER_LEN: usize = 1 << 16;
const MESSAGE_LEN_MAX: usize = 576;
const HTYPE_ETHERNET: u8 = 1;
/// The flag that requests a broadcast reply (RFC 2131 figure 2).
const BROADCAST: u16 = 0x8000;
const DISCOVER: u8 = 1;

/// Sends DHCPDISCOVER messages for three seconds, and returns the servers that answer. `xid` is a
/// random number.
///
/// # Errors
/// The interface is down, or this user has no right to send there.
pub(crate) fn find(interface: &Interface, xid: u32) -> io::Result<BTreeSet<Ipv4Addr>> {
    let (index, wanted) = (interface.index, Wanted::Replies);
    let socket = PacketSocket::open(index, wanted, BUFFER_LEN, RECEIVE_TIMEOUT)?;
    let packet = discover(interface.hardware, xid);
    let send = || socket.send(&packet, None, true);
    collect(send, |buffer| {
        let len = socket.receive(buffer, true).ok()?;
        offering_server(buffer.get(..len)?, xid)
    })
}

/// Does the same as [`find`] with Solicit messages.
///
/// # Errors
/// Those of [`find`], or a DHCPv6 client of this machine has the port.
pub(crate) fn find6(interface: &Interface, xid: u32) -> io::Result<BTreeSet<IpAddr>> {
    let at = |address, port| SocketAddrV6::new(address, port, 0, interface.index);
    let own = interface.link_local().ok_or(io::ErrorKind::AddrNotAvailable)?;
    let socket = UdpSocket::bind(at(own, v6::PORT_CLIENT))?;
    socket.set_read_timeout(Some(RECEIVE_TIMEOUT))?;
    let [_, id @ ..] = xid.to_be_bytes();
    let message = solicit(interface.hardware, id).map_err(io::Error::other)?;
    let send = || socket.send_to(&message, at(v6::ALL_AGENTS_AND_SERVERS, v6::PORT_SERVER));
    collect(send, |buffer| {
        let (len, source) = socket.recv_from(buffer).ok()?;
        (v6::Message::decode(&buffer[..len]).ok()?.transaction_id == id).then(|| source.ip())
    })
}

/// Repeats a message until the time is over. `receive` waits until the timeout of its socket.
fn collect<T, A: Ord>(
    send: impl Fn() -> io::Result<T>,
    receive: impl Fn(&mut [u8]) -> Option<A>,
) -> io::Result<BTreeSet<A>> {
    let began = Instant::now();
    let (mut next, mut found) = (began, BTreeSet::new());
    let mut buffer = [0; BUFFER_LEN];
    while began.elapsed() < TIMEOUT {
        if Instant::now() >= next {
            send()?;
            next += REPEAT;
        }
        found.extend(receive(&mut buffer));
    }
    Ok(found)
}

fn solicit(hardware: [u8; 6], id: v6::TransactionId) -> Result<Vec<u8>, v6::TooLong> {
    const DUID_LL: [u8; 4] = [0, 3, 0, HTYPE_ETHERNET];
    let mut octets = Vec::new();
    v6::Writer::append(&mut octets, |writer| {
        writer.header(v6::MessageType::SOLICIT, id);
        writer.option(v6::OptionCode::CLIENT_ID, &[&DUID_LL[..], &hardware].concat());
        writer.option(v6::OptionCode::ELAPSED_TIME, &[0, 0]);
        writer.ia(v6::IaType::Address, 1, 0, 0, |_| {});
    })?;
    Ok(octets)
}

fn discover(hardware: [u8; 6], xid: u32) -> Vec<u8> {
    let mut header = Header::new(Op::BootRequest);
    (header.xid, header.flags) = (xid, BROADCAST);
    header.set_chaddr(HTYPE_ETHERNET, &hardware);
    let mut message = Vec::new();
    let mut writer = MessageWriter::new(&mut message, MESSAGE_LEN_MAX);
    writer.header(&header);
    // Both are short and fit.
    let _ = writer.option(OptionCode::DHCP_MESSAGE_TYPE, &[DISCOVER]);
    let _ = writer.option(OptionCode::PARAMETER_REQUEST_LIST, &[1, 3]);
    let message = writer.finish().octets;
    let mut packet = Vec::new();
    let from = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, BOOTP_PORT_CLIENT);
    let to = SocketAddrV4::new(Ipv4Addr::BROADCAST, BOOTP_PORT_SERVER);
    frame::write(&mut packet, from, to, message);
    packet
}

/// Returns the server that sent an offer in this packet.
fn offering_server(packet: &[u8], xid: u32) -> Option<Ipv4Addr> {
    let datagram = frame::read(packet)?;
    let message = Message::decode(datagram.octets).ok()?;
    let is_offer = message.header.xid == xid && message.message_type() == Some(MessageType::Offer);
    is_offer.then(|| message.server_identifier().unwrap_or(*datagram.source.ip()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_offers_to_this_question_count() {
        let hardware = [2, 0, 0, 0, 0, 1];
        let packet = discover(hardware, 7);
        let datagram = frame::read(&packet).expect("a packet to servers");
        let message = Message::decode(datagram.octets).expect("a message");
        assert_eq!(message.message_type(), Some(MessageType::Discover));
        assert_eq!(message.header.chaddr(), hardware);
        assert_eq!(offering_server(&packet, 7), None);
        let server = Ipv4Addr::new(192, 0, 2, 1);
        let (mut octets, mut offer) = (Vec::new(), Vec::new());
        let mut header = Header::new(Op::BootReply);
        header.xid = 7;
        let mut writer = MessageWriter::new(&mut octets, MESSAGE_LEN_MAX);
        writer.header(&header);
        writer.option(OptionCode::DHCP_MESSAGE_TYPE, &[2]).expect("it fits");
        writer.option(OptionCode::SERVER_IDENTIFIER, &server.octets()).expect("it fits");
        let from = SocketAddrV4::new(server, BOOTP_PORT_SERVER);
        let to = SocketAddrV4::new(Ipv4Addr::BROADCAST, BOOTP_PORT_CLIENT);
        frame::write(&mut offer, from, to, writer.finish().octets);
        assert_eq!(offering_server(&offer, 7), Some(server));
        assert_eq!(offering_server(&offer, 8), None);
    }
}
