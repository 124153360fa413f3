//! Reads the holdings that are intact in a history that was set aside.

use super::copy::HistoryRecord;
use super::{DATABASE, DEFAULT, History, MARKS, layout};
use crate::StorageError;
use crate::damage::{self, scan};
use rocksdb::DB;
use std::path::Path;

/// Key of the name of the folder whose history is not salvaged yet.
const UNSALVAGED: [u8; 3] = [0xff, 0xff, 3];
/// The most records that one call returns.
const RECORDS_MAX: usize = 10_000;

/// An iterator over portions of the records that can still be read.
pub struct HistorySalvage {
    db: DB,
    /// `None` at the end.
    next: Option<Vec<u8>>,
}

impl History {
    pub(super) fn set_unsalvaged(&self, aside: &Path) -> Result<(), StorageError> {
        let name = aside.file_name().unwrap_or_default().as_encoded_bytes();
        self.db.put(UNSALVAGED, name).map_err(unwritten)
    }

    /// Opens the history that this one has replaced, unless that is salvaged or cannot be opened.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn salvage(&self) -> Result<Option<HistorySalvage>, StorageError> {
        let name = self.db.get(UNSALVAGED);
        let name = name.map_err(|source| StorageError::read(DATABASE, "a mark", source))?;
        let Some((name, data_dir)) = name.zip(self.db.path().parent()) else { return Ok(None) };
        let path = damage::folder(data_dir, &String::from_utf8_lossy(&name)).join(DATABASE);
        let (mut options, families) = layout();
        // Otherwise one missing table would hide all others.
        options.set_paranoid_checks(false);
        match damage::open_unchanged(DATABASE, &path, options, families) {
            Ok(db) => Ok(Some(HistorySalvage { db, next: Some(Vec::new()) })),
            Err(_) => self.salvaged().map(|()| None),
        }
    }

    /// Records that nothing is left to salvage.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn salvaged(&self) -> Result<(), StorageError> {
        self.db.delete(UNSALVAGED).map_err(unwritten)
    }
}

fn unwritten(source: rocksdb::Error) -> StorageError {
    StorageError::write(DATABASE, "repair", source)
}

impl Iterator for HistorySalvage {
    type Item = Vec<HistoryRecord>;

    fn next(&mut self) -> Option<Vec<HistoryRecord>> {
        let from = self.next.take()?;
        let mut records = Vec::new();
        let read = scan(&self.db, (DATABASE, DEFAULT), &from, |key, value| {
            if *key >= MARKS[..] {
                return false;
            }
            if records.len() == RECORDS_MAX {
                self.next = Some(key.to_vec());
                return false;
            }
            records.push((key.to_vec(), value.to_vec()));
            true
        });
        if read.is_err() {
            let last = records.last().map_or(&from, |(key, _)| key);
            let is_readable = |key: u128| {
                scan(&self.db, (DATABASE, DEFAULT), &key.to_be_bytes(), |_, _| false).is_ok()
            };
            self.next =
                first_after(number_of(last), is_readable).map(|key| key.to_be_bytes().into());
        }
        Some(records)
    }
}

/// The first 16 octets of a key.
fn number_of(key: &[u8]) -> u128 {
    u128::from_be_bytes(std::array::from_fn(|at| key.get(at).copied().unwrap_or(0)))
}

/// Returns the number after `last` at which damage ends. It is found by steps that double, and then
/// by bisection.
fn first_after(last: u128, is_readable: impl Fn(u128) -> bool) -> Option<u128> {
    let mut steps = (0..u128::BITS).map(|bits| last.saturating_add(1 << bits));
    let mut good = steps.find(|key| *key > last && is_readable(*key))?;
    let mut bad = last + (good - last) / 2;
    while good - bad > 1 {
        let middle = bad + (good - bad) / 2;
        *(if is_readable(middle) { &mut good } else { &mut bad }) = middle;
    }
    Some(good)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_damage_is_found_exactly() {
        for end in [8, 9, 1000, 1 << 100] {
            assert_eq!(first_after(7, |key| key >= end), Some(end));
        }
        assert_eq!(first_after(7, |_| false), None);
        assert_eq!(first_after(u128::MAX, |_| true), None);
    }
}
