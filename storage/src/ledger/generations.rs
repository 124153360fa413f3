//! Directories of the ledger's database.
//!
//! A snapshot is restored into a new directory, `ledger-<generation>`. The file `ledger-current`
//! names the generation in force and is replaced by a rename. After a crash either the old or the
//! new database is in force, and it is complete. The old directory is deleted when its last reader
//! is gone.
//!
//! The file has no checksum, so a start does not trust it with a deletion. Only a directory that is
//! marked as unfinished is deleted then. Other leftovers stay until the member has run.

use crate::StorageError;
use crate::ledger::image::DATABASE;
use rocksdb::DB;
use std::io::{self, ErrorKind, Write};
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

/// An open database with its directory. It can be read even after another one has replaced it.
pub(crate) struct OpenDatabase {
    // Fields are dropped in this order: the database is closed before its directory is deleted.
    db: DB,
    dir: Directory,
}

struct Directory {
    path: PathBuf,
    superseded: AtomicBool,
}

impl OpenDatabase {
    pub(crate) fn new(db: DB, path: PathBuf) -> OpenDatabase {
        OpenDatabase { db, dir: Directory { path, superseded: AtomicBool::new(false) } }
    }

    /// Marks the database as replaced. Its directory is deleted together with its last user.
    pub(crate) fn supersede(&self) {
        self.dir.superseded.store(true, Ordering::Release);
    }
}

impl Deref for OpenDatabase {
    type Target = DB;

    fn deref(&self) -> &DB {
        &self.db
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        if *self.superseded.get_mut() {
            // Errors are ignored, because the next run deletes the rest.
            let _ = std::fs::remove_dir_all(&self.path);
        }
    }
}

/// File that names the generation in force.
const POINTER: &str = "ledger-current";
/// File in a directory into which a snapshot is still being restored.
const UNFINISHED: &str = "unfinished";
/// File in which RocksDB names its manifest.
const ROCKSDB_CURRENT: &str = "CURRENT";

pub(crate) fn generation_dir(data_dir: &Path, generation: u64) -> PathBuf {
    data_dir.join(format!("ledger-{generation}"))
}

/// The generations that a start finds in a data directory.
pub(crate) struct Generations {
    /// The one to open.
    pub(crate) current: u64,
    /// The others that have data.
    pub(crate) leftovers: Vec<u64>,
    /// Those that have none, or only a part of a snapshot.
    unusable: Vec<u64>,
    /// The one that `ledger-current` names, if it can be read.
    named: Option<u64>,
    pub(crate) is_new: bool,
}

impl Generations {
    /// Chooses the generation that `ledger-current` names, or else the only one that has data. This
    /// changes no file.
    pub(crate) fn find(data_dir: &Path) -> Result<Generations, StorageError> {
        let pointer = match std::fs::read(data_dir.join(POINTER)) {
            Ok(bytes) => Some(bytes),
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => {
                return Err(StorageError::read(DATABASE, "the file ledger-current", error));
            }
        };
        let number = |bytes| std::str::from_utf8(bytes).ok()?.trim().parse::<u64>().ok();
        let named = pointer.as_deref().and_then(number);
        let (mut leftovers, unusable) = list(data_dir)
            .map_err(|error| StorageError::read(DATABASE, "the directory listing", error))?;
        let current = match (named, &leftovers[..]) {
            (Some(named), usable) if usable.contains(&named) => named,
            (_, [only]) => *only,
            (Some(named), []) if !unusable.contains(&named) => named,
            (_, []) if pointer.is_none() && unusable.iter().all(|other| *other == 1) => 1,
            (_, []) => return Err(StorageError::Corrupt { what: "the file ledger-current" }),
            (_, several) => {
                let (path, generations) = (data_dir.join(POINTER), several.to_vec());
                return Err(StorageError::AmbiguousLedger { path, generations });
            }
        };
        let is_new = !leftovers.contains(&current);
        // RocksDB would create an empty database there, and delete the tables as obsolete.
        if !is_new && !generation_dir(data_dir, current).join(ROCKSDB_CURRENT).exists() {
            return Err(StorageError::Corrupt {
                what: "the lease database (its CURRENT file is missing)",
            });
        }
        leftovers.retain(|other| *other != current);
        Ok(Generations { current, leftovers, unusable, named, is_new })
    }

    /// Makes `ledger-current` name the current generation, after that has been loaded.
    pub(crate) fn confirm(&self, data_dir: &Path) -> Result<(), StorageError> {
        if self.named != Some(self.current) {
            if !self.is_new {
                let directory = generation_dir(data_dir, self.current);
                tracing::warn!(event = "ledger_pointer_repaired", directory = %directory.display());
            }
            point_to(data_dir, self.current)?;
        }
        remove(data_dir, self.unusable.iter().copied().filter(|other| *other != self.current));
        Ok(())
    }
}

/// Returns the generations that have data, and those that do not, each in ascending order.
fn list(data_dir: &Path) -> io::Result<(Vec<u64>, Vec<u64>)> {
    let (mut usable, mut unusable) = (Vec::new(), Vec::new());
    let entries = match std::fs::read_dir(data_dir) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok((usable, unusable)),
        entries => entries?,
    };
    for entry in entries {
        let path = entry?.path();
        let number = path.file_name().and_then(|name| name.to_str()?.strip_prefix("ledger-"));
        let Some(generation) = number.and_then(|number| number.parse().ok()) else { continue };
        if path != generation_dir(data_dir, generation) || !path.is_dir() {
            continue;
        }
        let mut has_data = false;
        for file in std::fs::read_dir(&path)? {
            let file = file?.path();
            has_data |= file.ends_with(ROCKSDB_CURRENT) || file.extension() == Some("sst".as_ref());
        }
        let is_usable = has_data && !path.join(UNFINISHED).try_exists()?;
        if is_usable { &mut usable } else { &mut unusable }.push(generation);
    }
    usable.sort_unstable();
    Ok((usable, unusable))
}

