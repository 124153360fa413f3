//! The leases of the simulation, and the configurations between which its operator changes.

use super::queries;
use crate::support::{FIRST, red};
use replication_ledger::{
    AddressPool6, AddressRange, Binding, Details6, HardwareAddress, IdentifyBy, KeyRange, LeaseKey,
    LedgerView, Prefix, Prefix6, PrefixPool, Range6, Reservation, Reservation6, ReservationKey,
    Settings, Settings6, Subnet, Subnet6, Vpn, VpnNumber,
};
use std::fmt;
use std::net::Ipv6Addr;

/// The MCLT, in seconds. It is short, so that an authority runs out within a run.
const MCLT_SECONDS: u32 = 30;
/// The margin of every wait, in seconds, as in production. An answer may be 2 s late, and a pause
/// may last 5 s.
const MARGIN_SECONDS: u32 = 10;
/// The shortest and the longest lease, in seconds.
pub(crate) const LEASE_SECONDS: (u32, u32) = (20, 60);

/// The /64 of all DHCPv6 clients.
pub(crate) const LINK: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 1, 0, 0, 0, 0, 0);
/// The /52 of all delegated prefixes.
const REGION: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0x100, 0, 0, 0, 0, 0);
const REGION_LEN: u8 = 52;

pub(crate) const VARIANTS_LEN: usize = 4;
/// The delegated length of each variant of the configuration.
const LENGTHS: [u8; VARIANTS_LEN] = [57, 56, 58, 57];
const IDENTITIES: [IdentifyBy; VARIANTS_LEN] =
    [IdentifyBy::Duid, IdentifyBy::Mac, IdentifyBy::Duid, IdentifyBy::RemoteId];
/// The address pools of each variant, in thirds of all addresses.
const THIRDS: [(u32, u32); VARIANTS_LEN] = [(0, 3), (0, 2), (1, 3), (0, 3)];

/// A client may have one lease of each kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Global,
    /// The same IPv4 addresses in a VPN.
    Red,
    Address6,
    Prefix,
}

impl Kind {
    pub(crate) const ALL: [Kind; 4] = [Kind::Global, Kind::Red, Kind::Address6, Kind::Prefix];

    pub(crate) fn is_ipv6(self) -> bool {
        matches!(self, Kind::Address6 | Kind::Prefix)
    }
}

/// A lease as its client sees it. The oracle never sees an IPv6 key, so a wrong key cannot hide an
/// overlap from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Leased {
    V4(LeaseKey),
    V6(Prefix6),
}

impl Leased {
    pub(crate) fn of(key: LeaseKey, ipv6: Option<&Details6>) -> Leased {
        ipv6.map_or(Leased::V4(key), |lease| Leased::V6(lease.prefix))
    }

    pub(crate) fn kind(self) -> Kind {
        match self {
            Leased::V4(address) if address.vpn == VpnNumber::GLOBAL => Kind::Global,
            Leased::V4(_) => Kind::Red,
            Leased::V6(prefix) if prefix.is_address() => Kind::Address6,
            Leased::V6(_) => Kind::Prefix,
        }
    }

    pub(crate) fn overlaps(self, other: Leased) -> bool {
        match (self, other) {
            (Leased::V6(one), Leased::V6(other)) => one.overlaps(&other),
            _ => self == other,
        }
    }

    pub(crate) fn key(self, view: &impl LedgerView) -> Option<LeaseKey> {
        match self {
            Leased::V4(address) => Some(address),
            Leased::V6(prefix) => view.globals().spaces.key_of(VpnNumber::GLOBAL, prefix),
        }
    }

    pub(crate) fn binding(self, view: &impl LedgerView) -> Option<&Binding> {
        view.binding(self.key(view)?).filter(|it| Leased::of(it.address, it.ipv6()) == self)
    }
}

impl fmt::Display for Leased {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Leased::V4(address) => address.fmt(f),
            Leased::V6(prefix) => prefix.fmt(f),
        }
    }
}

