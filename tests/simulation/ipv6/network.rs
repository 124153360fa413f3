//! The IPv6 network: a /55 whose delegated length changes, and two address pools with the same keys.

use super::{ADDRESSES, PREFIXES};
use crate::oracle::HOSTS_LEN;
use replication_ledger::{
    AddressPool6, Batch, Command, HardwareAddress, IdentifyBy, LedgerView, LogTime, MemberId,
    Prefix6, PrefixPool, Proposal, Range6, ReferenceTable, Reservation6, ReservationKey, Session,
    Settings, Settings6, Subnet6, VpnNumber, apply,
};
use std::net::Ipv6Addr;
use std::sync::LazyLock;

/// The /64 of all clients.
pub(super) const LINK: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 1, 0, 0, 0, 0, 0);
const REGION: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0x100, 0, 0, 0, 0, 0);
const BESIDE: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0x200, 0, 0, 0, 0, 0);
/// The delegated length of each configuration.
pub(super) const LENGTHS: [u8; 5] = [58, 57, 56, 58, 57];
/// Addresses whose numbers differ by this have the same key.
pub(super) const TWIN: usize = HOSTS_LEN / 2;

/// The first addresses of two runs with the same keys. The real hash finds the second one.
static RUNS: LazyLock<[u128; 2]> = LazyLock::new(|| {
    let link = Prefix6::new(LINK, 64);
    let mut settings = Box::new(Settings::default());
    settings
        .ipv6
        .subnets
        .push(Subnet6 { pools: vec![AddressPool6::new(link.range())], ..Subnet6::new(link) });
    let commands = vec![Command::Configure { replaces_revision: 0, settings }];
    let proposal = Proposal { member: MemberId(1), session: Session(1), sequence: 1, commands };
    let mut table = ReferenceTable::default();
    apply(&mut table, 1, Batch { log_time: LogTime::default(), proposals: vec![proposal] });
    let (spaces, first) = (&table.globals().spaces, LINK.to_bits() + 0x100);
    let key = spaces.key_of(VpnNumber::GLOBAL, Prefix6::single(first.into())).expect("a key");
    [first, spaces.prefix_in(key, link.range(), 7).expect("an address").address.to_bits()]
});

/// Returns a lease by its number. Prefix 0 is in no pool, 1 is the /55, and the halves of prefix `n`
/// are `2n` and `2n + 1`.
pub(crate) fn lease_of(position: usize, number: usize) -> Prefix6 {
    if position == ADDRESSES {
        return Prefix6::single((RUNS[number / TWIN] + (number % TWIN) as u128).into());
    }
    let Some(depth) = number.checked_ilog2() else { return Prefix6::new(BESIDE, 48) };
    let (len, rank) = (55 + depth as u8, (number - (1 << depth)) as u128);
    Prefix6::new((REGION.to_bits() | rank << (128 - len)).into(), len)
}

pub(crate) fn position_of(lease: Prefix6) -> usize {
    if lease.is_address() { ADDRESSES } else { PREFIXES }
}

pub(super) fn leases_of(position: usize) -> impl Iterator<Item = Prefix6> + Clone {
    (0..HOSTS_LEN).map(move |number| lease_of(position, number))
}

pub(crate) fn number_of(lease: Prefix6) -> usize {
    leases_of(position_of(lease)).position(|it| it == lease).expect("there are no other leases")
}

/// Returns the prefix of a link. Only stories use others than link 0.
pub(crate) fn link_of(number: u8) -> Prefix6 {
    Prefix6::new((LINK.to_bits() + (u128::from(number) << 64)).into(), 64)
}

pub(super) fn duid_of(client: usize) -> [u8; 7] {
    [0, 2, 0, 0, 0, 9, client as u8]
}

/// Returns the IPv6 part of one of the five configurations.
pub(crate) fn settings(variant: usize, valid_seconds: u32) -> Settings6 {
    use IdentifyBy::{Duid, Mac, RemoteId};
    const POOLS: [&[(usize, usize)]; 5] =
        [&[(0, 5), (10, 15)], &[(0, 7)], &[(8, 14)], &[(0, 3), (9, 14)], &[(2, 6), (8, 12)]];
    let address = |number| lease_of(ADDRESSES, number).address;
    let card = |client| ReservationKey::Hardware(HardwareAddress::new(1, &[2, 0, 0, 0, 0, client]));
    let reserved = match variant {
        0 => Some((card(0), 7, 0)),
        1 => Some((ReservationKey::Duid(duid_of(1)[..].into()), 11, 4)),
        2 => Some((ReservationKey::CircuitId([1][..].into()), 7, 0)),
        3 => Some((card(0), 15, 9)),
        _ => None,
    };
    let mut subnet = Subnet6::new(Prefix6::new(LINK, 64));
    subnet.reservations.extend(reserved.map(|(key, number, prefix)| Reservation6 {
        address: Some(address(number)),
        prefix: Some(lease_of(PREFIXES, prefix)),
        ..Reservation6::new(key)
    }));
    for (first, last) in POOLS[variant] {
        subnet
            .pools
            .push(AddressPool6::new(Range6 { first: address(*first), last: address(*last) }));
    }
    subnet.prefix_pools = vec![0];
    subnet.lifetimes.valid_seconds = valid_seconds;
    subnet.lifetimes.preferred_seconds = valid_seconds / 2;
    subnet.clients.identify_by = [Duid, Duid, Mac, RemoteId, Duid][variant];
    subnet.clients.hold_seconds = if subnet.clients.identify_by.is_line() { 20 } else { 0 };
    subnet.clients.quarantine_seconds = crate::clients::QUARANTINE_SECONDS;
    let pool = PrefixPool::new("homes", lease_of(PREFIXES, 1), LENGTHS[variant]);
    Settings6 { subnets: vec![subnet], prefix_pools: vec![pool], ..Settings6::default() }
}
