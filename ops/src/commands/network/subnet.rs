//! `leasehold subnet`: the subnets of network.toml.

use super::change::{ChangeArguments, parameter};
use super::values::{ReplyArguments, one_family, set_list, set_number, set_text};
use crate::client::{AdminClient, AdminTarget, fill};
use crate::commands::family::{Family as Families, FamilyArgument, Ipv6Items};
use crate::terminal::exit_code::Changed;
use crate::terminal::output::{Listing, Output, Row};
use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use ops_api::network::SUBNET_PATH;
use ops_api::subnets::{Pool, SUBNETS_PATH, Subnet, SubnetPage};
use ops_api::subnets6::{SUBNET6_PATH, SUBNETS6_PATH};
use ops_config::edit::{Family, SubnetEntry};
use std::io;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Add a subnet
    Add(AddArguments),
    /// Change a subnet. Settings that you do not specify are unchanged; pass `""` to clear a
    /// setting
    Set(SetArguments),
    /// Show a subnet as JSON
    Show(ShowArguments),
    /// List subnets and their utilization
    List(ListArguments),
    /// Remove a subnet. Its existing leases will not be renewed
    Remove(RemoveArguments),
}

/// The arguments that name a subnet.
#[derive(Debug, Args)]
pub(super) struct SubnetArguments {
    /// The subnet's prefix or name
    pub(super) subnet: String,
    /// The VPN (VRF) that the subnet belongs to, as named in network.toml
    #[arg(long)]
    vpn: Option<String>,
    /// Whether the subnet name refers to an IPv4 or an IPv6 subnet. Default: ipv4
    #[arg(long, value_name = "ipv4|ipv6", value_parser = one_family)]
    family: Option<Family>,
}

#[derive(Debug, Args)]
pub(crate) struct AddArguments {
    /// The subnet prefix, such as 10.30.0.0/24 or 2001:db8:30::/64
    prefix: String,
    /// The VPN (VRF) that the subnet belongs to, as named in network.toml
    #[arg(long)]
    vpn: Option<String>,
    #[command(flatten)]
    values: ValueArguments,
    #[command(flatten)]
    change: ChangeArguments,
}

#[derive(Debug, Args)]
pub(crate) struct SetArguments {
    #[command(flatten)]
    subnet: SubnetArguments,
    /// The subnet's new prefix
    #[arg(long)]
    prefix: Option<String>,
    #[command(flatten)]
    values: ValueArguments,
    #[command(flatten)]
    change: ChangeArguments,
}

#[derive(Debug, Args)]
struct ValueArguments {
    /// A range of addresses to assign to clients, such as 10.30.0.50-10.30.0.250. Can be repeated
    #[arg(long = "pool", value_name = "RANGE")]
    pools: Vec<String>,
    /// Addresses to exclude from the pools. Can be repeated
    #[arg(long, value_name = "RANGE")]
    exclude: Vec<String>,
    /// IPv6: the name of a prefix delegation pool to use for this subnet. Can be repeated
    #[arg(long = "prefix-pool", value_name = "NAME")]
    prefix_pools: Vec<String>,
    #[command(flatten)]
    reply: ReplyArguments,
    /// The numeric ID that Kea clients see. By default, one is assigned
    #[arg(long, value_name = "NUMBER")]
    id: Option<String>,
    /// A display name for the subnet
    #[arg(long)]
    name: Option<String>,
    /// A free-form note
    #[arg(long, value_name = "TEXT")]
    note: Option<String>,
    /// The VLAN ID, for information only
    #[arg(long, value_name = "NUMBER")]
    vlan: Option<String>,
    /// A label to attach to the subnet. Can be repeated
    #[arg(long = "label", value_name = "LABEL")]
    labels: Vec<String>,
    /// The shared network that the subnet belongs to
    #[arg(long, value_name = "NAME")]
    network: Option<String>,
    /// The address of a relay agent whose clients should get addresses from this subnet. Needed
    /// only if the relay agent's address is outside the subnet. Can be repeated
    #[arg(long = "relay", value_name = "ADDRESS")]
    relays: Vec<String>,
    /// Whether RADIUS authorizes and accounts for the subnet's clients
    #[arg(long, value_name = "true|false", num_args = 0..=1, default_missing_value = "true")]
    radius: Option<bool>,
}

