//! Addresses that belong to a port or subscriber line.

use crate::fixture::{Ask, Fixture, OUR_ID, RELAY, Seen, at, client, hardware, ip, settings};
use crate::{DropReason, quarantine};
use replication_ledger::*;
use replication_member::Mode;
use server_wire::MessageType::{self, Ack, Nak, Release};
use std::net::Ipv4Addr;

const RESERVED: &str = "10.0.0.202";

/// A device on a port of a switch. An empty identifier is not sent.
#[derive(Clone, Copy)]
struct Plugged {
    number: u8,
    switch: &'static str,
    port: &'static str,
    giaddr: Ipv4Addr,
}

fn on(number: u8, switch: &'static str, port: &'static str) -> Plugged {
    Plugged { number, switch, port, giaddr: RELAY }
}

impl Plugged {
    fn ask(self, ask: Ask) -> Ask {
        let mut information = Vec::new();
        for (code, value) in [(1, self.port), (2, self.switch)] {
            if !value.is_empty() {
                information.extend([code, value.len() as u8].iter().chain(value.as_bytes()));
            }
        }
        ask.giaddr(self.giaddr).relay(&information)
    }
}

fn site(change: impl FnOnce(&mut Subnet)) -> Fixture {
    let mut settings = settings();
    settings.subnets[1].pools.clear();
    change(&mut settings.subnets[0]);
    let mut fixture = Fixture::with_settings(settings);
    fixture.commit(1, Command::RaiseVersion { version: Version(9) });
    fixture
}

fn by_circuit() -> Fixture {
    site(|subnet| subnet.clients.identify_by = IdentifyBy4::CircuitId)
}

fn with_flag() -> Fixture {
    site(|subnet| subnet.reservations[2].allows_transfer = true)
}

impl Fixture {
    /// Runs a whole exchange, a second after the last one. `running` answers a probe.
    fn start_beside(
        &mut self,
        device: Plugged,
        running: Option<Ipv4Addr>,
    ) -> Result<Ipv4Addr, DropReason> {
        self.pass(1);
        let discover = device.ask(Ask::discover(device.number));
        if let Seen::Probed(probe) = self.see(&discover) {
            if running == Some(probe.address.ip) {
                self.with_context(|context, offers| quarantine(probe.address, context, offers));
            } else {
                self.offers.probed(probe.address);
            }
        }
        let address = self.serve(&discover)?.header.yiaddr;
        let request = device.ask(Ask::selecting(device.number, OUR_ID, address));
        assert_eq!(self.fate(&request), Ok(Ack));
        Ok(address)
    }

    fn start(&mut self, device: Plugged) -> Ipv4Addr {
        self.start_beside(device, None).expect("an address")
    }

    fn fate(&mut self, ask: &Ask) -> Result<MessageType, DropReason> {
        self.serve(ask).map(|reply| reply.message_type)
    }

    fn lease(&self, address: Ipv4Addr) -> &Binding {
        self.table.binding(at(address)).expect("a lease")
    }

    fn release_and_free(&mut self, device: Plugged, address: Ipv4Addr) {
        let release = Ask::new(Release, device.number).ciaddr(address).address(54, OUR_ID);
        let Seen::Recorded(end) = self.see(&device.ask(release)) else { panic!("no release") };
        self.commit(1, end);
        self.settle();
        let freed = self.commit(1, Command::Free { addresses: vec![at(address)] });
        assert_eq!(freed, Outcome::Done { count: 1 });
    }
}

// proves [AV-Q16]
#[test]
fn a_replacement_gets_the_address_only_where_the_operator_has_declared_it() {
    for (mut fixture, port, is_kept) in [
        (by_circuit(), "port-1", true),
        (by_circuit(), "port-7", true),
        (with_flag(), "port-7", true),
        (with_flag(), "port-1", false),
        (site(|_| {}), "port-7", false),
    ] {
        let address = fixture.start(on(1, "sw1", port));
        assert_eq!(address == ip(RESERVED), port == "port-7");
        assert_eq!(fixture.start(on(2, "sw1", port)) == address, is_kept, "{port}");
        if is_kept {
            assert_eq!(fixture.fate(&Ask::renewing(2, address)), Ok(Ack));
            assert_eq!(
                fixture.fate(&on(1, "sw1", port).ask(Ask::init_reboot(1, address))),
                Ok(Nak)
            );
            assert_eq!(fixture.start(on(1, "sw1", port)), address, "the first device is back");
            assert_eq!(fixture.table.globals().conflicts, 0);
        }
    }
}

