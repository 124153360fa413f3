//! Bounds the lists of addresses that a device may still use although no binding names it.

use crate::{LeaseKey, Timestamp};
use std::collections::BTreeMap;

/// The most vacated addresses, and the most transferred ones, that the ledger remembers.
const LINGERING_LEN_MAX: usize = 4096;

/// Removes the entries that have ended. If the list is still full, removes the one that ends first.
pub(super) fn make_room(ends: &mut BTreeMap<LeaseKey, Timestamp>, now: Timestamp) {
    ends.retain(|_, until| *until > now);
    if ends.len() >= LINGERING_LEN_MAX
        && let Some((&soonest, _)) = ends.iter().min_by_key(|(_, until)| **until)
    {
        ends.remove(&soonest);
    }
}
