//! Applies a new configuration to the owners of addresses and to the bindings.
//!
//! Servers share a new pool at once if no member ever promised an address of it. Other changes wait
//! until the servers have settled them: a range that leaves a pool, a reservation that ends or gets
//! another client, a pool address that becomes reserved.

use super::Applying;
use crate::BindingState;
use crate::hosts::reserved::reserved_for;
use crate::view::{LedgerTable, LedgerView};
use crate::{
    EventId, Globals, HostTable, MemberId, Ownership, Prefix, Reservation, Settings, Version,
    VpnAddress, VpnNumber, VpnRange, reserved_in, waits_for_unseen,
};
use std::collections::BTreeSet;

/// The use of an address in the settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// The address is in a pool and not reserved.
    Pool,
    /// The address is reserved, inside or outside a pool.
    Reserved,
    /// The address is neither reserved nor in a pool.
    Outside,
}

/// Cuts a range into parts of one kind each, in order.
pub(crate) fn parts(
    settings: &Settings,
    hosts: &HostTable,
    range: VpnRange,
) -> Vec<(VpnRange, Kind)> {
    let (mut next, last) = (u64::from(u32::from(range.first)), u64::from(u32::from(range.last)));
    let mut parts = Vec::new();
    let mut push = |first: u64, last: u64, kind| {
        if first <= last {
            // Both ends lie inside `range`, so they fit in 32 bits.
            parts.push((range.part((first as u32).into(), (last as u32).into()), kind));
        }
    };
    let reserved = |first, end| reserved_within(settings, hosts, range, first, end);
    for pool in settings.pools_near(range).filter_map(|pool| pool.intersection(&range)) {
        let (start, end) = (u64::from(u32::from(pool.first)), u64::from(u32::from(pool.last)) + 1);
        push_between(next, start, reserved(next, start), Kind::Outside, &mut push);
        push_between(start, end, reserved(start, end), Kind::Pool, &mut push);
        next = end;
    }
    push_between(next, last + 1, reserved(next, last + 1), Kind::Outside, &mut push);
    parts
}

/// Pushes the parts of `[first, end)`: its reserved addresses, and the rest as `kind`.
fn push_between(
    first: u64,
    end: u64,
    reserved: impl Iterator<Item = u64>,
    kind: Kind,
    push: &mut impl FnMut(u64, u64, Kind),
) {
    let mut next = first;
    for reserved in reserved {
        if reserved > next {
            push(next, reserved - 1, kind);
        }
        push(reserved, reserved, Kind::Reserved);
        next = reserved + 1;
    }
    if next < end {
        push(next, end - 1, kind);
    }
}

fn reserved_within(
    settings: &Settings,
    hosts: &HostTable,
    range: VpnRange,
    first: u64,
    end: u64,
) -> impl Iterator<Item = u64> {
    // `first` and `end - 1` lie inside `range`, so they fit in 32 bits. An empty part contains no
    // reservations.
    let part = (first < end).then(|| range.part((first as u32).into(), ((end - 1) as u32).into()));
    part.into_iter()
        .flat_map(move |range| reserved_in(settings, hosts, range))
        .map(|address| u64::from(u32::from(address.ip)))
}

/// Puts new settings in force.
pub(super) fn configure<T: LedgerTable>(applying: &mut Applying<'_, T>, mut settings: Settings) {
    let before = &applying.table.globals().settings;
    settings.revision = before.revision + 1;
    // [AV-Q12] An isolated member may still use an older MCLT, so waits use the largest one. Before
    // the first configuration there was no address to promise.
    let may_fall = applying.table.globals().version > Version::FIRST;
    settings.mclt_max_seconds = match may_fall && before.revision == 0 {
        true => settings.mclt_seconds,
        false => settings.mclt_seconds.max(settings.mclt_max_seconds).max(before.mclt_max_seconds),
    };
    let has_new_mclt = may_fall && settings.mclt_seconds != before.mclt_seconds;
    let has_new_places = has_other_places(before, &settings);
    let ends = ConfigEnds::new(applying.table, &settings);
    let globals = applying.table.globals_mut();
    if has_new_mclt {
        globals.mclt_index = applying.index;
    }
    for vpn in settings.subnets.iter().map(|subnet| &subnet.vpn) {
        // Two identifiers may have the same number. The identifier that is configured now replaces
        // the earlier one.
        if let Some(identifier) = vpn.identifier()
            && globals.vpn_identifier(vpn.number()) != Some(identifier)
        {
            globals.vpns.insert(vpn.number(), identifier.into());
        }
    }
    // A new hook gets only the events after this entry.
    let now = EventId::after(applying.now, applying.index);
    let taken = |url: &String| globals.hooks.get(url).copied().unwrap_or(now);
    let urls = settings.hooks.iter().map(|hook| hook.url.clone());
    globals.hooks = urls.map(|url| (url.clone(), taken(&url))).collect();
    let revision = settings.as_revision();
    globals.settings = settings;
    applying.table.keep_revision(revision);
    for address in ends.reservations {
        end_reservation(applying, address);
    }
    for range in ends.ranges {
        retire(applying, range);
    }
    set_aside_new_reservations(applying, has_new_places);
    adopt_pools(applying);
}

