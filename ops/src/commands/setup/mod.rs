//! `leasehold setup`: makes a new machine a DHCP server with one command.
//!
//! Each step first checks whether it is done already. So the command can be repeated after an
//! error, and continues from there.

mod changes;
mod data_access;
mod families;
mod first_config;
mod ipv6;
mod links;
mod other_servers;

use super::cluster::backup::{self, RestoreArguments};
use super::cluster::rejoin::is_out;
use super::family::Family;
use crate::client::{AdminClient, AdminTarget, CONFIG, DATA_DIR};
use crate::terminal::confirmation::confirm;
use crate::terminal::secret_input;
use anyhow::{Context, Result, bail};
use clap::Args;
use first_config::{AdminSettings, ClientLink, ClientSettings};
use links::{ClientLinks, client_settings};
use ops_api::cluster::{CLUSTER_PATH, Cluster, MemberMode};
use ops_api::rejoin::Rejoin;
use ops_config::{CaNames, MemberConfig};
use ops_daemon::config_source::ConfigSource;
use ops_daemon::data_directory::IDENTITY;
use replication_ledger::{AddressRange, MemberId};
use replication_member::{Mode, SilentReason};
use replication_raft::{Entropy, SystemClock};
use server_link::{Interface, interfaces};
use server_rules::{DropReason, advice};
use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::net::{IpAddr, Ipv4Addr, ToSocketAddrs, UdpSocket};
use std::num::NonZeroU32;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

const SERVICE: &str = "leasehold.service";
/// The time that a member has to answer, and then to serve clients.
const START_TIMEOUT: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// The number of log lines that are shown if the service does not start.
const LOG_LINES: &str = "5";

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// The interface that faces the clients, such as eth1. Can be omitted if only one interface has
    /// an IP address
    interface: Option<String>,
    /// Whether to serve DHCPv4, DHCPv6 or both. When you join or restore a cluster, the default is
    /// the address families that the cluster already uses. For a new cluster, the default is ipv4,
    /// or ipv6 if the interface has no IPv4 address
    #[arg(long, value_enum, conflicts_with = "witness")]
    family: Option<Family>,
    /// Join an existing cluster through the member at this address, instead of creating a new
    /// cluster. Reads the join token from standard input
    #[arg(long, value_name = "HOST[:PORT]")]
    join: Option<String>,
    /// This member's ID, which must not have been used in the cluster before. Default: chosen by
    /// the cluster
    #[arg(long, value_name = "ID")]
    id: Option<NonZeroU32>,
    /// Restore the cluster from this backup file. Use this only if all members have been lost
    #[arg(long, value_name = "FILE", conflicts_with = "join")]
    restore: Option<PathBuf>,
    /// File containing the backup password. Default: prompt for the password if the backup is
    /// encrypted
    #[arg(long, value_name = "FILE", requires = "restore")]
    password_file: Option<PathBuf>,
    /// Allow clients to renew the leases recorded in the backup. This is safe only if no client has
    /// released its lease since the backup was taken
    #[arg(long, requires = "restore")]
    renew_known_leases: bool,
    /// Serve all clients immediately after the restore, at the risk of assigning duplicate
    /// addresses (equivalent to running `cluster resume`)
    #[arg(long, requires = "restore")]
    resume: bool,
    /// Set up a witness: a member that votes and stores data but does not serve clients. A witness
    /// lets a two-server cluster keep its quorum if one server fails
    #[arg(long, requires = "join", conflicts_with = "interface")]
    witness: bool,
    #[command(flatten)]
    admin: AdminSettings,
    /// Path of the member.toml file to create. An existing file is left unchanged
    #[arg(long, value_name = "FILE", default_value = CONFIG)]
    config: PathBuf,
    /// Data directory for the new member
    #[arg(long, value_name = "DIR", default_value = DATA_DIR)]
    data: PathBuf,
    /// Create a new cluster even if members of an existing cluster are trying to connect to this
    /// machine
    #[arg(long, conflicts_with_all = ["join", "restore"])]
    force: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let interfaces = interfaces().context("cannot list this machine's network interfaces")?;
    let join = arguments.join.as_deref().map(first_config::peer_address);
    let path = &arguments.config;
    let had_config = path.exists();
    if had_config {
        println!("{}: already exists, and was left unchanged", path.display());
    } else {
        if is_for_service(arguments) {
            data_access::drop_in(&arguments.data)?;
        }
        write_config(arguments, &interfaces, join.as_deref())?;
    }
    let text = ops_config::input::read_text(path).with_context(|| unreadable(path))?;
    let config = ConfigSource::new(None).parse(&path.display().to_string(), &text)?;
    check_family(arguments.family, &config).with_context(|| path.display().to_string())?;
    check_admin(&arguments.admin, &config).with_context(|| path.display().to_string())?;
    if is_for_service(arguments) && AdminClient::new(&AdminTarget::local(&config.data_dir)).is_err()
    {
        data_access::prepare(&config.data_dir)?;
    }
    if let Some(file) = &arguments.restore
        && !config.data_dir.join(IDENTITY).exists()
    {
        backup::make_member(&RestoreArguments {
            paths: vec![file.clone()],
            password_file: arguments.password_file.clone(),
            config: Some(path.clone()),
            id: arguments.id,
            check: false,
            longest_lease: 0,
            renew_known_leases: arguments.renew_known_leases,
            resume: arguments.resume,
            yes: arguments.yes,
        })?;
    }
    let api = start(arguments, &config)?;
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    match (cluster.cluster, join) {
        (Some(name), _) => println!("{} is already in cluster {name}", config.name),
        (None, Some(peer)) => {
            let request =
                Rejoin { peer, token: secret_input::from_stdin("join token")?, id: arguments.id };
            changes::join(&AdminTarget::local(&config.data_dir), &request)?;
        }
        (None, None) => changes::create(&AdminTarget::local(&config.data_dir), arguments.force)?,
    }
    let (api, cluster) = wait_until_ready(&config)?;
    let chooses_families = !had_config && arguments.family.is_none() && !arguments.witness;
    let (api, cluster, config) =
        match chooses_families && families::adopt(arguments, &api, &config, &interfaces)? {
            true => {
                let config = ConfigSource::new(Some(path)).read()?;
                let (api, cluster) = wait_until_ready(&config)?;
                (api, cluster, config)
            }
            false => (api, cluster, config),
        };
    let config = config.with_id(MemberId(cluster.member));
    if cluster.config_revision == 0 {
        apply_network(&api, &config, &interfaces)?;
    }
    println!("{}", result(&config, &cluster));
    super::status::warn_of_missing_families(&api);
    Ok(())
}

