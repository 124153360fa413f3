//! `leasehold-training`: gives a cluster on loopback the work for which the compiler shall optimize.
//!
//! `ops/deploy/build.sh` runs this with a `leasehold` that counts its branches. The compiler makes
//! code that never ran here small instead of quick. So all work whose speed matters must be here.
//! Loads are numbers of exchanges and not times, so that all machines get similar counts.

use std::fmt::Write;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::num::NonZeroU32;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use anyhow::{Error, Result, ensure};
use clap::Parser;
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK6};
use tests::load::{
    self, BulkReadKey, BulkReadOptions, LoadOptions, LoadOptions6, Retransmit, relay_id_of,
};
use tests::many_subnets;
use tests::member::MemberProcess;
use tests::requestor::Key;

/// The longest time of one load.
const LOAD_LIMIT: Duration = Duration::from_secs(600);

/// The clients of the second relay agent have a class and limits. Their pool is small, so its
/// addresses are used again.
const NETWORK: &str = r#"
[[class]]
name = "limited"
match = 'giaddr in [127.0.1.2/32] and not option.vendor-class-identifier starts-with "PXEClient"'
addresses_per_remote_id = 4
options = { domain-name = "example.net" }

[[subnet]]
prefix = "10.16.0.0/13"
pools = ["10.16.1.0-10.23.255.0"]
relays = ["127.0.1.1"]
options = { routers = ["10.16.0.1"] }

[[subnet]]
prefix = "10.32.0.0/18"
pools = ["10.32.1.0-10.32.63.0"]
relays = ["127.0.1.2"]
options = { routers = ["10.32.0.1"], domain-name-servers = ["10.16.0.53"] }

[leasequery]
permitted = ["127.0.0.0/8"]
"#;

/// Runs the program in LEASEHOLD_BIN with the usual work of a cluster
#[derive(Parser)]
#[command(name = "leasehold-training", version)]
struct Options {
    /// How many clients get a lease; all other work grows with this number
    #[arg(long, default_value_t = 200_000)]
    #[arg(value_parser = clap::value_parser!(u64).range(1_000..=200_000))]
    clients: u64,
}

fn main() -> Result<()> {
    let Options { clients } = Options::parse();
    let mut cluster = Cluster::unformed(2, false)?;
    train(&mut cluster, clients).inspect_err(|_| eprintln!("{}", cluster.last_words()))
}

fn train(cluster: &mut Cluster, clients: u64) -> Result<()> {
    cluster.members.iter_mut().try_for_each(MemberProcess::serve_ipv6)?;
    cluster.members[0].start()?;
    cluster.members[0].succeed(&["cluster", "init"])?;
    cluster.apply(NETWORK)?;
    cluster.wait_ready()?;
    let alone = LoadOptions {
        servers: vec![cluster.members[0].addresses.dhcp],
        first_client: 1_000_000,
        clients_per_relay: NonZeroU32::new(10_000),
        ..load_of(cluster, "dora", clients / 2)?
    };
    // After so many entries the log is purged, and the second member needs a snapshot.
    run(&LoadOptions { outstanding: Some(1), count: Some(clients / 10), ..alone.clone() })?;
    run(&alone)?;
    restart(cluster, 0)?;

    cluster.members[1].start()?;
    cluster.join(&cluster.members[1], &cluster.join_token()?)?;
    cluster.wait_ready()?;
    serve_clients(cluster, clients / 2)?;
    for key in [Key::All, Key::RelayId(relay_id_of(100).to_vec())] {
        let server = cluster.members[0].addresses.leasequery;
        let read = load::bulk_read(&BulkReadOptions { server, key: BulkReadKey(key), repeat: 2 })?;
        ensure!(read.active > 0, "a bulk leasequery found no lease");
    }
    send_junk(cluster, clients / 10)?;
    administer(cluster, clients / 10)?;
    cluster.apply(&[NETWORK, NETWORK6].concat())?;
    serve_ipv6(cluster, 0, clients / 5)?;
    overload(cluster, clients / 2)?;
    // The clean stop saves the counts that the kill would lose.
    restart(cluster, 1)?;
    serve_without_partner(cluster, clients)?;
    serve_many_subnets(cluster, clients / 2)?;
    cluster.members.iter_mut().try_for_each(stop)
}

