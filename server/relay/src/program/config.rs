//! Reads relay.toml.

use crate::program::v6::config as ipv6;
use crate::settings::{
    AccessInterface, AttachedNetwork, ConcentratorSettings, GuardMode, GuardSettings,
    InterfaceIndex, LogSettings, SecretFile, ServerQuerySettings, StaticHost, TlsFiles,
};
use crate::template::{Template, vlan_of};
use ops_config_file::{ConfigValue, InvalidFile, Problems, Section, parse, value};
use rustls::pki_types::ServerName;
use server_guard::Ipv6Prefix;
use server_requestor::Dialect;
use server_wire::BOOTP_PORT_SERVER;
use server_wire::v6::PORT_SERVER;
use std::collections::{HashMap, HashSet};
use std::net::{Ipv4Addr, SocketAddrV4, SocketAddrV6};
use std::path::PathBuf;

/// The default folder for the state.
pub const STATE_DIR: &str = "/var/lib/leasehold-relay";
/// The longest name of an interface in octets (IFNAMSIZ without the final NUL).
const INTERFACE_NAME_LEN_MAX: usize = 15;
/// The most interfaces with clients.
const INTERFACES_MAX: usize = 16_384;
/// The most servers. Each gets every message.
const SERVERS_MAX: usize = 16;
/// RFC 1542 section 4.1.1: the default, and the highest number that is permitted.
const HOPS_USUAL: u8 = 4;
const HOPS_MAX: u8 = 16;

/// Parses relay.toml. `file` is its name in messages.
///
/// # Errors
/// The file has problems. The error lists all of them.
pub fn settings(file: &str, text: &str) -> Result<ConcentratorSettings, InvalidFile> {
    let problems = Problems::new(text);
    let table = parse(text, &problems);
    let settings = table.as_ref().and_then(|table| read(Section::root(table, &problems)));
    drop(table);
    problems.conclude(file, settings).map(|(settings, _)| settings)
}

/// The keys of the section `relay`.
struct Relay {
    servers: Vec<SocketAddrV4>,
    servers6: Vec<SocketAddrV6>,
    state_dir: PathBuf,
    address: Option<Ipv4Addr>,
    source_port: Option<u16>,
    overrides_server_id: bool,
    hops_max: u8,
    circuit_id: Template,
    remote_id: Option<Template>,
}

impl Relay {
    fn lacks_ipv4(&self) -> bool {
        self.servers.is_empty() && !self.servers6.is_empty()
    }

    fn lacks_ipv6(&self) -> bool {
        self.servers6.is_empty() && !self.servers.is_empty()
    }
}

/// A value of a key that takes both address families.
enum Either<V4, V6> {
    V4(V4),
    V6(V6),
}

type Parser<T> = fn(&str) -> Result<T, String>;

/// Returns a parser that chooses by the colons: an IPv4 address has at most one, before its port.
fn either<V4, V6>(
    ipv4: Parser<V4>,
    ipv6: Parser<V6>,
) -> impl Fn(&str) -> Result<Either<V4, V6>, String> {
    move |text| match text.matches(':').count() {
        0 | 1 => ipv4(text).map(Either::V4),
        _ => ipv6(text).map(Either::V6),
    }
}

fn by_family<V4, V6>(values: Vec<Either<V4, V6>>) -> (Vec<V4>, Vec<V6>) {
    let (mut ipv4, mut ipv6) = (Vec::new(), Vec::new());
    for value in values {
        match value {
            Either::V4(value) => ipv4.push(value),
            Either::V6(value) => ipv6.push(value),
        }
    }
    (ipv4, ipv6)
}

