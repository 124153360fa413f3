//! Tests of what every [`LogStore`] must do, and of crashes.

use super::*;
use crate::testing::faults::FaultyLogStore;
use crate::testing::memory::MemoryLogStore;
use std::sync::mpsc;

fn bytes(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

fn entries(range: Range<u64>) -> Vec<(u64, Bytes)> {
    range.map(|index| (index, bytes(&format!("entry {index}")))).collect()
}

/// Runs an operation and waits until it is durable.
fn durably(run: impl FnOnce(OnDurable)) -> Result<(), StorageError> {
    let (sender, receiver) = mpsc::channel();
    run(Box::new(move |outcome| sender.send(outcome).expect("the test waits")));
    receiver.recv().expect("every callback is called")
}

fn append(store: &dyn LogStore, range: Range<u64>) {
    durably(|on_durable| store.append(entries(range), on_durable).expect("appends"))
        .expect("becomes durable");
}

fn indexes(store: &dyn LogStore, range: Range<u64>) -> Vec<u64> {
    store.read(range).expect("reads").into_iter().map(|(index, _)| index).collect()
}

/// Runs `check` with an empty store of each kind.
fn each_store(check: impl Fn(&dyn LogStore)) {
    check(&MemoryLogStore::synchronous());
    let directory = tempfile::tempdir().expect("a temporary directory");
    check(&RocksLogStore::open(directory.path()).expect("opens"));
}

#[test]
fn appended_entries_are_read_back_and_become_durable() {
    each_store(|store| {
        assert_eq!(store.durable_index(), None);
        append(store, 0..5);
        append(store, 5..8);
        assert_eq!(store.durable_index(), Some(7));
        assert_eq!(store.read(3..100).expect("reads"), entries(3..8));
        assert_eq!(indexes(store, 8..9), Vec::<u64>::new());
    });
}

#[test]
fn a_hole_is_refused() {
    each_store(|store| {
        append(store, 0..3);
        let refused = store.append(entries(4..5), Box::new(|_| ()));
        assert!(matches!(refused, Err(StorageError::LogGap { index: 4 })), "{refused:?}");
        assert_eq!(store.bounds().last, Some(2));
    });
}

#[test]
fn truncation_takes_the_end_and_durability_with_it() {
    each_store(|store| {
        append(store, 0..10);
        store.truncate_after(Some(5)).expect("truncates");
        assert!(store.durable_index() <= Some(5));
        assert_eq!(store.bounds().last, Some(5));
        append(store, 6..7);
        assert_eq!(indexes(store, 0..100), (0..7).collect::<Vec<_>>());
        store.truncate_after(None).expect("truncates");
        assert_eq!(store.bounds(), LogBounds::default());
    });
}

#[test]
fn purge_takes_the_beginning_and_remembers_where() {
    each_store(|store| {
        append(store, 0..3000);
        store.purge(1499, bytes("note")).expect("purges");
        assert_eq!(store.bounds().first, Some(1500));
        assert_eq!(store.bounds().purged, Some((1499, bytes("note"))));
        assert_eq!(indexes(store, 0..1502), vec![1500, 1501]);
        // This purge goes beyond the last entry, as after an installed snapshot.
        store.purge(5000, bytes("snapshot")).expect("purges");
        assert_eq!((store.bounds().first, store.bounds().last), (None, None));
        append(store, 5001..5003);
        assert_eq!(indexes(store, 0..9000), vec![5001, 5002]);
    });
}

#[test]
fn votes_and_marks_are_kept() {
    each_store(|store| {
        assert_eq!(store.vote(), None);
        durably(|done| store.save_vote(bytes("vote"), done).expect("saves")).expect("durable");
        assert_eq!(store.vote(), Some(bytes("vote")));
        durably(|done| store.put_mark("session", bytes("7"), Some(done)).expect("saves"))
            .expect("durable");
        assert_eq!(store.mark("session").expect("reads"), Some(bytes("7")));
        assert_eq!(store.mark("other").expect("reads"), None);
    });
}

#[test]
fn reopening_finds_what_was_written() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    {
        let store = RocksLogStore::open(directory.path()).expect("opens");
        append(&store, 0..2000);
        store.purge(1100, bytes("note")).expect("purges");
        store.truncate_after(Some(1500)).expect("truncates");
        durably(|done| store.save_vote(bytes("vote"), done).expect("saves")).expect("durable");
    }
    let store = RocksLogStore::open(directory.path()).expect("opens");
    assert_eq!(store.vote(), Some(bytes("vote")));
    assert_eq!(
        store.bounds(),
        LogBounds { first: Some(1101), last: Some(1500), purged: Some((1100, bytes("note"))) }
    );
    // No entry is in memory after opening, so this reads the database.
    assert_eq!(store.read(0..5000).expect("reads"), entries(1101..1501));
    assert_eq!(store.durable_index(), Some(1500));
}