fn serve_clients(cluster: &Cluster, clients: u64) -> Result<()> {
    let acks = Some(cluster.folder().join("acks"));
    run(&LoadOptions { acks: acks.clone(), ..load_of(cluster, "dora", clients)? })?;
    for work in ["renew", "query-ip=2,query-mac=1,query-client-id=1"] {
        run(&LoadOptions { leases: acks.clone(), ..load_of(cluster, work, clients)? })?;
    }
    // Most of the time, a server has so little work that each client has a log entry of its own.
    let quiet = load_of(cluster, "renew", clients / 20)?;
    run(&LoadOptions { leases: acks, outstanding: Some(1), ..quiet })?;
    for (first_client, no_client_id) in [(2_000_000, false), (3_000_000, true)] {
        let relays = vec![cluster.relay_address(2)];
        let come_and_go = load_of(cluster, "dora=1,release=3", clients / 2)?;
        run(&LoadOptions { relays, first_client, no_client_id, ..come_and_go })?;
    }
    Ok(())
}

/// Offers more new clients than the servers can serve, so that they defer and drop messages.
fn overload(cluster: &Cluster, clients: u64) -> Result<()> {
    let options = LoadOptions {
        first_client: 5_000_000,
        outstanding: Some(60_000),
        rate: Some(60_000.0),
        joined: true,
        ..load_of(cluster, "dora", clients)?
    };
    ensure!(load::run(&options, &AtomicBool::new(false))?.done > 0, "overload: no exchanges");
    Ok(())
}

/// Kills one server. The survivor serves from its journal, and merges it when the partner returns.
fn serve_without_partner(cluster: &mut Cluster, clients: u64) -> Result<()> {
    cluster.wait_level()?;
    cluster.members[1].kill()?;
    let acks = Some(cluster.folder().join("isolated-acks"));
    run(&LoadOptions {
        first_client: 6_000_000,
        clients_per_relay: NonZeroU32::new(1_000),
        acks: acks.clone(),
        ..load_of(cluster, "dora", clients / 4)?
    })?;
    run(&LoadOptions { leases: acks, ..load_of(cluster, "renew", clients / 4)? })?;
    serve_ipv6(cluster, 1_000_000, clients / 25)?;
    cluster.members[1].start()?;
    cluster.wait_level()
}

/// Adds thousands of subnets, whose clients arrive in bulk, renew, and then arrive one by one.
fn serve_many_subnets(cluster: &Cluster, clients: u64) -> Result<()> {
    let first_relay = Ipv4Addr::new(127, 64, 0, 1);
    cluster.apply(&[NETWORK, NETWORK6, &many_subnets::network_toml(first_relay)].concat())?;
    cluster.wait_level()?;
    // The generator binds its port at all addresses, so it cannot share that of the servers.
    let port = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?.local_addr()?.port();
    let relayed = |work, exchanges| -> Result<LoadOptions> {
        Ok(LoadOptions {
            relays: vec![SocketAddrV4::new(first_relay, port)],
            giaddrs: NonZeroU32::new(many_subnets::COUNT),
            ..load_of(cluster, work, exchanges)?
        })
    };
    let acks = Some(cluster.folder().join("many-subnets-acks"));
    run(&LoadOptions { first_client: 7_000_000, acks: acks.clone(), ..relayed("dora", clients)? })?;
    run(&LoadOptions { leases: acks, ..relayed("renew", clients / 2)? })?;
    let quiet = relayed("dora", clients / 20)?;
    run(&LoadOptions { first_client: 8_000_000, outstanding: Some(1), ..quiet })
}