fn read(mut root: Section<'_>) -> Option<ConcentratorSettings> {
    let relay = match root.section("relay") {
        Some(section) => read_relay(section),
        None => {
            root.fail(
                "relay",
                "missing section; add a [relay] section with a line such as servers = \
                 [\"192.0.2.1\"]",
            );
            None
        }
    };
    let interfaces = root.take("interface");
    if interfaces.is_none() {
        root.fail(
            "interface",
            "missing section; add an [[interface]] section for each client-facing interface, with \
             a line such as name = \"eth1\"",
        );
    }
    let interfaces = interfaces.map(|list| read_interfaces(&list, relay.as_ref()));
    let interfaces = interfaces.unwrap_or_default();
    let positions = interfaces.iter().map(|it| it.name.as_str()).zip(0..).collect();
    let static_hosts = root.take("static").map(|list| {
        list.items().iter().filter_map(|item| read_static(item.section()?, &positions)).collect()
    });
    let (static_hosts, static_hosts6) = by_family(static_hosts.unwrap_or_default());
    let guard = root
        .section("guard")
        .map(read_guard)
        .unwrap_or(GuardSettings { opens_without_server: true, host_routes: false });
    let leasequery = root.section("leasequery").map(read_leasequery).unwrap_or(usual_leasequery());
    let metrics = root.section("metrics").and_then(|mut section| {
        let listen = section.need("listen", "add a line such as listen = \"127.0.0.1:9467\"");
        let listen = listen.and_then(|item| item.parse(value::socket));
        section.finish();
        listen
    });
    let log = root.section("log").map(read_log).unwrap_or(usual_log());
    root.finish();
    let relay = relay?;
    Some(ConcentratorSettings {
        servers: relay.servers,
        servers6: relay.servers6,
        state_dir: relay.state_dir,
        address: relay.address,
        source_port: relay.source_port,
        overrides_server_id: relay.overrides_server_id,
        hops_max: relay.hops_max,
        interfaces,
        static_hosts,
        static_hosts6,
        guard,
        leasequery,
        metrics,
        log,
    })
}

fn read_relay(mut section: Section<'_>) -> Option<Relay> {
    let servers =
        section.need("servers", "add a line such as servers = [\"192.0.2.1\"]").map(|item| {
            let servers = item.parse_each(either(server, ipv6::server));
            if item.items().is_empty() {
                item.fail("must list at least one DHCP server");
            } else if item.items().len() > SERVERS_MAX {
                item.fail(format!("must not list more than {SERVERS_MAX} servers"));
            }
            servers
        });
    let state_dir = section.take("state_dir").and_then(|item| absolute_path(&item, STATE_DIR));
    let address = section.take("address").and_then(|item| item.parse(unicast));
    let source_port = section.take("source_port").and_then(|item| item.integer(1..=65_535));
    let overrides = section.take("server_id_override").and_then(|item| item.boolean());
    let hops_max = section.take("hops_max").and_then(|item| item.integer(1..=HOPS_MAX.into()));
    let circuit_id = section.take("circuit_id").map(|item| item.parse(Template::parse));
    let circuit_id = circuit_id.unwrap_or_else(|| Template::parse("{interface}").ok());
    let remote_id = section.take("remote_id").and_then(|item| item.parse(Template::parse));
    section.finish();
    let (servers, servers6) = by_family(servers?);
    Some(Relay {
        servers,
        servers6,
        state_dir: state_dir.unwrap_or_else(|| PathBuf::from(STATE_DIR)),
        address,
        // The bounds are those of 16 bits.
        source_port: source_port.map(|port| port as u16),
        overrides_server_id: overrides.unwrap_or_default(),
        hops_max: hops_max.map_or(HOPS_USUAL, |hops| hops as u8),
        circuit_id: circuit_id?,
        remote_id,
    })
}

/// Parses the address of a server. The default port is 67.
fn server(text: &str) -> Result<SocketAddrV4, String> {
    let wrong = || {
        format!(
            "`{text}` is not an IPv4 address; use a value such as \"192.0.2.1\" or \
             \"192.0.2.1:1067\""
        )
    };
    let server = match text.parse::<Ipv4Addr>() {
        Ok(address) => SocketAddrV4::new(address, BOOTP_PORT_SERVER),
        Err(_) => text.parse().map_err(|_| wrong())?,
    };
    unicast(&server.ip().to_string()).map(|_| server)
}

fn unicast(text: &str) -> Result<Ipv4Addr, String> {
    let address = value::address(text)?;
    match address.is_unspecified() || address.is_multicast() || address.is_broadcast() {
        true => Err(format!("{address} is not a unicast address")),
        false => Ok(address),
    }
}

