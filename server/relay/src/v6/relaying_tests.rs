//! Tests of the relay agent, and of the leases that it finds in messages.

use super::agent::Request6;
use super::concentrator::Reply6;
use super::fixture::{SERVER, TestDevice6, from, link_local, written};
use crate::drop_reason::RelayDropReason as Dropped;
use crate::fixture::{RELAY_ID, mac};
use crate::settings::{InterfaceIndex, StaticHost};
use crate::template::Template;
use crate::tracking::{Action, Event, Report};
use server_guard::Ipv6Prefix;
use server_wire::v6::{IaLease, MessageType as Type, OptionCode, RelayHeader, RelayLayer};
use std::net::Ipv6Addr;
use std::time::Duration;

pub(super) const HOME: &str = "2001:db8:100::/56";
pub(super) const OTHER: &str = "2001:db8:200::/48";

pub(super) fn prefix(text: &str) -> Ipv6Prefix {
    text.parse().expect("a prefix")
}

/// Returns a message with one IA for each lease. A client's DUID is three times its number.
fn message(message_type: Type, client: u8, leases: &[(&str, u32)]) -> Vec<u8> {
    written(|writer| {
        writer.header(message_type, [1, 2, 3]);
        writer.option(OptionCode::CLIENT_ID, &[client; 3]);
        for (iaid, &(text, valid)) in (0..).zip(leases) {
            let lease = match prefix(text) {
                found if found.is_address() => IaLease::address(found.address()),
                found => IaLease::prefix(found.address(), found.length()),
            };
            writer.ia(lease.ia_type, iaid, 0, 0, |ia| ia.lease(&lease.lasting(0, valid)));
        }
    })
}

fn layer(message_type: Type, hop_count: u8, link_address: Ipv6Addr, inner: &[u8]) -> Vec<u8> {
    written(|writer| {
        writer.relay_header(&RelayHeader {
            message_type,
            hop_count,
            link_address,
            peer_address: link_local(9),
        });
        writer.option(OptionCode::RELAY_MESSAGE, inner);
    })
}

impl TestDevice6 {
    pub(super) fn new() -> TestDevice6 {
        TestDevice6::start(|_| {}, Vec::new())
    }

    /// A host sends a message as `client`, and the Reply repeats its leases.
    pub(super) fn exchange(
        &mut self,
        message_type: Type,
        (host, client): (u8, u8),
        leases: &[(&str, u32)],
    ) -> Result<Reply6, Dropped> {
        let forward = self.forward(from(host, &message(message_type, client, leases)))?;
        self.answer(&forward, &message(Type::REPLY, client, leases))
    }

    pub(super) fn lease(&mut self, host: u8, leases: &[(&str, u32)]) {
        self.exchange(Type::REQUEST, (host, host), leases).expect("it is relayed");
    }

    pub(super) fn wait(&mut self, seconds: u64) {
        self.now = self.now.plus(Duration::from_secs(seconds));
        self.concentrator.handle(self.now, Event::Timer);
    }
}

// proves [Z-01] [Z-03] [Z-04] [Z-05] [Z-07] [Z-10]
#[test]
fn any_message_is_relayed_unchanged_with_the_identifiers_of_its_line() {
    let mut device = TestDevice6::new();
    let unknown = [200, 1, 2, 3, 0xff, 0xff, 0, 1, 7];
    let forward = device.forward(from(5, &unknown)).expect("it is relayed");
    let layer = RelayLayer::decode(&forward).expect("a layer");
    let RelayHeader { hop_count, link_address, peer_address, .. } = layer.header;
    assert_eq!(format!("{hop_count} {link_address} {peer_address}"), "0 2001:db8::1 fe80::5");
    assert_eq!((layer.inner(), layer.downstream_port()), (Some(&unknown[..]), None));
    assert_eq!(layer.interface_id(), Some(&b"sub0"[..]));
    assert_eq!(layer.remote_id(), Some((3561, &b"02:00:00:00:00:05"[..])));
    assert_eq!(layer.client_link_layer_address(), Some((1, &mac(5)[..])));
    assert_eq!(layer.options.get(OptionCode::RELAY_ID), Some(RELAY_ID));
    let reply = device.answer(&forward, &[201]).expect("it is relayed");
    assert_eq!(
        (reply.interface.0, reply.to.to_string(), reply.octets),
        (0, "[fe80::5]:546".into(), vec![201])
    );
}

