//! The identity by which RADIUS knows a client.

use super::Applicant;
use crate::network_index::NetworkIndex;
use replication_ledger::{
    Binding, HardwareAddress, Host, HostKey, HostScope, HostTable, Octets, ReservationKey,
    Settings, VpnNumber,
};

/// A keyed hash of a subscriber's link and key. It is valid only within one process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SubscriberId(pub(super) u64);

/// All that an Access-Request says about a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subscriber {
    /// Its VPN.
    pub vpn: VpnNumber,
    /// The lowest subnet of its link, which also gives the address family.
    pub link: HostScope,
    /// The key from which User-Name is made.
    pub key: ReservationKey,
    /// Its hardware address. Empty if it is not known.
    pub hardware: HardwareAddress,
    /// Its circuit ID or Interface-Id. Empty if there is none.
    pub circuit_id: Octets,
}

impl Subscriber {
    pub(super) fn of_message(applicant: &Applicant<'_>, key: HostKey<'_>) -> Subscriber {
        Subscriber {
            vpn: applicant.vpn,
            link: applicant.link,
            key: key.to_stored(),
            hardware: *applicant.hardware,
            circuit_id: applicant.circuit_id.map(Octets::from).unwrap_or_default(),
        }
    }

    /// Returns the subscriber for whom a RADIUS host was stored. Returns `None` for other hosts,
    /// and if the subnet of the host no longer uses RADIUS.
    pub fn of_host(host: &Host, settings: &Settings) -> Option<Subscriber> {
        let record = host.radius.as_ref()?;
        Some(Subscriber {
            vpn: host.vpn,
            link: *radius_link(settings, host.vpn, host.scopes().next()?).first()?,
            key: host.keys.first()?.clone(),
            hardware: record.hardware,
            circuit_id: record.circuit_id.clone(),
        })
    }

    /// True for a DHCPv6 client.
    pub fn is_ipv6(&self) -> bool {
        matches!(self.link, HostScope::Subnet6(_))
    }

    /// Returns the subnets of its link, the lowest first. Empty if they no longer use RADIUS.
    pub fn subnets(&self, settings: &Settings) -> Vec<HostScope> {
        radius_link(settings, self.vpn, self.link)
    }

    /// Returns its RADIUS host.
    pub fn host<'h>(&self, hosts: &'h HostTable, settings: &Settings) -> Option<&'h Host> {
        let subnets = self.subnets(settings);
        hosts.radius().find(self.vpn, &[HostKey::of(&self.key)], subnets.iter().copied())
    }
}

/// Returns the subnets of one family on the link of `subnet`, if that uses RADIUS.
fn radius_link(settings: &Settings, vpn: VpnNumber, subnet: HostScope) -> Vec<HostScope> {
    match subnet {
        HostScope::Vpn => Vec::new(),
        HostScope::Subnet(prefix) => {
            let address = replication_ledger::VpnAddress { vpn, ip: prefix.address };
            let own = settings.subnet_of(address);
            match own.filter(|own| own.prefix == prefix && own.clients.uses_radius) {
                None => Vec::new(),
                Some(own) if own.network.is_none() => vec![subnet],
                Some(own) => (settings.subnets.iter())
                    .filter(|other| other.network == own.network && other.vpn == own.vpn)
                    .map(|other| other.prefix.into())
                    .collect(),
            }
        }
        HostScope::Subnet6(prefix) => {
            let own = settings.ipv6.subnet_of(vpn, prefix.address);
            match own.filter(|own| own.prefix == prefix && own.clients.uses_radius) {
                None => Vec::new(),
                Some(own) if own.network.is_none() => vec![subnet],
                Some(own) => (settings.ipv6.subnets.iter())
                    .filter(|other| other.network == own.network && other.vpn == own.vpn)
                    .map(|other| other.prefix.into())
                    .collect(),
            }
        }
    }
}

/// Returns the RADIUS host with the link and the identity of a lease. `index` is that of `settings`.
pub fn radius_host_of_lease<'h>(
    lease: &Binding,
    hosts: &'h HostTable,
    settings: &Settings,
    index: &NetworkIndex,
) -> Option<&'h Host> {
    let source = super::access_settings(settings)?.user_name_source(lease.ipv6().is_some());
    let key = source.key_of_lease(lease, settings)?;
    let keys = [HostKey::of(&key)];
    if let Some(lease) = lease.ipv6() {
        let position = settings.ipv6.subnet_position(lease.vpn(), lease.link())?;
        let link = index.v6.link(position).iter().filter_map(|at| settings.ipv6.subnets.get(*at));
        let link = link.filter(|subnet| subnet.clients.uses_radius).map(|subnet| subnet.prefix);
        return hosts.radius().find(lease.vpn(), &keys, link);
    }
    let position = settings.subnet_position(lease.address)?;
    let link = index.link(position).iter().filter_map(|at| settings.subnets.get(*at));
    let link = link.filter(|subnet| subnet.clients.uses_radius).map(|subnet| subnet.prefix);
    hosts.radius().find(lease.address.vpn, &keys, link)
}
