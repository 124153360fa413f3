use super::*;
use replication_ledger::{
    ClientDnsNames, ClientKey, DnsNames, LedgerTable, LogTime, ReferenceTable, Settings, Timestamp,
};
use std::net::Ipv4Addr;

const RED: VpnNumber = VpnNumber(7);

fn zone(vpn: VpnNumber, name: &[u8]) -> DnsZone {
    DnsZone::new(vpn, name.into())
}

fn entry(address: u8, name: &[u8], serial: u64) -> NameEntry {
    let records = DnsNames { name: name.into(), ttl_seconds: 600, forward: true, reverse: false };
    let names =
        ClientDnsNames { client: ClientKey::from_identifier(&[address]), records, ipv6: None };
    NameEntry {
        address: VpnAddress::global(Ipv4Addr::new(10, 0, 0, address)),
        requested: Some(names.clone()),
        maybe_in_dns: vec![names],
        serial,
        due: Some(Timestamp(0)),
        tries: 0,
        result: None,
        written: None,
    }
}

/// Returns two zones, one of the same name in another VPN, and entries that are due in this order.
fn table(entries: &[NameEntry]) -> ReferenceTable {
    let mut table = ReferenceTable::default();
    let dns = DnsSettings {
        update_on_renew: false,
        forward: vec![
            zone(VpnNumber::GLOBAL, b"\x01a\0"),
            zone(VpnNumber::GLOBAL, b"\x01b\0"),
            zone(RED, b"\x01a\0"),
        ],
        reverse: Vec::new(),
        keys: Vec::new(),
        conflict_retry_seconds: 77,
    };
    let dns = Some(Box::new(dns));
    table.globals_mut().settings = Settings { revision: 1, dns, ..Settings::default() };
    table.advance(1, LogTime::of(Timestamp(1000)));
    for entry in entries {
        table.set_names(entry.address, Some(entry.clone()));
    }
    table
}

fn picked(leading: &mut LeaderState, table: &ReferenceTable, room: usize) -> Vec<u8> {
    let picked = leading.pick(table, room, |_| ()).map(|(_, entries)| entries).unwrap_or_default();
    picked.iter().map(|entry| entry.address.ip.octets()[3]).collect()
}

#[tokio::test(start_paused = true)]
async fn a_zone_that_is_away_holds_up_no_other() {
    let entries = [entry(1, b"\x01h\x01a\0", 1), entry(2, b"\x01h\x01b\0", 2)];
    let table = table(&entries);
    let mut leading = LeaderState::default();
    assert_eq!(picked(&mut leading, &table, 9), [1, 2]);
    assert_eq!(picked(&mut leading, &table, 1), [1], "longest due first");
    let away = || WorkResult::Away((VpnNumber::GLOBAL, b"\x01a\0"[..].into()));
    let settings = table.globals().settings.dns.as_deref().expect("configured").clone();
    leading.finish(&entries[0], &settings, away());
    assert_eq!(picked(&mut leading, &table, 9), [2]);
    // The pause doubles each time. Failures of entries that were started together count once.
    for pause in [1, 2, 4] {
        leading.finish(&entries[0], &settings, away());
        tokio::time::advance(Duration::from_secs(pause) - Duration::from_millis(1)).await;
        assert_eq!(picked(&mut leading, &table, 9), [2], "after less than {pause} s");
        tokio::time::advance(Duration::from_millis(1)).await;
        assert_eq!(picked(&mut leading, &table, 9), [1, 2], "after {pause} s");
        leading.finish(&entries[0], &settings, away());
    }
    assert!(leading.conclusions.is_empty(), "nothing is known of it");
    tokio::time::advance(limits::AWAY_PAUSE_MAX).await;
    let done = WorkResult::Concluded(DnsResult::Done, String::new());
    leading.finish(&entries[0], &settings, done);
    assert!(leading.away.is_empty());
    assert_eq!(leading.conclusions.len(), 1);
}

