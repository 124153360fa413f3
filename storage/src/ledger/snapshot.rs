//! Snapshots: the whole ledger as a file.
//!
//! A member gets a snapshot when the log no longer has the entries that it lacks. The file is
//! written from one state of the database, while further entries are applied. To restore it, a new
//! database is filled beside the old one and then put in force.
//!
//! The file is a sequence of frames `length u32, crc32c u32, kind u8, payload` (big-endian). They
//! hold the header, the globals, the settings, and groups of bindings, identifiers, DNS names,
//! hosts, and revisions of the configuration and of hosts. The last frame has the number of all
//! records, so a truncated or damaged file is refused completely.

use crate::StorageError;
use crate::format::encoding;
use crate::format::schema::ledger as schema;
use crate::history::History;
use crate::history::archive::Archive;
use crate::history::copy::{HistoryRecord, complete_since_of};
use crate::ledger::image::{ImageHeader, Records, address_key, column_family};
use crate::ledger::journaled::Journaled;
use crate::ledger::store::LedgerStore;
use replication_ledger::{Binding, Globals, Host, NameEntry, Settings, Timestamp, Version};
use rocksdb::{DB, IngestExternalFileOptions, IteratorMode, SstFileWriter, WriteBatch};
use std::fs::File;
use std::io::{BufReader, BufWriter, Read, Write};
use std::mem::take;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

const HEADER: u8 = 1;
const GLOBALS: u8 = 2;
const BINDINGS: u8 = 3;
const END: u8 = 4;
const IDENTIFIERS: u8 = 5;
const SETTINGS: u8 = 6;
// Kind 7 is `ORIGIN`, the first frame of a backup.
const NAMES: u8 = 8;
const HOSTS: u8 = 9;
const REVISIONS: u8 = 10;
const HOST_REVISIONS: u8 = 11;
/// Only in backups.
const HISTORY: u8 = 12;
/// The kinds of frames with records, each with the version that introduced it.
pub(crate) const GROUPS: [(u8, Version); 7] = [
    (BINDINGS, Version(6)),
    (IDENTIFIERS, Version(6)),
    (NAMES, Version(6)),
    (HOSTS, Version(6)),
    (REVISIONS, Version(6)),
    (HOST_REVISIONS, Version(6)),
    (HISTORY, Version(6)),
];
/// Records of the history that are written at once.
const HOLDINGS_LEN: usize = 10_000;
/// File in the directory of the database with all bindings of a snapshot, until the database has
/// it.
const BINDINGS_FILE: &str = "bindings-of-snapshot";
/// Approximate size of a frame with records, in bytes.
const FRAME_LEN: usize = 64 << 10;
/// Largest size of a frame, in bytes. The settings need the most, with hundreds of thousands of
/// reservations.
const FRAME_LEN_MAX: usize = 256 << 20;

/// Log position and membership of a snapshot file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotSummary {
    /// Log index of its state.
    pub index: u64,
    /// The [`position`](crate::CommittedEntry::position) of the entry at that index.
    pub position: Option<Vec<u8>>,
    /// Encoded membership in force at that index.
    pub membership: Option<Vec<u8>>,
}

impl LedgerStore {
    /// Writes the present state to the file `path` and syncs it. Only the caller waits; entries are
    /// applied meanwhile.
    ///
    /// # Errors
    /// [`StorageError::Read`] or [`StorageError::Write`].
    pub fn build_snapshot(&self, path: &Path) -> Result<SnapshotSummary, StorageError> {
        let file = File::create(path);
        let file = file.map_err(|e| StorageError::write("ledger", "snapshot file", e))?;
        self.note_damage(self.write_snapshot(file, &Journaled::default(), None))
    }

