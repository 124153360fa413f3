//! The ledger for leasequery connections: the present one, and snapshots from the time of a query.

use replication_ledger::{BindingKey, LedgerView, PastUnreadable, PastView, Present};
use replication_member::LateChanges;

/// The ledger of this member.
pub trait LeasequerySource {
    /// The present ledger, borrowed for one call.
    type View<'v>: LedgerView;
    /// A snapshot of the ledger.
    type Past: PastView;

    /// Calls `look` with the present ledger, as [`LedgerView::for_queries`] returns it. No entry is
    /// applied meanwhile, so `look` must be quick. It reads some hundred bindings, and never the disk.
    fn with_view<R>(&self, look: impl for<'v> FnOnce(&Self::View<'v>) -> R) -> R;

    /// Takes a snapshot for a query by `key`, or for all IPv4 addresses. The view in
    /// [`with_view`](Self::with_view) is at least as new.
    ///
    /// # Errors
    /// The store cannot be read.
    fn past(&self, key: Option<&BindingKey>) -> Result<Self::Past, PastUnreadable>;

    /// Returns the changes that reached this member late, for queries by time.
    fn late_changes(&self, now: Present) -> LateChanges;
}
