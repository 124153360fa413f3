//! Finds out for which recipients a datagram would have to wait for ARP or neighbour discovery.

use crate::interfaces::{LinkAddress, LinkAddress6, interfaces};
use crate::neighbours6;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The flag of an entry with a hardware address (ATF_COM, `arp(7)`).
const IS_COMPLETE: u32 = 0x2;

/// Only so many octets of the routing table are read, which are 2,048 routes.
const ROUTES_LEN_MAX: u64 = 256 << 10;

/// A route of the main table.
#[derive(Clone, Copy, Debug)]
struct Route {
    network: LinkAddress,
    metric: u32,
    /// 0.0.0.0 if the network is on a link.
    gateway: Ipv4Addr,
}

impl Route {
    /// Reads a line of `/proc/net/route`. It has addresses as numbers in this machine's byte order.
    fn parse(line: &str) -> Option<Route> {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let address = |column: usize| {
            let number = u32::from_str_radix(columns.get(column)?, 16).ok()?;
            Some(Ipv4Addr::from(number.to_ne_bytes()))
        };
        let network = LinkAddress { address: address(1)?, mask: address(7)? };
        Some(Route { network, metric: columns.get(6)?.parse().ok()?, gateway: address(2)? })
    }
}

/// The links of this machine, its routes and its neighbour table, at one moment.
#[derive(Clone, Debug, Default)]
pub struct Neighbours {
    networks: Vec<LinkAddress>,
    /// In the order in which the kernel prefers them.
    routes: Vec<Route>,
    resolved: BTreeSet<Ipv4Addr>,
    networks6: Vec<LinkAddress6>,
    resolved6: BTreeSet<Ipv6Addr>,
}

impl Neighbours {
    /// Reads the links and the neighbours of IPv6. Replies of DHCPv6 go only to senders, so no
    /// gateway towards them is down, and routes do not matter.
    ///
    /// # Errors
    /// The kernel does not return them.
    pub fn read6() -> io::Result<Neighbours> {
        let links = interfaces()?.into_values().filter(|interface| interface.is_ethernet);
        let networks6: Vec<_> = links.flat_map(|interface| interface.addresses6).collect();
        let mut resolved6 = neighbours6::resolved()?;
        resolved6.extend(networks6.iter().map(|own| own.address));
        Ok(Neighbours { networks6, resolved6, ..Neighbours::default() })
    }

    /// Reads those of IPv4.
    ///
    /// # Errors
    /// The kernel does not return them.
    pub fn read() -> io::Result<Neighbours> {
        let links = interfaces()?.into_values().filter(|interface| interface.is_ethernet);
        let networks = links.flat_map(|interface| interface.addresses).collect();
        let mut routes = Vec::new();
        File::open("/proc/net/route")?.take(ROUTES_LEN_MAX).read_to_end(&mut routes)?;
        // A part of a table would lead to wrong gateways.
        if routes.len() as u64 == ROUTES_LEN_MAX {
            routes.clear();
        }
        let table = std::fs::read_to_string("/proc/net/arp")?;
        Ok(Neighbours::new(networks, &String::from_utf8_lossy(&routes), &table))
    }

    fn new(networks: Vec<LinkAddress>, routes: &str, table: &str) -> Neighbours {
        let mut routes: Vec<Route> = routes.lines().filter_map(Route::parse).collect();
        routes.sort_by_key(|route| (Reverse(route.network.mask), route.metric));
        let resolved = table.lines().filter_map(|line| {
            let mut columns = line.split_whitespace();
            let address = columns.next()?.parse().ok()?;
            let flags = u32::from_str_radix(columns.nth(1)?.strip_prefix("0x")?, 16).ok()?;
            (flags & IS_COMPLETE != 0).then_some(address)
        });
        let resolved = resolved.chain(networks.iter().map(|own| own.address)).collect();
        Neighbours { networks, routes, resolved, ..Neighbours::default() }
    }

    /// True if the hardware address of the next hop towards this address is not known.
    pub fn is_unresolved(&self, address: IpAddr) -> bool {
        let address = match address {
            IpAddr::V4(address) => address,
            IpAddr::V6(address) => {
                let is_near = self.networks6.iter().any(|own| own.has_beside(address));
                return is_near && !self.resolved6.contains(&address);
            }
        };
        let route = self.routes.iter().find(|route| route.network.has_beside(address));
        let gateway = route.map(|route| route.gateway).filter(|gateway| !gateway.is_unspecified());
        let is_near = |hop| self.networks.iter().any(|own| own.has_beside(hop));
        let hop =
            gateway.filter(|_| !is_near(address) && !address.is_loopback()).unwrap_or(address);
        !self.resolved.contains(&hop) && is_near(hop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_unresolved_if_its_next_hop_has_no_hardware_address() {
        let own = LinkAddress { address: [10, 0, 0, 1].into(), mask: [255, 255, 255, 0].into() };
        let table = "IP address  HW type  Flags  HW address         Mask  Device\n\
                     10.0.0.2    0x1      0x2    02:00:00:00:00:02  *     eth0\n\
                     10.0.0.3    0x1      0x0    00:00:00:00:00:00  *     eth0\n";
        let neighbours = Neighbours::new(vec![own], "", table);
        let hosts = [[10, 0, 0, 1], [10, 0, 0, 2], [10, 0, 0, 3], [10, 0, 0, 4], [10, 0, 1, 4]];
        let found = hosts.map(|host: [u8; 4]| neighbours.is_unresolved(host.into()));
        assert_eq!(found, [false, false, true, true, false]);

        let route = |network: [u8; 4], mask: [u8; 4], gateway: u8, metric: u32| {
            let [network, mask, gateway] =
                [network, mask, [10, 0, 0, gateway]].map(u32::from_ne_bytes);
            format!(
                "eth0\t{network:08X}\t{gateway:08X}\t0003\t0\t0\t{metric}\t{mask:08X}\t0\t0\t0\n"
            )
        };
        let routes = [
            route([0; 4], [0; 4], 3, 0),
            route([10, 1, 0, 0], [255, 255, 0, 0], 3, 20),
            route([10, 1, 0, 0], [255, 255, 0, 0], 2, 10),
        ];
        let neighbours = Neighbours::new(vec![own], &routes.concat(), table);
        let hosts = [[10, 0, 0, 2], [10, 1, 0, 1], [10, 2, 0, 1], [127, 0, 0, 1]];
        let found = hosts.map(|host: [u8; 4]| neighbours.is_unresolved(host.into()));
        assert_eq!(found, [false, false, true, false]);
    }
}
