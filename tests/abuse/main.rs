//! Abuse: hostile clients, requestors and callers of the admin API. They send junk, stop halfway,
//! never read, come by thousands or never pause.
//!
//! A leasequery port is open to devices that crash, to scanners, and to attackers. DHCP clients
//! depend on the same process. So during each abuse and after it, another requestor and new clients
//! must be served, and the process must not have grown. No result depends on how fast that is.
//!
//! One server serves all tests, one test at a time. It has a history: each of its million addresses
//! had a client, on a line of its own. Outside the long tier, only some of them had one.
//!
//! A process grows a little whatever it does, because of its allocator and storage. So every abuse
//! is done once at a small scale before the memory is measured. [`GROWTH_MAX`] is far below the
//! size of one lost buffer for each connection or query.

mod admin;
mod clients;
mod clients6;
mod neighbours;
mod tcp;
mod udp;

use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::atomic::AtomicBool;
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use tests::client::{Client, Relay};
use tests::cluster::{Cluster, NETWORK};
use tests::hostile::Flood;
use tests::load::{self, Background, LoadOptions, Retransmit, Summary};
use tests::packet::{Packet, kind};
use tests::requestor::{Key, bulk_query, query};
use tests::stream::{Connection, Framing};
use tests::tier::is_long;
use tests::wait::{self, TIMEOUT};

/// The most octets by which the process may grow during an abuse.
const GROWTH_MAX: u64 = 48 << 20;
/// The most files and sockets that the server can open. Many systems have this limit.
const DESCRIPTORS: u32 = 1024;
/// The address of the requestor that is not hostile.
const GOOD: Ipv4Addr = Ipv4Addr::new(127, 0, 3, 1);
/// The second relay agent, from which floods come.
const FLOODING_RELAY: Ipv4Addr = Ipv4Addr::new(127, 0, 1, 2);
/// The first number of the clients that had the addresses before the tests.
const FORMER_CLIENTS: u32 = 0x0400_0000;
/// The first number of the clients that need addresses during an abuse, and the number of new ones
/// in a second.
const NEIGHBOURS: u32 = 0x0600_0000;
const NEIGHBOURS_RATE: f64 = 200.0;
/// The number of configured addresses: 10.16.1.0 to 10.31.255.0.
const CONFIGURED: usize = (0x0a1f_ff00 - 0x0a10_0100) + 1;

/// A server, its only relay agent, and the number of the next client.
struct Victim {
    cluster: Cluster,
    relay: Relay,
    next_client: u32,
}

static VICTIM: LazyLock<Result<Mutex<Victim>>> = LazyLock::new(|| {
    // Here a circuit is the line of a subscriber.
    let mut cluster = Cluster::unformed(1, false)?;
    let server = &mut cluster.members[0];
    server.configure("\n[dhcp.rates]\ncircuit = 100\n")?;
    server.limit_descriptors(DESCRIPTORS);
    server.start()?;
    cluster.form()?;
    age(&cluster)?;
    cluster.apply(NETWORK)?;
    cluster.wait_ready()?;
    let relay = cluster.relay(1, 0)?;
    Ok(Mutex::new(Victim { cluster, relay, next_client: 0 }))
});

/// Gives addresses to clients for half a minute. Some clients release theirs.
fn age(cluster: &Cluster) -> Result<()> {
    cluster.apply(&NETWORK.replace("\"2h\"", "\"30s\"\nmin = \"30s\""))?;
    cluster.wait_ready()?;
    let mut options = LoadOptions::new(cluster.servers(), cluster.relay_address(1));
    options.work = "dora=9,release=1".parse().map_err(anyhow::Error::msg)?;
    options.outstanding = Some(1024);
    options.retransmit = Retransmit::Every(Duration::from_secs(1));
    options.duration = Duration::from_secs(3600);
    let addresses = if is_long() { CONFIGURED } else { CONFIGURED / 32 };
    options.count = Some(addresses as u64 * 10 / 9);
    options.first_client = FORMER_CLIENTS;
    options.clients = 1 << 24;
    let start = Instant::now();
    let summary = load::run(&options, &AtomicBool::new(false))?;
    let octets = cluster.members[0].resident_octets()?;
    println!("{} exchanges in {:.0?}, {} MiB", summary.done, start.elapsed(), octets >> 20);
    Ok(())
}

/// Returns the server. No other test can use it meanwhile.
fn victim() -> Result<MutexGuard<'static, Victim>> {
    let victim = VICTIM.as_ref().map_err(|error| anyhow!("no server: {error:#}"))?;
    Ok(victim.lock().unwrap_or_else(PoisonError::into_inner))
}

impl Victim {
    fn dhcp(&self) -> SocketAddrV4 {
        self.cluster.members[0].addresses.dhcp
    }

    fn tcp(&self) -> SocketAddrV4 {
        self.cluster.members[0].addresses.leasequery
    }

