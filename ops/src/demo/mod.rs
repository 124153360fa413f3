//! The demonstration: a whole cluster with clients on one machine.
//!
//! It starts a pair and a witness as three processes, and some hundred clients. Then it shows what
//! an operator would check. For root, the clients are subscribers of an access concentrator, which
//! is replaced by a new one. For other users, they are behind a relay agent on loopback. The
//! servers are not special: they run this program's `serve`, and are configured through the admin
//! API. If the machine has IPv6, each client also gets an IPv6 address and a delegated prefix.
//! Afterward, [`traffic`] keeps the servers busy until the demo stops.
//!
//! Each part that the machine cannot run is reported in a line that begins with `skipped`.

mod admin_ports;
mod clients;
mod concentrator;
mod link;
mod loopback;
mod members;
mod message4;
mod message6;
mod routers;
mod traffic;

use crate::client::{AdminClient, AdminTarget};
use crate::terminal::plural::counted;
use admin_ports::AdminPorts;
use anyhow::{Context, Result, anyhow, bail, ensure};
use clients::{DemoClients, Round};
use concentrator::DemoConcentrator;
use members::{Members, Process};
use ops_api::cluster::{
    CLUSTER_PATH, Cluster, INIT_PATH, JOIN_PATH, JOIN_TOKEN_PATH, Join, JoinToken, Joined,
};
use ops_api::config::{CONFIG_PATH, ConfigOutcome};
use replication_ledger::Role;
use routers::DemoRouters;
use server_wire::v6::MessageType;
use std::io::{IsTerminal, Write};
use std::net::{Ipv4Addr, SocketAddrV4, SocketAddrV6};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use traffic::Traffic;

/// Prints a line. If the output is closed, as in `leasehold demo | head`, the demo stops its
/// members and exits as it does after a signal.
macro_rules! say {
    ($($text:tt)*) => {
        if writeln!(std::io::stdout(), $($text)*).is_err() {
            // This fails only for an invalid signal number.
            let _ = signal_hook::low_level::raise(signal_hook::consts::SIGTERM);
        }
    };
}

/// The time that all clients have to get an address.
const ROUND_DEADLINE: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(100);
/// The time that a server has to answer leasequeries about a lease of another one.
const KNOWN_EVERYWHERE_AFTER: Duration = Duration::from_secs(5);
/// The relay agent's address on loopback. The key `relays` assigns it to the subnet of the
/// demonstration.
const GIADDR: Ipv4Addr = Ipv4Addr::LOCALHOST;
/// The servers' addresses on loopback.
const SERVERS: [Ipv4Addr; 2] = [Ipv4Addr::new(127, 0, 0, 2), Ipv4Addr::new(127, 0, 0, 3)];
/// The number of the client that is also a host.
const HOST: usize = 1;

const NETWORK: &str = r#"[lease]
default = "1h"

[options]
domain-name-servers = ["10.77.0.2"]

[[subnet]]
prefix = "10.77.0.0/16"
network = "demo"
pools = ["10.77.0.10-10.77.255.250"]
relays = ["127.0.0.1", "198.18.77.3"]
options = { routers = ["10.77.0.1"] }

[[subnet.reservation]]
mac = "02:00:00:00:00:00"
address = "10.77.0.7"
hostname = "head-end"

[leasequery]
permitted = ["127.0.0.0/8", "198.18.77.3/32", "::1/128", "2001:2:0:77::3/128"]
"#;

/// The rest of the configuration, on a machine with IPv6.
const NETWORK6: &str = r#"
[[prefix_pool]]
name = "homes"
prefix = "2001:db8:1000::/36"
length = 56

[[subnet6]]
prefix = "2001:db8:77::/64"
network = "demo"
pools = ["2001:db8:77:0:1::/80"]
prefix_pools = ["homes"]
"#;

/// The options of the demo.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Plan {
    /// The time after which the demo ends.
    pub(crate) exit_after: Option<Duration>,
    /// The number of clients behind the relay agent.
    pub(crate) clients: u32,
    /// True if the leader is killed, and all clients renew.
    pub(crate) kill_leader: bool,
}

