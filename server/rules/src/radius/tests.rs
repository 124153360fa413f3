use super::{Availability, QueryKind};
use crate::DropReason;
use crate::fixture::{Ask, Fixture, hardware, ip, settings};
use crate::v6::fixture::{Ask as Ask6, Fixture6, duid};
use replication_ledger::{
    Command, Host, Host6, HostChange, HostScope, MacFormat, Outcome, RadiusRecord, RadiusSettings,
    ReplacedHost, ReservationKey, Settings, UserNameSource,
};
use replication_member::Mode;
use server_wire::MessageType::{Ack, Nak};
use server_wire::v6::MessageType;

const LEASE_TIME: u8 = 51;

fn enable(settings: &mut Settings) {
    settings.subnets.iter_mut().take(2).for_each(|subnet| subnet.clients.uses_radius = true);
    settings.ipv6.subnets.iter_mut().for_each(|subnet| subnet.clients.uses_radius = true);
    settings.radius = Some(Box::new(RadiusSettings {
        servers: vec![([192, 0, 2, 30], 1812).into()],
        accounting_servers: Vec::new(),
        secret: b"secret"[..].into(),
        password: Default::default(),
        nas_address: [192, 0, 2, 1].into(),
        nas_identifier: String::new(),
        user_name: UserNameSource::Mac,
        user_name6: UserNameSource::ClientId,
        mac_format: MacFormat::default(),
        recheck_seconds: 3600,
        admits_all_if_unreachable: false,
        reject_limit_percent: 30,
        interim_seconds: 0,
    }));
}

fn fixture(change: impl FnOnce(&mut RadiusSettings)) -> Fixture {
    let mut settings = settings();
    enable(&mut settings);
    change(settings.radius.as_mut().unwrap());
    Fixture::with_settings(settings)
}

fn put(fixture: &mut Fixture, host: Host) {
    let name = host.name.clone();
    let change = HostChange { name, replaces: ReplacedHost::Any, host: Some(Box::new(host)) };
    let command = Command::ChangeHosts { change: Box::default(), hosts: vec![change] };
    assert_eq!(fixture.commit(1, command), Outcome::Done { count: 1 });
}

/// Returns the host that an Access-Accept for the query of the last message would create.
fn accepted(fixture: &mut Fixture, session_seconds: Option<u32>) -> Host {
    let query = fixture.offers.radius.take_query().unwrap();
    assert_eq!(query.kind, QueryKind::New);
    fixture.offers.radius.record_check(query.id, 3600, fixture.now);
    let subscriber = query.subscriber;
    let mut host = Host::new("radius", [subscriber.key]);
    match subscriber.link {
        HostScope::Subnet(prefix) => host.subnet = Some(prefix),
        HostScope::Subnet6(prefix) => {
            host.ipv6 = Some(Box::new(Host6 { subnet: Some(prefix), ..Host6::default() }));
        }
        HostScope::Vpn => panic!("a subscriber has a link"),
    }
    let record = RadiusRecord {
        hardware: subscriber.hardware,
        circuit_id: subscriber.circuit_id,
        session_seconds,
        class_attributes: Box::default(),
        ignored: Box::default(),
    };
    Host { radius: Some(Box::new(record)), ..host }
}

fn refusal(fixture: &mut Fixture, ask: &Ask) -> Option<DropReason> {
    fixture.serve(ask).err()
}

fn query_kind(fixture: &mut Fixture) -> Option<QueryKind> {
    fixture.offers.radius.take_query().map(|query| query.kind)
}

#[test]
fn known_subscriber_is_rechecked_without_waiting() {
    let mut fixture = fixture(|_| {});
    assert_eq!(refusal(&mut fixture, &Ask::discover(1)), Some(DropReason::RadiusPending));
    let host = accepted(&mut fixture, Some(600));
    put(&mut fixture, host.clone());
    let address = fixture.obtain(1);
    assert_eq!(query_kind(&mut fixture), None);

    fixture.pass(599);
    let ack = fixture.serve(&Ask::renewing(1, address)).unwrap();
    assert_eq!(ack.number(LEASE_TIME), Some(600));
    assert_eq!(query_kind(&mut fixture), None);
    fixture.pass(1);
    fixture.offers.radius.availability = Availability::Unreachable;
    assert_eq!(fixture.serve(&Ask::renewing(1, address)).unwrap().message_type, Ack);
    assert_eq!(query_kind(&mut fixture), Some(QueryKind::Recheck));

    put(&mut fixture, Host { is_blocked: true, ..host });
    assert_eq!(fixture.serve(&Ask::renewing(1, address)).unwrap().message_type, Nak);
    assert_eq!(refusal(&mut fixture, &Ask::discover(1)), Some(DropReason::RadiusRejected));
    assert_eq!(query_kind(&mut fixture), Some(QueryKind::Recheck));
}

