//! The tests play a relay agent on loopback, and decide the outcomes of proposals.

use crate::backend::OnOutcomes;
use crate::fixture::{Cluster, TIMEOUT, until};
use crate::packets::family::Family;
use crate::v6::Dhcp6;
use crate::{Listeners, NetConfig, OfferTable, PacketThreads, Rates, Service, run};
use replication_ledger::{
    AddressPool6, Bind, ClientKey, Command, Details6, Device6, IaType, Identity6, LedgerView,
    MemberId, Outcome, Prefix6, PrefixPool, Refusal, Settings, Subnet6,
};
use server_rules::{ClientSearch, MemberFacts, OfferLimits};
use server_wire::v6::{MessageType, OptionCode, Packet, RelayHeader, Writer};
use std::net::{Ipv4Addr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// A member that has received a Request for an address and a prefix, and cannot commit yet.
struct Fixture {
    cluster: Arc<Cluster>,
    service: Arc<Service<Arc<Cluster>>>,
    relay: UdpSocket,
    _threads: PacketThreads,
}

impl Fixture {
    fn new() -> Fixture {
        let [link, pool]: [Prefix6; 2] =
            ["2001:db8:1::/64", "2001:db8:100::/48"].map(|text| text.parse().expect("a prefix"));
        let mut settings = Settings { revision: 1, ..Settings::default() };
        settings.ipv6.prefix_pools.push(PrefixPool::new("homes", pool, 56));
        let pools = vec![AddressPool6::new(link.range())];
        settings.ipv6.subnets.push(Subnet6 { pools, prefix_pools: vec![0], ..Subnet6::new(link) });
        let cluster = Cluster::new(settings);
        cluster.hold_proposals();
        let listen6 = vec!["[::1]:0".parse().expect("an address")];
        let listeners =
            Listeners::bind(&NetConfig { listen6, ..NetConfig::default() }).expect("a port");
        let relay = UdpSocket::bind("[::1]:0").expect("loopback");
        relay.set_read_timeout(Some(TIMEOUT)).expect("a timeout");
        let request =
            relayed(MessageType::REQUEST, link, &cluster.table.read().globals().server_duid());
        relay.send_to(&request, listeners.addresses6()[0]).expect("loopback takes it");
        let (id, server_identifier) = (MemberId(1), Ipv4Addr::UNSPECIFIED);
        let me = MemberFacts { id, server_identifier, addresses: Vec::new() };
        let offers = Arc::new(OfferTable::new(OfferLimits::default()));
        let service =
            Arc::new(Service::new(cluster.clone(), me, offers).with_rates6(Rates::default()));
        Fixture {
            _threads: run(listeners, service.clone()).expect("threads"),
            cluster,
            service,
            relay,
        }
    }

    fn next_proposal(&self) -> (Vec<Command>, OnOutcomes<&'static str>) {
        until(|| self.cluster.held.lock().as_mut()?.pop())
    }
}

fn relayed(message_type: MessageType, link: Prefix6, server: &[u8]) -> Vec<u8> {
    let mut octets = Vec::new();
    let header = RelayHeader {
        message_type: MessageType::RELAY_FORWARD,
        hop_count: 0,
        link_address: link.address,
        peer_address: "fe80::1".parse().expect("an address"),
    };
    let written = Writer::append(&mut octets, |layer| {
        layer.relay_header(&header);
        layer.option(OptionCode::RELAY_SOURCE_PORT, &[0, 0]);
        layer.nested(OptionCode::RELAY_MESSAGE, |message| {
            message.header(message_type, [0, 0, 1]);
            message.option(OptionCode::CLIENT_ID, b"client");
            message.option(OptionCode::SERVER_ID, server);
            message.option(OptionCode::IA_NA, &[0; 12]);
            message.option(OptionCode::IA_PD, &[0; 12]);
        });
    });
    written.map(|()| octets).expect("room")
}

#[test]
fn only_a_solicit_can_be_deferred() {
    let link = "2001:db8:1::/64".parse().expect("a prefix");
    let types = [MessageType::SOLICIT, MessageType::REQUEST, MessageType::LEASEQUERY];
    assert_eq!(
        types.map(|it| Dhcp6::is_search(&relayed(it, link, b"server"))),
        [true, false, false]
    );
}

#[test]
fn a_client_that_loses_the_race_for_its_prefix_gets_another_in_its_first_reply() {
    let fixture = Fixture::new();
    let (commands, done) = fixture.next_proposal();
    let [Command::Bind(address), Command::Bind(prefix)] = &commands[..] else {
        panic!("both IAs travel in one proposal: {commands:?}");
    };
    let [kept, lost] = [address, prefix].map(|bind| bind.details.v6().expect("IPv6").clone());
    let rival = ClientKey::ipv6(IaType::Prefix, Identity6::Duid(b"rival", 0));
    let device =
        Device6::new(lost.vpn(), b"rival", &[], lost.path().to_path()).on_link(lost.link());
    let details = Details6 { device, ..lost.clone() };
    let faster = Bind::ipv6(prefix.address, rival, prefix.hardware, details);
    let outcomes = fixture.cluster.commit(vec![Command::Bind(faster.into())]);
    assert!(matches!(outcomes[..], [Outcome::Bound { .. }]), "{outcomes:?}");
    *fixture.cluster.held.lock() = Some(vec![(commands, done)]);
    fixture.cluster.commit_held();

    let mut buffer = [0; 1500];
    let len = fixture.relay.recv(&mut buffer).expect("a reply");
    let reply = Packet::decode(&buffer[..len]).expect("a message").message;
    let leases: Vec<_> = reply.ias().flat_map(|ia| ia.leases()).map(|it| it.address).collect();
    assert_eq!((leases.len(), leases[0]), (2, kept.prefix.address));
    assert_ne!(leases[1], lost.prefix.address);
}

#[test]
fn a_second_refusal_is_final_and_has_its_reason() {
    let fixture = Fixture::new();
    for _ in 0..2 {
        let (commands, done) = fixture.next_proposal();
        done(
            commands.iter().map(|_| Ok(Outcome::Refused(Refusal::HeldByAnother).into())).collect(),
        );
    }
    let search = ClientSearch::Reasons(&["held_by_another"]);
    let client = until(|| fixture.service.recent6.search(&search, 1).clients.pop());
    assert_eq!((client.exchanges[0].count, client.exchanges[0].reply), (1, ""));
    assert_eq!(fixture.cluster.calls.load(Ordering::Relaxed), 2);
    assert_eq!(fixture.service.promises_in_flight(), 0);
}

#[test]
fn a_request_that_a_change_of_the_phase_interrupts_is_answered() {
    let fixture = Fixture::new();
    fixture.cluster.interrupt();
    let mut buffer = [0; 1500];
    let len = fixture.relay.recv(&mut buffer).expect("a reply");
    let reply = Packet::decode(&buffer[..len]).expect("a message").message;
    assert_eq!(reply.ias().flat_map(|ia| ia.leases()).count(), 2);
}
