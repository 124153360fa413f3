//! The configuration of DHCPv6. It holds real prefixes, so it can be checked without a cluster.

pub(crate) mod client_rules;
pub(crate) mod lifetimes;
pub(crate) mod pools;

use crate::{
    AddressPool6, ClientRules6, Conditional6, IaType, LifetimeOverrides, Lifetimes, Octets,
    Prefix6, PrefixPool, ReservationKey, Sending, SubnetDescription, Vpn, VpnNumber,
};
use std::net::Ipv6Addr;

/// The part of the network configuration that only DHCPv6 uses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings6 {
    /// Options for all clients, sorted by code.
    pub options: Vec<OptionValue6>,
    /// The subnets, sorted by the number of their VPN and by prefix. Those of one VPN are disjoint.
    pub subnets: Vec<Subnet6>,
    /// The prefix pools, sorted by the number of their VPN and by prefix. Those of one VPN are
    /// disjoint, and delegate no address of an address pool.
    pub prefix_pools: Vec<PrefixPool>,
    /// The DUID of all members. None for the one that follows from the cluster id.
    pub server_duid: Option<Octets>,
    /// The DUIDs of replaced servers, whose clients this cluster answers too.
    pub former_server_duids: Vec<Octets>,
    /// The source addresses of relay agents. Empty if the operator has not listed them.
    pub permitted_relays: Vec<Prefix6>,
    /// The settings for Information-requests from links without a subnet, in the form of a subnet
    /// `::/0` without pools. None if they are not answered.
    pub unknown_link: Option<Box<Subnet6>>,
}

/// A DHCPv6 option to send, with its encoded value. In a list, only the codes of options that may
/// repeat, such as Vendor-specific Information, stand more than once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OptionValue6 {
    /// Option code.
    pub code: u16,
    /// The value without code and length; empty if the option is never sent.
    pub data: Octets,
    /// The replies that carry the option. Usually those to clients that request it.
    pub sending: Sending,
    /// True for a table of vendor sub-options that merges with the tables of other levels. In a
    /// list, the values that it inherits from may follow it. Never set in a host.
    pub merges: bool,
    /// The parts that are computed for each reply. `data` then has only the enterprise number and
    /// the constant sub-options.
    pub computed: Box<[crate::ComputedPart]>,
}

impl OptionValue6 {
    /// An option for clients that request it.
    pub fn new(code: u16, data: impl Into<Octets>) -> OptionValue6 {
        let computed = Box::default();
        OptionValue6 { code, data: data.into(), sending: Sending::Usual, merges: false, computed }
    }
}

/// One IPv6 subnet: `[[subnet6]]` in `network.toml`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subnet6 {
    /// The prefix of the subnet.
    pub prefix: Prefix6,
    /// The VPN of the subnet (RFC 6607).
    pub vpn: Vpn,
    /// Subnets of a VPN with the same name share a link, whatever their family.
    pub network: Option<String>,
    /// The ranges of dynamic addresses: sorted, disjoint, inside the prefix, and without excluded
    /// addresses.
    pub pools: Vec<AddressPool6>,
    /// Its prefix pools as positions in [`Settings6::prefix_pools`], the preferred one first.
    pub prefix_pools: Vec<u32>,
    /// Link-addresses outside the prefix that select this subnet, and the source addresses of relay
    /// agents that send no global link-address.
    pub relays: Vec<Ipv6Addr>,
    /// Interface-Ids that select this subnet, for relay agents without a global address.
    pub interface_ids: Vec<Octets>,
    /// Options of the subnet and its network, sorted by code. They take precedence over those for
    /// all clients.
    pub options: Vec<OptionValue6>,
    /// The lifetimes, with those for all clients where the subnet sets none.
    pub lifetimes: Lifetimes,
    /// Settings for some of its clients. The first that matches and has a value counts.
    pub conditionals: Vec<Conditional6>,
    /// Reservations for single clients of its link, sorted by address and prefix.
    pub reservations: Vec<Reservation6>,
    /// Rules for its clients.
    pub clients: ClientRules6,
    /// Its name, note and labels.
    pub description: SubnetDescription,
}

/// An address, a prefix or both that are reserved for one client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reservation6 {
    /// The key of the client; neither a client identifier of IPv4 nor an expression.
    pub key: ReservationKey,
    /// The address, which is inside the subnet, and inside or outside its pools.
    pub address: Option<Ipv6Addr>,
    /// The delegated prefix, which is in a pool of its own length or outside all pools.
    pub prefix: Option<Prefix6>,
    /// The name of this client.
    pub host_name: Option<String>,
    /// Options for this client, sorted by code. They take precedence over all others.
    pub options: Vec<OptionValue6>,
}