pub(crate) fn hardware(client: u32) -> HardwareAddress {
    HardwareAddress::new(1, &[&[2, 0][..], &client.to_be_bytes()].concat())
}

fn address6(number: u32) -> Ipv6Addr {
    (LINK.to_bits() + 0x100 + u128::from(number)).into()
}

fn prefix(len: u8, number: u32) -> Prefix6 {
    Prefix6::new((REGION.to_bits() | u128::from(number) << (128 - len)).into(), len)
}

/// The address space of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Network {
    /// Number of addresses of each kind.
    pub(crate) len: u32,
}

impl Network {
    /// Returns every lease of this kind that some variant has.
    pub(crate) fn leases(self, kind: Kind) -> Vec<Leased> {
        let numbers = 0..self.len;
        let ipv4 = |vpn: Vpn| {
            let pool = KeyRange::new(vpn.number(), FIRST, FIRST + self.len);
            (FIRST..FIRST + self.len).map(|ip| Leased::V4(pool.at(ip.into()))).collect()
        };
        let of_length = |len: u8| (0..1 << (len - REGION_LEN)).map(move |n| prefix(len, n));
        match kind {
            Kind::Global => ipv4(Vpn::GLOBAL),
            Kind::Red => ipv4(red()),
            Kind::Address6 => numbers.map(|n| Leased::V6(Prefix6::single(address6(n)))).collect(),
            Kind::Prefix => (56..=58).flat_map(of_length).map(Leased::V6).collect(),
        }
    }

    /// Returns a variant of the configuration. They differ in pools, identities and reservations.
    pub(crate) fn settings(self, variant: usize) -> Settings {
        let (first, end) = (THIRDS[variant].0 * self.len / 3, THIRDS[variant].1 * self.len / 3);
        let pool = AddressRange { first: (FIRST + first).into(), last: (FIRST + end - 1).into() };
        let mut subnet = Subnet::new(Prefix { address: FIRST.into(), len: 16 });
        subnet.pools.push(pool);
        (subnet.lease.min_seconds, subnet.lease.max_seconds) = LEASE_SECONDS;
        subnet.lease.default_seconds = LEASE_SECONDS.1;
        let of_red = Subnet { vpn: red(), ..subnet.clone() };

        let mut subnet6 = Subnet6::new(Prefix6::new(LINK, 64));
        let pool = Range6 { first: address6(first), last: address6(end - 1) };
        (subnet6.pools, subnet6.prefix_pools) = (vec![AddressPool6::new(pool)], vec![0]);
        subnet6.lifetimes.valid_seconds = LEASE_SECONDS.1;
        subnet6.lifetimes.preferred_seconds = LEASE_SECONDS.0;
        subnet6.clients.identify_by = IDENTITIES[variant];
        subnet6.clients.hold_seconds = if IDENTITIES[variant].is_line() { 20 } else { 0 };

        // Two variants reserve the same addresses for different clients.
        if let Some(number) = [None, Some(1), Some(1), Some(2)][variant] {
            let key = ReservationKey::Hardware(hardware(variant as u32));
            subnet.reservations.push(Reservation::new(key.clone(), (FIRST + number).into()));
            subnet6.reservations.push(Reservation6 {
                address: Some(address6(number)),
                prefix: Some(prefix(LENGTHS[variant], number)),
                ..Reservation6::new(key)
            });
        }
        let homes = PrefixPool::new("homes", Prefix6::new(REGION, REGION_LEN), LENGTHS[variant]);
        Settings {
            subnets: vec![subnet, of_red],
            ipv6: Settings6 {
                subnets: vec![subnet6],
                prefix_pools: vec![homes],
                ..Settings6::default()
            },
            leasequery: queries::settings(),
            mclt_seconds: MCLT_SECONDS,
            mclt_max_seconds: MCLT_SECONDS,
            margin_seconds: MARGIN_SECONDS,
            ..Settings::default()
        }
    }
}
