//! The commands for the running concentrator, over a Unix socket.
//!
//! A command is one line, such as `list --refused`, and the answer is a text. Only the user of the
//! program can open the socket.

use crate::boot_time::BootTime;
use crate::program::clock::Clocks;
use crate::program::device::{Device, mac_text};
use crate::program::metrics::counters;
use crate::program::server_health::ServerHealth;
use crate::program::state_dir::{hex, octets_of};
use crate::program::tasks::pause_after_failed_accept;
use crate::program::v6;
use crate::settings::{ConcentratorSettings, GuardMode, InterfaceIndex};
use crate::tracking::Table;
use crate::tracking::recovery::Recovery;
use crate::tracking::refusals::PacketRefusals;
use crate::v4::concentrator::Concentrator;
use crate::v4::subscribers::SubscriberAddress;
use crate::vpns::VpnIndex;
use serde::Serialize;
use server_guard::Ipv6Prefix;
use server_requestor::{IgnoredReply, ServerAnswer};
use std::cell::RefCell;
use std::fmt::{Display, Write};
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};
use tokio::time::timeout;

/// The timeout for the line of a caller, and for reading the answer.
const CALLER_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest line in octets.
const LINE_LEN_MAX: u64 = 1024;

pub(crate) const TOO_MANY_QUERIES: &str = "too many queries are pending; try again in a minute\n";
pub(crate) const NO_ANSWER: &str =
    "no answer; check that the server permits leasequeries from this relay agent";

/// The address families of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Family {
    /// IPv4 addresses
    Ipv4,
    /// IPv6 addresses and delegated prefixes
    Ipv6,
    /// Both families
    All,
}

/// The IPv6 leases that an operator removes from the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cleared {
    /// Those that overlap this address or prefix.
    Prefix(Ipv6Prefix),
    /// Those of this DUID.
    Client(Vec<u8>),
    /// Those of the interface with this name.
    Interface(String),
}

impl Cleared {
    /// Parses a DUID.
    ///
    /// # Errors
    /// The text is not hexadecimal.
    pub fn client(text: &str) -> Result<Cleared, String> {
        let duid = octets_of(&text.replace(':', "")).filter(|duid| !duid.is_empty());
        duid.map(Cleared::Client).ok_or("for example, 00:03:00:01:02:00:00:00:00:01".to_owned())
    }
}

/// A command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Show the state of the concentrator.
    Status,
    /// List all subscribers, or the last refused packets.
    List {
        /// Refused packets instead of subscribers.
        refused: bool,
        /// One JSON object for each line.
        json: bool,
        /// `None`: IPv4, unless only IPv6 is relayed.
        family: Option<Family>,
    },
    /// Query all servers about an address.
    Ask(IpAddr),
    /// Remove IPv6 leases and their routes.
    Clear(Cleared),
}

impl Command {
    /// Returns the line that is sent.
    pub fn to_line(self) -> String {
        match self {
            Command::Status => "status\n".to_owned(),
            Command::List { refused, json, family } => {
                let family = family.map_or("", |family| match family {
                    Family::Ipv4 => " ipv4",
                    Family::Ipv6 => " ipv6",
                    Family::All => " all",
                });
                let refused = if refused { " refused" } else { "" };
                let json = if json { " json" } else { "" };
                format!("list{refused}{json}{family}\n")
            }
            Command::Ask(address) => format!("ask {address}\n"),
            Command::Clear(Cleared::Prefix(prefix)) => format!("clear prefix {prefix}\n"),
            Command::Clear(Cleared::Client(duid)) => format!("clear duid {}\n", hex(&duid)),
            Command::Clear(Cleared::Interface(name)) => format!("clear interface {name}\n"),
        }
    }

    fn parse(line: &str) -> Option<Command> {
        let words: Vec<&str> = line.split_whitespace().collect();
        match words[..] {
            ["status"] => Some(Command::Status),
            ["list", ref flags @ ..] => Some(Command::List {
                refused: flags.contains(&"refused"),
                json: flags.contains(&"json"),
                family: flags.iter().find_map(|flag| clap::ValueEnum::from_str(flag, false).ok()),
            }),
            ["ask", address] => address.parse().ok().map(Command::Ask),
            ["clear", "prefix", prefix] => {
                prefix.parse().ok().map(Cleared::Prefix).map(Command::Clear)
            }
            ["clear", "duid", duid] => Cleared::client(duid).ok().map(Command::Clear),
            ["clear", "interface", name] => {
                Some(Command::Clear(Cleared::Interface(name.to_owned())))
            }
            _ => None,
        }
    }
}

