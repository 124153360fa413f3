use super::*;
use crate::fixture::{self, GATEWAY, RELAY_ID, mac};
use crate::template::Template;
use server_wire::{Header, OptionCode};

const SUB0: InterfaceIndex = InterfaceIndex(0);
const SUB1: InterfaceIndex = InterfaceIndex(1);
const GIVEN: Ipv4Addr = Ipv4Addr::new(10, 9, 0, 7);

fn agent(change: impl FnOnce(&mut ConcentratorSettings)) -> Agent {
    let mut settings = fixture::settings();
    change(&mut settings);
    let mut agent = Agent::new(Arc::new(settings), RELAY_ID.to_vec());
    for interface in [SUB0, SUB1] {
        agent.set_link(interface, fixture::link(interface));
    }
    agent
}

fn discover(change: impl FnOnce(&mut Header), options: &[(OptionCode, &[u8])]) -> Vec<u8> {
    fixture::request(MessageType::Discover, 5, change, options)
}

fn relayed(
    agent: &Agent,
    interface: InterfaceIndex,
    octets: &[u8],
) -> Result<Vec<u8>, RelayDropReason> {
    let message = Message::decode(octets).expect("tests write messages correctly");
    let mut out = Vec::new();
    agent.relay_request(interface, &message, octets, false, &mut out).map(|()| out)
}

/// Returns the codes and values of the sub-options in a message for the servers.
fn sub_options(agent: &Agent) -> Vec<(u8, Vec<u8>)> {
    let octets = relayed(agent, SUB0, &discover(|_| {}, &[])).expect("it is relayed");
    let message = Message::decode(&octets).expect("relayed messages are valid");
    let information = message.relay_agent_information().expect("the relay agent adds it");
    information.iter().map(|(code, value)| (code.0, value.to_vec())).collect()
}

// proves [D-14]
#[test]
fn servers_learn_line_client_and_relay_agent() {
    let usual = [
        (1, b"sub0".to_vec()),
        (2, b"02:00:00:00:00:05".to_vec()),
        (10, vec![0]),
        (12, RELAY_ID.to_vec()),
    ];
    assert_eq!(sub_options(&agent(|_| {})), usual);
    let agent = agent(|settings| {
        settings.address = Some(Ipv4Addr::new(192, 0, 2, 9));
        settings.overrides_server_id = true;
        settings.source_port = Some(6767);
        settings.interfaces[0].vpn = Some("red".to_owned());
        settings.interfaces[0].remote_id = None;
    });
    let gateway = GATEWAY.octets().to_vec();
    let expected = [
        (1, b"sub0".to_vec()),
        (5, gateway.clone()),
        (10, vec![0]),
        (11, gateway),
        (12, RELAY_ID.to_vec()),
        (19, vec![]),
        (151, b"\0red".to_vec()),
        (152, vec![]),
    ];
    assert_eq!(sub_options(&agent), expected);
}

#[test]
fn giaddr_and_hops_tell_servers_where_to_answer() {
    let agent = agent(|_| {});
    let octets = relayed(&agent, SUB1, &discover(|header| header.hops = 2, &[]));
    let octets = octets.expect("it is relayed");
    let header = Message::decode(&octets).expect("valid").header;
    assert_eq!((header.giaddr, header.hops), (Ipv4Addr::new(10, 9, 1, 1), 3));
    let far = relayed(&agent, SUB1, &discover(|header| header.hops = 17, &[]));
    assert_eq!(far, Err(RelayDropReason::Hops));
}

// proves [O-09]
#[test]
fn a_client_cannot_say_where_it_is() {
    let forged = Err(RelayDropReason::ForgedRelayInformation);
    let foreign = Ipv4Addr::new(10, 200, 0, 1);
    let with_82 = discover(|_| {}, &[(OptionCode::RELAY_AGENT_INFORMATION, &[1, 1, b'x'])]);
    let behind_relay = discover(|header| header.giaddr = foreign, &[]);
    let ours = discover(|header| header.giaddr = GATEWAY, &[]);
    let untrusting = agent(|_| {});
    for message in [&with_82, &behind_relay, &ours] {
        assert_eq!(relayed(&untrusting, SUB0, message), forged);
    }
    let trusting = agent(|settings| settings.interfaces[0].trusts_option_82 = true);
    assert_eq!(relayed(&trusting, SUB0, &ours), forged, "nobody else has our address");
    let octets = relayed(&trusting, SUB0, &behind_relay).expect("a trusted relay agent");
    let message = Message::decode(&octets).expect("valid");
    assert_eq!((message.header.giaddr, message.relay_agent_information()), (foreign, None));
    let octets = relayed(&trusting, SUB0, &with_82).expect("a trusted switch");
    let message = Message::decode(&octets).expect("valid");
    let circuit_id = message.relay_agent_information().and_then(|found| found.circuit_id());
    assert_eq!((message.header.giaddr, circuit_id), (GATEWAY, Some(&b"x"[..])));
}