impl Reservation6 {
    /// A reservation that reserves nothing yet.
    pub fn new(key: ReservationKey) -> Reservation6 {
        Reservation6 { key, address: None, prefix: None, host_name: None, options: Vec::new() }
    }

    /// The address as a /128, and the prefix.
    pub fn leases(&self) -> impl Iterator<Item = Prefix6> + use<> {
        self.address.map(Prefix6::single).into_iter().chain(self.prefix)
    }
}

/// The settings of a class for its DHCPv6 clients.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Class6 {
    /// Options, sorted by code. They take precedence over those of a pool or subnet.
    pub options: Vec<OptionValue6>,
    /// Lifetimes. They take precedence over those of a pool or subnet.
    pub lifetimes: LifetimeOverrides,
    /// The limits for addresses.
    pub addresses: ClassLimits6,
    /// The limits for delegated prefixes.
    pub prefixes: ClassLimits6,
}

/// The limits of a class for one type of lease.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClassLimits6 {
    /// The most leases of all its clients.
    pub total: Option<u32>,
    /// The most leases of one line; 0xffffffff is no limit. It replaces that of the subnet.
    pub per_line: Option<u32>,
}

impl Class6 {
    /// The limits for this type of lease.
    pub fn limits(&self, ia_type: IaType) -> ClassLimits6 {
        match ia_type {
            IaType::Address => self.addresses,
            IaType::Prefix => self.prefixes,
        }
    }
}

impl Settings6 {
    /// True if any DHCPv6 client can be served.
    pub fn serves_clients(&self) -> bool {
        !self.subnets.is_empty() || self.unknown_link.is_some()
    }

    /// The position in [`Settings6::subnets`] of the subnet that contains the address.
    pub fn subnet_position(&self, vpn: VpnNumber, address: Ipv6Addr) -> Option<usize> {
        position_around(&self.subnets, |it| (it.vpn.number(), it.prefix), vpn, address)
    }

    /// The subnet that contains the address.
    pub fn subnet_of(&self, vpn: VpnNumber, address: Ipv6Addr) -> Option<&Subnet6> {
        self.subnets.get(self.subnet_position(vpn, address)?)
    }

    /// The prefix pool whose prefix contains the address, perhaps in an excluded part.
    pub fn prefix_pool_around(&self, vpn: VpnNumber, address: Ipv6Addr) -> Option<&PrefixPool> {
        let place = |pool: &PrefixPool| (pool.vpn.number(), pool.prefix);
        self.prefix_pools.get(position_around(&self.prefix_pools, place, vpn, address)?)
    }

    /// The pool that delegates exactly this prefix.
    pub fn prefix_pool_of(&self, vpn: VpnNumber, prefix: Prefix6) -> Option<&PrefixPool> {
        self.prefix_pool_around(vpn, prefix.address).filter(|pool| pool.delegates(prefix))
    }

    /// The prefix pools of a subnet, the preferred one first.
    pub fn prefix_pools_of<'s>(
        &'s self,
        subnet: &'s Subnet6,
    ) -> impl Iterator<Item = &'s PrefixPool> + Clone {
        subnet.prefix_pools.iter().filter_map(|at| self.prefix_pools.get(*at as usize))
    }

    /// True if a pool has this address (a /128) or delegates this prefix.
    pub fn in_pool(&self, vpn: VpnNumber, lease: Prefix6) -> bool {
        let has_address = |subnet: &Subnet6| subnet.pool_of(lease.address).is_some();
        match lease.is_address() {
            true => self.subnet_of(vpn, lease.address).is_some_and(has_address),
            false => self.prefix_pool_of(vpn, lease).is_some(),
        }
    }

    /// The subnets that overlap this prefix, in order.
    pub fn subnets_near(&self, vpn: VpnNumber, prefix: Prefix6) -> &[Subnet6] {
        overlapping(&self.subnets, |it| (it.vpn.number(), it.prefix), vpn, prefix)
    }

    /// Returns the parts of a prefix in which clients of a subnet have their addresses. A subnet
    /// that is larger than a /64 may also contain delegated prefixes, so only its address pools
    /// count.
    pub fn on_link(&self, vpn: VpnNumber, prefix: Prefix6) -> impl Iterator<Item = Prefix6> {
        let links = self.subnets_near(vpn, prefix).iter().flat_map(|subnet| {
            let of_pools = subnet.pools.iter().map(|pool| Prefix6::new(pool.range.first, 64));
            (subnet.prefix.len >= 64).then_some(subnet.prefix).into_iter().chain(of_pools)
        });
        links.filter(move |link| link.overlaps(&prefix))
    }

    /// The prefix pools that overlap this prefix, perhaps in an excluded part, in order.
    pub fn prefix_pools_near(&self, vpn: VpnNumber, prefix: Prefix6) -> &[PrefixPool] {
        overlapping(&self.prefix_pools, |it| (it.vpn.number(), it.prefix), vpn, prefix)
    }

    /// All reservations with their subnets.
    pub fn reservations(&self) -> impl Iterator<Item = (&Subnet6, &Reservation6)> {
        self.subnets.iter().flat_map(|it| it.reservations.iter().map(move |own| (it, own)))
    }

    /// The VPN with this number, if an IPv6 subnet is in it.
    pub fn vpn(&self, number: VpnNumber) -> Option<&Vpn> {
        let all = Prefix6::new(Ipv6Addr::UNSPECIFIED, 0);
        self.subnets_near(number, all).first().map(|subnet| &subnet.vpn)
    }
}

