//! The fuzz targets of this crate. Each function panics if something does not hold, and returns
//! true if the octets are accepted.

use crate::format::encoding::{self, CommittedBatch, NEWEST, Stored};
use crate::ledger::backup;
use crate::{StorageError, Table};
use replication_ledger::{
    AddressRange, Batch, Command, LogTime, MemberId, Prefix, Proposal, ReferenceTable, Role,
    Session, Settings, Subnet, Timestamp, Version, apply, invariants,
};
use std::fmt::Debug;

/// A name, and a check that returns false if the octets cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the name of their corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[
    ("log_entry", log_entry),
    ("record", record),
    ("backup", backup_file),
    ("format_5", format_5),
];

/// Checks the content of a log entry. It must stay the same when it is encoded and decoded again.
/// The table of production and the simple one must reach the same state by it.
fn log_entry(octets: &[u8]) -> bool {
    let Ok(Some(batch)) = CommittedBatch::decode(octets).in_force(NEWEST) else { return false };
    let version = Version(octets[0]);
    let proposals = batch.proposals.iter();
    let proposals: Vec<_> = proposals
        .map(|p| encoding::encode_proposal(version, p).expect("it was read in this version"))
        .collect();
    let encoded = encoding::encode_batch_of(version, batch.log_time, &proposals);
    assert_eq!(encoding::decode_batch(&encoded).as_ref().ok(), Some(&batch));
    let (mut table, mut reference) = (Table::default(), ReferenceTable::default());
    for (index, batch) in (1..).zip([cluster(), batch.clone(), batch]) {
        let outcomes = apply(&mut table, index, batch.clone());
        assert_eq!(outcomes, apply(&mut reference, index, batch));
        assert_eq!(invariants::converged(&table, &reference), Ok(()));
    }
    true
}

/// The first entry of a log: two servers and one pool.
fn cluster() -> Batch {
    let mut commands = Vec::new();
    for id in [1, 2] {
        let (member, name) = (MemberId(id), "a".to_owned());
        let enroll = Command::Enroll {
            member,
            name,
            role: Role::Server,
            server_identifier: None,
            key: None,
        };
        commands.extend([enroll, Command::ContactRestored { member, session: Session(1) }]);
    }
    let address = [10, 0, 0, 0].into();
    let pool = AddressRange { first: [10, 0, 0, 1].into(), last: [10, 0, 0, 8].into() };
    let subnet = Subnet { pools: vec![pool], ..Subnet::new(Prefix { address, len: 24 }) };
    let settings = Box::new(Settings { subnets: vec![subnet], ..Settings::default() });
    commands.push(Command::Configure { replaces_revision: 0, settings });
    let proposal = Proposal { member: MemberId(1), session: Session(1), sequence: 1, commands };
    Batch { log_time: LogTime::of(Timestamp::from_seconds(9)), proposals: vec![proposal] }
}

/// A record of the image or the journal. The first octet chooses its type.
fn record(octets: &[u8]) -> bool {
    let Some((kind, record)) = octets.split_first() else { return false };
    match kind {
        0 => round_trips(record, encoding::decode_binding, encoding::encode_binding),
        1 => round_trips(record, encoding::decode_journal_record, encoding::encode_journal_record),
        2 => round_trips(record, encoding::decode_names, encoding::encode_names),
        3 => is_same(encoding::decode_globals(record)),
        4 => is_same(encoding::decode_settings(record)),
        5 => is_same(encoding::decode_host(record)),
        _ => false,
    }
}

/// Checks that a decoded value is encoded and decoded again as it was.
fn is_same<T: Stored + PartialEq + Debug>(decoded: Result<T, StorageError>) -> bool {
    let Ok(value) = decoded else { return false };
    let encoded = encoding::encode_record(NEWEST, &value).expect("the newest version has it all");
    let again = encoding::decode_record::<T>(&encoded, "the same value");
    assert_eq!(again.ok().as_ref(), Some(&value));
    true
}

/// Like [`is_same`], for a record that has fields after its plain form.
fn round_trips<T: PartialEq + Debug>(
    record: &[u8],
    decode: fn(&[u8]) -> Result<T, StorageError>,
    encode: fn(Version, &T) -> Vec<u8>,
) -> bool {
    let Ok(value) = decode(record) else { return false };
    assert_eq!(decode(&encode(NEWEST, &value)).ok(), Some(value));
    true
}

/// Checks a backup as `restore` reads it. It is read as it came, and again with valid checksums,
/// which a fuzzer does not find.
fn backup_file(octets: &[u8]) -> bool {
    // A file with a wrong checksum is refused. So a file that is accepted has valid checksums, and
    // must be accepted again.
    let accepted = backup::check(octets).is_ok();
    let mended = backup::check(&with_checksums(octets)[..]).is_ok();
    assert!(mended || !accepted);
    accepted
}

/// Checks the decoders of format 5, with the octets as they came and with valid checksums.
fn format_5(octets: &[u8]) -> bool {
    crate::v5::fuzz::read(&with_checksums(octets));
    crate::v5::fuzz::read(octets)
}

/// Sets the checksum of each frame, as far as frames can be found by their lengths.
fn with_checksums(octets: &[u8]) -> Vec<u8> {
    let mut octets = octets.to_vec();
    let mut rest = octets.get_mut(backup::MAGIC.len()..).unwrap_or_default();
    while let Some((header, after)) = rest.split_first_chunk_mut::<9>() {
        let len = u32::from_be_bytes([header[0], header[1], header[2], header[3]]) as usize;
        let Some((payload, after)) = after.split_at_mut_checked(len) else { break };
        let checksum = crc32c::crc32c_append(crc32c::crc32c(&header[8..]), payload);
        header[4..8].copy_from_slice(&checksum.to_be_bytes());
        rest = after;
    }
    octets
}

#[cfg(test)]
#[path = "../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
#[path = "../../tests/fuzz/seeds.rs"]
mod seeds;

#[cfg(test)]
pub(crate) mod tests;
