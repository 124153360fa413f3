//! A server that listens on all addresses of its machine.

use std::net::{Ipv4Addr, SocketAddrV4};

use anyhow::{Result, ensure};
use tests::client::{Client, Relay};
use tests::cluster::Cluster;
use tests::packet::kind;

#[test]
fn a_server_on_the_wildcard_address_takes_requests_that_name_any_of_its_addresses() -> Result<()> {
    let mut cluster = Cluster::start(1, false)?;
    let member = &mut cluster.members[0];
    let (own, port) = (member.addresses.dhcp, member.addresses.dhcp.port());
    member.stop()?;
    let text = std::fs::read_to_string(member.config_path())?;
    // Loopback stands in for a VRF: both are devices to which the sockets are bound.
    let listen = format!("listen = [\"0.0.0.0:{port}\"]\nvrf = \"lo\"");
    std::fs::write(member.config_path(), text.replace(&format!("listen = [\"{own}\"]"), &listen))?;
    member.start()?;
    cluster.wait_ready()?;

    // The server has this port on every address, so the relay agent names its own (RFC 8357).
    let other = Ipv4Addr::new(127, 0, 9, 9);
    let source = SocketAddrV4::new(*cluster.relay_address(1).ip(), tests::member::next_port());
    let relay = Relay::bind(source, SocketAddrV4::new(other, port))?;
    let client = Client { relay_agent: Some(vec![19, 0]), ..Client::new(1) };
    let offer = relay.exchange(&client.discover(), tests::wait::TIMEOUT)?;
    ensure!(offer.address(54) == Some(*own.ip()), "{offer:?}");
    let request = client.request_offered(&offer).without(54).with(54, other.octets());
    ensure!(relay.exchange(&request, tests::wait::TIMEOUT)?.kind() == kind::ACK);
    Ok(())
}
