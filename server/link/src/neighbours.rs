//! Finds out for which recipients a datagram would have to wait for ARP.

use crate::interfaces::{LinkAddress, interfaces};
use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;

/// The flag of an entry with a hardware address (ATF_COM, `arp(7)`).
const IS_COMPLETE: u32 = 0x2;

/// The links of this machine and its neighbour table, at one moment.
#[derive(Clone, Debug, Default)]
pub struct Neighbours {
    networks: Vec<LinkAddress>,
    resolved: BTreeSet<Ipv4Addr>,
}

impl Neighbours {
    /// Reads them.
    ///
    /// # Errors
    /// The kernel does not return them.
    pub fn read() -> io::Result<Neighbours> {
        let links = interfaces()?.into_values().filter(|interface| interface.is_ethernet);
        let networks = links.flat_map(|interface| interface.addresses).collect();
        Ok(Neighbours::new(networks, &std::fs::read_to_string("/proc/net/arp")?))
    }

    fn new(networks: Vec<LinkAddress>, table: &str) -> Neighbours {
        let resolved = table.lines().filter_map(|line| {
            let mut columns = line.split_whitespace();
            let address = columns.next()?.parse().ok()?;
            let flags = u32::from_str_radix(columns.nth(1)?.strip_prefix("0x")?, 16).ok()?;
            (flags & IS_COMPLETE != 0).then_some(address)
        });
        let resolved = resolved.chain(networks.iter().map(|own| own.address)).collect();
        Neighbours { networks, resolved }
    }

    /// True if the address is on a link of this machine, and its hardware address is not known.
    pub fn is_unresolved(&self, address: Ipv4Addr) -> bool {
        !self.resolved.contains(&address) && self.networks.iter().any(|own| own.has_beside(address))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_hosts_of_own_links_without_a_hardware_address_are_unresolved() {
        let own = LinkAddress { address: [10, 0, 0, 1].into(), mask: [255, 255, 255, 0].into() };
        let table = "IP address  HW type  Flags  HW address         Mask  Device\n\
                     10.0.0.2    0x1      0x2    02:00:00:00:00:02  *     eth0\n\
                     10.0.0.3    0x1      0x0    00:00:00:00:00:00  *     eth0\n";
        let neighbours = Neighbours::new(vec![own], table);
        let hosts = [[10, 0, 0, 1], [10, 0, 0, 2], [10, 0, 0, 3], [10, 0, 0, 4], [10, 0, 1, 4]];
        let found = hosts.map(|host| neighbours.is_unresolved(host.into()));
        assert_eq!(found, [false, false, true, true, false]);
    }
}
