//! Reads the reservations of network.toml as hosts without a name.

use crate::running_member::RunningMember;
use crate::scan::SCAN_LEN;
use replication_ledger::{
    Host, Host6, LedgerView, Reservation, Reservation6, Settings, Subnet, Subnet6,
};
use std::sync::Arc;

/// The next reservation to read. The IPv6 subnets are numbered after the IPv4 subnets.
#[derive(Default)]
struct Position {
    subnet: usize,
    reservation: usize,
}

/// Visits all reservations in portions, and releases the lock between them. Returns false if the
/// configuration changed meanwhile, so that some may have been skipped or repeated.
pub(super) fn scan(backend: &RunningMember, mut visit: impl FnMut(&[Arc<Host>])) -> bool {
    let (mut position, mut first_revision) = (Position::default(), None);
    loop {
        let mut hosts = Vec::new();
        let (revision, has_more) = backend.read(|view| {
            let settings = &view.globals().settings;
            (settings.revision, position.read_portion(settings, &mut hosts))
        });
        visit(&hosts);
        let is_unchanged = *first_revision.get_or_insert(revision) == revision;
        if !has_more {
            return is_unchanged;
        }
    }
}

impl Position {
    /// Returns false at the end. A subnet counts as a step too, because most have no reservations.
    fn read_portion(&mut self, settings: &Settings, hosts: &mut Vec<Arc<Host>>) -> bool {
        for _ in 0..SCAN_LEN {
            let host = if let Some(subnet) = settings.subnets.get(self.subnet) {
                subnet.reservations.get(self.reservation).map(|found| host4(subnet, found))
            } else if let Some(subnet) =
                settings.ipv6.subnets.get(self.subnet - settings.subnets.len())
            {
                subnet.reservations.get(self.reservation).map(|found| host6(subnet, found))
            } else {
                return false;
            };
            match host {
                Some(host) => {
                    hosts.push(Arc::new(host));
                    self.reservation += 1;
                }
                None => *self = Position { subnet: self.subnet + 1, reservation: 0 },
            }
        }
        true
    }
}

fn host4(subnet: &Subnet, reservation: &Reservation) -> Host {
    Host {
        vpn: subnet.vpn.number(),
        subnet: Some(subnet.prefix),
        addresses: [reservation.address].into(),
        host_name: reservation.host_name.as_deref().map(Into::into),
        boot: reservation.boot.clone(),
        allows_transfer: reservation.allows_transfer,
        ..Host::new("", [reservation.key.clone()])
    }
}

fn host6(subnet: &Subnet6, reservation: &Reservation6) -> Host {
    Host {
        vpn: subnet.vpn.number(),
        host_name: reservation.host_name.as_deref().map(Into::into),
        ipv6: Some(Box::new(Host6 {
            subnet: Some(subnet.prefix),
            addresses: reservation.address.into_iter().collect(),
            prefixes: reservation.prefix.into_iter().collect(),
            ..Host6::default()
        })),
        ..Host::new("", [reservation.key.clone()])
    }
}
