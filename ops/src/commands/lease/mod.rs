//! `leasehold lease`: lists, shows and releases leases.

mod exec;
pub(crate) mod file;
mod history;
pub(crate) mod leased;
mod moment;
mod reconfigure;
pub(crate) mod release;
mod subnet_filter;
mod v6;
mod watch;

use super::cluster::legacy_output::lease_form;
use super::family::{FamilyArgument, Ipv6Items};
use super::pages;
use crate::client::{AdminClient, AdminTarget};
use crate::terminal::output::{Listing, Output, Row};
use anyhow::Result;
use clap::{Args, Subcommand};
use leased::Leased;
use ops_api::conflicts::{CONFLICTS_PATH, Conflict, Conflicts};
use ops_api::leases::{LEASES_PATH, Lease};
use ops_api::leases6::{CONFLICTS6_PATH, Conflicts6, LEASES6_PATH, Lease6};
use ops_config::value::display_duration;
use std::io;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the leases that match all of the specified filters
    List(Box<ListArguments>),
    /// Show one lease
    Show(OneArguments),
    /// Show which clients have leased an address, or which addresses a client has leased
    History(Box<history::Arguments>),
    /// Stream lease, host reservation, member and configuration events, or run a program for each
    Watch(Box<watch::Arguments>),
    /// List address conflicts (one address assigned to two clients), newest first
    Conflicts(ConflictsArguments),
    /// Import leases from another DHCP server
    Import(file::ImportArguments),
    /// Print the active and declined leases in a format that `lease import` can read
    Export(file::ExportArguments),
    /// Release a lease, or end the quarantine of a declined address. Unless you specify --now, a
    /// released address is not reassigned before the lease's original expiration time
    Release(release::Arguments),
    /// Tell DHCPv6 clients to renew now
    Reconfigure(reconfigure::Arguments),
}

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    /// Show only addresses in this VPN (VRF); pass "" for the global address space. Default: all
    /// VPNs
    #[arg(long, value_name = "NAME")]
    vpn: Option<String>,
    /// Filter by address; also matches the delegated prefix that contains the address
    #[arg(long)]
    ip: Option<Leased>,
    /// Filter by MAC address
    #[arg(long)]
    mac: Option<String>,
    /// Filter by client identifier
    #[arg(long, value_name = "HEX")]
    client_id: Option<String>,
    /// Filter by DUID
    #[arg(long, value_name = "HEX")]
    duid: Option<String>,
    /// Filter by circuit ID (DHCPv4) or interface ID (DHCPv6)
    #[arg(long, value_name = "TEXT|0xHEX")]
    circuit_id: Option<String>,
    /// Filter by remote ID
    #[arg(long, value_name = "TEXT|0xHEX")]
    remote_id: Option<String>,
    /// Filter by subscriber ID
    #[arg(long, value_name = "TEXT|0xHEX")]
    subscriber_id: Option<String>,
    /// Filter by relay ID
    #[arg(long, value_name = "TEXT|0xHEX")]
    relay_id: Option<String>,
    /// Show only leases whose host name starts with this text
    #[arg(long, value_name = "NAME")]
    hostname: Option<String>,
    /// Filter by subnet, specified as a prefix or a name
    #[arg(long, value_name = "PREFIX|NAME")]
    subnet: Option<String>,
    /// Filter by state: active, expired, released, declined, reset (revoked) or free
    #[arg(long)]
    state: Option<String>,
    #[command(flatten)]
    family: FamilyArgument,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct OneArguments {
    /// A leased address, a delegated prefix, or any address within a delegated prefix
    ip: Leased,
    /// The VPN (VRF) that the address belongs to. Default: the global address space (no VPN)
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    vpn: String,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct ConflictsArguments {
    #[command(flatten)]
    family: FamilyArgument,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(command: Command) -> Result<()> {
    match command {
        Command::List(arguments) => list(&arguments),
        Command::Show(arguments) => show(&arguments),
        Command::History(arguments) => history::run(&arguments),
        Command::Watch(arguments) => watch::run(&arguments),
        Command::Conflicts(arguments) => {
            let api = AdminClient::new(&arguments.target)?;
            let (noun, path) = ("IPv6 conflict", CONFLICTS6_PATH);
            let ipv6 = Ipv6Items { api: &api, noun, path, query: "" };
            arguments.family.select(arguments.output.output, false, false, &ipv6)?.list(
                |out| Ok(out.page(&api.get::<Conflicts>(CONFLICTS_PATH)?.items)?),
                |out| Ok(out.page(&api.get::<Conflicts6>(CONFLICTS6_PATH)?.items)?),
            )
        }
        Command::Import(arguments) => file::import(&arguments),
        Command::Export(arguments) => file::export(&arguments),
        Command::Release(arguments) => release::run(&arguments),
        Command::Reconfigure(arguments) => reconfigure::run(&arguments),
    }
}

fn show(OneArguments { ip, vpn, output, target }: &OneArguments) -> Result<()> {
    let api = AdminClient::new(target)?;
    let mut listing = Listing::new(io::stdout().lock(), output.output);
    let wait = if ip.is_ipv4() {
        let mut lease: Lease = api.get(&ip.path(vpn))?;
        lease_form(&api, output.output)?(&mut lease);
        listing.page(std::slice::from_ref(&lease))?;
        lease.wait
    } else {
        let lease: Lease6 = api.get(&ip.path(vpn))?;
        listing.page(std::slice::from_ref(&lease))?;
        lease.wait
    };
    listing.finish()?;
    wait.iter().for_each(|wait| eprintln!("{}", super::wait::text(wait)));
    Ok(())
}

fn list(arguments: &ListArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let ip = arguments.ip.map(|ip| ip.to_string());
    let common = pages::query(&[
        ("ip", &ip),
        ("mac", &arguments.mac),
        ("client_id", &arguments.client_id),
        ("duid", &arguments.duid),
        ("circuit_id", &arguments.circuit_id),
        ("remote_id", &arguments.remote_id),
        ("subscriber_id", &arguments.subscriber_id),
        ("relay_id", &arguments.relay_id),
        ("hostname", &arguments.hostname),
        ("state", &arguments.state),
    ]);
    let [place, place6] = subnet_filter::queries(&api, &arguments.subnet, &arguments.vpn)?;
    let needs_ipv4 = arguments.client_id.is_some()
        || arguments.ip.is_some_and(Leased::is_ipv4)
        || place6.is_none();
    let needs_ipv6 =
        arguments.duid.is_some() || arguments.ip.is_some_and(Leased::is_ipv6) || place.is_none();
    let [query, query6] = [place, place6].map(|place| place.unwrap_or_default() + &common);
    let form = lease_form(&api, arguments.output.output)?;
    let ipv6 = Ipv6Items { api: &api, noun: "IPv6 lease", path: LEASES6_PATH, query: &query6 };
    arguments.family.select(arguments.output.output, needs_ipv4, needs_ipv6, &ipv6)?.list(
        |out| {
            pages::for_each::<Lease>(&api, LEASES_PATH, &query, |mut page| {
                page.items.iter_mut().for_each(form);
                out.page(&page.items)
            })
        },
        |out| pages::for_each::<Lease6>(&api, LEASES6_PATH, &query6, |page| out.page(&page.items)),
    )
}

impl Row for Lease {
    const COLUMNS: &'static [&'static str] = &[
        "ip",
        "vpn",
        "state",
        "mac",
        "client_id",
        "remaining",
        "hostname",
        "circuit_id",
        "remote_id",
        "giaddr",
        "member",
    ];
    const RARE: &'static [&'static str] = &["vpn"];

    fn for_people(&self) -> impl IntoIterator<Item = (&'static str, String)> {
        Some(("hostname", self.hostname_text.clone()?))
    }

    fn cells(&self) -> Vec<String> {
        let or_empty = |text: &Option<String>| text.clone().unwrap_or_default();
        vec![
            self.ip.to_string(),
            or_empty(&self.vpn),
            self.state.to_string(),
            self.mac.clone(),
            or_empty(&self.client_id),
            self.remaining.map_or("forever".to_owned(), display_duration),
            or_empty(&self.hostname),
            or_empty(&self.circuit_id),
            or_empty(&self.remote_id),
            self.giaddr.map(|giaddr| giaddr.to_string()).unwrap_or_default(),
            self.member.to_string(),
        ]
    }
}

