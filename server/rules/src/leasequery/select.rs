//! Finds the bindings that a query over UDP matches.

use super::binding_options::is_leased;
use super::query::{Finding, FoundBinding, UdpQuery};
use crate::limits::ASSOCIATED_MAX;
use crate::network_index::NetworkIndex;
use crate::records::recent;
use replication_ledger::{
    Binding, Host, HostKey, LedgerView, PastTime, Present, Reservation, Reserved, Settings, Subnet,
    VpnAddress, VpnNumber,
};
use replication_member::Gaps;

/// Finds the answer of RFC 4388 and RFC 6148 at this time, in one VPN. It has present leases.
// [Q-16] [L-04] This only reads. Even the client-last-transaction-time stays the same.
pub fn select<'v, V: LedgerView>(
    view: &'v V,
    query: &UdpQuery<'_>,
    vpn: VpnNumber,
    now: Present,
) -> Finding<'v> {
    if let UdpQuery::Address(ip) = query {
        return by_address(view, VpnAddress { vpn, ip: *ip }, now);
    }
    // [Q-20] [M-04] Without a lease the answer is UNKNOWN. UNASSIGNED is only for queries by
    // address.
    let found =
        newest(view, query, |binding| binding.address.vpn == vpn && is_leased(binding, view, now));
    found.map_or(Finding::Unknown, Finding::Active)
}

/// Finds the answer of draft-ietf-dhc-leasequery-01: the last client of an address, or the last
/// addresses of a client, whether they are leased or not. With `reservations`, also reserved
/// addresses.
// [L-25] KNOWN is the answer for addresses that a client has used, or that are managed here. [L-26]
// UNKNOWN is the answer for all others.
pub(crate) fn select_last<'v, V: LedgerView>(
    view: &'v V,
    index: &NetworkIndex,
    query: &UdpQuery<'_>,
    vpn: VpnNumber,
    reservations: bool,
    now: Present,
) -> Finding<'v> {
    // An address that is no longer configured counts only while its lease runs. After that, another
    // server may use it.
    let counts = |binding: &Binding| {
        let is_here = is_leased(binding, view, now) || is_managed(view, binding.address);
        binding.address.vpn == vpn && binding.is_ipv4() && is_here
    };
    let found = match query {
        UdpQuery::Address(ip) => {
            let address = VpnAddress { vpn, ip: *ip };
            let binding = view.binding(address).filter(|binding| counts(binding));
            binding.map(|binding| FoundBinding { binding, associated: Vec::new() })
        }
        _ => newest(view, query, counts),
    };
    match found {
        Some(found) if is_leased(found.binding, view, now) => Finding::Active(found),
        Some(found) => Finding::Past(found),
        // [L-30] Without the R flag, there is no data about an address or a client that was never
        // seen.
        None if !reservations => Finding::Unknown,
        // [L-31] [L-33] With the R flag, a reservation counts if the address was never used.
        None => match (reserved(view, index, query, vpn), query) {
            (Some(reserved), _) => reserved,
            // [L-25] The address is managed here, although no client ever had it.
            (None, UdpQuery::Address(ip)) => unassigned(view, VpnAddress { vpn, ip: *ip }),
            (None, _) => Finding::Unknown,
        },
    }
}

/// True if the member can stand by a finding, although it has these gaps.
// [AV-I6] Every finding except a running lease tells the requestor that there is none.
pub(crate) fn is_certain(
    finding: &Finding<'_>,
    view: &impl LedgerView,
    (query, vpn): (&UdpQuery<'_>, VpnNumber),
    gaps: Gaps,
) -> bool {
    if !gaps.may_lack_leases() || matches!(finding, Finding::Active(_)) {
        return true;
    }
    let last = match query {
        UdpQuery::Address(ip) => view.binding(VpnAddress { vpn, ip: *ip }),
        _ => newest(view, query, |binding| binding.address.vpn == vpn).map(|found| found.binding),
    };
    gaps.may_deny(last)
}

fn by_address<V: LedgerView>(view: &V, address: VpnAddress, now: Present) -> Finding<'_> {
    let is_running = |binding: &&Binding| binding.is_ipv4() && is_leased(binding, view, now);
    if let Some(binding) = view.binding(address).filter(is_running) {
        // The address is leased now.
        return Finding::Active(FoundBinding { binding, associated: Vec::new() });
    }
    // The address is managed here and not leased, or it is not managed here.
    unassigned(view, address)
}

fn unassigned<'v>(view: &impl LedgerView, address: VpnAddress) -> Finding<'v> {
    if is_managed(view, address) { Finding::Unassigned(address) } else { Finding::Unknown }
}

/// True if clients may have the address.
pub(super) fn is_managed(view: &impl LedgerView, address: VpnAddress) -> bool {
    let globals = view.globals();
    // The number of an unknown VPN may be that of an IPv6 space.
    !globals.spaces.is_ipv6(address.vpn)
        && (globals.settings.in_pool(address) || Reserved::of(view, address).is_some())
}

