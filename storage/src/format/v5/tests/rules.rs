//! The replay of log entries, and the steps after it.

use super::super::bytes::decode;
use super::super::bytes::raft::Entry;
use super::super::bytes::records::{Head, JournalRecord};
use super::super::directory::Directory;
use super::*;
use replication_ledger::RequestedNames::Unsaid;
use replication_ledger::{BindingState, DnsNames, DnsResult, VpnRange};

const RELEASE: u8 = 1;
const EXPIRE: u8 = 4;
const FREE: u8 = 5;
const DISOWN: u8 = 6;
const GRANT: u8 = 7;
const REMOVE: u8 = 9;
const CONTACT_LOST: u8 = 10;
const SETTLE: u8 = 12;
const ASSERT_PARTNER_DOWN: u8 = 16;
const DNS_RESULT: u8 = 19;

/// Applies commands of a member, so many seconds after the last entry. Returns their index.
fn apply(ledger: &mut Ledger, seconds: u32, member: u64, commands: &[Vec<u8>]) -> u64 {
    let last = ledger.position.expect("it has entries");
    let bytes =
        entry(ledger, last.term, ledger.stamp.latest.plus_seconds(seconds), member, commands);
    ledger.apply(Entry::decode(last.index + 1, &bytes).expect("an entry"));
    last.index + 1
}

fn holder(ledger: &Ledger, address: VpnAddress) -> Option<(ClientKey, BindingState)> {
    ledger.bindings.get(&address).map(|binding| (binding.client.clone(), binding.state))
}

fn active(number: u8) -> Option<(ClientKey, BindingState)> {
    Some((client(number), BindingState::Active))
}

fn settle(index: u64) -> Vec<u8> {
    encoded((SETTLE, vec![(1_u8, index), (2, index)]))
}

/// A promise (0) or release (1) for an address without a binding.
fn record(
    id: (u64, u64),
    kind: u8,
    address: VpnAddress,
    number: u8,
    at: Timestamp,
) -> JournalRecord {
    let ((member, sequence), session, base_index) = (id, 9_u8, 0_u8);
    let lease = (address, client(number), hardware(number), at.plus_seconds(600), at);
    let record = (member, session, sequence, kind, lease, base_index, false, details(Unsaid));
    decode(&encoded((5_u8, record))).expect("a record")
}

#[test]
fn the_whole_log_leads_to_the_backup() {
    let store = unpacked();
    let backup = ledger_of_backup(&store);
    let directory = Directory::open(&store.path().join("1/data")).expect("opens");
    let mut ledger = Ledger::new(Head::default(), None, None).expect("an empty ledger");
    for index in 0..=backup.position.expect("it has entries").index {
        ledger.apply(directory.entry(index).expect("reads").expect("nothing is purged"));
    }
    for binding in ledger.bindings.values_mut().filter(|binding| !binding.is_held()) {
        // The backup does not say when an ended lease began.
        binding.held_since = backup.bindings[&binding.address].held_since;
    }
    assert_eq!(ledger.bindings.values().filter(|binding| binding.is_held()).count(), 220);
    assert_eq!(ledger.bindings, backup.bindings);
    assert_eq!(ledger.globals, backup.globals);
    assert_eq!((ledger.text, ledger.membership), (backup.text, backup.membership));
}

#[test]
fn an_address_has_its_next_client_as_soon_as_format_5_gave_it_away() {
    let mut ledger = ledger_of_backup(&unpacked());
    let address = unused_address(&ledger, 1);
    apply(&mut ledger, 0, 2, &[bind(address, 9, 3600, Unsaid)]);
    assert_eq!(holder(&ledger, address), None, "member 2 does not own it");
    apply(&mut ledger, 0, 1, &[bind(address, 1, 3600, Unsaid)]);
    let (expire, free) = (encoded((EXPIRE, vec![address])), encoded((FREE, vec![address])));
    let next = [expire, free, bind(address, 2, 60, Unsaid)];
    apply(&mut ledger, 3599, 1, &next);
    assert_eq!(holder(&ledger, address), active(1));
    // By today's rules, the lease would last 3.6 s longer.
    let ended = apply(&mut ledger, 1, 1, &next);
    assert_eq!(holder(&ledger, address), Some((client(1), BindingState::Expired)), "not settled");
    apply(&mut ledger, 0, 1, &[&[settle(ended)], &next[..]].concat());
    assert_eq!(holder(&ledger, address), active(2));
}

#[test]
fn addresses_of_a_lost_member_move_when_its_authority_is_over() {
    let mut ledger = ledger_of_backup(&unpacked());
    let address = unused_address(&ledger, 2);
    let range = VpnRange::one(address);
    let range = (range.vpn, range.first, range.last);
    let take = [
        encoded((DISOWN, range)),
        encoded((GRANT, range, Some(1_u8))),
        bind(address, 1, 60, Unsaid),
    ];
    apply(&mut ledger, 0, 1, &[encoded((CONTACT_LOST, 2_u8))]);
    apply(&mut ledger, 0, 2, &[bind(address, 2, 60, Unsaid)]);
    let settings = &ledger.globals.settings;
    let wait = settings.mclt_max_seconds + settings.margin_seconds;
    apply(&mut ledger, wait - 1, 1, &take);
    assert_eq!(holder(&ledger, address), None);
    apply(&mut ledger, 1, 1, &take);
    assert_eq!(holder(&ledger, address), active(1));
}

