//! Data directories whose logs and marks differ, and the ledger that is filled from them.

use super::super::{MigrationError, MigrationSource};
use super::*;
use crate::LedgerStore;
use replication_ledger::RequestedNames::Unsaid;
use replication_ledger::{BindingKey, DnsNames, LedgerView, PastView};
use rocksdb::{DB, Options};

fn migrated(store: &TempDir, members: &[u64]) -> Result<Migration, MigrationError> {
    let paths: Vec<_> = members.iter().map(|id| store.path().join(format!("{id}/data"))).collect();
    Migration::of_directories(&paths, Timestamp::NEVER)
}

fn refusal(store: &TempDir) -> String {
    migrated(store, &[1, 2]).err().expect("it is refused").to_string()
}

/// Writes a value into the log's database of a member, or deletes it.
fn write(store: &TempDir, member: u64, family: &str, key: &[u8], value: Option<&[u8]>) {
    let path = store.path().join(format!("{member}/data/log"));
    let db =
        DB::open_cf(&Options::default(), path, ["entries", "journal", "marks"]).expect("opens");
    let family = db.cf_handle(family).expect("it is open");
    value.map_or_else(|| db.delete_cf(family, key), |v| db.put_cf(family, key, v)).expect("writes");
}

/// Appends an entry of member 1 to the log of a member. Its commit mark stays.
fn append(store: &TempDir, member: u64, later_terms: u64, command: Vec<u8>) {
    let ledger = migrated(store, &[member]).expect("it is whole").ledger;
    // The merge of the journals has taken the next index.
    let next = ledger.position.expect("it has entries");
    let bytes = entry(&ledger, next.term + later_terms, ledger.stamp.latest, 1, &[command]);
    write(store, member, "entries", &next.index.to_be_bytes(), Some(&bytes));
}

#[test]
fn entries_that_are_not_known_as_committed_count_if_their_log_is_the_newest() {
    let store = unpacked();
    let address = unused_address(&ledger_of_backup(&store), 1);
    let holder = |members| {
        let ledger = migrated(&store, members).expect("it is whole").ledger;
        ledger.bindings[&address].client.clone()
    };
    for _ in 0..3 {
        append(&store, 1, 0, bind(address, 1, 60, Unsaid));
    }
    assert_eq!(holder(&[2, 1]), client(1));
    // A later leader has replaced those entries, but only in the shorter log.
    append(&store, 2, 9, bind(address, 2, 60, Unsaid));
    assert_eq!((holder(&[1, 2]), holder(&[2, 1])), (client(2), client(2)));
    let migration = migrated(&store, &[1, 2]).expect("it is whole");
    let has_journal =
        matches!(migration.source, MigrationSource::Directories { journal_records: 30, .. });
    assert!(has_journal && migration.is_complete(), "{:?}", migration.source);
}

#[test]
fn the_marks_of_another_cluster_or_epoch_are_refused() {
    let store = unpacked();
    let cluster = migrated(&store, &[1]).expect("it is whole").cluster;
    let mark = |cluster: u128, epoch: u64| {
        let mark = [&cluster.to_be_bytes()[..], &epoch.to_be_bytes(), &[0; 17]].concat();
        write(&store, 2, "marks", b"mark/lineage", Some(&mark));
        refusal(&store)
    };
    assert!(mark(cluster + 1, 0).contains("2/data belong to different clusters"));
    assert!(mark(cluster, 1).contains("2/data (cluster generation 1) diverged"));
    write(&store, 2, "marks", b"mark/lineage", None);
    assert!(refusal(&store).contains("2/data never joined"));
}

#[test]
fn a_gap_in_the_log_or_the_journal_is_refused() {
    let store = unpacked();
    write(&store, 1, "journal", &7_u64.to_be_bytes(), None);
    assert!(refusal(&store).contains("1/data/log is damaged: journal record 7 is missing"));
    let index = ledger_of_backup(&store).position.expect("it has entries").index - 1;
    for member in [1, 2] {
        write(&store, member, "entries", &index.to_be_bytes(), None);
    }
    assert!(refusal(&store).contains(&format!("log is damaged: log entry {index} is missing")));
}

#[test]
fn a_filled_ledger_has_everything_on_its_disk() {
    let store = unpacked();
    let backup = ledger_of_backup(&store);
    let address = unused_address(&backup, 1);
    let name = b"\x02pc\0"[..].into();
    let names = DnsNames { name, ttl_seconds: 600, forward: true, reverse: false };
    append(&store, 1, 0, bind(address, 1, 60, RequestedNames::Names(Box::new(names))));
    let mut migration = migrated(&store, &[1, 2]).expect("it is whole");
    let former = BindingKey::RemoteId(b"former"[..].into());
    migration.ledger.identifiers.insert(former.clone());
    migration.ledger.stop_time();
    let (bindings, names) = (migration.ledger.bindings.clone(), migration.ledger.names.clone());
    let folder = store.path().join("3");
    std::fs::create_dir(&folder).expect("creates");
    let ledger = LedgerStore::open(&folder).expect("opens");
    migration.fill(&ledger, MemberId(3)).expect("fills");
    ledger.flush().expect("flushes");
    let copy = store.path().join("snapshot");
    ledger.build_snapshot(&copy).expect("writes");
    ledger.restore_snapshot(&copy).expect("loads what is on the disk");
    ledger.audit().expect("memory, records and indexes agree");
    assert_eq!(ledger.past().expect("reads").knows(&former), Ok(true));
    assert_eq!(ledger.membership(), backup.membership);
    assert!(ledger.config_revision(2).expect("reads").is_some());
    let view = ledger.view();
    assert!(view.bindings_from(VpnAddress::FIRST).eq(bindings.values()));
    assert_eq!(view.names().get(address).map(|entry| &**entry), Some(&names[&address]));
    assert_eq!(view.globals().settings, backup.globals.settings);
}

#[test]
fn a_backup_that_is_not_whole_is_refused() {
    let whole = std::fs::read(unpacked().path().join("backup")).expect("reads");
    let is_accepted = |bytes: &[u8]| Migration::read_backup(&mut &bytes[..]).is_some();
    assert!(is_accepted(&whole) && !is_accepted(&[&whole[..], b"x"].concat()));
    for position in (0..whole.len()).step_by(211).chain([whole.len() - 1]) {
        let mut changed = whole.clone();
        changed[position] ^= 0x40;
        assert!(!is_accepted(&changed) && !is_accepted(&whole[..position]), "byte {position}");
    }
}