impl Row for Conflict {
    const COLUMNS: &'static [&'static str] = &[
        "ip",
        "vpn",
        "found",
        "member",
        "session",
        "mac",
        "client_id",
        "expires",
        "stands_for_mac",
        "stands_for_client_id",
        "standing_state",
        "standing_expires",
        "standing_member",
        "cause",
        "open",
    ];
    const RARE: &'static [&'static str] = &["vpn"];

    fn cells(&self) -> Vec<String> {
        let or_empty = |text: &Option<String>| text.clone().unwrap_or_default();
        let end = |end: Option<u64>| end.map_or("never".to_owned(), |end| end.to_string());
        let standing = self.standing.as_ref();
        vec![
            self.ip.to_string(),
            or_empty(&self.vpn),
            self.found.to_string(),
            self.member.to_string(),
            self.session.to_string(),
            self.mac.clone(),
            or_empty(&self.client_id),
            end(self.expires),
            standing.map(|s| s.mac.clone()).unwrap_or_default(),
            standing.map(|s| or_empty(&s.client_id)).unwrap_or_default(),
            standing.map(|s| s.state.to_string()).unwrap_or_default(),
            standing.map(|s| end(s.expires)).unwrap_or_default(),
            standing.map(|s| s.member.to_string()).unwrap_or_default(),
            self.cause.to_string(),
            self.open.to_string(),
        ]
    }
}