#[test]
fn operator_hosts_and_other_links_skip_radius() {
    let mut fixture = fixture(|_| {});
    refusal(&mut fixture, &Ask::discover(1));
    let host = accepted(&mut fixture, None);
    put(&mut fixture, Host { is_blocked: true, ..host });
    assert_eq!(refusal(&mut fixture, &Ask::discover(1).giaddr(ip("10.9.0.1"))), None);
    assert_eq!(refusal(&mut fixture, &Ask::discover(200)), None, "it has a reservation");
    put(&mut fixture, Host::new("own", [ReservationKey::Hardware(hardware(1))]));
    assert_eq!(refusal(&mut fixture, &Ask::discover(1)), None);
    assert_eq!(query_kind(&mut fixture), None);
}

#[test]
fn rejected_stranger_is_not_asked_about_for_a_minute() {
    let mut fixture = fixture(|radius| radius.admits_all_if_unreachable = true);
    refusal(&mut fixture, &Ask::discover(1));
    let query = fixture.offers.radius.take_query().unwrap();
    fixture.offers.radius.record_reject(query.id, fixture.now);
    fixture.pass(59);
    assert_eq!(refusal(&mut fixture, &Ask::discover(1)), Some(DropReason::RadiusRejected));
    assert_eq!(query_kind(&mut fixture), None);
    fixture.pass(1);
    assert_eq!(refusal(&mut fixture, &Ask::discover(1)), Some(DropReason::RadiusPending));
}

#[test]
fn policy_decides_while_radius_cannot_be_asked() {
    let offered = |admits_all, availability, mode| {
        let mut fixture = fixture(|radius| radius.admits_all_if_unreachable = admits_all);
        fixture.offers.radius.availability = availability;
        fixture.mode = mode;
        fixture.serve(&Ask::discover(1)).map(|offer| offer.number(LEASE_TIME))
    };
    use Availability::{Available, Unreachable, Untrusted};
    assert_eq!(offered(false, Unreachable, Mode::Quorum), Err(DropReason::RadiusUnreachable));
    assert_eq!(offered(true, Unreachable, Mode::Quorum), Ok(Some(300)));
    assert_eq!(offered(true, Untrusted, Mode::Quorum), Err(DropReason::RadiusUnreachable));
    assert_eq!(offered(false, Available, Mode::Isolated), Err(DropReason::RadiusNoQuorum));
    assert_eq!(offered(true, Available, Mode::Isolated), Ok(Some(300)));
}

#[test]
fn lease_from_before_radius_is_extended_briefly_during_an_outage() {
    let mut fixture = Fixture::new();
    let address = fixture.obtain(1);
    let mut settings = settings();
    enable(&mut settings);
    let replaces_revision =
        replication_ledger::LedgerView::globals(&fixture.table).settings.revision;
    fixture.commit(1, Command::Configure { replaces_revision, settings: Box::new(settings) });
    assert_eq!(refusal(&mut fixture, &Ask::renewing(1, address)), Some(DropReason::RadiusPending));
    fixture.offers.radius.availability = Availability::Unreachable;
    let ack = fixture.serve(&Ask::renewing(1, address)).unwrap();
    assert_eq!(ack.number(LEASE_TIME), Some(300));
}

#[test]
fn message_without_the_identifier_is_not_served() {
    let mut fixture = fixture(|radius| radius.user_name = UserNameSource::RemoteId);
    assert_eq!(refusal(&mut fixture, &Ask::discover(1)), Some(DropReason::RadiusNoUserName));
    let empty = Ask::discover(1).relay(&[1, 1, b'p', 2, 0]);
    assert_eq!(refusal(&mut fixture, &empty), Some(DropReason::RadiusNoUserName));
}

// proves [AV-Q5]
#[test]
fn client_waits_briefly_for_its_address_to_leave_the_pool() {
    let mut fixture = fixture(|_| {});
    refusal(&mut fixture, &Ask::discover(1));
    let host = accepted(&mut fixture, None);
    put(&mut fixture, Host { addresses: [ip("10.0.0.15")].into(), ..host });
    assert_eq!(refusal(&mut fixture, &Ask::discover(1)), Some(DropReason::RadiusPending));
    assert_eq!(query_kind(&mut fixture), Some(QueryKind::AwaitAddress));
    fixture.pass(3);
    assert_ne!(fixture.serve(&Ask::discover(1)).unwrap().header.yiaddr, ip("10.0.0.15"));
}

#[test]
fn dhcpv6_subscriber_is_authorized_capped_and_blocked() {
    let mut fixture = Fixture6::with(enable);
    let solicit = Ask6::solicit(1);
    assert_eq!(fixture.serve(&solicit).err(), Some(DropReason::RadiusPending));
    let host = accepted(&mut fixture.cluster, Some(600));
    assert_eq!(*host.keys, [ReservationKey::Duid(duid(1).into())]);
    put(&mut fixture.cluster, host.clone());
    let leases = fixture.obtain(&solicit);
    let renew = solicit.then(MessageType::RENEW, &leases);
    let reply = fixture.reply(&renew);
    assert_eq!(
        reply.lease_options().map(|lease| lease.valid_seconds).collect::<Vec<_>>(),
        [600; 2]
    );

    put(&mut fixture.cluster, Host { is_blocked: true, ..host });
    assert_eq!(fixture.reply(&renew).revoked(), leases);
    assert_eq!(fixture.serve(&solicit).err(), Some(DropReason::RadiusRejected));
}
