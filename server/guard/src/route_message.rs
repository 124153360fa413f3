//! Messages about routes and neighbours (`rtnetlink(7)`).

use crate::link_message::Link;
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
pub(crate) const TABLE_MAIN: u32 = 254;
/// RTA_TABLE. Unlike the field in the header, it has room for tables above 255.
pub(crate) const TABLE: u16 = 15;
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

/// Adds the request to route an address to an interface, in the VRF of that interface.
pub(crate) fn add_route(writer: &mut NetlinkWriter, sequence: u32, address: Ipv4Addr, link: &Link) {
    route(
        writer,
        (NEW_ROUTE, CREATE | REPLACE, sequence),
        (address, link.index),
        link.routing_table(),
    );
}

/// Adds the requests to remove that route. Earlier versions used the main table even in a VRF.
pub(crate) fn remove_route(
    writer: &mut NetlinkWriter,
    sequence: u32,
    address: Ipv4Addr,
    link: &Link,
) {
    for table in link.table.into_iter().chain([TABLE_MAIN]) {
        route(writer, (DELETE_ROUTE, 0, sequence), (address, link.index), table);
    }
}

fn route(
    writer: &mut NetlinkWriter,
    head: (u16, u16, u32),
    (address, interface): HostOnLink,
    table: u32,
) {
    let header = [IPV4, 32, 0, 0, 0, ORIGIN, SCOPE_LINK, UNICAST, 0, 0, 0, 0];
    writer.message(head, &header, |writer| {
        writer.octets(1, &address.octets());
        writer.octets(4, &interface.to_ne_bytes());
        writer.octets(TABLE, &table.to_ne_bytes());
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

/// Returns one of our routes, and its table.
pub(crate) fn read_route(message: &NetlinkMessage) -> Option<(HostOnLink, u32)> {
    let header: [u8; ROUTE_HEADER_LEN] = field(message.body, 0)?;
    let is_ours = message.kind == NEW_ROUTE && header[..2] == [IPV4, 32] && header[5] == ORIGIN;
    let attributes = &message.body[ROUTE_HEADER_LEN..];
    let address: [u8; 4] = field(attribute(attributes, 1)?, 0)?;
    let interface = u32::from_ne_bytes(field(attribute(attributes, 4)?, 0)?);
    let table = u32::from_ne_bytes(field(attribute(attributes, TABLE)?, 0)?);
    is_ours.then_some(((address.into(), interface), table))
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::netlink_message::messages;

    #[test]
    fn a_host_route_is_in_the_table_of_its_vrf() {
        let (address, name) = (Ipv4Addr::new(10, 9, 0, 7), "sub0".parse().expect("a name"));
        for (table, expected) in [(None, TABLE_MAIN), (Some(1000), 1000)] {
            let link = Link { index: 9, name, vlan: None, table, is_ethernet: true };
            let mut writer = NetlinkWriter::default();
            add_route(&mut writer, 0, address, &link);
            let route = messages(&writer.finish()).find_map(|message| read_route(&message));
            assert_eq!(route, Some(((address, 9), expected)));
        }
    }
}
