//! The site for the tests of DHCP itself.
//!
//! `CONFORMANCE_AGAINST=ADDRESS:PORT` runs the suite against another server that serves the same
//! network. `CONFORMANCE_RELAYS` is then the first address of a /24 for the relay agents, such as
//! 198.51.100.0. The default is 127.0.1.0. A test that fails there shows a fault of that server or
//! of the test.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};

use anyhow::{Context, Result, anyhow, ensure};
use tests::client::{Client, Relay};
use tests::packet::Packet;
use tests::site::{self, LOOPBACK_RELAYS, Links, Shared, Site};

/// Unlike the subnets for leasequery, these have a large first pool and no VPN.
const SUBNETS: &str = r#"
[[subnet]]
prefix = "10.16.0.0/16"
network = "first"
pools = ["10.16.1.0-10.16.255.250"]
relays = [FIRST]
options = { routers = ["10.16.0.1"] }

[[subnet.reservation]]
mac = "02:5a:00:00:00:07"
address = "10.16.0.7"

[[subnet.reservation]]
remote-id = "0x025b00000008"
address = "10.16.0.8"

[[subnet]]
prefix = "10.17.0.0/16"
network = "second"
pools = ["10.17.1.0-10.17.255.250"]
relays = [SECOND]
options = { routers = ["10.17.0.1"] }

[leasequery]
permitted = ["127.0.0.0/8"]
"#;

static SITE: Shared = LazyLock::new(|| Site::serving(&site::network(SUBNETS), ""));

/// The links of the server in `CONFORMANCE_AGAINST`, if that is set.
static OTHER: LazyLock<Option<Result<Links>>> =
    LazyLock::new(|| std::env::var("CONFORMANCE_AGAINST").ok().map(|other| links_of(&other)));

static NEXT_CLIENT: AtomicU32 = AtomicU32::new(1000);

fn links_of(other: &str) -> Result<Links> {
    let server = other.parse().with_context(|| format!("CONFORMANCE_AGAINST={other}"))?;
    let relays = std::env::var("CONFORMANCE_RELAYS");
    let relays = relays.map_or(Ok(LOOPBACK_RELAYS), |relays| relays.parse());
    Ok(Links::new(server, relays.context("CONFORMANCE_RELAYS")?))
}

fn links() -> Result<&'static Links> {
    match &*OTHER {
        Some(other) => other.as_ref().map_err(|error| anyhow!("{error:#}")),
        None => Ok(&site::of(&SITE)?.links),
    }
}

/// Returns the address of the suite's server.
pub(crate) fn server() -> Result<SocketAddrV4> {
    Ok(links()?.server())
}

/// Returns the server identifier of the server.
pub(crate) fn server_id() -> Result<Ipv4Addr> {
    Ok(*server()?.ip())
}

/// Returns a relay agent of the first link (10.16.0.0/16) that no other test uses.
pub(crate) fn first_link() -> Result<Relay> {
    links()?.first()
}

/// Returns a relay agent of the second link (10.17.0.0/16) that no other test uses.
pub(crate) fn second_link() -> Result<Relay> {
    links()?.second()
}

/// Returns a client that no other test uses.
pub(crate) fn client() -> Client {
    Client::new(NEXT_CLIENT.fetch_add(1, Ordering::Relaxed))
}

/// Checks that a reply has this type.
pub(crate) fn is(reply: &Packet, kind: u8) -> Result<()> {
    ensure!(reply.kind() == kind, "type {}, not {kind}: {reply:?}", reply.kind());
    Ok(())
}

/// True if an address is in the pool of the first link.
pub(crate) fn in_first_pool(address: Ipv4Addr) -> bool {
    (Ipv4Addr::new(10, 16, 1, 0)..=Ipv4Addr::new(10, 16, 255, 250)).contains(&address)
}
