//! Hosts: what known clients get, in whole exchanges.

use crate::fixture::{Ask, Fixture, OUR_ID, RELAY, Reply, ip, option, settings};
use crate::{Arrival, DropReason, Intent, ParsedMessage, decide};
use replication_ledger::{
    Boot, Class, Command, Condition, FAILS, HOLDS, HardwareAddress, Host, HostChange, LedgerView,
    Outcome, Question, ReplacedHost, ReservationKey, Settings, Step, lease_seconds_max,
};
use replication_member::Mode;
use server_wire::Message;
use server_wire::MessageType::{Ack, Nak};

fn asks(question: Question) -> Condition {
    Condition { steps: vec![Step { question, yes: HOLDS, no: FAILS }] }
}

/// Returns the client of `Ask::discover(number)` as a host.
fn host(number: u8) -> Host {
    let header = Ask::discover(number).header;
    let hardware = HardwareAddress::new(header.htype, header.chaddr());
    Host::new(&format!("host-{number}"), [ReservationKey::Hardware(hardware)])
}

fn put(fixture: &mut Fixture, host: Host) {
    let name = host.name.clone();
    let change = HostChange { name, replaces: ReplacedHost::Any, host: Some(Box::new(host)) };
    let hosts = vec![change];
    let outcome = fixture.commit(1, Command::ChangeHosts { change: Box::default(), hosts });
    assert_eq!(outcome, Outcome::Done { count: 1 });
}

fn with_host(settings: Settings, host: Host) -> Fixture {
    let mut fixture = Fixture::with_settings(settings);
    put(&mut fixture, host);
    fixture
}

fn discover(fixture: &mut Fixture, number: u8) -> Result<Reply, DropReason> {
    fixture.serve(&Ask::discover(number).with(55, &[12, 15]))
}

#[test]
fn a_host_without_an_address_has_settings_of_its_own() {
    let mut settings = settings();
    settings.classes = vec![Class {
        options: vec![option(15, b"class.example")],
        ..Class::new("gold", Condition::default())
    }];
    let boot = Boot { file: "gold.cm".into(), ..Boot::default() };
    let classes = Box::new(["gold".into()]);
    let known = Host { host_name: Some("modem".into()), boot, classes, ..host(3) };
    let mut fixture = with_host(settings, known.clone());
    let reply = discover(&mut fixture, 3).expect("an offer");
    assert_eq!(reply.option(12), Some(&b"modem"[..]));
    assert_eq!(reply.option(15), Some(&b"class.example"[..]));
    // The options of the host come before those of its classes.
    let options = Box::new([option(15, b"host.example")]);
    put(&mut fixture, Host { options, ..known });
    let reply = discover(&mut fixture, 3).expect("an offer");
    assert_eq!(reply.option(15), Some(&b"host.example"[..]));
    let other = discover(&mut fixture, 4).expect("an offer");
    assert_eq!(other.option(12), None);
}

#[test]
fn a_blocked_host_gives_up_its_address_and_gets_no_other() {
    let mut fixture = Fixture::new();
    let offer = discover(&mut fixture, 3).expect("an offer");
    let address = offer.header.yiaddr;
    let ack = fixture.serve(&Ask::selecting(3, OUR_ID, address)).expect("an ack");
    assert_eq!(ack.message_type, Ack);
    put(&mut fixture, Host { is_blocked: true, ..host(3) });
    // An isolated member may not know that the client is no longer blocked.
    fixture.mode = Mode::Isolated;
    let renewal = Ask::rebinding(3, address);
    assert_eq!(fixture.serve(&renewal).err(), Some(DropReason::Blocked));
    fixture.mode = Mode::Quorum;
    assert_eq!(fixture.serve(&renewal).map(|reply| reply.message_type), Ok(Nak));
    assert_eq!(discover(&mut fixture, 3).err(), Some(DropReason::Blocked));
}

#[test]
fn a_subnet_can_be_for_hosts_only() {
    let mut settings = settings();
    settings.subnets.iter_mut().for_each(|subnet| subnet.clients.known_only = true);
    let mut fixture = with_host(settings, host(3));
    assert!(discover(&mut fixture, 3).is_ok());
    assert!(discover(&mut fixture, 4).is_err());
}

