//! An index of the attached networks. A bulk leasequery looks up every record in it.

use crate::settings::InterfaceIndex;
use crate::vpns::VpnIndex;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The networks of one address family on all interfaces.
#[derive(Debug, Default)]
pub(crate) struct Networks {
    /// The interface by VPN, prefix length and prefix. `None` if several share the network.
    interfaces: BTreeMap<(VpnIndex, u8, u128), Option<InterfaceIndex>>,
    lengths: BTreeSet<u8>,
}

impl Networks {
    pub(crate) fn add(&mut self, vpn: VpnIndex, interface: InterfaceIndex, ip: IpAddr, length: u8) {
        let key = (vpn, length, leading_bits(ip, length));
        self.interfaces.entry(key).or_insert(Some(interface)).take_if(|first| *first != interface);
        self.lengths.insert(length);
    }

    /// Adds an interface to the known networks that contain this address.
    pub(crate) fn join(&mut self, vpn: VpnIndex, interface: InterfaceIndex, ip: IpAddr) {
        for &length in &self.lengths {
            if let Some(only) = self.interfaces.get_mut(&(vpn, length, leading_bits(ip, length))) {
                only.take_if(|first| *first != interface);
            }
        }
    }

    /// True if the address is in a network of any interface of the VPN.
    pub(crate) fn contains(&self, vpn: VpnIndex, ip: IpAddr) -> bool {
        self.around(vpn, ip).next().is_some()
    }

    /// Returns the interface with this address in its networks, if there is exactly one.
    pub(crate) fn only_interface(&self, vpn: VpnIndex, ip: IpAddr) -> Option<InterfaceIndex> {
        let mut all = self.around(vpn, ip);
        all.next()?.filter(|first| all.all(|other| other == Some(*first)))
    }

    fn around(&self, vpn: VpnIndex, ip: IpAddr) -> impl Iterator<Item = Option<InterfaceIndex>> {
        let keys = self.lengths.iter().map(move |&length| (vpn, length, leading_bits(ip, length)));
        keys.filter_map(|key| self.interfaces.get(&key).copied())
    }
}

fn leading_bits(ip: IpAddr, length: u8) -> u128 {
    let (bits, width) = match ip {
        IpAddr::V4(ip) => (ip.to_bits().into(), u32::BITS),
        IpAddr::V6(ip) => (ip.to_bits(), u128::BITS),
    };
    bits.unbounded_shr(width.saturating_sub(length.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_and_shared_networks_name_no_single_interface() {
        let mut networks = Networks::default();
        let ip = |second, third| IpAddr::from([10, second, third, 1]);
        for (interface, second, length) in [(0, 1, 16), (1, 1, 24), (2, 2, 24), (3, 2, 24)] {
            networks.add(VpnIndex(0), InterfaceIndex(interface), ip(second, 0), length);
        }
        networks.add(VpnIndex(1), InterfaceIndex(4), ip(0, 0), 0);
        let only = |vpn, ip| networks.only_interface(VpnIndex(vpn), ip).map(|it| it.0);
        assert_eq!([ip(1, 7), ip(1, 0), ip(2, 0)].map(|it| only(0, it)), [Some(0), None, None]);
        assert_eq!(only(1, ip(2, 0)), Some(4));
        assert!(networks.contains(VpnIndex(0), ip(2, 0)));
        assert!(!networks.contains(VpnIndex(0), ip(2, 1)));
    }
}
