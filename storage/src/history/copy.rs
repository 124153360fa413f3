//! Copies the history of another member to one that got a snapshot, or into a backup.
//!
//! Snapshots leave the history out: it may be a hundred times as large, and a member that was away
//! for a minute has it already.

use crate::StorageError;
use crate::history::{COMPLETE_SINCE, DATABASE, History, MARKS};
use replication_ledger::Timestamp;
use rocksdb::{Direction, IteratorMode, WriteBatch};

/// Key that is there while another member may have holdings that are missing here.
const INCOMPLETE: [u8; 3] = [0xff, 0xff, 2];

/// A record as it is on disk: its key and its value.
pub type HistoryRecord = (Vec<u8>, Vec<u8>);

impl History {
    /// True if another member may have holdings that are missing here.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn is_incomplete(&self) -> Result<bool, StorageError> {
        let mark = self.db.get(INCOMPLETE);
        Ok(mark.map_err(unreadable)?.is_some())
    }

    pub(crate) fn set_incomplete(&self) -> Result<(), StorageError> {
        self.db.put(INCOMPLETE, []).map_err(unwritten)
    }

    /// Returns the records after this key, until they have so many octets.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn records_after(
        &self,
        key: &[u8],
        len_max: usize,
    ) -> Result<Vec<HistoryRecord>, StorageError> {
        let (mut records, mut len) = (Vec::new(), 0);
        for entry in self.db.iterator(IteratorMode::From(key, Direction::Forward)) {
            let (next, value) = entry.map_err(unreadable)?;
            if next[..] >= MARKS[..] || len >= len_max {
                break;
            }
            if next[..] != *key {
                len += next.len() + value.len();
                records.push((next.into_vec(), value.into_vec()));
            }
        }
        Ok(records)
    }

    /// All records, for a backup. The last one says since when they are complete.
    pub(crate) fn records(&self) -> impl Iterator<Item = Result<HistoryRecord, StorageError>> + '_ {
        self.db.iterator(IteratorMode::Start).map_while(|entry| match entry {
            Ok((key, _)) if key[..] > COMPLETE_SINCE[..] => None,
            Ok((key, value)) => Some(Ok((key.into_vec(), value.into_vec()))),
            Err(source) => Some(Err(unreadable(source))),
        })
    }

    /// Adds records of another member.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn add_records(&self, records: Vec<HistoryRecord>) -> Result<(), StorageError> {
        let mut batch = WriteBatch::default();
        for (key, value) in records.into_iter().filter(|(key, _)| key[..] < MARKS[..]) {
            batch.put(key, value);
        }
        self.db.write(batch).map_err(unwritten)
    }

    /// Records that everything was copied from a member whose history is complete since this
    /// moment.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn completed(&self, since: Timestamp) -> Result<(), StorageError> {
        let known = self.complete_since()?.unwrap_or(Timestamp::NEVER);
        self.set_complete_since(since.min(known))?;
        self.db.delete(INCOMPLETE).map_err(unwritten)
    }
}

/// Returns the moment since which the history of a backup is complete, if this record has it.
pub(crate) fn complete_since_of((key, value): &HistoryRecord) -> Option<Timestamp> {
    let octets = value[..].try_into().ok().filter(|_| key[..] == COMPLETE_SINCE[..])?;
    Some(Timestamp(u64::from_be_bytes(octets)))
}

fn unreadable(source: rocksdb::Error) -> StorageError {
    StorageError::read(DATABASE, "a record", source)
}

fn unwritten(source: rocksdb::Error) -> StorageError {
    StorageError::write(DATABASE, "copied records", source)
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::view::contract;
    use replication_ledger::{Event, EventId, Holding, LeaseEnd, LeaseKey, WallClock};

    use crate::HistoryKey;
    use replication_ledger::Version;

    #[test]
    fn a_member_gets_what_another_one_has() {
        let folders = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
        let [old, new] = folders
            .each_ref()
            .map(|folder| History::open(folder.path(), Timestamp(7)).expect("opens"));
        let ended = |number: u32| {
            let mut binding = contract::sample();
            binding.address = LeaseKey::global(number.into());
            let end = Timestamp::from_seconds(u64::from(number) * 10_000);
            let holding = Holding::of(&binding, end, &WallClock::default());
            let id = EventId { index: number.into(), ..EventId::default() };
            (id, Event::LeaseEnded(holding, LeaseEnd::Expired))
        };
        let events: Vec<(EventId, Event)> = (1..100).map(ended).collect();
        old.add(Version::FIRST, &events, &[]).expect("writes");
        new.begin_at(Timestamp(9_000_000), EventId::default()).expect("writes");
        assert!(new.is_incomplete().expect("reads"));
        let (mut last, mut pages) = (Vec::new(), 0);
        loop {
            let records = old.records_after(&last, 1000).expect("reads");
            let Some((key, _)) = records.last() else { break };
            last = key.clone();
            pages += 1;
            new.add_records(records).expect("writes");
        }
        assert!(pages > 2);
        let since = old.complete_since().expect("reads").expect("it was set");
        new.completed(since).expect("writes");
        assert!(!new.is_incomplete().expect("reads"));
        assert_eq!(new.complete_since().expect("reads"), Some(Timestamp(7)));
        for number in 1..100u32 {
            let key = HistoryKey::Address(LeaseKey::global(number.into()));
            let [found, known] =
                [&new, &old].map(|h| h.find(&key, Timestamp(0), 9).expect("reads"));
            assert_eq!((found.len(), &found), (1, &known));
        }
    }
}
