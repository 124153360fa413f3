//! `leasehold subscriber`: the hosts, leases and history of one device or line, in both families.

use super::lease::leased::Leased;
use super::{pages, wait};
use crate::client::{AdminClient, AdminTarget};
use crate::terminal::output::{Listing, OutputFormat, Row};
use anyhow::{Result, ensure};
use clap::{Args, ValueEnum};
use ops_api::subscribers::{SUBSCRIBERS_PATH, Subscriber};
use std::io;

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("key").required(true))]
pub(crate) struct Arguments {
    /// Look up the subscriber by IPv4 address, IPv6 address, delegated prefix, or any address
    /// within a delegated prefix
    #[arg(long, group = "key")]
    ip: Option<Leased>,
    /// Look up the subscriber by MAC address
    #[arg(long, group = "key")]
    mac: Option<String>,
    /// Look up the subscriber by DUID
    #[arg(long, value_name = "HEX", group = "key")]
    duid: Option<String>,
    /// Look up the subscriber by circuit ID (DHCPv4) or interface ID (DHCPv6)
    #[arg(long, value_name = "TEXT|0xHEX", group = "key")]
    circuit_id: Option<String>,
    /// Look up the subscriber by remote ID
    #[arg(long, value_name = "TEXT|0xHEX", group = "key")]
    remote_id: Option<String>,
    /// Search only this VPN (VRF). By default, --ip searches the global address space, and all
    /// other lookups search every VPN
    #[arg(long, value_name = "NAME")]
    vpn: Option<String>,
    /// The output format
    #[arg(long, value_enum, default_value_t)]
    output: Format,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Human-readable tables.
    #[default]
    Table,
    /// A single JSON object.
    Json,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let query = pages::query(&[
        ("ip", &arguments.ip.map(|ip| ip.to_string())),
        ("mac", &arguments.mac),
        ("duid", &arguments.duid),
        ("circuit_id", &arguments.circuit_id),
        ("remote_id", &arguments.remote_id),
        ("vpn", &arguments.vpn),
    ]);
    let path = format!("{SUBSCRIBERS_PATH}?{}", query.trim_start_matches('&'));
    let found: Subscriber = AdminClient::new(&arguments.target)?.get(&path)?;
    if arguments.output == Format::Json {
        println!("{}", serde_json::to_string_pretty(&found)?);
        return Ok(());
    }
    let rows = table("Hosts", &found.hosts)?
        + table("IPv4 leases", &found.leases)?
        + table("IPv6 leases", &found.leases6)?
        + table("Earlier IPv4 leases", &found.history)?
        + table("Earlier IPv6 leases", &found.history6)?;
    ensure!(
        rows > 0,
        "no host reservation, lease or history record matches this identifier; run `leasehold \
         why` to see the client's recent DHCP messages"
    );
    let waits =
        found.leases.iter().map(|it| &it.wait).chain(found.leases6.iter().map(|it| &it.wait));
    waits.flatten().for_each(|wait| eprintln!("{}", wait::text(wait)));
    if found.truncated {
        eprintln!(
            "The output is truncated; use `leasehold lease list` and `leasehold lease history` to \
             see all records."
        );
    }
    Ok(())
}

/// Prints a table unless it is empty, and returns the number of its rows.
fn table(heading: &str, rows: &[impl Row]) -> io::Result<usize> {
    if !rows.is_empty() {
        println!("{heading}");
        Listing::new(io::stdout(), OutputFormat::Table).page(rows)?;
        println!();
    }
    Ok(rows.len())
}