/// Refuses flags that an existing member.toml contradicts, so that none is silently ignored.
fn check_admin(wanted: &AdminSettings, config: &MemberConfig) -> Result<()> {
    let (listen, names) = (config.admin.listen, &wanted.ca_name);
    let restart = "in the [admin] section of member.toml, run `systemctl restart leasehold`, and \
                   then run this command again";
    if wanted.open_console && listen.ip().is_loopback() {
        let any = if config.peer.ip().is_ipv4() { "0.0.0.0" } else { "[::]" };
        bail!("--open-console: set listen = \"{any}:{}\" {restart}", listen.port());
    }
    if !names.is_empty() && CaNames::of(names.clone()) != config.admin.ca_names {
        bail!(
            "--ca-name: the specified names differ from those in member.toml. If the cluster has \
             not been created yet, set ca_names = {names:?} {restart}"
        );
    }
    Ok(())
}

fn check_family(wanted: Option<Family>, config: &MemberConfig) -> Result<()> {
    let missing = match wanted {
        Some(Family::Ipv4 | Family::All) if config.dhcp.is_none() => {
            "a [dhcp] section that sets `listen` and `server_id`"
        }
        Some(Family::Ipv6 | Family::All) if config.dhcp6.is_none() => {
            "a [dhcp6] section that sets `interfaces`"
        }
        _ => return Ok(()),
    };
    bail!(
        "--family: this address family is not enabled in member.toml; add {missing}, run \
         `systemctl restart leasehold`, and then add a subnet with `leasehold subnet add`"
    )
}

/// True if systemd runs this member.
fn is_for_service(arguments: &Arguments) -> bool {
    arguments.config == Path::new(CONFIG) && sd_notify::booted().unwrap_or(false)
}

fn unreadable(path: &Path) -> String {
    format!("cannot read {}", path.display())
}

