//! Tracks which subnets occur in the capture, and which leases occur in the lease files.

use crate::cause::{Cause, Difference};
use crate::placement::Place;
use crate::report::Family;
use replication_ledger::{LeaseKey, Settings, VpnAddress, VpnNumber};
use std::collections::{HashMap, HashSet};
use std::net::IpAddr;

#[derive(Default)]
pub(crate) struct Coverage {
    /// The positions of the subnets in which the old server has offered or granted a lease.
    subnets: HashSet<(Family, usize)>,
    /// For each family with a lease file: the leases of the file, and those granted since.
    leases: HashMap<Family, HashSet<LeaseKey>>,
}

impl Coverage {
    /// Records a lease file's record. An expired or invalid one has no `key`.
    pub(crate) fn note_listed(&mut self, family: Family, key: Option<LeaseKey>) {
        self.leases.entry(family).or_default().extend(key);
    }

    /// Records a lease that the old server has granted. Returns a difference if it renews a pool
    /// lease that the lease file should have. dhcpd writes no lease for a fixed address.
    pub(crate) fn note_grant(
        &mut self,
        family: Family,
        place: &Place,
        is_renewal: bool,
    ) -> Option<Difference> {
        let is_unlisted = self.leases.get_mut(&family)?.insert(place.key?);
        let is_dynamic = !place.is_reserved && !place.is_unconfigured();
        (is_unlisted && is_renewal && is_dynamic).then(|| {
            Difference::new(Cause::UnlistedLease, "", &place.text, "neither leased nor reserved")
        })
    }

    /// Records that a reply for the subnet of this address was compared.
    pub(crate) fn note_subnet(&mut self, settings: &Settings, vpn: VpnNumber, address: IpAddr) {
        let (family, position) = match address {
            IpAddr::V4(ip) => (Family::Ipv4, settings.subnet_position(VpnAddress { vpn, ip })),
            IpAddr::V6(ip) => (Family::Ipv6, settings.ipv6.subnet_position(vpn, ip)),
        };
        self.subnets.extend(position.map(|position| (family, position)));
    }

    /// Returns the subnets for which no offer or lease was compared.
    pub(crate) fn unchecked_subnets(&self, settings: &Settings) -> Vec<String> {
        let ipv4 = settings.subnets.iter().map(|subnet| subnet.prefix.to_string());
        let ipv6 = settings.ipv6.subnets.iter().map(|subnet| subnet.prefix.to_string());
        let ipv4 = (0..).map(|position| (Family::Ipv4, position)).zip(ipv4);
        let ipv6 = (0..).map(|position| (Family::Ipv6, position)).zip(ipv6);
        let unchecked = ipv4.chain(ipv6).filter(|(subnet, _)| !self.subnets.contains(subnet));
        unchecked.map(|(_, prefix)| prefix).collect()
    }
}
