use super::*;
use crate::ledger::store::tests::{bind, entry, open, preamble, reopen_when_free};
use crate::{CommittedEntry, EntryContent, IndexKey};
use proptest::prelude::*;
use replication_ledger::{
    Command, Details, HardwareAddress, LedgerView, ReferencePast, ReferenceTable,
};

/// Addresses and identifiers are few, so that many steps use the same ones.
const ADDRESSES: u32 = 12;
const IDENTIFIERS: u8 = 4;

/// Binds an address to the client that always has it, behind a relay with these identifiers.
fn bind_behind(offset: u32, remote_id: Option<u8>, relay_id: Option<u8>) -> Command {
    let Command::Bind(mut bound) = bind(offset, offset, 0) else { unreachable!("bind binds") };
    let sub_option = |code, value: Option<u8>| value.map(|value| vec![code, 1, value]);
    let both = [sub_option(2, remote_id), sub_option(12, relay_id)];
    bound.details =
        Details::relayed(both.into_iter().flatten().flatten().collect::<Vec<u8>>().into());
    Command::Bind(bound)
}

fn apply_to(model: &mut ReferenceTable, entry: &CommittedEntry) {
    let EntryContent::Batch(bytes) = &entry.content else { unreachable!("all are batches") };
    let batch = encoding::decode_batch(bytes).expect("encoded here");
    replication_ledger::apply(model, entry.index, batch);
}

/// Returns all keys that a record may have, and one of each kind that no record has.
fn keys() -> Vec<BindingKey> {
    let mut keys = Vec::new();
    for value in 0..=IDENTIFIERS {
        keys.push(BindingKey::RemoteId(vec![value].into()));
        keys.push(BindingKey::RelayId(vec![value].into()));
    }
    for client in 1..=ADDRESSES + 1 {
        let octets = client.to_be_bytes();
        keys.push(BindingKey::ClientIdentifier(octets[..].into()));
        keys.push(BindingKey::Hardware(HardwareAddress::new(1, &octets)));
    }
    keys
}

/// Reads all addresses in pages, as a bulk leasequery does.
fn pages(past: &impl PastView, key: &BindingKey, limit: usize) -> Vec<LeaseKey> {
    let (mut all, mut after) = (Vec::new(), None);
    loop {
        let page = past.addresses(key, after, limit).expect("read");
        after = page.last().copied();
        match after {
            Some(_) => all.extend(page),
            None => return all,
        }
    }
}

fn check(store: &LedgerStore, past: &Past, model: &ReferencePast) {
    assert_eq!(past.index(), model.index());
    for key in keys() {
        assert_eq!(past.knows(&key), model.knows(&key), "{key:?}");
        assert_eq!(pages(past, &key, 3), pages(model, &key, usize::MAX), "{key:?}");
    }
    // A bulk leasequery reads unchanged records from memory, and changed ones from the past.
    let view = store.view();
    for present in view.bindings_from(LeaseKey::FIRST) {
        let unchanged = present.changed_index <= past.index();
        let seen = match unchanged {
            true => Some(present.clone()),
            false => past.binding(present.address).expect("read"),
        };
        assert_eq!(seen, model.binding(present.address).expect("read"));
    }
}

type Step = (u32, Option<u8>, Option<u8>, u8);

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let identifier = || proptest::option::of(0..IDENTIFIERS);
    proptest::collection::vec((1..=ADDRESSES, identifier(), identifier(), 0..12u8), 1..80)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]
    #[test]
    fn a_past_is_what_a_clone_taken_then_would_be(steps in steps()) {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let store = open(&dir);
        let mut model = ReferenceTable::default();
        let mut held: Vec<(Past, ReferencePast)> = Vec::new();
        for entry in preamble() {
            apply_to(&mut model, &entry);
            store.apply_all(vec![entry]).expect("applied");
        }
        for (index, (address, remote_id, relay_id, then)) in (3..).zip(steps) {
            let entry = entry(index, vec![bind_behind(address, remote_id, relay_id)]);
            apply_to(&mut model, &entry);
            store.apply_all(vec![entry]).expect("applied");
            match then {
                0 => held.push((store.past().expect("taken"), model.past())),
                1 => drop(store.flush().expect("flushed")),
                2 => drop(held.pop()),
                _ => {}
            }
        }
        for (past, model) in &held {
            check(&store, past, model);
        }
        check(&store, &store.past().expect("taken"), &model.past());
        store.audit().expect("identifiers and indexes agree with records");
    }
}