/// Runs the demonstration until it is interrupted or its time is over.
///
/// # Errors
/// A member does not start, or a client was not served.
pub(crate) fn run(plan: &Plan) -> Result<()> {
    let began = Instant::now();
    let stop = watch_signals()?;
    if cfg!(debug_assertions) {
        say!("note        this is a debug build; use `make bench` to measure performance");
    }
    let mut members = Members::new()?;
    let mut concentrator =
        DemoConcentrator::new(members.directory()).inspect_err(skip_source_guard).ok();
    let host_ports = match &concentrator {
        Some(concentrator) => leave_host_network(concentrator)?,
        None => Some(use_host_network()?),
    };
    let addresses = concentrator.as_ref().map_or(SERVERS, |_| concentrator::SERVERS);
    let addresses6 = concentrator.as_ref().map(DemoConcentrator::add_ipv6).transpose();
    let servers6 = addresses6.and_then(members::free_sockets6);
    let servers6 = servers6.inspect_err(|error| say!("skipped     IPv6: {error:#}")).ok();
    members.start(addresses, servers6, host_ports.unwrap_or(admin_ports::PREFERRED))?;
    form_cluster(&mut members, &stop)?;
    let servers: Vec<SocketAddrV4> = members.servers().map(|server| server.dhcp).collect();
    // If the relay agent fails, its network must stay, because it has the servers' addresses.
    let mut concentrator = concentrator.as_mut().and_then(|concentrator| {
        concentrator.servers6.extend(servers6.iter().flatten());
        concentrator.start(&servers).inspect_err(skip_source_guard).ok().map(|()| concentrator)
    });
    let mut clients = match &concentrator {
        Some(concentrator) => {
            say!(
                "started     a relay agent with IP source guard between the clients and the \
                 servers"
            );
            DemoClients::on_link(concentrator.client_link()?, &servers, plan.clients)?
        }
        None => DemoClients::behind_relay(GIADDR, &servers, plan.clients)?,
    };
    let deadline = plan.exit_after.map_or(began + ROUND_DEADLINE, |after| began + after);
    let round = serve_clients(&mut clients, "clients", deadline, &stop)?;
    report(&members, &round);
    ensure_served(&round, plan.clients)?;
    let routers = servers6.map(|servers| {
        let link = concentrator.as_deref().map(DemoConcentrator::router_link).transpose()?;
        serve_routers(DemoRouters::new(link, servers.to_vec(), plan.clients)?, &stop)
    });
    let routers = routers.transpose()?;
    match &mut concentrator {
        Some(concentrator) => {
            replace_concentrator(concentrator, &clients, routers.as_ref(), &servers)?
        }
        None => show_leasequery(&mut clients, &members)?,
    }
    if plan.kill_leader {
        kill_leader(&mut members, &mut clients, plan, &stop)?;
        routers.map_or(Ok(()), |routers| renew_routers(routers, &stop))?;
    }
    let mut traffic = start_traffic(&servers, servers6, plan)
        .inspect_err(|error| say!("skipped     continuous traffic: {error:#}"))
        .ok();
    if host_ports.is_some() {
        show_where(&mut members, concentrator.as_deref());
    }
    show_time_limit(plan);
    let over = || plan.exit_after.is_some_and(|after| began.elapsed() >= after);
    while !stop.load(Ordering::Relaxed) && !over() {
        if let Some(traffic) = &mut traffic {
            traffic.tick(Instant::now())?;
        }
        std::thread::sleep(traffic::TICK);
    }
    say!("stopping    all cluster members");
    Ok(())
}

fn skip_source_guard(error: &anyhow::Error) {
    say!("skipped     the IP source guard demonstration: {error:#}");
}

/// Moves the demo into the servers' network namespace, where the host's firewall does not apply.
/// Returns the admin ports, if the host can reach them.
fn leave_host_network(concentrator: &DemoConcentrator) -> Result<Option<[u16; 3]>> {
    let ports = loopback::check_tcp().and_then(|()| AdminPorts::bind());
    concentrator.enter_server_network()?;
    match ports {
        Ok(ports) => {
            let numbers = ports.numbers;
            ports.forward().context("cannot forward the admin ports")?;
            Ok(Some(numbers))
        }
        Err(error) => {
            say!("skipped     access to the console and the API: {error:#}");
            Ok(None)
        }
    }
}