// proves [Z-07]
#[test]
fn a_reconfigure_finds_its_interface_without_a_request() {
    let by_client = Template::parse("{interface}/{client-mac}").expect("a template");
    let mut device = TestDevice6::start(|it| it.interfaces[1].circuit_id = by_client, vec![]);
    device.lease(105, &[(HOME, 60)]);
    let path = device.concentrator.agent.wrap(&from(105, &[5, 0, 0, 0])).expect("a layer");
    let reply = device.answer(&path, &[10, 0, 0, 0]).expect("it is relayed");
    assert_eq!((reply.interface.0, reply.hardware), (1, Some(mac(105))));
    let mut by_link = |server, link| {
        let reply = layer(Type::RELAY_REPLY, 0, prefix(link).address(), &[10, 0, 0, 0]);
        device.concentrator.server_message(device.now, server, &reply)
    };
    assert_eq!(by_link(SERVER, "2001:db8:7::1"), Err(Dropped::NoInterface));
    assert_eq!(by_link(link_local(5), "2001:db8:1::1"), Err(Dropped::UnknownServer));
    assert_eq!(by_link(SERVER, "2001:db8:1::1"), Ok(()));
    assert!(
        matches!(&device.concentrator.actions[..], [Action::SendToClient(it)] if it.interface.0 == 1)
    );
}

// proves [Z-02] [Z-09]
#[test]
fn subscribers_cannot_act_as_server_relay_agent_or_requestor() {
    let mut device = TestDevice6::new();
    let solicit = message(Type::SOLICIT, 5, &[]);
    for (octets, reason) in [
        (message(Type::ADVERTISE, 5, &[]), Dropped::WrongDirection),
        (message(Type::REPLY, 5, &[]), Dropped::WrongDirection),
        (message(Type::RECONFIGURE, 5, &[]), Dropped::WrongDirection),
        (layer(Type::RELAY_REPLY, 0, SERVER, &solicit), Dropped::WrongDirection),
        (layer(Type::RELAY_FORWARD, 0, SERVER, &solicit), Dropped::ForgedRelayInformation),
        ([&solicit[..], b"\0\x44\0\x04\0red"].concat(), Dropped::ForgedRelayInformation),
        (message(Type::LEASEQUERY, 5, &[]), Dropped::MessageType),
        (vec![8, 0, 0, 0, 0, 25, 0, 1, 0], Dropped::Undecodable),
        (vec![1], Dropped::Undecodable),
    ] {
        assert_eq!(device.forward(from(5, &octets)), Err(reason), "{octets:?}");
    }
    assert_eq!(
        device.forward(Request6 { is_unicast: true, ..from(5, &solicit) }),
        Err(Dropped::Unicast)
    );
    assert_eq!(device.forward(from(1, &solicit)), Err(Dropped::ForgedSource), "the router's");
}

// proves [Z-06] [Z-08]
#[test]
fn a_trusted_relay_agent_gets_its_replies_and_is_the_next_hop() {
    let mut device = TestDevice6::new();
    let below = |hops| layer(Type::RELAY_FORWARD, hops, SERVER, &message(Type::REQUEST, 9, &[]));
    assert_eq!(device.forward(from(105, &below(8))), Err(Dropped::Hops));
    let source = "[2001:db8:1::7]:1547".parse().expect("an address");
    let forward = device
        .forward(Request6 { source, is_unicast: true, ..from(105, &below(7)) })
        .expect("it is relayed");
    let ours = RelayLayer::decode(&forward).expect("a layer");
    assert_eq!((ours.header.hop_count, ours.header.link_address), (8, Ipv6Addr::UNSPECIFIED));
    assert_eq!((ours.downstream_port(), ours.client_link_layer_address()), (Some(1547), None));
    let reply = device.answer(&forward, &message(Type::REPLY, 9, &[(HOME, 60)]));
    assert_eq!(reply.map(|reply| reply.to), Ok(source));
    assert_eq!(device.routes(), [format!("{HOME} 2001:db8:1::7")]);
}

#[test]
fn a_server_that_ignores_the_vpn_is_not_relayed() {
    let mut device = TestDevice6::start(|it| it.interfaces[0].vpn = Some("red".into()), vec![]);
    assert_eq!(device.exchange(Type::REQUEST, (5, 5), &[(HOME, 60)]), Err(Dropped::VpnIgnored));
}

// proves [Z-11] [Z-12] [Z-14] [Z-15]
#[test]
fn each_lease_has_its_own_lifetime_and_interface() {
    let mut device = TestDevice6::new();
    device.lease(5, &[("2001:db8::5", 10), (HOME, 20), (OTHER, 30)]);
    device.exchange(Type::REQUEST, (105, 5), &[("2001:db8:300::/60", u32::MAX)]).expect("a clone");
    device.wait(9);
    device.lease(5, &[(HOME, 100)]);
    assert_eq!(device.routes().len(), 4);
    device.wait(21);
    assert_eq!(device.routes(), [&format!("{HOME} fe80::5"), "2001:db8:300::/60 fe80::69"]);
    device.lease(5, &[(HOME, 0)]);
    assert_eq!(device.routes().len(), 1);
}

