//! A server on a wildcard address replies from the address that received the request.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, SocketAddrV6, UdpSocket};

use anyhow::{Result, ensure};
use tests::client::{Client, Relay};
use tests::client6::{Client6, Relay6};
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::member::next_port;
use tests::packet::{self, Packet};
use tests::packet6::{Packet6, kind};
use tests::requestor::{Key, query};
use tests::wait::TIMEOUT;

use crate::incomplete_data::query6;
use crate::own_host::Host;

const RECONFIGURE_ACCEPT: u16 = 20;

fn receive_from(socket: &UdpSocket, server: SocketAddr) -> Result<Vec<u8>> {
    let mut buffer = [0; 2048];
    socket.set_read_timeout(Some(TIMEOUT))?;
    let (len, source) = socket.recv_from(&mut buffer)?;
    ensure!(source.ip() == server.ip(), "sent to {server}, but {source} replied");
    Ok(buffer[..len].to_vec())
}

#[test]
fn dhcpv4_replies_come_from_the_requested_address() -> Result<()> {
    let cluster = Cluster::unformed(1, false)?;
    let (own, config) = (cluster.servers()[0], cluster.members[0].config_path());
    let wildcard = format!("listen = [\"0.0.0.0:{}\"]", own.port());
    let text = std::fs::read_to_string(&config)?;
    std::fs::write(config, text.replace(&format!("listen = [\"{own}\"]"), &wildcard))?;
    let cluster = cluster.started(NETWORK)?;

    // The server has its port on every address, so the relay agent uses another (RFC 8357).
    let (giaddr, source_port) = (*cluster.relay_address(1).ip(), vec![19, 0]);
    let client = Client { relay_agent: Some(source_port.clone()), ..Client::new(1) };
    let relay = Relay::bind(SocketAddrV4::new(giaddr, next_port()), own)?;
    client.obtain(&relay)?;

    let socket = UdpSocket::bind((giaddr, 0))?;
    let exchange = |host, request: Packet| {
        let server = SocketAddr::from((Ipv4Addr::new(127, 0, 9, host), own.port()));
        socket.send_to(&Packet { giaddr, ..request }.encode(), server)?;
        Packet::decode(&receive_from(&socket, server)?)
    };
    let offer = exchange(1, client.discover())?;
    ensure!(exchange(2, client.request_offered(&offer))?.kind() == packet::kind::ACK);
    exchange(3, query(&Key::Ip(offer.yiaddr)).with(82, source_port))?;
    Ok(())
}

#[test]
#[ignore = "test-system: needs root"]
fn dhcpv6_replies_come_from_the_requested_address() -> Result<()> {
    let host = Host::new("reply-source")?;
    let addresses = ["2001:db8:ff::1", "2001:db8:ff::53", "fe80::53"];
    for address in addresses.iter().chain(&["2001:db8:ff::20"]) {
        host.ip(&format!("addr add {address}/64 dev lo nodad"))?;
    }
    let mut cluster = Cluster::unformed(1, false)?;
    cluster.members[0].live_in(host.namespace.clone());
    cluster.members[0].extend_config("[dhcp6]\nlisten = ['[::]:547']\n")?;
    let more = "[clients6]\nreconfigure = true\npermitted_relays = ['2001:db8:ff::/64', 'fe80::/64']\n\
                [leasequery]\npermitted = ['2001:db8:ff::/64']\n";
    let cluster = cluster.started(&format!("{NETWORK6}{more}"))?;

    for (client, address) in (1..).map(Client6::new).zip(addresses) {
        // Loopback has the interface index 1.
        let server = SocketAddrV6::new(address.parse()?, 547, 0, 1);
        let bind = || Ok((Relay6::bind(server)?, UdpSocket::bind("[2001:db8:ff::20]:0")?));
        let (relay, socket) = host.namespace.run(bind)?;
        client.obtain(&relay)?;

        let receive = || Packet6::decode(&receive_from(&socket, server.into())?);
        let exchange = |request: Packet6| {
            socket.send_to(&relay.forwarded(&request).encode(), server)?;
            receive()
        };
        let advertise = exchange(client.solicit())?;
        let reply = exchange(client.request(&advertise).with(RECONFIGURE_ACCEPT, []))?;
        exchange(query6(&client))?;
        let prefix = format!("{}/56", reply.prefixes()[0].address);
        cluster.members[0].succeed(&["lease", "reconfigure", &prefix])?;
        ensure!(receive()?.kind == kind::RECONFIGURE);
    }
    Ok(())
}