/// Checks that the demo can run on the host's loopback interface. Returns free admin ports.
fn use_host_network() -> Result<[u16; 3]> {
    let check_server = |server: Ipv4Addr| loopback::check_udp(GIADDR.into(), server.into());
    loopback::check_tcp()
        .and_then(|()| SERVERS.into_iter().try_for_each(check_server))
        .context("cannot run the demo")?;
    Ok(AdminPorts::bind()?.numbers)
}

fn start_traffic(
    servers: &[SocketAddrV4],
    servers6: Option<[SocketAddrV6; 2]>,
    plan: &Plan,
) -> Result<Traffic> {
    let mut traffic = Traffic::new(servers, plan.kill_leader, Instant::now())?;
    if let Some(Err(error)) = servers6.map(|servers| traffic.add_ipv6(&servers)) {
        say!("skipped     continuous DHCPv6 traffic: {error:#}");
    }
    say!("traffic     {}", traffic.summary());
    if plan.kill_leader {
        say!("            this is half the usual number, because one server is down");
    }
    Ok(traffic)
}

/// Returns the cluster's `network.toml`.
fn network(has_ipv6: bool) -> String {
    let mut parts = vec![NETWORK, traffic::NETWORK];
    if has_ipv6 {
        parts.extend([NETWORK6, traffic::NETWORK6]);
    }
    parts.join("\n")
}

/// Shows which hosts are permitted by the concentrator, and that a new one without any table
/// permits the same immediately.
fn replace_concentrator(
    concentrator: &mut DemoConcentrator,
    clients: &DemoClients,
    routers: Option<&DemoRouters>,
    servers: &[SocketAddrV4],
) -> Result<()> {
    let Some(host) = clients.lease(HOST) else {
        skip_source_guard(&anyhow!("it requires at least two clients"));
        return Ok(());
    };
    ensure!(
        concentrator.passes(host)?,
        "traffic from {host} was blocked, even though the address is leased"
    );
    let (by_hand, passes) = concentrator.passes_by_hand()?;
    if passes && let Some(reason) = concentrator.guard_refusal()? {
        skip_source_guard(&anyhow!("the relay agent cannot use nftables ({reason})"));
        return Ok(());
    }
    say!("allowed     traffic from {host}, which has a lease");
    ensure!(!passes, "traffic from {by_hand} was allowed, even though the address is not leased");
    say!("blocked     traffic from {by_hand}, a manually configured address that has no lease");
    let before = concentrator.ask(&["list", "--json"])?.lines().count();
    concentrator.lose_everything()?;
    say!("killed      the relay agent and deleted its state files and nftables rules");
    let began = Instant::now();
    concentrator.start(servers)?;
    while concentrator.ask(&["list", "--json"])?.lines().count() < before {
        ensure!(
            began.elapsed() < KNOWN_EVERYWHERE_AFTER,
            "the relay agent did not recover its lease table from the servers"
        );
    }
    say!(
        "started     a new relay agent, which recovered {before} leases from the servers in {:.2} \
         s",
        began.elapsed().as_secs_f64()
    );
    if let Some(routers) = routers {
        let prefixes = routers.prefixes();
        while !concentrator.has_routes_to(&prefixes)? {
            ensure!(
                began.elapsed() < ROUND_DEADLINE,
                "the routes to the delegated prefixes were not restored"
            );
        }
        let (routes, seconds) = (prefixes.len(), began.elapsed().as_secs_f64());
        say!(
            "            the routes to {routes} delegated prefixes were restored in {seconds:.2} s"
        );
    }
    ensure!(
        concentrator.passes(host)?,
        "traffic from {host} was blocked after the relay agent restarted"
    );
    say!("allowed     traffic from {host} again, now that its lease has been recovered");
    let answers = concentrator.ask(&["ask", &host.to_string()])?;
    say!("leasequery  for {host}\n{}", indented(&answers).trim_end());
    Ok(())
}

/// Returns the output of a command, indented.
fn indented(text: &str) -> String {
    text.lines().map(|line| format!("            {line}\n")).collect()
}