#[derive(Debug, Args)]
pub(crate) struct ShowArguments {
    #[command(flatten)]
    subnet: SubnetArguments,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    /// Show only subnets with this label
    #[arg(long)]
    label: Option<String>,
    #[command(flatten)]
    family: FamilyArgument,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct RemoveArguments {
    #[command(flatten)]
    subnet: SubnetArguments,
    #[command(flatten)]
    change: ChangeArguments,
}

pub(crate) fn run(command: Command) -> Result<()> {
    match command {
        Command::Add(AddArguments { prefix, vpn, values, change }) => {
            let family =
                if ops_config::value::is_ipv6(&prefix) { Family::Ipv6 } else { Family::Ipv4 };
            let path = family.pick(SUBNETS_PATH, SUBNETS6_PATH);
            let mut entry = SubnetEntry { prefix, vpn, ..SubnetEntry::default() };
            values.change(family, &mut entry)?;
            let made = change
                .make(&entry.prefix, |api, query| api.post(&format!("{path}{query}"), &entry));
            if is_accepted(&made) {
                note_if_without_pool(&entry);
            }
            made
        }
        Command::Set(SetArguments { subnet, prefix, values, change }) => {
            let api = AdminClient::new(&change.target)?;
            let mut entry: SubnetEntry = api.get(&subnet.own_url("?"))?;
            let had_pool = has_pool(&entry);
            entry.prefix = prefix.unwrap_or(entry.prefix);
            values.change(subnet.family(), &mut entry)?;
            let made =
                change.make(&entry.prefix, |api, query| api.put(&subnet.own_url(query), &entry));
            if had_pool && is_accepted(&made) {
                note_if_without_pool(&entry);
            }
            made
        }
        Command::Show(ShowArguments { subnet, target }) => {
            let entry: SubnetEntry = AdminClient::new(&target)?.get(&subnet.own_url("?"))?;
            println!("{}", serde_json::to_string_pretty(&entry)?);
            Ok(())
        }
        Command::List(ListArguments { label, family, output, target }) => {
            let (api, query) = (AdminClient::new(&target)?, parameter("label", label.as_deref()));
            let (noun, path) = ("IPv6 subnet", SUBNETS6_PATH);
            let ipv6 = Ipv6Items { api: &api, noun, path, query: &query };
            let selection = family.select(output.output, false, false, &ipv6)?;
            let paths: &[&str] = match selection.family {
                Families::Ipv4 => &[SUBNETS_PATH],
                Families::Ipv6 => &[SUBNETS6_PATH],
                Families::All => &[SUBNETS_PATH, SUBNETS6_PATH],
            };
            let mut subnets = Vec::new();
            for path in paths {
                subnets.extend(api.get::<SubnetPage>(&format!("{path}?{query}"))?.items);
            }
            let mut listing = Listing::new(io::BufWriter::new(io::stdout().lock()), output.output);
            listing.page(&subnets)?;
            listing.finish()?;
            selection.note_omitted();
            Ok(())
        }
        Command::Remove(RemoveArguments { subnet, change }) => {
            change.make(&subnet.subnet, |api, query| api.delete_for(&subnet.own_url(query)))
        }
    }
}

/// True if a change has succeeded. With `--exit-code`, that is reported as an error.
pub(super) fn is_accepted(made: &Result<()>) -> bool {
    made.as_ref().err().is_none_or(|error| error.is::<Changed>())
}

fn has_pool(entry: &SubnetEntry) -> bool {
    !(entry.pools.is_empty() && entry.pool.is_empty() && entry.prefix_pools.is_empty())
}

/// Points out a subnet that ignores unknown clients, which `status` does not report as a problem.
pub(super) fn note_if_without_pool(entry: &SubnetEntry) {
    // The clients of a shared network can use the pools of its other subnets.
    if !has_pool(entry) && entry.network.is_none() {
        let vpn = entry.vpn.as_ref().map(|vpn| format!(" --vpn {vpn}")).unwrap_or_default();
        eprintln!(
            "note: {0} has no pool, so only clients with a reservation will get an address. To \
             serve other clients, run `leasehold pool add {0} RANGE{vpn}`",
            entry.prefix
        );
    }
}

impl SubnetArguments {
    pub(super) fn family(&self) -> Family {
        self.family.or_else(|| Family::of(&self.subnet)).unwrap_or_default()
    }

