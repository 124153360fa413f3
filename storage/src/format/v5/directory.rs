//! Reads a data directory of format 5. RocksDB opens it read-only, and recovers only in memory.

use super::MigrationError;
use super::bytes::backup::Record;
use super::bytes::decode;
use super::bytes::raft::{self, Entry, Lineage, LogId};
use super::bytes::records::{Head, JournalRecord};
use super::choice::Stopped;
use super::replay::Ledger;
use crate::format::rocksdb_log;
use replication_ledger::MemberId;
use rocksdb::{ColumnFamily, DB, IteratorMode, Options};
use std::fs::{self, File, TryLockError};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The column families of the log's database.
const ENTRIES: &str = "entries";
const JOURNAL: &str = "journal";
const MARKS: &str = "marks";
/// The column families of the ledger's database.
const BINDINGS: &str = "bindings";
const IDENTIFIERS: &str = "identifiers";
const NAMES: &str = "names";
const META: &str = "meta";
/// An index of the ledger's database that no later format has.
const BY_HARDWARE: &str = "by-hardware";

type Result<T> = std::result::Result<T, MigrationError>;

/// True if this is a data directory of format 5. The check is quick and writes nothing.
pub fn is_data_directory(path: &Path) -> bool {
    let names = ledger_path(path).ok().and_then(|path| DB::list_cf(&Options::default(), path).ok());
    names.is_some_and(|names| names.iter().any(|name| name == BY_HARDWARE))
}

/// Locks a data directory, so that its member cannot start. `None` for a copy without a lock file.
pub(super) fn lock(directory: &Path) -> Result<Option<File>> {
    let path = directory.join("lock");
    let file = match File::open(&path) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(None);
        }
        file => file.map_err(|error| MigrationError::unreadable(&path, error))?,
    };
    match file.try_lock_shared() {
        Ok(()) => Ok(Some(file)),
        Err(TryLockError::WouldBlock) => Err(MigrationError::Running { path: directory.into() }),
        Err(TryLockError::Error(error)) => Err(MigrationError::unreadable(&path, error)),
    }
}

/// The open databases of one member.
pub(super) struct Directory {
    pub(super) member: Stopped,
    log: Database,
    image: Database,
    /// The last purged entry. Older ones are void, but may still be in the database.
    purged: Option<LogId>,
}

impl Directory {
    pub(super) fn open(path: &Path) -> Result<Directory> {
        fs::metadata(path).map_err(|error| MigrationError::unreadable(path, error))?;
        if !path.join("identity").exists() {
            return Err(MigrationError::NoDirectory { path: path.to_owned() });
        }
        let log = Database::open(path.join("log"), &[ENTRIES, JOURNAL, MARKS])?;
        let format = log.need(MARKS, b"format", "its format", |bytes| Some(bytes.to_vec()))?;
        if format != 5_u32.to_be_bytes() {
            return Err(MigrationError::OtherFormat { path: path.to_owned() });
        }
        let lineage = log.get(MARKS, b"mark/lineage", "its cluster", Lineage::decode)?;
        let purged = |bytes: &[u8]| LogId::decode(bytes.get(8..)?);
        let mut directory = Directory {
            member: Stopped {
                path: path.to_owned(),
                lineage: lineage.ok_or(MigrationError::NoCluster { path: path.to_owned() })?,
                member: MemberId(log.need(MARKS, b"mark/member", "its member", raft::number)?),
                is_replaced: log.get(MARKS, b"mark/superseded", "a mark", |_| Some(()))?.is_some(),
                end: None,
            },
            purged: log.get(MARKS, b"purged", "the Raft log's compaction marker", purged)?,
            image: Database::open(ledger_path(path)?, &[BINDINGS, IDENTIFIERS, NAMES, META])?,
            log,
        };
        directory.member.end = directory.end()?;
        Ok(directory)
    }

    fn end(&self) -> Result<Option<LogId>> {
        let position = |bytes: &[u8]| match decode::<Head>(bytes)?.position {
            Some(position) => LogId::decode(&position).map(Some),
            None => Some(None),
        };
        let applied = self.image.get(META, b"head", "the Raft log position", position)?.flatten();
        let id_at = |index: Option<u64>| match index.filter(|index| !self.is_purged(*index)) {
            Some(index) => self.entry(index).map(|entry| entry.map(|entry| entry.id)),
            None => Ok(None),
        };
        // A crash may have left a snapshot installed, and the entries that it replaces in the log.
        let is_stale = id_at(applied.map(|id| id.index))?.is_some_and(|id| Some(id) != applied);
        let last = id_at(self.log.last_number(ENTRIES)?)?.filter(|_| !is_stale);
        Ok(applied.max(self.purged).max(last))
    }

    fn is_purged(&self, index: u64) -> bool {
        self.purged.is_some_and(|purged| index <= purged.index)
    }

    pub(super) fn entry(&self, index: u64) -> Result<Option<Entry>> {
        if self.is_purged(index) {
            return Ok(None);
        }
        let what = format!("log entry {index}");
        self.log.get(ENTRIES, &index.to_be_bytes(), &what, |bytes| Entry::decode(index, bytes))
    }

