//! Subnets of either family, and their IDs.

use crate::Result;
use ops_config::edit::Family;
use replication_ledger::{
    Globals, HostScope, Prefix6, Subnet, Subnet6, Vpn, VpnAddress, VpnNumber,
};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The subnet ID of global reservations, and of leases without a subnet.
pub(crate) const NO_SUBNET: u32 = 0;

#[derive(Clone, Copy)]
pub(crate) enum AnySubnet<'a> {
    V4(&'a Subnet),
    V6(&'a Subnet6),
}

impl<'a> AnySubnet<'a> {
    pub(crate) fn all(globals: &'a Globals, family: Family) -> impl Iterator<Item = Self> {
        let (ipv4, ipv6) = (&globals.settings.subnets[..], &globals.settings.ipv6.subnets[..]);
        let (ipv4, ipv6) = (family.pick(ipv4, &[]), family.pick(&[][..], ipv6));
        ipv4.iter().map(AnySubnet::V4).chain(ipv6.iter().map(AnySubnet::V6))
    }

    pub(crate) fn with_id(globals: &'a Globals, family: Family, id: u32) -> Result<Self> {
        AnySubnet::all(globals, family).find(|it| it.id(globals) == id).ok_or_else(|| {
            format!("IPv{} subnet with ID of '{id}' is not configured", family.pick(4, 6))
        })
    }

    pub(crate) fn around(globals: &'a Globals, vpn: VpnNumber, ip: IpAddr) -> Option<Self> {
        match ip {
            IpAddr::V4(ip) => globals.settings.subnet_of(VpnAddress { vpn, ip }).map(AnySubnet::V4),
            IpAddr::V6(ip) => globals.settings.ipv6.subnet_of(vpn, ip).map(AnySubnet::V6),
        }
    }

    pub(crate) fn id(self, globals: &Globals) -> u32 {
        let id = match self {
            AnySubnet::V4(subnet) => globals.subnet_ids.of(subnet),
            AnySubnet::V6(subnet) => globals.subnet_ids.of6(subnet),
        };
        id.unwrap_or(NO_SUBNET)
    }

    pub(crate) fn vpn(self) -> &'a Vpn {
        let (AnySubnet::V4(Subnet { vpn, .. }) | AnySubnet::V6(Subnet6 { vpn, .. })) = self;
        vpn
    }

    pub(crate) fn network(self) -> Option<&'a str> {
        let (AnySubnet::V4(Subnet { network, .. }) | AnySubnet::V6(Subnet6 { network, .. })) = self;
        network.as_deref()
    }

    pub(crate) fn address(self) -> IpAddr {
        match self {
            AnySubnet::V4(subnet) => subnet.prefix.address.into(),
            AnySubnet::V6(subnet) => subnet.prefix.address.into(),
        }
    }

    pub(crate) fn prefix(self) -> HostScope {
        match self {
            AnySubnet::V4(subnet) => subnet.prefix.into(),
            AnySubnet::V6(subnet) => subnet.prefix.into(),
        }
    }
}

/// Returns all VPNs, including the global one.
pub(crate) fn vpns(globals: &Globals) -> impl Iterator<Item = VpnNumber> {
    let named = globals.vpns.keys().copied().filter(|vpn| *vpn != VpnNumber::GLOBAL);
    [VpnNumber::GLOBAL].into_iter().chain(named)
}

/// Assigns leases and reservations to subnets. The link of a delegated prefix may be unknown, as
/// after an import. It then belongs to the first subnet that uses its pool.
#[derive(Clone)]
pub(crate) struct SubnetFinder {
    /// An address of the first subnet that uses each pool.
    by_pool: BTreeMap<(VpnNumber, Prefix6), IpAddr>,
}

impl SubnetFinder {
    pub(crate) fn new(globals: &Globals) -> SubnetFinder {
        let (ipv6, mut by_pool) = (&globals.settings.ipv6, BTreeMap::new());
        for subnet in &ipv6.subnets {
            for pool in ipv6.prefix_pools_of(subnet) {
                let entry = by_pool.entry((pool.vpn.number(), pool.prefix));
                entry.or_insert(subnet.prefix.address.into());
            }
        }
        SubnetFinder { by_pool }
    }

    pub(crate) fn id(
        &self,
        globals: &Globals,
        vpn: VpnNumber,
        link: Option<IpAddr>,
        prefix: Option<Prefix6>,
    ) -> u32 {
        self.subnet(globals, vpn, link, prefix).map_or(NO_SUBNET, |subnet| subnet.id(globals))
    }

    pub(crate) fn subnet<'g>(
        &self,
        globals: &'g Globals,
        vpn: VpnNumber,
        link: Option<IpAddr>,
        prefix: Option<Prefix6>,
    ) -> Option<AnySubnet<'g>> {
        let of_pool = || {
            let pool = globals.settings.ipv6.prefix_pool_around(vpn, prefix?.address)?;
            AnySubnet::around(globals, vpn, *self.by_pool.get(&(vpn, pool.prefix))?)
        };
        link.and_then(|ip| AnySubnet::around(globals, vpn, ip)).or_else(of_pool)
    }
}