    pub(super) fn own_url(&self, query: &str) -> String {
        self.url(self.family().pick(SUBNET_PATH, SUBNET6_PATH), query)
    }

    /// Returns the URL of a path below this subnet. `query` begins with `?`.
    pub(super) fn url(&self, path: &str, query: &str) -> String {
        format!("{}{query}{}", fill(path, &self.subnet), parameter("vpn", self.vpn.as_deref()))
    }
}

impl ValueArguments {
    fn change(&self, family: Family, entry: &mut SubnetEntry) -> Result<()> {
        // Its rules would be lost, and with them the limit to some classes.
        if let Some(pool) = entry.pool.first().filter(|_| !self.pools.is_empty()) {
            bail!(
                "--pool would replace all pools in the subnet, but {} has its own settings, which \
                 would be lost; change the pools individually with `leasehold pool`",
                pool.range
            );
        }
        set_list(&mut entry.pools, &self.pools);
        set_list(&mut entry.exclude, &self.exclude);
        set_list(&mut entry.prefix_pools, &self.prefix_pools);
        set_list(&mut entry.labels, &self.labels);
        set_list(&mut entry.relays, &self.relays);
        set_text(&mut entry.name, self.name.as_deref());
        set_text(&mut entry.note, self.note.as_deref());
        set_text(&mut entry.network, self.network.as_deref());
        entry.radius = self.radius.or(entry.radius);
        set_number(&mut entry.id, self.id.as_deref(), "--id")?;
        set_number(&mut entry.vlan, self.vlan.as_deref(), "--vlan")?;
        self.reply.change(family, &mut entry.options, &mut entry.lease, &mut entry.boot)
    }
}

impl Row for Subnet {
    const COLUMNS: &'static [&'static str] = &[
        "prefix", "vpn", "name", "vlan", "pools", "size", "leases", "free", "network", "labels",
        "note", "held",
    ];
    const RARE: &'static [&'static str] =
        &["vpn", "name", "vlan", "network", "labels", "note", "held"];

    fn cells(&self) -> Vec<String> {
        let sum = |count: fn(&Pool) -> u64| self.pools.iter().map(count).sum::<u64>().to_string();
        vec![
            self.prefix.clone(),
            self.vpn.clone().unwrap_or_default(),
            self.name.clone().unwrap_or_default(),
            self.vlan.map(|number| number.to_string()).unwrap_or_default(),
            self.pools
                .iter()
                .map(|pool| &*pool.range)
                .chain(self.prefix_pools.iter().map(String::as_str))
                .collect::<Vec<_>>()
                .join(" "),
            sum(|pool| pool.size),
            sum(|pool| pool.states.get("active").copied().unwrap_or_default()),
            sum(Pool::available_or_free),
            self.network.clone().unwrap_or_default(),
            self.labels.join(" "),
            self.note.clone().unwrap_or_default(),
            Some(sum(|pool| pool.held)).filter(|held| held != "0").unwrap_or_default(),
        ]
    }
}
