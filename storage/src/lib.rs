//! The data directory of a member.
//!
//! This is the only crate that uses RocksDB. A data directory holds three databases. The first has
//! the log, the journal and the vote; one flusher thread syncs its writes in groups. The second has
//! the ledger's image. After a crash the ledger is rebuilt from the last flushed image and the log.
//! The third has the history of all addresses, and the events.

mod damage;
mod error;
mod format;
#[cfg(any(test, fuzzing))]
pub mod fuzz;
mod history;
mod ledger;
mod log;
pub mod metrics;
pub mod private_file;
pub mod spare;
mod table;
mod testing;

pub use damage::{Aside, repairs_kept};
pub use error::{Cause, StorageError};
pub use format::encoding;
pub use format::schema::OPEN_FILES_MAX;
pub use format::side_files::Marks;
pub use format::v5;
pub use history::History;
pub use history::archive::{Archive, Gap};
pub use history::copy::HistoryRecord;
pub use history::events::EventPage;
pub use history::examination::CheckPosition;
pub use history::key::{HistoryFamily, HistoryKey};
pub use history::salvage::HistorySalvage;
pub use ledger::backup::{BackupKeys, BackupOrigin, BackupSource, BackupSummary, check_backup};
pub use ledger::committed_entry::{CommittedEntry, EntryContent, ProposalOutcome};
pub use ledger::examination::ExaminedLedger;
pub use ledger::journaled::Journaled;
pub use ledger::past::Past;
pub use ledger::snapshot;
pub use ledger::snapshot::{SnapshotSummary, snapshot_summary};
pub use ledger::store::LedgerStore;
pub use log::examination::ExaminedLog;
pub use log::salvage::Salvage;
pub use log::side_files::kept_marks;
pub use log::store as log_store;
pub use log::store::{
    DurableListener, JournalBounds, JournalWrite, LogBounds, LogStore, OnDurable, RocksLogStore,
};
pub use table::{ActiveCounts, IndexKey, Table};
pub use testing::faults;
pub use testing::memory;
