//! The invariants of docs/develop/promises.md, section 6, as functions.
//!
//! Simulations and tests call them. Invariants about the promises that clients received are in the
//! oracle of the toy simulation.

use crate::view::LedgerView;
use crate::{BindingState, ClientKey, Event, Holding, Layout, LeaseKey, Prefix6, ReferenceTable};
use std::collections::BTreeMap;
use std::fmt;

/// An invariant that does not hold, and the promise, client or address for which it fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Violation {
    /// Invariant 5: two members that should be equal differ at this address.
    Diverged(LeaseKey),
    /// Invariant 5: two members that should be equal differ in members, settings, owners or
    /// buckets.
    GlobalsDiverged,
    /// Invariant 5: two members that should be equal differ in DNS names.
    NamesDiverged,
    /// DNS should name an address for a client that has no promise of it.
    NameWithoutPromise(LeaseKey),
    /// A listener that follows the events would name another client for this address.
    WrongEvents(LeaseKey),
    /// Two IPv6 leases overlap, and neither is `Free`.
    Overlap(Prefix6, Prefix6),
    /// An IPv6 lease is recorded under the key of another one.
    WrongKey(Prefix6),
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Violation::Diverged(address) => write!(f, "members differ at {address}"),
            Violation::Overlap(one, other) => write!(f, "{one} and {other} are both in use"),
            Violation::WrongKey(prefix) => write!(f, "{prefix} is recorded under a wrong key"),
            Violation::NamesDiverged => {
                write!(f, "members differ in the records that DNS should have")
            }
            Violation::GlobalsDiverged => write!(f, "members differ in what is not a binding"),
            Violation::NameWithoutPromise(address) => {
                write!(f, "DNS is to name {address}, which is not promised to that client")
            }
            Violation::WrongEvents(address) => {
                write!(f, "the events and the state differ in who has {address}")
            }
        }
    }
}

/// Invariant 5 (convergence): two members that have applied the same entries have the same state.
pub fn converged(one: &impl LedgerView, other: &impl LedgerView) -> Result<(), Violation> {
    if one.globals() != other.globals() {
        return Err(Violation::GlobalsDiverged);
    }
    if one.names() != other.names() {
        return Err(Violation::NamesDiverged);
    }
    let mut left = one.bindings_from(LeaseKey::FIRST);
    let mut right = other.bindings_from(LeaseKey::FIRST);
    loop {
        match (left.next(), right.next()) {
            (None, None) => return Ok(()),
            (left, right) if left == right => {}
            (Some(differs), _) | (None, Some(differs)) => {
                return Err(Violation::Diverged(differs.address));
            }
        }
    }
}

/// DNS should name an address only while it is promised, and only for the client that has the
/// promise.
pub fn names_follow_promises(view: &impl LedgerView) -> Result<(), Violation> {
    let follows = |address: LeaseKey, client: &ClientKey| {
        view.binding(address)
            .is_some_and(|b| b.state == BindingState::Active && b.client == *client)
    };
    let strays = view.names().from(LeaseKey::FIRST).find(|entry| {
        entry.requested.as_ref().is_some_and(|names| !follows(entry.address, &names.client))
    });
    strays.map_or(Ok(()), |entry| Err(Violation::NameWithoutPromise(entry.address)))
}

/// The events are complete: each lease of an address begins after the one before has ended. So a
/// listener that follows them knows every lease.
pub fn events_follow_leases(table: &ReferenceTable) -> Result<(), Violation> {
    // One client may have had two IPv6 addresses with the same key.
    type Holder<'a> = (&'a ClientKey, Option<Prefix6>);
    fn holder(lease: &Holding) -> Holder<'_> {
        (&lease.client, lease.ipv6.as_ref().map(|it| it.prefix))
    }
    let mut held: BTreeMap<LeaseKey, Holder<'_>> = BTreeMap::new();
    for (_, event) in &table.events {
        match event {
            Event::LeaseBegan(lease) => {
                let before = held.insert(lease.address, holder(lease));
                if before.is_some() {
                    return Err(Violation::WrongEvents(lease.address));
                }
            }
            // A lease may have begun and ended before its member came back.
            Event::LeaseEnded(lease, _) if held.get(&lease.address) == Some(&holder(lease)) => {
                held.remove(&lease.address);
            }
            Event::LeaseChanged(lease, _) if held.get(&lease.address) != Some(&holder(lease)) => {
                return Err(Violation::WrongEvents(lease.address));
            }
            _ => {}
        }
    }
    let leases = table.bindings_from(LeaseKey::FIRST);
    let leases = leases.filter(|binding| binding.has_open_holding());
    let leases: BTreeMap<LeaseKey, Holder<'_>> =
        leases.map(|it| (it.address, (&it.client, it.ipv6().map(|lease| lease.prefix)))).collect();
    let differs = |(address, client): &(&LeaseKey, &Holder<'_>)| {
        leases.get(address) != held.get(address) || held.get(address) != Some(*client)
    };
    match leases.iter().chain(&held).find(differs) {
        Some((address, _)) => Err(Violation::WrongEvents(*address)),
        None => Ok(()),
    }
}

/// AV-S1 and AV-S3: each IPv6 binding has its own key, and no two overlap unless one is `Free`.
pub fn prefixes_are_apart(view: &impl LedgerView) -> Result<(), Violation> {
    for binding in view.bindings_from(LeaseKey::FIRST) {
        if let Some(lease) = binding.ipv6()
            && view.globals().spaces.key_of(lease.vpn(), lease.prefix) != Some(binding.address)
        {
            return Err(Violation::WrongKey(lease.prefix));
        }
    }
    let taken = view.bindings_from(LeaseKey::FIRST).filter(|it| it.state != BindingState::Free);
    let mut leases: Vec<_> = taken.filter_map(|it| Some((it.vpn(), it.ipv6()?.prefix))).collect();
    leases.sort_unstable();
    let pair = leases.windows(2).find(|it| it[0].0 == it[1].0 && it[0].1.overlaps(&it[1].1));
    pair.map_or(Ok(()), |pair| Err(Violation::Overlap(pair[0].1, pair[1].1)))
}

/// True if the addresses of each pool add up: free ones with an owner, those in use, and those that
/// are disowned or reserved.
pub fn addresses_sum(view: &impl LedgerView) -> bool {
    let globals = view.globals();
    Layout::of(view).pools().all(|pool| {
        let free: u64 = globals.members.keys().map(|id| view.free_count(*id, pool)).sum();
        let others = globals.ownership.within(pool).map(|(part, ownership)| {
            let taken = view
                .bindings_from(part.first_address())
                .take_while(|binding| binding.address <= part.last_address())
                .filter(|binding| binding.state != BindingState::Free)
                .count() as u64;
            match ownership {
                crate::Ownership::Owned(_) => taken,
                _ => part.size(),
            }
        });
        free + others.sum::<u64>() == pool.size()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Binding;

    #[test]
    fn members_that_differ_in_one_binding_are_found() {
        let mut table = crate::ReferenceTable::default();
        let binding = crate::view::contract::sample();
        crate::LedgerTable::put(&mut table, binding.clone());
        let mut other = table.clone();
        assert_eq!(converged(&table, &other), Ok(()));
        let newer = Binding { cltt: binding.cltt.next(), ..binding };
        let address = newer.address;
        crate::LedgerTable::put(&mut other, newer);
        assert_eq!(converged(&table, &other), Err(Violation::Diverged(address)));
    }
}
