//! The tests use real sockets on loopback. They play the relay agent, and decide when the cluster
//! of one member commits.

use super::*;
use crate::fixture::{Cluster, TIMEOUT, now, until};
use crate::limits::{PROMISES_BACKLOG, REQUEST_LEN_MAX, STOP_CHECK_EVERY};
use crate::packets::family::Family;
use crate::packets::outbox::Outbox;
use crate::packets::sockets::{ReplyRoute, SocketId, Sockets};
use crate::packets::stop::Stop;
use crate::packets::transmit::{Overflow, send_overflow};
use crate::*;
use replication_ledger::{
    AddressRange, AuthenticationProtocol, BucketMap, Command, HardwareAddress, LeasequerySecret,
    LeasequerySettings, LedgerView, MemberId, Outcome, Prefix, Role, Settings, Subnet, VpnAddress,
};
use server_rules::{ClientSearch, Exchange, MemberFacts, OfferLimits};
use server_wire::{Header, Message, MessageType, MessageWriter, Op, OptionCode};
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

fn settings(relay: Ipv4Addr) -> Settings {
    let range = |first, last| AddressRange { first, last };
    let subnet = Subnet {
        pools: vec![range(Ipv4Addr::new(10, 0, 0, 10), Ipv4Addr::new(10, 0, 0, 250))],
        relays: vec![relay],
        ..Subnet::new(Prefix { address: Ipv4Addr::new(10, 0, 0, 0), len: 24 })
    };
    let permitted = vec![Prefix { address: Ipv4Addr::new(127, 0, 0, 0), len: 8 }];
    Settings {
        revision: 1,
        subnets: vec![subnet],
        leasequery: LeasequerySettings { permitted, ..Default::default() },
        ..Settings::default()
    }
}

/// A member that serves, and a relay agent.
struct Fixture {
    cluster: Arc<Cluster>,
    offers: Arc<OfferTable>,
    service: Arc<Service<Arc<Cluster>>>,
    running: Option<PacketThreads>,
    server: SocketAddrV4,
    relay: UdpSocket,
}

impl Fixture {
    fn new() -> Fixture {
        let relay = UdpSocket::bind("127.0.0.1:0").expect("a socket on loopback");
        relay.set_read_timeout(Some(TIMEOUT)).expect("a timeout");
        let relay_address = relay.local_addr().expect("bound");
        let listen = vec!["127.0.0.1:0".parse().expect("an address")];
        let config =
            NetConfig { listen, relay_port: Some(relay_address.port()), ..NetConfig::default() };
        let listeners = Listeners::bind(&config).expect("a free port");
        let server = listeners.addresses()[0];
        let cluster = Cluster::new(settings(Ipv4Addr::LOCALHOST));
        let offers = Arc::new(OfferTable::new(OfferLimits::default()));
        let me =
            MemberFacts { id: MemberId(1), server_identifier: *server.ip(), addresses: Vec::new() };
        let service = Arc::new(Service::new(Arc::clone(&cluster), me, Arc::clone(&offers)));
        let running = Some(run(listeners, Arc::clone(&service)).expect("threads"));
        Fixture { cluster, offers, service, running, server, relay }
    }

    fn send(&self, octets: &[u8]) {
        self.relay.send_to(octets, self.server).expect("loopback takes it");
    }

    /// Receives a reply. Returns its type, the number of the client, and `yiaddr`.
    fn receive(&self) -> (MessageType, u8, Ipv4Addr) {
        let mut buffer = [0; 1500];
        let (len, from) = self.relay.recv_from(&mut buffer).expect("a reply");
        assert_eq!(from, self.server.into(), "replies are sent from the address of the request");
        let reply = Message::decode(&buffer[..len]).expect("a message");
        let message_type = reply.message_type().expect("a type");
        (message_type, reply.header.chaddr_field[5], reply.header.yiaddr)
    }

    /// Changes the configuration of leasequery.
    fn configure(&self, change: impl FnOnce(&mut LeasequerySettings)) {
        self.configure_all(|settings| change(&mut settings.leasequery));
    }

    fn configure_all(&self, change: impl FnOnce(&mut Settings)) {
        let mut settings = self.cluster.table.read().globals().settings.clone();
        let replaces_revision = settings.revision;
        settings.revision += 1;
        change(&mut settings);
        let settings = Box::new(settings);
        let outcomes =
            self.cluster.commit(vec![Command::Configure { replaces_revision, settings }]);
        assert!(matches!(outcomes[0], Outcome::Done { .. }), "{outcomes:?}");
    }

