//! The disk of a member. Writes become durable in order, when the disk finishes them. It may hang,
//! refuse writes, or be set back to an older copy.

use replication_ledger::{JournalRecord, KeyRange, Session};
use replication_member::{ReplacedReason, StoredAuthority, StoredClock, StoredKnowledge};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The contents of a disk besides the log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Contents {
    pub(crate) session: Session,
    pub(crate) clocks: Option<(Option<StoredAuthority>, StoredClock)>,
    pub(crate) knowledge: Arc<StoredKnowledge>,
    pub(crate) replaced: Option<ReplacedReason>,
    pub(crate) marks: Vec<KeyRange>,
    pub(crate) journal: BTreeMap<u64, JournalRecord>,
    /// The newest number that a journal record ever had, deleted ones included.
    pub(crate) journal_last: u64,
}

/// A write that waits for the disk.
#[derive(Clone, Debug)]
pub(crate) enum Write {
    Session(Session),
    Clocks(Option<StoredAuthority>, StoredClock, Arc<StoredKnowledge>),
    Replaced(ReplacedReason),
    NoMarks,
    Journal {
        record: Box<JournalRecord>,
        replaces: Option<u64>,
    },
    ForgetJournal(u64),
    /// Log entries up to this index.
    Log(usize),
}

/// A disk.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disk {
    pub(crate) durable: Contents,
    /// Waiting writes, with the time at which each was queued.
    pub(crate) pending: VecDeque<(i64, Write)>,
    /// The commit index is stored with each write. These are the time of each change that is not
    /// stored yet, with the new index.
    commits: VecDeque<(i64, usize)>,
    /// The commit index that is durable.
    pub(crate) stored_commit: usize,
    /// The disk finishes no write before this time.
    pub(crate) hangs_until: i64,
    /// True if the disk refuses writes.
    pub(crate) is_full: bool,
    /// True if the disk has refused a write since the process started.
    pub(crate) has_failed: bool,
}

impl Disk {
    pub(crate) fn write(&mut self, write: Write, now: i64) {
        if self.is_full {
            self.has_failed = true;
        } else {
            self.pending.push_back((now, write));
        }
    }

    /// Finishes the next write and returns it. Returns `None` if no write waits, or if the disk
    /// hangs or refuses writes.
    pub(crate) fn finish_next(&mut self, now: i64) -> Option<Write> {
        if self.is_full || now < self.hangs_until {
            return None;
        }
        let (queued_at, write) = self.pending.pop_front()?;
        while let Some((_, commit)) = self.commits.pop_front_if(|(at, _)| *at <= queued_at) {
            self.stored_commit = self.stored_commit.max(commit);
        }
        self.durable.change(write.clone());
        Some(write)
    }

    /// Stores a commit index together with the next write.
    pub(crate) fn note_commit(&mut self, commit: usize, now: i64) {
        self.commits.push_back((now, commit));
    }

    /// Sets the commit index at a start.
    pub(crate) fn reset_commit(&mut self, commit: usize) {
        self.commits.clear();
        self.stored_commit = commit;
    }

    /// Returns for how long the oldest write has been waiting, in milliseconds.
    pub(crate) fn oldest_write_millis(&self, now: i64) -> i64 {
        self.pending.front().map_or(0, |(since, _)| now - since)
    }
}

impl Contents {
    pub(crate) fn change(&mut self, write: Write) {
        match write {
            Write::Session(session) => self.session = session,
            Write::Clocks(authority, clock, knowledge) => {
                (self.clocks, self.knowledge) = (Some((authority, clock)), knowledge);
            }
            Write::Replaced(reason) => self.replaced = Some(reason),
            Write::NoMarks => self.marks.clear(),
            Write::Journal { record, replaces } => {
                if let Some(replaced) = replaces {
                    self.journal.remove(&replaced);
                }
                self.journal_last = record.sequence;
                self.journal.insert(record.sequence, *record);
            }
            Write::ForgetJournal(through) => {
                self.journal.retain(|number, _| *number > through);
                self.journal_last = self.journal_last.max(through);
            }
            Write::Log(_) => {}
        }
    }
}