/// Answers commands until the program ends.
pub(crate) async fn serve(device: Rc<RefCell<Device>>, listener: UnixListener) {
    loop {
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                pause_after_failed_accept("control", error).await;
                continue;
            }
        };
        let device = Rc::clone(&device);
        tokio::task::spawn_local(async move {
            let _ = timeout(CALLER_TIMEOUT, answer(&device, stream)).await;
        });
    }
}

async fn answer(device: &Rc<RefCell<Device>>, mut stream: UnixStream) -> std::io::Result<()> {
    let mut line = String::new();
    (&mut stream).take(LINE_LEN_MAX).read_to_string(&mut line).await?;
    let answer = match Command::parse(&line) {
        Some(command) => obey(device, &command).await,
        None => format!("`{}` is not a command\n", line.trim()),
    };
    stream.write_all(answer.as_bytes()).await?;
    stream.shutdown().await
}

/// Returns the part of the answer about IPv4, followed by that about IPv6.
async fn obey(device: &Rc<RefCell<Device>>, command: &Command) -> String {
    let (has_ipv4, ipv6) = (device.borrow().settings.has_ipv4(), device.borrow().ipv6.clone());
    let family = match *command {
        Command::Status => Family::All,
        Command::List { family: Some(family), .. } => family,
        Command::List { .. } if has_ipv4 => Family::Ipv4,
        Command::Ask(IpAddr::V4(_)) => Family::Ipv4,
        Command::List { .. } | Command::Ask(_) | Command::Clear(_) => Family::Ipv6,
    };
    if family == Family::Ipv4 && !has_ipv4 || family == Family::Ipv6 && ipv6.is_none() {
        return "no server is configured for this address family in relay.servers\n".to_owned();
    }
    let text = match *command {
        _ if family == Family::Ipv6 || !has_ipv4 => String::new(),
        Command::List { refused: false, json, .. } => subscribers(&device.borrow(), json),
        Command::List { json, .. } => {
            let device = device.borrow();
            refusals(&device.settings, &device.concentrator.refusals, |it| it.ip.into(), json)
        }
        Command::Ask(IpAddr::V4(address)) => ask(device, address).await,
        _ => status(device).await,
    };
    match ipv6.filter(|_| family != Family::Ipv4) {
        Some(device) => text + &v6::control::answer(&device, command).await,
        None => text,
    }
}

/// Sends a command to the running program, and returns its answer.
///
/// # Errors
/// The program does not run, or belongs to another user.
pub async fn call(socket: &Path, command: Command) -> std::io::Result<String> {
    let mut stream = UnixStream::connect(socket).await?;
    stream.write_all(command.to_line().as_bytes()).await?;
    stream.shutdown().await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    Ok(answer)
}

async fn status(device: &Rc<RefCell<Device>>) -> String {
    let counters = counters(device).await;
    let device = device.borrow();
    let (concentrator, settings) = (&device.concentrator, &device.settings);
    let mut text = String::new();
    let mut line = |line: String| {
        // Writing to a `String` cannot fail.
        let _ = writeln!(text, "{line}");
    };
    let recovered = recovery_state(&concentrator.recovery);
    line(format!("subscribers  {}; {recovered}", concentrator.leases.len()));
    let modes = settings.interfaces.iter().map(|it| it.guard);
    let note = if device.ipv6.is_none() { " (IPv6 is not filtered)" } else { "" };
    let guard = guard_state("guard", modes, device.kernel_fault(), &concentrator.recovery, note);
    line(format!("guard        {guard}"));
    line(format!(
        "refused      {} packets from another client's address, {} from hosts without a lease, {} \
         from other networks, {} forged DHCP messages, {} frames from other VLANs or protocols",
        counters.spoofed,
        counters.unknown,
        counters.foreign,
        counters.forged_dhcp,
        counters.other_frames
    ));
    let dropped: u64 = concentrator.counters.dropped.values().sum();
    line(format!("relayed      {} messages, {dropped} dropped", concentrator.counters.relayed));
    for (index, interface) in settings.all_interfaces() {
        let link = concentrator.agent.link(index);
        let state = match (device.sockets.get(index), link.gateway) {
            (Some(_), Some(gateway)) if link.is_standby => {
                format!("standby: gateway address {gateway} is active on another machine")
            }
            (Some(_), Some(gateway)) => format!("up, giaddr {gateway}"),
            _ => "DOWN or without an IPv4 address: clients on this interface are not being served"
                .to_owned(),
        };
        let guard = guard_note(interface.guard);
        line(format!("interface    {}: {state}{guard}", interface.name));
    }
    for health in &device.servers {
        let state = server_state(health, device.giaddr);
        line(format!("server       {}: {state}", health.server));
    }
    text
}

