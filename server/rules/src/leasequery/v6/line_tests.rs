//! DHCPv6 leases, queries and a connection for tests.

use crate::fixture::{self, Fixture};
use crate::leasequery::tcp::line_tests::{CONNECTED, Line};
use crate::leasequery::{Connected, Next};
use replication_ledger::{
    AddressPool6, Bind, ClientKey, Command, Details6, Device6, HardwareAddress, IaType, Identity6,
    LeasequeryDialect, LedgerView, OptionValue6, Prefix6, PrefixPool, RelayPath, Subnet6, Vpn,
    VpnNumber,
};
use server_wire::v6::{Message, OptionCode, Options, Packet};
use server_wire::{Framer, Framing, MESSAGE_LEN_MAX};
use std::net::{IpAddr, Ipv6Addr, SocketAddrV6};

pub(super) const REQUESTOR: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0xff, 0, 0, 0, 0, 0x20);
pub(super) const CONNECTED6: Connected =
    Connected { requestor: IpAddr::V6(REQUESTOR), ..CONNECTED };
pub(super) const RED: &[u8] = b"\0red";

/// Returns the address `host` of the subnet `link`.
pub(super) fn address(link: u16, host: u16) -> Ipv6Addr {
    Ipv6Addr::new(0x2001, 0xdb8, link, 0, 0, 0, 0, host)
}

pub(super) fn delegated(number: u8) -> Prefix6 {
    Prefix6::new(Ipv6Addr::new(0x2001, 0xdb8, 0x100, u16::from(number) << 8, 0, 0, 0, 0), 56)
}

pub(super) fn option(code: u16, value: &[u8]) -> Vec<u8> {
    [&code.to_be_bytes()[..], &(value.len() as u16).to_be_bytes(), value].concat()
}

/// Returns a connection to a server with the subnets 1 to 3, of which the last two share a link.
/// Subnet 1 also exists in a VPN.
pub(super) fn connection() -> Line {
    let mut settings = fixture::settings();
    let subnet = |link| Subnet6 {
        pools: vec![AddressPool6::new(Prefix6::new(address(link, 0), 112).range())],
        network: (link > 1).then(|| "shared".to_owned()),
        ..Subnet6::new(Prefix6::new(address(link, 0), 64))
    };
    let red = Subnet6 { vpn: Vpn::named(RED.into()), ..subnet(1) };
    settings.ipv6.subnets =
        vec![Subnet6 { prefix_pools: vec![0], ..subnet(1) }, subnet(2), subnet(3), red];
    settings.ipv6.prefix_pools =
        vec![PrefixPool::new("homes", Prefix6::new(delegated(0).address, 48), 56)];
    settings.ipv6.options =
        vec![OptionValue6::new(23, vec![53; 16]), OptionValue6::new(59, b"secret:".to_vec())];
    settings.leasequery.permitted6 = vec![Prefix6::single(REQUESTOR)];
    (settings.leasequery.active.enabled, settings.leasequery.active.insecure) = (true, true);
    let mut fixture = Fixture::with_settings(settings);
    // DHCPv6 has no times before the year 2000.
    fixture.pass(1_000_000_000);
    Line::with(LeasequeryDialect::Rfc, fixture, CONNECTED6)
}

/// Returns a lease of client `number`, whose line is `cm-NUMBER` at `relay-1`.
pub(super) fn details(number: u8, link: u16, prefix: Prefix6) -> Details6 {
    let peer = Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, number.into());
    let line = [option(37, format!("\0\0\0\x09cm-{number}").as_bytes()), option(53, b"relay-1")];
    let layer = [&[12, 0][..], &address(link, 1).octets(), &peer.octets(), &line.concat()].concat();
    let path =
        RelayPath::new(SocketAddrV6::new(REQUESTOR, 547, 0, 0), &layer).expect("it is short");
    let device =
        Device6::new(VpnNumber::GLOBAL, &[0, 9, number], b"box", path).on_link(address(link, 0));
    Details6 {
        valid_seconds: 3600,
        preferred_seconds: 1800,
        ..Details6::of(device, prefix, prefix.address.to_bits() as u32)
    }
}

/// Commits these leases in one entry.
pub(super) fn give(fixture: &mut Fixture, leases: &[Details6]) {
    let bind = |lease: &Details6| {
        let key =
            fixture.table.globals().spaces.key_of(lease.vpn(), lease.prefix).expect("a space");
        let ia_type = if lease.prefix.is_address() { IaType::Address } else { IaType::Prefix };
        let client = ClientKey::ipv6(ia_type, Identity6::Duid(lease.duid(), lease.iaid));
        let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, lease.duid()[2]]);
        Command::Bind(Bind::ipv6(key, client, hardware, lease.clone()).into())
    };
    let commands = leases.iter().map(bind).collect();
    let outcomes = fixture.commit_all(1, commands);
    assert!(
        leases.iter().all(|it| fixture.table.binding6(it.vpn(), it.prefix).is_some()),
        "{outcomes:?}"
    );
}

/// Gives client `number` an address of subnet 1 and a prefix.
pub(super) fn subscribe(fixture: &mut Fixture, number: u8) {
    let leases = [Prefix6::single(address(1, number.into())), delegated(number)];
    give(fixture, &leases.map(|prefix| details(number, 1, prefix)));
}

/// Returns the messages since the last call, which must be well-formed.
pub(super) fn messages(line: &mut Line) -> Vec<Vec<u8>> {
    let mut framer = Framer::new(Framing::Dhcp6, MESSAGE_LEN_MAX);
    framer.push(&std::mem::take(&mut line.received));
    let mut messages = Vec::new();
    while let Some(octets) = framer.next_frame().expect("our frames are right") {
        client_data(octets);
        messages.push(octets.to_vec());
    }
    assert_eq!(framer.pending_len(), 0, "whole messages only");
    messages
}

pub(super) fn client_data(message: &[u8]) -> Options<'_> {
    let options = Message::decode(message).expect("our replies decode").options;
    Options::decode(options.get(OptionCode::CLIENT_DATA).unwrap_or_default())
        .expect("whole options")
}

/// Fuzz target: as `leasequery_stream`, for DHCPv6. The first message is also tried as a datagram.
pub(crate) fn leasequery_stream6(octets: &[u8]) -> bool {
    let Some((part_len, stream)) = octets.split_first() else { return false };
    let mut line = connection();
    let (fixture, mut answer) = (line.fixture(), Vec::new());
    subscribe(fixture, 1);
    if let Some(Ok(packet)) = stream.get(2..).map(Packet::decode) {
        match super::answer_datagram(
            &packet,
            REQUESTOR,
            &fixture.table,
            fixture.knowledge(),
            &mut answer,
        ) {
            Ok(_) => assert!(matches!(client_data(&answer).leases().count(), 0 | 2)),
            Err(_) => assert!(answer.is_empty()),
        }
    }
    for part in stream.chunks(usize::from(*part_len).max(1)) {
        line.connection.receive(part, line.call_time());
        if matches!(line.go(), Next::Close(_)) {
            break;
        }
    }
    !messages(&mut line).is_empty()
}