    fn offer(&self, number: u8) -> Ipv4Addr {
        self.send(&message(1, number, &[]));
        let (message_type, to, address) = self.receive();
        assert_eq!((message_type, to), (MessageType::Offer, number));
        address
    }

    fn select(&self, number: u8, address: Ipv4Addr) {
        self.send(&message(3, number, &[(50, address), (54, *self.server.ip())]));
    }
}

fn message(message_type: u8, number: u8, addresses: &[(u8, Ipv4Addr)]) -> Vec<u8> {
    let mut octets = Vec::new();
    let mut header = Header::new(Op::BootRequest);
    header.giaddr = Ipv4Addr::LOCALHOST;
    header.set_chaddr(1, &[2, 0, 0, 0, 0, number]);
    let mut writer = MessageWriter::new(&mut octets, 1400);
    writer.header(&header);
    writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, message_type).expect("room");
    for (code, address) in addresses {
        writer.option_address(OptionCode(*code), *address).expect("room");
    }
    writer.finish();
    octets
}

#[test]
fn a_client_is_served_through_its_relay() {
    let fixture = Fixture::new();
    let address = fixture.offer(1);
    assert!(fixture.offers.is_offered(VpnAddress::global(address), now()), "on offer");
    fixture.select(1, address);
    assert_eq!(fixture.receive(), (MessageType::Ack, 1, address));
    assert!(!fixture.offers.is_offered(VpnAddress::global(address), now()), "promised");
    let table = fixture.cluster.table.read();
    let binding = table.binding(VpnAddress::global(address));
    assert_eq!(binding.map(|binding| binding.giaddr), Some(Ipv4Addr::LOCALHOST));
}

#[test]
fn a_request_that_a_change_of_the_phase_interrupts_is_answered() {
    let fixture = Fixture::new();
    let address = fixture.offer(1);
    fixture.cluster.hold_proposals();
    fixture.select(1, address);
    fixture.cluster.interrupt();
    assert_eq!(fixture.receive(), (MessageType::Ack, 1, address));
}

#[test]
fn a_discover_waits_for_the_end_of_congestion_while_a_request_overtakes_it() {
    let fixture = Fixture::new();
    let address = fixture.offer(1);
    fixture.service.add_pending(PROMISES_BACKLOG + 1);
    fixture.send(&message(1, 2, &[]));
    fixture.select(1, address);
    assert_eq!(fixture.receive(), (MessageType::Ack, 1, address));
    fixture.service.remove_pending(PROMISES_BACKLOG + 1);
    assert!(matches!(fixture.receive(), (MessageType::Offer, 2, _)));
}

#[test]
fn a_discover_is_recognized_wherever_its_type_is() {
    for (message_type, is_search) in [(1, true), (3, false), (10, false)] {
        let first = message(message_type, 1, &[]);
        let (header, options) = first.split_at(240);
        let after_hostname = [header, &[12, 1, b'a'], options].concat();
        let found = [&first, &after_hostname, header].map(Dhcp4::is_search);
        assert_eq!(found, [is_search, is_search, false]);
    }
}

#[test]
fn a_shed_discover_is_recorded_with_its_reason() {
    let fixture = Fixture::new();
    fixture.service.add_pending(PROMISES_BACKLOG + 1);
    let (mut discover, mut clients) = (message(1, 1, &[]), 0u32..);
    discover.resize(REQUEST_LEN_MAX, 0xff);
    until(|| {
        for client in clients.by_ref().take(100) {
            discover[30..34].copy_from_slice(&client.to_be_bytes());
            fixture.send(&discover);
        }
        fixture.service.recent.search(&ClientSearch::Reasons(&["backlog"]), 1).clients.pop()
    });
    fixture.service.remove_pending(PROMISES_BACKLOG + 1);
}

