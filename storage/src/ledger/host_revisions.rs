//! The history of hosts, on disk.
//!
//! An operator wants to see who changed a host, and to take the change back. A site may make
//! millions of changes in a year, and they must not fill the disk. So each change has a record with
//! its origin and the host as it was before. The records are in *volumes*, which are deleted as a
//! whole.
//!
//! A volume ends after a month, or when it has [`VOLUME_LEN_MAX`] bytes. It is deleted when all its
//! changes are older than a year, or when there are more than [`VOLUMES_LEN_MAX`]. Time is that of
//! the log, so a wrong clock deletes nothing.
//!
//! Keys are `volume u32, name, log index u64` (big-endian), with the length before the name. The
//! key of a volume alone has its beginning and its size. All records are part of each image and of
//! each snapshot.

use crate::format::encoding;
use crate::format::schema::ledger as schema;
use crate::ledger::image::{DATABASE, column_family};
use crate::{LedgerStore, StorageError};
use replication_ledger::{HostRevision, Timestamp, Version};
use rocksdb::{DB, Direction, IteratorMode, WriteBatch};
use std::sync::Arc;

/// A volume with this many bytes, before they are compressed, gets no more records.
const VOLUME_LEN_MAX: u64 = 32 << 20;
/// A volume gets records for one month.
const VOLUME_SECONDS_MAX: u32 = 30 * 24 * 3600;
/// The most volumes. Together they have 1 GB.
const VOLUMES_LEN_MAX: usize = 32;
/// Changes are kept for one year.
const AGE_MAX_SECONDS: u32 = 366 * 24 * 3600;

/// Changes of hosts that are deleted together.
#[derive(Clone, Copy, Debug)]
struct Volume {
    number: u32,
    begin: Timestamp,
    len: u64,
}

impl Volume {
    /// True if the volume may get more records.
    fn is_open(&self, now: Timestamp) -> bool {
        self.len < VOLUME_LEN_MAX && now < self.begin.plus_seconds(VOLUME_SECONDS_MAX)
    }
}

/// Returns how many of these volumes must be deleted, the oldest first.
fn obsolete_len(volumes: &[Volume], now: Timestamp) -> usize {
    let is_old = |next: &&Volume| next.begin.plus_seconds(AGE_MAX_SECONDS) <= now;
    let old_len = volumes.iter().skip(1).take_while(is_old).count();
    old_len.max(volumes.len().saturating_sub(VOLUMES_LEN_MAX))
}

fn key(volume: u32, name: &str, index: u64) -> Vec<u8> {
    let name = schema::index_prefix(name.as_bytes());
    [&volume.to_be_bytes()[..], &name, &index.to_be_bytes()].concat()
}

fn unreadable(source: rocksdb::Error) -> StorageError {
    StorageError::read(DATABASE, "a host reservation change", source)
}

/// Returns all volumes, the oldest first.
fn volumes(db: &DB) -> Result<Vec<Volume>, StorageError> {
    const DAMAGED: StorageError = StorageError::Corrupt { what: "the host reservation history" };
    let family = column_family(db, schema::HOST_REVISIONS)?;
    let number_at = |end: IteratorMode<'_>| -> Result<Option<u32>, StorageError> {
        let record = db.iterator_cf(family, end).next().transpose().map_err(unreadable)?;
        let number = |key: &[u8]| key.first_chunk().map(|number| u32::from_be_bytes(*number));
        record.map(|(key, _)| number(&key).ok_or(DAMAGED)).transpose()
    };
    let Some(first) = number_at(IteratorMode::Start)? else { return Ok(Vec::new()) };
    let last = number_at(IteratorMode::End)?.unwrap_or(first);
    let volume = |number: u32| -> Result<Volume, StorageError> {
        let value = db.get_cf(family, number.to_be_bytes()).map_err(unreadable)?.ok_or(DAMAGED)?;
        let (begin, len) = encoding::decode(&value, "the host reservation history")?;
        Ok(Volume { number, begin, len })
    };
    (first..=last).map(volume).collect()
}

