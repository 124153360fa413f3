//! The data directory of a member.
//!
//! This is the only crate that uses RocksDB. A data directory holds three databases. The first has
//! the log, the journal and the vote; one flusher thread syncs its writes in groups. The second has
//! the ledger's image. After a crash the ledger is rebuilt from the last flushed image and the log.
//! The third has the history of all addresses, and the events.

mod backup;
mod committed_entry;
pub mod encoding;
mod error;
mod events;
pub mod faults;
#[cfg(any(test, fuzzing))]
pub mod fuzz;
mod generations;
mod history;
mod history_copy;
mod host_revisions;
mod image;
mod key_search;
mod ledger_store;
mod log_flusher;
mod log_format;
mod log_journal;
mod log_state;
pub mod log_store;
pub mod memory;
pub mod metrics;
mod past;
mod revisions;
mod schema;
pub mod snapshot;
mod table;

pub use backup::{BackupKeys, BackupOrigin, BackupSource, BackupSummary, check_backup};
pub use committed_entry::{CommittedEntry, EntryContent, ProposalOutcome};
pub use error::{Cause, StorageError};
pub use events::EventPage;
pub use history::{History, HistoryKey};
pub use history_copy::HistoryRecord;
pub use ledger_store::LedgerStore;
pub use log_store::{
    DurableListener, JournalBounds, JournalWrite, LogBounds, LogStore, OnDurable, RocksLogStore,
};
pub use past::Past;
pub use schema::OPEN_FILES_MAX;
pub use snapshot::{SnapshotSummary, snapshot_summary};
pub use table::{IndexKey, Table};