/// Searches items that are sorted and disjoint for the one that contains the address.
fn position_around<T>(
    items: &[T],
    place: impl Fn(&T) -> (VpnNumber, Prefix6),
    vpn: VpnNumber,
    address: Ipv6Addr,
) -> Option<usize> {
    let after = items.partition_point(|item| place(item) <= (vpn, Prefix6::single(address)));
    let position = after.checked_sub(1)?;
    let (own_vpn, prefix) = place(items.get(position)?);
    (own_vpn == vpn && prefix.contains(address)).then_some(position)
}

/// Searches items that are sorted and disjoint for those that overlap the prefix.
fn overlapping<T>(
    items: &[T],
    place: impl Fn(&T) -> (VpnNumber, Prefix6),
    vpn: VpnNumber,
    prefix: Prefix6,
) -> &[T] {
    let start = position_around(items, &place, vpn, prefix.address)
        .unwrap_or_else(|| items.partition_point(|item| place(item) < (vpn, prefix)));
    let end = items.partition_point(|item| place(item) <= (vpn, Prefix6::single(prefix.last())));
    items.get(start..end).unwrap_or_default()
}

impl Subnet6 {
    /// A subnet with this prefix and default settings.
    pub fn new(prefix: Prefix6) -> Subnet6 {
        Subnet6 {
            prefix,
            vpn: Vpn::GLOBAL,
            network: None,
            pools: Vec::new(),
            prefix_pools: Vec::new(),
            relays: Vec::new(),
            interface_ids: Vec::new(),
            options: Vec::new(),
            lifetimes: Lifetimes::default(),
            conditionals: Vec::new(),
            reservations: Vec::new(),
            clients: ClientRules6::default(),
            description: SubnetDescription::default(),
        }
    }

    /// The pool that contains this address.
    pub fn pool_of(&self, address: Ipv6Addr) -> Option<&AddressPool6> {
        let position = self.pools.partition_point(|pool| pool.range.last < address);
        self.pools.get(position).filter(|pool| pool.range.contains(address))
    }

    /// The reservation for this address.
    pub fn reservation_of(&self, address: Ipv6Addr) -> Option<&Reservation6> {
        let position = self.reservations.binary_search_by_key(&Some(address), |it| it.address);
        self.reservations.get(position.ok()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn prefix(bits: u8, len: u8) -> Prefix6 {
        Prefix6::new((u128::from(bits) << 120).into(), len)
    }

    proptest! {
        #[test]
        fn binary_searches_find_the_subnets_that_a_scan_finds(
            places in prop::collection::btree_map((any::<bool>(), 0u8..16), 4u8..8, 0..20),
            (is_red, bits, len) in (any::<bool>(), any::<u8>(), 0u8..9),
        ) {
            let vpn = |is_red| if is_red { Vpn::named(b"\0red"[..].into()) } else { Vpn::GLOBAL };
            let subnets = places.into_iter().map(|((is_red, at), len)| {
                Subnet6 { vpn: vpn(is_red), ..Subnet6::new(prefix(at << 4 | 5, len)) }
            });
            let settings = Settings6 { subnets: subnets.collect(), ..Settings6::default() };
            let (vpn, probe) = (vpn(is_red).number(), prefix(bits, len));
            let mut all = settings.subnets.iter().filter(|it| it.vpn.number() == vpn);
            let near = all.clone().filter(|it| it.prefix.overlaps(&probe));
            prop_assert!(near.eq(settings.subnets_near(vpn, probe)));
            let around = all.find(|it| it.prefix.contains(probe.address));
            prop_assert_eq!(settings.subnet_of(vpn, probe.address), around);
        }
    }
}
