//! Reads a backup or data directories of format 5, and fills a new ledger from them.

use super::bytes::backup::{self, Beginning};
use super::directory::{self, Directory};
use super::replay::Ledger;
use super::{MigrationError, choice};
use crate::ledger::image::{DATABASE, without_wal, write_identifiers};
use crate::{BackupOrigin, CommittedEntry, EntryContent, LedgerStore, StorageError};
use replication_ledger::{
    Batch, BindingState, LedgerTable, LogTime, MemberId, Settings, Timestamp, apply,
};
use rocksdb::WriteBatch;
use std::fs::File;
use std::io::{BufReader, Read};
use std::path::{Path, PathBuf};

/// The ledger of a cluster of format 5, in memory.
pub struct Migration {
    /// The id of the cluster.
    pub cluster: u128,
    /// The data that was read.
    pub source: MigrationSource,
    pub(super) ledger: Ledger,
    /// The members of these data directories cannot start meanwhile.
    _locks: Vec<File>,
}

/// The data from which a [`Migration`] was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MigrationSource {
    /// A backup, which lacks everything after it.
    Backup(BackupOrigin),
    /// The data directories of stopped members.
    Directories {
        /// Their members.
        members: Vec<MemberId>,
        /// The other members of the cluster, which may have leases that these lack.
        missing: Vec<MemberId>,
        /// The number of journal records that no log had.
        journal_records: u64,
        /// The number of those whose address another client has.
        conflicts: u64,
    },
}

/// True if this file is a backup of format 5. Only its first bytes are read.
pub fn is_backup(path: &Path) -> bool {
    let mut beginning = [0; backup::BEGINNING_LEN];
    let read = File::open(path).and_then(|mut file| file.read_exact(&mut beginning));
    read.is_ok() && backup::has_format_5(&beginning)
}

impl Migration {
    /// Reads a backup.
    ///
    /// # Errors
    /// The file cannot be read, or is damaged.
    pub fn of_backup(path: &Path) -> Result<Migration, MigrationError> {
        let file = File::open(path).map_err(|error| MigrationError::unreadable(path, error))?;
        let migration = Migration::read_backup(&mut BufReader::new(file));
        migration.ok_or_else(|| MigrationError::DamagedBackup { path: path.to_owned() })
    }

    pub(super) fn read_backup(file: &mut impl Read) -> Option<Migration> {
        let Beginning { origin, head, globals, settings } = backup::read_beginning(file)?;
        let mut ledger = Ledger::new(head, Some(globals), Some(settings))?;
        backup::read_records(file, |record| ledger.load(record))?;
        let (cluster, source) = (origin.cluster, MigrationSource::Backup(origin));
        Some(Migration { cluster, source, ledger, _locks: Vec::new() })
    }

    /// Reads the data directories of stopped members. `now` is the wall time.
    ///
    /// # Errors
    /// A member still runs, a directory is damaged, or the directories do not belong together.
    pub fn of_directories(paths: &[PathBuf], now: Timestamp) -> Result<Migration, MigrationError> {
        let locks = paths.iter().filter_map(|path| directory::lock(path).transpose());
        let _locks = locks.collect::<Result<_, _>>()?;
        let directories = paths.iter().map(|path| Directory::open(path));
        let directories: Vec<Directory> = directories.collect::<Result<_, _>>()?;
        let stopped: Vec<_> = directories.iter().map(|directory| &directory.member).collect();
        choice::check_together(&stopped)?;
        let newest = choice::most_up_to_date(&stopped);
        let newest = newest.ok_or(MigrationError::NoDirectory { path: PathBuf::new() })?;
        let (mut ledger, lineage) = (directories[newest].ledger()?, stopped[newest].lineage);
        if ledger.globals.members.is_empty() {
            return Err(MigrationError::NoCluster { path: stopped[newest].path.clone() });
        }
        // A partner-down raises the epoch of the directory before that of the ledger.
        ledger.globals.epoch = ledger.globals.epoch.max(lineage.epoch);
        let journals = directories.iter().map(Directory::journal).collect::<Result<_, _>>()?;
        let earlier_conflicts = ledger.globals.conflicts;
        let journal_records =
            ledger.merge_journals(journals, now).map_err(|(position, number)| {
                let reason = format!(
                    "the lease changes that precede journal record {number} are missing from the \
                     Raft log"
                );
                MigrationError::damaged(&stopped[position].path, reason)
            })?;
        let source = MigrationSource::Directories {
            members: stopped.iter().map(|stopped| stopped.member).collect(),
            missing: choice::missing(&ledger.globals, &stopped),
            journal_records,
            conflicts: ledger.globals.conflicts - earlier_conflicts,
        };
        Ok(Migration { cluster: lineage.cluster, source, ledger, _locks })
    }

    /// True if no member can have a lease that this ledger lacks.
    pub fn is_complete(&self) -> bool {
        matches!(&self.source, MigrationSource::Directories { missing, .. } if missing.is_empty())
    }

    /// The highest id that a member has or had.
    pub fn highest_id(&self) -> MemberId {
        self.ledger.globals.members.keys().max().copied().unwrap_or(MemberId(0))
    }

    /// The number of active leases.
    pub fn leases_len(&self) -> usize {
        let bindings = self.ledger.bindings.values();
        bindings.filter(|binding| binding.state == BindingState::Active).count()
    }

    /// The wall time of the last change.
    pub fn changed_at(&self) -> Timestamp {
        self.ledger.stamp.earliest
    }

    /// The configuration and its text. The caller must encrypt the secrets, and set
    /// [`Settings::source`].
    pub fn configuration(&mut self) -> (&mut Settings, &str) {
        (&mut self.ledger.globals.settings, &self.ledger.text)
    }

    /// Fills an empty ledger. If nothing is missing, `successor` gets the free addresses.
    ///
    /// # Errors
    /// The disk fails.
    pub fn fill(mut self, store: &LedgerStore, successor: MemberId) -> Result<(), StorageError> {
        if let (true, MigrationSource::Directories { members, .. }) =
            (self.is_complete(), &self.source)
        {
            self.ledger.hand_over(members, successor);
        }
        let log_time = LogTime::of(self.ledger.stop_time());
        let Ledger { position, membership, globals, bindings, names, identifiers, .. } =
            self.ledger;
        let position = position.ok_or(StorageError::Corrupt { what: "an empty backup" })?;
        let index = position.index;
        let content = membership.map_or(EntryContent::Blank, EntryContent::Membership);
        store.apply_all(vec![CommittedEntry { index, position: position.encode(), content }])?;
        store.change_table(|table| {
            if globals.settings.revision > 0 {
                table.keep_revision(globals.settings.as_revision());
            }
            *table.globals_mut() = globals;
            // This records that the log's time has been the wall time so far.
            apply(table, index, Batch { log_time, proposals: Vec::new() });
            bindings.into_values().for_each(|binding| table.put(binding));
            names.into_iter().for_each(|(address, entry)| table.set_names(address, Some(entry)));
        });
        store.with_image(|db| {
            let mut batch = WriteBatch::default();
            write_identifiers(db, &mut batch, &identifiers)?;
            let written = db.write_opt(batch, &without_wal());
            written.map_err(|error| StorageError::write(DATABASE, "migration", error))
        })?;
        // Format 5 had no lease history and no events.
        store.history()?.begin_at((log_time, index), log_time.wall)
    }
}