    /// Like [`LedgerStore::build_snapshot`], but writes after the present contents of `file`, and
    /// also a journal and a history.
    pub(crate) fn write_snapshot(
        &self,
        file: File,
        journaled: &Journaled,
        history: Option<&History>,
    ) -> Result<SnapshotSummary, StorageError> {
        let db = self.with_image(|db| Ok(Arc::clone(db)))?;
        let snapshot = db.snapshot();
        let meta = column_family(&db, schema::META)?;
        let value = |key: &[u8]| {
            let value = snapshot.get_cf(meta, key);
            value.map_err(|e| StorageError::read("ledger", "the lease database header", e))
        };
        let header = value(schema::HEADER)?;
        let header = header.ok_or(StorageError::Corrupt { what: "the lease database header" })?;
        let header: ImageHeader = encoding::decode(&header, "the lease database header")?;
        let header = journaled.header(header);
        let globals = value(schema::GLOBALS)?;
        let globals = globals.unwrap_or_else(|| encoding::encode_globals(&Globals::default()));
        let settings = value(schema::SETTINGS)?;
        let settings = settings
            .unwrap_or_else(|| encoding::encode_settings(Version::FIRST, &Settings::default()));
        let all = |name| Ok(snapshot.iterator_cf(column_family(&db, name)?, IteratorMode::Start));
        let bindings = all(schema::BINDINGS)?
            .map(|record| record.map_err(|e| StorageError::read("ledger", "a lease", e)));
        let version = encoding::decode_globals(&globals)?.version;
        let bindings = journaled.over(bindings, (version, header.ledger_index));
        let identifiers = all(schema::IDENTIFIERS)?.map(|record| match record {
            Ok((key, _)) => Ok(key),
            Err(source) => Err(StorageError::read("ledger", "an identifier", source)),
        });
        let names = all(schema::NAMES)?.map(|record| match record {
            Ok((_, value)) => Ok(value),
            Err(source) => {
                Err(StorageError::read("ledger", "the DNS names for an address", source))
            }
        });
        let hosts = all(schema::HOSTS)?.map(|record| match record {
            Ok((_, value)) => Ok(value),
            Err(source) => Err(StorageError::read("ledger", "a host", source)),
        });
        let revisions = |name| -> Result<_, StorageError> {
            Ok(all(name)?.map(|record| match record {
                Ok((key, value)) => Ok(joined(&key, &value)),
                Err(source) => Err(StorageError::read("ledger", "a revision", source)),
            }))
        };
        let history = history.into_iter().flat_map(|history| history.records());
        // A backup of version 6 does not say since when its history is complete.
        let history = history.filter(|record| {
            version > Version::FIRST
                || !record.as_ref().is_ok_and(|it| complete_since_of(it).is_some())
        });
        let history = history.map(|record| record.map(|(key, value)| joined(&key, &value)));
        let groups: [Group<'_>; GROUPS.len()] = [
            (BINDINGS, Box::new(bindings)),
            (IDENTIFIERS, Box::new(identifiers)),
            (NAMES, Box::new(names)),
            (HOSTS, Box::new(hosts)),
            (REVISIONS, Box::new(revisions(schema::REVISIONS)?)),
            (HOST_REVISIONS, Box::new(revisions(schema::HOST_REVISIONS)?)),
            (HISTORY, Box::new(history)),
        ];
        write_file(file, &header, (&globals, &settings), groups)?;
        Ok(summary(&header))
    }

    /// Replaces the whole state by that of a snapshot file. The new state is durable when this
    /// returns.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] if the file is damaged; nothing has changed then. Another error if
    /// a read or write fails.
    pub fn restore_snapshot(&self, path: &Path) -> Result<SnapshotSummary, StorageError> {
        self.restore_from(SnapshotReader::open(path)?)
    }

    pub(crate) fn restore_from(
        &self,
        mut reader: SnapshotReader<impl Read>,
    ) -> Result<SnapshotSummary, StorageError> {
        let header = reader.header.clone();
        let globals = take(&mut reader.globals);
        let settings = take(&mut reader.settings);
        self.replace_database(&header, (&globals, &settings), &mut reader)?;
        Ok(summary(&header))
    }
}

/// Reads the log position and membership of a snapshot file.
///
/// # Errors
/// [`StorageError::Corrupt`] or a failed read.
pub fn snapshot_summary(path: &Path) -> Result<SnapshotSummary, StorageError> {
    SnapshotReader::open(path).map(|reader| summary(&reader.header))
}

fn summary(header: &ImageHeader) -> SnapshotSummary {
    SnapshotSummary {
        index: header.index,
        position: header.position.clone(),
        membership: header.membership.clone(),
    }
}

/// The kind of the frames of some records, and these records.
type Group<'a> = (u8, Box<dyn Iterator<Item = Result<Box<[u8]>, StorageError>> + 'a>);

