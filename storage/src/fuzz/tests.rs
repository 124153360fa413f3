//! The seeds in the formats of the disk and of the log.

use super::*;
use crate::format::encoding::settings_tests::clients;
use crate::format::encoding::tests::{batch, globals, journal_record, name_entry};
use crate::{BackupOrigin, CommittedEntry, EntryContent, LedgerStore};
use replication_ledger::view::contract;
use replication_ledger::{
    BucketMap, Class, ClientKey, Condition, ConfigChange, DnsResult, Field, HardwareAddress, Host,
    HostChange, KeyRange, LeaseKey, LossyRecovery, Merge, OptionValue, Part, PartnerDown, Question,
    ReplacedHost, ReservationKey, RunningTime, SecretHash, Step, Test, Token, TokenRole,
};

const IN_FORCE: Version = Version::FIRST;
const ADDRESS: LeaseKey = LeaseKey::global(std::net::Ipv4Addr::new(10, 0, 0, 1));

/// A log entry with these commands of member 1.
fn entry(commands: Vec<Command>) -> Vec<u8> {
    entry_in(IN_FORCE, commands)
}

fn entry_in(version: Version, commands: Vec<Command>) -> Vec<u8> {
    let proposal = Proposal { member: MemberId(1), session: Session(1), sequence: 2, commands };
    let log_time = LogTime::of(Timestamp::from_seconds(10));
    encoding::encode_batch(version, &Batch { log_time, proposals: vec![proposal] })
        .expect("encodes")
}

/// Commands about one address that is bound to a client.
pub(crate) fn about_an_address() -> Vec<Command> {
    let Command::Bind(mut bind) = batch().proposals.remove(0).commands.remove(0) else {
        panic!("it is a promise")
    };
    bind.address = ADDRESS;
    let (address, client, base_index) = (ADDRESS, bind.client.clone(), 2);
    let addresses = vec![ADDRESS];
    let range = KeyRange { vpn: ADDRESS.vpn, first: ADDRESS.ip, last: ADDRESS.ip };
    let mut record = journal_record();
    (record.address, record.client) = (address, ClientKey::from_identifier(&[1]));
    let sent_at = RunningTime(9);
    vec![
        Command::Bind(bind),
        Command::Merge(Box::new(Merge {
            record,
            follows: 0,
            sent_at,
            is_over: false,
            off_millis: 0,
            sent_wall: None,
        })),
        Command::RecordDnsResult {
            address,
            serial: 1,
            result: DnsResult::Denied,
            again_seconds: 1,
        },
        Command::Release { address, client: client.clone(), base_index },
        Command::Decline { address, client, base_index, quarantine_seconds: 3 },
        Command::Reset { address },
        Command::Expire { addresses: addresses.clone() },
        Command::Free { addresses },
        Command::Disown { range },
        Command::Grant { range, owner: Some(MemberId(2)) },
    ]
}

/// Commands about members.
pub(crate) fn about_members() -> Vec<Command> {
    let member = MemberId(2);
    let lossy = LossyRecovery { lease_seconds_max: 7, authority_over: true };
    let range = KeyRange { vpn: ADDRESS.vpn, first: ADDRESS.ip, last: ADDRESS.ip };
    vec![
        Command::Settle { indexes: vec![(member, 1)] },
        Command::SetBuckets { buckets: BucketMap::default().shared_by(&[member]) },
        Command::Drain { member, draining: true },
        Command::RaiseVersion { version: IN_FORCE },
        Command::ContactLost { member },
        Command::ContactRestored { member, session: Session(2) },
        Command::Remove { member },
        Command::AssertPartnerDown(Box::new(PartnerDown {
            epoch: 1,
            survivor: MemberId(1),
            known_index: 1,
            set_aside: vec![range],
            ended: vec![ADDRESS],
            lossy: Some(lossy),
        })),
    ]
}

pub(crate) fn host() -> Host {
    let hardware = ReservationKey::Hardware(HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]));
    let options = Box::new([OptionValue::new(6, vec![10, 0, 0, 53])]);
    let (host_name, classes) = (Some("a".into()), Box::new(["gold".into()]));
    let addresses = Box::new([ADDRESS.ip]);
    Host { addresses, options, host_name, classes, ..Host::new("modem", [hardware]) }
}

/// Changes of hosts: one adds a host, and one removes another.
pub(crate) fn about_hosts() -> Vec<Command> {
    let change = |name: &str, host| {
        let replaces = ReplacedHost::Any;
        let hosts = vec![HostChange { name: name.into(), replaces, host }];
        let (caller, message) = ("anna".to_owned(), String::new());
        let change = Box::new(ConfigChange { caller, at_seconds: 9, message });
        Command::ChangeHosts { change, hosts }
    };
    vec![change("modem", Some(Box::new(host()))), change("other", None)]
}

