use super::*;
use replication_ledger::view::contract;
use replication_ledger::{
    Assertion, AuthenticationProtocol, Bind, ClientDnsNames, ClientKey, Command, Conflict,
    ContactLoss, DnsNames, DnsResult, HardwareAddress, JournalKind, LeasequeryDialect,
    LeasequeryKind, LeasequerySecret, LeasequerySettings, LossyRecovery, MemberId, MemberRecord,
    Prefix, RequestedNames, RequestorSettings, ReservationKey, Role, RunningTime, Session,
    Timestamp, VpnAddress, VpnNumber,
};
use std::net::Ipv4Addr;

const V6: Version = Version(6);
const RED: VpnAddress = VpnAddress { vpn: VpnNumber(0x94c1_7bd6), ip: Ipv4Addr::new(10, 0, 0, 1) };

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub(crate) fn batch() -> Batch {
    let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]);
    let bind = Bind {
        address: RED,
        client: ClientKey::from_hardware(&hardware),
        hardware,
        lease_seconds: 3600,
        reservation: None,
        giaddr: Ipv4Addr::new(10, 0, 0, 254),
        relay_agent_information: vec![1, 1, 7].into(),
        host_name: vec![].into(),
        vendor_class_identifier: vec![].into(),
        classes: Default::default(),
        names: RequestedNames::Unsaid,
    };
    Batch {
        log_time: LogTime::of(Timestamp(1_700_000_000_000)),
        proposals: vec![Proposal {
            member: MemberId(1),
            session: Session(2),
            sequence: 3,
            commands: vec![Command::Bind(Box::new(bind))],
        }],
    }
}

/// Leasequery settings with an entry in every list.
fn leasequery() -> LeasequerySettings {
    let prefix = Prefix { address: Ipv4Addr::new(10, 0, 0, 0), len: 8 };
    LeasequerySettings {
        permitted: vec![prefix],
        requestors: vec![RequestorSettings {
            prefix,
            dialect: Some(LeasequeryDialect::Draft),
            queries: Some(vec![LeasequeryKind::Ip, LeasequeryKind::Active]),
            secret_ids: vec![7],
            certificate_name: Some("a".into()),
        }],
        permitted_options: Some(vec![6]),
        secrets: vec![LeasequerySecret {
            id: 7,
            protocol: AuthenticationProtocol::Delayed,
            secret: vec![9, 8].into(),
        }],
        ..LeasequerySettings::default()
    }
}

/// Globals with a member, a conflict and a partner-down. Ownership and settings have their own
/// tests.
pub(crate) fn globals() -> Globals {
    let member = MemberRecord {
        name: "a".into(),
        role: Role::Server,
        server_identifier: Some(Ipv4Addr::new(10, 0, 0, 9)),
        key: None,
        session: Session(5),
        settled_index: 6,
        lost: Some(ContactLoss { at: Timestamp(7), index: 8 }),
        removed: true,
        merged_sequence: 9,
    };
    let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]);
    let conflict = Conflict {
        at: Timestamp(1),
        index: 2,
        address: RED,
        member: MemberId(1),
        session: Session(3),
        sequence: 4,
        client: ClientKey::from_hardware(&hardware),
        hardware,
        until: Timestamp(5),
        cltt: Timestamp(6),
        committed: None,
    };
    let lossy = LossyRecovery { lease_seconds_max: 7, authority_over: true };
    let assertion = Assertion {
        at: Timestamp(1),
        index: 2,
        survivor: MemberId(1),
        known_index: 1,
        lossy: Some(lossy),
        wait_until: Timestamp(9),
        lacks_entries: true,
    };
    Globals {
        members: [(MemberId(1), member)].into(),
        conflicts: 1,
        conflict_events: [conflict].into(),
        assertion: Some(assertion),
        draining: [MemberId(1)].into(),
        ..Globals::default()
    }
}

fn records() -> DnsNames {
    DnsNames { name: vec![1, b'a', 0].into(), ttl_seconds: 600, forward: true, reverse: false }
}

/// DNS names with a value in every field.
pub(crate) fn name_entry() -> NameEntry {
    let client = ClientKey::from_identifier(&[7]);
    let names = ClientDnsNames { client, records: records() };
    NameEntry {
        address: RED,
        requested: Some(names.clone()),
        maybe_in_dns: vec![names],
        serial: 300,
        due: Some(Timestamp(1_700_000_000_000)),
        tries: 2,
        result: Some(DnsResult::Denied),
    }
}

