//! Finds the free address that is least likely to have a lease that the ledger lacks, after
//! `cluster resume` [AV-W5].
//!
//! Servers give out addresses in ascending order. So the missing leases follow the newest known one.

use crate::allocation::free_search::{FreeSearch, SEARCH_STEPS_MAX};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use replication_ledger::{BindingState, KeyRange, LeaseKey, LedgerView};
use std::net::Ipv4Addr;

/// The number of runs of unused addresses that are compared.
const RUNS_LEN_MAX: usize = 8;

impl<V: LedgerView, F: Fn(LeaseKey, &Offers) -> bool> FreeSearch<'_, '_, V, F> {
    pub(crate) fn least_likely_used(
        &self,
        pool: KeyRange,
        offers: &mut Offers,
    ) -> Option<LeaseKey> {
        self.context.view.next_free(self.context.me.id, pool)?;
        self.end_of_unused_run(pool, offers).or_else(|| self.before_newest_lease(pool, offers))
    }

    /// Returns an address at the upper end of a long run without records.
    fn end_of_unused_run(&self, pool: KeyRange, offers: &mut Offers) -> Option<LeaseKey> {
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

    /// Searches downwards from the newest lease before the resumption, and then from the end of the
    /// pool. The lost servers would have reached these addresses last.
    fn before_newest_lease(&self, pool: KeyRange, offers: &mut Offers) -> Option<LeaseKey> {
        let view = self.context.view;
        let resumed_at = view.globals().resumed_in(pool.vpn)?.at;
        // The pool is read once for each resumption.
        let known = offers.downward_cursors.get(&pool).filter(|(at, _)| *at == resumed_at);
        let mut cursor = known.map(|(_, cursor)| *cursor).unwrap_or_else(|| {
            let earlier = view.bindings_in(pool).filter(|it| {
                it.state == BindingState::Active && it.state_since.log_time() <= resumed_at
            });
            earlier.max_by_key(|it| it.state_since).map_or(pool.last, |it| it.address.ip)
        });
        let mut found = None;
        for _ in 0..SEARCH_STEPS_MAX {
            let below = self.last_free(pool.part(pool.first, cursor));
            let Some(key) = below.or_else(|| self.last_free(pool)) else { break };
            cursor = if key.ip > pool.first { (key.number() - 1).into() } else { pool.last };
            if self.is_unheld(key, offers) {
                found = Some(key);
                break;
            }
        }
        offers.downward_cursors.insert(pool, (resumed_at, cursor));
        found
    }

    /// Returns the highest free address that this member owns in a range, by bisection.
    fn last_free(&self, range: KeyRange) -> Option<LeaseKey> {
        let DecisionContext { view, me, .. } = *self.context;
        let (mut found, mut last) = (view.next_free(me.id, range)?, range.last.to_bits());
        while found.number() < last {
            let middle = found.number() + (last - found.number()).div_ceil(2);
            let upper = range.part(Ipv4Addr::from_bits(middle), Ipv4Addr::from_bits(last));
            match view.next_free(me.id, upper) {
                Some(higher) => found = higher,
                None => last = middle - 1,
            }
        }
        Some(found)
    }
}
