//! The last steps of a ledger of format 5, after its log: journals, free addresses and time.

use super::bytes::records::{JournalRecord, Stamp};
use super::replay::Ledger;
use replication_ledger::{MemberId, Ownership, PastTime, Timestamp};

impl Ledger {
    /// Merges the journals of the members as one more log entry. Returns the number of records that
    /// the log did not have.
    ///
    /// # Errors
    /// The position of a journal, and the number of a record whose predecessor is missing.
    pub(super) fn merge_journals(
        &mut self,
        journals: Vec<Vec<JournalRecord>>,
        now: Timestamp,
    ) -> Result<u64, (usize, u64)> {
        if let Some(position) = &mut self.position {
            position.index += 1;
        }
        // An isolated member served after the last log entry. If its clock was ahead, that must
        // end no lease early, so its time counts only up to the present.
        let newest = journals.iter().flatten().map(|record| record.cltt).max();
        let time = newest.unwrap_or_default().min(now);
        self.advance(Stamp { earliest: time, latest: time });
        let merge = |(position, journal)| self.merge_journal(journal).map_err(|n| (position, n));
        journals.into_iter().enumerate().map(merge).sum()
    }

    /// Gives the free addresses of the stopped members to their successor. All their promises are
    /// in this ledger, so no reuse of an address has to wait for them. A removed server without a
    /// directory may have promises until its authority is over, and is still waited for [AV-Q9].
    pub(super) fn hand_over(&mut self, stopped: &[MemberId], successor: MemberId) {
        let members = self.globals.members.iter();
        let gone =
            members.filter(|(id, known)| stopped.contains(id) || self.is_authority_over(known));
        let gone: Vec<MemberId> = gone.map(|(id, _)| *id).collect();
        for (_, member) in self.globals.members.iter_mut().filter(|(id, _)| gone.contains(id)) {
            member.settled_index = u64::MAX;
        }
        for (range, ownership) in self.globals.ownership.iter().collect::<Vec<_>>() {
            if matches!(ownership, Ownership::Owned(owner) if gone.contains(&owner)) {
                self.globals.ownership.set(range, Some(Ownership::Owned(successor)));
            }
        }
    }

    /// Returns the log time at which the new epoch begins, and moves later transactions back to it.
    ///
    /// It is the time of the slowest clock at the last change. So the time since the stop ends no
    /// lease [AV-T1]. A lease with a later transaction would count as one of the new epoch, and be
    /// renewed during the wait of a restore.
    pub(super) fn stop_time(&mut self) -> Timestamp {
        let stop = self.stamp.earliest;
        for binding in self.bindings.values_mut() {
            for time in [&mut binding.cltt, &mut binding.state_since] {
                *time = PastTime::at(stop).min(*time);
            }
            binding.held_since = binding.held_since.not_after(stop);
        }
        stop
    }
}