    /// Returns the ledger after the whole log.
    pub(super) fn ledger(&self) -> Result<Ledger> {
        let image = &self.image;
        let ledger = Ledger::new(
            image.get(META, b"head", "the Raft log position", decode)?.unwrap_or_default(),
            image.get(META, b"globals", "its members", decode)?,
            image.get(META, b"settings", "its configuration", decode)?,
        );
        let mut ledger = ledger.ok_or_else(|| image.undecodable("the Raft log position"))?;
        image.load(BINDINGS, "a lease", |_, value| Record::binding(value), &mut ledger)?;
        image.load(NAMES, "a DNS name", |_, value| Record::names(value), &mut ledger)?;
        image.load(IDENTIFIERS, "an identifier", |key, _| Record::identifier(key), &mut ledger)?;
        let after = |id: Option<LogId>| id.map_or(0, |id| id.index + 1);
        for index in after(ledger.position)..after(self.member.end) {
            let missing = || self.log.lacks(&format!("log entry {index}"));
            ledger.apply(self.entry(index)?.ok_or_else(missing)?);
        }
        Ok(ledger)
    }

    /// Returns the records of the journal. The first ones may be merged already.
    pub(super) fn journal(&self) -> Result<Vec<JournalRecord>> {
        let mark = self.log.get(MARKS, b"journal", "the journal position", raft::two_numbers)?;
        let (deleted, last) = mark.unwrap_or_default();
        let last = last.max(self.log.last_number(JOURNAL)?.unwrap_or(0));
        let record = |number: u64| {
            let what = format!("journal record {number}");
            self.log.need(JOURNAL, &number.to_be_bytes(), &what, decode)
        };
        (deleted..last).map(|before| record(before + 1)).collect()
    }
}

fn ledger_path(directory: &Path) -> Result<PathBuf> {
    let path = directory.join("ledger-current");
    let generation: u64 = match fs::read_to_string(&path) {
        Ok(text) => text.trim().parse().map_err(|_| MigrationError::damaged(&path, "no number"))?,
        Err(error) if error.kind() == ErrorKind::NotFound => 1,
        Err(error) => return Err(MigrationError::unreadable(&path, error)),
    };
    Ok(directory.join(format!("ledger-{generation}")))
}

/// A database whose errors name its path.
struct Database {
    db: DB,
    path: PathBuf,
}

impl Database {
    fn open(path: PathBuf, families: &[&str]) -> Result<Database> {
        check_log_files(&path, families.contains(&JOURNAL))?;
        let mut options = Options::default();
        // The directory may have a later format, whose manifest tracks write-ahead logs. RocksDB
        // crashes if it opens that read-only without this option.
        options.set_track_and_verify_wals_in_manifest(true);
        match DB::open_cf_for_read_only(&options, &path, families, false) {
            Ok(db) => Ok(Database { db, path }),
            Err(error) => Err(MigrationError::unreadable(&path, error)),
        }
    }

    fn family(&self, name: &str) -> Result<&ColumnFamily> {
        self.db.cf_handle(name).ok_or_else(|| self.lacks(name))
    }

    fn get<T>(
        &self,
        family: &str,
        key: &[u8],
        what: &str,
        decode: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Result<Option<T>> {
        let value = self.db.get_pinned_cf(self.family(family)?, key);
        let value = value.map_err(|error| MigrationError::unreadable(&self.path, error))?;
        value.map(|bytes| decode(&bytes).ok_or_else(|| self.undecodable(what))).transpose()
    }

    /// Like [`Database::get`], for a value that must exist.
    fn need<T>(
        &self,
        family: &str,
        key: &[u8],
        what: &str,
        decode: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Result<T> {
        self.get(family, key, what, decode)?.ok_or_else(|| self.lacks(what))
    }

    fn last_number(&self, family: &str) -> Result<Option<u64>> {
        let last = self.db.iterator_cf(self.family(family)?, IteratorMode::End).next().transpose();
        let last = last.map_err(|error| MigrationError::unreadable(&self.path, error))?;
        last.map(|(key, _)| raft::number(&key).ok_or_else(|| self.undecodable("a key"))).transpose()
    }

    fn load(
        &self,
        family: &str,
        what: &str,
        decode: fn(&[u8], &[u8]) -> Option<Record>,
        ledger: &mut Ledger,
    ) -> Result<()> {
        for item in self.db.iterator_cf(self.family(family)?, IteratorMode::Start) {
            let (key, value) =
                item.map_err(|error| MigrationError::unreadable(&self.path, error))?;
            ledger.load(decode(&key, &value).ok_or_else(|| self.undecodable(what))?);
        }
        Ok(())
    }

    fn lacks(&self, what: &str) -> MigrationError {
        MigrationError::damaged(&self.path, format!("{what} is missing"))
    }

    fn undecodable(&self, what: &str) -> MigrationError {
        MigrationError::damaged(&self.path, format!("{what} cannot be decoded"))
    }
}

/// Checks the write-ahead logs and manifests of a database, whose damage RocksDB would ignore.
fn check_log_files(database: &Path, needs_write_ahead_log: bool) -> Result<()> {
    let unreadable = |error| MigrationError::unreadable(database, error);
    let mut has_write_ahead_log = false;
    for file in fs::read_dir(database).map_err(unreadable)? {
        let file = file.map_err(unreadable)?;
        let (name, path) = (file.file_name().to_string_lossy().into_owned(), file.path());
        let number = name.strip_suffix(".log").or_else(|| name.strip_prefix("MANIFEST-"));
        let Some(number) = number.and_then(|number| number.parse::<u64>().ok()) else { continue };
        has_write_ahead_log |= name.ends_with(".log");
        let bytes = fs::read(&path).map_err(|error| MigrationError::unreadable(&path, error))?;
        // A record has only the lower 32 bits of the number.
        if let Some(offset) = rocksdb_log::first_damage(&bytes, number as u32) {
            let reason = format!("the record at byte {offset} is incomplete or corrupt");
            return Err(MigrationError::damaged(&path, reason));
        }
    }
    if needs_write_ahead_log && !has_write_ahead_log {
        return Err(MigrationError::damaged(database, "the write-ahead log (*.log) is missing"));
    }
    Ok(())
}
