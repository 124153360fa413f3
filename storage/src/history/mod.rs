//! The history of all addresses: who had which address, and when.
//!
//! Providers must be able to say who had an address on some day. A year has millions of records,
//! and records that are older than the operator wants must be deleted without rewriting the rest.
//! So a database of its own has each ended [`Holding`] under the day of its end, and keys by which
//! it is found. A day is deleted as a whole.
//!
//! The image thread writes the records before the image, because after a crash the log repeats only
//! the entries after the image. Writing a record twice changes nothing, because its key is the
//! same.
//!
//! A member that gets a snapshot lacks the holdings that ended before it. So the history remembers
//! since when it is complete.

pub(crate) mod archive;
pub(crate) mod copy;
pub(crate) mod events;
pub(crate) mod examination;
pub(crate) mod key;
pub(crate) mod salvage;

use crate::StorageError;
use crate::format::encoding;
use events::EVENTS;
use key::{HistoryFamily, HistoryKey};
use replication_ledger::{Event, EventId, Holding, Timestamp, Version};
use rocksdb::{ColumnFamilyDescriptor, DB, DBCompressionType, Options, WriteBatch, WriteOptions};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};

pub(crate) const DATABASE: &str = "history";
pub(crate) const DEFAULT: &str = rocksdb::DEFAULT_COLUMN_FAMILY_NAME;
const SECONDS_PER_DAY: u64 = 86_400;
/// Keys from this one on belong to no day.
pub(crate) const MARKS: [u8; 2] = [0xff, 0xff];
/// Key of the moment since which the history is complete.
pub(crate) const COMPLETE_SINCE: [u8; 2] = MARKS;

/// The history of one member.
pub struct History {
    pub(crate) db: DB,
    /// The first day that was not deleted.
    first_day: AtomicU16,
}

fn day_of(moment: Timestamp) -> u16 {
    // Enough until the year 2149. The last number is no day.
    u16::try_from(moment.seconds() / SECONDS_PER_DAY).unwrap_or(u16::MAX - 1).min(u16::MAX - 1)
}

/// Returns the options of the database, and its column families.
fn layout() -> (Options, Vec<ColumnFamilyDescriptor>) {
    let mut options = crate::format::schema::common_options();
    options.set_compression_type(DBCompressionType::Lz4);
    options.set_block_based_table_factory(&crate::format::schema::block_options());
    options.set_write_buffer_size(8 << 20);
    // A start reads the whole write-ahead log again.
    options.set_max_total_wal_size(16 << 20);
    // Events are written in the order of their keys, so small files cause no further compaction.
    let mut of_events = options.clone();
    of_events.set_write_buffer_size(4 << 20);
    crate::format::schema::compact_rarely(&mut options);
    let families = [(DEFAULT, options.clone()), (EVENTS, of_events)];
    (options, families.map(|(name, of)| ColumnFamilyDescriptor::new(name, of)).into())
}

impl History {
    /// Opens the history of a data directory. A new one is complete from `now` on.
    ///
    /// # Errors
    /// If the database cannot be opened.
    pub fn open(data_dir: &Path, now: Timestamp) -> Result<History, StorageError> {
        let path = data_dir.join(DATABASE);
        let (options, families) = layout();
        let db = DB::open_cf_descriptors(&options, &path, families).map_err(|source| {
            StorageError::Open { database: DATABASE, path, source: Arc::new(source) }
        })?;
        let history = History { db, first_day: AtomicU16::new(0) };
        if history.complete_since()?.is_none() {
            history.set_complete_since(now)?;
        }
        Ok(history)
    }

    /// Records that holdings which ended before this moment may be missing, and events until this
    /// one. That is durable when this returns.
    pub(crate) fn begin_at(&self, moment: Timestamp, last: EventId) -> Result<(), StorageError> {
        self.set_incomplete()?;
        self.set_complete_since(moment)?;
        self.miss_events_until(last)?;
        self.db.flush_wal(true).map_err(|source| StorageError::write(DATABASE, "a gap", source))
    }

    pub(crate) fn set_complete_since(&self, moment: Timestamp) -> Result<(), StorageError> {
        let value = moment.0.to_be_bytes();
        let written = self.db.put(COMPLETE_SINCE, value);
        written.map_err(|source| StorageError::write(DATABASE, "start time", source))
    }

