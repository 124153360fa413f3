//! Servers with two links, for the conformance tests. Each leasequery document has a server of its
//! own, because their settings and limits would disturb each other.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::RangeInclusive;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Instant;

use anyhow::{Context, Result, anyhow, ensure};

use crate::client::{Client, RETRY, Relay};
use crate::cluster::Cluster;
use crate::packet::{Packet, kind, option};
use crate::requestor::{Key, RELAY_ID, REMOTE_ID, bulk_query, query, sub_option};
use crate::stream::{Connection, Framing};
use crate::wait::{self, TIMEOUT};

/// The addresses in the pool of the first link: 10.16.1.0 to 10.16.2.255.
const FIRST_POOL: RangeInclusive<u32> = 0x0a10_0100..=0x0a10_02ff;
/// The addresses in the pool of the second link: 10.17.1.0 to 10.17.255.250. An answer about all of
/// them is too long for the buffers of the kernel.
const SECOND_POOL: RangeInclusive<u32> = 0x0a11_0100..=0x0a11_fffa;
/// The reserved address, outside of the pools.
pub const RESERVED: Ipv4Addr = Ipv4Addr::new(10, 16, 0, 7);
/// The hardware address of the client of this reservation.
pub const RESERVED_FOR: [u8; 6] = [2, 0x5a, 0, 0, 0, 7];
/// The address of a requestor without permission at any site.
pub const STRANGER: Ipv4Addr = Ipv4Addr::new(127, 9, 9, 9);
/// The VPN "customer", as the value of a VSS option or sub-option (RFC 6607).
pub const CUSTOMER: &[u8] = b"\0customer";

/// The lease time of every [`network`] in seconds.
pub const LEASE_SECONDS: u32 = 3600;

/// The relay agents are in the /24 that starts here, unless the server is on another machine.
pub const LOOPBACK_RELAYS: Ipv4Addr = Ipv4Addr::new(127, 0, 1, 0);
/// The last octets of the addresses of each link's relay agents.
const FIRST_RELAYS: RangeInclusive<u32> = 1..=99;
const SECOND_RELAYS: RangeInclusive<u32> = 101..=199;

/// The start of every [`network`].
const DEFAULTS: &str = r#"
[lease]
default = "1h"

[options]
domain-name-servers = ["192.0.2.53", "192.0.2.54"]
"#;

/// 127.0.0.0/16 may send leasequeries. The tests connect from 127.0.0.1.
const SUBNETS: &str = r#"
[[subnet]]
prefix = "10.16.0.0/16"
network = "first"
pools = ["10.16.1.0-10.16.2.255"]
relays = [FIRST]
options = { routers = ["10.16.0.1"] }

[[subnet.reservation]]
mac = "02:5a:00:00:00:07"
address = "10.16.0.7"
hostname = "head-end"

[[subnet]]
prefix = "10.17.0.0/16"
network = "second"
pools = ["10.17.1.0-10.17.255.250"]
relays = [SECOND]
options = { routers = ["10.17.0.1"] }

# The same addresses and the same relay agents as the first link.
[[subnet]]
prefix = "10.16.0.0/16"
vpn = "customer"
pools = ["10.16.1.0-10.16.1.255"]
relays = [FIRST]

[leasequery]
permitted = ["127.0.0.0/16"]
"#;

/// The number of the next client of these suites. Lower numbers are free for other suites.
static NEXT_CLIENT: AtomicU32 = AtomicU32::new(0x0100_0000);

/// Returns a network.toml with these subnets, in which `FIRST` and `SECOND` stand for the relay
/// agents of the two [`Links`].
pub fn network(subnets: &str) -> String {
    let list = |hosts: RangeInclusive<u32>| {
        let texts: Vec<String> =
            hosts.map(|host| format!("\"{}\"", relay_address(LOOPBACK_RELAYS, host))).collect();
        texts.join(", ")
    };
    let subnets =
        subnets.replace("FIRST", &list(FIRST_RELAYS)).replace("SECOND", &list(SECOND_RELAYS));
    format!("{DEFAULTS}{subnets}")
}

fn relay_address(relays: Ipv4Addr, host: u32) -> Ipv4Addr {
    Ipv4Addr::from_bits(relays.to_bits() | host)
}

/// The relay agents of a server's two links. Each is handed out once, so tests can run in parallel.
pub struct Links {
    server: SocketAddrV4,
    relays: Ipv4Addr,
    next_first: AtomicU32,
    next_second: AtomicU32,
}

