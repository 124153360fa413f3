//! Converts the arguments of `leasehold leasequery` to a plan for DHCPv6 servers.

use super::{Arguments, DialectName, MIXED_FAMILIES, first_given, mode, with_transport, wrong};
use anyhow::{Result, bail};
use ops_config::value;
use server_requestor::{Draw, Plan6, Query6, QueryFormat6, QueryKey6, UnixSeconds};
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::time::Duration;

/// The time for five datagrams: LQ_MAX_RC of RFC 5007 section 4.1.4.
const UDP_TIMEOUT: Duration = Duration::from_secs(20);

/// The type DUID-UUID (RFC 6355).
const DUID_UUID: [u8; 2] = [0, 4];

pub(crate) fn plan6(arguments: &Arguments) -> Result<Plan6> {
    let servers = arguments.server.iter().map(|server| match server {
        SocketAddr::V6(server) => Ok(*server),
        SocketAddr::V4(_) => bail!(MIXED_FAMILIES),
    });
    let servers = servers.collect::<Result<Vec<_>>>()?;
    let query = Query6 {
        key: key(arguments)?,
        link: arguments.link.unwrap_or(Ipv6Addr::UNSPECIFIED),
        start_time: arguments.start_time.map(UnixSeconds::unix),
        end_time: arguments.end_time.map(UnixSeconds::unix),
        vpn: arguments.vpn.clone().unwrap_or_default(),
        more_options: arguments.requested("DHCPv6", |option| option.v6)?,
    };
    // Servers only repeat the requestor's DUID, so each run may have a new one.
    let mut draw = Draw::random();
    let uuid = [draw.next_u64(), draw.next_u64()].map(u64::to_be_bytes);
    let format = QueryFormat6 { duid: [&DUID_UUID[..], uuid.as_flattened()].concat() };
    let mode = mode(arguments, !query.key.needs_tcp())?;
    let mut plan = Plan6::with_format(mode, &servers, vec![query], format);
    plan.udp.deadline = UDP_TIMEOUT;
    with_transport(plan, arguments)
}

fn key(arguments: &Arguments) -> Result<QueryKey6> {
    if let Some(flag) = first_given(&[
        ("--ip with an IPv4 address", arguments.ip.is_some_and(|ip| ip.is_ipv4())),
        ("--mac", arguments.mac.is_some()),
        ("--client-id", arguments.client_id.is_some()),
        ("--dialect draft", arguments.dialect == DialectName::Draft),
        ("--numbers", arguments.numbers.is_some()),
        ("--giaddr", arguments.giaddr.is_some()),
        ("--secret-file", arguments.secret_file.is_some()),
        ("--reservations", arguments.reservations),
    ]) {
        bail!("{flag} requires DHCPv4; use an IPv4 address in --server");
    }
    let mut keys = Vec::new();
    if let Some(IpAddr::V6(address)) = arguments.ip {
        keys.push(QueryKey6::Address(address));
    }
    if let Some(text) = &arguments.duid {
        keys.push(QueryKey6::Duid(value::hex(text).map_err(wrong("--duid"))?.to_vec()));
    }
    if let Some(text) = &arguments.remote_id {
        let id = value::identifier(text).map_err(wrong("--remote-id"))?.to_vec();
        keys.push(QueryKey6::RemoteId { enterprise: arguments.enterprise.unwrap_or(0), id });
    }
    if let Some(text) = &arguments.relay_id {
        keys.push(QueryKey6::RelayId(
            value::identifier(text).map_err(wrong("--relay-id"))?.to_vec(),
        ));
    }
    // With --active, --all asks for the present leases of any key first.
    if keys.len() + usize::from(arguments.all && !arguments.active) > 1 {
        bail!("specify only one of --ip, --duid, --remote-id, --relay-id or --all");
    }
    Ok(keys.pop().unwrap_or(QueryKey6::Link))
}
