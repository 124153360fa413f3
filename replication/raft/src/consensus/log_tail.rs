//! The end of the log in memory: the entries that are not applied yet.
//!
//! An isolated member must respect every entry of its log that may be committed. If it read them
//! from the disk before each promise, a disk that hangs would delay its clients. So the log adapter
//! adds each entry here *before* it writes the entry to the disk. The state machine removes the
//! entries that it has applied. A counter grows whenever entries are added or truncated.

use super::codec;
use super::types::{Entry, Payload, voter_sets};
use crate::error::Malformed;
use bytes::Bytes;
use parking_lot::Mutex;
use replication_ledger::{Batch, Command, LeaseKey, LedgerView, MemberId};
use replication_member::{Arrivals, AuthorityTerms, BootTime, Narrowing, UnappliedLeases};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use storage::encoding::CommittedBatch;
use storage::{LogStore, StorageError, encoding};

/// The most bytes of entries that a packet thread decodes to look for the end of a lease. The log
/// cannot grow meanwhile.
const SEARCHED_BYTES_MAX: usize = 128 << 10;

/// The entries of the log that are not applied yet.
#[derive(Default)]
pub(crate) struct LogTail {
    entries: Mutex<BTreeMap<u64, TailEntry>>,
    changes: AtomicU64,
    /// Locked after `entries`.
    arrivals: Mutex<Arrivals>,
}

/// The part of an entry that restricts an isolated member.
enum TailEntry {
    Blank,
    /// Its curbs are read when they are first needed.
    Batch {
        bytes: Bytes,
        curbs: OnceCell<Curbs>,
        /// The addresses whose leases it ends, also read when needed. `None` if it is unreadable.
        ends: OnceCell<Option<Vec<LeaseKey>>>,
    },
    Voters(Vec<BTreeSet<MemberId>>),
}

/// The commands that may limit the authority of a member.
#[derive(Debug, Default)]
pub(crate) struct Curbs {
    /// The members that are marked as lost or removed.
    pub(crate) losses: BTreeSet<MemberId>,
    /// The terms of the configurations.
    pub(crate) terms: Vec<AuthorityTerms>,
}

impl LogTail {
    /// Loads the entries of the log after this index.
    ///
    /// # Errors
    /// If the disk failed, or an entry cannot be decoded.
    pub(crate) fn load(log: &dyn LogStore, applied_index: u64) -> Result<LogTail, StorageError> {
        let tail = LogTail::default();
        let corrupt = |_: Malformed| StorageError::Corrupt { what: "log entry" };
        for (index, record) in log.read(applied_index + 1..u64::MAX)? {
            let entry = codec::entry_of_record(index, record).map_err(corrupt)?;
            tail.append(std::iter::once(&entry));
        }
        Ok(tail)
    }