#[tokio::test]
async fn what_is_under_way_or_not_yet_committed_is_not_begun_again() {
    let entries = [entry(1, b"\x01h\x01a\0", 1), entry(2, b"\x01h\x01b\0", 2)];
    let table = table(&entries);
    let mut leading = LeaderState::default();
    leading.busy.insert(entries[0].address);
    assert_eq!(picked(&mut leading, &table, 9), [2]);
    let settings = table.globals().settings.dns.as_deref().expect("configured").clone();
    let refused = WorkResult::Concluded(DnsResult::Denied, "REFUSED".to_owned());
    leading.finish(&entries[0], &settings, refused);
    assert_eq!(picked(&mut leading, &table, 9), [2], "until the conclusion is committed");
    leading.busy = leading.busy_now();
    assert_eq!(picked(&mut leading, &table, 9), [1, 2]);
    leading.finish(&entries[1], &settings, WorkResult::Postponed);
    assert_eq!(leading.conclusions.len(), 1, "who does not lead concludes nothing");
}

#[tokio::test]
async fn the_zone_of_another_vpn_is_another_one() {
    let mut red = entry(1, b"\x01h\x01a\0", 2);
    red.address.vpn = RED;
    let entries = [entry(1, b"\x01h\x01a\0", 1), red];
    let table = table(&entries);
    let settings = table.globals().settings.dns.as_deref().expect("configured").clone();
    let vpns =
        |entry: &NameEntry| zones(entry, &settings).iter().map(|z| z.vpn).collect::<Vec<_>>();
    assert_eq!((vpns(&entries[0]), vpns(&entries[1])), (vec![VpnNumber::GLOBAL], vec![RED]));
    let mut leading = LeaderState::default();
    let begun = |leading: &mut LeaderState| {
        let picked =
            leading.pick(&table, 9, |_| ()).map(|(_, entries)| entries).unwrap_or_default();
        picked.iter().map(|entry| entry.address.vpn).collect::<Vec<_>>()
    };
    assert_eq!(begun(&mut leading), [VpnNumber::GLOBAL, RED]);
    leading.busy.insert(entries[1].address);
    assert_eq!(begun(&mut leading), [VpnNumber::GLOBAL], "the same address, but not the same");
    leading.finish(&entries[1], &settings, WorkResult::Away((RED, b"\x01a\0"[..].into())));
    assert_eq!(begun(&mut leading), [VpnNumber::GLOBAL]);
    let zone = |vpn| text_of_zone(&(vpn, b"\x01a\0"[..].into()));
    assert_eq!((&zone(VpnNumber::GLOBAL)[..], &zone(RED)[..]), ("a", "a%00000007"));
}

#[tokio::test]
async fn nothing_is_done_while_updates_are_switched_off() {
    let mut table = table(&[entry(1, b"\x01h\x01a\0", 1)]);
    let mut leading = LeaderState::default();
    assert_eq!(picked(&mut leading, &table, 9), [1]);
    let settings = &mut table.globals_mut().settings;
    (settings.dns, settings.revision) = (None, 2);
    assert_eq!(picked(&mut leading, &table, 9), []);
}

#[tokio::test(start_paused = true)]
async fn a_client_does_not_get_the_name_of_a_member() {
    let peers = ["192.0.2.1:6747", "[2001:db8::1]:6747", "M.a.:6747"].map(String::from);
    for (name, is_of_member) in [(&b"\x01m\x01a\0"[..], true), (b"\x01m\x01b\0", false)] {
        let entry = entry(1, name, 1);
        let table = table(std::slice::from_ref(&entry));
        let rivals = Rivals::of(&entry, &peers, &table);
        let settings = table.globals().settings.dns.as_deref().expect("zones");
        // The zones have no servers, so an attempt to update them has no conclusion.
        let result = work(&entry, &rivals, settings, &|| true, &NameServers::default()).await;
        let is_refused = matches!(result, WorkResult::Concluded(DnsResult::Conflict, _));
        assert_eq!(is_refused, is_of_member, "{result:?}");
    }
}

#[test]
fn pauses_grow_and_have_an_end() {
    let settings = DnsSettings {
        update_on_renew: false,
        forward: Vec::new(),
        reverse: Vec::new(),
        keys: Vec::new(),
        conflict_retry_seconds: 77,
    };
    let check = |result, tries, seconds| {
        assert_eq!(pause_seconds(result, tries, &settings), seconds, "{result:?} {tries}");
    };
    check(DnsResult::Denied, 0, 10);
    check(DnsResult::Denied, 1, 20);
    check(DnsResult::Denied, 8, 2560);
    check(DnsResult::Denied, 9, 3600);
    check(DnsResult::Denied, u32::MAX, 3600);
    check(DnsResult::Conflict, 5, 77);
    check(DnsResult::NoZone, 0, 3600);
}
