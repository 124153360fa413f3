//! Messages about the routes of delegated prefixes (`rtnetlink(7)`).

use super::prefix::Ipv6Prefix;
use crate::link_message::Link;
use crate::netlink_message::{CREATE, NetlinkMessage, NetlinkWriter, REPLACE, attribute, field};
use crate::route_message::{
    DELETE_ROUTE, IPV6, NEW_ROUTE, ORIGIN, ROUTE_HEADER_LEN, TABLE, UNICAST,
};
use std::net::Ipv6Addr;

/// Attributes of a route (RTA_*).
const DESTINATION: u16 = 1;
const INTERFACE: u16 = 4;
const GATEWAY: u16 = 5;
const PRIORITY: u16 = 6;
/// The metric of our routes. An operator's route has 1024 by default, so it is preferred and never
/// replaced.
const METRIC: u32 = 1067;

/// The header of a request for all IPv6 routes or neighbours.
pub(super) const ALL: [u8; 12] = [IPV6, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/// Adds the request to add or remove the route of a prefix, in the VRF of its interface.
pub(super) fn write(
    writer: &mut NetlinkWriter,
    sequence: u32,
    adds: bool,
    (prefix, next_hop): (Ipv6Prefix, Ipv6Addr),
    link: &Link,
) {
    let (kind, flags) = if adds { (NEW_ROUTE, CREATE | REPLACE) } else { (DELETE_ROUTE, 0) };
    let header = [IPV6, prefix.length(), 0, 0, 0, ORIGIN, 0, UNICAST, 0, 0, 0, 0];
    writer.message((kind, flags, sequence), &header, |writer| {
        writer.octets(DESTINATION, &prefix.address().octets());
        writer.octets(GATEWAY, &next_hop.octets());
        writer.octets(INTERFACE, &link.index.to_ne_bytes());
        writer.octets(PRIORITY, &METRIC.to_ne_bytes());
        writer.octets(TABLE, &link.routing_table().to_ne_bytes());
    });
}

/// Returns one of our routes: its prefix, its next hop and the number of its interface.
pub(crate) fn read(message: &NetlinkMessage) -> Option<(Ipv6Prefix, Ipv6Addr, u32)> {
    let (header, attributes) = message.body.split_first_chunk::<ROUTE_HEADER_LEN>()?;
    if message.kind != NEW_ROUTE || header[0] != IPV6 || header[5] != ORIGIN {
        return None;
    }
    let address = |kind| field::<16>(attribute(attributes, kind)?, 0).map(Ipv6Addr::from);
    let interface = u32::from_ne_bytes(field(attribute(attributes, INTERFACE)?, 0)?);
    Some((Ipv6Prefix::new(address(DESTINATION)?, header[1]), address(GATEWAY)?, interface))
}
