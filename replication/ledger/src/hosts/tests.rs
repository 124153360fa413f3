use super::*;
use crate::{
    Batch, Command, ConfigChange, LedgerView, LogTime, MemberId, Outcome, Proposal, ReferenceTable,
    Refusal, Reservation, Session, Settings, Timestamp, Vpn, apply,
};
use std::net::Ipv4Addr;

fn mac(number: u8) -> ReservationKey {
    ReservationKey::Hardware(HardwareAddress::new(1, &[2, 0, 0, 0, 0, number]))
}

fn circuit(number: u8) -> ReservationKey {
    ReservationKey::CircuitId(vec![number].into())
}

fn subnet(third: u8) -> Option<Prefix> {
    Some(Prefix { address: Ipv4Addr::new(10, 0, third, 0), len: 24 })
}

fn change(host: Host, replaces: ReplacedHost) -> HostChange {
    HostChange { name: host.name.clone(), replaces, host: Some(Box::new(host)) }
}

fn remove(name: &str, replaces: ReplacedHost) -> HostChange {
    HostChange { name: name.into(), replaces, host: None }
}

/// Applies one entry with these changes.
fn applied(table: &mut ReferenceTable, changes: Vec<HostChange>) -> Outcome {
    commit(table, vec![by("anna", changes)]).remove(0)
}

/// These changes, made by this caller.
fn by(caller: &str, hosts: Vec<HostChange>) -> Command {
    let change = ConfigChange { caller: caller.into(), ..ConfigChange::default() };
    Command::ChangeHosts { change: Box::new(change), hosts }
}

/// Applies one entry with these commands.
fn commit(table: &mut ReferenceTable, commands: Vec<Command>) -> Vec<Outcome> {
    let index = table.globals().applied_index + 1;
    let proposal = Proposal { member: MemberId(1), session: Session(1), sequence: index, commands };
    let batch = Batch { log_time: LogTime::of(Timestamp(index)), proposals: vec![proposal] };
    apply(table, index, batch).remove(0)
}

const DONE: Outcome = Outcome::Done { count: 1 };

#[test]
fn nobody_overwrites_the_change_of_another() {
    let mut table = ReferenceTable::default();
    let host = Host::new("modem", [mac(1)]);
    let blocked = Host { is_blocked: true, ..host.clone() };
    let mut check = |made: HostChange, expected: Outcome| {
        assert_eq!(applied(&mut table, vec![made.clone()]), expected, "{made:?}");
    };
    let refused = Outcome::Refused;
    check(change(host.clone(), ReplacedHost::Version(1)), refused(Refusal::HostChanged));
    check(change(host.clone(), ReplacedHost::None), DONE);
    check(change(blocked.clone(), ReplacedHost::None), refused(Refusal::HostExists));
    check(change(blocked.clone(), ReplacedHost::Version(2)), DONE);
    check(change(host.clone(), ReplacedHost::Version(2)), refused(Refusal::HostChanged));
    // A host that is already as requested does not change, whatever version the request names.
    check(change(blocked, ReplacedHost::Version(2)), Outcome::Done { count: 0 });
    check(change(host, ReplacedHost::Any), DONE);
    check(remove("modem", ReplacedHost::Version(4)), refused(Refusal::HostChanged));
    check(remove("modem", ReplacedHost::Any), DONE);
    check(remove("modem", ReplacedHost::Any), Outcome::Done { count: 0 });
    assert!(table.hosts().is_empty());
    assert_eq!(table.hosts(), &HostTable::default());
}

#[test]
fn each_change_keeps_the_host_as_it_was() {
    let mut table = ReferenceTable::default();
    let host = Host::new("modem", [mac(1)]);
    let blocked = Host { is_blocked: true, ..host.clone() };
    let noted = Host { note: "hall".into(), ..host.clone() };
    let change = |host: &Host| vec![change(host.clone(), ReplacedHost::Any)];
    let gone = vec![remove("modem", ReplacedHost::Any)];
    commit(&mut table, vec![by("anna", change(&host))]);
    // A change to the present state makes no revision, and neither does a refused change.
    commit(&mut table, vec![by("ben", change(&host))]);
    let refused = vec![remove("modem", ReplacedHost::None)];
    commit(&mut table, vec![by("ben", refused)]);
    // Two changes in one entry are one revision.
    commit(&mut table, vec![by("ben", change(&blocked)), by("carl", change(&noted))]);
    commit(&mut table, vec![by("dora", gone)]);
    let found: Vec<_> = table
        .host_revisions("modem")
        .map(|known| (known.index, &*known.change.caller, known.before.as_deref().cloned()))
        .collect();
    let before = |host: &Host, changed_index| Some(Host { changed_index, ..host.clone() });
    let expected =
        [(1, "anna", None), (4, "carl", before(&host, 1)), (5, "dora", before(&noted, 4))];
    assert_eq!(found, expected);
    assert_eq!(table.host_revisions("mode").count(), 0);
}

