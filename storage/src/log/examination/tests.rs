//! Each kind of file of the log is damaged in each way.

use super::*;
use crate::{Aside, JournalWrite, LogStore, OnDurable, RocksLogStore};
use bytes::Bytes;
use std::ops::Range;
use tempfile::TempDir;

const KEPT: &[&str] = &["lineage"];

fn durably(run: impl FnOnce(OnDurable) -> Result<(), StorageError>) {
    let (sender, receiver) = std::sync::mpsc::channel();
    run(Box::new(move |outcome| sender.send(outcome).expect("the test waits"))).expect("taken");
    receiver.recv().expect("every callback is called").expect("durable");
}

fn open(dir: &Path) -> RocksLogStore {
    assert_eq!(ExaminedLog::of(dir).expect("examined").damage(), None);
    RocksLogStore::open_in(dir, KEPT).expect("opens")
}

fn append(log: &RocksLogStore, indexes: Range<u64>, len: usize) {
    for index in indexes {
        durably(|done| log.append(vec![(index, vec![index as u8; len].into())], done));
    }
}

fn journal(log: &RocksLogStore, numbers: Range<u64>) {
    for number in numbers {
        let record = JournalWrite { number, replaces: None, bytes: vec![1; 100].into() };
        durably(|done| log.append_journal(vec![record], done));
    }
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("made");
    for path in fs::read_dir(from).expect("listed").map(|entry| entry.expect("read").path()) {
        let to = to.join(path.file_name().expect("a name"));
        match path.is_dir() {
            true => copy(&path, &to),
            false => drop(fs::copy(&path, &to).expect("copied")),
        }
    }
}

/// Returns a log with 40 entries in tables and 40 in the write-ahead log, and an older copy of it.
fn stored(has_journal: bool) -> (TempDir, TempDir) {
    let [dir, older] = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
    let log = open(dir.path());
    durably(|done| log.put_mark("lineage", Bytes::from("first"), Some(done)));
    append(&log, 0..40, 300);
    drop(log);
    let log = open(dir.path());
    append(&log, 40..50, 300);
    copy(dir.path(), older.path());
    durably(|done| log.put_mark("lineage", Bytes::from("second"), Some(done)));
    append(&log, 50..80, 300);
    if has_journal {
        journal(&log, 1..101);
    }
    drop(log);
    (dir, older)
}

fn largest(dir: &Path, part: &str) -> PathBuf {
    let paths = fs::read_dir(dir.join("log")).expect("listed");
    let paths = paths.map(|entry| entry.expect("read").path());
    let named =
        paths.filter(|path| path.file_name().expect("a name").to_string_lossy().contains(part));
    named.max_by_key(|path| fs::metadata(path).expect("found").len()).expect("such a file")
}

fn change(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).expect("read");
    change(&mut bytes);
    fs::write(path, bytes).expect("written");
}

fn flip(path: &Path) {
    change(path, |bytes| {
        let middle = bytes.len() / 2;
        bytes[middle] ^= 2;
    });
}

fn cut(path: &Path) {
    change(path, |bytes| bytes.truncate(bytes.len() / 2));
}

fn remove(path: &Path) {
    fs::remove_file(path).expect("removed");
}

/// Repairs a damaged log, and checks what holds after every repair.
fn repaired(dir: &Path, case: &str) -> (RocksLogStore, bool, bool) {
    let contents = |dir: &Path| {
        let paths = fs::read_dir(dir.join("log")).into_iter().flatten().flatten();
        let mut all: Vec<_> =
            paths.map(|file| (file.file_name(), fs::read(file.path()).ok())).collect();
        all.sort();
        all
    };
    let before = contents(dir);
    let examined = ExaminedLog::of(dir).expect(case);
    assert!(examined.damage().is_some(), "{case}");
    let salvage = examined.salvage(None).expect(case);
    let found = (salvage.is_complete, salvage.lacks_journal);
    let aside = Aside::new(dir, "now").expect("made");
    salvage.replace_log(dir, &aside).expect(case);
    assert!(contents(aside.path()) == before, "{case}: the old files have changed");
    let log = open(dir);
    assert_eq!(log.mark("lineage").expect("read"), Some(Bytes::from("second")), "{case}");
    for (expected, (index, entry)) in (0..).zip(log.read(0..100).expect("read")) {
        assert_eq!((index, &entry[..]), (expected, &[expected as u8; 300][..]), "{case}");
    }
    (log, found.0, found.1)
}

// proves [AV-F1]
#[test]
fn every_damage_of_every_file_is_found_and_its_files_are_kept() {
    let damages = [("flip", flip as fn(&Path)), ("cut", cut), ("remove", remove)];
    for part in [".sst", ".log", "MANIFEST", "CURRENT"] {
        for (name, damage) in damages {
            let (dir, _) = stored(false);
            damage(&largest(dir.path(), part));
            let case = format!("{name} {part}");
            let (_, is_complete, lacks_journal) = repaired(dir.path(), &case);
            assert_eq!((is_complete, lacks_journal), (false, false), "{case}");
        }
    }
}

#[test]
fn an_older_or_missing_log_is_found() {
    for has_copy in [true, false] {
        let (dir, older) = stored(true);
        fs::remove_dir_all(dir.path().join("log")).expect("removed");
        if has_copy {
            copy(&older.path().join("log"), &dir.path().join("log"));
        }
        let (log, is_complete, lacks_journal) = repaired(dir.path(), "older");
        assert_eq!((is_complete, lacks_journal), (false, true));
        assert_eq!(log.bounds().last, has_copy.then_some(49));
    }
}