#[test]
fn a_line_with_a_thousand_addresses_is_listed_completely_while_they_change() {
    const ADDRESSES: u32 = 1000;
    let dir = tempfile::tempdir().expect("a temporary directory");
    let store = open(&dir);
    store.apply_all(preamble()).expect("applied");
    let line = |addresses: std::ops::RangeInclusive<u32>, remote_id| {
        addresses.map(|address| bind_behind(address, Some(remote_id), None)).collect()
    };
    store.apply_all(vec![entry(3, line(1..=ADDRESSES, 1))]).expect("applied");
    let past = store.past().expect("taken");
    store.apply_all(vec![entry(4, line(1..=400, 2))]).expect("applied");
    let key = |remote_id: u8| BindingKey::RemoteId(vec![remote_id].into());
    assert_eq!(pages(&past, &key(1), 128).len(), ADDRESSES as usize);
    assert_eq!(pages(&past, &key(2), 128), []);
    let now = |remote_id| store.addresses_by(IndexKey::RemoteId, &[remote_id]).expect("read");
    assert_eq!([now(1).len(), now(2).len()], [600, 400]);
}

#[test]
fn identifiers_are_remembered_over_restarts_and_by_who_gets_a_snapshot() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let store = open(&dir);
    store.apply_all(preamble()).expect("applied");
    // Both are in one entry, so no image is written between them.
    let gone_at_once = vec![bind_behind(1, Some(0), Some(1)), bind_behind(1, Some(2), None)];
    store.apply_all(vec![entry(3, gone_at_once)]).expect("applied");
    store.flush().expect("flushed");
    let file = dir.path().join("snapshot");
    store.build_snapshot(&file).expect("built");
    let other_dir = tempfile::tempdir().expect("a temporary directory");
    let other = open(&other_dir);
    other.restore_snapshot(&file).expect("restored");
    drop(store);
    let store = reopen_when_free(&dir);
    for store in [store, other] {
        let past = store.past().expect("taken");
        let check = |key: BindingKey, known: bool, addresses: usize| {
            assert_eq!(past.knows(&key), Ok(known), "{key:?}");
            let found = past.addresses(&key, None, 9).map(|found| found.len());
            assert_eq!(found, Ok(addresses), "{key:?}");
        };
        check(BindingKey::RemoteId(vec![0].into()), true, 0);
        check(BindingKey::RelayId(vec![1].into()), true, 0);
        check(BindingKey::RemoteId(vec![2].into()), true, 1);
        check(BindingKey::RelayId(vec![2].into()), false, 0);
        store.audit().expect("identifiers agree with records");
    }
}

#[test]
fn a_past_outlives_the_database_that_a_snapshot_replaces() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let other_dir = tempfile::tempdir().expect("a temporary directory");
    let (store, other) = (open(&dir), open(&other_dir));
    let mut model = ReferenceTable::default();
    for entry in preamble().into_iter().chain([entry(3, vec![bind_behind(1, Some(1), None)])]) {
        apply_to(&mut model, &entry);
        store.apply_all(vec![entry.clone()]).expect("applied");
        other.apply_all(vec![entry]).expect("applied");
    }
    let (past, model) = (store.past().expect("taken"), model.past());
    let newer = (1..=ADDRESSES).map(|n| bind_behind(n, Some(2), Some(2))).collect();
    other.apply_all(vec![entry(4, newer)]).expect("applied");
    let file = other_dir.path().join("snapshot");
    other.build_snapshot(&file).expect("built");
    store.restore_snapshot(&file).expect("restored");

    check(&store, &past, &model);
    let old = dir.path().join("ledger-1");
    assert!(old.exists(), "it is being read");
    drop(past);
    assert!(!old.exists(), "nobody reads it any more");
    store.audit().expect("the new one is whole");
}