#[test]
fn messages_of_a_class_can_be_ignored() {
    let mut settings = settings();
    let strangers = Class::new("strangers", asks(Question::Known));
    let ignored = Class { is_ignored: true, ..strangers };
    settings.classes = vec![ignored];
    let mut fixture = with_host(settings, host(3));
    assert_eq!(discover(&mut fixture, 3).err(), Some(DropReason::IgnoredClass));
    assert!(discover(&mut fixture, 4).is_ok());
}

#[test]
fn a_host_of_a_subnet_counts_on_its_link_only() {
    let settings = settings();
    let [here, elsewhere] = [0, 2].map(|place: usize| Some(settings.subnets[place].prefix));
    let on = |subnet| Host { subnet, host_name: Some("here".into()), ..host(3) };
    let mut fixture = with_host(settings, on(elsewhere));
    assert_eq!(discover(&mut fixture, 3).expect("an offer").option(12), None);
    put(&mut fixture, on(here));
    assert_eq!(discover(&mut fixture, 3).expect("an offer").option(12), Some(&b"here"[..]));
    // The relay agent of the test is on that link.
    assert_eq!(RELAY, ip("10.0.0.1"));
}

// proves [AV-Q5]
#[test]
fn a_client_moves_to_its_own_address_as_soon_as_it_may_have_it() {
    let mut fixture = Fixture::new();
    let first = discover(&mut fixture, 3).expect("an offer").header.yiaddr;
    fixture.serve(&Ask::selecting(3, OUR_ID, first)).expect("an ack");
    let neighbour = discover(&mut fixture, 4).expect("an offer").header.yiaddr;
    fixture.serve(&Ask::selecting(4, OUR_ID, neighbour)).expect("an ack");
    let renewal = Ask::rebinding(3, first);
    let renewed = |fixture: &mut Fixture| fixture.serve(&renewal).map(|r| r.message_type);
    // Another client has the address. A client that is refused now would get its old address again.
    put(&mut fixture, Host { addresses: Box::new([neighbour]), ..host(3) });
    assert_eq!(renewed(&mut fixture), Ok(Ack));
    put(&mut fixture, Host { addresses: Box::new([ip("10.0.0.250")]), ..host(3) });
    fixture.mode = Mode::Isolated;
    assert_ne!(renewed(&mut fixture), Ok(Nak));
    fixture.mode = Mode::Quorum;
    assert_eq!(renewed(&mut fixture), Ok(Nak));
    let offer = discover(&mut fixture, 3).expect("an offer");
    assert_eq!(offer.header.yiaddr, ip("10.0.0.250"));
    let ack = fixture.serve(&Ask::selecting(3, OUR_ID, ip("10.0.0.250"))).expect("an ack");
    assert_eq!((ack.message_type, ack.header.yiaddr), (Ack, ip("10.0.0.250")));
    assert_eq!(
        fixture.serve(&Ask::rebinding(3, ip("10.0.0.250"))).map(|r| r.message_type),
        Ok(Ack)
    );
}

/// Returns a host with the address of this number, for the clients with these keys.
fn machine(keys: impl Into<Box<[ReservationKey]>>) -> Host {
    Host { addresses: Box::new([ip("10.0.0.250")]), ..Host::new("machine", keys) }
}

fn card(number: u8) -> ReservationKey {
    host(number).keys[0].clone()
}

fn fate(fixture: &mut Fixture, ask: &Ask) -> Result<server_wire::MessageType, DropReason> {
    fixture.serve(ask).map(|reply| reply.message_type)
}

#[test]
fn the_address_of_a_line_stays_with_the_first_device() {
    const LINE: &[u8] = b"\x01\x03abc";
    let circuit = ReservationKey::CircuitId(b"abc"[..].into());
    let mut fixture = with_host(settings(), machine([card(3), circuit]));
    let first = fixture.serve(&Ask::discover(3).relay(LINE)).expect("an offer").header.yiaddr;
    assert_eq!(first, ip("10.0.0.250"));
    let taken = Ask::selecting(3, OUR_ID, first).relay(LINE);
    assert_eq!(fate(&mut fixture, &taken), Ok(Ack));
    let second = fixture.serve(&Ask::discover(4).relay(LINE)).expect("an offer").header.yiaddr;
    assert_ne!(second, first);
    assert_eq!(fate(&mut fixture, &Ask::selecting(4, OUR_ID, second).relay(LINE)), Ok(Ack));
    assert_eq!(fate(&mut fixture, &Ask::rebinding(4, second).relay(LINE)), Ok(Ack));
}

