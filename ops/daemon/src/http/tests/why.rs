//! The messages of a client, as callers get them.

use super::*;
use ops_api::why::Why;
use server_rules::{ClientMessage, DropReason, Findings};
use server_wire::{Header, Message, MessageType, MessageWriter, Op, OptionCode};

const RELAY: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 1);

impl Called {
    /// Returns a DHCPDISCOVER of client `number` through the relay agent.
    fn discovered(&self, number: u8) -> ClientMessage {
        let table = &self.member.recent;
        let mut octets = Vec::new();
        let mut header = Header { giaddr: RELAY, ..Header::new(Op::BootRequest) };
        header.set_chaddr(1, &[2, 0, 0, 0, 0, number]);
        let mut writer = MessageWriter::new(&mut octets, 548);
        writer.header(&header);
        writer.relay_agent_information(&b"\x01\x06port 7"[..]).expect("room");
        writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, 1).expect("room");
        writer.option(OptionCode::CLIENT_IDENTIFIER, &[0, number]).expect("room");
        writer.finish();
        let message = Message::decode(&octets).expect("tests write messages correctly");
        let parsed = server_rules::ParsedMessage::new(&message);
        ClientMessage::new(&parsed, Findings::default(), 1, table.now_millis(), &table.keys)
            .expect("it names its client")
    }

    fn why(&self, query: &str) -> Why {
        let (status, body) = self.get(&format!("/v1/why?{query}"));
        assert_eq!(status, 200, "{query}: {body}");
        serde_json::from_str(&body).expect("it is an answer")
    }
}

#[test]
fn a_client_is_found_by_each_key_with_the_reason_for_its_silence() {
    let called = Called::configured();
    called.member.bind(2);
    let mut refused = called.discovered(1);
    refused.set_silence(DropReason::NoAddress.as_str());
    let offered = Ipv4Addr::new(10, 0, 0, 77);
    let mut served = called.discovered(9);
    served.set_reply(Some(MessageType::Offer), offered, "");
    called.member.recent.add(&mut vec![refused, refused, served]);
    let why = called.why("mac=0200.0000.0001");
    let [exchange] = &why.items[..] else { panic!("{why:?}") };
    let text = |text: &str| Some(text.to_owned());
    assert_eq!((exchange.count, exchange.member, exchange.relay), (2, 1, Some(RELAY)));
    assert_eq!((&exchange.mac, &exchange.client_id), (&text("02:00:00:00:00:01"), &text("0001")));
    assert_eq!((&exchange.circuit_id, &exchange.remote_id), (&text("port 7"), &None));
    assert_eq!((&exchange.reply, &exchange.reason), (&None, &text("no_address")));
    assert!(exchange.advice.as_ref().is_some_and(|advice| advice.contains("Add a pool")));
    // The keys have the form in which they are shown.
    let check = |query: &str, expected: usize| {
        assert_eq!(called.why(query).items.len(), expected, "{query}");
    };
    check("client_id=0001", 1);
    check("circuit_id=port%207", 2);
    check("remote_id=port%207", 0);
    check("ip=10.0.0.77", 1);
    // This client has a lease of the address.
    check("ip=10.0.0.11", 1);
    check("ip=10.0.0.99", 0);
    // Only the first client got no address.
    check("unserved=true", 1);
    check("unserved=true&ip=10.0.0.1", 1);
    check("unserved=true&ip=10.0.0.2", 0);
    check("ip=10.0.0.1", 0);
}

#[test]
fn a_server_that_does_not_answer_is_listed_with_the_reason() {
    let (first, _second) = TestMember::pair();
    let why = Called::of(first).why("unserved=true");
    let servers: Vec<_> =
        why.servers.iter().map(|s| (s.member, &s.name[..], s.problem.is_some())).collect();
    assert_eq!(servers, [(1, "a", false), (2, "b", true)]);
}

#[test]
fn a_question_needs_exactly_one_key() {
    let called = Called::configured();
    for query in
        ["", "mac=02:00:00:00:00:01&ip=10.0.0.1", "mac=x", "ip=10.0.0", "name=x", "unserved=false"]
    {
        let (status, body) = called.get(&format!("/v1/why?{query}"));
        assert_eq!(status, 400, "{query}: {body}");
    }
}