impl Links {
    /// Returns the links of `server`, with relay agents in the /24 that starts at `relays`.
    pub fn new(server: SocketAddrV4, relays: Ipv4Addr) -> Self {
        Links {
            server,
            relays,
            next_first: AtomicU32::new(*FIRST_RELAYS.start()),
            next_second: AtomicU32::new(*SECOND_RELAYS.start()),
        }
    }

    /// Returns an unused relay agent of the first link.
    pub fn first(&self) -> Result<Relay> {
        self.relay(&self.next_first, FIRST_RELAYS)
    }

    /// Returns an unused relay agent of the second link.
    pub fn second(&self) -> Result<Relay> {
        self.relay(&self.next_second, SECOND_RELAYS)
    }

    /// Returns the DHCP address of the server.
    pub fn server(&self) -> SocketAddrV4 {
        self.server
    }

    fn relay(&self, next: &AtomicU32, hosts: RangeInclusive<u32>) -> Result<Relay> {
        let host = next.fetch_add(1, Ordering::Relaxed);
        ensure!(hosts.contains(&host), "the suite has more tests than this link has relay agents");
        let address = SocketAddrV4::new(relay_address(self.relays, host), self.server.port());
        Relay::bind(address, self.server)
    }
}

/// One server with its relay agents.
pub struct Site {
    /// The cluster whose only member is the server.
    pub cluster: Cluster,
    /// Its relay agents.
    pub links: Links,
}

/// The server of a suite. It is started when the first test needs it.
pub type Shared = LazyLock<Result<Site>>;

