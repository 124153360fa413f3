//! A client behind a relay agent renews by unicast, and the server refuses the renewal.

use std::net::{Ipv4Addr, SocketAddrV4};

use anyhow::{Context, Result};
use tests::client::{Client, Relay, fresh_xid};
use tests::cluster::{Cluster, NETWORK, status};
use tests::packet::{Packet, kind};
use tests::wait;

/// A subnet whose addresses a test can bind.
const ON_LOOPBACK: &str = r#"
[[subnet]]
prefix = "127.77.0.0/24"
pools = ["127.77.0.10-127.77.0.19"]
relays = ["127.0.1.1"]
"#;

fn start(network: &str) -> Result<Cluster> {
    let cluster = Cluster::start_with(1, false, network)?;
    wait::until("format 8 or later", wait::TIMEOUT, || {
        status(&cluster.members[0]).ok()?["version"].as_u64().filter(|format| *format >= 8)
    })?;
    Ok(cluster)
}

fn state(cluster: &Cluster, ip: Ipv4Addr) -> Result<String> {
    let leases = cluster.members[0].leases()?.leases;
    Ok(leases.into_iter().find(|lease| lease.ip == ip).context("no lease")?.state)
}

fn wait_until_revoked(cluster: &Cluster, ip: Ipv4Addr) -> Result<()> {
    wait::until("the revocation", wait::TIMEOUT, || {
        state(cluster, ip).ok().filter(|state| state == "reset").map(drop)
    })
}

/// Renews from the client's own address, and returns the type of the reply.
fn renew(cluster: &Cluster, client: &Client, ip: Ipv4Addr) -> Result<u8> {
    let server = cluster.servers()[0];
    let socket = Relay::bind(SocketAddrV4::new(ip, server.port() + 1), server)?;
    let renewal = Packet { xid: fresh_xid(), ..client.request_extension(ip) };
    Ok(Packet::decode(&socket.exchange_octets(&renewal.encode(), renewal.xid)?)?.kind())
}

// proves [H-16] [AV-Q5]
#[test]
fn the_dhcpnak_reaches_the_client_at_its_address() -> Result<()> {
    let cluster = start(ON_LOOPBACK)?;
    let relay = cluster.relay(1, 0)?;
    let [in_pool, with_host] = [1, 2].map(Client::new);
    let in_pool_ip = in_pool.obtain(&relay)?.yiaddr;
    let with_host_ip = with_host.obtain(&relay)?.yiaddr;
    assert_eq!(renew(&cluster, &in_pool, in_pool_ip)?, kind::ACK);

    // The server sends this DHCPNAK at once.
    let mac = with_host.mac.map(|octet| format!("{octet:02x}")).join(":");
    cluster.members[0].succeed(&["host", "add", "a", "--mac", &mac, "--address", "127.77.0.99"])?;
    wait::until("the DHCPNAK", wait::TIMEOUT, || {
        renew(&cluster, &with_host, with_host_ip).ok().filter(|reply| *reply == kind::NAK)
    })?;

    // This one follows the ledger's refusal.
    cluster.apply(&ON_LOOPBACK.replace("0.10-127.77.0.19", "0.20-127.77.0.29"))?;
    assert_eq!(renew(&cluster, &in_pool, in_pool_ip)?, kind::NAK);
    wait_until_revoked(&cluster, in_pool_ip)
}

// proves [AV-Q5]
#[test]
fn a_dhcpnak_that_cannot_be_sent_leaves_the_lease_active() -> Result<()> {
    let cluster = start(NETWORK)?;
    let relay = cluster.relay(1, 0)?;
    let [unreachable, relayed] = [1, 2].map(Client::new);
    let unreachable_ip = unreachable.obtain(&relay)?.yiaddr;
    let relayed_ip = relayed.obtain(&relay)?.yiaddr;
    cluster.apply(&NETWORK.replace("10.16.1.0-", "10.30.0.0-"))?;

    // The server is bound to loopback, so the kernel refuses to send to the client's address.
    relay.send_octets(&unreachable.request_extension(unreachable_ip).encode())?;
    // Messages are processed in order, so the first one is done when this lease is revoked.
    assert_eq!(
        relay.exchange(&relayed.request_extension(relayed_ip), wait::TIMEOUT)?.kind(),
        kind::NAK
    );
    wait_until_revoked(&cluster, relayed_ip)?;
    assert_eq!(state(&cluster, unreachable_ip)?, "active");

    // The client rebinds through its relay agent.
    let reply = relay.exchange(&unreachable.request_extension(unreachable_ip), wait::TIMEOUT)?;
    assert_eq!(reply.kind(), kind::NAK);
    wait_until_revoked(&cluster, unreachable_ip)
}