    /// The moment since which no holding is missing.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn complete_since(&self) -> Result<Option<Timestamp>, StorageError> {
        let value = self.db.get(COMPLETE_SINCE);
        let value =
            value.map_err(|source| StorageError::read(DATABASE, "the beginning", source))?;
        let octets = value.and_then(|value| <[u8; 8]>::try_from(value).ok());
        Ok(octets.map(|octets| Timestamp(u64::from_be_bytes(octets))))
    }

    /// Adds events, the holdings that ended with them, and further holdings. They are durable when
    /// this returns.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn add(
        &self,
        version: Version,
        events: &[(EventId, Event)],
        holdings: &[Holding],
    ) -> Result<(), StorageError> {
        let mut batch = WriteBatch::default();
        self.put_events(version, &mut batch, events)?;
        for holding in events.iter().filter_map(|(_, event)| event.ended_holding()).chain(holdings)
        {
            let day = day_of(holding.end).to_be_bytes();
            let (family, end) = (HistoryFamily::of(holding), key::name_of(holding));
            let key = [&day[..], &[family.records()], &end].concat();
            batch.put(key, encoding::encode_holding(version, holding));
            for other in HistoryKey::all_of(holding).iter().flat_map(|key| key.prefixes(family)) {
                batch.put([&day[..], &other, &end].concat(), []);
            }
        }
        let mut options = WriteOptions::default();
        options.set_sync(true);
        let written = self.db.write_opt(batch, &options);
        written.map_err(|source| StorageError::write(DATABASE, "lease history", source))
    }

    /// Does the same as [`History::find_in`] for IPv4.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn find(
        &self,
        key: &HistoryKey,
        from: Timestamp,
        limit: usize,
    ) -> Result<Vec<Holding>, StorageError> {
        self.find_in(HistoryFamily::Ipv4, key, from, limit)
    }

    /// The holdings with this key that ended at or after `from`, oldest end first, at most `limit`.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn find_in(
        &self,
        family: HistoryFamily,
        key: &HistoryKey,
        from: Timestamp,
        limit: usize,
    ) -> Result<Vec<Holding>, StorageError> {
        let unreadable = |source| StorageError::read(DATABASE, "a holding", source);
        let mut found = Vec::new();
        let mut day = day_of(from);
        // One iterator serves all days, because it keeps the blocks that it has read last.
        let mut entries = self.db.raw_iterator();
        while found.len() < limit {
            // Days without records are passed over.
            entries.seek(day.to_be_bytes());
            entries.status().map_err(unreadable)?;
            let Some(present) = entries.key().and_then(<[u8]>::first_chunk) else { break };
            if *present == COMPLETE_SINCE {
                break;
            }
            day = u16::from_be_bytes(*present);
            let before_day = found.len();
            for prefix in key.prefixes(family) {
                let prefix = [&day.to_be_bytes()[..], &prefix].concat();
                entries.seek(&prefix);
                while let Some((name, value)) = entries.item() {
                    let Some(rest) = name.strip_prefix(&prefix[..]) else { break };
                    let record = match key {
                        HistoryKey::Address(_) | HistoryKey::Prefixes(..) => Some(value.to_vec()),
                        _ => {
                            let record =
                                [&day.to_be_bytes()[..], &[family.records()], rest].concat();
                            self.db.get(record).map_err(unreadable)?
                        }
                    };
                    entries.next();
                    let Some(record) = record else { continue };
                    let holding = encoding::decode_holding(&record)?;
                    if key.matches(&holding) && holding.end >= from {
                        found.push(holding);
                    }
                }
                entries.status().map_err(unreadable)?;
            }
            let mut of_day = found.split_off(before_day);
            of_day.sort_by_key(|holding| (holding.end, holding.begin, holding.client.clone()));
            // A record that 0.2.0 has written or copied has another key, so it may be there twice.
            of_day.dedup();
            found.append(&mut of_day);
            day += 1;
        }
        found.truncate(limit);
        Ok(found)
    }

    /// Deletes the days that ended before this moment.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn forget(&self, before: Timestamp) -> Result<(), StorageError> {
        let day = day_of(before);
        if self.first_day.fetch_max(day, Ordering::Relaxed) >= day {
            return Ok(());
        }
        let (first, end) = ([0, 0], day.to_be_bytes());
        let failed = |source| StorageError::write(DATABASE, "expired history", source);
        let mut batch = WriteBatch::default();
        batch.delete_range(first, end);
        self.db.write(batch).map_err(failed)?;
        self.db.delete_file_in_range(first, end).map_err(failed)?;
        let begin = Timestamp::from_seconds(u64::from(day) * SECONDS_PER_DAY);
        match self.complete_since()? < Some(begin) {
            true => self.set_complete_since(begin),
            false => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::view::contract;
    use replication_ledger::{ClientKey, HeldSince, LeaseEnd, LeaseKey, WallClock};

    const DAY: u64 = SECONDS_PER_DAY;

    /// Client `client` had address `address` from `begin` to `end`, in seconds.
    fn holding(address: u32, client: u8, begin: u64, end: u64) -> Holding {
        let mut binding = contract::sample();
        binding.address = LeaseKey::global(address.into());
        binding.client = ClientKey::from_identifier(&[client]);
        binding.details = replication_ledger::Details::relayed(vec![1, 1, client, 2, 1, 9].into());
        binding.held_since = HeldSince::at(Timestamp::from_seconds(begin));
        Holding::of(&binding, Timestamp::from_seconds(end), &WallClock::default())
    }

    #[test]
    fn holders_are_found_by_each_key_until_their_day_is_forgotten() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let first = [holding(1, 1, 5, DAY + 5), holding(1, 2, DAY + 6, 3 * DAY)];
        let other = [holding(2, 2, 7, 9), holding(1, 3, DAY + 6, 3 * DAY)];
        let ended = |holding: &Holding| Event::LeaseEnded(holding.clone(), LeaseEnd::Expired);
        let all: Vec<(EventId, Event)> = (1..)
            .zip(first.iter().chain(&other))
            .map(|(index, holding)| (EventId { index, ..EventId::default() }, ended(holding)))
            .collect();
        {
            let history = History::open(folder.path(), Timestamp(9)).expect("opens");
            // After a crash, the log repeats what the image lacks.
            for _ in 0..2 {
                history.add(Version::FIRST, &all, &[]).expect("writes");
            }
        }
        let history = History::open(folder.path(), Timestamp(99)).expect("opens");
        assert_eq!(history.complete_since().expect("reads"), Some(Timestamp(9)));
        let check = |key: &HistoryKey, from: u64, expected: &[&Holding]| {
            let mut found = history.find(key, Timestamp::from_seconds(from), 10).expect("reads");
            found.sort_by_key(|holding| (holding.end, holding.client.clone()));
            assert_eq!(found.iter().collect::<Vec<_>>(), expected, "{key:?} from {from}");
        };
        let address = HistoryKey::Address(LeaseKey::global(1.into()));
        check(&address, 0, &[&first[0], &first[1], &other[1]]);
        check(&address, DAY + 6, &[&first[1], &other[1]]);
        check(&HistoryKey::Client(ClientKey::from_identifier(&[2])), 0, &[&other[0], &first[1]]);
        check(&HistoryKey::CircuitId(vec![3]), 0, &[&other[1]]);
        check(&HistoryKey::RemoteId(vec![9]), 0, &[&other[0], &first[0], &first[1], &other[1]]);
        check(&HistoryKey::RemoteId(vec![8]), 0, &[]);
        history.forget(Timestamp::from_seconds(2 * DAY)).expect("deletes");
        check(&address, 0, &[&first[1], &other[1]]);
        let since = history.complete_since().expect("reads");
        assert_eq!(since, Some(Timestamp::from_seconds(2 * DAY)));
    }

    // proves [AV-J2]
    #[test]
    fn records_of_one_client_that_begin_in_the_same_second_are_all_kept() {
        let (short, long) = (holding(1, 1, 5, 31), holding(1, 1, 5, 50));
        for order in [[&short, &long], [&long, &short]] {
            let folder = tempfile::tempdir().expect("a temporary directory");
            let history = History::open(folder.path(), Timestamp(9)).expect("opens");
            for holding in order {
                history.add(Version::FIRST, &[], std::slice::from_ref(holding)).expect("writes");
            }
            for key in [HistoryKey::Address(long.address), HistoryKey::CircuitId(vec![1])] {
                let found = history.find(&key, Timestamp(0), 9).expect("reads");
                assert_eq!(found, [short.clone(), long.clone()]);
            }
        }
    }

    #[test]
    fn a_record_that_is_also_stored_under_an_older_key_is_found_once() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let history = History::open(folder.path(), Timestamp(9)).expect("opens");
        let holdings = [holding(1, 1, 5, 31)];
        history.add(Version::FIRST, &[], &holdings).expect("writes");
        let mut copies = history.records_after(&[], usize::MAX).expect("reads");
        copies.iter_mut().filter_map(|(key, _)| key.last_mut()).for_each(|hash| *hash ^= 1);
        history.add_records(copies).expect("writes");
        let found = history.find(&HistoryKey::Address(holdings[0].address), Timestamp(0), 9);
        assert_eq!(found.expect("reads"), holdings);
    }

    #[test]
    fn holders_of_one_second_are_in_their_order() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let history = History::open(folder.path(), Timestamp(9)).expect("opens");
        let holdings = (0..20).map(|number| {
            let holding = holding(1, 20 - number, 5, 5);
            Holding { end: holding.end.plus_millis(number.into()), ..holding }
        });
        let holdings: Vec<Holding> = holdings.collect();
        let ended = holdings.iter().map(|holding| {
            let id = EventId { index: holding.end.0, ..EventId::default() };
            (id, Event::LeaseEnded(holding.clone(), LeaseEnd::Expired))
        });
        history.add(Version::FIRST, &ended.collect::<Vec<_>>(), &[]).expect("writes");
        let address = HistoryKey::Address(LeaseKey::global(1.into()));
        assert_eq!(history.find(&address, Timestamp(0), 99).expect("reads"), holdings);
    }
}