// proves [AV-Q16]
#[test]
fn a_line_is_what_identify_by_names() {
    let via = |giaddr, device| Plugged { giaddr: ip(giaddr), ..device };
    for (identify_by, first, second, is_same) in [
        (IdentifyBy4::CircuitId, on(1, "sw1", "1"), on(2, "sw2", "1"), false),
        (IdentifyBy4::CircuitId, on(1, "sw1", "1"), on(2, "sw1", "2"), false),
        (IdentifyBy4::CircuitId, on(1, "sw1", "1"), on(2, "", "1"), false),
        (IdentifyBy4::CircuitId, on(1, "", "1"), via("10.0.0.2", on(2, "", "1")), true),
        (IdentifyBy4::CircuitId, on(1, "", "1"), via("172.16.0.1", on(2, "", "1")), false),
        (IdentifyBy4::CircuitId, on(1, "sw1", ""), on(2, "sw1", ""), false),
        (IdentifyBy4::RemoteId, on(1, "modem", "1"), on(2, "modem", "2"), true),
        (IdentifyBy4::RemoteId, on(1, "modem", "1"), on(2, "other", "1"), false),
        (IdentifyBy4::SubscriberId, on(1, "sw1", "1"), on(2, "sw1", "1"), false),
    ] {
        let mut fixture = site(|subnet| subnet.clients.identify_by = identify_by);
        let address = fixture.start(first);
        assert_eq!(fixture.start(second) == address, is_same, "{identify_by:?}");
    }
}

// proves [AV-Q16]
#[test]
fn a_device_that_answers_the_probe_keeps_its_address() {
    for (mut fixture, port) in [(by_circuit(), "port-1"), (with_flag(), "port-7")] {
        let address = fixture.start(on(1, "sw1", port));
        let second = fixture.start_beside(on(2, "sw1", port), Some(address));
        assert!(second.is_ok_and(|second| second != address));
        assert_eq!(fixture.start(on(1, "sw1", port)), address, "it restarts at once");
    }
}

// proves [AV-Q16]
#[test]
fn the_address_stays_on_the_port_when_its_device_moves() {
    let mut fixture = by_circuit();
    let ports = ["1", "2", "3", "4", "5"];
    let addresses = ports.map(|port| fixture.start(on(1, "sw1", port)));
    assert_eq!(std::collections::BTreeSet::from(addresses).len(), ports.len());
    let (moved, old) = (on(1, "sw1", "5"), addresses[0]);
    for ask in [Ask::init_reboot(1, old), Ask::rebinding(1, old), Ask::selecting(1, OUR_ID, old)] {
        assert_eq!(fixture.fate(&moved.ask(ask.clone())), Ok(Nak));
        fixture.mode = Mode::Isolated;
        assert!(fixture.fate(&moved.ask(ask)).is_err());
        fixture.mode = Mode::Quorum;
    }
    assert_eq!(fixture.findings(&moved.ask(Ask::rebinding(1, addresses[4]))).left_address, None);
    assert_eq!(fixture.start(on(2, "sw1", "2")), addresses[1]);
    assert_eq!(fixture.start(on(1, "sw1", "1")), old);
}

// proves [AV-Q16] [AV-Q3]
#[test]
fn a_late_request_from_another_port_does_not_move_the_lease() {
    let mut fixture = by_circuit();
    let address = fixture.serve(&Ask::discover(1)).expect("an offer").header.yiaddr;
    let [first, second] = ["1", "2"].map(|port| {
        match fixture.see(&on(1, "sw1", port).ask(Ask::selecting(1, OUR_ID, address))) {
            Seen::Promised { command, .. } => command,
            other => panic!("{other:?}"),
        }
    });
    assert!(matches!(fixture.commit(1, second), Outcome::Bound { .. }));
    assert_eq!(fixture.commit(1, first), Outcome::Refused(Refusal::HeldByAnother));
}

// proves [AV-Q16] [AV-Q7]
#[test]
fn a_line_gets_its_free_address_again_from_the_server_that_owns_it() {
    let mut fixture = by_circuit();
    let address = fixture.start(on(1, "sw1", "1"));
    fixture.release_and_free(on(1, "sw1", "1"), address);
    let buckets = BucketMap::default().shared_by(&[MemberId(1), MemberId(2)]);
    let is_of_other =
        |number: &u8| buckets.owner(bucket_of(hardware(*number).octets())) == Some(MemberId(2));
    let number = (2..100).find(is_of_other).expect("half of the clients");
    fixture.commit(1, Command::SetBuckets { buckets });
    let elsewhere = on(number, "sw1", "2").ask(Ask::discover(number));
    assert_eq!(fixture.fate(&elsewhere), Err(DropReason::NotMyBucket));
    assert_eq!(fixture.start(on(number, "sw1", "1")), address);
}