fn read_interfaces(list: &ConfigValue<'_>, relay: Option<&Relay>) -> Vec<AccessInterface> {
    let (mut interfaces, mut names) = (Vec::new(), HashSet::new());
    for item in list.items() {
        let Some(section) = item.section() else { continue };
        let Some(interface) = read_interface(section, relay) else { continue };
        if !names.insert(interface.name.clone()) {
            item.fail(format!("{} is listed twice", interface.name));
        }
        if interface.circuit_id.has_vlan() && vlan_of(&interface.name).is_none() {
            item.fail(format!(
                "the interface name {} contains no VLAN ID to substitute for {{vlan}}; set \
                 circuit_id = \"{{interface}}\" for this interface",
                interface.name
            ));
        }
        interfaces.push(interface);
    }
    if interfaces.len() > INTERFACES_MAX {
        list.fail(format!("must not list more than {INTERFACES_MAX} interfaces"));
    }
    check_circuits(list, &interfaces, relay);
    interfaces
}

/// Checks that replies can find their interface by circuit-id if several interfaces have one
/// giaddr.
fn check_circuits(list: &ConfigValue<'_>, interfaces: &[AccessInterface], relay: Option<&Relay>) {
    let has_address = relay.is_some_and(|relay| relay.address.is_some());
    let mut circuits = std::collections::BTreeMap::new();
    for interface in interfaces {
        let circuit_id = interface.circuit_id.value(&interface.name, &[0; 6]);
        if let Some(other) = circuits.insert(circuit_id, &interface.name) {
            list.fail(format!(
                "{other} and {} have the same circuit ID; add {{interface}} or {{vlan}} to \
                 circuit_id",
                interface.name
            ));
            return;
        }
        let has_port = relay.is_some_and(|relay| relay.source_port.is_some());
        let needs = [
            (has_address, "relay.address is set"),
            (has_port, "relay.source_port is set"),
            (interface.vpn.is_some(), "the interface belongs to a VPN"),
        ];
        if let Some((_, reason)) = needs.iter().find(|(is_set, _)| *is_set)
            && interface.trusts_option_82
        {
            list.fail(format!(
                "{} cannot trust option 82 in incoming messages: {reason}, so the relay agent must \
                 add its own option 82",
                interface.name
            ));
        }
    }
}

fn read_interface(mut section: Section<'_>, relay: Option<&Relay>) -> Option<AccessInterface> {
    let name = section.need("name", "add a line such as name = \"eth1\"");
    let name = name.and_then(|item| item.parse(interface_name));
    let gateway = section.take("gateway").and_then(|item| item.parse(unicast));
    let networks =
        section.take("networks").map(|item| item.parse_each(either(network, str::parse)));
    let (networks, networks6) = by_family(networks.unwrap_or_default());
    let mut template = |key| section.take(key).and_then(|item| item.parse(Template::parse));
    let (circuit_id, remote_id) = (template("circuit_id"), template("remote_id"));
    let lacks_ipv4 = relay.is_some_and(Relay::lacks_ipv4);
    let guard = section.take("guard").and_then(|item| {
        let mode = item.parse(guard_mode)?;
        if lacks_ipv4 && mode != GuardMode::Off {
            item.fail(
                "requires an IPv4 address in relay.servers; to filter IPv6 traffic, set guard6 \
                 instead",
            );
        }
        Some(mode)
    });
    let ipv6 =
        ipv6::read_interface(&mut section, networks6, guard, relay.is_some_and(Relay::lacks_ipv6));
    let trusts_option_82 = section.take("trust_option_82").and_then(|item| item.boolean());
    let vpn = section.take("vpn").and_then(|item| {
        let name = item.text()?;
        if name.is_empty() || name.len() > 254 || !name.is_ascii() {
            item.fail("must be an ASCII string of 1 to 254 characters (RFC 6607)");
        }
        Some(name.to_owned())
    });
    section.finish();
    let usual = || relay.map(|relay| relay.circuit_id.clone());
    Some(AccessInterface {
        name: name?,
        gateway,
        networks,
        circuit_id: circuit_id.or_else(usual)?,
        remote_id: remote_id.or_else(|| relay.and_then(|relay| relay.remote_id.clone())),
        guard: if lacks_ipv4 { GuardMode::Off } else { guard.unwrap_or_default() },
        trusts_option_82: trusts_option_82.unwrap_or_default(),
        vpn,
        ipv6,
    })
}