/// Prints the address of the console, and example commands.
fn show_where(members: &mut Members, concentrator: Option<&DemoConcentrator>) {
    let alive: Vec<&Process> = members
        .processes
        .iter_mut()
        .filter_map(|process| process.is_alive().then_some(&*process))
        .collect();
    if let Some(process) = alive.first() {
        let data = process.data();
        say!("try         leasehold cluster status --data {}", data.display());
        say!("            leasehold lease list --data {}", data.display());
        if process.dhcp6.is_some() {
            say!("            leasehold lease list --family ipv6 --data {}", data.display());
        }
    }
    if let Some(concentrator) = concentrator {
        let state_dir = concentrator.state_dir();
        say!("            leasehold-relay status --state-dir {}", state_dir.display());
    }
    for process in alive {
        say!("console     http://{}/ of {}", process.admin, process.name);
        say!("            leasehold console --data {}", process.data().display());
    }
}

fn show_time_limit(plan: &Plan) {
    match plan.exit_after {
        Some(after) => {
            say!(
                "up          the demo is running and will stop automatically (time limit: \
                 {after:?})"
            )
        }
        None => say!("up          the demo is running; press Ctrl-C to stop it"),
    }
}

/// Returns a flag that becomes true when the process gets a signal to end.
fn watch_signals() -> Result<Arc<AtomicBool>> {
    use tokio::signal::unix::{SignalKind, signal};
    let stop = Arc::new(AtomicBool::new(false));
    let told = stop.clone();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("cannot start threads")?;
    let mut signals = {
        let _guard = runtime.enter();
        let of = |kind| signal(kind).context("cannot install signal handlers");
        (of(SignalKind::interrupt())?, of(SignalKind::terminate())?)
    };
    std::thread::spawn(move || {
        runtime.block_on(async {
            tokio::select! {
                _ = signals.0.recv() => {}
                _ = signals.1.recv() => {}
            }
        });
        told.store(true, Ordering::Relaxed);
    });
    Ok(stop)
}

/// Joins the members to a cluster, like an operator.
fn form_cluster(members: &mut Members, stop: &AtomicBool) -> Result<()> {
    let mut apis = Vec::new();
    for process in &mut members.processes {
        apis.push(process.await_alive(stop)?);
        match process.role {
            Role::Server => {
                say!("started     {} as a DHCP server at {}", process.name, process.dhcp)
            }
            Role::Witness => say!("started     {} as a witness", process.name),
        }
    }
    let peer = members.processes[0].peer.to_string();
    let nothing = serde_json::json!({});
    let cluster: Cluster = apis[0].post(INIT_PATH, &nothing)?;
    for api in &apis[1..] {
        let JoinToken { token } = apis[0].post(JOIN_TOKEN_PATH, &nothing)?;
        let join = Join { peer: peer.clone(), token };
        let _: Joined = api.post(JOIN_PATH, &join)?;
    }
    say!(
        "cluster     {} was created with two servers and a witness",
        cluster.cluster.unwrap_or_default()
    );
    let has_ipv6 = members.processes[0].dhcp6.is_some();
    let also = if has_ipv6 { " and 2001:db8:77::/64" } else { "" };
    let outcome: ConfigOutcome = apis[0].put_toml(CONFIG_PATH, &network(has_ipv6))?;
    say!("network     10.77.0.0/16{also} configured (revision {})", outcome.revision);
    members.processes.iter_mut().try_for_each(|process| process.await_ready(stop))
}

fn serve_clients(
    clients: &mut DemoClients,
    title: &str,
    deadline: Instant,
    stop: &AtomicBool,
) -> Result<Round> {
    let terminal = std::io::stdout().is_terminal();
    let mut shown = Instant::now();
    let round = clients.round(deadline, stop, |served| {
        if terminal && shown.elapsed() > POLL {
            shown = Instant::now();
            print!("\r{title:<11} {served} served");
            // If the progress cannot be printed, the demo continues.
            let _ = std::io::stdout().flush();
        }
    })?;
    let per_second = round.served as f64 / round.took.as_secs_f64().max(1e-9);
    say!(
        "{}{title:<11} {} served in {:.2} s, {per_second:.0} per second",
        if terminal { "\r" } else { "" },
        round.served,
        round.took.as_secs_f64()
    );
    Ok(round)
}