// proves [AV-Q16] [AV-Q4]
#[test]
fn nothing_is_transferred_while_another_server_may_renew_the_old_device() {
    for (mut fixture, port) in [(by_circuit(), "port-1"), (with_flag(), "port-7")] {
        let address = fixture.start(on(1, "sw1", port));
        fixture.mode = Mode::Isolated;
        assert_ne!(fixture.start(on(2, "sw1", port)), address);
        fixture.mode = Mode::Quorum;
        let discover = on(3, "sw1", port).ask(Ask::discover(3));
        assert!(
            matches!(fixture.see(&discover), Seen::Probed(probe) if probe.address.ip == address)
        );
        fixture.offers.probed(at(address));
        let request = on(3, "sw1", port).ask(Ask::selecting(3, OUR_ID, address));
        let Seen::Promised { command, .. } = fixture.see(&request) else { panic!("no transfer") };
        fixture.offers.settle(at(address));

        fixture.commit(1, Command::ContactLost { member: MemberId(2) });
        assert_eq!(fixture.commit(1, command), Outcome::Refused(Refusal::NotYetFree));
        assert_ne!(fixture.start(on(3, "sw1", port)), address);
    }
}

// proves [AV-Q16] [AV-W4]
#[test]
fn a_replaced_device_that_renews_is_a_conflict_wherever_it_is() {
    let renewals: [fn(Ipv4Addr) -> Ask; 3] = [
        |address| Ask::renewing(1, address),
        |address| on(1, "sw1", "1").ask(Ask::rebinding(1, address)),
        |address| on(1, "sw2", "9").ask(Ask::rebinding(1, address)),
    ];
    for renewal in renewals {
        let mut fixture = by_circuit();
        let address = fixture.start(on(1, "sw1", "1"));
        for number in [2, 3] {
            assert_eq!(fixture.start(on(number, "sw1", "1")), address);
        }
        fixture.pass(10);
        let stranger = on(9, "sw1", "1").ask(Ask::rebinding(9, address));
        assert_eq!((fixture.fate(&stranger), fixture.table.globals().conflicts), (Ok(Nak), 0));
        assert_eq!(fixture.fate(&renewal(address)), Ok(Nak));
        let shown =
            Vec::from_iter(fixture.table.globals().conflict_events.iter().map(|c| &c.client));
        assert_eq!(shown, [&client(1)]);
        assert_ne!(fixture.start(on(1, "sw1", "1")), address, "the two would take turns");
    }
}

#[test]
fn a_replacement_inherits_no_options_and_one_line_fills_few_entries() {
    let mut fixture = by_circuit();
    let address = fixture.start(on(1, "sw1", "1"));
    assert_eq!(fixture.fate(&Ask::renewing(1, address).with(12, b"old-router")), Ok(Ack));
    for number in 2..20 {
        assert_eq!(fixture.start(on(number, "sw1", "1")), address);
        assert_eq!(fixture.lease(address).details.host_name(), b"");
    }
    assert_eq!(fixture.table.globals().former_holders.len(), 4);
}

// proves [AV-Q16] [AV-Q4] [AV-W4]
#[test]
fn a_vacated_port_is_freed_when_another_client_needs_it() {
    let mut fixture = site(|_| {});
    let (newcomer, address) = (on(2, "sw1", "port-7").ask(Ask::discover(2)), ip(RESERVED));
    assert_eq!(fixture.start(on(1, "sw1", "port-7")), address);
    assert_eq!(fixture.findings(&newcomer).left_address, None, "the holder has not moved");
    fixture.start(Plugged { giaddr: ip("10.9.0.1"), ..on(1, "sw1", "port-8") });
    assert_eq!(fixture.findings(&newcomer).left_address, None, "it may be on both links");
    fixture.start(on(1, "sw1", "port-8"));
    fixture.mode = Mode::Isolated;
    assert_eq!(fixture.findings(&newcomer).left_address, None);
    fixture.mode = Mode::Quorum;

    let left = fixture.findings(&newcomer).left_address.expect("a vacated port");
    assert_eq!(left.probe().address.ip, address);
    let end = fixture.with_context(|context, _| left.end(context)).expect("an end");
    fixture.commit(1, end);
    let free = || Command::Free { addresses: vec![at(address)] };
    assert_eq!(fixture.commit(1, free()), Outcome::Done { count: 0 });
    fixture.settle();
    assert_eq!(fixture.commit(1, free()), Outcome::Done { count: 1 });
    assert_eq!(fixture.start(on(2, "sw1", "port-7")), address);

    fixture.pass(10);
    assert_eq!(fixture.fate(&Ask::renewing(1, address)), Ok(Nak));
    assert_eq!(fixture.table.globals().conflicts, 1, "the moved device had ignored the probe");
}