// proves [Z-14]
#[test]
fn a_neighbour_cannot_end_or_divert_a_lease() {
    let mut device = TestDevice6::new();
    device.lease(5, &[(HOME, 60)]);
    for sender in [(6, 5), (105, 5), (5, 6)] {
        assert_eq!(
            device.exchange(Type::RELEASE, sender, &[(HOME, 0)]),
            Err(Dropped::ForgedRelease)
        );
        device.exchange(Type::REBIND, sender, &[(HOME, 0)]).expect("it is relayed");
    }
    let request = message(Type::REQUEST, 7, &[(OTHER, 60)]);
    let forged = Request6 { source: from(5, &[]).source, ..from(7, &request) };
    assert_eq!(device.forward(forged), Err(Dropped::ForgedSource));
    assert_eq!(device.routes(), [format!("{HOME} fe80::5")]);
    device.exchange(Type::RELEASE, (5, 5), &[(HOME, 60)]).expect("it is relayed");
    assert!(device.routes().is_empty(), "although the Reply repeats the lease");
}

// proves [Z-22]
#[test]
fn only_a_requested_reply_with_a_routable_lease_changes_the_table() {
    let host =
        StaticHost { interface: InterfaceIndex(0), address: prefix(OTHER), hardware: mac(9) };
    let mut device = TestDevice6::start(|it| it.static_hosts6.push(host), vec![]);
    let forward = device.forward(from(5, &message(Type::SOLICIT, 5, &[]))).expect("it is relayed");
    for other in [Type::ADVERTISE, Type::ADDR_REG_REPLY] {
        device.answer(&forward, &message(other, 5, &[("2001:db8::5", 60)])).expect("it is relayed");
    }
    assert_eq!(
        device.answer(&forward, &message(Type::REPLY, 6, &[(HOME, 60)])),
        Err(Dropped::NotRequested)
    );
    device.lease(
        5,
        &["::/56", "3000::/4", "fe80::/64", "ff02::1", "2001:db8:200::/56"].map(|it| (it, 60)),
    );
    assert_eq!(device.routes(), [format!("{OTHER} ::")]);
}

#[test]
fn a_new_prefix_replaces_all_that_it_overlaps() {
    let mut device = TestDevice6::new();
    device.lease(5, &[("2001:db8:100::/60", 60), ("2001:db8:100:f0::/60", 60)]);
    device.lease(6, &[(HOME, 60)]);
    assert_eq!(device.routes(), [format!("{HOME} fe80::6")]);
    device.lease(7, &[("2001:db8:100:10::/60", 60)]);
    assert_eq!(device.routes(), ["2001:db8:100:10::/60 fe80::7"]);
}

// proves [Z-13] [Z-21]
#[test]
fn limits_refuse_new_prefixes_until_old_ones_are_cleared() {
    let mut device = TestDevice6::start(
        |it| {
            it.interfaces[0].ipv6.prefixes_max = 2;
            it.interfaces[0].ipv6.prefixes_per_client = 1;
        },
        vec![],
    );
    let third = [("2001:db8:300::/56", 60)];
    device.lease(5, &[(HOME, 60)]);
    assert_eq!(device.exchange(Type::REQUEST, (5, 5), &third), Err(Dropped::PrefixLimit));
    device.lease(6, &[(OTHER, 60)]);
    assert_eq!(device.exchange(Type::REQUEST, (7, 7), &third), Err(Dropped::PrefixLimit));
    assert!(matches!(device.concentrator.actions[..], [Action::Report(Report::Family(_))]));
    device.lease(5, &[(HOME, 90)]);
    assert_eq!(device.concentrator.clear(device.now, |_, lease| *lease.duid == [5; 3]), 1);
    device.lease(5, &third);
    assert_eq!(device.routes().len(), 2);
}

// proves [Z-05]
#[test]
fn a_point_to_point_link_has_no_link_layer_address_option() {
    let solicit = message(Type::SOLICIT, 5, &[]);
    let mut request = from(5, &solicit);
    request.sender.hardware = [0; 6];
    let forward = TestDevice6::new().forward(request).expect("it is relayed");
    assert_eq!(RelayLayer::decode(&forward).expect("a layer").client_link_layer_address(), None);
}