fn serve_routers(mut routers: DemoRouters, stop: &AtomicBool) -> Result<DemoRouters> {
    let began = Instant::now();
    routers.round(&[MessageType::SOLICIT, MessageType::REQUEST], began + ROUND_DEADLINE, stop)?;
    let (count, seconds) = (routers.leases.len(), began.elapsed().as_secs_f64());
    say!("DHCPv6      {count} clients got an address and a prefix in {seconds:.2} s");
    if let Some([address, prefix]) = routers.leases.first().map(Vec::as_slice) {
        say!("            for example, one client got {} and {prefix}", address.address);
    }
    Ok(routers)
}

fn renew_routers(mut routers: DemoRouters, stop: &AtomicBool) -> Result<()> {
    let before = routers.leases.clone();
    routers.round(&[MessageType::RENEW], Instant::now() + ROUND_DEADLINE, stop)?;
    ensure!(routers.leases == before, "a client got a different IPv6 address or prefix");
    say!("            every client kept its IPv6 address and prefix");
    Ok(())
}

fn report(members: &Members, round: &Round) {
    for (server, count) in members.servers().zip(&round.by_server) {
        say!("            {count} clients were served by {}", server.name);
    }
}

fn ensure_served(round: &Round, clients: u32) -> Result<()> {
    if round.served != clients as usize {
        bail!("{} of {clients} clients were not served in time", clients as usize - round.served);
    }
    Ok(())
}

/// Queries every server about one lease.
fn show_leasequery(clients: &mut DemoClients, members: &Members) -> Result<()> {
    let leases = clients.leases();
    let address = *leases.last().context("no client has a lease")?;
    let expected = clients.remote_id_of(address);
    for server in members.servers() {
        let asked = Instant::now();
        // A lease of another member arrives here up to one heartbeat later.
        let answer = loop {
            let answer = clients
                .query(address, server.dhcp)?
                .with_context(|| format!("{} did not answer a leasequery", server.name))?;
            if answer.remote_id == expected || asked.elapsed() > KNOWN_EVERYWHERE_AFTER {
                break answer;
            }
            std::thread::sleep(POLL);
        };
        say!(
            "leasequery  for {address} answered by {}: {}, client {}, {} s left, last seen {} s \
             ago, remote ID {}",
            server.name,
            answer.message_type,
            answer.hardware,
            answer.remaining_seconds.map_or("?".to_owned(), |seconds| seconds.to_string()),
            answer.transaction_seconds_ago.map_or("?".to_owned(), |seconds| seconds.to_string()),
            answer.remote_id.as_deref().unwrap_or("?")
        );
        ensure!(
            answer.remote_id == expected,
            "{} reported the wrong client for {address}",
            server.name
        );
    }
    Ok(())
}

fn kill_leader(
    members: &mut Members,
    clients: &mut DemoClients,
    plan: &Plan,
    stop: &AtomicBool,
) -> Result<()> {
    let api = AdminClient::new(&AdminTarget::local(&members.processes[0].data()))?;
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    let leader = cluster.leader.context("there is no leader to kill")?;
    let process = members
        .processes
        .iter_mut()
        .find(|process| process.id == leader)
        .with_context(|| format!("member {leader} is not part of this demo"))?;
    process.kill()?;
    say!("killed      the leader, {}, with SIGKILL", process.name);
    let round = serve_clients(clients, "renewals", Instant::now() + ROUND_DEADLINE, stop)?;
    let gap = round.first_ack.unwrap_or(round.took);
    say!("            the first reply arrived after {:.2} s", gap.as_secs_f64());
    ensure_served(&round, plan.clients)?;
    ensure!(round.moved == 0, "{} got a different address", counted(round.moved, "client"));
    say!("            every client kept its address");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_network_of_the_demonstration_is_good() {
        let settings = ops_config::network("n.toml", NETWORK).expect("it is good");
        assert_eq!(settings.subnets[0].relays, [GIADDR, concentrator::GIADDR]);
        assert!(settings.pools().map(|pool| pool.size()).sum::<u64>() > 50_000);
    }
}