pub(crate) fn guard_mode(text: &str) -> Result<GuardMode, String> {
    match text {
        "filter" => Ok(GuardMode::Filter),
        "learn" => Ok(GuardMode::Learn),
        "off" => Ok(GuardMode::Off),
        _ => Err(format!("`{text}` is not a valid mode; use \"filter\", \"learn\" or \"off\"")),
    }
}

fn interface_name(text: &str) -> Result<String, String> {
    let is_refused = |c: char| c == '/' || c == ':' || c.is_whitespace();
    match text.is_empty() || text.len() > INTERFACE_NAME_LEN_MAX || text.contains(is_refused) {
        true => Err(format!("`{text}` is not a valid interface name; use a name such as \"eth1\"")),
        false => Ok(text.to_owned()),
    }
}

fn network(text: &str) -> Result<AttachedNetwork, String> {
    let wrong = || format!("`{text}` is not a network prefix; use a value such as \"10.9.0.0/24\"");
    let (address, len) = text.split_once('/').ok_or_else(wrong)?;
    let (address, len) = (address.parse().map_err(|_| wrong())?, len.parse().map_err(|_| wrong())?);
    if len > 32 {
        return Err(wrong());
    }
    let network = AttachedNetwork { address, len };
    let first = Ipv4Addr::from(u32::from(address) & u32::from(network.mask()));
    match first == address {
        true => Ok(network),
        false => Err(format!("`{text}` has host bits set; use \"{first}/{len}\"")),
    }
}

fn read_static(
    mut section: Section<'_>,
    positions: &HashMap<&str, usize>,
) -> Option<Either<StaticHost, StaticHost<Ipv6Prefix>>> {
    let interface =
        section.need("interface", "specify the name of one of the configured interfaces");
    let interface = interface.and_then(|item| {
        item.parse(|text| {
            let found = positions.get(text).copied();
            found.ok_or_else(|| format!("there is no [[interface]] named `{text}`"))
        })
    });
    let address = section.need("address", "add a line such as address = \"10.9.0.250\"");
    let address = address.and_then(|item| item.parse(either(unicast, str::parse)));
    let hardware = section.need("mac", "add a line such as mac = \"02:00:00:00:00:01\"");
    let hardware = hardware.and_then(|item| item.parse(mac));
    section.finish();
    // `INTERFACES_MAX` fits 16 bits.
    let interface = InterfaceIndex(interface? as u16);
    let hardware = hardware?;
    Some(match address? {
        Either::V4(address) => Either::V4(StaticHost { interface, address, hardware }),
        Either::V6(address) => Either::V6(StaticHost { interface, address, hardware }),
    })
}

fn mac(text: &str) -> Result<[u8; 6], String> {
    let octet = |pair: &str| u8::from_str_radix(pair, 16).ok().filter(|_| pair.len() == 2);
    let octets: Option<Vec<u8>> = text.split(':').map(octet).collect();
    octets.and_then(|octets| octets.try_into().ok()).ok_or_else(|| {
        format!("`{text}` is not a MAC address; use a value such as \"02:00:00:00:00:01\"")
    })
}

fn read_guard(mut section: Section<'_>) -> GuardSettings {
    let when_no_server = section.take("when_no_server").and_then(|item| {
        item.parse(|text| match text {
            "open" => Ok(true),
            "closed" => Ok(false),
            _ => Err(format!("`{text}` is not a valid value; use \"open\" or \"closed\"")),
        })
    });
    let host_routes = section.take("host_routes").and_then(|item| item.boolean());
    section.finish();
    GuardSettings {
        opens_without_server: when_no_server.unwrap_or(true),
        host_routes: host_routes.unwrap_or_default(),
    }
}

