//! Tests of DHCPv6 leasequery, by transport.

mod knowledge;
mod tcp;
mod udp;

use super::line_tests::*;
use crate::leasequery::tcp::line_tests::Line;
use replication_ledger::{Command, Details6, LedgerView, Prefix6, VpnNumber};
use server_wire::v6::{Message, OptionCode, Options};
use std::net::Ipv6Addr;

const ANY: Ipv6Addr = Ipv6Addr::UNSPECIFIED;

fn message(message_type: u8, options: &[Vec<u8>]) -> Vec<u8> {
    [vec![message_type, 0, 0, 7], option(1, &[0, 9, 0xee]), options.concat()].concat()
}

fn by(query_type: u8, link: Ipv6Addr, options: &[u8]) -> Vec<u8> {
    option(44, &[&[query_type][..], &link.octets(), options].concat())
}

fn by_address(address: Ipv6Addr) -> Vec<u8> {
    by(1, ANY, &option(5, &[&address.octets()[..], &[0; 8]].concat()))
}

fn by_duid(number: u8, link: Ipv6Addr) -> Vec<u8> {
    by(2, link, &option(1, &[0, 9, number]))
}

fn by_relay(link: Ipv6Addr) -> Vec<u8> {
    by(3, link, &option(53, b"relay-1"))
}

fn options(message: &[u8]) -> Options<'_> {
    Message::decode(message).expect("our replies decode").options
}

fn codes(options: Options<'_>) -> Vec<u16> {
    options.iter().map(|(code, _)| code.0).collect()
}

/// Returns the type, status and leases of a message. Ended leases have a minus sign.
fn outline(message: &[u8]) -> String {
    let leases = client_data(message).leases().map(|lease| {
        let sign = if lease.valid_seconds == 0 { "-" } else { "" };
        format!(" {sign}{}", lease.address).replace("2001:db8:", "")
    });
    let mut words: Vec<String> = leases.collect();
    words.sort();
    let status =
        options(message).has(OptionCode::STATUS_CODE).then(|| options(message).status().code);
    words.extend(status.map(|code| format!(" {code}")));
    format!("{}{}", message[0], words.concat())
}

fn on_link(number: u8, link: u16, host: u16) -> Details6 {
    details(number, link, Prefix6::single(address(link, host)))
}

fn release(line: &mut Line, prefix: Prefix6) {
    let fixture = line.fixture();
    let held = fixture.table.binding6(VpnNumber::GLOBAL, prefix).expect("a lease").clone();
    fixture.commit(
        1,
        Command::Release {
            address: held.address,
            client: held.client,
            base_index: held.changed_index,
        },
    );
}