// proves [AV-Q7]
#[test]
fn a_held_message_is_answered_although_its_bucket_has_moved() {
    let (fixture, other) = (Fixture::new(), MemberId(2));
    let cluster = &fixture.cluster;
    cluster.holds_messages.store(true, Ordering::Relaxed);
    fixture.send(&message(1, 1, &[]));
    until(|| (cluster.holds.load(Ordering::Relaxed) > 0).then_some(()));
    cluster.serving.lock().push(other);
    let (name, role, server_identifier) = ("m2".into(), Role::Server, None);
    cluster.commit(vec![
        Command::Enroll { member: other, name, role, server_identifier, key: None },
        Command::SetBuckets { buckets: BucketMap::default().shared_by(&[other]) },
    ]);
    assert_eq!(cluster.table.read().globals().buckets.owner(0), Some(other));
    cluster.holds_messages.store(false, Ordering::Relaxed);
    assert_eq!(fixture.receive().0, MessageType::Offer);
}

#[test]
fn the_source_of_a_relay_agent_is_remembered_if_it_is_not_the_giaddr() {
    let (fixture, source) = (Fixture::new(), Ipv4Addr::new(127, 0, 0, 9));
    let uplink = UdpSocket::bind((source, 0)).expect("a socket on loopback");
    uplink.send_to(&message(1, 1, &[]), fixture.server).expect("loopback takes it");
    assert_eq!(fixture.receive().0, MessageType::Offer);
    fixture.offer(2);
    assert_eq!(fixture.service.recent_clients().relay_sources.all(), [source]);
}

#[test]
fn each_message_is_remembered_with_its_reply_or_the_reason_for_silence() {
    let fixture = Fixture::new();
    let address = fixture.offer(1);
    fixture.select(1, address);
    assert_eq!(fixture.receive(), (MessageType::Ack, 1, address));
    fixture.send(&message(7, 1, &[]));
    fixture.send(b"no DHCP");
    let table = fixture.service.recent_clients();
    // Messages are added to the table after their replies have left.
    let check = |search: ClientSearch, expected: &[&str]| {
        let started = Instant::now();
        loop {
            let found = table.search(&search, 9).clients;
            let exchanges = found.iter().flat_map(|client| &client.exchanges);
            let text = |e: &Exchange| format!("{}: {}{}", e.message, e.reply, e.reason);
            let mut texts: Vec<String> = exchanges.map(text).collect();
            texts.sort();
            if texts == expected {
                return;
            }
            assert!(started.elapsed() < TIMEOUT, "{search:?}: {texts:?}");
            thread::sleep(Duration::from_millis(1));
        }
    };
    let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]);
    // The DHCPRELEASE names no address.
    let expected = ["discover: offer", "release: no_requested_address", "request: ack"];
    check(ClientSearch::Hardware(hardware), &expected);
    check(ClientSearch::Address(address, None), &expected);
    check(ClientSearch::Address(Ipv4Addr::LOCALHOST, None), &["unreadable: truncated"]);
}

// proves [AV-Q1]
#[test]
fn an_ack_waits_for_its_outcome_and_nothing_else_does() {
    let fixture = Fixture::new();
    let address = fixture.offer(1);
    fixture.cluster.hold_proposals();
    fixture.select(1, address);
    // The next reply answers the last message, so the DHCPACK was not sent.
    let other = fixture.offer(2);
    assert_ne!(other, address, "an address that is being promised is not on offer");
    fixture.send(&message(10, 1, &[]));
    assert_eq!(fixture.receive().0, MessageType::LeaseUnknown);
    fixture.cluster.commit_held();
    assert_eq!(fixture.receive(), (MessageType::Ack, 1, address));
}

/// Returns a leasequery for an unknown address, with this message type, giaddr and option 90.
fn leasequery(message_type: u8, giaddr: Ipv4Addr, authentication: &[u8]) -> Vec<u8> {
    let mut octets = Vec::new();
    let mut header = Header::new(Op::BootRequest);
    (header.giaddr, header.ciaddr) = (giaddr, Ipv4Addr::new(203, 0, 113, 1));
    let mut writer = MessageWriter::new(&mut octets, 1400);
    writer.header(&header);
    writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, message_type).expect("room");
    if !authentication.is_empty() {
        writer.option(OptionCode::AUTHENTICATION, authentication).expect("room");
    }
    writer.finish();
    octets
}

