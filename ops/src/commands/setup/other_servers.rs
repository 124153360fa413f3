//! Finds other DHCP servers on a link.

use server_link::{Interface, PacketSocket, Wanted, frame};
use server_wire::{
    BOOTP_PORT_CLIENT, BOOTP_PORT_SERVER, Header, Message, MessageType, MessageWriter, Op,
    OptionCode,
};
use std::collections::BTreeSet;
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};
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
    let began = Instant::now();
    let (mut next, mut found) = (began, BTreeSet::new());
    let mut buffer = [0; BUFFER_LEN];
    while began.elapsed() < TIMEOUT {
        if Instant::now() >= next {
            socket.send(&packet, None, true)?;
            next += REPEAT;
        }
        // This waits for a packet until the timeout of the socket.
        let len = socket.receive(&mut buffer, true).unwrap_or(0);
        found.extend(buffer.get(..len).and_then(|packet| offering_server(packet, xid)));
    }
    Ok(found)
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