fn usual_leasequery() -> ServerQuerySettings {
    ServerQuerySettings {
        tcp: true,
        tcp_port: BOOTP_PORT_SERVER,
        tcp_port6: PORT_SERVER,
        dialect: Dialect::Rfc,
        secret: None,
        tls: None,
    }
}

fn read_leasequery(mut section: Section<'_>) -> ServerQuerySettings {
    let tcp = section.take("tcp").and_then(|item| item.boolean());
    let tcp_port = section.take("tcp_port").and_then(|item| item.integer(1..=65_535));
    let tcp_port6 = section.take("tcp_port6").and_then(|item| item.integer(1..=65_535));
    let dialect = section.take("dialect").and_then(|item| {
        item.parse(|text| match text {
            "rfc" => Ok(Dialect::Rfc),
            "draft" => Ok(Dialect::Draft),
            _ => {
                Err(format!("`{text}` is not a valid leasequery dialect; use \"rfc\" or \"draft\""))
            }
        })
    });
    let secret = read_secret(&mut section);
    let tls = section.section("tls").and_then(read_tls);
    if tls.is_some() && tcp == Some(false) {
        section.fail("tls", "protects only TCP connections; remove this section or `tcp = false`");
    }
    section.finish();
    ServerQuerySettings {
        tcp: tcp.unwrap_or(true),
        // The bounds are those of 16 bits.
        tcp_port: tcp_port.map_or(BOOTP_PORT_SERVER, |port| port as u16),
        tcp_port6: tcp_port6.map_or(PORT_SERVER, |port| port as u16),
        dialect: dialect.unwrap_or_default(),
        secret,
        tls,
    }
}

fn read_secret(section: &mut Section<'_>) -> Option<SecretFile> {
    let id = section.take("secret_id");
    let file = match id {
        Some(_) => section.need(
            "secret_file",
            "secret_id is set, so the file containing the secret must also be specified",
        ),
        None => section.take("secret_file"),
    }?;
    let path = absolute_path(&file, "/etc/leasehold/relay.secret")?;
    // The bounds are those of 32 bits.
    let id = id.and_then(|item| item.integer(0..=u32::MAX.into())).map(|id| id as u32);
    Some(SecretFile { path, id })
}

fn read_tls(mut section: Section<'_>) -> Option<TlsFiles> {
    let [ca, certificate, key] = ["ca", "certificate", "key"].map(|key| {
        let item = section.need(key, "specify the path of a PEM file")?;
        absolute_path(&item, &format!("/etc/leasehold/relay-{key}.pem"))
    });
    let server_name = section.take("server_name").and_then(|item| {
        item.parse(|text| {
            ServerName::try_from(text.to_owned())
                .map_err(|_| format!("`{text}` is not a DNS name or an IP address"))
        })
    });
    section.finish();
    Some(TlsFiles { ca: ca?, certificate: certificate?, key: key?, server_name })
}

fn absolute_path(item: &ConfigValue<'_>, example: &str) -> Option<PathBuf> {
    let path = PathBuf::from(item.text()?);
    if path.is_relative() {
        item.fail(format!("must be an absolute path, such as \"{example}\""));
    }
    Some(path)
}

fn usual_log() -> LogSettings {
    LogSettings { json: false, level: "info".to_owned() }
}

fn read_log(mut section: Section<'_>) -> LogSettings {
    let json = section.take("format").and_then(|item| {
        item.parse(|text| match text {
            "text" => Ok(false),
            "json" => Ok(true),
            _ => Err(format!("`{text}` is not a valid log format; use \"text\" or \"json\"")),
        })
    });
    let level = section.take("level").and_then(|item| {
        item.parse(|text| match text {
            "error" | "warn" | "info" | "debug" => Ok(text.to_owned()),
            _ => Err(format!("`{text}` is not a valid log level; use error, warn, info or debug")),
        })
    });
    section.finish();
    let usual = usual_log();
    LogSettings { json: json.unwrap_or(usual.json), level: level.unwrap_or(usual.level) }
}

#[cfg(test)]
#[path = "config_tests.rs"]
mod tests;