    /// Opens a connection of hostile requestor `number`.
    fn open(&self, number: usize, framing: Framing) -> Result<Connection> {
        let source = Ipv4Addr::new(127, 0, 4, (number % 200) as u8 + 1);
        Connection::open_from(source, self.tcp(), framing)
    }

    /// Checks that a new client gets an address, and that the requestor that is not hostile gets
    /// this lease over UDP and over TCP, in both dialects.
    fn others_are_served(&mut self) -> Result<()> {
        self.next_client += 1;
        let client = Client::new(self.next_client);
        let address = client.obtain(&self.relay).context("a client")?.yiaddr;
        let reply = self.relay.exchange(&query(&Key::Ip(address)), TIMEOUT)?;
        ensure!(reply.kind() == kind::LEASEACTIVE, "over UDP: {reply:?}");
        for framing in [Framing::Two, Framing::Four] {
            // The server may need a moment to close an idle connection for this one.
            let messages = wait::until("place for a requestor", TIMEOUT, || {
                let mut connection = Connection::open_from(GOOD, self.tcp(), framing).ok()?;
                connection.exchange(&asks_for(framing, &client)).ok()
            })?;
            ensure!(messages.len() == 2, "{framing:?}: {messages:?}");
            ensure!(messages[0].ciaddr == address, "{framing:?}: {messages:?}");
        }
        Ok(())
    }

    /// Returns the options for clients that send each message once, and wait up to a minute for the
    /// answer.
    fn neighbours(&self) -> Result<LoadOptions> {
        let servers = self.cluster.servers();
        let mut options = LoadOptions::new(servers, self.cluster.relay_address(3));
        options.work = "dora=1,renew=3".parse().map_err(anyhow::Error::msg)?;
        options.rate = Some(NEIGHBOURS_RATE);
        options.duration = Duration::from_secs(3600);
        (options.timeout, options.linger) = (TIMEOUT, TIMEOUT);
        options.first_client = NEIGHBOURS;
        Ok(options)
    }

    /// Checks that the server answers a probe and a caller with a valid token.
    fn operator_is_answered(&self) -> Result<()> {
        let server = &self.cluster.members[0];
        for path in ["/readyz", "/v1/cluster"] {
            let (status, body) = server.get(path).with_context(|| format!("GET {path}"))?;
            ensure!(status == 200, "GET {path}: {status} {body}");
        }
        Ok(())
    }

    /// Sends at least `least` datagrams from [`FLOODING_RELAY`]. Meanwhile others must be served.
    fn flood(
        &mut self,
        scale: Scale,
        least: u32,
        datagram: impl Fn(u32) -> Vec<u8> + Send + 'static,
    ) -> Result<()> {
        let source = SocketAddrV4::new(FLOODING_RELAY, self.dhcp().port());
        let sender = Relay::bind(source, self.dhcp()).context("the flood's address")?;
        // Some ten thousand messages a second. If there were more, the kernel would drop some
        // before the server receives them, and their number would depend on the machine.
        // The light build reads fewer.
        let (burst, least) = if is_long() { (16, least) } else { (4, least / 4) };
        let flood = Flood { burst, pause: Duration::from_millis(1), least };
        let flood = flood.start(sender, datagram);
        let served = (0..scale.of(40)).try_for_each(|_| self.others_are_served());
        let sent = flood.stop()?;
        served.context("beside the flood")?;
        ensure!(sent >= least);
        Ok(())
    }

    /// Abuses the server a little, then measures it, abuses it at full scale, and measures again.
    fn withstands(&mut self, abuse: impl Fn(&mut Self, Scale) -> Result<()>) -> Result<()> {
        abuse(self, Scale::Small)?;
        self.others_are_served()?;
        let before = self.cluster.members[0].resident_octets()?;
        let neighbours = Background::start(self.neighbours()?, None);
        abuse(self, Scale::Full)?;
        let Summary { started, done, .. } = neighbours.stop()?;
        println!("{done} of {started} exchanges of others were answered");
        ensure!(started - done <= started.div_ceil(100), "only {done} of {started} were answered");
        self.others_are_served().context("after the abuse")?;
        let after = self.cluster.members[0].resident_octets()?;
        let growth = after.saturating_sub(before);
        ensure!(growth <= GROWTH_MAX, "grown by {} MiB to {}", growth >> 20, after >> 20);
        println!("grown by {} KiB", growth >> 10);
        Ok(())
    }
}

/// The scale of an abuse.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scale {
    /// A twentieth, after which the process has its usual size.
    Small,
    /// The full scale.
    Full,
}

impl Scale {
    /// Returns `full` or a twentieth of it.
    fn of(self, full: usize) -> usize {
        if self == Scale::Full { full } else { full.div_ceil(20) }
    }
}

/// Returns a query about this client in the dialect that uses this framing.
fn asks_for(framing: Framing, client: &Client) -> Packet {
    match framing {
        Framing::Two => bulk_query(&Key::Mac(client.mac)),
        Framing::Four => tests::requestor::draft_bulk_query(&Key::Mac(client.mac)),
    }
}