/// Commands that make a token, use it and remove another one.
pub(crate) fn about_tokens() -> Vec<Command> {
    let token = Token {
        name: "anna".to_owned(),
        role: TokenRole::Admin,
        label: None,
        member: MemberId(1),
        is_adopted: true,
        expires_seconds: Some(99),
        used_seconds: Some(8),
    };
    let hash = SecretHash([1; 32]);
    vec![
        Command::AddTokens { base_index: 1, tokens: [(hash, token)].into() },
        Command::RecordTokenUses(vec![(hash, 1)]),
        Command::RemoveTokens(vec![SecretHash([2; 32])]),
    ]
}

/// A log entry whose name claims 2^60 octets.
fn long_name() -> Vec<u8> {
    let (member, name) = (MemberId(3), "a".to_owned());
    let enroll =
        Command::Enroll { member, name, role: Role::Server, server_identifier: None, key: None };
    let mut octets = entry(vec![enroll]);
    let name = octets.iter().rposition(|octet| *octet == b'a').expect("the name");
    // The mark of 64 bits, then the length.
    octets.splice(name - 1..name, [&[253][..], &(1u64 << 60).to_le_bytes()].concat());
    octets
}

/// A log entry with a range that ends before it begins.
fn reversed_range() -> Vec<u8> {
    let (first, last) = ([10, 0, 0, 8].into(), [10, 0, 0, 1].into());
    entry(vec![Command::Disown { range: KeyRange { vpn: ADDRESS.vpn, first, last } }])
}

/// A log entry with a class whose expression never ends.
fn endless_expression() -> Vec<u8> {
    let part = Part { field: Field::Hops, start: 0, end: 1, ignores_case: false };
    let step = Step { question: Question::Value(part, Test::Exists), yes: 0, no: 0 };
    let classes = vec![Class::new("c", Condition { steps: vec![step] })];
    let settings = Box::new(Settings { classes, ..Settings::default() });
    entry(vec![Command::Configure { replaces_revision: 1, settings }])
}

/// A backup of the ledger after these entries.
fn backup_after(entries: Vec<Vec<u8>>) -> Vec<u8> {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let store = LedgerStore::open(directory.path()).expect("opens");
    let entries = (1..).zip(entries).map(|(index, octets)| {
        let content = EntryContent::Batch(octets.into());
        CommittedEntry { index, position: vec![1], content }
    });
    store.apply_all(entries.collect()).expect("applies");
    let file = directory.path().join("backup");
    let program = "0.1.0".to_owned();
    let origin = BackupOrigin { cluster: 7, member: 1, taken_at_seconds: 9, program, keys: None };
    store.write_backup(&file, &origin, &Default::default(), true).expect("written");
    std::fs::read(file).expect("it is there")
}

#[test]
fn seeds_are_in_the_present_formats() {
    let record = |kind: u8, octets: Vec<u8>| [vec![kind], octets].concat();
    let configure = Command::Configure { replaces_revision: 1, settings: Box::new(clients()) };
    let first = encoding::encode_batch(IN_FORCE, &cluster()).expect("encodes");
    // Released formats never change, so these seeds stay valid when a new format is opened.
    let tagged = Version(7);
    let tagged_globals = replication_ledger::Globals { version: tagged, ..globals() };
    super::seeds::are_current(&[
        ("log_entry/about_an_address", entry(about_an_address())),
        ("log_entry/about_hosts", entry(about_hosts())),
        ("log_entry/about_members", entry(about_members())),
        ("log_entry/configure", entry(vec![configure.clone()])),
        ("log_entry/tagged", entry_in(tagged, [vec![configure], about_hosts()].concat())),
        ("log_entry/about_tokens", entry_in(tagged, about_tokens())),
        ("log_entry/newest", entry_in(NEWEST, [about_hosts(), about_tokens()].concat())),
        ("log_entry/refused_long_name", long_name()),
        ("log_entry/refused_reversed_range", reversed_range()),
        ("log_entry/refused_endless_expression", endless_expression()),
        ("record/binding", record(0, encoding::encode_binding(IN_FORCE, &contract::sample()))),
        ("record/journal", record(1, encoding::encode_journal_record(IN_FORCE, &journal_record()))),
        ("record/names", record(2, encoding::encode_names(IN_FORCE, &name_entry()))),
        ("record/globals", record(3, encoding::encode_globals(&globals()))),
        ("record/tagged_globals", record(3, encoding::encode_globals(&tagged_globals))),
        ("record/host", record(5, encoding::encode_host(IN_FORCE, &host()))),
        ("record/settings", record(4, encoding::encode_settings(IN_FORCE, &clients()))),
        ("backup/one_lease", backup_after(vec![first, entry(about_an_address()[..1].to_vec())])),
    ]);
}