/// A journal record with a value in every field except `classes`.
pub(crate) fn journal_record() -> JournalRecord {
    let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]);
    JournalRecord {
        member: MemberId(1),
        session: Session(2),
        sequence: 300,
        kind: JournalKind::Decline,
        address: RED,
        client: ClientKey::from_hardware(&hardware),
        hardware,
        until: RunningTime(3_600_000),
        cltt: RunningTime(1_000),
        since: RunningTime(500),
        off_millis: 70_000,
        base_index: 17,
        reservation: Some(ReservationKey::Hardware(hardware)),
        giaddr: Ipv4Addr::new(10, 0, 0, 254),
        relay_agent_information: vec![1, 1, 7].into(),
        host_name: vec![b'h'].into(),
        vendor_class_identifier: vec![b'v'].into(),
        classes: Default::default(),
        names: RequestedNames::Names(Box::new(records())),
    }
}

#[test]
fn packing_encoded_proposals_is_encoding_the_batch() {
    let check = |proposals_len: usize| {
        let proposals = vec![batch().proposals.remove(0); proposals_len];
        let encoded: Vec<Vec<u8>> =
            proposals.iter().map(|proposal| encode_proposal(V6, proposal)).collect();
        let batch = Batch { log_time: batch().log_time, proposals };
        assert_eq!(encode_batch_of(V6, batch.log_time, &encoded), encode_batch(V6, &batch));
    };
    check(0);
    check(1);
    check(300);
}

/// Compares encodings with those of a file in `storage/golden`. With `UPDATE_GOLDEN`, it is
/// written.
fn are_what_they_were(encodings: &[(&str, Vec<u8>)]) {
    let lines = encodings.iter().map(|(name, octets)| format!("{name} {}\n", hex(octets)));
    let found: String = lines.collect();
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/golden/version-6.txt");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(file, &found).expect("writable");
    }
    let known = std::fs::read_to_string(file).expect("it is there");
    let differs: Vec<_> = found.lines().filter(|line| !known.lines().any(|l| l == *line)).collect();
    assert!(differs.is_empty(), "these are not as in {file}: {differs:#?}");
}

/// If this test fails, the encoding has changed, and the version must change with it. Before 0.2.0,
/// write the file anew with `UPDATE_GOLDEN=1`.
#[test]
fn version_6_is_what_it_always_was() {
    let globals = globals();
    are_what_they_were(&[
        ("batch", encode_batch(V6, &batch())),
        ("binding", encode_binding(V6, &contract::sample())),
        ("globals", encode_globals(&globals)),
        ("journal-record", encode_journal_record(V6, &journal_record())),
        ("leasequery", encode(&leasequery())),
        ("names", encode_names(V6, &name_entry())),
        ("settings", encode(&settings_tests::clients())),
    ]);
    let decoded = decode(&encode(&settings_tests::clients()), "settings");
    assert_eq!(decoded.ok(), Some(settings_tests::clients()));
    assert_eq!(decode_names(&encode_names(V6, &name_entry())).ok(), Some(name_entry()));
    let record = decode_journal_record(&encode_journal_record(V6, &journal_record()));
    assert_eq!(record.ok(), Some(journal_record()));
    assert_eq!(decode(&encode(&leasequery()), "settings").ok(), Some(leasequery()));
    assert_eq!(decode_batch(&encode_batch(V6, &batch())).ok(), Some(batch()));
    let binding = contract::sample();
    assert_eq!(decode_binding(&encode_binding(V6, &binding)).ok(), Some(binding));
    assert_eq!(decode_globals(&encode_globals(&globals)).ok(), Some(globals));
}

#[test]
fn damaged_bytes_are_refused_and_never_panic() {
    let whole = encode_batch(V6, &batch());
    for end in 0..whole.len() {
        assert!(decode_batch(&whole[..end]).is_err(), "cut at {end}");
    }
    let mut longer = whole.clone();
    longer.push(0);
    assert!(decode_batch(&longer).is_err());
    let mut other_version = whole.clone();
    other_version[0] = 1;
    let refused = decode_batch(&other_version).map_err(|error| error.to_string());
    let said = "batch of commands is written in version 1, and this program reads versions 6 to 6: run the release that wrote it, or a later one";
    assert_eq!(refused, Err(said.into()));
    for position in 0..whole.len() {
        for bit in 0..8 {
            let mut flipped = whole.clone();
            flipped[position] ^= 1 << bit;
            let _ = decode_batch(&flipped);
        }
    }
}
