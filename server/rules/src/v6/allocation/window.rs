//! Keeps the keys of a large pool dense.
//!
//! The ledger never deletes a record, and a pool may have 2^32 keys. So the allocator rotates only
//! through a *window*: the first keys that this member owns, twice as many as are taken or offered.
//! The records then stay near twice the peak of leases. The window is measured once in each round.

use crate::allocation::free_search::FreeSearch;
use crate::allocation::offers::Offers;
use crate::limits::{WINDOW_KEYS_MIN, WISHED_POOL_LEN_MAX};
use replication_ledger::{
    BindingState, KeyRange, LeaseKey, LedgerView, MemberId, Ownership, Timestamp,
};
use std::net::Ipv4Addr;

/// The most records that [`freed_since`] reads for one client.
const RECORDS_READ_MAX: usize = 256;

/// Returns the next free key of a pool, and moves the allocator behind it.
pub(super) fn next_free<V: LedgerView>(
    pool: KeyRange,
    search: &FreeSearch<'_, '_, V, impl Fn(LeaseKey, &Offers) -> bool>,
    offers: &mut Offers,
) -> Option<LeaseKey> {
    let (view, me) = (search.context.view, search.context.me.id);
    // [AV-W5]
    if let Some(resumed) = view.globals().resumed_in(pool.vpn)
        && let Some(key) = freed_since(resumed.at, pool, search, offers)
            .or_else(|| search.least_likely_used(pool, offers))
    {
        return Some(key);
    }
    let between = |first, last, offers: &Offers| {
        (first <= last).then(|| search.free_from(pool.part(first, last), first, offers).next())?
    };
    let cursor = offers.cursor(pool.first_address()).max(pool.first);
    let in_this_round = offers.window_ends.get(&pool).and_then(|end| between(cursor, *end, offers));
    let key = in_this_round.or_else(|| {
        // A full pool is not measured for each client.
        view.next_free(me, pool)?;
        let end = measure(pool, view, me, offers);
        between(cursor, end, offers)
            .or_else(|| between(pool.first, end, offers))
            // The search gives up within a long run of offers.
            .or_else(|| between(cursor.max(end), pool.last, offers))
    })?;
    offers.set_cursor(pool.first_address(), key.number().wrapping_add(1).into());
    Some(key)
}

/// Returns a free key whose last lease was granted after `since`. After `cluster resume`, each client
/// would otherwise leave a new record. The search continues behind the records that it read last.
fn freed_since<V: LedgerView>(
    since: Timestamp,
    pool: KeyRange,
    search: &FreeSearch<'_, '_, V, impl Fn(LeaseKey, &Offers) -> bool>,
    offers: &mut Offers,
) -> Option<LeaseKey> {
    let view = search.context.view;
    let cursor = offers.cursor(pool.first_address()).clamp(pool.first, pool.last);
    let records = view.bindings_in(pool.part(cursor, pool.last)).chain(view.bindings_in(pool));
    let mut last = None;
    let found = records.take(RECORDS_READ_MAX).find(|record| {
        let key = *last.insert(record.address);
        record.state == BindingState::Free
            && record.cltt.log_time() > since
            && search.free_from(KeyRange::one(key), key.ip, offers).next().is_some()
    });
    offers.set_cursor(pool.first_address(), last?.number().wrapping_add(1).into());
    found.map(|record| record.address)
}

/// True if a client may choose this key. Otherwise one client could make a record for every key of a
/// large pool, by requesting and releasing one after the other.
pub(super) fn permits(
    pool: KeyRange,
    key: LeaseKey,
    view: &impl LedgerView,
    me: MemberId,
    offers: &mut Offers,
) -> bool {
    if pool.size() <= WISHED_POOL_LEN_MAX || view.binding(key).is_some() {
        return true;
    }
    let known = offers.window_ends.get(&pool).copied();
    key.ip <= known.unwrap_or_else(|| measure(pool, view, me, offers))
}

/// Stores and returns the last key of the window.
fn measure(pool: KeyRange, view: &impl LedgerView, me: MemberId, offers: &mut Offers) -> Ipv4Addr {
    let owned = || {
        let parts = view.globals().ownership.within(pool);
        parts.filter(|(_, ownership)| *ownership == Ownership::Owned(me)).map(|(part, _)| part)
    };
    let taken =
        owned().map(|part| part.size()).sum::<u64>().saturating_sub(view.free_count(me, pool));
    let mut rest = WINDOW_KEYS_MIN.max(2 * (taken + offers.len() as u64));
    let end = owned().find_map(|part| {
        if rest > part.size() {
            rest -= part.size();
            return None;
        }
        // `rest` is at least 1, and at most the size of the part.
        Some(Ipv4Addr::from_bits(part.first.to_bits() + (rest - 1) as u32))
    });
    let end = end.unwrap_or(pool.last);
    offers.window_ends.insert(pool, end);
    end
}
