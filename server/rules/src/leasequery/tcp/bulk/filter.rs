//! The conditions of a bulk query that both families share.

use crate::leasequery::binding_options::is_leased;
use crate::leasequery::times::{Changes, TimeWindow};
use replication_ledger::{Binding, LedgerView, Present};
use replication_member::{Gaps, Knowledge, LateChanges};

/// Decides which records an answer has. It is fixed when the query arrives.
#[derive(Debug)]
pub(crate) struct Filter {
    /// `None` if the query has no times.
    changes: Option<Changes>,
    pub(crate) gaps: Gaps,
}

impl Filter {
    pub(crate) fn new(
        (window, is_ipv6): (TimeWindow, bool),
        view: &impl LedgerView,
        knowledge: Knowledge,
        late: &LateChanges,
    ) -> Filter {
        Filter {
            changes: Changes::within(window, late, view, knowledge.now),
            gaps: knowledge.gaps(view.globals(), is_ipv6),
        }
    }

    /// True if the query has a start or end time.
    pub(crate) fn is_by_time(&self) -> bool {
        self.changes.is_some()
    }

    /// True if the answer may have the address with this record.
    // [AV-I6] A member that may lack leases does not report an address as available.
    #[inline]
    pub(crate) fn admits(
        &self,
        binding: Option<&Binding>,
        view: &impl LedgerView,
        now: Present,
    ) -> bool {
        let is_known = binding.is_some_and(|binding| is_leased(binding, view, now))
            || self.gaps.may_deny(binding);
        let has_changed =
            |changes: &Changes| binding.is_some_and(|binding| changes.include(binding, view, now));
        is_known && self.changes.as_ref().is_none_or(has_changed)
    }
}
