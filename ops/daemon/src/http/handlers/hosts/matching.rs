//! Search terms, subnet filters and sort keys that all lists of reservations share.

use ops_console::makers::Makers;
use ops_console::terms::Term;
use ops_status::cidr::Cidr;
use replication_ledger::{Host, Prefix, ReservationKey};

/// Returns the octets of an identifier. An expression has none.
pub(crate) fn key_octets(key: &ReservationKey) -> &[u8] {
    use ReservationKey::*;
    match key {
        Hardware(hardware) => hardware.octets(),
        ClientIdentifier(octets) | Duid(octets) => octets,
        CircuitId(octets) | RemoteId(octets) | SubscriberId(octets) | RelayId(octets) => octets,
        Named(key) => &key.value,
        Matching(_) => &[],
    }
}

pub(crate) fn has_term(host: &Host, term: &Term, makers: &Makers) -> bool {
    let hostname = host.host_name.as_deref().unwrap_or_default();
    let groups = host.classes.iter().chain(&host.labels).map(|name| &**name);
    let mut texts =
        [&*host.name, hostname, &*host.boot.file, &*host.note].into_iter().chain(groups);
    texts.any(|text| term.is_in_text(text))
        || host.addresses.iter().any(|address| term.is_in_address(*address))
        || host.leases6().any(|lease| {
            term.overlaps(lease.address.into(), lease.len) || term.is_in_text(lease.to_string())
        })
        || host.keys.iter().any(|key| match key {
            ReservationKey::Hardware(_) => term.is_in_hardware(key_octets(key), makers),
            ReservationKey::Named(key) => {
                term.is_in_identifier(&key.scope) || term.is_in_identifier(&key.value)
            }
            _ => term.is_in_identifier(key_octets(key)),
        })
}

/// True if the host has an address within this prefix, or is restricted to a subnet within it.
pub(crate) fn is_within(host: &Host, outer: Cidr) -> bool {
    let addresses = host.addresses.iter().map(|&address| Prefix { address, len: 32 });
    let ipv4 = addresses.chain(host.subnet).map(Cidr::V4);
    let mut all = ipv4.chain(host.leases6().chain(host.subnet6()).map(Cidr::V6));
    all.any(|own| own.length() >= outer.length() && outer.contains(own.address()))
}

/// Appends the first address of each family to a sort key. Hosts without an address come last.
pub(crate) fn push_addresses(key: &mut Vec<u8>, host: &Host) {
    key.extend(host.addresses.first().map_or([0xff; 4], |address| address.octets()));
    key.extend(host.leases6().next().map_or([0xff; 16], |lease| lease.address.octets()));
}
