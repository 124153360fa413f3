//! Searches a pool for free addresses that this member may offer. For IPv6, they are the keys of
//! addresses or prefixes.

use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use replication_ledger::{ClientKey, KeyRange, LeaseKey, LedgerView, Ownership};
use std::net::Ipv4Addr;

/// The most free addresses that are checked in one pool for one client. Addresses that are offered
/// to other clients are skipped.
const SEARCH_STEPS_MAX: usize = 256;

/// The number of runs of unused addresses that are compared after `cluster resume`.
const RUNS_LEN_MAX: usize = 8;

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
        false => !offers.is_offered_to_another(address, client, now),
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
    /// Returns an address at the upper end of a long run without records. Servers give out addresses
    /// in ascending order, so the leases that the ledger lacks lie at the lower ends.
    pub(crate) fn least_likely_used(
        &self,
        pool: KeyRange,
        offers: &mut Offers,
    ) -> Option<LeaseKey> {
        let DecisionContext { view, me, .. } = *self.context;
        let runs = (0..RUNS_LEN_MAX).filter_map(|_| {
            // A pool has fewer than 2^32 addresses, so the number fits.
            let drawn = u32::from(pool.first) + (offers.draw() % pool.size()) as u32;
            let first = view.next_free(me.id, pool.part(drawn.into(), pool.last))?;
            let (owned, _) =
                view.globals().ownership.within(pool.part(first.ip, pool.last)).next()?;
            let used = view.bindings_from(first).next().map(|binding| binding.address);
            match used.filter(|used| owned.contains(*used)) {
                Some(used) if used == first => None,
                Some(used) => Some(pool.part(first.ip, (u32::from(used.ip) - 1).into())),
                None => Some(owned),
            }
        });
        let longest = runs.max_by_key(KeyRange::size)?;
        let descending = (u32::from(longest.first)..=u32::from(longest.last)).rev();
        let candidates = descending.take(SEARCH_STEPS_MAX).chain([longest.first.into()]);
        let mut candidates = candidates.map(|ip| pool.at(ip.into()));
        candidates.find(|address| self.is_unheld(*address, offers))
    }

    /// True if nothing keeps this free address from the client.
    fn is_unheld(&self, address: LeaseKey, offers: &Offers) -> bool {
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
