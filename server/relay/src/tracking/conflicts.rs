//! Reports leases for which servers name different clients, usually after a network partition.

use super::{Action, Family, Report, Table, Tracker};
use crate::boot_time::BootTime;
use std::collections::BTreeSet;

/// The maximum number of conflicts that are remembered, so that each is reported once.
const CONFLICTS_MAX: usize = 4096;

/// The reported conflicts: the lease, the permitted client and the refused one.
pub(super) type Conflicts<K> = BTreeSet<(K, Vec<u8>, Vec<u8>)>;

impl<F: Family> Tracker<F> {
    /// Notes that a record names a `rival` for the lease of `holder`, before the table changes. It
    /// is no conflict if that lease has expired, or if no server has confirmed it.
    pub(crate) fn note_rival(
        &mut self,
        now: BootTime,
        key: F::Key,
        holder: &[u8],
        rival: &[u8],
        rival_wins: bool,
    ) {
        let held = self.leases.covering(key);
        if !held.is_some_and(|held| held.ends > now && held.last_transaction.is_some()) {
            return;
        }
        self.counters.conflicts += 1;
        if self.conflicts.len() >= CONFLICTS_MAX {
            self.conflicts.clear();
        }
        let [passes, refused] =
            if rival_wins { [rival, holder] } else { [holder, rival] }.map(Vec::from);
        if self.conflicts.insert((key, passes.clone(), refused.clone())) {
            self.actions.push(Action::Report(Report::Conflict { key, passes, refused }));
        }
    }
}
