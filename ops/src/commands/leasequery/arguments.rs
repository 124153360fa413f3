//! The arguments of `leasehold leasequery`, and the conversion to a plan.

mod v6;

pub(super) use v6::plan6;

use crate::commands::lease::leased::first_address;
use crate::terminal::output::Output;
use anyhow::{Context, Result, bail};
use clap::{ArgGroup, Args, ValueEnum};
use ops_config::{TlsFiles, value};
use ops_daemon::tls::pem;
use rustls::pki_types::ServerName;
use server_requestor::{
    Authenticator, Dialect, Hardware, Plan, Protocol, Query, QueryFormat, QueryKey, QueryMode,
    QueryVpn, Secret, TlsSettings, TlsStart, UnixSeconds, client_config, time_of_day,
};
use server_wire::v6::{OptionCode as OptionCode6, PORT_SERVER};
use server_wire::{BOOTP_PORT_SERVER, CodePoints, OptionCode};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("asked_for").multiple(true).required(true).args(
    ["ip", "mac", "client_id", "duid", "remote_id", "relay_id", "link", "all", "active"])))]
pub(crate) struct Arguments {
    /// A server to query. Can be repeated. An IPv6 address selects DHCPv6
    #[arg(long, value_name = "ADDRESS[:PORT]", required = true, value_parser = server)]
    server: Vec<SocketAddr>,
    /// Query by IP address. In DHCPv6, this can also be any address within a delegated prefix
    #[arg(long, value_parser = first_address)]
    ip: Option<IpAddr>,
    /// Query by MAC address
    #[arg(long)]
    mac: Option<String>,
    /// Query by client identifier
    #[arg(long, value_name = "HEX")]
    client_id: Option<String>,
    /// DHCPv6: query by the client's DUID
    #[arg(long, value_name = "HEX")]
    duid: Option<String>,
    /// Query by remote ID
    #[arg(long, value_name = "TEXT|0xHEX")]
    remote_id: Option<String>,
    /// DHCPv6: the enterprise number to send in the Remote-ID option. Not needed when querying
    /// Leasehold servers
    #[arg(long, value_name = "N", requires = "remote_id")]
    enterprise: Option<u32>,
    /// Query by relay ID
    #[arg(long, value_name = "TEXT|0xHEX")]
    relay_id: Option<String>,
    /// DHCPv6: query by link address. When combined with another query type, this option limits the
    /// query to that link
    #[arg(long, value_name = "ADDRESS")]
    link: Option<Ipv6Addr>,
    /// Request the state of every address that the server manages (DHCPv4), or every lease (DHCPv6)
    #[arg(long)]
    all: bool,
    /// Stream lease changes (active leasequery, RFC 7724 and 7653). With --all, the current leases
    /// are listed first
    #[arg(long, alias = "follow")]
    active: bool,
    /// Use UDP. This is the default for --ip, --mac, --client-id and --duid queries, and for DHCPv4
    /// --remote-id queries
    #[arg(long, conflicts_with = "tcp")]
    udp: bool,
    /// Use TCP (bulk leasequery). This is the default for all query types except those listed under
    /// --udp
    #[arg(long)]
    tcp: bool,
    /// The version of the leasequery protocol that the servers implement: the published RFCs or the
    /// earlier Internet-Drafts
    #[arg(long, value_enum, default_value_t)]
    dialect: DialectName,
    /// The message type and option codes that the servers use, such as
    /// lease-data=230,status-code=234. Needed only for the Internet-Draft versions of leasequery,
    /// which leave these codes unassigned
    #[arg(long, value_name = "NAME=N,...", value_parser = numbers)]
    numbers: Option<CodePoints>,
    /// UDP: the local address that servers should reply to. If set to 0.0.0.0, servers reply to the
    /// query's source address
    #[arg(long, value_name = "ADDRESS")]
    giaddr: Option<Ipv4Addr>,
    /// UDP: send from this local port instead of 67 or 546; 0 selects any free port. The servers
    /// must support RFC 8357
    #[arg(long, value_name = "PORT")]
    source_port: Option<u16>,
    /// UDP: file containing an RFC 3118 authentication secret, as text or as hexadecimal with a 0x
    /// prefix. Without --secret-id, the secret is sent as an RFC 3118 configuration token
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// UDP: the secret ID for RFC 3118 delayed authentication
    #[arg(long, value_name = "N", requires = "secret_file")]
    secret_id: Option<u32>,
    /// Allow servers to report host reservations as well as leases. Applies only to UDP queries
    /// with `--dialect draft`
    #[arg(long)]
    reservations: bool,
    /// TCP: request only leases that changed since this time. Accepts an RFC 3339 time, a Unix
    /// timestamp, or a duration such as 1h (one hour ago)
    #[arg(long, value_name = "TIME", value_parser = time)]
    start_time: Option<UnixSeconds>,
    /// TCP: request only leases that changed at or before this time
    #[arg(long, value_name = "TIME", value_parser = time)]
    end_time: Option<UnixSeconds>,
    /// The VPN (VRF) to query. Over TCP, "all" selects every VPN
    #[arg(long, value_name = "NAME|0xVPN-ID|all", value_parser = vpn)]
    vpn: Option<QueryVpn>,
    /// Additional DHCP options to request, by name or code
    #[arg(long, value_name = "OPTION,...", value_delimiter = ',', value_parser = option)]
    request: Vec<RequestedOption>,
    /// How long to wait for each server. Default: 60s for DHCPv4 over UDP, 20s for DHCPv6 over UDP,
    /// and the standard protocol timeouts over TCP
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    timeout: Option<Duration>,
    /// TCP: the maximum number of attempts per server. The delay between attempts increases each
    /// time
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..))]
    attempts: u32,
    /// TCP: encrypt the connection with TLS. Specify `upgrade` to negotiate TLS with a DHCPTLS or
    /// STARTTLS message, or `immediate` to start TLS as soon as the connection opens
    #[arg(long, value_enum, value_name = "WHEN", num_args = 0..=1, default_missing_value = "upgrade", requires = "ca")]
    tls: Option<TlsWhen>,
    /// PEM file containing the CA certificate used to verify the servers
    #[arg(long, value_name = "FILE", requires = "tls")]
    ca: Option<PathBuf>,
    /// PEM file containing the client certificate
    #[arg(long, value_name = "FILE", requires_all = ["tls", "private_key"])]
    certificate: Option<PathBuf>,
    /// PEM file containing the client certificate's private key
    #[arg(long = "key", value_name = "FILE", requires = "certificate")]
    private_key: Option<PathBuf>,
    /// The host name to expect in the servers' certificates. Default: each server's IP address
    #[arg(long, value_name = "NAME", requires = "tls")]
    tls_name: Option<String>,
    /// Show every server's answer, instead of only the answer with the most recent lease data
    #[arg(long)]
    pub(super) show_all: bool,
    #[command(flatten)]
    pub(super) output: Output,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum DialectName {
    /// Standard leasequery (RFCs 4388, 6148, 6926 and 7724)
    #[default]
    Rfc,
    /// Pre-standard leasequery, as defined in the Internet-Drafts from 2001 (UDP) and 2008 (TCP)
    Draft,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum TlsWhen {
    /// Negotiate TLS with a DHCPTLS (RFC 7724) or STARTTLS (RFC 7653) message
    Upgrade,
    /// Start TLS as soon as the connection opens
    Immediate,
}

/// An option of `--request`, with its code in each family that has it.
#[derive(Clone, Debug)]
struct RequestedOption {
    text: String,
    v4: Option<OptionCode>,
    v6: Option<OptionCode6>,
}

const MIXED_FAMILIES: &str = "--server: IPv4 and IPv6 addresses cannot be mixed; run a separate \
     command for each address family";

impl Arguments {
    /// True if the servers are asked in DHCPv6.
    pub(super) fn is_ipv6(&self) -> bool {
        self.server.iter().any(SocketAddr::is_ipv6)
    }

    /// Returns the codes of `--request` in one family.
    fn requested<C>(
        &self,
        protocol: &str,
        code: fn(&RequestedOption) -> Option<C>,
    ) -> Result<Vec<C>> {
        let code = |option: &RequestedOption| {
            code(option)
                .with_context(|| format!("--request: `{}` is not a {protocol} option", option.text))
        };
        self.request.iter().map(code).collect()
    }
}

fn server(text: &str) -> Result<SocketAddr, String> {
    match (text.parse(), text.parse()) {
        (Ok(IpAddr::V4(address)), _) => Ok((address, BOOTP_PORT_SERVER).into()),
        (Ok(IpAddr::V6(address)), _) => Ok((address, PORT_SERVER).into()),
        (_, Ok(address @ SocketAddr::V6(_))) => Ok(address),
        _ if text.matches(':').count() > 1 => Err(format!(
            "`{text}` is not a valid server address; use an address such as 2001:db8::1, or \
             [2001:db8::1]:547 to include a port"
        )),
        _ => value::socket_v4(text).map(SocketAddr::V4),
    }
}

fn time(text: &str) -> Result<UnixSeconds, String> {
    time_before(text, time_of_day())
}

/// Parses a time: RFC 3339, seconds since 1970, or a duration before now, such as "1h30m".
fn time_before(text: &str, now: UnixSeconds) -> Result<UnixSeconds, String> {
    if let Ok(seconds) = text.parse::<u32>() {
        return Ok(UnixSeconds::from_unix(seconds.into()));
    }
    if let Ok(timestamp) = text.parse::<jiff::Timestamp>() {
        return Ok(UnixSeconds::from_unix(timestamp.as_second()));
    }
    let ago = value::duration(text).map_err(|_| {
        format!(
            "`{text}` is not a valid time; use a format such as \"2026-05-01T12:00:00Z\", a Unix \
             timestamp, or \"1h\" for an hour ago"
        )
    })?;
    Ok(now.plus(-i64::from(ago)))
}

fn duration(text: &str) -> Result<Duration, String> {
    value::duration(text).map(|seconds| Duration::from_secs(seconds.into()))
}

fn option(text: &str) -> Result<RequestedOption, String> {
    let v4 = text.parse().ok().map(OptionCode).or_else(|| OptionCode::by_name(text));
    let v6 = text.parse().ok().map(OptionCode6).or_else(|| OptionCode6::by_name(text));
    let is_known = v4.is_some() || v6.is_some();
    is_known.then(|| RequestedOption { text: text.to_owned(), v4, v6 }).ok_or_else(|| {
        format!(
            "`{text}` is not a known DHCP option; use an option code, or a name such as \
             \"domain-name\""
        )
    })
}

fn numbers(text: &str) -> Result<CodePoints, String> {
    let mut numbers = CodePoints::default();
    for pair in text.split(',') {
        let wrong = || format!("`{pair}` is not in the form NAME=NUMBER, such as lease-data=230");
        let (name, number) = pair.split_once('=').ok_or_else(wrong)?;
        if name == "flag-reservation" {
            let digits = number.strip_prefix("0x").ok_or_else(wrong)?;
            numbers.flag_reservation = u16::from_str_radix(digits, 16).map_err(|_| wrong())?;
            continue;
        }
        let number: u8 = number.parse().map_err(|_| wrong())?;
        match name {
            "lease-data" => numbers.lease_data = number,
            "lease-done" => numbers.lease_done = number,
            "lease-query-fail" => numbers.lease_query_fail = number,
            "lease-query" => numbers.lease_query = number,
            "known" => numbers.known = number,
            "unknown" => numbers.unknown = number,
            "client-last-transaction-time" => {
                numbers.client_last_transaction_time = OptionCode(number);
            }
            "associated-ip" => numbers.associated_ip = OptionCode(number),
            "client-requested-host-name" => {
                numbers.client_requested_host_name = OptionCode(number);
            }
            "status-code" => numbers.status_code = OptionCode(number),
            _ => {
                return Err(format!(
                    "`{name}` is not a configurable leasequery message type or option; use a name \
                     such as lease-data or status-code"
                ));
            }
        }
    }
    match numbers.clash() {
        Some(message_type) => Err(format!(
            "the code assigned to {message_type} is reserved or already in use by another message \
             type"
        )),
        None => Ok(numbers),
    }
}

fn vpn(text: &str) -> Result<QueryVpn, String> {
    match text.strip_prefix("0x") {
        Some(digits) => {
            let octets = value::hex(digits)?;
            let id = octets[..].try_into().map(QueryVpn::Id);
            id.map_err(|_| format!("`{text}` is not a valid VPN-ID; expected seven octets"))
        }
        None if text == "all" => Ok(QueryVpn::All),
        None => Ok(QueryVpn::Name(text.as_bytes().to_vec())),
    }
}

pub(super) fn plan(arguments: &Arguments) -> Result<Plan> {
    let key = key(arguments)?;
    let by_identity = !matches!(key, QueryKey::RelayId(_) | QueryKey::Everything);
    let servers = arguments.server.iter().map(|server| match server {
        SocketAddr::V4(server) => Ok(*server),
        SocketAddr::V6(_) => bail!(MIXED_FAMILIES),
    });
    let servers = servers.collect::<Result<Vec<_>>>()?;
    let query = Query {
        start_time: arguments.start_time.map(UnixSeconds::unix),
        end_time: arguments.end_time.map(UnixSeconds::unix),
        vpn: arguments.vpn.clone().unwrap_or_default(),
        reservations: arguments.reservations,
        more_options: arguments.requested("DHCPv4", |option| option.v4)?,
        ..Query::from(key)
    };
    let mut plan = Plan::new(mode(arguments, by_identity)?, &servers, vec![query]);
    plan.format = QueryFormat {
        dialect: match arguments.dialect {
            DialectName::Rfc => Dialect::Rfc,
            DialectName::Draft => Dialect::Draft,
        },
        numbers: arguments.numbers.unwrap_or_default(),
        ..QueryFormat::default()
    };
    with_transport(plan, arguments)
}

fn mode(arguments: &Arguments, prefers_udp: bool) -> Result<QueryMode> {
    Ok(match (arguments.active, arguments.udp, arguments.tcp) {
        (true, true, _) => bail!("--active requires TCP; omit --udp"),
        (true, false, _) => QueryMode::Active,
        (false, true, _) => QueryMode::Udp,
        (false, false, true) => QueryMode::Bulk,
        (false, false, false) if prefers_udp => QueryMode::Udp,
        (false, false, false) => QueryMode::Bulk,
    })
}

/// Adds the settings that do not depend on the family.
fn with_transport<F: Protocol>(mut plan: Plan<F>, arguments: &Arguments) -> Result<Plan<F>> {
    plan.keep_losers = arguments.show_all;
    plan.everything_first = arguments.active && arguments.all;
    plan.has_local_times = true;
    plan.udp.giaddr = arguments.giaddr;
    plan.udp.port = arguments.source_port;
    plan.udp.authenticator = authenticator(arguments)?;
    plan.udp.deadline = arguments.timeout.unwrap_or(plan.udp.deadline);
    plan.deadline = arguments.timeout;
    plan.tcp.attempts = arguments.attempts;
    plan.tcp.tls = tls(arguments)?;
    if plan.tcp.tls.is_some() && plan.mode == QueryMode::Udp {
        bail!("--tls requires TCP; add --tcp");
    }
    Ok(plan)
}

fn wrong(flag: &'static str) -> impl Fn(String) -> anyhow::Error {
    move |reason| anyhow::anyhow!("{flag}: {reason}")
}

/// Returns the first flag that was given.
fn first_given(flags: &[(&'static str, bool)]) -> Option<&'static str> {
    flags.iter().find(|(_, is_given)| *is_given).map(|(flag, _)| *flag)
}

fn key(arguments: &Arguments) -> Result<QueryKey> {
    if let Some(flag) = first_given(&[
        ("--ip with an IPv6 address", arguments.ip.is_some_and(|ip| ip.is_ipv6())),
        ("--duid", arguments.duid.is_some()),
        ("--link", arguments.link.is_some()),
        ("--enterprise", arguments.enterprise.is_some()),
    ]) {
        bail!("{flag} requires DHCPv6; use an IPv6 address in --server");
    }
    let hardware = |text: &String| -> Result<Hardware> {
        let mac = value::mac(text).map_err(wrong("--mac"))?;
        Ok(Hardware { htype: mac.htype(), octets: mac.octets().to_vec() })
    };
    let mut hardware = arguments.mac.as_ref().map(hardware).transpose()?;
    let mut keys = Vec::new();
    if let Some(IpAddr::V4(address)) = arguments.ip {
        keys.push(QueryKey::Address(address));
    }
    if let Some(text) = &arguments.client_id {
        let identifier = value::hex(text).map_err(wrong("--client-id"))?.to_vec();
        keys.push(QueryKey::ClientIdentifier { identifier, hardware: hardware.take() });
    }
    keys.extend(hardware.map(QueryKey::Hardware));
    if let Some(text) = &arguments.remote_id {
        let id = value::identifier(text).map_err(wrong("--remote-id"))?;
        keys.push(QueryKey::RemoteId(id.to_vec()));
    }
    if let Some(text) = &arguments.relay_id {
        let id = value::identifier(text).map_err(wrong("--relay-id"))?;
        keys.push(QueryKey::RelayId(id.to_vec()));
    }
    if arguments.all || (arguments.active && keys.is_empty()) {
        keys.push(QueryKey::Everything);
    }
    match (keys.pop(), keys.is_empty()) {
        (Some(key), true) => Ok(key),
        _ => bail!(
            "specify exactly one of --ip, --mac, --client-id, --remote-id, --relay-id or --all"
        ),
    }
}

fn authenticator(arguments: &Arguments) -> Result<Option<Authenticator>> {
    let Some(path) = &arguments.secret_file else { return Ok(None) };
    let text = ops_config::input::read_secret(path)
        .with_context(|| format!("--secret-file: cannot read {}", path.display()))?;
    let octets = value::identifier(text.trim_end_matches(['\r', '\n']))
        .map_err(|reason| anyhow::anyhow!("--secret-file: {}: {reason}", path.display()))?;
    let secret = match arguments.secret_id {
        Some(id) => Secret::Delayed { id, key: octets.to_vec() },
        None => Secret::Token(octets.to_vec()),
    };
    // The counter is higher than in every earlier run, unless the clock was set back.
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let authenticator = Authenticator::new(secret, since.as_nanos() as u64);
    authenticator
        .map(Some)
        .context("--secret-file: an RFC 3118 configuration token must not exceed 244 octets")
}

fn tls(arguments: &Arguments) -> Result<Option<TlsSettings>> {
    let (Some(when), Some(ca)) = (arguments.tls, &arguments.ca) else { return Ok(None) };
    let identity = arguments.certificate.as_deref().zip(arguments.private_key.as_deref());
    if let Some((certificate, key)) = identity {
        let (certificate, key) = (certificate.to_owned(), key.to_owned());
        let files = TlsFiles { certificate, key, authority: None };
        pem::read_certificate("--certificate", &files)?;
    }
    let name = arguments.tls_name.clone().map(ServerName::try_from).transpose();
    Ok(Some(TlsSettings {
        config: client_config(ca, identity)?,
        start: match when {
            TlsWhen::Upgrade => TlsStart::Upgrade,
            TlsWhen::Immediate => TlsStart::Immediate,
        },
        server_name: name.context("--tls-name: expected a host name")?,
    }))
}

#[cfg(test)]
mod tests;