/// True if there are other subnets than before. An address of a host counts only while it is in a
/// subnet. So only then all hosts, perhaps a million, must be checked.
fn has_other_places(before: &Settings, after: &Settings) -> bool {
    let places = |settings: &Settings| -> Vec<(VpnNumber, Prefix)> {
        settings.subnets.iter().map(|subnet| (subnet.vpn.number(), subnet.prefix)).collect()
    };
    places(before) != places(after)
}

/// The reservations and pool ranges that a new configuration ends. `apply` and the preview for the
/// operator both use this type, so they cannot differ.
pub(super) struct ConfigEnds {
    /// The addresses whose reservation is gone or has another client.
    pub(super) reservations: Vec<VpnAddress>,
    /// The ranges that are neither in a pool nor reserved any more, ascending.
    pub(super) ranges: Vec<VpnRange>,
}

impl ConfigEnds {
    pub(super) fn new(view: &impl LedgerView, after: &Settings) -> ConfigEnds {
        let (before, hosts) = (&view.globals().settings, view.hosts());
        let mut reservations = reservations_that_end(before, after);
        if has_other_places(before, after) {
            reservations.extend(host_addresses_that_end(before, after, hosts));
        }
        ConfigEnds { reservations, ranges: pool_parts_that_end(before, after, hosts) }
    }
}

/// Returns the addresses whose reservation is gone or has another client now.
fn reservations_that_end(before: &Settings, after: &Settings) -> Vec<VpnAddress> {
    let stays = |address: VpnAddress, known: &Reservation| {
        after.reservation_of(address).is_some_and(|r| r.key == known.key)
    };
    let ended = before.reservations().filter(|(address, known)| !stays(*address, known));
    ended.map(|(address, _)| address).collect()
}

/// Returns the addresses that were reserved for hosts and are not any more. An address is reserved
/// for a host only while it is in a subnet.
fn host_addresses_that_end(
    before: &Settings,
    after: &Settings,
    hosts: &HostTable,
) -> Vec<VpnAddress> {
    let ends = |address: &VpnAddress| {
        let reserved = |settings| reserved_for(settings, hosts, *address).is_some();
        reserved(before) && !reserved(after)
    };
    hosts.addresses().filter(ends).collect()
}

fn pool_parts_that_end(before: &Settings, after: &Settings, hosts: &HostTable) -> Vec<VpnRange> {
    let stay: BTreeSet<VpnRange> = after.pools().collect();
    let mut ended = Vec::new();
    for pool in before.pools().filter(|pool| !stay.contains(pool)) {
        let gone = parts(after, hosts, pool).into_iter().filter(|(_, kind)| *kind == Kind::Outside);
        ended.extend(gone.map(|(part, _)| part));
    }
    ended
}

// [AV-Q5] A reservation that is taken away is an end and waits as in AV-Q4. This also holds for an
// address without a binding: an isolated member may still give it to its old client.
pub(super) fn end_reservation<T: LedgerTable>(applying: &mut Applying<'_, T>, address: VpnAddress) {
    let _ = applying.reset(address);
    let ownership = Ownership::Disowned { last: None, index: applying.index };
    let one = VpnRange::one(address);
    applying.table.globals_mut().ownership.set(one, Some(ownership));
}

/// Ends the promises of a range that is in no pool any more, and takes the range from its owners.
fn retire<T: LedgerTable>(applying: &mut Applying<'_, T>, range: VpnRange) {
    let active: Vec<VpnAddress> = applying
        .table
        .bindings_from(range.first_address())
        .take_while(|binding| binding.address <= range.last_address())
        .filter(|binding| binding.state == BindingState::Active)
        .map(|binding| binding.address)
        .collect();
    for address in active {
        let _ = applying.reset(address);
    }
    disown_where(applying, range, |ownership| ownership != Ownership::Reserved);
}

