//! The fuzz targets of this crate. Each function panics if a check fails, and returns true if the
//! octets are valid.

use crate::boot_time::BootTime;
use crate::fixture::{self, RELAY_ID, SERVER, mac};
use crate::program::clock::Clocks;
use crate::program::config::settings;
use crate::program::v6::state_file;
use crate::settings::InterfaceIndex;
use crate::tracking::{Action, Event, Sender};
use crate::v4::concentrator::{Concentrator, Request};
use crate::v6::fixture::{self as fixture6, TestDevice6};
use server_requestor::UnixSeconds;
use server_wire::v6::{MessageType, RelayLayer, RelayLayers};
use server_wire::{Message, Op, OptionCode};
use std::sync::Arc;

/// A name, and a check that returns false if the octets cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the name of their corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[
    ("relay_toml", relay_toml),
    ("relayed", relayed),
    ("relayed6", relayed6),
    ("subscribers6", subscribers6),
];

/// Parses relay.toml. The result is settings, or a line for each problem.
fn relay_toml(octets: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(octets) else { return false };
    match settings("relay.toml", text) {
        Ok(_) => true,
        Err(invalid) => {
            assert!(!invalid.problems.is_empty());
            assert!(invalid.problems.iter().all(|problem| problem.line > 0));
            false
        }
    }
}

/// Relays a message from a client, and the same octets from a server. Returns true if one of them
/// is forwarded.
fn relayed(octets: &[u8]) -> bool {
    let (now, interface) = (BootTime(1_000_000), InterfaceIndex(0));
    let settings = Arc::new(fixture::settings());
    let mut concentrator = Concentrator::new(settings, RELAY_ID.to_vec(), now, Vec::new());
    let link = fixture::link(interface);
    concentrator.handle(now, Event::LinksChanged(vec![(interface, link)]));
    let event = Event::ClientMessage(Request {
        sender: Sender { interface, hardware: mac(5) },
        is_unicast: false,
        octets,
    });
    concentrator.handle(now, event);
    concentrator.handle(now, Event::ServerMessage { source: *SERVER.ip(), octets });
    concentrator.passing_reply(now, interface, *SERVER.ip(), octets);
    let mut is_relayed = false;
    for action in concentrator.take_actions() {
        let (sent, op) = match action {
            Action::SendToServers(sent) => (sent, Op::BootRequest),
            Action::SendToClient(reply) => (reply.octets, Op::BootReply),
            _ => continue,
        };
        let sent = Message::decode(&sent);
        let sent = sent.expect("what is relayed is valid");
        assert_eq!(sent.header.op, op);
        let relay_id = sent.relay_agent_information().and_then(|found| found.relay_id());
        if op == Op::BootReply && relay_id == Some(RELAY_ID) {
            // RFC 3046 section 2.1 forbids removing the option from `sname` and `file`.
            const OPTIONS_OFFSET: usize = 240;
            let mut parts = sent.options().parts(OptionCode::RELAY_AGENT_INFORMATION);
            assert!(parts.all(|part| part.start < OPTIONS_OFFSET), "the client sees option 82");
        }
        assert!(!sent.header.giaddr.is_unspecified());
        is_relayed = true;
    }
    is_relayed
}

/// Relays a DHCPv6 message from an untrusted and a trusted interface, and answers it with a Reply
/// that has the same options. Then reads the octets as a server's datagram and as relay data.
fn relayed6(octets: &[u8]) -> bool {
    let mut device = TestDevice6::start(|_| {}, Vec::new());
    let mut is_request = false;
    for host in [5, 105] {
        let Ok(forward) = device.forward(fixture6::from(host, octets)) else { continue };
        assert_eq!(RelayLayer::decode(&forward).expect("our layer is valid").inner(), Some(octets));
        is_request = true;
        if let Ok((_, Some([_, rest @ ..]))) = RelayLayers::decode(octets)
            && let Ok(reply) = device.answer(&forward, &[&[MessageType::REPLY.0], rest].concat())
        {
            assert_eq!(*reply.to.ip(), fixture6::link_local(host));
        }
    }
    let is_reply = device.concentrator.server_message(device.now, fixture6::SERVER, octets).is_ok();
    if let Ok((layers, _)) = RelayLayers::decode(octets) {
        device.concentrator.locate(Default::default(), &layers);
    }
    device.routes();
    device.concentrator.handle(BootTime::NEVER, Event::Timer);
    assert!(device.routes().is_empty() && device.concentrator.leases.all_entries().is_empty());
    is_reply || is_request
}

/// Starts from a file of IPv6 leases, and reads the file that it would write.
fn subscribers6(octets: &[u8]) -> bool {
    let clocks = Clocks { boot: BootTime(0), unix: UnixSeconds::from_unix(1_000_000) };
    let interfaces = [("sub0".to_owned(), InterfaceIndex(0))].into();
    let start =
        |text: &str| TestDevice6::start(|_| {}, state_file::parse(text, &interfaces, clocks));
    let mut first = start(&String::from_utf8_lossy(octets));
    let routes = first.routes();
    assert_eq!(start(&state_file::text(&first.concentrator, clocks)).routes(), routes);
    !routes.is_empty()
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;