#[test]
fn a_second_member_on_the_same_directory_is_refused() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let _store = RocksLogStore::open(directory.path()).expect("opens");
    let refused = RocksLogStore::open(directory.path()).err();
    assert!(matches!(refused, Some(StorageError::Open { .. })), "{refused:?}");
}

#[test]
fn one_sync_serves_everything_that_waited() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let store = RocksLogStore::open(directory.path()).expect("opens");
    let before = store.syncs_total();
    let (sender, receiver) = mpsc::channel();
    let appended = 5000;
    for index in 0..appended {
        let sender = sender.clone();
        let done: OnDurable = Box::new(move |outcome| {
            outcome.expect("becomes durable");
            sender.send(index).expect("the test waits");
        });
        store.append(entries(index..index + 1), done).expect("appends");
    }
    drop(sender);
    let order: Vec<u64> = receiver.iter().collect();
    assert_eq!(order, (0..appended).collect::<Vec<_>>(), "in order, each exactly once");
    let syncs = store.syncs_total() - before;
    assert!(syncs < appended / 2, "{syncs} syncs for {appended} appends");
}

#[test]
fn a_power_failure_leaves_what_was_reported_durable_and_nothing_else_is_promised() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let copy = tempfile::tempdir().expect("a temporary directory");
    let store = RocksLogStore::open(directory.path()).expect("opens");
    append(&store, 0..50);
    // The copied files stand for the disk after a power failure. Data that was not synced is still
    // in the memory of this process.
    for file in std::fs::read_dir(directory.path()).expect("lists") {
        let file = file.expect("lists");
        if file.file_name() != "LOCK" {
            std::fs::copy(file.path(), copy.path().join(file.file_name())).expect("copies");
        }
    }
    append(&store, 50..60);
    let recovered = RocksLogStore::open(copy.path()).expect("opens");
    assert_eq!(indexes(&recovered, 0..100), (0..50).collect::<Vec<_>>());
}

#[test]
fn memory_forgets_what_was_not_synced() {
    let store = MemoryLogStore::manual(Arc::new(|| ()));
    let (sender, receiver) = mpsc::channel();
    let notify = |index: u64| -> OnDurable {
        let sender = sender.clone();
        Box::new(move |_| sender.send(index).expect("the test waits"))
    };
    store.append(entries(0..3), notify(2)).expect("appends");
    store.sync();
    store.append(entries(3..6), notify(5)).expect("appends");
    store.truncate_after(Some(4)).expect("truncates");
    assert_eq!(receiver.try_iter().collect::<Vec<_>>(), vec![2]);
    let recovered = store.crash(None);
    assert_eq!(indexes(&recovered, 0..10), vec![0, 1, 2]);
    assert_eq!(recovered.durable_index(), Some(2));
    assert!(matches!(store.append(entries(5..6), notify(5)), Err(StorageError::Closed)));
    assert_eq!(receiver.try_iter().count(), 0, "no callback runs after a power failure");
}

#[test]
fn a_failed_sync_is_reported_and_never_counted_as_durable() {
    let store = FaultyLogStore::new(Arc::new(MemoryLogStore::synchronous()));
    append(&store, 0..1);
    store.fail_syncs();
    let outcome =
        durably(|done| store.append(entries(1..2), done).expect("the write itself is taken"));
    assert!(matches!(outcome, Err(StorageError::Write { .. })), "{outcome:?}");
    assert_eq!(store.durable_index(), None);
    store.fail_after(0);
    assert!(store.append(entries(2..3), Box::new(|_| ())).is_err());
}

/// Copies a directory. The copy is repeated if files appeared or disappeared meanwhile.
fn copy_directory(from: &Path) -> tempfile::TempDir {
    let names = || -> Vec<_> {
        let entries = std::fs::read_dir(from).expect("a directory").flatten();
        let mut names: Vec<_> = entries.map(|entry| entry.file_name()).collect();
        names.sort();
        names
    };
    loop {
        let copy = tempfile::tempdir().expect("a temporary directory");
        let before = names();
        let copied = before
            .iter()
            .all(|name| std::fs::copy(from.join(name), copy.path().join(name)).is_ok());
        if copied && names() == before {
            return copy;
        }
    }
}

#[test]
fn a_mark_for_which_nobody_waits_is_durable_with_the_next_operation() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let store = RocksLogStore::open(directory.path()).expect("opens");
    let mark_in =
        |path: &Path| RocksLogStore::open(path).and_then(|log| log.mark("a")).expect("reads");
    store.put_mark("a", bytes("first"), None).expect("writes");
    assert_eq!(store.mark("a").expect("reads"), Some(bytes("first")));
    append(&store, 0..1);
    assert_eq!(mark_in(copy_directory(directory.path()).path()), Some(bytes("first")));
    store.put_mark("a", bytes("last"), None).expect("writes");
    drop(store);
    assert_eq!(mark_in(directory.path()), Some(bytes("last")));
}

