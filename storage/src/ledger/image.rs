//! The ledger's image in RocksDB: records, their index entries, and how both are written.
//!
//! The database has no write-ahead log, because the Raft log still has all that a crash loses. All
//! column families are flushed together.

use crate::format::schema::ledger as schema;
use crate::format::{encoding, layout};
use crate::table::Replaces;
use crate::{IndexKey, StorageError};
use replication_ledger::{
    Binding, BindingKey, Globals, Host, HostTable, LeaseKey, LogTime, NameEntry, NameTable, Version,
};
use rocksdb::{ColumnFamily, DB, IteratorMode, ReadOptions, WriteBatch, WriteOptions};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

pub(crate) const DATABASE: &str = "ledger";

/// Log position and membership of an image or a snapshot.
#[derive(Clone, serde::Serialize, serde::Deserialize)]
pub(crate) struct ImageHeader {
    pub(crate) index: u64,
    pub(crate) ledger_index: u64,
    pub(crate) log_time: LogTime,
    pub(crate) position: Option<Vec<u8>>,
    pub(crate) membership: Option<Vec<u8>>,
}

/// Changed records, encoded for the image. They are written in the order of their keys, because
/// RocksDB inserts sorted keys much faster.
#[derive(Default)]
pub(crate) struct Records {
    /// The place of each record in `encoded`.
    bindings: Vec<(LeaseKey, Range<usize>)>,
    encoded: Vec<u8>,
    /// Keys of the index by Relay-ID, and whether each is added or deleted.
    index_changes: Vec<(Vec<u8>, bool)>,
}

impl Records {
    /// True if there are enough records to write them.
    pub(crate) fn is_full(&self) -> bool {
        const SORTED_LEN: usize = 8192;
        self.bindings.len().max(self.index_changes.len()) >= SORTED_LEN
    }

    /// Adds the index key of a binding that the database gets in another way.
    pub(crate) fn add_key(&mut self, binding: &Binding) {
        self.index_changes.extend(index_key_of(binding).map(|key| (key, true)));
    }

    pub(crate) fn add(
        &mut self,
        version: Version,
        db: &DB,
        binding: &Binding,
        replaces: Replaces,
    ) -> Result<(), StorageError> {
        let address = binding.address;
        let start = self.encoded.len();
        encoding::append_binding(version, binding, &mut self.encoded);
        self.bindings.push((address, start..self.encoded.len()));
        if replaces == Replaces::SameRelayId {
            return Ok(());
        }
        let mut old_key = None;
        if replaces == Replaces::OtherRelayId {
            let old = db
                .get_pinned_cf(column_family(db, schema::BINDINGS)?, address_key(address))
                .map_err(|e| StorageError::read(DATABASE, "a lease", e))?
                .ok_or(StorageError::Corrupt {
                    what: "a lease (its database record is missing)",
                })?;
            old_key = index_key_of(&encoding::decode_binding(&old)?);
        }
        let key = index_key_of(binding);
        if key != old_key {
            self.index_changes.extend(old_key.map(|key| (key, false)));
            self.index_changes.extend(key.map(|key| (key, true)));
        }
        Ok(())
    }

    pub(crate) fn write(mut self, db: &DB, batch: &mut WriteBatch) -> Result<(), StorageError> {
        self.bindings.sort_unstable_by_key(|(address, _)| *address);
        let bindings = column_family(db, schema::BINDINGS)?;
        for (address, place) in self.bindings {
            batch.put_cf(bindings, address_key(address), &self.encoded[place]);
        }
        self.index_changes.sort_unstable();
        let index = column_family(db, schema::BY_RELAY_ID)?;
        for (key, is_added) in &self.index_changes {
            match is_added {
                true => batch.put_cf(index, key, []),
                false => batch.delete_cf(index, key),
            }
        }
        Ok(())
    }
}

/// Returns the key of a binding in the index by Relay-ID.
pub(crate) fn index_key_of(binding: &Binding) -> Option<Vec<u8>> {
    let mut key = schema::index_prefix(IndexKey::RelayId.value_of(binding)?);
    key.extend_from_slice(&address_key(binding.address));
    Some(key)
}