fn write_file<'a>(
    file: File,
    header: &ImageHeader,
    (globals, settings): (&[u8], &[u8]),
    groups: impl IntoIterator<Item = Group<'a>>,
) -> Result<(), StorageError> {
    let failed = |source| StorageError::write("ledger", "snapshot file", source);
    let mut file = BufWriter::new(file);
    write_frame(&mut file, HEADER, &encoding::encode(header)).map_err(failed)?;
    write_frame(&mut file, GLOBALS, globals).map_err(failed)?;
    write_frame(&mut file, SETTINGS, settings).map_err(failed)?;
    let mut count = 0;
    for (kind, records) in groups {
        count += write_groups(&mut file, kind, records)?;
    }
    write_frame(&mut file, END, &count.to_be_bytes()).map_err(failed)?;
    let file = file.into_inner().map_err(|error| failed(error.into_error()))?;
    file.sync_all().map_err(failed)
}

/// Writes records in groups and returns their number.
fn write_groups(
    file: &mut impl Write,
    kind: u8,
    records: impl Iterator<Item = Result<Box<[u8]>, StorageError>>,
) -> Result<u64, StorageError> {
    let failed = |source| StorageError::write("ledger", "snapshot file", source);
    let (mut group, mut count) = (Vec::with_capacity(FRAME_LEN * 2), 0u64);
    for record in records {
        let record = record?;
        // The longest record is the text of a configuration, with at most some megabytes.
        group.extend_from_slice(&(record.len() as u32).to_be_bytes());
        group.extend_from_slice(&record);
        count += 1;
        if group.len() >= FRAME_LEN {
            write_frame(file, kind, &group).map_err(failed)?;
            group.clear();
        }
    }
    if !group.is_empty() {
        write_frame(file, kind, &group).map_err(failed)?;
    }
    Ok(count)
}

pub(crate) fn write_frame(file: &mut impl Write, kind: u8, payload: &[u8]) -> std::io::Result<()> {
    let checksum = crc32c::crc32c_append(crc32c::crc32c(&[kind]), payload);
    // `read_frame` refuses payloads above `FRAME_LEN_MAX`, so larger settings cannot be restored.
    let len = u32::try_from(payload.len()).map_err(std::io::Error::other)?;
    file.write_all(&len.to_be_bytes())?;
    file.write_all(&checksum.to_be_bytes())?;
    file.write_all(&[kind])?;
    file.write_all(payload)
}

const DAMAGED: StorageError = StorageError::Corrupt { what: "a snapshot file" };

/// Writes a key and its value as one record.
fn joined(key: &[u8], value: &[u8]) -> Box<[u8]> {
    // Keys are much shorter than 4 GiB.
    [&(key.len() as u32).to_be_bytes()[..], key, value].concat().into()
}

/// Separates the key and the value.
fn split(record: &[u8]) -> Result<HistoryRecord, StorageError> {
    let (len, record) = record.split_first_chunk().ok_or(DAMAGED)?;
    let (key, value) = record.split_at_checked(u32::from_be_bytes(*len) as usize).ok_or(DAMAGED)?;
    Ok((key.to_vec(), value.to_vec()))
}

/// A record of a snapshot file.
pub(crate) enum SnapshotRecord {
    Binding(Box<Binding>),
    /// A key of [`schema::IDENTIFIERS`].
    Identifier(Vec<u8>),
    Names(NameEntry),
    Host(Box<Host>),
    /// A record of this column family.
    Revision(&'static str, HistoryRecord),
    /// A record of the history.
    History(HistoryRecord),
}

/// Iterator over the records of a snapshot file. An item is an error if the file is damaged.
pub(crate) struct SnapshotReader<R = BufReader<File>> {
    file: R,
    header: ImageHeader,
    globals: Vec<u8>,
    settings: Vec<u8>,
    /// Version in force when the snapshot was written.
    version: Version,
    kind: u8,
    group: Vec<u8>,
    next: usize,
    /// The position of the last record in `group`.
    last: Range<usize>,
    count: u64,
    ended: bool,
    /// The moment since which the history of a backup is complete, once that was read.
    pub(crate) history_since: Option<Timestamp>,
}

impl SnapshotReader {
    fn open(path: &Path) -> Result<SnapshotReader, StorageError> {
        let file = File::open(path).map_err(|e| StorageError::read("ledger", "a snapshot", e))?;
        SnapshotReader::read(BufReader::new(file))
    }
}

impl<R: Read> SnapshotReader<R> {
    /// Reads the frames that come before the records.
    pub(crate) fn read(mut file: R) -> Result<SnapshotReader<R>, StorageError> {
        let (HEADER, header) = read_frame(&mut file)? else { return Err(DAMAGED) };
        let (GLOBALS, globals) = read_frame(&mut file)? else { return Err(DAMAGED) };
        let (SETTINGS, settings) = read_frame(&mut file)? else { return Err(DAMAGED) };
        let Globals { version, .. } = encoding::decode_globals(&globals)?;
        encoding::decode_settings(&settings)?;
        let header = encoding::decode(&header, "the snapshot header")?;
        Ok(SnapshotReader {
            file,
            header,
            globals,
            settings,
            version,
            kind: BINDINGS,
            group: Vec::new(),
            next: 0,
            last: 0..0,
            count: 0,
            ended: false,
            history_since: None,
        })
    }