/// Adds changes, which must be in the order of the log, and deletes old ones. `now` is the log's
/// time.
pub(crate) fn write_host_revisions<'a>(
    version: Version,
    db: &DB,
    batch: &mut WriteBatch,
    now: Timestamp,
    revisions: impl Iterator<Item = &'a HostRevision>,
) -> Result<(), StorageError> {
    let mut revisions = revisions.peekable();
    if revisions.peek().is_none() {
        return Ok(());
    }
    let family = column_family(db, schema::HOST_REVISIONS)?;
    let mut volumes = volumes(db)?;
    let unchanged_len = volumes.len().saturating_sub(1);
    for revision in revisions {
        if !volumes.last().is_some_and(|volume| volume.is_open(now)) {
            let number = volumes.last().map_or(0, |volume| volume.number + 1);
            volumes.push(Volume { number, begin: now, len: 0 });
        }
        let Some(volume) = volumes.last_mut() else { continue };
        let key = key(volume.number, &revision.name, revision.index);
        let value =
            encoding::encode_host_change(version, &revision.change, revision.before.as_deref());
        volume.len += (key.len() + value.len()) as u64;
        batch.put_cf(family, key, value);
    }
    for Volume { number, begin, len } in &volumes[unchanged_len..] {
        batch.put_cf(family, number.to_be_bytes(), encoding::encode(&(begin, len)));
    }
    if let (Some(first), Some(kept)) = (volumes.first(), volumes.get(obsolete_len(&volumes, now)))
        && first.number < kept.number
    {
        batch.delete_range_cf(family, first.number.to_be_bytes(), kept.number.to_be_bytes());
    }
    Ok(())
}

/// Returns the changes of a host in one volume, from this log index on.
fn revisions_in<'d>(
    db: &'d DB,
    volume: Volume,
    name: &'d str,
    from: u64,
    direction: Direction,
) -> Result<impl Iterator<Item = Result<HostRevision, StorageError>> + 'd, StorageError> {
    let first = key(volume.number, name, from);
    let records = db.iterator_cf(
        column_family(db, schema::HOST_REVISIONS)?,
        IteratorMode::From(&first, direction),
    );
    let prefix = first[..first.len() - size_of::<u64>()].to_vec();
    Ok(records.map_while(move |record| {
        let (key, value) = match record {
            Ok(record) => record,
            Err(source) => return Some(Err(unreadable(source))),
        };
        let index = u64::from_be_bytes(key.strip_prefix(&prefix[..])?.try_into().ok()?);
        Some(encoding::decode_host_change(&value).map(|(change, before)| {
            let (change, before) = (Arc::new(change), before.map(Arc::new));
            HostRevision { name: name.into(), index, change, before }
        }))
    }))
}

impl LedgerStore {
    /// Returns the changes of the host with this name up to the log index `through`, the newest
    /// first, at most `limit`.
    ///
    /// # Errors
    /// [`StorageError::Write`] or [`StorageError::Read`].
    pub fn host_revisions(
        &self,
        name: &str,
        through: u64,
        limit: usize,
    ) -> Result<Vec<HostRevision>, StorageError> {
        self.with_image(|db| {
            let mut found = Vec::new();
            for volume in volumes(db)?.into_iter().rev() {
                let revisions = revisions_in(db, volume, name, through, Direction::Reverse)?;
                for revision in revisions.take(limit - found.len()) {
                    found.push(revision?);
                }
            }
            Ok(found)
        })
    }