// proves [AV-Q16]
#[test]
fn two_devices_that_exchange_their_ports_get_each_others_address() {
    let mut fixture = site(|subnet| {
        subnet.pools.clear();
        let key = ReservationKey::CircuitId(b"port-8"[..].into());
        subnet.reservations.push(Reservation::new(key, ip("10.0.0.208")));
    });
    let addresses = [on(1, "sw1", "port-7"), on(2, "sw1", "port-8")].map(|old| fixture.start(old));
    let swapped = [on(2, "sw1", "port-7"), on(1, "sw1", "port-8")];
    let left =
        swapped.map(|new| fixture.findings(&new.ask(Ask::discover(new.number))).left_address);
    for left in left {
        let end = fixture.with_context(|context, _| left.expect("its old address").end(context));
        fixture.commit(1, end.expect("an end"));
    }
    fixture.settle();
    fixture.commit(1, Command::Free { addresses: addresses.map(at).into() });
    assert_eq!(swapped.map(|new| fixture.start(new)), addresses);
}

// proves [AV-Q13] [AV-Q16]
#[test]
fn a_probe_does_not_count_once_another_server_has_granted_the_lease_again() {
    for rival in [1, 3] {
        let mut fixture = with_flag();
        let address = fixture.start(on(1, "sw1", "port-7"));
        let newcomer = on(2, "sw1", "port-7");
        let discover = newcomer.ask(Ask::discover(2));
        assert!(matches!(fixture.see(&discover), Seen::Probed(_)));
        fixture.offers.probed(at(address));
        assert_eq!(fixture.serve(&discover).expect("an offer").header.yiaddr, address);

        // The other server has its own offers.
        let offers = std::mem::take(&mut fixture.offers);
        assert_eq!(fixture.start(on(rival, "sw1", "port-7")), address);
        fixture.offers = offers;
        let request = newcomer.ask(Ask::selecting(2, OUR_ID, address));
        let Seen::Promised { command, .. } = fixture.see(&request) else { panic!("no proposal") };
        assert_eq!(fixture.commit(1, command), Outcome::Refused(Refusal::HeldByAnother));
        assert!(matches!(fixture.see(&discover), Seen::Probed(_)));
    }
}

// proves [AV-Q16] [AV-W4]
#[test]
fn the_conflict_is_shown_once_if_the_new_device_has_declined_the_address() {
    let mut fixture = with_flag();
    let [address, _] = [1, 2].map(|number| fixture.start(on(number, "sw1", "port-7")));
    let decline = Ask::new(MessageType::Decline, 2).address(50, address).address(54, OUR_ID);
    let Seen::Recorded(end) = fixture.see(&on(2, "sw1", "port-7").ask(decline)) else {
        panic!("no decline")
    };
    fixture.commit(1, end);
    fixture.pass(10);
    assert_eq!(fixture.fate(&Ask::renewing(1, address)), Ok(Nak));
    assert_ne!(fixture.fate(&Ask::renewing(1, address)), Ok(Ack));
    assert_eq!(fixture.table.globals().conflicts, 1);
}

#[test]
fn a_switch_and_a_port_are_one_key() {
    let key = |switch: &str, port: &str| {
        let key = NamedKey::switch_port(switch.as_bytes().into(), port.as_bytes().into());
        ReservationKey::Named(Box::new(key))
    };
    let mut fixture = site(|subnet| {
        subnet.reservations.push(Reservation::new(key("sw1", "17"), ip("10.0.0.217")));
        subnet.reservations.push(Reservation::new(key("sw1", "port-7"), ip("10.0.0.218")));
    });
    let addresses = Box::new([ip("10.0.0.227")]);
    let host = Host { addresses, allows_transfer: true, ..Host::new("flat", [key("sw2", "17")]) };
    let hosts = vec![HostChange {
        name: host.name.clone(),
        replaces: ReplacedHost::Any,
        host: Some(Box::new(host)),
    }];
    fixture.commit(1, Command::ChangeHosts { change: Box::default(), hosts });
    for (number, switch, port) in [(1, "sw11", "7"), (2, "sw1", ""), (3, "", "17")] {
        assert!(fixture.start(on(number, switch, port)).octets()[3] < 20, "{switch} {port}");
    }
    assert_eq!(fixture.start(on(4, "sw1", "17")), ip("10.0.0.217"));
    assert_eq!(fixture.start(on(5, "sw1", "port-7")), ip("10.0.0.218"), "before the circuit alone");
    for number in [6, 7] {
        assert_eq!(fixture.start(on(number, "sw2", "17")), ip("10.0.0.227"));
    }
}
