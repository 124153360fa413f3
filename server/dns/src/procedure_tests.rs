use super::*;
use crate::dhcid::dhcid;
use replication_ledger::{ClientDnsNames, ClientKey, DnsNames, VpnNumber};

const REQUESTS: [UpdateRequest; 6] = [
    UpdateRequest::Claim,
    UpdateRequest::Renew,
    UpdateRequest::RemoveAddress,
    UpdateRequest::RemoveName,
    UpdateRequest::SetPointer,
    UpdateRequest::RemovePointer,
];

fn names() -> ClientDnsNames {
    let name = b"\x01h\x01z\0".as_slice().into();
    let records = DnsNames { name, ttl_seconds: 600, forward: true, reverse: true };
    ClientDnsNames { client: ClientKey::from_identifier(&[7]), records, ipv6: None }
}

// proves [O-63] [O-64] [O-65] [O-67] [O-69]
#[test]
fn every_answer_to_every_request_means_this() {
    use NextStep::{Ask, Denied, Done, Taken};
    use UpdateRequest::{Claim, RemoveAddress, RemoveName, Renew};
    let answers = [
        Rcode::NOERROR,
        Rcode::NXDOMAIN,
        Rcode::YXDOMAIN,
        Rcode::NXRRSET,
        Rcode::YXRRSET,
        Rcode::REFUSED,
    ];
    let table = [
        // Section 5.3.1, 5.3.2.
        [Done, Denied, Ask(Renew), Denied, Denied, Denied],
        [Done, Ask(Claim), Denied, Taken, Denied, Denied],
        // Section 5.5: if either request fails, the name stays.
        [Ask(RemoveName), Done, Denied, Done, Denied, Denied],
        [Done, Done, Denied, Done, Done, Denied],
        // Section 5.4, 5.5.
        [Done, Denied, Denied, Denied, Denied, Denied],
        [Done, Done, Denied, Done, Denied, Denied],
    ];
    assert_eq!(REQUESTS[2..4], [RemoveAddress, RemoveName]);
    for (request, row) in REQUESTS.into_iter().zip(table) {
        for (answer, expected) in answers.into_iter().zip(row) {
            assert_eq!(request.next(answer), expected, "{request:?} {answer}");
        }
        // Section 5.1.
        let ends = [Rcode::FORMERR, Rcode::SERVFAIL, Rcode::NOTIMP, Rcode::NOTAUTH, Rcode::NOTZONE];
        for answer in ends {
            assert_eq!(request.next(answer), Denied, "{request:?} {answer}");
        }
    }
}

// proves [O-63] [O-64] [O-66] [O-67] [O-68]
#[test]
fn every_request_asks_for_this_under_these_conditions() {
    let ClientDnsNames { client, records: records @ DnsNames { name, .. }, .. } = &names();
    let address = IpAddr::from([192, 0, 2, 7]);
    let zone = DnsZone::new(VpnNumber::GLOBAL, b"\x01z\0".as_slice().into());
    let reverse = b"\x017\x012\x010\x03192\x07in-addr\x04arpa\0";
    let a = || (RecordType::A, vec![192, 0, 2, 7]);
    let owned = || (RecordType::Dhcid, dhcid(client, name).to_vec());
    let pointer = || (RecordType::Ptr, name.to_vec());
    let check = |request: UpdateRequest,
                 owner: &[u8],
                 required: Vec<Prerequisite>,
                 changed: Vec<ZoneChange>| {
        let mut expected = Update::new(b"\x01z\0");
        required.into_iter().for_each(|prerequisite| expected.requires(owner, prerequisite));
        changed.into_iter().for_each(|change| expected.changes(owner, change));
        let subject =
            Subject { records, address, client, displaced: &[], companion: None, has_twin: false };
        assert_eq!(request.update(&zone, subject), expected, "{request:?}");
    };
    check(
        UpdateRequest::Claim,
        name,
        vec![Prerequisite::NotInUse],
        vec![ZoneChange::Add(600, a()), ZoneChange::Add(600, owned())],
    );
    check(
        UpdateRequest::Renew,
        name,
        vec![Prerequisite::InUse, Prerequisite::Has(owned())],
        vec![ZoneChange::RemoveAll(RecordType::A), ZoneChange::Add(600, a())],
    );
    check(
        UpdateRequest::RemoveAddress,
        name,
        vec![Prerequisite::Has(owned())],
        vec![ZoneChange::Remove(a())],
    );
    let no = Prerequisite::HasNo;
    check(
        UpdateRequest::RemoveName,
        name,
        vec![Prerequisite::Has(owned()), no(RecordType::A), no(RecordType::Aaaa)],
        vec![ZoneChange::RemoveAll(RecordType::Any)],
    );
    check(
        UpdateRequest::SetPointer,
        reverse,
        vec![],
        vec![ZoneChange::RemoveAll(RecordType::Ptr), ZoneChange::Add(600, pointer())],
    );
    check(
        UpdateRequest::RemovePointer,
        reverse,
        vec![Prerequisite::Has(pointer())],
        vec![ZoneChange::RemoveAll(RecordType::Any)],
    );
}