pub(crate) fn recovery_state(recovery: &Recovery<impl Copy + Ord>) -> &'static str {
    match recovery.is_complete() {
        true => "lease table recovered from a server",
        false => "lease table not yet recovered from any server",
    }
}

pub(crate) fn guard_note(mode: GuardMode) -> &'static str {
    match mode {
        GuardMode::Filter => "",
        GuardMode::Learn => ", learn mode: unauthorized packets are counted but not dropped",
        GuardMode::Off => ", not guarded",
    }
}

pub(crate) fn server_state<A>(health: &ServerHealth<A>, requestor: impl Display) -> String {
    match (health.is_silent, health.answered_at.is_some()) {
        (true, _) => "NOT RESPONDING".to_owned(),
        _ if health.ignores_queries() => {
            format!(
                "answers DHCP requests, but NOT LEASEQUERIES: configure the server to permit \
                 queries from {requestor}"
            )
        }
        (false, true) => "answers".to_owned(),
        (false, false) => "has not answered yet".to_owned(),
    }
}

/// Says who passes, and why. `key` sets the `modes` in relay.toml.
pub(crate) fn guard_state(
    key: &str,
    modes: impl ExactSizeIterator<Item = GuardMode>,
    kernel_fault: Option<&str>,
    recovery: &Recovery<impl Copy + Ord>,
    note: &str,
) -> String {
    let (all, filtered) = (modes.len(), modes.filter(|mode| *mode == GuardMode::Filter).count());
    let cause: &str = match kernel_fault {
        _ if filtered == 0 => &format!("no interface is configured with {key} = \"filter\""),
        Some(reason) => reason,
        None if recovery.is_closing() => {
            "the lease table is still being recovered from the servers"
        }
        None if recovery.is_open() => "no server is responding",
        None if filtered < all => {
            return format!(
                "on {filtered} of {all} interfaces, only subscriber traffic is permitted{note}"
            );
        }
        None => return format!("only subscriber traffic is permitted{note}"),
    };
    format!("OPEN, all packets pass: {cause}")
}

#[derive(Serialize)]
struct SubscriberLine<'a> {
    address: Ipv4Addr,
    #[serde(skip_serializing_if = "Option::is_none")]
    vpn: Option<&'a str>,
    mac: String,
    interface: Option<&'a str>,
    state: &'static str,
    /// Seconds since 1970.
    ends: Option<u32>,
    client_id: Option<String>,
    remote_id: Option<String>,
}

fn name_of(settings: &ConcentratorSettings, interface: InterfaceIndex) -> &str {
    &settings.interface(interface).name
}

fn subscribers(device: &Device, json: bool) -> String {
    let clocks = Clocks::now();
    let mut text = String::new();
    if !json {
        let _ = writeln!(
            text,
            "{:<15}  {:<17}  {:<15}  {:<8}  lease ends",
            "address", "mac", "interface", "state"
        );
    }
    for (address, subscriber) in device.concentrator.leases.iter() {
        let state = subscriber.state.as_str();
        let interface = subscriber.interface.map(|found| name_of(&device.settings, found));
        let ends = (subscriber.ends != BootTime::NEVER).then(|| clocks.unix_of(subscriber.ends));
        let line = SubscriberLine {
            address: address.ip,
            vpn: device.concentrator.vpns.name(address.vpn),
            mac: mac_text(&subscriber.hardware),
            interface,
            state,
            ends: ends.map(|ends| ends.unix()),
            client_id: subscriber.client_id.as_deref().map(readable),
            remote_id: subscriber.remote_id.as_deref().map(readable),
        };
        let _ = match json {
            true => writeln!(text, "{}", serde_json::to_string(&line).unwrap_or_default()),
            false => {
                let ends = ends.map_or("never".to_owned(), |ends| ends.to_string());
                let (ip, interface) = (line.address.to_string(), interface.unwrap_or("-"));
                writeln!(text, "{ip:<15}  {:<17}  {interface:<15}  {state:<8}  {ends}", line.mac)
            }
        };
    }
    text
}