/// New clients get an address and a prefix, and renew them.
fn serve_ipv6(cluster: &Cluster, first_client: u32, clients: u64) -> Result<()> {
    let leases = cluster.folder().join(format!("leases6-{first_client}"));
    for file in ["--acks", "--leases"] {
        let mut words =
            vec![format!("--clients={clients}"), format!("--first-client={first_client}")];
        words.push(format!("{file}={}", leases.display()));
        words.extend(cluster.servers6().iter().map(|server| format!("--server={server}")));
        let fixed = ["run6", "--relay=[::1]:0", "--retransmit=1s"].map(str::to_owned);
        let options = LoadOptions6::try_parse_from(fixed.into_iter().chain(words))?;
        let done = load::run6(&LoadOptions6 { duration: LOAD_LIMIT, ..options })?.done;
        ensure!(done >= clients * 9 / 10, "DHCPv6: only {done} of {clients} exchanges");
    }
    Ok(())
}

/// Sends one client's message again and again, whole and cut off. A flood must stay cheap.
fn send_junk(cluster: &Cluster, datagrams: u64) -> Result<()> {
    let relay = cluster.relay(1, 0)?;
    let discover = Client::new(1).discover();
    let octets = discover.encode_unpadded();
    for len in (0..octets.len()).cycle().take(datagrams as usize / 2) {
        relay.send(&discover)?;
        relay.send_octets(&octets[..len])?;
    }
    Ok(())
}

/// Imports hosts, applies a large configuration, and lists all leases.
fn administer(cluster: &Cluster, hosts: u64) -> Result<()> {
    let (mut lines, mut network) = (String::new(), NETWORK.to_owned());
    for number in 0..hosts {
        let [.., high, low] = number.to_be_bytes();
        let mac = format!("00:00:00:{high:02x}:{low:02x}");
        writeln!(lines, r#"{{"name":"modem-{number}","mac":["06:{mac}"]}}"#)?;
        match low {
            0 => writeln!(network, "[[subnet]]\nprefix = \"10.64.{high}.0/24\"")?,
            255 => {}
            _ => writeln!(
                network,
                "[[subnet.reservation]]\nmac = \"0a:{mac}\"\naddress = \"10.64.{high}.{low}\""
            )?,
        }
    }
    let file = cluster.folder().join("hosts.jsonl");
    std::fs::write(&file, lines)?;
    cluster.members[0].succeed(&["host", "import", &file.display().to_string()])?;
    cluster.apply(&network)?;
    run(&LoadOptions { first_client: 4_000_000, ..load_of(cluster, "dora", hosts)? })?;
    cluster.members[0].leases().map(drop)
}

fn load_of(cluster: &Cluster, work: &str, exchanges: u64) -> Result<LoadOptions> {
    Ok(LoadOptions {
        work: work.parse().map_err(Error::msg)?,
        count: Some(exchanges),
        duration: LOAD_LIMIT,
        retransmit: Retransmit::Every(Duration::from_secs(1)),
        linger: Duration::from_secs(10),
        ..LoadOptions::new(cluster.servers(), cluster.relay_address(1))
    })
}

fn run(options: &LoadOptions) -> Result<()> {
    let done = load::run(options, &AtomicBool::new(false))?.done;
    let wanted = options.count.unwrap_or(0);
    ensure!(done >= wanted * 9 / 10, "{:?}: only {done} of {wanted} exchanges", options.work);
    Ok(())
}

fn restart(cluster: &mut Cluster, member: usize) -> Result<()> {
    stop(&mut cluster.members[member])?;
    cluster.members[member].start()?;
    cluster.wait_ready()
}

/// Stops a member. One that is killed would not write its counts.
fn stop(member: &mut MemberProcess) -> Result<()> {
    let status = member.stop()?;
    ensure!(status.success(), "{} ended with {status}", member.name);
    Ok(())
}