/// Asks for confirmation, and writes member.toml.
fn write_config(
    arguments: &Arguments,
    interfaces: &BTreeMap<String, Interface>,
    join: Option<&str>,
) -> Result<()> {
    let links = match arguments.witness {
        true => ClientLinks::default(),
        false => ClientLinks::choose(interfaces, arguments.interface.as_deref(), arguments.family)?,
    };
    let peer = match join {
        Some(member) => own_address_towards(member)?,
        None => links.address().context("--witness requires --join")?,
    };
    let name = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let name = name.trim().split('.').next().unwrap_or_default();
    let is_founder = join.is_none() && arguments.restore.is_none();
    let id = arguments.id.map(NonZeroU32::get).or(is_founder.then_some(1));
    if is_founder {
        confirm_clients(arguments.yes, interfaces, &links)?;
    }
    let text = first_config::member_toml(id, name, &arguments.data, peer, &links, &arguments.admin);
    let path = &arguments.config;
    write_readable(path, &text).with_context(|| format!("cannot write {}", path.display()))?;
    println!("{}: written", path.display());
    Ok(())
}

fn no_room(link: &ClientLink) -> String {
    format!(
        "cannot create a pool on {}: subnet {} has no addresses available for clients",
        link.interface, link.prefix
    )
}

/// Writes a file without secrets. The service has another user, which must read it.
fn write_readable(path: &Path, text: &str) -> std::io::Result<()> {
    path.parent().map_or(Ok(()), create_readable)?;
    fs::write(path, text)?;
    fs::set_permissions(path, Permissions::from_mode(0o644))
}

/// Creates the missing folders of a path so that all users can read them, whatever the umask is.
fn create_readable(folder: &Path) -> std::io::Result<()> {
    if folder.as_os_str().is_empty() || folder.exists() {
        return Ok(());
    }
    folder.parent().map_or(Ok(()), create_readable)?;
    fs::create_dir(folder)?;
    fs::set_permissions(folder, Permissions::from_mode(0o755))
}

/// Returns the address from which this machine reaches a member.
fn own_address_towards(member: &str) -> Result<IpAddr> {
    let unreachable = || format!("--join: no route to {member}");
    let address = member.to_socket_addrs().with_context(unreachable)?.next();
    let address = address.with_context(unreachable)?;
    let any: IpAddr = match address.is_ipv4() {
        true => Ipv4Addr::UNSPECIFIED.into(),
        false => std::net::Ipv6Addr::UNSPECIFIED.into(),
    };
    // This sends nothing. The kernel only chooses the route.
    let socket = UdpSocket::bind((any, 0)).with_context(unreachable)?;
    socket.connect(address).with_context(unreachable)?;
    Ok(socket.local_addr().with_context(unreachable)?.ip())
}

fn confirm_clients(
    yes: bool,
    interfaces: &BTreeMap<String, Interface>,
    links: &ClientLinks,
) -> Result<()> {
    let Some(name) = links.interface() else { return Ok(()) };
    let (interface, mut plans, mut others) = (&interfaces[name], Vec::new(), Vec::new());
    println!("Looking for other DHCP servers on {name} ...");
    // Any bits of a random number are random, too.
    let xid =
        SystemClock.draw().context("cannot read from the system's random number generator")? as u32;
    let cannot_send = || {
        format!(
            "cannot send packets on {name}; run this command as root, and check that the \
             interface is up"
        )
    };
    if let Some(link) = &links.ipv4 {
        let settings = client_settings(link);
        let (_, pools) =
            first_config::network_toml(link, &settings).with_context(|| no_room(link))?;
        plans.push(plan(link, &settings, &pools));
        let found = other_servers::find(interface, xid).with_context(cannot_send)?;
        others.extend(found.iter().map(ToString::to_string));
    }
    if let Some(link) = &links.ipv6 {
        plans.push(link.plan(&links::resolver().0));
        match other_servers::find6(interface, xid) {
            Err(error) if error.kind() == std::io::ErrorKind::AddrInUse => plans.push(
                "Skipped the check for other DHCPv6 servers, because a DHCPv6 client on this \
                 machine is using port 546."
                    .to_owned(),
            ),
            found => {
                others.extend(found.with_context(cannot_send)?.iter().map(ToString::to_string))
            }
        }
    }
    let mut text = plans.join("\n");
    if !others.is_empty() {
        let others = others.join(" and ");
        if yes {
            bail!(
                "another DHCP server is answering on {name} ({others}); stop it first. If \
                 it is a Leasehold server, join its cluster with --join instead"
            );
        }
        text.push_str(&format!(
            "\nWARNING: {others} IS ALREADY ANSWERING DHCP CLIENTS ON {name}. Stop that server \
             first, or clients will get addresses from\n\
             both servers. `leasehold import` can migrate the other server's configuration and \
             leases."
        ));
    }
    if yes {
        println!("{text}");
    }
    confirm(yes, &text)
}