/// Returns all bindings of the image, in order of address.
pub(crate) fn read_bindings(
    db: &DB,
) -> Result<impl Iterator<Item = Result<Binding, StorageError>>, StorageError> {
    let mut options = ReadOptions::default();
    options.fill_cache(false);
    // The raw iterator does not copy keys and values.
    let mut records = db.raw_iterator_cf_opt(column_family(db, schema::BINDINGS)?, options);
    records.seek_to_first();
    Ok(std::iter::from_fn(move || {
        let Some(binding) = records.value().map(encoding::decode_binding) else {
            let failure = records.status().err()?;
            return Some(Err(StorageError::read(DATABASE, "a lease", failure)));
        };
        records.next();
        Some(binding)
    }))
}

/// Writes identifiers. The database may have them already. It is not asked, because most are new.
pub(crate) fn write_identifiers<'a>(
    db: &DB,
    batch: &mut WriteBatch,
    keys: impl IntoIterator<Item = &'a BindingKey>,
) -> Result<(), StorageError> {
    let identifiers = column_family(db, schema::IDENTIFIERS)?;
    for key in keys.into_iter().filter_map(schema::identifier_key) {
        batch.put_cf(identifiers, key, []);
    }
    Ok(())
}

/// Replaces the DNS names of addresses. `None` deletes them.
pub(crate) fn write_names(
    version: Version,
    db: &DB,
    batch: &mut WriteBatch,
    names: &[(LeaseKey, Option<Arc<NameEntry>>)],
) -> Result<(), StorageError> {
    let family = column_family(db, schema::NAMES)?;
    for (address, entry) in names {
        match entry {
            Some(entry) => {
                batch.put_cf(family, address_key(*address), encoding::encode_names(version, entry));
            }
            None => batch.delete_cf(family, address_key(*address)),
        }
    }
    Ok(())
}

/// Calls `take` with all DNS names of the image, in order of address.
pub(crate) fn read_names(db: &DB, mut take: impl FnMut(NameEntry)) -> Result<(), StorageError> {
    for record in db.iterator_cf(column_family(db, schema::NAMES)?, IteratorMode::Start) {
        let (_, value) =
            record.map_err(|e| StorageError::read(DATABASE, "the DNS names for an address", e))?;
        take(encoding::decode_names(&value)?);
    }
    Ok(())
}

/// Compares the DNS names of the image with those in memory.
pub(crate) fn audit_names(db: &DB, names: &NameTable) -> Result<(), StorageError> {
    let mut in_memory = names.from(LeaseKey::FIRST);
    let mut same = true;
    read_names(db, |entry| same &= in_memory.next().is_some_and(|known| **known == entry))?;
    match same && in_memory.next().is_none() {
        true => Ok(()),
        false => Err(StorageError::Corrupt {
            what: "DNS names (the stored and in-memory copies differ)",
        }),
    }
}

pub(crate) fn write_meta(
    db: &DB,
    batch: &mut WriteBatch,
    header: &ImageHeader,
    globals: Option<&[u8]>,
    settings: Option<&[u8]>,
) -> Result<(), StorageError> {
    let meta = column_family(db, schema::META)?;
    batch.put_cf(meta, schema::HEADER, encoding::encode(header));
    if let Some(globals) = globals {
        let (version, _) = encoding::split_version(globals, "the globals")?;
        batch.put_cf(meta, schema::FORMAT, layout::mark_of(version));
        batch.put_cf(meta, schema::GLOBALS, globals);
    }
    if let Some(settings) = settings {
        batch.put_cf(meta, schema::SETTINGS, settings);
    }
    Ok(())
}

/// Returns what [`write_meta`] wrote last, or `None` if the database is new.
pub(crate) fn read_meta(db: &DB) -> Result<Option<(ImageHeader, Globals)>, StorageError> {
    let meta = column_family(db, schema::META)?;
    let value = |key: &[u8]| {
        db.get_cf(meta, key)
            .map_err(|e| StorageError::read(DATABASE, "the lease database header", e))
    };
    let Some(header) = value(schema::HEADER)? else { return Ok(None) };
    let header: ImageHeader = encoding::decode(&header, "the lease database header")?;
    let mut globals = match value(schema::GLOBALS)? {
        Some(globals) => encoding::decode_globals(&globals)?,
        None => Globals::default(),
    };
    if let Some(settings) = value(schema::SETTINGS)? {
        globals.settings = encoding::decode_settings(&settings)?;
    }
    // Both change with every entry, so the header has them. The other globals are written only when
    // they change.
    globals.applied_index = header.ledger_index;
    globals.log_time = header.log_time;
    Ok(Some((header, globals)))
}