#[test]
fn a_key_is_either_a_hosts_or_a_reservations() {
    let settings = |keys: &[ReservationKey]| {
        let address = |number: u8| Ipv4Addr::new(10, 0, 1, number);
        let reservations =
            (1..).zip(keys).map(|(n, key)| Reservation::new(key.clone(), address(n)));
        let subnet = subnet(1).map(Subnet::new).expect("a prefix");
        let subnet = Subnet { reservations: reservations.collect(), ..subnet };
        Settings { subnets: vec![subnet], ..Settings::default() }
    };
    let mut table = ReferenceTable::default();
    let configure = |table: &mut ReferenceTable, keys: &[ReservationKey]| {
        let replaces_revision = table.globals().settings.revision;
        let settings = Box::new(settings(keys));
        commit(table, vec![Command::Configure { replaces_revision, settings }]).remove(0)
    };
    let taken = Outcome::Refused(Refusal::HostKeyTaken);
    assert_eq!(configure(&mut table, &[mac(1), circuit(1)]), DONE);
    let mut check = |host: Host, expected: &Outcome| {
        let changes = vec![change(host.clone(), ReplacedHost::Any)];
        assert_eq!(applied(&mut table, changes), *expected, "{host:?}");
    };
    check(Host::new("everywhere", [mac(2), mac(1)]), &taken);
    check(Host { subnet: subnet(1), ..Host::new("here", [circuit(1)]) }, &taken);
    check(Host { subnet: subnet(2), ..Host::new("elsewhere", [circuit(1)]) }, &DONE);
    let red = Vpn::named(b"red".as_slice().into()).number();
    check(Host { vpn: red, ..Host::new("of a VPN", [mac(1)]) }, &DONE);
    check(Host::new("another", [mac(3)]), &DONE);
    assert_eq!(configure(&mut table, &[mac(3)]), taken);
    assert_eq!(configure(&mut table, &[circuit(1), mac(4)]), DONE);
}

#[test]
fn of_several_changes_all_are_made_or_none() {
    let mut table = ReferenceTable::default();
    let hosts = [("a", 1), ("b", 2)].map(|(name, number)| Host::new(name, [mac(number)]));
    let changes = hosts.clone().map(|host| change(host, ReplacedHost::None)).to_vec();
    assert_eq!(applied(&mut table, changes), Outcome::Done { count: 2 });
    let before = table.hosts().clone();
    let changes = vec![
        remove("a", ReplacedHost::Any),
        change(Host::new("c", [mac(1)]), ReplacedHost::None),
        change(Host::new("d", [mac(2)]), ReplacedHost::None),
    ];
    assert_eq!(applied(&mut table, changes), Outcome::Refused(Refusal::HostKeyTaken));
    assert_eq!(
        table.hosts().after(None).collect::<Vec<_>>(),
        before.after(None).collect::<Vec<_>>()
    );
    // Two hosts exchange their keys.
    let exchanged = [("a", 2), ("b", 1)].map(|(name, number)| Host::new(name, [mac(number)]));
    let changes = exchanged.map(|host| change(host, ReplacedHost::Any)).to_vec();
    assert_eq!(applied(&mut table, changes), Outcome::Done { count: 2 });
}

#[test]
fn the_most_important_key_and_the_nearest_host_count() {
    let mut table = HostTable::default();
    let other = VpnNumber(7);
    for host in [
        Host::new("by mac", [mac(1), mac(2)]),
        Host { subnet: subnet(1), ..Host::new("by mac here", [mac(2)]) },
        Host { subnet: subnet(1), ..Host::new("line", [circuit(1)]) },
        Host { subnet: subnet(2), ..Host::new("other line", [circuit(1)]) },
        Host { vpn: other, ..Host::new("vpn", [mac(1)]) },
    ] {
        table.set(&host.name.clone(), Some(Arc::new(host)));
    }
    let check = |vpn, keys: [ReservationKey; 2], third: u8, expected: Option<&str>| {
        let keys = keys.each_ref().map(HostKey::of);
        let found = table.find(vpn, &keys, subnet(third).into_iter());
        assert_eq!(found.map(|host| &*host.name), expected, "{keys:?} on {third}");
    };
    check(VpnNumber::GLOBAL, [mac(1), circuit(1)], 1, Some("by mac"));
    check(VpnNumber::GLOBAL, [mac(2), circuit(1)], 1, Some("by mac here"));
    check(VpnNumber::GLOBAL, [mac(2), circuit(1)], 2, Some("by mac"));
    check(VpnNumber::GLOBAL, [mac(9), circuit(1)], 1, Some("line"));
    check(VpnNumber::GLOBAL, [mac(9), circuit(1)], 2, Some("other line"));
    check(VpnNumber::GLOBAL, [mac(9), circuit(1)], 3, None);
    check(other, [mac(1), circuit(1)], 1, Some("vpn"));
}

#[test]
fn members_find_the_same_host_whatever_came_before() {
    let hosts = [1, 2].map(|third| {
        let name = format!("on {third}");
        Arc::new(Host { subnet: subnet(third), ..Host::new(&name, [mac(1)]) })
    });
    let key = mac(1);
    for order in [[0, 1], [1, 0]] {
        let mut table = HostTable::default();
        for host in order.map(|place| Arc::clone(&hosts[place])) {
            table.set(&host.name.clone(), Some(host));
        }
        // Both subnets share a link.
        let link = [2, 1].into_iter().filter_map(subnet);
        let found = table.find(VpnNumber::GLOBAL, &[HostKey::of(&key)], link);
        assert_eq!(found.map(|host| &*host.name), Some("on 1"), "{order:?}");
    }
}

#[test]
fn a_name_that_comes_twice_is_refused() {
    let mut table = ReferenceTable::default();
    let changes = [1, 2].map(|number| change(Host::new("a", [mac(number)]), ReplacedHost::None));
    assert_eq!(applied(&mut table, changes.to_vec()), Outcome::Refused(Refusal::HostExists));
    assert!(table.hosts().is_empty());
}

#[test]
fn pages_begin_after_a_name() {
    let mut table = HostTable::default();
    for name in ["b", "a", "c"] {
        table.set(name, Some(Arc::new(Host::new(name, [mac(name.as_bytes()[0])]))));
    }
    let names = |after| table.after(after).map(|host| host.name.to_string()).collect::<String>();
    assert_eq!([names(None), names(Some("a")), names(Some("c"))], ["abc", "bc", ""]);
}
