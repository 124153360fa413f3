//! `leasehold lease history`: the clients that had an address, and the times.

use super::leased::Leased;
use super::moment::moment;
use crate::client::{AdminClient, AdminTarget};
use crate::commands::family::{FamilyArgument, Ipv6Items};
use crate::commands::pages;
use crate::terminal::output::{Output, OutputFormat, Row};
use anyhow::Result;
use clap::Args;
use jiff::Timestamp;
use ops_api::history::{HISTORY_PATH, HeldLease};
use ops_api::leases6::{HISTORY6_PATH, HeldLease6};
use ops_api::subnets::SubnetPage;
use ops_api::subnets6::SUBNETS6_PATH;
use ops_config::value::range6;
use std::cell::Cell;
use std::net::Ipv6Addr;

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("key").required(true))]
pub(crate) struct Arguments {
    /// Show the clients that leased this address, or a delegated prefix containing it
    #[arg(long, group = "key")]
    ip: Option<Leased>,
    /// Show the lease history for this MAC address
    #[arg(long, group = "key")]
    mac: Option<String>,
    /// Show the lease history for this client identifier
    #[arg(long, value_name = "HEX", group = "key")]
    client_id: Option<String>,
    /// Show the lease history for this DUID
    #[arg(long, value_name = "HEX", group = "key")]
    duid: Option<String>,
    /// Show the lease history for this circuit ID (DHCPv4) or interface ID (DHCPv6)
    #[arg(long, value_name = "TEXT|0xHEX", group = "key")]
    circuit_id: Option<String>,
    /// Show the lease history for this remote ID
    #[arg(long, value_name = "TEXT|0xHEX", group = "key")]
    remote_id: Option<String>,
    /// Show the lease history for clients with this host name
    #[arg(long, value_name = "NAME", group = "key")]
    hostname: Option<String>,
    /// Show only leases that were active at this time. Accepts "2026-12-16 15:00", "2026-12-16
    /// 14:00:00 UTC", an RFC 2822 (email) date or a Unix timestamp
    #[arg(long, value_name = "TIME", value_parser = moment)]
    at: Option<Timestamp>,
    /// The VPN (VRF) that the address belongs to. Default: the global address space (no VPN)
    #[arg(long, value_name = "NAME")]
    vpn: Option<String>,
    #[command(flatten)]
    family: FamilyArgument,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let ip = arguments.ip.map(|ip| ip.to_string());
    let at = arguments.at.map(|at| at.as_second().to_string());
    let query = pages::query(&[
        ("duid", &arguments.duid),
        ("ip", &ip),
        ("mac", &arguments.mac),
        ("client_id", &arguments.client_id),
        ("circuit_id", &arguments.circuit_id),
        ("remote_id", &arguments.remote_id),
        ("hostname", &arguments.hostname),
        ("vpn", &arguments.vpn),
        ("at", &at),
    ]);
    let needs_ipv4 = arguments.client_id.is_some() || arguments.ip.is_some_and(Leased::is_ipv4);
    let needs_ipv6 = arguments.duid.is_some() || arguments.ip.is_some_and(Leased::is_ipv6);
    let ipv6 = Ipv6Items { api: &api, noun: "IPv6 lease", path: HISTORY6_PATH, query: &query };
    let families =
        arguments.family.select(arguments.output.output, needs_ipv4, needs_ipv6, &ipv6)?;
    if let (Some(at), OutputFormat::Table) = (arguments.at, arguments.output.output) {
        eprintln!("Leases at {at}:");
    }
    let (extent, mut found6) = (Cell::new((0, None)), 0);
    families.list(
        |out| {
            pages::for_each::<HeldLease>(&api, HISTORY_PATH, &query, |page| {
                extent.set((page.complete_since, page.records_since));
                out.page(&page.items)
            })
        },
        |out| {
            pages::for_each::<HeldLease6>(&api, HISTORY6_PATH, &query, |page| {
                found6 += page.items.len();
                extent.set((page.complete_since, page.records_since));
                out.page(&page.items)
            })
        },
    )?;
    if let Some(address) = ip.and_then(|ip| ip.parse().ok()).filter(|_| found6 == 0) {
        note_if_outside_pools(&api, address);
    }
    let (complete_since, records_since) = extent.get();
    let time = |seconds: u64| Timestamp::from_second(seconds as i64).unwrap_or_default();
    let since = time(records_since.unwrap_or(complete_since));
    match arguments.at {
        Some(at) if at < since => {
            eprintln!("Note: there are no records of leases that ended before {since}.");
        }
        None if complete_since > 0 && arguments.output.output == OutputFormat::Table => {
            eprintln!("This member's history covers only leases that ended after {since}.");
        }
        _ => {}
    }
    Ok(())
}

/// Abuse reports often name addresses that no DHCP server has assigned.
fn note_if_outside_pools(api: &AdminClient, address: Ipv6Addr) {
    let Ok(page) = api.get::<SubnetPage>(SUBNETS6_PATH) else { return };
    let has = |range: &str| range6(range).is_ok_and(|range| range.contains(address));
    let around: Vec<_> = page.items.iter().filter(|subnet| has(&subnet.prefix)).collect();
    let is_in_pool = around.iter().flat_map(|subnet| &subnet.pools).any(|pool| has(&pool.range));
    if let Some(subnet) = around.first().filter(|_| !is_in_pool) {
        eprintln!(
            "{address} is in the subnet {}, but not in a pool. The address was probably \
             configured by SLAAC or manually; to find the device, look in the router's neighbor \
             cache.",
            subnet.prefix
        );
    }
}

pub(super) fn time(seconds: u64) -> String {
    Timestamp::from_second(seconds as i64).map_or_else(|_| String::new(), |t| t.to_string())
}

impl Row for HeldLease {
    const COLUMNS: &'static [&'static str] = &[
        "ip",
        "vpn",
        "begin",
        "end",
        "mac",
        "client_id",
        "hostname",
        "circuit_id",
        "remote_id",
        "giaddr",
    ];
    const RARE: &'static [&'static str] = &["vpn"];

    fn for_people(&self) -> impl IntoIterator<Item = (&'static str, String)> {
        let end = self.end.is_none().then(|| ("end", "active".to_owned()));
        end.into_iter().chain(self.hostname_text.clone().map(|name| ("hostname", name)))
    }

    fn cells(&self) -> Vec<String> {
        let or_empty = |text: &Option<String>| text.clone().unwrap_or_default();
        vec![
            self.ip.to_string(),
            or_empty(&self.vpn),
            time(self.begin),
            self.end.map_or("still".to_owned(), time),
            self.mac.clone(),
            or_empty(&self.client_id),
            or_empty(&self.hostname),
            or_empty(&self.circuit_id),
            or_empty(&self.remote_id),
            self.giaddr.map(|giaddr| giaddr.to_string()).unwrap_or_default(),
        ]
    }
}
