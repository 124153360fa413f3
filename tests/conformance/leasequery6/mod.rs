//! DHCPv6 leasequery. The three documents share their messages, and so their server here.

mod foreign_decoder;
mod rfc5007;
mod rfc5460;
mod rfc7653;

use std::io::{Read, Write};
use std::net::{Ipv6Addr, SocketAddrV6, TcpStream};
use std::sync::LazyLock;

use anyhow::{Result, anyhow};
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK6};
use tests::packet6::{Options, Packet6, decode_lease, decode_options, encode_options, option};
use tests::wait::TIMEOUT;

use crate::rfc7724::tls::Authority;

const LEASEQUERY: u8 = 14;
const REPLY: u8 = 15;
const DONE: u8 = 16;
const DATA: u8 = 17;
const CLIENT_DATA: u16 = 45;
const RELAY_ID: u16 = 53;

const REQUESTOR: [u8; 10] = [0, 3, 0, 1, 2, 0, 0, 0, 0, 0xee];
const ANY: Ipv6Addr = Ipv6Addr::UNSPECIFIED;

const SETTINGS: &str = r#"
[[subnet6]]
prefix = "2001:db8:2::/64"
pools = ["2001:db8:2::/64"]
prefix_pools = ["homes"]

[leasequery]
permitted = ["127.0.0.0/8"]
max_connections = 100
max_connections_per_requestor = 100
active = { enabled = true, insecure = true }

[[leasequery.requestor]]
prefix = "::1/128"
certificate_name = "router.example"
"#;

/// Starts a server. Its folder has the certificates `server`, `router`, `other` and `ca`.
fn start() -> Result<Cluster> {
    let (mut cluster, authority) = (Cluster::unformed(1, false)?, Authority::new()?);
    let folder = cluster.folder().display().to_string();
    std::fs::write(format!("{folder}/ca.pem"), authority.0.pem())?;
    for (file, name) in
        [("server", "::1"), ("router", "router.example"), ("other", "other.example")]
    {
        let (certificate, key) = authority.issue(name)?;
        std::fs::write(format!("{folder}/{file}.pem"), certificate)?;
        std::fs::write(format!("{folder}/{file}.key"), key)?;
    }
    cluster.members[0].serve_ipv6()?;
    cluster.members[0].configure(&format!(
        "[leasequery.tls]\ncertificate = '{folder}/server.pem'\nkey = '{folder}/server.key'\n\
         client_ca = '{folder}/ca.pem'\n"
    ))?;
    cluster.started(&format!("{NETWORK6}{SETTINGS}"))
}

fn cluster() -> Result<&'static Cluster> {
    static CLUSTER: LazyLock<Result<Cluster>> = LazyLock::new(start);
    CLUSTER.as_ref().map_err(|error| anyhow!("no server: {error:#}"))
}

fn server() -> Result<SocketAddrV6> {
    Ok(cluster()?.servers6()[0])
}

/// Returns the DUID of a relay agent. Each test has its own.
fn relay_id(relay: u8) -> Vec<u8> {
    vec![0, 3, 0, 1, 2, 0, 0, 0, 1, relay]
}

/// Gives a client behind this relay agent an address and a prefix.
fn subscriber(relay: u8, number: u8) -> Result<(Client6, Packet6)> {
    let mut client = Client6::new(u32::from_be_bytes([0, 0, relay, number]));
    client.relay_options.push((RELAY_ID, relay_id(relay)));
    let reply = client.obtain(&cluster()?.relay6(0)?)?;
    Ok((client, reply))
}

/// Returns a LEASEQUERY that requests relay data.
fn query(query_type: u8, link: Ipv6Addr, key: (u16, Vec<u8>)) -> Packet6 {
    let options = encode_options(&[key, (option::OPTION_REQUEST, vec![0, 47])]);
    Packet6 { kind: LEASEQUERY, xid: 0x12_3456, ..Packet6::default() }
        .with(option::CLIENT_ID, REQUESTOR)
        .with(44, [&[query_type][..], &link.octets(), &options].concat())
}

fn by_relay(relay: u8) -> Packet6 {
    query(3, ANY, (RELAY_ID, relay_id(relay)))
}

fn client_data(reply: &Packet6) -> Result<Options> {
    decode_options(reply.option(CLIENT_DATA).unwrap_or_default())
}

/// Returns the client's addresses and then its prefixes. Ended ones have a minus sign.
fn leases(reply: &Packet6) -> Result<Vec<String>> {
    let (mut options, mut leases) = (client_data(reply)?, Vec::new());
    options.sort();
    for (code, value) in options {
        let lease = decode_lease(code, &value)?;
        leases.extend(lease.map(|it| format!("{}{it}", if it.valid == 0 { "-" } else { "" })));
    }
    Ok(leases)
}

/// Opens a connection and sends a message.
fn connect(packet: &Packet6) -> Result<TcpStream> {
    let (mut stream, octets) = (TcpStream::connect(server()?)?, packet.encode());
    stream.write_all(&[&(octets.len() as u16).to_be_bytes()[..], &octets].concat())?;
    Ok(stream)
}

/// Returns the next message without its length. `None` at the end of the connection.
fn receive_octets(stream: &mut TcpStream) -> Result<Option<Vec<u8>>> {
    stream.set_read_timeout(Some(TIMEOUT))?;
    let mut len = [0; 2];
    if stream.peek(&mut len)? == 0 {
        return Ok(None);
    }
    stream.read_exact(&mut len)?;
    let mut octets = vec![0; u16::from_be_bytes(len).into()];
    stream.read_exact(&mut octets)?;
    Ok(Some(octets))
}

fn receive(stream: &mut TcpStream) -> Result<Packet6> {
    Packet6::decode(&receive_octets(stream)?.ok_or(anyhow!("the connection has ended"))?)
}

/// Sends a bulk query, closes the sending side, and returns all messages until the server closes.
fn bulk(query: &Packet6) -> Result<Vec<Vec<u8>>> {
    let mut stream = connect(query)?;
    stream.shutdown(std::net::Shutdown::Write)?;
    std::iter::from_fn(|| receive_octets(&mut stream).transpose()).collect()
}

/// Runs `leasehold leasequery`, and returns its output.
fn command(server: SocketAddrV6, arguments: &str) -> Result<String> {
    let line = format!("leasequery --attempts 1 --server {server} {arguments}");
    cluster()?.members[0].succeed(&line.split(' ').collect::<Vec<_>>())
}

fn hex(octets: &[u8]) -> String {
    octets.iter().map(|octet| format!("{octet:02x}")).collect()
}