// proves
#[test]
fn a_leasequery_without_giaddr_is_answered_at_its_source_if_that_is_configured() {
    let fixture = Fixture::new();
    let requestor = UdpSocket::bind("127.0.0.2:0").expect("a socket on loopback");
    requestor.set_read_timeout(Some(TIMEOUT)).expect("a timeout");
    let query = leasequery(10, Ipv4Addr::UNSPECIFIED, &[]);
    requestor.send_to(&query, fixture.server).expect("loopback takes it");
    fixture.offer(1);
    fixture.configure(|leasequery| leasequery.without_giaddr = true);
    requestor.send_to(&query, fixture.server).expect("loopback takes it");
    let mut buffer = [0; 1500];
    let len = requestor.recv(&mut buffer).expect("an answer");
    let answer = Message::decode(&buffer[..len]).expect("a message");
    assert_eq!(answer.message_type(), Some(MessageType::LeaseUnknown));
    // With giaddr, the answer is sent there.
    let query = leasequery(10, Ipv4Addr::LOCALHOST, &[]);
    requestor.send_to(&query, fixture.server).expect("loopback takes it");
    assert_eq!(fixture.receive().0, MessageType::LeaseUnknown);
}

// proves [L-19]
#[test]
fn the_draft_has_its_own_numbers() {
    let fixture = Fixture::new();
    fixture.send(&leasequery(233, Ipv4Addr::LOCALHOST, &[]));
    let mut buffer = [0; 1500];
    let len = fixture.relay.recv(&mut buffer).expect("an answer");
    let answer = Message::decode(&buffer[..len]).expect("a message");
    assert_eq!(answer.message_type_number(), Some(235));
}

// proves [Q-42] [O-42]
#[test]
fn a_leasequery_must_be_authentic_and_new_if_that_is_configured() {
    let fixture = Fixture::new();
    fixture.configure(|leasequery| {
        leasequery.authentication_required = true;
        leasequery.secrets = vec![LeasequerySecret {
            id: 1,
            protocol: AuthenticationProtocol::ConfigurationToken,
            secret: b"please"[..].into(),
        }];
    });
    let query = |counter: u8, token: &[u8]| {
        let value = [&[0, 0, 0, 0, 0, 0, 0, 0, 0, 0, counter][..], token].concat();
        leasequery(10, Ipv4Addr::LOCALHOST, &value)
    };
    let dropped = |octets: &[u8], number| {
        fixture.send(octets);
        // The next reply answers the last message.
        fixture.offer(number);
    };
    dropped(&leasequery(10, Ipv4Addr::LOCALHOST, &[]), 1);
    dropped(&query(1, b"guessed"), 2);
    fixture.send(&query(1, b"please"));
    assert_eq!(fixture.receive().0, MessageType::LeaseUnknown);
    dropped(&query(1, b"please"), 3);
    fixture.send(&query(2, b"please"));
    assert_eq!(fixture.receive().0, MessageType::LeaseUnknown);
}

#[test]
fn a_refused_promise_becomes_a_nak() {
    let fixture = Fixture::new();
    let address = fixture.offer(1);
    fixture.select(1, address);
    assert_eq!(fixture.receive().0, MessageType::Ack);
    fixture.select(2, address);
    assert_eq!(fixture.receive(), (MessageType::Nak, 2, Ipv4Addr::UNSPECIFIED));
}

#[test]
fn an_unknown_outcome_is_not_answered() {
    let fixture = Fixture::new();
    let address = fixture.offer(1);
    fixture.cluster.unreachable.store(true, Ordering::Relaxed);
    fixture.select(1, address);
    assert_eq!(fixture.offer(2), Ipv4Addr::from(u32::from(address) + 1), "no DHCPACK came before");
    fixture.cluster.unreachable.store(false, Ordering::Relaxed);
    fixture.select(1, address);
    assert_eq!(fixture.receive(), (MessageType::Ack, 1, address));
}

#[test]
fn the_commands_of_a_batch_are_proposed_in_one_call() {
    let fixture = Fixture::new();
    let addresses: Vec<_> = (1..=20).map(|number| fixture.offer(number)).collect();
    let before = fixture.cluster.calls.load(Ordering::Relaxed);
    // While the ledger is locked, the first batch waits, and all further messages become the
    // second.
    let applying = fixture.cluster.table.write();
    for (number, address) in (1..).zip(&addresses) {
        fixture.select(number, *address);
    }
    drop(applying);
    let mut acked: Vec<u8> = addresses.iter().map(|_| fixture.receive().1).collect();
    acked.sort();
    assert_eq!(acked, (1..=20).collect::<Vec<u8>>());
    let calls = fixture.cluster.calls.load(Ordering::Relaxed) - before;
    assert!(calls <= 2, "{calls} calls");
}