#[test]
fn a_renewal_keeps_the_other_address_of_the_ia() {
    let ClientDnsNames { client, records, .. } = &names();
    let [address, other] = [0x20u8, 0xfd].map(|octet| IpAddr::from([octet; 16]));
    let zone = DnsZone::new(VpnNumber::GLOBAL, b"\x01z\0".as_slice().into());
    let alone =
        Subject { records, address, client, displaced: &[], companion: None, has_twin: false };
    let mut expected = UpdateRequest::Renew.update(&zone, alone);
    expected.changes(&records.name, ZoneChange::Add(600, address_record(other)));
    let paired = Subject { companion: Some(other), ..alone };
    assert_eq!(UpdateRequest::Renew.update(&zone, paired), expected);
}

#[test]
fn txt_ownership_writes_only_types_that_samba_implements() {
    use UpdateRequest::{Join, TakeAny, TakeFrom, TakeMarked, TakeUnowned};
    let ClientDnsNames { client, records, .. } = &names();
    let mut zone = DnsZone::new(VpnNumber::GLOBAL, b"\x01z\0".as_slice().into());
    zone.ownership = NameOwnership::Txt;
    let address = IpAddr::from([192, 0, 2, 7]);
    let subject =
        Subject { records, address, client, displaced: &[], companion: None, has_twin: false };
    let takeovers = [Join(client), TakeFrom(client), TakeMarked(b"\0"), TakeUnowned, TakeAny];
    for request in REQUESTS.into_iter().chain(takeovers) {
        let message = request.update(&zone, subject).message(1).unwrap().into_message();
        for change in message.authority().unwrap() {
            let changed = change.unwrap().rtype().to_string();
            assert!(["A", "AAAA", "PTR", "TXT"].contains(&&*changed), "{request:?}: {changed}");
        }
    }
}

#[test]
fn the_owner_record_is_written_again_only_in_a_zone_that_is_refreshed() {
    let ClientDnsNames { client, records, .. } = &names();
    let address = IpAddr::from([192, 0, 2, 7]);
    let subject =
        Subject { records, address, client, displaced: &[], companion: None, has_twin: false };
    for (refresh_seconds, expected) in [(None, "A A"), (Some(3600), "A A DHCID")] {
        let zone = DnsZone::new(VpnNumber::GLOBAL, b"\x01z\0".as_slice().into());
        let update = UpdateRequest::Renew.update(&DnsZone { refresh_seconds, ..zone }, subject);
        let message = update.message(1).unwrap().into_message();
        let types = message.authority().unwrap().map(|change| change.unwrap().rtype().to_string());
        assert_eq!(Vec::from_iter(types).join(" "), expected);
    }
}

#[test]
fn a_forged_mark_cannot_cause_a_takeover_in_a_kerberos_zone() {
    let ClientDnsNames { client, records, .. } = &names();
    let address = IpAddr::from([192, 0, 2, 7]);
    let mut zone = DnsZone::new(VpnNumber::GLOBAL, b"\x01z\0".as_slice().into());
    zone.server_hosts.insert((address, 53).into(), "dc".to_owned());
    let subject =
        Subject { records, address, client, displaced: &[], companion: None, has_twin: false };
    let update = UpdateRequest::TakeMarked(b"\x01m").update(&zone, subject);
    let required = update.expectations(Rcode::NXRRSET);
    assert!(required.iter().any(|it| *it.record == (RecordType::Txt, b"\x01m".to_vec())));
}