    /// Returns the first change of the host with this name after a log index. It has the host as it
    /// was at that index.
    ///
    /// # Errors
    /// [`StorageError::Write`] or [`StorageError::Read`].
    pub fn host_revision_after(
        &self,
        name: &str,
        index: u64,
    ) -> Result<Option<HostRevision>, StorageError> {
        let Some(from) = index.checked_add(1) else { return Ok(None) };
        self.with_image(|db| {
            for volume in volumes(db)? {
                let mut revisions = revisions_in(db, volume, name, from, Direction::Forward)?;
                if let Some(revision) = revisions.next() {
                    return revision.map(Some);
                }
            }
            Ok(None)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CommittedEntry, EntryContent};
    use replication_ledger::{
        Batch, Command, ConfigChange, HardwareAddress, Host, HostChange, LogTime, MemberId,
        Proposal, ReplacedHost, ReservationKey, Session, Version,
    };

    /// An entry that gives the host `modem` this note at this log time, in seconds.
    fn entry(index: u64, at: u64, note: &str) -> CommittedEntry {
        let key = ReservationKey::Hardware(HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]));
        let host = Host { note: note.into(), ..Host::new("modem", [key]) };
        let (name, host) = ("modem".into(), Some(Box::new(host)));
        let hosts = vec![HostChange { name, replaces: ReplacedHost::Any, host }];
        let caller = format!("caller {index}");
        let change = Box::new(ConfigChange { caller, ..ConfigChange::default() });
        let commands = vec![Command::ChangeHosts { change, hosts }];
        let proposal = Proposal { member: MemberId(1), session: Session(0), sequence: 1, commands };
        let log_time = LogTime::of(Timestamp::from_seconds(at));
        let batch = Batch { log_time, proposals: vec![proposal] };
        let content = EntryContent::Batch(
            encoding::encode_batch(Version::FIRST, &batch).expect("encodes").into(),
        );
        CommittedEntry { index, position: vec![1], content }
    }

    fn indexes(store: &LedgerStore, through: u64, limit: usize) -> Vec<u64> {
        let found = store.host_revisions("modem", through, limit).expect("readable");
        found.into_iter().map(|revision| revision.index).collect()
    }

    #[test]
    fn changes_are_kept_through_restarts_and_snapshots() {
        let directories = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
        let [directory, other] = directories.each_ref().map(tempfile::TempDir::path);
        let store = LedgerStore::open(directory).expect("opens");
        store.apply_all(vec![entry(1, 9, "a"), entry(2, 9, "b")]).expect("applied");
        store.flush().expect("written");
        drop(store);
        let store = LedgerStore::open(directory).expect("opens");
        // The second one is in another volume.
        let later = 9 + u64::from(VOLUME_SECONDS_MAX);
        store.apply_all(vec![entry(3, 9, "b"), entry(4, later, "c")]).expect("applied");
        let file = directory.join("snapshot");
        store.build_snapshot(&file).expect("written");
        let other = LedgerStore::open(other).expect("opens");
        other.restore_snapshot(&file).expect("restored");
        for store in [store, other] {
            assert_eq!(indexes(&store, u64::MAX, 9), [4, 2, 1]);
            assert_eq!(indexes(&store, 3, 1), [2]);
            assert_eq!(store.host_revisions("mode", u64::MAX, 9).expect("readable"), []);
            let after = |index| store.host_revision_after("modem", index).expect("readable");
            let second = after(1).expect("kept");
            assert_eq!((second.index, &*second.change.caller), (2, "caller 2"));
            assert_eq!(second.before.map(|host| host.note.clone()), Some("a".into()));
            assert_eq!(after(2).map(|revision| revision.index), Some(4));
            assert_eq!(after(4), None);
        }
    }

    #[test]
    fn changes_older_than_a_year_are_deleted() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let store = LedgerStore::open(directory.path()).expect("opens");
        let year = u64::from(AGE_MAX_SECONDS);
        let check = |index: u64, at: u64, expected: &[u64]| {
            store.apply_all(vec![entry(index, at, &index.to_string())]).expect("applied");
            assert_eq!(indexes(&store, u64::MAX, 9), expected);
        };
        check(1, 0, &[1]);
        check(2, year / 2, &[2, 1]);
        // The first volume had room until the second one began.
        check(3, year, &[3, 2, 1]);
        check(4, year + year / 2, &[4, 3, 2]);
    }

    #[test]
    fn all_volumes_together_have_a_limit() {
        let volume = |number| Volume { number, begin: Timestamp(0), len: VOLUME_LEN_MAX };
        let volumes: Vec<Volume> = (0..VOLUMES_LEN_MAX as u32 + 2).map(volume).collect();
        assert_eq!(obsolete_len(&volumes, Timestamp(0)), 2);
        assert_eq!(obsolete_len(&volumes[2..], Timestamp(0)), 0);
        assert!(!volumes[0].is_open(Timestamp(0)));
        let other = Volume { len: VOLUME_LEN_MAX - 1, ..volumes[0] };
        assert!(other.is_open(Timestamp(0)));
        assert!(!other.is_open(Timestamp(0).plus_seconds(VOLUME_SECONDS_MAX)));
    }
}