#[test]
fn bad_datagrams_and_panics_do_not_end_the_service() {
    let fixture = Fixture::new();
    fixture.send(&[]);
    fixture.send(&[7; 300]);
    fixture.send(&vec![0; REQUEST_LEN_MAX + 1]);
    fixture.offer(1);
    fixture.cluster.panics_left.store(1, Ordering::Relaxed);
    fixture.send(&message(1, 2, &[]));
    // The batch that panics may also contain this message, so it is repeated.
    fixture.relay.set_read_timeout(Some(Duration::from_millis(50))).expect("a timeout");
    let mut buffer = [0; 1500];
    let answered = (0..400).any(|_| {
        fixture.send(&message(1, 3, &[]));
        fixture.relay.recv_from(&mut buffer).is_ok()
    });
    assert!(answered, "the service ended");
    assert_eq!(fixture.cluster.panics_left.load(Ordering::Relaxed), 0, "there was no panic");
}

#[test]
fn stopping_waits_for_pending_promises() {
    let mut fixture = Fixture::new();
    let address = fixture.offer(1);
    fixture.cluster.hold_proposals();
    fixture.select(1, address);
    // The same thread has processed the DHCPREQUEST before this message.
    fixture.offer(2);
    let running = fixture.running.take().expect("it runs");
    let stopping = thread::spawn(move || running.stop());
    fixture.cluster.commit_held();
    stopping.join().expect("it stops");
    assert_eq!(fixture.receive(), (MessageType::Ack, 1, address));
    fixture.send(&message(1, 3, &[]));
    UdpSocket::bind(fixture.server).expect("the port is free again");
}

// proves [H-34]
#[test]
fn an_offer_follows_its_probe_whatever_the_result_is() {
    let fixture = Fixture::new();
    let ping_check = |millis| {
        fixture.configure_all(|s| s.subnets[0].clients.ping_check_millis = millis);
    };
    ping_check(1);
    // The client gets an offer, even if this machine permits no probes or a host answers.
    fixture.offer(1);
    ping_check(3000);
    // Without probes, offers are sent immediately.
    fixture.service.prober.disable();
    let addresses = [fixture.offer(2), fixture.offer(3)];
    assert_ne!(addresses[0], addresses[1]);
}

#[test]
fn an_address_that_cannot_be_bound_is_refused() {
    let check = |listen: SocketAddrV4, expected: &str| {
        let config = NetConfig { listen: vec![listen], ..NetConfig::default() };
        let error = Listeners::bind(&config).expect_err("refused");
        assert_eq!(error.to_string(), expected);
    };
    let taken = UdpSocket::bind("127.0.0.1:0").expect("a socket on loopback");
    let port = taken.local_addr().expect("bound").port();
    let at = |ip| SocketAddrV4::new(ip, port);
    check(at(Ipv4Addr::LOCALHOST), &format!("cannot listen on 127.0.0.1:{port}"));
    let not_unicast = "it is not a unicast address";
    let any = at(Ipv4Addr::BROADCAST);
    check(any, &format!("cannot listen on {any}: {not_unicast}"));
    let first = Listeners::bind(&NetConfig {
        listen: vec![SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0)],
        ..NetConfig::default()
    });
    let ours = first.expect("a free port");
    let again = ours.addresses()[0];
    check(again, &format!("cannot listen on {again}"));
}

#[test]
fn a_reply_that_finds_a_full_socket_during_the_stop_is_sent() {
    let Fixture { service, relay, .. } = &Fixture::new();
    let at = |port| SocketAddrV4::new(Ipv4Addr::LOCALHOST, port);
    let sockets = Sockets::<Dhcp4>::bind(&[at(0)], None, Vec::new()).expect("a free port");
    let mut outbox = Outbox::default();
    let to = ReplyRoute::Ip(at(relay.local_addr().expect("bound").port()), None);
    outbox.put(to, Some(MessageType::Ack), |buffer| buffer.push(7));
    let (overflow, waiting) = channel();
    service.add_pending(1);
    let stop = Stop::new().expect("a pipe");
    stop.request();
    thread::scope(|scope| {
        scope.spawn(move || send_overflow(service, &sockets, &waiting, &stop));
        thread::sleep(3 * STOP_CHECK_EVERY);
        let mut late = Overflow::empty(SocketId::Udp(0), Instant::now());
        late.outbox = outbox;
        overflow.send(late).expect("the thread waits for pending outcomes");
    });
    assert_eq!(relay.recv(&mut [0; 8]).expect("the reply"), 1);
}