fn set_aside_new_reservations<T: LedgerTable>(applying: &mut Applying<'_, T>, with_hosts: bool) {
    let (settings, hosts) = (&applying.table.globals().settings, applying.table.hosts());
    let of_hosts = with_hosts.then(|| hosts.addresses()).into_iter().flatten();
    let of_hosts = of_hosts.filter(|a| reserved_for(settings, hosts, *a).is_some());
    let reserved: Vec<VpnAddress> =
        settings.reservations().map(|(address, _)| address).chain(of_hosts).collect();
    for address in reserved {
        set_aside(applying, address);
    }
}

/// Takes a newly reserved address from its owner. If it has none, it is reserved at once.
pub(super) fn set_aside<T: LedgerTable>(applying: &mut Applying<'_, T>, address: VpnAddress) {
    let one = VpnRange::one(address);
    match applying.table.globals().ownership.of(address) {
        // The address was in no pool and not reserved, so no member of this epoch promised it.
        None => {
            let ownership = new_ownership(applying, Ownership::Reserved);
            applying.table.globals_mut().ownership.set(one, Some(ownership));
        }
        // [AV-Q5] A reservation for an address in a pool begins with `Disown`.
        Some(Ownership::Owned(_)) => disown_where(applying, one, |_| true),
        Some(Ownership::Disowned { .. } | Ownership::Reserved) => {}
    }
}

fn disown_where<T: LedgerTable>(
    applying: &mut Applying<'_, T>,
    range: VpnRange,
    which: impl Fn(Ownership) -> bool,
) {
    let index = applying.index;
    let owners: Vec<_> = applying.table.globals().ownership.within(range).collect();
    for (part, ownership) in owners {
        let last = match ownership {
            Ownership::Owned(owner) => Some(owner),
            Ownership::Reserved => None,
            Ownership::Disowned { .. } => continue,
        };
        if which(ownership) {
            let disowned = Ownership::Disowned { last, index };
            applying.table.globals_mut().ownership.set(part, Some(disowned));
        }
    }
}

/// Shares pool space without an owner among the servers in contact that stay. No member of this
/// epoch can have promised any of it.
pub(super) fn adopt_pools<T: LedgerTable>(applying: &mut Applying<'_, T>) {
    let globals = applying.table.globals();
    let staying = globals.sharing();
    let servers = if staying.is_empty() { globals.serving() } else { staying };
    if servers.is_empty() {
        return;
    }
    let orphans: Vec<VpnRange> = globals
        .settings
        .pools()
        .flat_map(|pool| without_owner(globals, pool))
        .flat_map(|gap| parts(&globals.settings, applying.table.hosts(), gap))
        .filter(|(_, kind)| *kind == Kind::Pool)
        .map(|(part, _)| part)
        .collect();
    for orphan in orphans {
        share_out(applying, orphan, &servers);
    }
}

fn without_owner(globals: &Globals, range: VpnRange) -> Vec<VpnRange> {
    let mut gaps = Vec::new();
    let mut next = u64::from(u32::from(range.first));
    let mut gap = |first: u64, end: u64| {
        if first < end {
            // Both ends lie inside `range`, so they fit in 32 bits.
            let (first, last) = (first as u32, (end - 1) as u32);
            gaps.push(range.part(first.into(), last.into()));
        }
    };
    for (part, _) in globals.ownership.within(range) {
        gap(next, u32::from(part.first).into());
        next = u64::from(u32::from(part.last)) + 1;
    }
    gap(next, u64::from(u32::from(range.last)) + 1);
    gaps
}

fn share_out<T: LedgerTable>(
    applying: &mut Applying<'_, T>,
    range: VpnRange,
    servers: &[MemberId],
) {
    let (first, size) = (u64::from(u32::from(range.first)), range.size());
    let shares = servers.len() as u64;
    for (position, server) in servers.iter().enumerate() {
        let position = position as u64;
        let (from, to) = (first + size * position / shares, first + size * (position + 1) / shares);
        if from < to {
            // Both ends lie inside `range`, so they fit in 32 bits.
            let part = range.part((from as u32).into(), ((to - 1) as u32).into());
            let ownership = new_ownership(applying, Ownership::Owned(*server));
            applying.table.globals_mut().ownership.set(part, Some(ownership));
        }
    }
}

/// Returns `ownership` for an address that had no owner. After a lossy recovery, the lost members
/// may have configured the address too, and promised it to a client. It is then disowned until such
/// promises are over.
fn new_ownership<T: LedgerTable>(applying: &Applying<'_, T>, ownership: Ownership) -> Ownership {
    match waits_for_unseen(applying.table.globals()) {
        true => Ownership::Disowned { last: None, index: applying.index },
        false => ownership,
    }
}