    pub(crate) fn append<'a>(&self, entries: impl Iterator<Item = &'a Entry>) {
        let mut known = self.entries.lock();
        for entry in entries {
            known.insert(entry.log_id.index, TailEntry::from_payload(&entry.payload));
        }
        self.changes.fetch_add(1, Ordering::AcqRel);
    }

    /// Removes every entry after this index, because the log has truncated them.
    pub(crate) fn truncate_after(&self, last_kept: Option<u64>) {
        drop(self.entries.lock().split_off(&last_kept.map_or(0, |index| index + 1)));
        self.arrivals.lock().truncate_after(last_kept.unwrap_or(0));
        self.changes.fetch_add(1, Ordering::AcqRel);
    }

    /// Removes every entry up to this index, because the ledger has applied them.
    pub(crate) fn applied(&self, index: u64) {
        let mut entries = self.entries.lock();
        while entries.first_key_value().is_some_and(|(first, _)| *first <= index) {
            entries.pop_first();
        }
    }

    /// Must be called before a snapshot up to this index is installed.
    pub(crate) fn expect_snapshot(&self, index: u64) {
        self.arrivals.lock().replace_through(index);
    }

    /// Notes that the present entries have arrived, and returns the arrival of the applied one. The
    /// caller must hold the ledger's view.
    pub(crate) fn arrival(&self, applied: u64, now: impl FnOnce() -> BootTime) -> Option<BootTime> {
        let (entries, mut arrivals) = (self.entries.lock(), self.arrivals.lock());
        if let Some((last, _)) = entries.last_key_value() {
            // The clock is read under the lock, so that no entry is dated before its arrival.
            arrivals.note(*last, now());
        }
        arrivals.of_applied(applied)
    }

    /// Counts how often entries were added or truncated.
    pub(crate) fn changes(&self) -> u64 {
        self.changes.load(Ordering::Acquire)
    }

    /// Restricts an isolated member by the entries that are not applied yet.
    ///
    /// # Errors
    /// If this program is too old for an entry.
    pub(crate) fn narrow(
        &self,
        narrowing: &mut Narrowing,
        applied_index: u64,
    ) -> Result<(), StorageError> {
        self.for_each_batch(applied_index, |_, batch| {
            narrowing.by_log(batch.proposals.iter().flat_map(|proposal| &proposal.commands));
        })
    }

    /// Returns the leases in the entries that are not applied yet.
    ///
    /// # Errors
    /// If this program is too old for an entry.
    pub(crate) fn leases(
        &self,
        applied: &impl LedgerView,
    ) -> Result<UnappliedLeases, StorageError> {
        let mut leases = UnappliedLeases::default();
        self.for_each_batch(applied.globals().applied_index, |index, batch| {
            leases.add(applied, index, batch);
        })?;
        Ok(leases)
    }

    fn for_each_batch(
        &self,
        after: u64,
        mut visit: impl FnMut(u64, &Batch),
    ) -> Result<(), StorageError> {
        for (index, entry) in self.entries.lock().range(after + 1..) {
            if let TailEntry::Batch { bytes, .. } = entry
                && let Some(batch) = CommittedBatch::decode(bytes).in_any_version()?
            {
                visit(*index, &batch);
            }
        }
        Ok(())
    }

    /// Returns the curbs of all entries. This decodes new entries, so the driver calls it only while
    /// this member does not serve with a quorum.
    pub(crate) fn curbs(&self) -> Curbs {
        let mut all = Curbs::default();
        for entry in self.entries.lock().values() {
            if let TailEntry::Batch { bytes, curbs, .. } = entry {
                let curbs = curbs.get_or_init(|| curbs_in(bytes));
                all.losses.extend(&curbs.losses);
                all.terms.extend(&curbs.terms);
            }
        }
        all
    }

    /// False if no entry ends the lease of this address. True also if the entries are too long to
    /// search.
    pub(crate) fn may_end(&self, address: LeaseKey) -> bool {
        let mut searched = 0;
        self.entries.lock().values().any(|entry| {
            let TailEntry::Batch { bytes, ends, .. } = entry else { return false };
            searched += bytes.len();
            let has_address = |ends: &Vec<LeaseKey>| ends.contains(&address);
            searched > SEARCHED_BYTES_MAX
                || ends.get_or_init(|| ends_in(bytes)).as_ref().is_none_or(has_address)
        })
    }

    /// Returns the voter sets of every membership after this index.
    pub(crate) fn voter_sets_after(&self, index: u64) -> Vec<BTreeSet<MemberId>> {
        let entries = self.entries.lock();
        let sets = entries.range(index + 1..).filter_map(|(_, entry)| match entry {
            TailEntry::Voters(sets) => Some(sets),
            _ => None,
        });
        sets.flatten().cloned().collect()
    }
}

impl TailEntry {
    fn from_payload(payload: &Payload) -> TailEntry {
        match payload {
            Payload::Blank => TailEntry::Blank,
            Payload::Normal(batch) => TailEntry::Batch {
                bytes: batch.0.clone(),
                curbs: OnceCell::new(),
                ends: OnceCell::new(),
            },
            Payload::Membership(membership) => TailEntry::Voters(voter_sets(membership)),
        }
    }
}

/// Returns the curbs of a batch. A batch that cannot be decoded has none.
fn curbs_in(batch: &[u8]) -> Curbs {
    #[cfg(test)]
    tests::DECODED.set(tests::DECODED.get() + 1);
    let mut curbs = Curbs::default();
    let Ok(batch) = encoding::decode_batch(batch) else { return curbs };
    for command in batch.proposals.iter().flat_map(|proposal| &proposal.commands) {
        match command {
            Command::ContactLost { member } | Command::Remove { member } => {
                curbs.losses.insert(*member);
            }
            Command::Configure { settings, .. } => curbs.terms.push(AuthorityTerms::of(settings)),
            _ => {}
        }
    }
    curbs
}

fn ends_in(batch: &[u8]) -> Option<Vec<LeaseKey>> {
    let batch = encoding::decode_batch(batch).ok()?;
    let commands = batch.proposals.iter().flat_map(|proposal| &proposal.commands);
    Some(commands.filter_map(Command::ended_address).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::types::EncodedBatch;
    use replication_ledger::{LogTime, Proposal, Session, Version};
    use std::cell::Cell;

    thread_local! {
        /// How many batches were searched for losses.
        pub(super) static DECODED: Cell<u64> = const { Cell::new(0) };
    }

    #[test]
    fn a_member_that_catches_up_decodes_each_entry_once() {
        let tail = LogTail::default();
        for index in 1..=100 {
            let member = MemberId(index);
            let commands = vec![Command::ContactLost { member }];
            let proposal = Proposal { member, session: Session(1), sequence: index, commands };
            let batch = Batch { log_time: LogTime::default(), proposals: vec![proposal] };
            let bytes = encoding::encode_batch(Version::FIRST, &batch).expect("encodes").into();
            let entry = TailEntry::from_payload(&Payload::Normal(EncodedBatch(bytes)));
            tail.entries.lock().insert(index, entry);
            assert_eq!(tail.curbs().losses, (1..=index).map(MemberId).collect());
        }
        assert_eq!(DECODED.get(), 100);
    }
}