/// Returns the settings for clients of the link, as a text for the operator.
fn plan(link: &ClientLink, settings: &ClientSettings, pools: &[AddressRange]) -> String {
    let name_servers: Vec<String> = settings.name_servers.iter().map(Ipv4Addr::to_string).collect();
    let name_servers = match name_servers.is_empty() {
        true => "none, so clients will not be able to resolve names".to_owned(),
        false => name_servers.join(", "),
    };
    let router = match settings.router {
        Some(router) => router.to_string(),
        None => "none, so clients will be able to reach only the local subnet".to_owned(),
    };
    let pools: Vec<String> = pools.iter().map(AddressRange::to_string).collect();
    format!(
        "Clients on {} will get these settings:\n  address pool {}\n  router       {router}\n  \
         name servers {name_servers}\n\
         Check that no address in the pool is already in use. You can change these settings later \
         with `leasehold config`.",
        link.interface,
        pools.join(", "),
    )
}

/// Starts the service if the member does not run, and waits until it answers.
fn start(arguments: &Arguments, config: &MemberConfig) -> Result<AdminClient> {
    let target = AdminTarget::local(&config.data_dir);
    if let Ok(api) = AdminClient::new(&target) {
        return Ok(api);
    }
    let path = arguments.config.display();
    if !is_for_service(arguments) {
        bail!(
            "the member is not running, and systemd is not available to start it. Run `leasehold \
             serve --config {path}`, then repeat this command to continue"
        );
    }
    let started = Command::new("systemctl").args(["enable", "--now", SERVICE]).status();
    if !started.context("cannot run systemctl")?.success() {
        let log = Command::new("journalctl")
            .args(["--unit", SERVICE, "--lines", LOG_LINES, "--output", "cat", "--no-pager"])
            .output();
        let log = log.map(|log| String::from_utf8_lossy(&log.stdout).into_owned());
        bail!(
            "the service failed to start. Fix the problem shown in the log below, and run this \
             command again:\n\
             {}",
            log.unwrap_or_default().trim_end()
        );
    }
    let until = Instant::now() + START_TIMEOUT;
    loop {
        match AdminClient::new(&target) {
            Err(error) if Instant::now() >= until => return Err(error),
            Err(_) => std::thread::sleep(LOOK_EVERY),
            api => return api,
        }
    }
}

/// Waits until the member serves clients. In a new cluster its admin port may have another
/// certificate.
fn wait_until_ready(config: &MemberConfig) -> Result<(AdminClient, Cluster)> {
    let target = AdminTarget::local(&config.data_dir);
    let until = Instant::now() + START_TIMEOUT;
    loop {
        let answer = AdminClient::new(&target).and_then(|api| {
            let cluster: Cluster = api.get(CLUSTER_PATH)?;
            Ok((api, cluster))
        });
        let is_over = Instant::now() >= until;
        match answer {
            Ok((api, cluster)) if cluster.mode != MemberMode::Silent => return Ok((api, cluster)),
            Ok((_, cluster)) if is_over || is_out(&cluster) => {
                bail!(not_serving(config, &cluster))
            }
            Err(error) if is_over => return Err(error),
            _ => std::thread::sleep(LOOK_EVERY),
        }
    }
}

/// Returns the text for the operator about a member that serves no clients.
fn not_serving(config: &MemberConfig, cluster: &Cluster) -> String {
    let name = &config.name;
    let shown = cluster.reason.as_deref().unwrap_or_default();
    if shown != SilentReason::Replaced.as_str() {
        let advice = Mode::ALL.into_iter().find_map(|mode| match mode {
            Mode::Silent(reason) if reason.as_str() == shown => {
                Some(advice(DropReason::Silent(reason).as_str()))
            }
            _ => None,
        });
        return format!("{name} is not serving clients: {shown}. {}", advice.unwrap_or_default());
    }
    format!(
        "cluster {} is running without {name}, which was removed or declared lost. To rejoin, get \
         a token by running `leasehold cluster token` on an active server. Then run this command \
         on this machine:\n\
         \x20 leasehold cluster rejoin --peer SERVER:6747",
        cluster.cluster.as_deref().unwrap_or_default(),
    )
}

