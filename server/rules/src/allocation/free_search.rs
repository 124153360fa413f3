//! Searches a pool for free addresses that this member may offer. For IPv6, they are the keys of
//! addresses or prefixes.

use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use replication_ledger::{ClientKey, KeyRange, LeaseKey, LedgerView, Ownership};
use std::net::Ipv4Addr;

/// The most free addresses that are checked in one pool for one client. Addresses that are offered
/// to other clients are skipped.
pub(super) const SEARCH_STEPS_MAX: usize = 256;

/// False if the address is offered to another client, moves to another member, or may be in use.
pub(crate) fn is_available<V: LedgerView>(
    address: LeaseKey,
    client: &ClientKey,
    context: &DecisionContext<'_, V>,
    offers: &Offers,
) -> bool {
    let DecisionContext { view, me, now, .. } = *context;
    let owned = view.is_free(address)
        && view.globals().ownership.of(address) == Some(Ownership::Owned(me.id));
    if offers.doubts.bars(address) || owned && offers.doubts.suspends_allocations() {
        return false;
    }
    let leaves = || offers.leaving_with(address, now).is_some();
    match owned && (view.globals().gives_away(me.id) || leaves()) {
        // While a range moves, only addresses that were offered before are still promised.
        true => offers.client_of(address, now) == Some(client),
        false => {
            !offers.is_offered_to_another(address, client, now)
                || offers.predates_reservation(address, view)
        }
    }
}

/// A search for one client.
pub(crate) struct FreeSearch<'c, 'a, V, F> {
    pub(crate) context: &'c DecisionContext<'a, V>,
    pub(crate) client: &'c ClientKey,
    /// False for addresses that the rules of their family keep from the client.
    pub(crate) fits: F,
}

impl<V: LedgerView, F: Fn(LeaseKey, &Offers) -> bool> FreeSearch<'_, '_, V, F> {
    /// True if nothing keeps this free address from the client.
    pub(super) fn is_unheld(&self, address: LeaseKey, offers: &Offers) -> bool {
        let now = self.context.now;
        offers.leaving_with(address, now).is_none()
            && !offers.doubts.suspends_allocations()
            && !offers.doubts.bars(address)
            && !offers.is_offered(address, now)
            && !offers.was_declined(address, self.client, now)
            && (self.fits)(address, offers)
    }

    /// Returns the free addresses of a pool that this member may offer. It begins at `start` and
    /// continues with the first address after the last.
    pub(crate) fn free_from<'s>(
        &'s self,
        pool: KeyRange,
        start: Ipv4Addr,
        offers: &'s Offers,
    ) -> impl Iterator<Item = LeaseKey> + 's {
        let DecisionContext { view, me, now, .. } = *self.context;
        let before = u32::from(start).checked_sub(1).map(Ipv4Addr::from);
        let before = before.filter(|last| pool.addresses().contains(*last));
        let parts =
            [Some(pool.part(start, pool.last)), before.map(|last| pool.part(pool.first, last))];
        let mut parts = parts.into_iter().flatten();
        let mut rest = parts.next();
        let mut steps = 0;
        std::iter::from_fn(move || {
            while let Some(part) = rest
                && steps < SEARCH_STEPS_MAX
            {
                steps += 1;
                let Some(address) = view.next_free(me.id, part) else {
                    rest = parts.next();
                    continue;
                };
                let leaving = offers.leaving_with(address, now);
                let passed = leaving.map_or(address.ip, |range| range.last);
                rest = match passed < part.last {
                    // `passed` is not the last address, so there is a next one.
                    true => Some(part.part((u32::from(passed) + 1).into(), part.last)),
                    false => parts.next(),
                };
                if self.is_unheld(address, offers) {
                    return Some(address);
                }
            }
            None
        })
    }
}
