//! Messages about routes and neighbours (`rtnetlink(7)`).

use crate::netlink_message::{
    CREATE, DUMP, NetlinkMessage, NetlinkWriter, REPLACE, attribute, field,
};
use std::net::Ipv4Addr;

/// Types of messages (RTM_*).
pub(crate) const NEW_ROUTE: u16 = 24;
pub(crate) const DELETE_ROUTE: u16 = 25;
pub(crate) const GET_ROUTES: u16 = 26;
const NEW_NEIGHBOUR: u16 = 28;
const DELETE_NEIGHBOUR: u16 = 29;
pub(crate) const GET_NEIGHBOURS: u16 = 30;

/// AF_INET.
const IPV4: u8 = 2;
/// AF_INET6.
pub(crate) const IPV6: u8 = 10;
/// Marks our routes and neighbours among all others. `/etc/iproute2/rt_protos` has no name for it.
pub(crate) const ORIGIN: u8 = 67;
pub(crate) const TABLE_MAIN: u8 = 254;
/// The scope of a destination on the link (RT_SCOPE_LINK).
const SCOPE_LINK: u8 = 253;
/// RTN_UNICAST.
pub(crate) const UNICAST: u8 = 1;
/// The state of a neighbour whose hardware address the kernel does not request (NUD_PERMANENT).
const IS_PERMANENT: u16 = 0x80;

/// Octets of the two headers.
pub(crate) const ROUTE_HEADER_LEN: usize = 12;
const NEIGHBOUR_HEADER_LEN: usize = 12;

/// A host on the link of an interface.
pub(crate) type HostOnLink = (Ipv4Addr, u32);

/// Adds the request to route an address to an interface.
pub(crate) fn add_route(writer: &mut NetlinkWriter, sequence: u32, host: HostOnLink) {
    route(writer, (NEW_ROUTE, CREATE | REPLACE, sequence), host);
}

/// Adds the request to store the hardware address of a host.
pub(crate) fn add_neighbour(
    writer: &mut NetlinkWriter,
    sequence: u32,
    host: HostOnLink,
    hardware: [u8; 6],
) {
    set_neighbour(writer, sequence, (&host.0.octets(), host.1), Some(hardware));
}

/// Adds the request to remove both.
pub(crate) fn remove(writer: &mut NetlinkWriter, sequence: u32, host: HostOnLink) {
    route(writer, (DELETE_ROUTE, 0, sequence), host);
    set_neighbour(writer, sequence, (&host.0.octets(), host.1), None);
}

fn route(writer: &mut NetlinkWriter, head: (u16, u16, u32), (address, interface): HostOnLink) {
    let header = [IPV4, 32, 0, 0, TABLE_MAIN, ORIGIN, SCOPE_LINK, UNICAST, 0, 0, 0, 0];
    writer.message(head, &header, |writer| {
        writer.octets(1, &address.octets());
        writer.octets(4, &interface.to_ne_bytes());
    });
}

/// Adds the request to store a neighbour of either family, or without `hardware` to remove it.
pub(crate) fn set_neighbour(
    writer: &mut NetlinkWriter,
    sequence: u32,
    (address, interface): (&[u8], u32),
    hardware: Option<[u8; 6]>,
) {
    let head = match hardware {
        Some(_) => (NEW_NEIGHBOUR, CREATE | REPLACE, sequence),
        None => (DELETE_NEIGHBOUR, 0, sequence),
    };
    let mut header = [0; NEIGHBOUR_HEADER_LEN];
    header[0] = if address.len() == 4 { IPV4 } else { IPV6 };
    header[4..8].copy_from_slice(&interface.to_ne_bytes());
    header[8..10].copy_from_slice(&IS_PERMANENT.to_ne_bytes());
    writer.message(head, &header, |writer| {
        writer.octets(1, address);
        if let Some(hardware) = hardware {
            writer.octets(2, &hardware);
            writer.octets(12, &[ORIGIN]);
        }
    });
}

/// Returns a request for our routes. Older kernels send all.
pub(crate) fn request_routes() -> Vec<u8> {
    request(GET_ROUTES, &[IPV4, 0, 0, 0, 0, ORIGIN, 0, 0, 0, 0, 0, 0])
}

/// Returns a request for all neighbours.
pub(crate) fn request_neighbours() -> Vec<u8> {
    request(GET_NEIGHBOURS, &[IPV4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0])
}

pub(crate) fn request(kind: u16, header: &[u8]) -> Vec<u8> {
    let mut writer = NetlinkWriter::default();
    writer.message((kind, DUMP, 0), header, |_| {});
    writer.finish()
}

/// Returns one of our routes.
pub(crate) fn read_route(message: &NetlinkMessage) -> Option<HostOnLink> {
    let header: [u8; ROUTE_HEADER_LEN] = field(message.body, 0)?;
    let is_ours = message.kind == NEW_ROUTE && header[..2] == [IPV4, 32] && header[5] == ORIGIN;
    let attributes = &message.body[ROUTE_HEADER_LEN..];
    let address: [u8; 4] = field(attribute(attributes, 1)?, 0)?;
    let interface = u32::from_ne_bytes(field(attribute(attributes, 4)?, 0)?);
    is_ours.then_some((address.into(), interface))
}

/// Returns one of our neighbours and its hardware address.
pub(crate) fn read_neighbour<A: From<[u8; N]>, const N: usize>(
    message: &NetlinkMessage,
) -> Option<((A, u32), [u8; 6])> {
    let attributes = message.body.get(NEIGHBOUR_HEADER_LEN..)?;
    let is_ours = message.kind == NEW_NEIGHBOUR && attribute(attributes, 12)? == [ORIGIN];
    let interface = u32::from_ne_bytes(field(message.body, 4)?);
    let address: [u8; N] = field(attribute(attributes, 1)?, 0)?;
    let hardware = field(attribute(attributes, 2)?, 0)?;
    is_ours.then_some(((address.into(), interface), hardware))
}
