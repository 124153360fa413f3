//! The golden bytes of 9961a72, copied from its tests. Every field in them has a value of its own.

use super::records::{Batch, Binding, Command, Globals, JournalKind, JournalRecord};
use super::settings::{LeasequerySettings, Settings};
use super::{Frozen, decode};
use replication_ledger::{
    Allocation, AuthenticationProtocol, Authoritative, BindingState, BootpService, ClientKey,
    DnsKeyAlgorithm, DnsResult, Field, HardwareAddress, LeasePart, LeasequeryDialect,
    LeasequeryKind, MemberId, NameEntry, Question, RequestedNames, ReservationKey, Test, Timestamp,
    VpnNumber,
};
use serde::de::DeserializeOwned;
use std::net::Ipv4Addr;

const BATCH: &str = "\
    05fd0068e5cf8b010000fd0068e5cf8b010000010102030100fcd67bc1940a000001080001020000000001010602\
    000000000100000000000000000000fb100e000a0000fe0301010700000000";
const GLOBALS: &str = "\
    05000000000101016100010a00000905060107080109000000fb100efb100e0a03000000000001010000010a0a04\
    fb2c011e1e00003c78fc803a09000000e6e7e8e9eaebfb00405b5ce9ea010100000000000001010102fcd67bc194\
    0a000001010304080001020000000001010602000000000100000000000000000000050600010102010107010901\
    010500";
const LEASEQUERY: &str = "\
    05010a00000008010a000000080101010200060107010161010100010106010a0a04fb2c011e1e00003c78fc803a\
    090001070102090800e6e7e8e9eaebfb00405b5ce9ea";
const JOURNAL_RECORD: &str = "\
    050102fb2c0102fcd67bc1940a000001080001020000000001010602000000000100000000000000000000fd1076\
    e5cf8b010000fd0068e5cf8b010000110101000106020000000001000000000000000000000a0000fe0301010701\
    680176000203016100fb58020100";
const NAMES: &str = "\
    05fcd67bc1940a0000010102010703016100fb580201000102010703016100fb58020100fb2c0101fd0068e5cf8b\
    010000020103";
const BINDING: &str = "\
    05000a000001050a0111111111111111111101060200000000010000000000000000000001fbc506010001010000\
    0000090101010201030c0108000000";
const SETTINGS: &str = "\
    050000fb100efb100e0a030000010a000000080000010a0000090a00000901000000000003020000fbc0a83cfc80\
    510100fbf401fb6b030a00000201730166010201050a00000900000a000002017301660107000f7dfb8b11010102\
    00fbfffffbfeff000f7dfb8b1101010201010101fbfffffbfeff000f7dfb8b1101010202010203fbfffffbfeff00\
    0f7dfb8b11010102030104fbfffffbfeff000f7dfb8b11010102040105fbfffffbfeff000f7dfb8b110101020501\
    06fbfffffbfeff0100fbfffffbfeff010202010905000103010400016e0000000000016701020301020006000001\
    010000010a0a04fb2c011e1e00003c78fc803a09000000e6e7e8e9eaebfb00405b5ce9ea0000010107010107012b\
    0301010101016307000f7dfb8b1101010200fbfffffbfeff000f7dfb8b1101010201010101fbfffffbfeff000f7d\
    fb8b1101010202010203fbfffffbfeff000f7dfb8b11010102030104fbfffffbfeff000f7dfb8b11010102040105\
    fbfffffbfeff000f7dfb8b11010102050106fbfffffbfeff0100fbfffffbfeff0000000000000001050001060107\
    0108010901010903017a0001000a000003350100010a000000080903017a0001000a0000033501000103016b0003\
    010709";

fn octets(hex: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal");
    (0..hex.len()).step_by(2).map(byte).collect()
}

/// Decodes a record, and checks that no part of it and nothing longer is accepted.
fn golden<T: DeserializeOwned>(hex: &str) -> T {
    let bytes = octets(hex);
    assert!((0..bytes.len()).all(|len| decode::<T>(&bytes[..len]).is_none()));
    assert!(decode::<T>(&[&bytes[..], &[0]].concat()).is_none());
    assert!(decode::<T>(&[&[6], &bytes[1..]].concat()).is_none(), "another version");
    decode(&bytes).expect("format 5")
}

fn hardware() -> HardwareAddress {
    HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1])
}