#[test]
fn a_lossy_recovery_keeps_its_wait() {
    let mut ledger = ledger_of_backup(&unpacked());
    let address = unused_address(&ledger, 1);
    let bound = apply(&mut ledger, 0, 1, &[bind(address, 1, 60, Unsaid)]);
    let (epoch, survivor, empty, lossy) = (1_u8, 1_u8, 0_u8, Some((60_u8, true)));
    apply(
        &mut ledger,
        1,
        1,
        &[encoded((ASSERT_PARTNER_DOWN, epoch, survivor, empty, empty, lossy))],
    );
    apply(&mut ledger, 1, 1, &[bind(address, 1, 60, Unsaid)]);
    assert_eq!(ledger.bindings[&address].changed_index, bound, "the renewal is refused");
    assert!(ledger.globals.epoch == 1 && ledger.globals.members[&MemberId(2)].removed);
    let assertion = ledger.globals.assertion.expect("it is kept");
    assert_eq!(assertion.wait_until, assertion.at.plus_seconds(520 * 7 * 24 * 3600 + 10));
}

#[test]
fn dns_names_follow_their_lease() {
    let mut ledger = ledger_of_backup(&unpacked());
    let address = unused_address(&ledger, 1);
    let name = b"\x02pc\0"[..].into();
    let records = DnsNames { name, ttl_seconds: 600, forward: true, reverse: true };
    let names = RequestedNames::Names(Box::new(records.clone()));
    let result = |serial: u64, result| encoded((DNS_RESULT, address, serial, result, 30_u8));
    let serial = apply(&mut ledger, 0, 1, &[bind(address, 1, 60, names)]);
    apply(&mut ledger, 0, 1, &[result(serial, DnsResult::Denied)]);
    assert_eq!(ledger.names[&address].due, Some(ledger.stamp.latest.plus_seconds(30)));
    let renewal = bind(address, 1, 60, Unsaid);
    let renewed = apply(&mut ledger, 0, 1, &[result(serial, DnsResult::Done), renewal]);
    let entry = &ledger.names[&address];
    assert_eq!((entry.due, entry.to_add().map(|names| &names.records)), (None, Some(&records)));
    let released = apply(&mut ledger, 0, 1, &[encoded((RELEASE, address, client(1), renewed))]);
    apply(&mut ledger, 0, 1, &[result(serial, DnsResult::Done)]);
    assert_eq!(ledger.names[&address].to_remove().count(), 1, "that result is an old one");
    apply(&mut ledger, 0, 1, &[result(released, DnsResult::Done)]);
    assert!(ledger.names.is_empty());
}

#[test]
fn the_journals_of_both_members_are_merged_and_conflicts_are_kept() {
    let mut ledger = ledger_of_backup(&unpacked());
    let (first, second) = (unused_address(&ledger, 1), unused_address(&ledger, 2));
    let at = ledger.stamp.latest.plus_seconds(100);
    let journals = vec![
        vec![record((1, 1), 0, first, 1, at)],
        vec![
            record((2, 1), 0, second, 2, at),
            record((2, 2), 1, second, 2, at),
            record((2, 3), 0, first, 3, at),
        ],
    ];
    assert_eq!(ledger.merge_journals(journals, at.plus_seconds(9999)), Ok(4));
    assert_eq!(ledger.stop_time(), at, "the time since the stop does not count");
    assert_eq!(holder(&ledger, first), active(1));
    assert_eq!(ledger.bindings[&first].relay_sub_option(2), Some(&b"r"[..]));
    assert_eq!(holder(&ledger, second), Some((client(2), BindingState::Released)));
    assert_eq!(ledger.globals.conflict_events[0].client, client(3));
    let merged_before = vec![record((1, 1), 0, first, 1, at)];
    assert_eq!(ledger.merge_journals(vec![merged_before], at), Ok(0));
    let after_gap = vec![record((1, 3), 0, first, 1, at)];
    assert_eq!(ledger.merge_journals(vec![Vec::new(), after_gap], at), Err((1, 3)));
}

// proves [AV-T1]
#[test]
fn a_clock_that_was_ahead_in_an_isolation_ends_no_lease() {
    let mut ledger = ledger_of_backup(&unpacked());
    let (address, now) = (unused_address(&ledger, 1), ledger.stamp.latest.plus_seconds(100));
    let journal = vec![record((1, 1), 0, address, 1, now.plus_seconds(1 << 30))];
    assert_eq!(ledger.merge_journals(vec![journal], now), Ok(1));
    assert_eq!((ledger.stop_time(), ledger.bindings[&address].cltt.log_time()), (now, now));
}

// proves [AV-Q9]
#[test]
fn a_removed_server_without_a_directory_is_still_waited_for() {
    let mut ledger = ledger_of_backup(&unpacked());
    let (own, other) = (unused_address(&ledger, 1), unused_address(&ledger, 2));
    let removed = apply(&mut ledger, 0, 1, &[encoded((REMOVE, 2_u8))]);
    ledger.hand_over(&[MemberId(1)], MemberId(3));
    assert_eq!(ledger.globals.ownership.of(own), Some(Ownership::Owned(MemberId(3))));
    assert_eq!(ledger.globals.ownership.of(other), Some(Ownership::Owned(MemberId(2))));
    assert!(ledger.globals.members[&MemberId(2)].settled_index < removed);
}