/// Puts the first configuration in force, for the link in member.toml.
fn apply_network(
    api: &AdminClient,
    config: &MemberConfig,
    interfaces: &BTreeMap<String, Interface>,
) -> Result<()> {
    let ClientLinks { ipv4, ipv6 } = ClientLinks::of_member(config, interfaces);
    let mut parts = Vec::new();
    if let Some(link) = ipv4 {
        let first = first_config::network_toml(&link, &client_settings(&link));
        parts.push(first.with_context(|| no_room(&link))?.0);
    }
    if let Some(link) = ipv6 {
        let (name_servers, domain) = links::resolver();
        parts.push(link.network_toml(&name_servers, domain.as_deref()));
    }
    if parts.is_empty() {
        println!(
            "next: run `leasehold config apply network.toml`; no addresses will be assigned until \
             a configuration is applied"
        );
        return Ok(());
    }
    changes::configure(api, &parts.join("\n"))
}

fn result(config: &MemberConfig, cluster: &Cluster) -> String {
    let name = &config.name;
    let (protocols, interfaces, hint) = match (&config.dhcp, &config.dhcp6) {
        (None, None) => return format!("{name} is running as a witness"),
        (Some(dhcp), None) => ("DHCP", &dhcp.interfaces, ""),
        (None, Some(dhcp6)) => {
            ("DHCPv6", &dhcp6.interfaces, "; add --family ipv6 to see IPv6 leases")
        }
        (Some(dhcp), Some(_)) => {
            ("DHCP and DHCPv6", &dhcp.interfaces, "; add --family all to include IPv6 leases")
        }
    };
    let mut text = format!(
        "{name} is serving {protocols} clients on {}\n\
         next:  leasehold lease list      list the leases{hint}\n\
         \x20      leasehold config show     show the configuration; change it with `leasehold \
         config apply`",
        interfaces.join(", ")
    );
    if !config.admin.listen.ip().is_loopback() {
        text.push_str(&format!(
            "\n       leasehold console         sign in at {}; your browser will show a warning \
             until you trust\n\
             \x20                                the CA certificate printed by `leasehold cluster \
             certificates --authority`",
            config.console_url()
        ));
    }
    let next = match cluster.members.len() {
        1 => "a second server for failover",
        2 => "a witness, so that the cluster keeps its quorum if a server fails",
        _ => return text,
    };
    text.push_str(&format!("\n       leasehold cluster token   get a token to add {next}"));
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_that_serves_no_clients_has_a_reason_and_advice() {
        let text = first_config::member_toml(
            Some(1),
            "dhcp-a",
            Path::new("/d"),
            [10, 0, 0, 1].into(),
            &ClientLinks::default(),
            &AdminSettings::default(),
        );
        let config = ops_config::member("m.toml", &text).expect("the text is valid");
        let check = |reason: SilentReason, is_final: bool, parts: &[&str]| {
            let cluster = Cluster {
                cluster: Some("office".to_owned()),
                reason: Some(reason.as_str().to_owned()),
                ..Cluster::default()
            };
            assert_eq!(is_out(&cluster), is_final, "{reason:?}");
            let text = not_serving(&config, &cluster);
            assert!(parts.iter().all(|part| text.contains(part)), "{text}");
        };
        let advice = "dhcp-a is not serving clients: no quorum. The server has been without a quorum for so long that it is no longer allowed to grant leases. Start or reconnect another member. If";
        check(SilentReason::NoQuorum, false, &[advice]);
        let steps = ["cluster office is running without dhcp-a", "leasehold cluster rejoin"];
        check(SilentReason::Replaced, true, &steps);
    }

    #[test]
    fn a_way_to_this_machine_begins_at_its_own_address() {
        let own = own_address_towards("127.0.0.1:6747").expect("there is loopback");
        assert_eq!(own, IpAddr::from([127, 0, 0, 1]));
        let error = own_address_towards("nowhere.invalid:1").expect_err("there is none");
        assert_eq!(error.to_string(), "--join: no route to nowhere.invalid:1");
    }
}