    /// Returns the log index of the snapshot.
    pub(crate) fn index(&self) -> u64 {
        self.header.index
    }

    /// Decodes the frames that come before the records.
    pub(crate) fn globals_and_settings(&self) -> Result<(Globals, Settings), StorageError> {
        Ok((encoding::decode_globals(&self.globals)?, encoding::decode_settings(&self.settings)?))
    }

    /// Returns true if the file ends after the last record.
    pub(crate) fn is_at_end(&mut self) -> bool {
        self.ended && matches!(self.file.read(&mut [0]), Ok(0))
    }

    /// Returns the last record as it is in the file.
    fn last_record(&self) -> &[u8] {
        &self.group[self.last.clone()]
    }

    fn next_record(&mut self) -> Result<Option<SnapshotRecord>, StorageError> {
        while self.next == self.group.len() {
            if self.ended {
                return Ok(None);
            }
            let version = self.version;
            let is_group = |kind| GROUPS.iter().any(|group| group.0 == kind && group.1 <= version);
            match read_frame(&mut self.file)? {
                (kind, group) if is_group(kind) => {
                    (self.kind, self.group, self.next) = (kind, group, 0);
                }
                (END, count) if count == self.count.to_be_bytes() => self.ended = true,
                _ => return Err(DAMAGED),
            }
        }
        let rest = &self.group[self.next..];
        let (len, rest) = rest.split_first_chunk().ok_or(DAMAGED)?;
        let len = u32::from_be_bytes(*len) as usize;
        let record = rest.get(..len).ok_or(DAMAGED)?;
        let record = match self.kind {
            IDENTIFIERS => SnapshotRecord::Identifier(record.to_vec()),
            NAMES => SnapshotRecord::Names(encoding::decode_names(record)?),
            HOSTS => SnapshotRecord::Host(Box::new(encoding::decode_host(record)?)),
            REVISIONS => SnapshotRecord::Revision(schema::REVISIONS, split(record)?),
            HOST_REVISIONS => SnapshotRecord::Revision(schema::HOST_REVISIONS, split(record)?),
            HISTORY => SnapshotRecord::History(split(record)?),
            _ => SnapshotRecord::Binding(Box::new(encoding::decode_binding(record)?)),
        };
        self.last = self.next + 4..self.next + 4 + len;
        self.next = self.last.end;
        self.count += 1;
        Ok(Some(record))
    }
}

impl<R: Read> Iterator for SnapshotReader<R> {
    type Item = Result<SnapshotRecord, StorageError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_record().transpose()
    }
}

pub(crate) fn read_frame(file: &mut impl Read) -> Result<(u8, Vec<u8>), StorageError> {
    let mut header = [0; 9];
    file.read_exact(&mut header).map_err(|_| DAMAGED)?;
    let [l0, l1, l2, l3, c0, c1, c2, c3, kind] = header;
    let len = u32::from_be_bytes([l0, l1, l2, l3]) as usize;
    if len > FRAME_LEN_MAX {
        return Err(DAMAGED);
    }
    // `take` keeps a damaged length from reserving more memory than the file needs.
    let mut payload = Vec::new();
    file.take(len as u64).read_to_end(&mut payload).map_err(|_| DAMAGED)?;
    let checksum = crc32c::crc32c_append(crc32c::crc32c(&[kind]), &payload);
    let whole = payload.len() == len && checksum == u32::from_be_bytes([c0, c1, c2, c3]);
    if whole { Ok((kind, payload)) } else { Err(DAMAGED) }
}