/// Returns the newest binding among those of a client that count, with the addresses of all of
/// them.
fn newest<'v, V: LedgerView>(
    view: &'v V,
    query: &UdpQuery<'_>,
    counts: impl Fn(&Binding) -> bool,
) -> Option<FoundBinding<'v>> {
    match query {
        UdpQuery::Address(_) => None,
        UdpQuery::Hardware(hardware) => {
            newest_of(view, view.bindings_of_hardware(hardware), counts)
        }
        UdpQuery::ClientIdentifier(client) => {
            newest_of(view, view.bindings_of_client(client), counts)
        }
        UdpQuery::HardwareAndClientIdentifier(hardware, client) => {
            // [L-23] Both keys must match in each binding.
            let both = |binding: &Binding| binding.hardware == *hardware && counts(binding);
            newest_of(view, view.bindings_of_client(client), both)
        }
        UdpQuery::RemoteId(remote_id) => {
            // [M-11] The ledger has an index for it.
            newest_of(view, view.bindings_of_remote_id(remote_id), counts)
        }
    }
}

/// Returns the newest of these bindings, and the addresses of all if there are several.
// [Q-22] [Q-23] [M-06] [L-35] The latest client-last-transaction-time counts. If several are equal,
// the highest address counts, so that all members agree.
fn newest_of<'v, 'r, V: LedgerView>(
    view: &'v V,
    records: impl Iterator<Item = &'r Binding>,
    counts: impl Fn(&Binding) -> bool,
) -> Option<FoundBinding<'v>> {
    let counting = recent(records.filter(|binding| binding.is_ipv4()))
        .take(ASSOCIATED_MAX)
        .filter(|binding| counts(binding));
    let mut found = counting.map(|binding| (binding.cltt, binding.address));
    let first = found.next()?;
    // Nearly every client has one address. Then no memory is allocated.
    let mut several: Vec<(PastTime, VpnAddress)> = found.collect();
    if !several.is_empty() {
        several.push(first);
        several.sort_unstable_by(|one, other| other.cmp(one));
    }
    let (_, newest) = several.first().copied().unwrap_or(first);
    // [Q-28] [M-07] If there are several addresses, all of them are returned.
    let associated = several.into_iter().map(|(_, address)| address).collect();
    Some(FoundBinding { binding: view.binding(newest)?, associated })
}

/// Returns the reservation or the host that matches the query in this VPN.
fn reserved<'v>(
    view: &'v impl LedgerView,
    index: &NetworkIndex,
    query: &UdpQuery<'_>,
    vpn: VpnNumber,
) -> Option<Finding<'v>> {
    match reservation(&view.globals().settings, index, query, vpn) {
        Some((subnet, reservation)) => Some(Finding::Reserved(subnet, reservation)),
        None => host(view, query, vpn).map(|(address, host)| Finding::Host(address, host)),
    }
}

/// Returns the host that matches the query, with the lowest address that is reserved for it.
fn host<'v>(
    view: &'v impl LedgerView,
    query: &UdpQuery<'_>,
    vpn: VpnNumber,
) -> Option<(VpnAddress, &'v Host)> {
    let at = |ip| {
        let address = VpnAddress { vpn, ip };
        match Reserved::of(view, address)? {
            Reserved::Host(host) => Some((address, host)),
            Reserved::Reservation(_) | Reserved::Reservation6(_) => None,
        }
    };
    let key = match query {
        UdpQuery::Address(ip) => return at(*ip),
        UdpQuery::Hardware(hardware) => HostKey::Hardware(hardware),
        UdpQuery::ClientIdentifier(client) => HostKey::of_client(client)?,
        UdpQuery::HardwareAndClientIdentifier(..) | UdpQuery::RemoteId(_) => return None,
    };
    let hosts = view.hosts().with_key(key).filter(|host| host.vpn == vpn);
    hosts.flat_map(|host| host.addresses.iter().copied()).filter_map(at).min_by_key(|(at, _)| *at)
}

/// Returns the reservation that matches the query in this VPN. If a client has several
/// reservations, the lowest address counts.
fn reservation<'v>(
    settings: &'v Settings,
    index: &NetworkIndex,
    query: &UdpQuery<'_>,
    vpn: VpnNumber,
) -> Option<(&'v Subnet, &'v Reservation)> {
    match query {
        UdpQuery::Address(ip) => {
            let subnet = settings.subnet_of(VpnAddress { vpn, ip: *ip })?;
            Some((subnet, subnet.reservation_of(*ip)?))
        }
        UdpQuery::Hardware(hardware) => index.reservation_of_hardware(settings, vpn, hardware),
        UdpQuery::ClientIdentifier(client) => {
            index.reservation_of_client_identifier(settings, vpn, client.identifier()?)
        }
        // A reservation has one key, and here both would have to match. The draft has no remote-id.
        UdpQuery::HardwareAndClientIdentifier(..) | UdpQuery::RemoteId(_) => None,
    }
}
