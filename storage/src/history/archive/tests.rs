use super::*;
use crate::{CheckPosition, HistoryKey, repairs_kept};
use replication_ledger::view::contract;
use replication_ledger::{LeaseEnd, LeaseKey, WallClock};
use std::fs;

const ADDED: u32 = 2_000;

fn position(index: u32) -> Position {
    (LogTime::of(Timestamp::from_seconds(index.into())), index.into())
}

fn add(archive: &Archive, numbers: std::ops::RangeInclusive<u32>) {
    let last = position(*numbers.end());
    let ended = |number: u32| {
        let mut binding = contract::sample();
        binding.address = LeaseKey::global(number.into());
        let (time, index) = position(number);
        let holding = Holding::of(&binding, time.at, &WallClock::default());
        (EventId { at: time.at, index, number: 0 }, Event::LeaseEnded(holding, LeaseEnd::Expired))
    };
    let events: Vec<_> = numbers.map(ended).collect();
    archive.add(Version::FIRST, (&events, &[]), last).expect("damage is no error");
}

/// Returns a data directory with half of its history in tables, and half in the write-ahead log.
fn filled() -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a temporary directory");
    for (before, last) in [(0, ADDED / 2), (ADDED / 2, ADDED)] {
        let archive = Archive::open(folder.path(), position(before)).expect("opens");
        add(&archive, before + 1..=last);
        archive.image_flushed().expect("stamps");
    }
    folder
}

fn files(data_dir: &Path, part: &str) -> Vec<PathBuf> {
    let files = fs::read_dir(data_dir.join(DATABASE)).expect("lists");
    let files = files.map(|file| file.expect("lists").path());
    files
        .filter(|path| path.file_name().expect("a name").to_string_lossy().contains(part))
        .collect()
}

fn change(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).expect("reads");
    change(&mut bytes);
    fs::write(path, bytes).expect("writes");
}

fn flip(path: &Path) {
    change(path, |bytes| {
        let at = bytes.len() / 10;
        bytes[at] ^= 2;
    });
}

fn cut(path: &Path) {
    change(path, |bytes| bytes.truncate(bytes.len() / 2));
}

fn remove(path: &Path) {
    fs::remove_file(path).expect("removes");
}

fn check_all(archive: &Archive) {
    let mut position = Some(CheckPosition::default());
    while let Some(from) = position {
        position = archive.with(|history| history.check(&from)).unwrap_or(None);
    }
}

fn found(archive: &Archive, number: u32) -> usize {
    let key = HistoryKey::Address(LeaseKey::global(number.into()));
    archive.with(|history| history.find(&key, Timestamp(0), 9)).expect("reads").len()
}

#[test]
fn an_intact_history_stays() {
    let folder = filled();
    let archive = Archive::open(folder.path(), position(ADDED)).expect("opens");
    check_all(&archive);
    add(&archive, ADDED + 1..=ADDED + 1);
    assert_eq!(
        (repairs_kept(folder.path()), found(&archive, 1), found(&archive, ADDED)),
        (0, 1, 1)
    );
    assert!(archive.gap().expect("reads").is_none());
}

// [AV-F5]
#[test]
fn each_damage_of_each_file_becomes_a_gap() {
    let ways = [("flip", flip as fn(&Path)), ("cut", cut), ("remove", remove)];
    for part in [".sst", ".log", "MANIFEST", "CURRENT"] {
        for (way, damage) in ways {
            let folder = filled();
            files(folder.path(), part).iter().for_each(|path| damage(path));
            let archive = Archive::open(folder.path(), position(ADDED)).expect("opens");
            check_all(&archive);
            add(&archive, ADDED + 1..=ADDED + 1);
            let gap = archive.gap().expect("reads").unwrap_or_else(|| panic!("{way} {part}"));
            assert_eq!(gap.last_event, last_event(position(ADDED)), "{way} {part}");
            assert_eq!((repairs_kept(folder.path()), found(&archive, ADDED + 1)), (1, 1));
            drop(archive);
            Archive::open(folder.path(), position(ADDED + 1)).expect("opens");
            assert_eq!(repairs_kept(folder.path()), 1, "{way} {part}: the new one is intact");
        }
    }
}

#[test]
fn one_flipped_bit_costs_only_the_holdings_around_it() {
    let folder = filled();
    files(folder.path(), ".sst").iter().for_each(|path| flip(path));
    let archive = Archive::open(folder.path(), position(ADDED)).expect("opens");
    check_all(&archive);
    add(&archive, ADDED + 1..=ADDED + 1);
    let salvage = archive.with(History::salvage).expect("reads").expect("it can be opened");
    for records in salvage {
        archive.with(|history| history.add_records(records)).expect("writes");
    }
    let left: usize = (1..=ADDED).map(|number| found(&archive, number)).sum();
    assert!((ADDED as usize - 100..ADDED as usize).contains(&left), "{left} are left");
}

#[test]
fn a_copy_that_began_before_the_newest_gap_does_not_close_it() {
    let folder = filled();
    let archive = Archive::open(folder.path(), position(ADDED)).expect("opens");
    archive.begin_at(position(ADDED + 5), Timestamp(5)).expect("writes");
    let first = archive.gap().expect("reads").expect("it has one");
    archive.begin_at(position(ADDED + 9), Timestamp(9)).expect("writes");
    archive.close_gap(first, |history| history.completed(Timestamp(0))).expect("does nothing");
    let second = archive.gap().expect("reads").expect("it is still there");
    archive.close_gap(second, |history| history.completed(Timestamp(0))).expect("writes");
    assert!(archive.gap().expect("reads").is_none());
}