/// Makes an empty directory for a snapshot. No start opens it before [`finish`] is called.
pub(crate) fn begin(directory: &Path) -> Result<(), StorageError> {
    let _ = std::fs::remove_dir_all(directory);
    let mark = || {
        std::fs::create_dir(directory)?;
        std::fs::File::create(directory.join(UNFINISHED))?;
        std::fs::File::open(directory)?.sync_all()
    };
    mark().map_err(|source| StorageError::write(DATABASE, "snapshot", source))
}

/// Records that the whole snapshot is durable in its directory.
pub(crate) fn finish(directory: &Path) -> Result<(), StorageError> {
    std::fs::remove_file(directory.join(UNFINISHED))
        .and_then(|()| std::fs::File::open(directory)?.sync_all())
        .map_err(|source| StorageError::write(DATABASE, "snapshot", source))
}

/// Puts a generation in force. This is durable on return, because the directory is synced last.
pub(crate) fn point_to(data_dir: &Path, generation: u64) -> Result<(), StorageError> {
    let write = || {
        let temporary = data_dir.join("ledger-current.new");
        let mut file = std::fs::File::create(&temporary)?;
        file.write_all(generation.to_string().as_bytes())?;
        file.sync_all()?;
        std::fs::rename(&temporary, data_dir.join(POINTER))?;
        std::fs::File::open(data_dir)?.sync_all()
    };
    write().map_err(|source| StorageError::write(DATABASE, "the file ledger-current", source))
}

/// Deletes the directories of generations. Errors are ignored: they only cost disk space.
pub(crate) fn remove(data_dir: &Path, generations: impl IntoIterator<Item = u64>) {
    for generation in generations {
        let _ = std::fs::remove_dir_all(generation_dir(data_dir, generation));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::LedgerStore;
    use crate::ledger::store::tests::{bind, entry, open, preamble, reopen_when_free};
    use tempfile::TempDir;

    /// Returns a data directory with one binding, in the generation after so many snapshots.
    fn stored(snapshots: u64) -> TempDir {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let store = open(&dir);
        store.apply_all(preamble()).expect("applied");
        store.apply_all(vec![entry(3, vec![bind(1, 1, 5)])]).expect("applied");
        let file = dir.path().join("snapshot");
        store.build_snapshot(&file).expect("built");
        for _ in 0..snapshots {
            store.restore_snapshot(&file).expect("restored");
        }
        store.flush().expect("flushed");
        dir
    }

    /// Leaves another generation with data, as a crash during a restore does.
    fn leave(dir: &TempDir, generation: u64, is_finished: bool) -> PathBuf {
        let path = generation_dir(dir.path(), generation);
        begin(&path).expect("made");
        drop(crate::ledger::image::open_database(&path).expect("opens"));
        if is_finished {
            finish(&path).expect("finished");
        }
        path
    }

    #[test]
    fn the_only_ledger_is_opened_whatever_the_pointer_says() {
        for snapshots in [0, 2] {
            let dir = stored(snapshots);
            let pointer = dir.path().join(POINTER);
            let damages: [Option<&[u8]>; 6] =
                [Some(b"2"), Some(b"7"), Some(b"q"), Some(b"\xb1"), Some(b""), None];
            for damage in damages {
                let unfinished = leave(&dir, 7, false);
                match damage {
                    Some(bytes) => std::fs::write(&pointer, bytes).expect("written"),
                    None => std::fs::remove_file(&pointer).expect("removed"),
                }
                assert_eq!(reopen_when_free(&dir).view().bindings_len(), 1, "{damage:?}");
                let repaired = std::fs::read_to_string(&pointer).expect("read");
                assert_eq!(repaired, (snapshots + 1).to_string());
                assert!(!unfinished.exists());
            }
        }
    }

    #[test]
    fn of_two_ledgers_none_is_deleted_before_one_has_served() {
        let dir = stored(2);
        let leftover = leave(&dir, 2, true);
        let point = |text| std::fs::write(dir.path().join(POINTER), text).expect("written");
        point("7");
        let error = LedgerStore::open(dir.path()).err().expect("refused").to_string();
        assert!(error.contains("ledger-2, ledger-3"), "{error}");
        point("2");
        assert_eq!(open(&dir).view().bindings_len(), 0);
        point("3");
        let store = reopen_when_free(&dir);
        assert_eq!(store.view().bindings_len(), 1);
        assert!(leftover.exists());
        store.flush().expect("flushed");
        assert!(!leftover.exists());
    }

    #[test]
    fn a_ledger_without_the_pointer_of_rocksdb_is_not_replaced_by_an_empty_one() {
        let dir = stored(0);
        let current = generation_dir(dir.path(), 1).join(ROCKSDB_CURRENT);
        let aside = dir.path().join("aside");
        std::fs::rename(&current, &aside).expect("moved");
        for _ in 0..2 {
            assert!(matches!(LedgerStore::open(dir.path()), Err(StorageError::Corrupt { .. })));
        }
        std::fs::rename(&aside, &current).expect("moved");
        assert_eq!(reopen_when_free(&dir).view().bindings_len(), 1);
    }
}
