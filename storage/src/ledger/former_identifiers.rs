//! Deletes the Remote-IDs and Relay-IDs that no binding has had for as long as the history is kept.
//!
//! Images and snapshots write them without a time. Each gets the time of the first pass that finds it.

use crate::StorageError;
use crate::damage::scan;
use crate::format::schema::ledger::IDENTIFIERS;
use crate::ledger::image::{DATABASE, column_family, without_wal};
use replication_ledger::Timestamp;
use rocksdb::{DB, WriteBatch};

/// The most changes that are written at once.
const BATCH_LEN: usize = 10_000;

/// Makes one pass over all former identifiers. `now` is the log's time.
pub(crate) fn forget_identifiers(
    db: &DB,
    now: Timestamp,
    keep_seconds: u32,
) -> Result<(), StorageError> {
    let family = column_family(db, IDENTIFIERS)?;
    let mut next = Some(Vec::new());
    while let Some(from) = next.take() {
        let mut batch = WriteBatch::default();
        scan(db, (DATABASE, IDENTIFIERS), &from, |key, value| {
            if batch.len() == BATCH_LEN {
                next = Some(key.to_vec());
                return false;
            }
            match value.try_into().map(|octets| Timestamp(u64::from_be_bytes(octets))) {
                Ok(lost) if lost.plus_seconds(keep_seconds) < now => batch.delete_cf(family, key),
                Ok(_) => {}
                Err(_) => batch.put_cf(family, key, now.0.to_be_bytes()),
            }
            true
        })?;
        let written = db.write_opt(batch, &without_wal());
        written.map_err(|source| StorageError::write(DATABASE, "former identifiers", source))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::image::open_database;

    #[test]
    fn an_identifier_goes_when_it_has_been_lost_for_as_long_as_the_history_is_kept() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let db = open_database(folder.path()).expect("opens");
        let family = column_family(&db, IDENTIFIERS).expect("it is there");
        let lose = |key: u32| db.put_cf(family, key.to_be_bytes(), []).expect("writes");
        let left_at = |seconds| {
            forget_identifiers(&db, Timestamp::from_seconds(seconds), 100).expect("writes");
            db.iterator_cf(family, rocksdb::IteratorMode::Start).count()
        };
        (0..25_000).for_each(lose);
        assert_eq!(left_at(1_000), 25_000);
        lose(7);
        assert_eq!([1_100, 1_101, 1_201].map(left_at), [25_000, 1, 0]);
    }
}
