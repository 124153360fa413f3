//! Errors of this crate.

use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;

/// Cause of an error. Several callers may hold the same one.
pub type Cause = Arc<dyn Error + Send + Sync>;

/// Reasons why a store fails. After any of them except `LogGap` and `JournalGap` the member must
/// stop serving. The contents of its disk are unknown until the store is opened again.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StorageError {
    /// The database cannot be opened: wrong directory, no permission, or in use by another process.
    #[error("cannot open the {database} database in {}", path.display())]
    Open {
        /// `log` or `ledger`.
        database: &'static str,
        /// Directory of the database.
        path: PathBuf,
        /// Error of RocksDB or of the operating system.
        #[source]
        source: Cause,
    },
    /// The database has the layout of a version that this program does not read.
    #[error(
        "the {database} database in {} uses layout version {}, but this release supports only \
         versions up to {expected}: run the release that wrote the data",
        path.display(),
        found.iter().fold(0_u64, |number, octet| number << 8 | u64::from(*octet))
    )]
    ForeignFormat {
        /// `log` or `ledger`.
        database: &'static str,
        /// Directory of the database.
        path: PathBuf,
        /// The number of the layout that was found, as stored.
        found: Vec<u8>,
        /// The number of the newest layout that this program opens.
        expected: u32,
    },
    /// A write or a sync failed.
    #[error("cannot write to the {database} database ({operation})")]
    Write {
        /// `log` or `ledger`.
        database: &'static str,
        /// Operation that failed.
        operation: &'static str,
        /// Error of RocksDB or of the operating system.
        #[source]
        source: Cause,
    },
    /// A read failed.
    #[error("cannot read {what} from the {database} database")]
    Read {
        /// `log` or `ledger`.
        database: &'static str,
        /// Data that was to be read.
        what: &'static str,
        /// Error of RocksDB or of the operating system.
        #[source]
        source: Cause,
    },
    /// Stored data is damaged, or does not agree with other data.
    #[error("damaged or inconsistent data on disk: {what}")]
    Corrupt {
        /// Name of the data.
        what: &'static str,
    },
    /// `ledger-current` names no ledger, and several directories have one.
    #[error(
        "{} is damaged, so it is unclear which of these lease databases is current: {}. Nothing \
         was deleted. Find the most recently modified database, replace the contents of the \
         damaged file with the number in that database's directory name, and restart the member",
        path.display(),
        generations.iter().map(|number| format!("ledger-{number}")).collect::<Vec<_>>().join(", ")
    )]
    AmbiguousLedger {
        /// The file `ledger-current`.
        path: PathBuf,
        /// The numbers of the directories.
        generations: Vec<u64>,
    },
    /// Data on disk, or from another member, has a version that this program does not read.
    #[error(
        "{what} uses format version {found}, but this release reads only versions {oldest} to \
         {newest}: run the release that wrote the data, or a later one"
    )]
    ForeignEncoding {
        /// Name of the data.
        what: &'static str,
        /// Version of the data.
        found: u8,
        /// Oldest version that this program reads.
        oldest: u8,
        /// Newest version that this program reads.
        newest: u8,
    },
    /// Data has a field or a variant that this program does not know in the version of the data.
    #[error(
        "{what} contains data that this release does not support (unknown field or type code \
         {number} in {of}): run the release that wrote the data, or a later one"
    )]
    Unknown {
        /// Name of the data.
        what: &'static str,
        /// The type that lacks the number.
        of: &'static str,
        /// The tag of the field, or the number of the variant.
        number: u32,
    },
    /// A log entry does not follow the one before it, or is missing.
    #[error("log entry {index} is missing or out of sequence")]
    LogGap {
        /// Index of the entry.
        index: u64,
    },
    /// The number of a journal record is 0 or does not follow the number before it.
    #[error("journal record {number} is missing or out of sequence")]
    JournalGap {
        /// Number of the record.
        number: u64,
    },
    /// The store was closed, or its crash was simulated.
    #[error("the database is closed")]
    Closed,
}

impl StorageError {
    /// Returns the description of the damage if the cause is a damaged or missing file. A disk that
    /// is full or refuses access is no damage, and neither is a newer format.
    pub fn damage(&self) -> Option<String> {
        // RocksDB passes errors of the system on as text only, sometimes inside a "Corruption".
        const DAMAGE: [&str; 4] =
            ["Corruption", "NotFound", "No such file or directory", "Column family not found"];
        const OTHER: [&str; 3] = ["Permission denied", "Too many open files", "No space left"];
        let (StorageError::Open { source, .. }
        | StorageError::Read { source, .. }
        | StorageError::Write { source, .. }) = self
        else {
            return matches!(self, StorageError::Corrupt { .. }).then(|| self.to_string());
        };
        let text = source.downcast_ref::<rocksdb::Error>()?.to_string();
        let has_any = |words: &[&str]| words.iter().any(|word| text.contains(word));
        (has_any(&DAMAGE) && !has_any(&OTHER)).then_some(text)
    }

    pub(crate) fn write(
        database: &'static str,
        operation: &'static str,
        source: impl Error + Send + Sync + 'static,
    ) -> StorageError {
        StorageError::Write { database, operation, source: Arc::new(source) }
    }

    pub(crate) fn read(
        database: &'static str,
        what: &'static str,
        source: impl Error + Send + Sync + 'static,
    ) -> StorageError {
        StorageError::Read { database, what, source: Arc::new(source) }
    }
}