#[test]
fn leases_and_their_commands_are_read() {
    let binding = golden::<Binding>(BINDING).today();
    assert_eq!((binding.state, binding.hardware), (BindingState::Free, hardware()));
    assert_eq!(binding.relay_sub_option(12), Some(&[8][..]));

    let mut batch: Batch = golden(BATCH);
    assert_eq!(batch.stamp.latest, Timestamp(1_700_000_000_000));
    let Command::Bind(bind) = batch.proposals.remove(0).commands.remove(0) else {
        panic!("it is a promise")
    };
    let bind = bind.today();
    assert_eq!((bind.address.vpn, bind.lease_seconds), (VpnNumber(0x94c1_7bd6), 3600));
    assert_eq!(bind.client, ClientKey::from_hardware(&hardware()));
    assert_eq!(bind.details.relay_agent_information(), [1, 1, 7]);

    let record: JournalRecord = golden(JOURNAL_RECORD);
    assert!(record.kind == JournalKind::Decline && record.given_up);
    assert_eq!((record.sequence, record.base_index), (300, 17));
    assert_eq!(record.reservation.today(), Some(ReservationKey::Hardware(hardware())));
    assert!(matches!(record.names, RequestedNames::Names(names) if names.ttl_seconds == 600));

    let names: NameEntry = golden(NAMES);
    assert_eq!((names.serial, names.tries, names.result), (300, 2, Some(DnsResult::Denied)));
    assert_eq!(names.maybe_in_dns[0].records.name[..], [1, b'a', 0]);
}

#[test]
fn globals_are_read() {
    let globals = golden::<Globals>(GLOBALS).today();
    let member = &globals.members[&MemberId(1)];
    assert_eq!((member.settled_index, member.merged_sequence, member.removed), (6, 9, true));
    assert_eq!((globals.conflicts, globals.conflict_events[0].hardware), (1, hardware()));
    let assertion = globals.assertion.expect("an assertion");
    assert_eq!(assertion.wait_until, Timestamp(9));
    assert!(assertion.lossy.is_some_and(|lossy| lossy.authority_over));
}

#[test]
fn settings_are_read() {
    let (settings, _) = golden::<Settings>(SETTINGS).today();
    let subnet = &settings.subnets[0];
    assert_eq!(subnet.vpn.identifier(), Some(&[0, 6][..]));
    assert_eq!((subnet.lease.renew, subnet.lease.rebind), (LeasePart::RENEW, LeasePart::REBIND));
    assert_eq!((subnet.allocation, &*subnet.boot.file), (Allocation::Random, "f"));
    assert_eq!(subnet.pool_rules[0].allocation, Allocation::LeastRecentlyUsed);
    let clients = &subnet.clients;
    assert_eq!(clients.bootp, BootpService::Automatic);
    assert_eq!((clients.authoritative, clients.known_only), (Authoritative::Clients, true));
    assert_eq!((clients.quarantine_seconds, clients.ping_check_millis), (9, 5));
    assert_eq!(clients.addresses_per_remote_id_max, Some(3));
    assert_eq!((&*clients.names.generated_prefix, clients.names.ttl_max_seconds), ("g", 3));
    assert_eq!((clients.addresses_per_mac_max, clients.names.hyphenate), (4, true), "defaults");
    let reservation = &subnet.reservations[0];
    assert_eq!(reservation.key, ReservationKey::CircuitId(vec![5].into()));
    assert_eq!(reservation.address, Ipv4Addr::new(10, 0, 0, 9));
    let class = &settings.classes[0];
    assert_eq!(reservation.condition.as_deref(), Some(&class.condition));
    let Question::Value(part, test) = &class.condition.steps[2].question else {
        panic!("it asks for a value")
    };
    assert_eq!(part.field, Field::EnterpriseSubOption(125, 4491, 1));
    assert_eq!(*test, Test::Within(vec![(2, 3)]));
    assert_eq!((class.lease.max_seconds, class.addresses_max), (Some(6), Some(9)));
    assert_eq!(settings.packet_rules.vpn_option, [VpnNumber(7)]);
    assert_eq!(settings.vendor_classes[0].options[0].code, 43);
    let dns = settings.dns.expect("settings for DNS");
    assert_eq!(dns.keys[0].algorithm, DnsKeyAlgorithm::HmacSha512);
    assert_eq!(dns.keys[0].secret[..], [7]);
    assert_eq!(dns.reverse[0].1.servers, [([10, 0, 0, 3], 53).into()]);

    let leasequery = golden::<LeasequerySettings>(LEASEQUERY).today();
    let requestor = &leasequery.requestors[0];
    assert_eq!(requestor.dialect, Some(LeasequeryDialect::Draft));
    assert_eq!(requestor.queries, Some(vec![LeasequeryKind::Ip, LeasequeryKind::Active]));
    assert_eq!(leasequery.permitted_options, Some(vec![6]));
    assert_eq!(leasequery.secrets[0].protocol, AuthenticationProtocol::Delayed);
    assert_eq!(leasequery.numbers, Default::default());
}