#[test]
fn a_manifest_without_its_last_flush_is_found() {
    let (dir, _) = stored(false);
    let log = open(dir.path());
    let manifest = largest(dir.path(), "MANIFEST");
    let before = fs::read(&manifest).expect("read");
    append(&log, 80..81, 300);
    let families = ["default", schema::ENTRIES, schema::JOURNAL, schema::MARKS];
    let families = families.map(|name| log.column_family(name));
    log.shared.db.flush_cfs_opt(&families, &rocksdb::FlushOptions::default()).expect("flushed");
    // The stamp follows the manifest once a second.
    let stamped = || side_files::read(dir.path()).expect("read").0.map(|stamp| stamp.oldest_wal);
    while stamped() != Some(side_files::oldest_wal(&log.shared.db)) {
        durably(|done| log.put_mark("clock", Bytes::new(), Some(done)));
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
    drop(log);
    fs::write(&manifest, before).expect("written");
    assert!(!repaired(dir.path(), "older manifest").1);
}

#[test]
fn the_journal_is_kept_up_to_the_damage_and_its_loss_is_known() {
    let (dir, _) = stored(true);
    change(&largest(dir.path(), ".log"), |bytes| {
        let in_the_journal = bytes.len() - 2000;
        bytes[in_the_journal] ^= 2;
    });
    // After a power failure the stamp may be old.
    let old = Stamp { has_journal: true, ..Stamp::default() };
    fs::write(dir.path().join("log-stamp"), old.encode()).expect("written");
    let (log, _, lacks_journal) = repaired(dir.path(), "flip");
    assert!(lacks_journal);
    assert!((50..100).contains(&log.read_journal(0, 200).expect("read").len()));

    let (dir, _) = stored(true);
    flip(&largest(dir.path(), ".sst"));
    let (log, _, lacks_journal) = repaired(dir.path(), "entries");
    assert_eq!((lacks_journal, log.read_journal(0, 200).expect("read").len()), (false, 100));
}

#[test]
fn a_journal_that_was_merged_after_the_damage_is_no_loss() {
    let (dir, _) = stored(true);
    change(&largest(dir.path(), ".log"), |bytes| {
        let in_the_journal = bytes.len() - 2000;
        bytes[in_the_journal] ^= 2;
    });
    let path = dir.path().join("log-stamp");
    let stamp = Stamp::decode(&fs::read(&path).expect("read")).expect("it is intact");
    fs::write(&path, Stamp { has_journal: false, ..stamp }.encode()).expect("written");
    assert!(!repaired(dir.path(), "flip").2);
}

#[test]
fn damage_of_entries_that_the_image_has_loses_nothing() {
    let (dir, _) = stored(true);
    change(&largest(dir.path(), ".sst"), |bytes| bytes[10] ^= 2);
    let examined = ExaminedLog::of(dir.path()).expect("examined");
    assert!(examined.damage().is_some());
    let salvage = examined.salvage(Some((39, Bytes::from("position")))).expect("read");
    assert_eq!((salvage.is_complete, salvage.entries.len()), (true, 40));
}

// proves [AV-F1]
#[test]
fn damage_of_purged_entries_is_found_before_a_compaction_meets_it() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let (log, purged) = (open(dir.path()), schema::PURGE_BLOCK_ENTRIES);
    let entries = (0..purged + 10).map(|index| (index, Bytes::from(index.to_string().repeat(9))));
    durably(|done| log.append(entries.collect(), done));
    drop(log);
    // The table is written by this start, and outlives the purge because it has later entries.
    let log = open(dir.path());
    log.purge(purged, Bytes::from("position")).expect("purged");
    append(&log, purged + 10..purged + 11, 1);
    drop(log);
    flip(&largest(dir.path(), ".sst"));
    assert!(ExaminedLog::of(dir.path()).expect("examined").damage().is_some());
}

#[test]
fn a_torn_last_write_and_damaged_side_files_are_no_damage() {
    let (dir, _) = stored(true);
    change(&largest(dir.path(), ".log"), |bytes| bytes.extend([9, 9, 9, 9, 200, 0, 1, 5, 5]));
    assert_eq!(open(dir.path()).bounds().last, Some(79));
    for name in ["log-stamp", "log-marks"] {
        for damage in [flip, cut, remove] {
            damage(&dir.path().join(name));
            drop(open(dir.path()));
            let (stamp, marks) = side_files::read(dir.path()).expect("read");
            assert!(stamp.is_some_and(|stamp| stamp.has_journal) && marks.is_some(), "{name}");
        }
    }
}

#[test]
fn a_log_that_is_flushed_purged_and_opened_again_and_again_is_intact() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    for round in 0..6 {
        let log = open(dir.path());
        // Every second round fills several memtables.
        append(&log, round * 600..(round + 1) * 600, if round % 2 == 0 { 10 } else { 12_000 });
        log.purge(round * 600, Bytes::new()).expect("purged");
        drop(log);
        drop(open(dir.path()));
    }
}

#[test]
fn a_repair_that_is_interrupted_between_its_renames_is_completed() {
    let (dir, older) = stored(false);
    fs::rename(older.path().join("log"), dir.path().join("log-new")).expect("moved");
    assert_eq!(open(dir.path()).bounds().last, Some(79), "the old log is still in its place");
    fs::remove_dir_all(dir.path().join("log")).expect("removed");
    assert_eq!(open(dir.path()).bounds().last, Some(49));
}