/// Returns the server of a suite.
pub fn of(shared: &'static Shared) -> Result<&'static Site> {
    shared.as_ref().map_err(|error| anyhow!("no server: {error:#}"))
}

impl Site {
    /// Starts a server with these lines in the section `[leasequery]`, in addition to `permitted`.
    pub fn start(leasequery: &str) -> Result<Self> {
        Site::start_configured(leasequery, "")
    }

    /// Does the same as [`Site::start`], with these lines at the end of member.toml, in its section
    /// `[leasequery]`.
    pub fn start_configured(leasequery: &str, member: &str) -> Result<Self> {
        Site::serving(&(network(SUBNETS) + leasequery), member)
    }

    /// Starts a server with another [`network`], and with these lines at the end of member.toml.
    pub fn serving(network: &str, member: &str) -> Result<Self> {
        let cluster = Cluster::start_configured(1, false, network, member)?;
        let links = Links::new(cluster.members[0].addresses.dhcp, LOOPBACK_RELAYS);
        Ok(Site { cluster, links })
    }

    /// Returns a relay agent of the first link that no other test uses.
    pub fn first_link(&self) -> Result<Relay> {
        self.links.first()
    }

    /// Returns a relay agent of the second link that no other test uses.
    pub fn second_link(&self) -> Result<Relay> {
        self.links.second()
    }

    /// Returns a relay agent with this address of 127.0.0.0/8. It is on no link, so it can only
    /// send leasequeries.
    pub fn requestor(&self, address: Ipv4Addr) -> Result<Relay> {
        let server = self.cluster.members[0].addresses.dhcp;
        Relay::bind(SocketAddrV4::new(address, server.port()), server)
    }

    /// Returns the address for leasequery over TCP.
    pub fn tcp(&self) -> SocketAddrV4 {
        self.cluster.members[0].addresses.leasequery
    }

    /// Opens a connection from 127.0.0.1.
    pub fn open(&self, framing: Framing) -> Result<Connection> {
        Connection::open(self.tcp(), framing)
    }

    /// Opens a connection from this address of the machine.
    pub fn open_from(&self, source: Ipv4Addr, framing: Framing) -> Result<Connection> {
        Connection::open_from(source, self.tcp(), framing)
    }

    /// Returns the whole answer to one query, which has a connection of its own.
    pub fn ask(&self, framing: Framing, packet: &Packet) -> Result<Vec<Packet>> {
        self.open(framing)?.exchange(packet)
    }

    /// Returns the server identifier.
    pub fn server_id(&self) -> Ipv4Addr {
        *self.cluster.members[0].addresses.dhcp.ip()
    }

    /// Releases a lease, and waits until the server has recorded that.
    pub fn release(&self, relay: &Relay, client: &Client, address: Ipv4Addr) -> Result<()> {
        self.end_lease(relay, &client.release(address, self.server_id()), address)
    }

    /// Declines a lease, and waits until the server has recorded that.
    pub fn decline(&self, relay: &Relay, client: &Client, address: Ipv4Addr) -> Result<()> {
        self.end_lease(relay, &client.decline(address, self.server_id()), address)
    }

    /// The message has no reply, and a retransmitted DHCPREQUEST may overtake it. So it is sent
    /// until the lease has ended.
    fn end_lease(&self, relay: &Relay, message: &Packet, address: Ipv4Addr) -> Result<()> {
        let mut sent: Option<Instant> = None;
        wait::until("end of a lease", TIMEOUT, || {
            if sent.is_none_or(|sent| sent.elapsed() > RETRY) {
                relay.send(message).ok()?;
                sent = Some(Instant::now());
            }
            let reply = relay.exchange(&query(&Key::Ip(address)), TIMEOUT).ok()?;
            (reply.kind() == kind::LEASEUNASSIGNED).then_some(())
        })
    }

    /// Waits until so many seconds have passed since the client's last transaction.
    pub fn until_seconds_ago(&self, relay: &Relay, at: Ipv4Addr, ago: u32) -> Result<()> {
        wait::until("seconds since a transaction", TIMEOUT, || {
            let reply = relay.exchange(&query(&Key::Ip(at)), TIMEOUT).ok()?;
            reply.number(option::LAST_TRANSACTION).filter(|received| *received >= ago).map(drop)
        })
    }

    /// Returns the server's current base-time, as a requestor would learn it (B-10). The server's
    /// clock lags the wall clock (AV-T1), so the two can show different seconds.
    pub fn now(&self) -> Result<u32> {
        // This VPN has the fewest addresses.
        let query = bulk_query(&Key::All).with(option::VPN_ID, CUSTOMER);
        let messages = self.ask(Framing::Two, &query)?;
        let latest = messages.iter().filter_map(|message| message.number(option::BASE_TIME)).max();
        latest.context("the bulk leasequery response has no base-time")
    }
}

/// Returns a client that no other test uses. Its option 82 has a circuit-id, a remote-id and a
/// relay-id of its own.
pub fn client() -> Client {
    let number = NEXT_CLIENT.fetch_add(1, Ordering::Relaxed);
    let client = Client::new(number);
    let relay_id = sub_option(RELAY_ID, format!("relay {number}").as_bytes());
    let relay_agent = client.relay_agent.as_ref().map(|octets| [octets.clone(), relay_id].concat());
    Client { relay_agent, ..client }
}

/// Returns a new client behind the same device and the same relay agent.
pub fn neighbour_of(other: &Client) -> Client {
    Client { relay_agent: other.relay_agent.clone(), ..client() }
}

/// Returns a sub-option of the client's option 82.
pub fn sub_option_of(client: &Client, code: u8) -> Vec<u8> {
    let mut rest = client.relay_agent.as_deref().unwrap_or_default();
    while let [each, length, tail @ ..] = rest {
        let (value, next) = tail.split_at(usize::from(*length));
        if *each == code {
            return value.to_vec();
        }
        rest = next;
    }
    Vec::new()
}

/// Returns the remote-id of the client's device as a key.
pub fn remote_id(client: &Client) -> Key {
    Key::RemoteId(sub_option_of(client, REMOTE_ID))
}

/// Returns the relay-id of the client's relay agent as a key.
pub fn relay_id(client: &Client) -> Key {
    Key::RelayId(sub_option_of(client, RELAY_ID))
}

/// Returns the client identifier as a key.
pub fn client_id(client: &Client) -> Key {
    Key::ClientId(client.client_id.clone().unwrap_or_default())
}

/// Returns the message types in their order.
pub fn kinds(messages: &[Packet]) -> Vec<u8> {
    messages.iter().map(Packet::kind).collect()
}

/// Returns the addresses of all messages that are about one, sorted.
pub fn addresses(messages: &[Packet]) -> Vec<Ipv4Addr> {
    let received = messages.iter().map(|message| message.ciaddr);
    let mut addresses: Vec<Ipv4Addr> =
        received.filter(|address| !address.is_unspecified()).collect();
    addresses.sort_unstable();
    addresses
}

/// Returns the code and the text of the status-code option of RFC 6926.
pub fn status(message: &Packet) -> Option<(u8, Vec<u8>)> {
    let value = message.option(option::STATUS_CODE)?;
    let (code, text) = value.split_first()?;
    Some((*code, text.to_vec()))
}

/// Returns every configured address, sorted.
pub fn configured() -> Vec<Ipv4Addr> {
    let mut all = vec![RESERVED];
    all.extend(FIRST_POOL.chain(SECOND_POOL).map(Ipv4Addr::from_bits));
    all.sort_unstable();
    all
}
