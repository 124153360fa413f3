//! Counts how long a client has waited for another member, because not all clients say it.

use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::WAITING_SECONDS_MAX;
use crate::records::recent;
use replication_ledger::{Binding, LedgerView};
use std::hash::Hash;

/// A repetition may seem so much early. Many clients repeat after exactly the default of `takeover`.
pub(crate) const JITTER_MILLIS: i64 = 500;

/// Notes a message that another member should answer. True if its client has tried for
/// `cluster.takeover`, and none of its records shows an answer.
pub(crate) fn has_waited<'r, V: LedgerView, R: Iterator<Item = &'r Binding>>(
    client: impl Hash,
    records: impl FnOnce() -> R,
    context: &DecisionContext<'_, V>,
    offers: &mut Offers,
) -> bool {
    let (now, takeover) = (context.now, u32::from(context.settings().takeover_secs));
    let since = offers.waiting.note(client, now);
    if now.plus_millis(JITTER_MILLIS) < since.plus_seconds(takeover) {
        return false;
    }
    // The other server may have had the first message a little earlier.
    let was_served = |binding: &Binding| binding.cltt.log_time().plus_seconds(1) >= *since;
    let waits = now < since.plus_seconds(takeover + WAITING_SECONDS_MAX)
        && !recent(records()).any(was_served);
    if !waits {
        *since = now;
    }
    waits
}
