//! Keeps leases of different lengths apart [AV-S3].
//!
//! A key is *in use* if it has any ownership, or a binding that is not `Free`. It is *clear* if no
//! overlapping key of another space is in use. Only a clear key gets an owner, becomes reserved, or
//! gets a lease without either. So an ordinary promise needs no search. IPv4 keys are always clear.

use crate::{Binding, BindingState, KeyRange, LedgerView, Ownership};

/// The bindings of other spaces that overlap this range and are not `Free`.
pub fn overlapping_bindings(
    view: &impl LedgerView,
    range: KeyRange,
) -> impl Iterator<Item = &Binding> {
    let bindings = view.globals().spaces.overlapping(range).flat_map(|it| view.bindings_in(it));
    bindings.filter(|binding| binding.state != BindingState::Free)
}

// [AV-S3] A disowned key counts, because an isolated member may still give it out.
fn in_use_around(view: &impl LedgerView, range: KeyRange) -> impl Iterator<Item = KeyRange> {
    let globals = view.globals();
    let owned = globals.spaces.overlapping(range).flat_map(|other| globals.ownership.within(other));
    let bound = overlapping_bindings(view, range).map(|binding| KeyRange::one(binding.address));
    owned.map(|(part, _)| part).chain(bound)
}

/// True if all keys of the range are clear.
pub fn is_clear(view: &impl LedgerView, range: KeyRange) -> bool {
    in_use_around(view, range).next().is_none()
}

/// The clear parts of the range, ascending. This reads all records that overlap it.
pub fn clear_parts(view: &impl LedgerView, range: KeyRange) -> Vec<KeyRange> {
    let in_use = KeyRange::union(in_use_around(view, range).collect());
    let blocked = in_use.into_iter().flat_map(|other| view.globals().spaces.overlapping(other));
    range.without(KeyRange::union(blocked.filter_map(|it| it.intersection(&range)).collect()))
}

/// The number of keys of a pool that have no owner yet because of leases of another length.
pub fn waiting_keys(view: &impl LedgerView, pool: KeyRange) -> u64 {
    let waits = |(part, ownership): &(KeyRange, Ownership)| {
        matches!(ownership, Ownership::Disowned { .. }) && !is_clear(view, *part)
    };
    view.globals().ownership.within(pool).filter(waits).map(|(part, _)| part.size()).sum()
}
