//! The fuzz target of format 5.

use super::Migration;
use super::bytes::raft::Entry;
use super::bytes::records::Head;
use super::replay::Ledger;
use crate::format::rocksdb_log;

/// Reads the octets as a log entry, as a backup, and as a file of RocksDB. Returns true if they are
/// one of the first two.
pub(crate) fn read(octets: &[u8]) -> bool {
    assert!(rocksdb_log::first_damage(octets, 1).is_none_or(|offset| offset <= octets.len()));
    let mut ledger = Ledger::new(Head::default(), None, None).expect("the head is empty");
    // The second time, the commands meet the state that they have made.
    (1..=2).filter_map(|index| Entry::decode(index, octets)).for_each(|entry| ledger.apply(entry));
    ledger.position.is_some() || Migration::read_backup(&mut &octets[..]).is_some()
}