/// Encodes an address so that keys sort as addresses do.
pub(crate) fn address_key(address: LeaseKey) -> [u8; 8] {
    address.to_bits().to_be_bytes()
}

/// The inverse of [`address_key`].
pub(crate) fn address_of(octets: &[u8]) -> Result<LeaseKey, StorageError> {
    <[u8; 8]>::try_from(octets)
        .map(|octets| LeaseKey::from_bits(u64::from_be_bytes(octets)))
        .map_err(|_| StorageError::Corrupt { what: "an address in a database index" })
}

pub(crate) fn column_family<'a>(
    db: &'a DB,
    name: &'static str,
) -> Result<&'a ColumnFamily, StorageError> {
    db.cf_handle(name).ok_or(StorageError::Corrupt { what: "the list of RocksDB column families" })
}

pub(crate) fn flush_database(db: &DB) -> Result<(), StorageError> {
    let families: Vec<&ColumnFamily> =
        schema::all_names().map(|name| column_family(db, name)).collect::<Result<_, _>>()?;
    let mut options = rocksdb::FlushOptions::default();
    options.set_wait(true);
    db.flush_cfs_opt(&families, &options)
        .map_err(|source| StorageError::write(DATABASE, "flush", source))
}

/// The Raft log still has all that a crash loses.
pub(crate) fn without_wal() -> WriteOptions {
    let mut options = WriteOptions::default();
    options.disable_wal(true);
    options
}

pub(crate) fn open_database(path: &Path) -> Result<DB, StorageError> {
    let options = schema::database_options();
    let db =
        DB::open_cf_descriptors(&options, path, schema::column_families()).map_err(|source| {
            StorageError::Open {
                database: DATABASE,
                path: path.to_owned(),
                source: Arc::new(source),
            }
        })?;
    let meta = column_family(&db, schema::META)?;
    let format = db
        .get_cf(meta, schema::FORMAT)
        .map_err(|e| StorageError::read(DATABASE, "the format version", e))?;
    match format {
        None => {
            db.put_cf_opt(meta, schema::FORMAT, layout::mark_of(Version::FIRST), &without_wal())
                .map_err(|source| StorageError::write(DATABASE, "format version", source))?;
            flush_database(&db)?;
        }
        Some(found) => {
            layout::version_of(found, DATABASE, path)?;
        }
    }
    Ok(db)
}

/// Replaces hosts. `None` deletes them.
pub(crate) fn write_hosts(
    version: Version,
    db: &DB,
    batch: &mut WriteBatch,
    hosts: &[(Box<str>, Option<Arc<Host>>)],
) -> Result<(), StorageError> {
    let family = column_family(db, schema::HOSTS)?;
    for (name, host) in hosts {
        match host {
            Some(host) => batch.put_cf(family, &**name, encoding::encode_host(version, host)),
            None => batch.delete_cf(family, &**name),
        }
    }
    Ok(())
}

/// Calls `take` with all hosts of the image, in order of their names.
pub(crate) fn read_hosts(db: &DB, mut take: impl FnMut(Host)) -> Result<(), StorageError> {
    for record in db.iterator_cf(column_family(db, schema::HOSTS)?, IteratorMode::Start) {
        let (_, value) = record.map_err(|e| StorageError::read(DATABASE, "a host", e))?;
        take(encoding::decode_host(&value)?);
    }
    Ok(())
}

/// Compares the hosts of the image with those in memory.
pub(crate) fn audit_hosts(db: &DB, hosts: &HostTable) -> Result<(), StorageError> {
    let mut in_memory = hosts.after(None);
    let mut same = true;
    read_hosts(db, |host| same &= in_memory.next().is_some_and(|known| **known == host))?;
    match same && in_memory.next().is_none() {
        true => Ok(()),
        false => Err(StorageError::Corrupt {
            what: "host reservations (the stored and in-memory copies differ)",
        }),
    }
}