/// Returns a valid record of RocksDB's write-ahead log, with an empty batch that is long outdated.
fn forged_record() -> Vec<u8> {
    let kind_and_batch = [&[1][..], &1_u64.to_le_bytes(), &0_u32.to_le_bytes()].concat();
    let checksum = crc32c::crc32c(&kind_and_batch).rotate_right(15).wrapping_add(0xa282_ead8);
    [&checksum.to_le_bytes()[..], &12_u16.to_le_bytes(), &kind_and_batch].concat()
}

/// Clients choose most octets of an entry. A recycled file would still have such octets after its
/// last record, and a start would read them as the next one.
#[test]
fn octets_of_clients_are_never_read_as_records_after_a_crash() {
    const LARGE_ENTRIES: u64 = 110;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let store = RocksLogStore::open(directory.path()).expect("opens");
    // Large entries fill several files. Then small ones end at every position of a forged record.
    for index in 0..LARGE_ENTRIES + 40 {
        let is_large = index < LARGE_ENTRIES;
        let entry = vec![(index, forged_record().repeat(if is_large { 3000 } else { 1 }).into())];
        durably(|done| store.append(entry, done).expect("appends")).expect("durable");
        if !is_large {
            let crashed = copy_directory(directory.path());
            let reopened = RocksLogStore::open(crashed.path()).expect("opens after the crash");
            assert!(indexes(&reopened, 0..u64::MAX).into_iter().eq(0..=index), "at {index}");
        }
    }
}

/// Whole files may be deleted only when the mark of their purge is durable.
#[test]
fn a_crash_in_a_purge_leaves_a_log_that_opens() {
    const LEN: u64 = 2_600;
    const ENTRY_BYTES: usize = 40 << 10;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let store = RocksLogStore::open(directory.path()).expect("opens");
    // These bytes cannot be compressed, so the log becomes several files.
    let mut state = 1_u32;
    let noise = std::iter::repeat_with(|| {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (state >> 24) as u8
    });
    let entry: Bytes = noise.take(ENTRY_BYTES).collect();
    for index in 0..LEN {
        store.append(vec![(index, entry.clone())], Box::new(drop)).expect("appends");
    }
    durably(|on_durable| store.save_vote(bytes("vote"), on_durable).expect("votes"))
        .expect("durable");
    // RocksDB deletes no whole files before their first compaction.
    let entries = store.column_family(schema::ENTRIES);
    store.shared.db.compact_range_cf(entries, None::<&[u8]>, None::<&[u8]>);
    store.purge(LEN / 4, bytes("first")).expect("purges");
    // A callback blocks the flusher, as a hanging disk would, so the next purge is not synced.
    let (holding, held) = mpsc::channel();
    let (release, released) = mpsc::channel::<()>();
    let hold = Box::new(move |_| {
        holding.send(()).expect("the test waits");
        released.recv().unwrap_or_default();
    });
    store.save_vote(bytes("again"), hold).expect("votes");
    held.recv().expect("the flusher calls");
    let synced = copy_directory(directory.path());
    store.purge(LEN - 100, bytes("second")).expect("purges");
    let crashed = copy_directory(directory.path());
    drop(release);
    // RocksDB syncs its list of files, but not its write-ahead log: a power failure loses what was
    // written there since.
    for file in std::fs::read_dir(crashed.path()).expect("a directory").flatten() {
        let before = synced.path().join(file.file_name());
        if file.path().extension().is_some_and(|extension| extension == "log") {
            let content = std::fs::read(before).unwrap_or_default();
            std::fs::write(file.path(), content).expect("written");
        }
    }

    let reopened = RocksLogStore::open(crashed.path()).expect("opens after the crash");
    let LogBounds { first, last, purged } = reopened.bounds();
    let (first, last) = (first.expect("entries are left"), last.expect("entries are left"));
    assert_eq!(last, LEN - 1);
    let purged = purged.map(|(index, _)| index);
    assert_eq!(purged, Some(first - 1), "entries are missing after the purged ones");
    let left = indexes(&reopened, first..last + 1);
    assert!(left.into_iter().eq(first..=last), "a hole after {first}");
}

#[test]
fn the_layout_follows_the_version_in_force_and_never_falls() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    for (index, version, layout) in [(1, 6, 9), (2, 7, 10), (3, 6, 10)] {
        let store = RocksLogStore::open(dir.path()).expect("opens");
        store.follow_version(Version(version));
        append(&store, index..index + 1);
        let mark = store.shared.db.get_cf(store.column_family(schema::MARKS), schema::FORMAT);
        assert_eq!(mark.expect("it is read"), Some(vec![0, 0, 0, layout]));
    }
}