/// Writes the records of a snapshot into an empty database, and returns each binding. It must be
/// read to its end.
///
/// The bindings are most of a snapshot, and are sorted. So they are written as one file, which the
/// database gets at the end. That is quicker than single writes.
pub(crate) struct Filling<'a, R, W> {
    db: &'a DB,
    history: &'a Archive,
    records: &'a mut SnapshotReader<R>,
    bindings: SstFileWriter<'a>,
    bindings_len: u64,
    write: W,
    batch: WriteBatch,
    indexes: Records,
    holdings: Vec<HistoryRecord>,
}

impl<'a, R: Read, W: Fn(WriteBatch) -> Result<(), StorageError>> Filling<'a, R, W> {
    pub(crate) fn new(
        db: &'a DB,
        history: &'a Archive,
        records: &'a mut SnapshotReader<R>,
        bindings: SstFileWriter<'a>,
        write: W,
    ) -> Result<Filling<'a, R, W>, StorageError> {
        bindings.open(db.path().join(BINDINGS_FILE)).map_err(not_written)?;
        Ok(Filling {
            db,
            history,
            records,
            bindings,
            bindings_len: 0,
            write,
            batch: WriteBatch::default(),
            indexes: Records::default(),
            holdings: Vec::new(),
        })
    }

    fn write_holdings(&mut self) -> Result<(), StorageError> {
        let holdings = take(&mut self.holdings);
        match holdings.is_empty() {
            true => Ok(()),
            false => self.history.with(|history| history.add_records(holdings)),
        }
    }

    fn next_binding(&mut self) -> Result<Option<Binding>, StorageError> {
        let (db, version) = (self.db, self.records.version);
        while let Some(record) = self.records.next_record()? {
            let mut binding = None;
            match record {
                SnapshotRecord::Binding(found) => {
                    let key = address_key(found.address);
                    self.bindings.put(key, self.records.last_record()).map_err(not_written)?;
                    self.bindings_len += 1;
                    self.indexes.add_key(&found);
                    binding = Some(*found);
                }
                SnapshotRecord::Identifier(key) => {
                    self.batch.put_cf(column_family(db, schema::IDENTIFIERS)?, key, []);
                }
                SnapshotRecord::Names(entry) => {
                    let (names, key) =
                        (column_family(db, schema::NAMES)?, address_key(entry.address));
                    self.batch.put_cf(names, key, encoding::encode_names(version, &entry));
                }
                SnapshotRecord::Host(host) => {
                    let hosts = column_family(db, schema::HOSTS)?;
                    self.batch.put_cf(hosts, &*host.name, encoding::encode_host(version, &host));
                }
                SnapshotRecord::Revision(family, (key, value)) => {
                    self.batch.put_cf(column_family(db, family)?, key, value);
                }
                SnapshotRecord::History(record) => match complete_since_of(&record) {
                    Some(since) => self.records.history_since = Some(since),
                    None => self.holdings.push(record),
                },
            }
            if self.indexes.is_full() {
                take(&mut self.indexes).write(db, &mut self.batch)?;
            }
            if self.holdings.len() >= HOLDINGS_LEN {
                self.write_holdings()?;
            }
            if self.batch.size_in_bytes() >= FRAME_LEN * 16 {
                (self.write)(take(&mut self.batch))?;
            }
            if binding.is_some() {
                return Ok(binding);
            }
        }
        // RocksDB refuses an empty file.
        if self.bindings_len > 0 {
            self.bindings.finish().map_err(not_written)?;
            let mut options = IngestExternalFileOptions::default();
            options.set_move_files(true);
            let (family, path) =
                (column_family(db, schema::BINDINGS)?, db.path().join(BINDINGS_FILE));
            db.ingest_external_file_cf_opts(family, &options, vec![path]).map_err(not_written)?;
        }
        take(&mut self.indexes).write(db, &mut self.batch)?;
        self.write_holdings()?;
        (self.write)(take(&mut self.batch))?;
        Ok(None)
    }
}

fn not_written(source: rocksdb::Error) -> StorageError {
    StorageError::write("ledger", "storing the leases from a snapshot", source)
}

impl<R: Read, W: Fn(WriteBatch) -> Result<(), StorageError>> Iterator for Filling<'_, R, W> {
    type Item = Result<Binding, StorageError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_binding().transpose()
    }
}
