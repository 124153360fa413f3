//! Backups: the whole ledger in one file.
//!
//! A backup begins with a line of text and a frame with its origin. The rest is a snapshot as in
//! [`crate::ledger::snapshot`]. Every frame has a checksum, and the last one has the number of
//! records. A damaged, truncated or lengthened file is therefore refused completely.

use crate::format::encoding;
use crate::ledger::snapshot::{SnapshotReader, SnapshotRecord, read_frame, write_frame};
use crate::ledger::store::LedgerStore;
use crate::{Journaled, SnapshotSummary, StorageError};
use replication_ledger::{BindingState, MemberId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::fs::File;
use std::io::{self, BufReader, Read, Write};
use std::path::Path;

/// First bytes of a backup. The number is the version of the file format.
pub(crate) const MAGIC: &[u8] = b"leasehold backup 1\n";
const ORIGIN: u8 = 7;
const DAMAGED: StorageError = StorageError::Corrupt { what: "a backup" };

/// The file of a backup, or another place from which it can be read several times.
pub trait BackupSource {
    /// Opens the backup at its beginning.
    ///
    /// # Errors
    /// The error of the system.
    fn open(&self) -> io::Result<Box<dyn Read>>;
}

impl<P: AsRef<Path> + ?Sized> BackupSource for P {
    fn open(&self) -> io::Result<Box<dyn Read>> {
        Ok(Box::new(File::open(self)?))
    }
}

/// Origin of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupOrigin {
    /// Id of the cluster.
    pub cluster: u128,
    /// Member that wrote the backup.
    pub member: u64,
    /// Wall time of the backup, in seconds since 1970.
    pub taken_at_seconds: u64,
    /// Version of the program that wrote the backup.
    pub program: String,
    /// Keys of the cluster. `None` if the backup is not encrypted.
    pub keys: Option<BackupKeys>,
}

/// The keys of a cluster and of the member that wrote the backup, as `replication-raft` encodes
/// them.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupKeys(pub Vec<u8>);

/// Prints no key.
impl fmt::Debug for BackupKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("BackupKeys")
    }
}

/// Contents of a complete backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupSummary {
    /// Origin of the backup.
    pub origin: BackupOrigin,
    /// Log index of its state.
    pub index: u64,
    /// Name of the member that wrote the backup, if the backup lists that member.
    pub member_name: Option<String>,
    /// Names of the members that were removed and have no successor, in ascending order.
    pub removed_names: BTreeSet<String>,
    /// Number of active leases in both address families.
    pub active_leases: u64,
    /// Number of hosts, plus the reservations in the network configuration.
    pub reservations: u64,
}

impl LedgerStore {
    /// Writes the present state to the file `path` and syncs it, with the member's journal, and the
    /// history of all addresses if it is wanted. Only the caller waits; entries are applied meanwhile.
    ///
    /// # Errors
    /// [`StorageError::Read`] or [`StorageError::Write`].
    pub fn write_backup(
        &self,
        path: &Path,
        origin: &BackupOrigin,
        journaled: &Journaled,
        has_history: bool,
    ) -> Result<SnapshotSummary, StorageError> {
        let failed = |source| StorageError::write("ledger", "backup", source);
        let mut file = File::create(path).map_err(failed)?;
        file.write_all(MAGIC).map_err(failed)?;
        write_frame(&mut file, ORIGIN, &encoding::encode(origin)).map_err(failed)?;
        self.note_damage(match has_history {
            true => self.archive().with(|it| self.write_snapshot(file, journaled, Some(it))),
            false => self.write_snapshot(file, journaled, None),
        })
    }

    /// Replaces the whole state by that of a backup. The new state is durable when this returns.
    ///
    /// # Errors
    /// [`StorageError::Corrupt`] if the file is damaged; nothing has changed then. Another error if
    /// a read or write fails.
    pub fn restore_backup(
        &self,
        backup: &(impl BackupSource + ?Sized),
    ) -> Result<SnapshotSummary, StorageError> {
        check_backup(backup)?;
        let mut file = open(backup)?;
        read_origin(&mut file)?;
        self.restore_from(SnapshotReader::read(file)?)
    }
}

/// Reads a backup from its beginning to its end and checks it.
///
/// # Errors
/// [`StorageError::Corrupt`] if the file is not a complete backup,
/// [`StorageError::ForeignEncoding`] if another version wrote it, or a failed read.
pub fn check_backup(backup: &(impl BackupSource + ?Sized)) -> Result<BackupSummary, StorageError> {
    check(open(backup)?)
}