#[derive(Serialize)]
struct RefusalLine<'a> {
    address: IpAddr,
    mac: String,
    interface: &'a str,
    seconds_ago: u64,
    reason: &'static str,
}

pub(crate) fn refusals<K: Copy + Ord>(
    settings: &ConcentratorSettings,
    refusals: &PacketRefusals<K>,
    address_of: impl Fn(K) -> IpAddr,
    json: bool,
) -> String {
    let now = Clocks::now().boot;
    let mut text = String::new();
    for refusal in refusals.iter() {
        let line = RefusalLine {
            address: address_of(refusal.address),
            mac: mac_text(&refusal.sender.hardware),
            interface: name_of(settings, refusal.sender.interface),
            seconds_ago: now.since(refusal.at).as_secs(),
            reason: refusal.reason.as_str(),
        };
        let _ = match json {
            true => writeln!(text, "{}", serde_json::to_string(&line).unwrap_or_default()),
            false => {
                let RefusalLine { address, mac, interface, seconds_ago, reason } = line;
                writeln!(text, "{address} from {mac} on {interface}, {seconds_ago} s ago: {reason}")
            }
        };
    }
    text
}

/// Queries all servers, even if the table has the address.
async fn ask(device: &Rc<RefCell<Device>>, ip: Ipv4Addr) -> String {
    let vpn = vpn_with(&device.borrow().concentrator, &device.borrow().settings, ip);
    let address = SubscriberAddress { vpn, ip };
    let answers = device.borrow_mut().ask_for_command(address);
    let Ok(answers) = answers.await else {
        return TOO_MANY_QUERIES.to_owned();
    };
    let clocks = Clocks::now();
    let device = device.borrow();
    let mut text = String::new();
    for (position, (server, answer)) in device.settings.servers.iter().zip(answers).enumerate() {
        let answer = match answer {
            ServerAnswer::Known { record, .. } => {
                match device.lease_record(position, &record, vpn, clocks) {
                    Some(lease) if lease.is_leased => {
                        let client = lease
                            .hardware
                            .map_or("another client".to_owned(), |hardware| mac_text(&hardware));
                        format!("leased to {client} until {}", clocks.unix_of(lease.ends))
                    }
                    _ => "not leased".to_owned(),
                }
            }
            ServerAnswer::Unknown => "this server has no information about the address".to_owned(),
            ServerAnswer::Missing(None) => NO_ANSWER.to_owned(),
            ServerAnswer::Missing(Some(ignored)) => {
                let reason = match ignored {
                    IgnoredReply::NotOutstanding => "does not match a pending query",
                    IgnoredReply::OtherSubject => "is for a different address or client",
                    IgnoredReply::OtherVpn => "is for a different VPN",
                    IgnoredReply::Unproven => "failed authentication; check the shared secret",
                };
                format!("the reply was ignored because it {reason}")
            }
        };
        let _ = writeln!(text, "{server}: {answer}");
    }
    text
}

/// Returns the VPN of the interface with this address in its networks.
fn vpn_with(
    concentrator: &Concentrator,
    settings: &ConcentratorSettings,
    ip: Ipv4Addr,
) -> VpnIndex {
    let mut interfaces = settings.all_interfaces().map(|(interface, _)| interface);
    let has = |interface: &InterfaceIndex| {
        concentrator.agent.link(*interface).networks.iter().any(|network| network.contains(ip))
    };
    interfaces.find(has).map_or(VpnIndex::default(), |found| concentrator.vpns.of_interface(found))
}

/// Returns an identifier as text, or in hexadecimal after "0x".
fn readable(octets: &[u8]) -> String {
    match std::str::from_utf8(octets) {
        Ok(text) if !text.chars().any(char::is_control) => text.to_owned(),
        _ => format!("0x{}", hex(octets)),
    }
}
