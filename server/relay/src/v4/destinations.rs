//! Packets towards an address that is not in the table. The servers are queried instead of the link
//! (draft-ietf-dhc-leasequery-01 section 5).

use super::concentrator::Concentrator;
use super::subscribers::{Subscriber, SubscriberAddress};
use crate::boot_time::BootTime;
use crate::settings::InterfaceIndex;
use std::net::Ipv4Addr;

impl Concentrator {
    /// Finds the subscriber with this address. The kernel does not tell the packet's VPN, so each
    /// VPN that has the address counts.
    // [L-13] Only addresses of attached networks are queried.
    pub(crate) fn unknown_destination(&mut self, now: BootTime, ip: Ipv4Addr) {
        for vpn in self.vpns.all() {
            let address = SubscriberAddress { vpn, ip };
            if !self.is_attached(address) {
                continue;
            }
            let route = self.route_of(address);
            match (self.leases.get(address), route) {
                (None, _) => self.ask(now, address, None),
                (Some(Subscriber { interface: None, .. }), Some(interface)) => {
                    self.found_at(now, address, interface);
                }
                (Some(_), _) => {}
            }
        }
    }

    /// Returns the only interface that has the network of this address. With host routes there is
    /// none, because another concentrator may have the same network.
    pub(super) fn route_of(&self, address: SubscriberAddress) -> Option<InterfaceIndex> {
        let only = self.networks.only_interface(address.vpn, address.ip.into());
        only.filter(|_| !self.settings.guard.host_routes)
    }
}

#[cfg(test)]
mod tests {
    use crate::tracking::Event::Records;
    use crate::v4::merging::ServerRecord;
    use crate::v4::test_device::{Device, GIVEN, SUB0};

    // proves [L-13]
    #[test]
    fn an_unknown_destination_of_an_attached_network_is_queried_once() {
        let mut device = Device::start(|_| {}, vec![]);
        for ip in [GIVEN, [203, 0, 113, 9].into(), GIVEN] {
            device.call(|it, now| it.unknown_destination(now, ip));
        }
        assert_eq!(device.asked, [GIVEN]);
        device.answer(GIVEN, vec![device.record(Some(5), GIVEN, 10)], 0);
        assert!(device.passes(SUB0, 5, GIVEN));
    }

    #[test]
    fn without_a_circuit_id_the_network_shows_the_interface() {
        for (host_routes, is_known_before) in [(false, false), (false, true), (true, false)] {
            let mut device = Device::start(|it| it.guard.host_routes = host_routes, vec![]);
            let record = ServerRecord { circuit_id: None, ..device.record(Some(5), GIVEN, 10) };
            if is_known_before {
                device.handle(Records(vec![record.clone()]));
            }
            device.call(|it, now| it.unknown_destination(now, GIVEN));
            device.answer(GIVEN, vec![record], 0);
            assert_eq!(device.passes(SUB0, 5, GIVEN), !host_routes);
        }
    }
}