pub(crate) fn check(mut file: impl Read) -> Result<BackupSummary, StorageError> {
    let origin = read_origin(&mut file)?;
    let mut reader = SnapshotReader::read(file)?;
    let index = reader.index();
    let (mut globals, settings) = reader.globals_and_settings()?;
    let names = |removed| {
        let members = globals.members.values().filter(move |member| member.removed == removed);
        BTreeSet::from_iter(members.map(|member| member.name.clone()))
    };
    let removed_names = &names(true) - &names(false);
    let member_name = globals.members.remove(&MemberId(origin.member)).map(|member| member.name);
    let configured = settings.reservations().count() + settings.ipv6.reservations().count();
    let (mut active_leases, mut reservations) = (0, configured as u64);
    for record in &mut reader {
        match record? {
            SnapshotRecord::Binding(binding) if binding.state == BindingState::Active => {
                active_leases += 1;
            }
            SnapshotRecord::Host(_) => reservations += 1,
            _ => {}
        }
    }
    if !reader.is_at_end() {
        return Err(DAMAGED);
    }
    Ok(BackupSummary { origin, index, member_name, removed_names, active_leases, reservations })
}

fn open(backup: &(impl BackupSource + ?Sized)) -> Result<BufReader<Box<dyn Read>>, StorageError> {
    let file = backup.open().map_err(|e| StorageError::read("ledger", "a backup", e))?;
    Ok(BufReader::new(file))
}

/// Reads the line of text and the origin, which come before the snapshot.
fn read_origin(file: &mut impl Read) -> Result<BackupOrigin, StorageError> {
    let mut magic = [0; MAGIC.len()];
    file.read_exact(&mut magic).map_err(|_| DAMAGED)?;
    if magic != MAGIC {
        return Err(DAMAGED);
    }
    match read_frame(file)? {
        (ORIGIN, origin) => encoding::decode(&origin, "the backup's metadata"),
        _ => Err(DAMAGED),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CommittedEntry, EntryContent};
    use replication_ledger::{
        Batch, Command, LedgerView, LogTime, MemberId, Proposal, Role, Session, Timestamp, Version,
    };

    fn origin() -> BackupOrigin {
        let (program, keys) = ("0.1.0".to_owned(), Some(BackupKeys(vec![7; 40])));
        BackupOrigin { cluster: 7, member: 1, taken_at_seconds: 9, program, keys }
    }

    /// Returns a store whose ledger has one member.
    fn filled(directory: &Path) -> LedgerStore {
        let store = LedgerStore::open(directory).expect("opens");
        let enroll = Command::Enroll {
            member: MemberId(5),
            name: "a".to_owned(),
            role: Role::Server,
            server_identifier: None,
            key: None,
        };
        let proposal = Proposal {
            member: MemberId(5),
            session: Session(0),
            sequence: 1,
            commands: vec![enroll],
        };
        let log_time = LogTime::of(Timestamp::from_seconds(3));
        let batch =
            encoding::encode_batch(Version::FIRST, &Batch { log_time, proposals: vec![proposal] })
                .expect("encodes");
        let content = EntryContent::Batch(batch.into());
        let entry = CommittedEntry { index: 4, position: vec![4], content };
        store.apply_all(vec![entry]).expect("applies");
        store
    }

    #[test]
    fn a_backup_comes_back_as_it_was() {
        let directories = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
        let store = filled(directories[0].path());
        let file = directories[0].path().join("backup");
        store.write_backup(&file, &origin(), &Journaled::default(), true).expect("written");
        let summary = check_backup(&file).expect("whole");
        let expected = BackupSummary {
            origin: origin(),
            index: 4,
            member_name: None,
            removed_names: BTreeSet::new(),
            active_leases: 0,
            reservations: 0,
        };
        assert_eq!(summary, expected);
        let other = LedgerStore::open(directories[1].path()).expect("opens");
        other.restore_backup(&file).expect("restored");
        assert_eq!(other.view().globals(), store.view().globals());
        assert_eq!(other.position(), Some(vec![4]));
    }

    #[test]
    fn a_file_that_is_not_whole_is_refused() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let store = filled(directory.path());
        let file = directory.path().join("backup");
        store.write_backup(&file, &origin(), &Journaled::default(), true).expect("written");
        let whole = std::fs::read(&file).expect("it is there");
        let check = |what: &str, bytes: &[u8]| {
            std::fs::write(&file, bytes).expect("writable");
            assert!(check_backup(&file).is_err(), "{what}");
            assert!(store.restore_backup(&file).is_err(), "{what}");
        };
        check("cut", &whole[..whole.len() - 1]);
        check("longer", &[&whole[..], b"x"].concat());
        check("nothing", b"");
        for position in 0..whole.len() {
            let mut damaged = whole.clone();
            damaged[position] ^= 0x40;
            check(&format!("octet {position}"), &damaged);
        }
    }
}