#[test]
fn a_client_keeps_its_address_while_another_has_the_better_one() {
    let mut fixture = Fixture::new();
    let old = fixture.obtain(4);
    put(&mut fixture, machine([card(3), card(4)]));
    // The address is offered to the other card.
    discover(&mut fixture, 3).expect("an offer");
    assert_eq!(fate(&mut fixture, &Ask::rebinding(4, old)), Ok(Ack));
    // The other card is in use.
    assert_eq!(fixture.obtain(3), ip("10.0.0.250"));
    assert_eq!(fate(&mut fixture, &Ask::rebinding(4, old)), Ok(Ack));
}

#[test]
fn a_client_keeps_its_address_while_its_class_is_full() {
    let mut settings = settings();
    settings.classes =
        vec![Class { addresses_max: Some(1), ..Class::new("gold", Condition::default()) }];
    let mut fixture = Fixture::with_settings(settings);
    let old = fixture.obtain(4);
    let classes = || Box::new(["gold".into()]);
    put(&mut fixture, Host { classes: classes(), ..host(5) });
    fixture.obtain(5);
    put(&mut fixture, Host { classes: classes(), ..machine([card(4)]) });
    assert_eq!(discover(&mut fixture, 4).err(), Some(DropReason::ClassLimit));
    assert_eq!(fate(&mut fixture, &Ask::rebinding(4, old)), Ok(Ack));
}

#[test]
fn a_host_has_its_own_lease_time_and_a_script_that_only_ipxe_gets() {
    let mut settings = settings();
    settings.subnets[0].boot.file = "undionly.kpxe".into();
    let boot = Boot { script: "http://boot/3".into(), ..Boot::default() };
    let mut fixture = with_host(settings, Host { boot, lease_seconds: Some(u32::MAX), ..host(3) });
    let mut file_of = |ask: Ask| {
        let octets = ask.encode();
        let message = Message::decode(&octets).expect("a message");
        let arrival = Arrival { source: RELAY, source_port: 67, local: OUR_ID, link: None };
        fixture.with_context(|context, offers| {
            let Intent::Reply(plan) =
                decide(&ParsedMessage::new(&message), arrival, context, offers)
            else {
                panic!("no offer")
            };
            String::from_utf8_lossy(&plan.parameters.expect("an offer has them").file())
                .into_owned()
        })
    };
    assert_eq!(file_of(Ask::discover(3)), "undionly.kpxe");
    assert_eq!(file_of(Ask::discover(3).with(77, b"iPXE")), "http://boot/3");
    assert_eq!(file_of(Ask::discover(4).with(77, b"iPXE")), "undionly.kpxe");

    let address = fixture.obtain(3);
    let ack = fixture.serve(&Ask::rebinding(3, address).with(51, &[0, 0, 1, 0])).expect("renewed");
    assert_eq!((ack.number(51), ack.number(58)), (Some(u32::MAX), None));
    put(&mut fixture, Host { lease_seconds: Some(9_000_000), ..host(5) });
    assert_eq!(lease_seconds_max(fixture.table.globals()), 9_000_000, "a recovery waits for it");
}

#[test]
fn a_reserved_network_or_broadcast_address_is_never_leased() {
    for address in ["10.0.0.0", "10.0.0.255"].map(ip) {
        let mut in_file = settings();
        let reservation = replication_ledger::Reservation::new(host(3).keys[0].clone(), address);
        in_file.subnets[0].reservations = vec![reservation];
        let as_host = with_host(settings(), Host { addresses: Box::new([address]), ..host(3) });
        for mut fixture in [Fixture::with_settings(in_file), as_host] {
            for ask in [
                Ask::selecting(3, OUR_ID, address),
                Ask::init_reboot(3, address),
                Ask::rebinding(3, address),
            ] {
                assert_ne!(fixture.serve(&ask).map(|reply| reply.message_type), Ok(Ack));
            }
            assert_ne!(fixture.obtain(3), address);
        }
    }
}