#[test]
fn a_long_message_passes_without_option_82() {
    let long = discover(
        |_| {},
        &[43, 60, 77, 125].map(|code| (OptionCode(code), &[0, 0, 0, 9, 1, 7][..])),
    );
    let option = (OptionCode(43), &[1; 1190][..]);
    let longer = discover(|_| {}, &[option]);
    for (octets, expected) in [(long, true), (longer, false)] {
        let octets = relayed(&agent(|_| {}), SUB0, &octets).expect("it is relayed");
        let message = Message::decode(&octets).expect("valid");
        assert_eq!(message.relay_agent_information().is_some(), expected);
        assert_eq!(message.header.giaddr, GATEWAY);
    }
}

fn answered(
    agent: &Agent,
    request: &[u8],
    yiaddr: Ipv4Addr,
) -> Result<(ClientAddress, Vec<u8>), RelayDropReason> {
    let reply = fixture::reply(request, MessageType::Ack, yiaddr, &[]);
    let message = Message::decode(&reply).expect("tests write messages correctly");
    let mut out = Vec::new();
    agent.relay_reply(&message, &reply, &mut out).map(|to| (to, out))
}

#[test]
fn replies_reach_the_client_without_option_82() {
    let agent = agent(|_| {});
    let check = |change: fn(&mut Header), yiaddr, ip, hardware| {
        let request = relayed(&agent, SUB0, &discover(change, &[])).expect("it is relayed");
        let (to, octets) = answered(&agent, &request, yiaddr).expect("it is relayed");
        assert_eq!(to, ClientAddress { interface: SUB0, ip, hardware });
        let message = Message::decode(&octets).expect("valid");
        assert_eq!(message.relay_agent_information(), None);
        assert_eq!(message.header.giaddr, GATEWAY, "RFC 1542: no field changes");
    };
    let (all, none) = (Ipv4Addr::BROADCAST, Ipv4Addr::UNSPECIFIED);
    check(|_| {}, GIVEN, GIVEN, Some(mac(5)));
    check(|header| header.flags = 0x8000, GIVEN, all, None);
    check(|header| header.ciaddr = GIVEN, none, GIVEN, Some(mac(5)));
    check(|_| {}, none, all, None);
    check(|header| header.set_chaddr(6, &[1; 8]), GIVEN, all, None);
}

#[test]
fn the_interface_of_a_reply_is_found_by_circuit_id_or_giaddr() {
    let shared = agent(|settings| {
        settings.interfaces[0].gateway = Some(GATEWAY);
        settings.interfaces[1].gateway = Some(GATEWAY);
        settings.interfaces[1].circuit_id = Template::parse("{interface}/{client-mac}").expect("");
    });
    for interface in [SUB0, SUB1] {
        let request = relayed(&shared, interface, &discover(|_| {}, &[])).expect("it is relayed");
        let (to, _) = answered(&shared, &request, GIVEN).expect("it is relayed");
        assert_eq!(to.interface, interface);
    }
    let without_82 = discover(|header| header.giaddr = GATEWAY, &[]);
    assert_eq!(answered(&shared, &without_82, GIVEN), Err(RelayDropReason::NoInterface));
    let (to, _) = answered(&agent(|_| {}), &without_82, GIVEN).expect("one interface has it");
    assert_eq!(to.interface, SUB0);
    let foreign = discover(|header| header.giaddr = GIVEN, &[]);
    assert_eq!(answered(&agent(|_| {}), &foreign, GIVEN), Err(RelayDropReason::NoInterface));
}

#[test]
fn a_server_that_ignores_the_vpn_gives_no_address() {
    let agent = agent(|settings| settings.interfaces[0].vpn = Some("red".to_owned()));
    let request = relayed(&agent, SUB0, &discover(|_| {}, &[])).expect("it is relayed");
    assert_eq!(answered(&agent, &request, GIVEN).map(|_| ()), Err(RelayDropReason::VpnIgnored));
}

#[test]
fn a_subscriber_cannot_ask_who_has_an_address() {
    let agent = agent(|_| {});
    let query = fixture::request(MessageType::LeaseQuery, 5, |header| header.ciaddr = GIVEN, &[]);
    assert_eq!(relayed(&agent, SUB0, &query), Err(RelayDropReason::MessageType));
    let request = discover(|header| header.giaddr = GATEWAY, &[]);
    let reply = fixture::reply(&request, MessageType::LeaseActive, GIVEN, &[]);
    let message = Message::decode(&reply).expect("tests write messages correctly");
    let relayed = agent.relay_reply(&message, &reply, &mut Vec::new());
    assert_eq!(relayed, Err(RelayDropReason::MessageType));
}
